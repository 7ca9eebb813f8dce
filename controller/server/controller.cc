#include "controller/server/controller.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>
#include <glog/logging.h>
#include <google/protobuf/arena.h>

#include <algorithm>

#include "controller/admin/upgrade.h"
#include "controller/decide/features.h"
#include "controller/decide/rules/partition_sweep.h"
#include "controller/decide/topics/controller_file.h"
#include "controller/server/hand_over.h"
#include "metadata/baseline.h"
#include "metadata/records.h"
#include "metadata/values/scram_records.h"
#include "security/sasl/authenticator.h"

namespace barnabas::controller {

namespace {

// These write no metadata. With them an operator can save the metadata, and replace a lost voter.
bool is_served_before_migration(const proto::AdminRequest& request) {
  return request.has_describe_quorum() || request.has_backup_metadata() ||
         request.has_add_voter() || request.has_remove_voter();
}

}  // namespace

Controller::Controller(Options options, Executor& loop, Transport& transport, Random& random,
                       storage::MetadataStore& store)
    : options_(std::move(options)),
      loop_(loop),
      random_(random.fork("tenures")),
      ledger_(store, *this, loop),
      migration_(options_.self, options_.brokers.liveness.session_timeout, ledger_, loop),
      brokers_(ledger_, loop, transport, options_.limits, options_.brokers),
      clocks_(ledger_, loop, options_.limits, *options_.conditions,
              [this] { hand_over_for_clock(); }),
      trash_expiry_(ledger_, loop, clocks_.checked()),
      balance_(ledger_, loop, options_.limits, options_.balance_delay),
      mover_(ledger_, brokers_.usage(), loop, options_.limits),
      admin_(
          ledger_, brokers_, loop, random, options_.limits, options_.self,
          [this](ControllerId id) {
            const auto found = options_.endpoints.find(id);
            return found == options_.endpoints.end() ? std::string() : to_string(found->second);
          },
          AdminGuard(options_.authorizer, *options_.audit)),
      reach_(options_.self, ledger_, loop, *options_.conditions,
             {.survey = [this] { sessions_.survey(); },
              .registering = [this] { return sessions_.registering(); }}),
      machines_({options_.self, options_.machine, options_.is_loopback}, ledger_, brokers_, loop,
                *options_.conditions),
      sessions_(ledger_, migration_, feed_, brokers_, clocks_, reach_, admin_, loop, random,
                options_.limits, options_.authorizer, *options_.conditions) {
  admin_.state().conditions = options_.conditions;
  admin_.state().clock = &clocks_.checked();
}

absl::Status Controller::load() {
  const absl::Status status = ledger_.load();
  replaced();
  return status;
}

void Controller::attach(raft::Node& node) {
  node_ = &node;
  ledger_.attach(node);
  migration_.attach(node);
  admin_.attach(node);
  reach_.attach(node);
  machines_.attach(node);
  node.on_note(tasks_.guard([this](ControllerId from, std::string_view note) {
    if (!machines_.receive(from, note)) reach_.receive(from, note);
  }));
  if (options_.authorizer != nullptr) load_acls();
}

void Controller::call(proto::AdminRequest request, Admin::Answered answered, const Caller& caller) {
  if (migration_.is_pending() && !is_served_before_migration(request)) {
    proto::AdminAnswer refusal;
    set_error(refusal.mutable_error(), ErrorCode::kFeatureUpdateFailed, migration_.describe());
    return answered(std::move(refusal));
  }
  request.set_principal(acl::forwarded_name(caller.principal));
  request.set_client_host(caller.peer.host);
  admin_.call(std::move(request), std::move(answered));
}

// The store may be older than the latest ACLs, so they count only once this controller has caught
// up with a leader. A follower that missed nothing applies nothing, hence the timer.
void Controller::load_acls() {
  constexpr auto kCheckEvery = std::chrono::milliseconds(50);
  if (options_.authorizer->loaded()) return;
  const raft::Status status = node_->status();
  if (status.leader_commit.has_value() && ledger_.committed().index() >= *status.leader_commit &&
      ledger_.committed_term() == status.term) {
    return options_.authorizer->publish(ledger_.committed().acls());
  }
  tasks_.after(kCheckEvery, [this] { load_acls(); });
}

void Controller::publish_acls() {
  if (options_.authorizer == nullptr || !(options_.authorizer->loaded() || is_active())) return;
  options_.authorizer->publish(ledger_.committed().acls());
}

void Controller::committed(LogIndex index, Term term, std::string_view payload,
                           const metadata::Delta& delta) {
  feed_.add(index, term, payload);
  if (delta.features) {
    publish_users();
  } else if (options_.authenticator != nullptr && !delta.users.empty()) {
    options_.authenticator->update_users(ledger_.committed().users(), delta.users);
  }
  publish_acls();
  admin_.state().events.add(index, term, payload, delta);
  if (delta.hand_over) {
    google::protobuf::Arena arena;
    reach_.committed(term, metadata::parse_decision(payload, arena)->records(0).hand_over());
  }
  if (delta.features) report_level();
  if (is_serving() && options_.balance_leaders) balance_.committed(delta);
  if (is_serving()) mover_.committed(delta);
  machines_.committed(delta);
}

void Controller::batch_committed() {
  if (!is_serving()) return;
  brokers_.committed();
  sessions_.committed();
  trash_expiry_.watch();
  schedule_repair();
}

std::optional<Duration> Controller::silence(BrokerId broker) const {
  const metadata::BrokerImage* known = ledger_.committed().broker(broker);
  if (known == nullptr) return std::nullopt;
  const std::optional<Brokers::View> seen = brokers_.view({broker, known->epoch});
  return seen.has_value() ? std::optional(seen->since_heartbeat) : std::nullopt;
}

void Controller::replaced() {
  feed_.restart(ledger_.committed().index());
  publish_users();
  publish_acls();
  admin_.state().events.restart(ledger_.committed().index(), ledger_.committed_term());
  report_level();
}

// Until the cluster is founded, the controllers can log in to each other only as its first users.
void Controller::publish_users() {
  if (options_.authenticator == nullptr) return;
  const metadata::Image& image = ledger_.committed();
  const bool is_founded = image.feature_level(kMetadataVersion) > 0;
  options_.authenticator->replace_users(is_founded ? image.users() : options_.initial_users,
                                        /*cluster_id=*/"");
}

void Controller::report_level() const {
  if (!options_.level_finalized) return;
  options_.level_finalized(ledger_.committed().feature_level(kMetadataVersion));
}

// The controller that has just handed over for its links would only give the leadership back.
void Controller::hand_over_for_clock() {
  if (reach_.has_taken_over()) return;
  tasks_.post([this] { hand_over(*node_, loop_, [] {}); });
}

void Controller::active(Term term) {
  publish_acls();
  if (!metadata::needs_migration(ledger_.committed())) return serve(term);
  migration_.begin([this, term] { serve(term); });
}

void Controller::serve(Term term) {
  reach_.active(term);
  compare_voters();
  brokers_.active(node_->status().cluster_id);
  const int32_t level = initial_level(node_->status().members);
  proto::Decision first = decide_bootstrap(ledger_.working(), options_.broker_defaults, level);
  if (!first.records().empty()) {
    for (const auto& [name, user] : options_.initial_users) {
      metadata::for_each_scram_record(
          name, user, [&](const proto::Record& record) { *first.add_records() = record; });
    }
  }
  first.add_records()->mutable_tenure()->set_id(Uuid::make(*random_).bytes());  // S63
  ledger_.commit(first, [](CommitResult) {});
  if (is_active()) publish_file();
  if (is_active()) sessions_.active();
  // Complete any work that an earlier active controller left unfinished (S1).
  ledger_.mark_unfinished();
  schedule_repair();
  if (options_.balance_leaders) balance_.active();
  if (is_active()) trash_expiry_.watch();
  if (is_active()) mover_.active();
}

// Warns if the file names voters that the quorum lacks: the file counts only when a cluster is
// founded. Any membership change ends the warning, since the operator then knows the real voters.
void Controller::compare_voters() {
  const raft::Status status = node_->status();
  std::vector<int32_t> others;
  for (const auto& [id, endpoint] : options_.endpoints) {
    if (std::ranges::none_of(status.members, [&](const auto& one) { return one.id == id; })) {
      others.push_back(id.value());
    }
  }
  const bool differ = is_active() && !others.empty() && status.configuration_index == LogIndex{0};
  const std::string detail =
      differ ? absl::StrCat("controller.quorum.voters also names ", absl::StrJoin(others, ", "),
                            ", but cluster ", status.cluster_id, " was founded without them")
             : "";
  options_.conditions->set(Condition::kVotersDiffer, "", detail);
  if (!differ) return;
  LOG_FIRST_N(WARNING, 1) << detail << ": " << type_of(Condition::kVotersDiffer).meaning;
  tasks_.after(std::chrono::seconds(1), [this] { compare_voters(); });
}

void Controller::publish_file() {
  const ControllerFileChange change = decide_controller_file(
      ledger_.working(), options_.broker_defaults, options_.broker_default_lines, options_.limits);
  for (const std::string& warning : change.warnings) LOG(WARNING) << warning;
  options_.conditions->set(Condition::kTopicDefaultOverridden, "",
                           absl::StrJoin(change.warnings, "; "));
  if (!change.decision.records().empty()) ledger_.commit(change.decision, [](CommitResult) {});
}

// Makes one decision per loop turn, so that heartbeats and responses can run in between.
void Controller::schedule_repair() {
  if (ledger_.take_unfinished()) repair_.begin();
  if (repair_.is_idle() || repairing_) return;
  repairing_ = true;
  tasks_.post([this] {
    repairing_ = false;
    if (is_active()) repair_next();
  });
}

void Controller::repair_next() {
  if (ledger_.take_unfinished()) repair_.begin();
  const LogIndex index = ledger_.next_index();
  const proto::Decision rest = repair_.next(ledger_.working(), options_.limits);
  if (rest.records().empty()) return;
  LOG(INFO) << "completing the changes of an earlier decision: " << rest.records_size()
            << " partition(s)";
  ledger_.commit(rest, [](CommitResult) {});
  if (!is_active()) return;
  if (ledger_.working().index() < index) {
    repair_.begin();
    repair_later();
  } else {
    schedule_repair();
  }
}

// Retries a refused repair: too much was in flight, or a leadership transfer was running, which may
// be aborted. The timer is needed because no later commit is sure to trigger a retry.
void Controller::repair_later() {
  if (repair_retry_pending_) return;
  repair_retry_pending_ = true;
  tasks_.after(std::chrono::milliseconds(100), [this] {
    repair_retry_pending_ = false;
    if (is_active()) schedule_repair();
  });
}

void Controller::passive() {
  migration_.passive();
  options_.conditions->set(Condition::kTopicDefaultOverridden, "", "");
  repair_ = {};
  balance_.passive();
  mover_.passive();
  brokers_.passive();
  clocks_.passive();
  trash_expiry_.passive();
  reach_.passive();
  machines_.passive();
  sessions_.passive();
  admin_.state().inventories.clear();
}

}  // namespace barnabas::controller
