#include "tests/simulation/runner/run.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_format.h>

#include <algorithm>
#include <functional>
#include <numeric>
#include <set>
#include <utility>

#include "security/acl/acl_set.h"
#include "tests/simulation/checks/log/replica_contents.h"
#include "tests/simulation/checks/log/sound_batches.h"
#include "tests/simulation/checks/working_cluster.h"
#include "tests/simulation/cluster/security.h"

namespace barnabas::simulation {
namespace {

constexpr Duration kFormingLimit = std::chrono::seconds(10);
constexpr Duration kBeyondTheAtlas = std::chrono::seconds(15);
constexpr Duration kBetweenStoreChecks = std::chrono::milliseconds(500);

// A run without a streams group keeps its brokers' files, and so its order of events.
SwarmOptions with_streams_defaults(SwarmOptions options) {
  if (options.streams_members > 0) StreamsApp::add_defaults(options.cluster.broker);
  return options;
}

ShareOptions share_options_of(const SwarmOptions& options) {
  ShareOptions shares = options.shares;
  shares.clocks_are_right = options.cluster.clock_drift_ppm == 0 &&
                            options.cluster.clock_offset == Duration(0) &&
                            std::ranges::count(options.faults, Fault::kStepClock) == 0;
  return shares;
}

bool has_rollback(const SwarmOptions& options) { return options.rollback != Rollback::kNone; }

}  // namespace

void Happenings::operator+=(const Happenings& other) {
  runs += other.runs;
  events += other.events;
  for (size_t kind = 0; kind < faults.size(); ++kind) faults[kind] += other.faults[kind];
  acknowledged += other.acknowledged;
  consumed += other.consumed;
  leaderships += other.leaderships;
  images += other.images;
  exits += other.exits;
  topics_created += other.topics_created;
  topics_deleted += other.topics_deleted;
  topics_undeleted += other.topics_undeleted;
  deletions_refused += other.deletions_refused;
  topics_told_apart += other.topics_told_apart;
  records_deleted += other.records_deleted;
  batches_compared += other.batches_compared;
  voter_damages += other.voter_damages;
  majorities += other.majorities;
  rollbacks += other.rollbacks;
  demotions += other.demotions;
  transactions += other.transactions;
  share_acks += other.share_acks;
  tier_commits += other.tier_commits;
  tier_reads += other.tier_reads;
  schemas += other.schemas;
  mirrored += other.mirrored;
  simulated += other.simulated;
}

uint64_t Happenings::all_faults() const {
  return std::accumulate(faults.begin(), faults.end(), uint64_t{0});
}

std::string to_string(const Happenings& h) {
  return absl::StrFormat(
      "%d runs, %.0f simulated seconds, %d events, %d faults, %d exits, %d records acknowledged, "
      "%d consumed, %d leaderships, %d images compared, %d topics created and %d deleted, %d times "
      "records deleted, %d majorities at work, %d transactions committed, "
      "%d share acknowledgements, %d manifests committed, %d reads of tiered records, "
      "%d schemas registered, %d mirrored partitions compared, %d demotions",
      h.runs, static_cast<double>(h.simulated.count()) / 1e6, h.events, h.all_faults(), h.exits,
      h.acknowledged, h.consumed, h.leaderships, h.images, h.topics_created, h.topics_deleted,
      h.records_deleted, h.majorities, h.transactions, h.share_acks, h.tier_commits, h.tier_reads,
      h.schemas, h.mirrored, h.demotions);
}

Run::Run(SwarmOptions options)
    : options_(with_streams_defaults(std::move(options))),
      cluster_(options_.seed, options_.cluster),
      workload_(cluster_, options_.workload, findings_),
      transactions_(cluster_, options_.transactions, findings_,
                    [this](BrokerId broker, const std::string& topic, int32_t partition) {
                      return workload_.is_behind(broker, topic, partition);
                    }),
      risky_writer_(cluster_, options_.workload.risky),
      shares_(cluster_, share_options_of(options_), findings_,
              [this](BrokerId broker, const std::string& topic, int32_t partition) {
                return workload_.is_behind(broker, topic, partition);
              }),
      streams_(cluster_, options_.streams_members, findings_),
      faults_(cluster_, options_),
      tiering_(cluster_, findings_, std::bind_front(&Workload::is_behind, &workload_),
               [this] { return faults_.has_damaged(); }),
      schemas_(cluster_, findings_),
      mirroring_(cluster_, findings_),
      leaderships_(findings_),
      images_(findings_),
      history_(findings_),
      demotions_(findings_, options_.cluster.demotes),
      bounds_(findings_),
      queues_(findings_) {}

Run::~Run() = default;

std::string Run::execute() {
  if (form()) {
    faults_.start();
    until([] { return false; }, options_.safety_phase, "");
    workload_.slow_down(options_.calm_pause_between_batches);
    if (options_.calm_phase > Duration(0)) {
      transactions_.slow_down(options_.calm_pause_between_batches);
      risky_writer_.slow_down(options_.calm_pause_between_batches);
      shares_.slow_down(options_.calm_pause_between_batches);
      streams_.stop();
      tiering_.slow_down();
      schemas_.slow_down(options_.calm_pause_between_batches);
    }
    if (!findings_.any()) until([] { return false; }, options_.calm_phase, "");
    tiering_.heal();
    if (options_.majority_first) work_as_a_majority();
    faults_.heal();
    if (options_.workload.beyond_the_atlas) {
      finish_beyond_the_atlas();
    } else {
      finish();
    }
  }
  count();
  return findings_.text();
}

bool Run::form() {
  cluster_.start_all();
  const bool serving = until(
      [this] {
        for (const std::string& name : cluster_.broker_names()) {
          broker::Broker* const broker = cluster_.broker(name);
          if (broker == nullptr || !broker->is_serving()) return false;
        }
        return true;
      },
      kFormingLimit, "all brokers serve");
  if (!serving || (options_.cluster.secure && !admit_clients())) return false;
  cluster_.note("all brokers serve");
  if (options_.rollback == Rollback::kToStart) old_controllers_ = copy_controllers();
  workload_.start();
  transactions_.start();
  risky_writer_.start();
  shares_.start();
  streams_.start();
  tiering_.start();
  if (options_.has_schema_work) schemas_.start();
  if (options_.has_mirror) mirroring_.start();
  return until([this] { return workload_.topics_ready(); }, kFormingLimit,
               "the first topics are created");
}

bool Run::admit_clients() {
  grants_ = std::make_unique<AdminCalls>(cluster_, cluster_.fork("grants"), findings_);
  for (proto::AdminRequest& request : client_grants(options_.cluster.directories > 1)) {
    grants_->call(std::move(request), [](const proto::AdminAnswer&, bool) {});
    if (!until([this] { return !grants_->busy(); }, kFormingLimit, "the clients are admitted"))
      return false;
  }
  const auto has_acls = [this](const std::string& name) {
    const acl::Authorizer* const authorizer = cluster_.authorizer(name);
    return authorizer != nullptr && authorizer->loaded() && authorizer->acls()->size() > 0;
  };
  return until([&] { return std::ranges::all_of(cluster_.broker_names(), has_acls); },
               kFormingLimit, "all brokers have the ACLs");
}

// An empty `what` is no demand: the time just passes.
bool Run::until(absl::AnyInvocable<bool()> done, Duration limit, const char* what) {
  Simulation& simulation = cluster_.simulation();
  const bool in_time = simulation.run_until(
      [&] {
        look();
        return findings_.any() || done();
      },
      simulation.now() + limit);
  if (!in_time && *what != 0) {
    findings_.report(
        "I25 after healing everything works again within a bound",
        absl::StrCat("not in time: ", what, ". ", workload_.unfinished(),
                     transactions_.unfinished(), risky_writer_.unfinished(), shares_.unfinished(),
                     streams_.unfinished(), tiering_.unfinished(), schemas_.unfinished(),
                     mirroring_.unfinished(), not_whole(), describe_quorum()));
  }
  return !findings_.any();
}

bool Run::finish() {
  workload_.finish();
  transactions_.finish();
  risky_writer_.finish();
  shares_.finish();
  streams_.finish();
  tiering_.finish();
  schemas_.finish();
  mirroring_.finish();
  const auto transactions_done = [this] { return transactions_.unfinished().empty(); };
  if (!until(
          [&] {
            return workload_.finished() && whole() && transactions_done() &&
                   risky_writer_.unfinished().empty() && shares_.unfinished().empty() &&
                   schemas_.unfinished().empty() && streams_.unfinished().empty();
          },
          options_.liveness_limit, "everything is acknowledged, read and replicated")) {
    return false;
  }
  cluster_.note("everything is acknowledged, read and replicated");
  if (!settle_tiers()) return false;
  // The first comparison finds the differences that a broker's restart would repair.
  if (has_rollback(options_) && !(compare_replicas() && roll_back_and_return() && settle_tiers())) {
    return false;
  }
  workload_.read_again();
  transactions_.read_again();
  if (!until([&] { return workload_.read_everything_again() && transactions_done(); },
             options_.liveness_limit, "everything is read again")) {
    return false;
  }
  if (!compare_replicas() || !until([this] { return mirroring_.unfinished().empty(); },
                                    options_.liveness_limit, "the mirror catches up")) {
    return false;
  }
  mirroring_.judge();
  workload_.judge_records();
  transactions_.judge();
  shares_.judge();
  tiering_.ledger().judge();
  for (const std::string& name : cluster_.names()) {
    look_at(name);
    if (broker::Broker* const broker = cluster_.broker(name)) {
      workload_.judge_topics(name, broker->session().image());
    }
  }
  return !findings_.any();
}

// The second readers then get most records from the store.
bool Run::settle_tiers() {
  if (!options_.cluster.tier.enabled) return true;
  Instant next;
  return until(
      [&] {
        if (cluster_.simulation().now() < next) return false;
        next = cluster_.simulation().now() + kBetweenStoreChecks;
        return tiering_.unfinished().empty() && whole();
      },
      options_.liveness_limit + options_.cluster.broker.tier.sweep_interval,
      "uploads catch up and garbage is deleted");
}

// What was lost may leave a partition without a leader for ever, or fenced: nobody is lied to by
// that. So nothing has to get done; but whatever is served at the end has to be true.
bool Run::finish_beyond_the_atlas() {
  workload_.finish();
  if (!until([this] { return workload_.finished() && whole(); }, kBeyondTheAtlas, "")) return false;
  workload_.risky().read_again();
  if (!until([this] { return workload_.risky().read_everything_again(); }, kBeyondTheAtlas, "")) {
    return false;
  }
  uint64_t lossy = 0;
  for (size_t kind = kAtlasFaultCount; kind < kFaultCount; ++kind) lossy += faults_.counts()[kind];
  workload_.risky().judge_what_was_read(/*excused=*/lossy > 0);
  compare_what_is_sound();
  return !findings_.any();
}

// After each event, at the process that it belonged to: nothing else has changed.
void Run::look() {
  look_at_links();
  const SimExecutor* const process = cluster_.simulation().ran();
  if (process == nullptr || !process->alive() || !cluster_.has(process->name())) return;
  look_at(process->name());
}

void Run::look_at_links() {
  const SimNetwork::Peaks& peaks = cluster_.network().peaks();
  queues_.holds("bytes on a link when more is sent", peaks.queued_bytes,
                cluster_.network().options().max_queued_bytes);
  for (const auto& [channel, most] : peaks.requests) {
    if (channel == Channel::kKafka) {
      queues_.holds("requests of a client's connection", most,
                    network::ConnectionLimits().in_flight_requests);
    } else {
      queues_.holds("requests of a follower's connection (S16)", most, 1);
    }
  }
}

void Run::look_at(const std::string& name) {
  if (is_rolled_back_ && !Cluster::is_broker(name)) return;
  Shown& shown = shown_[name];
  if (const int start = cluster_.starts(name); shown.start != start) {
    shown = {start, absl::StrCat(name, "#", start), {}, {}};
  }
  const std::string& process = shown.process;
  if (ControllerProcess* const controller = cluster_.controller(name)) {
    const metadata::Image& image = controller->controller().committed_image();
    if (images_.holds(process, image)) workload_.judge_topics(process, image);
    history_.committed(image);
    demotions_.committed(image);
    if (controller->controller().is_active()) {
      const metadata::Image& working = controller->controller().working_image();
      // A heartbeat can end the reason to defer an election without a decision.
      const auto unheard = std::ranges::count_if(
          working.brokers(), [](const auto& known) { return known.second.unheard; });
      const std::pair decided(working.index(), unheard);
      if (std::exchange(shown.decided, decided) != decided) history_.decided(working);
    }
    tiering_.ledger().committed(image);
    queues_.holds("sessions at a controller", controller->controller().sessions(),
                  controller::Sessions::kMaxSessions);
  }
  broker::Broker* const broker = cluster_.broker(name);
  if (broker == nullptr) return;
  queues_.holds("admin requests at a broker", broker->session().admin_requests(),
                broker::AdminQueue::kMaxWaiting);
  const metadata::Image& image = broker->session().image();
  if (images_.holds(process, image)) workload_.judge_topics(process, image);
  const auto partitions = broker->partitions().all();
  shown.replicas.resize(partitions.size());
  shown.earliest.resize(partitions.size());
  for (size_t i = 0; i < partitions.size(); ++i) {
    const partition::PartitionView view = partitions[i]->view();
    const Place place{partitions[i]->id().topic, partitions[i]->id().index.value()};
    const ReplicaBounds::Replica replica{view.leading,     view.leader_epoch.value(),
                                         view.local_start, view.high_watermark,
                                         view.durable_end, view.log_end};
    const bool start_moved = std::exchange(shown.earliest[i], view.log_start) != view.log_start;
    if (shown.replicas[i] == std::pair(place, replica) && !start_moved) continue;
    const ReplicaBounds::Replica before = std::exchange(shown.replicas[i], {place, replica}).second;
    if (view.leading && (!before.leading || start_moved) &&
        partitions[i]->topic() == RiskyRecords::kTopic) {
      workload_.risky().judge_log_start(name, partitions[i]->id().index.value(), view.log_start);
    }
    if (view.leading && partitions[i]->topic() == Trimmer::kTopic) {
      workload_.deleted().leads({Trimmer::kTopic, partitions[i]->id().index.value()},
                                view.leader_epoch, view.lineage, view.log_start);
    }
    tiering_.ledger().shows(name, partitions[i]->id(), view,
                            view.leading && (!before.leading || before.epoch != replica.epoch));
    bounds_.shows(process, place, replica);
    if (view.leading) leaderships_.leads(place, view.leader_epoch.value(), process);
  }
}

bool Run::whole() const { return not_whole().empty(); }

// Of the partitions of all topics those without a leader, or with replicas that are not in sync and
// could be: of whoever stays away (see FaultDriver) nothing is expected.
std::string Run::badly_led() const {
  // Looks only; the cluster's accessors are not const because others act through them.
  Cluster& cluster = const_cast<Cluster&>(cluster_);
  const std::set<std::string>& away = faults_.away();
  const std::string name_of_active = cluster.active_controller_name();
  if (name_of_active.empty() || away.count(name_of_active) != 0) return "no controller is active; ";
  const metadata::Image& image = cluster.controller(name_of_active)->controller().committed_image();
  const auto is_there = [&away](BrokerId broker) {
    return away.count(Cluster::broker_name(broker.value())) == 0;
  };
  std::string out;
  for (const auto& [name, id] : image.topics_by_name()) {
    const metadata::TopicImage& topic = *image.topic(id);
    for (size_t i = 0; i < topic.partitions.size(); ++i) {
      out += partition_lacks(name, i, topic.partitions[i], is_there);
    }
  }
  return out;
}

std::string Run::not_whole() const {
  Cluster& cluster = const_cast<Cluster&>(cluster_);
  std::string out = badly_led();
  ControllerProcess* const active = cluster.active_controller();
  if (active == nullptr) return out;
  const metadata::Image& image = active->controller().committed_image();
  for (const auto& [id, broker] : image.brokers()) {
    for (const auto& [directory, sickness] : broker.sickness) {
      absl::StrAppend(&out, "broker ", id.value(), " is still sick: ", sickness.evidence, "; ");
    }
  }
  std::set<std::string> voters;
  for (const raft::ProgressView& member : active->node().status().members) {
    if (member.kind != raft::MemberKind::kVoter) continue;
    voters.insert(Cluster::controller_name(member.id.value()));
  }
  for (const std::string& name : cluster.names()) {
    if (!Cluster::is_broker(name) && voters.count(name) == 0) continue;
    ProcessState state;  // it is down
    if (broker::Broker* const broker = cluster.broker(name)) {
      state = {true, broker->is_serving(), broker->session().image().index()};
    } else if (ControllerProcess* const controller = cluster.controller(name)) {
      state = {true, true, controller->controller().committed_image().index()};
    }
    if (cluster.lacks_a_directory(name)) out += name + " has an offline directory; ";
    out += process_lacks(name, state, image.index());
  }
  return out;
}

std::string Run::describe_quorum() {
  std::string out;
  for (const std::string& name : cluster_.controller_names()) {
    ControllerProcess* const controller = cluster_.controller(name);
    if (controller == nullptr) continue;
    const raft::Status status = controller->node().status();
    absl::StrAppend(&out, name, " is ", status.role, " of term ", status.term.value(), ", leader ",
                    status.leader.value_or(kNoController).value(), ", commit ",
                    status.commit.value(), ", applied ", status.applied.value(), ", last ",
                    status.last.value(), ", durable ", status.durable.value());
    for (const raft::ProgressView& voter : status.members) {
      if (status.role != "leader") continue;
      absl::StrAppend(&out, ", ", voter.id.value(), " has ", voter.match.value(), " and was heard ",
                      voter.since_contact.count() / 1000, " ms ago");
    }
    absl::StrAppend(&out, status.trouble.empty() ? "" : ", trouble: ", status.trouble, "; ");
  }
  return out;
}

// Replicas that are out of service, or have not heard of what is committed, promise nothing.
void Run::compare_what_is_sound() {
  SoundBatches sound(findings_);
  ControllerProcess* const active = cluster_.active_controller();
  if (active == nullptr) return;
  const metadata::Image& image = active->controller().committed_image();
  // Whatever brokers have lost, and one voter: what was committed is there.
  workload_.risky().judge_topic(image);
  const metadata::TopicImage* const topic = image.topic_by_name(RiskyRecords::kTopic);
  if (topic == nullptr) return;
  for (size_t i = 0; i < topic->partitions.size(); ++i) {
    const auto index = static_cast<int32_t>(i);
    const metadata::PartitionImage& state = topic->partitions[i];
    const auto view = [&](BrokerId id) -> std::optional<partition::PartitionView> {
      if (id == kNoBroker) return std::nullopt;
      broker::Broker* const broker = cluster_.broker(Cluster::broker_name(id.value()));
      const auto here = broker == nullptr
                            ? nullptr
                            : broker->partitions().find({topic->id, PartitionIndex(index)});
      if (here == nullptr) return std::nullopt;
      return here->view();
    };
    const auto leader = view(state.leader);
    if (!leader.has_value()) continue;
    for (const BrokerId id : state.in_sync) {
      const auto replica = view(id);
      if (!replica.has_value() || !replica->trouble.empty() ||
          replica->leader_epoch != leader->leader_epoch ||
          replica->high_watermark != leader->high_watermark) {
        continue;
      }
      const std::string name = Cluster::broker_name(id.value());
      const std::string partition = absl::StrCat(RiskyRecords::kTopic, "-", index);
      const auto content = read_batches(cluster_.disk(name), absl::StrCat("/broker/", partition),
                                        replica->high_watermark);
      if (!content.ok()) continue;
      sound.holds(partition, name, *content);
      workload_.risky().judge_file(index, *content);
    }
  }
  happened_.batches_compared = sound.compared();
}

void Run::count() {
  happened_.runs = 1;
  happened_.events = cluster_.simulation().events_run();
  happened_.faults = faults_.counts();
  happened_.acknowledged = workload_.acknowledged();
  happened_.consumed = workload_.consumed();
  happened_.transactions = transactions_.ledger().acknowledged();
  happened_.share_acks = shares_.ledger().confirmations();
  happened_.tier_commits = tiering_.ledger().commits();
  happened_.tier_reads = tiering_.reads().records + tiering_.reads().lookups;
  happened_.mirrored = mirroring_.compared();
  happened_.schemas = schemas_.acknowledged();
  happened_.leaderships = leaderships_.count();
  happened_.demotions = demotions_.count();
  happened_.images = images_.count();
  happened_.exits = cluster_.exits().size();
  happened_.topics_created = workload_.passing().created();
  happened_.topics_deleted = workload_.passing().deleted();
  happened_.topics_undeleted = workload_.passing().undeleted();
  happened_.deletions_refused = workload_.operators().done(Operation::kDeleteProtected);
  happened_.topics_told_apart = workload_.passing().told_apart();
  happened_.voter_damages = faults_.voter_damages();
  happened_.records_deleted = workload_.deleted().count();
  happened_.simulated = cluster_.simulation().now().time_since_epoch() - std::chrono::seconds(1000);
}

std::string Run::report() const {
  std::string out = absl::StrCat("seed ", options_.seed, "\noptions: ", to_string(options_),
                                 "\nviolated: ", findings_.text(), "\nlast events:\n");
  for (const std::string& line : cluster_.history()) absl::StrAppend(&out, "  ", line, "\n");
  return out;
}

}  // namespace barnabas::simulation
