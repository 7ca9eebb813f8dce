#include "controller/admin/admin.h"

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <algorithm>
#include <set>
#include <string>

#include "common/limits/memory_budget.h"
#include "common/probe.h"
#include "common/refusals.h"
#include "common/utf8.h"
#include "controller/admin/describe.h"
#include "controller/admin/operations.h"
#include "controller/admin/upgrade.h"
#include "metadata/baseline.h"
#include "metadata/records.h"

namespace barnabas::controller {

using proto::AdminAnswer;
using proto::AdminRequest;

namespace {

constexpr size_t kMaxAuthorBytes = 512;  // of the principal, and of the host

// A principal may hold any bytes, and an entry with a string that is not UTF-8 would not parse.
void set_author(const AdminRequest& request, proto::Decision& decision) {
  if (decision.records().empty()) return;
  proto::Author& author = *decision.mutable_author();
  author.set_principal(readable_utf8(cut_utf8(request.principal(), kMaxAuthorBytes)));
  author.set_host(readable_utf8(cut_utf8(request.client_host(), kMaxAuthorBytes)));
}

// Runs the request's change handler, which fills `answer`. `next` is the decision's Raft index.
proto::Decision decide(const metadata::Image& image, const AdminRequest& request, Random& random,
                       const Limits& limits, LogIndex next, const raft::Node& quorum,
                       const AdminState& state, const Brokers& brokers, AdminAnswer& answer) {
  const Operation* operation = find_operation(request);
  CHECK(operation != nullptr && operation->change != nullptr);
  proto::Decision decision =
      operation->change({image, random, limits, next, quorum, state, brokers}, request, answer);
  set_author(request, decision);
  return decision;
}

// Returns the CreateTopics request without the topics that `answer` already covers.
AdminRequest without_answered(const AdminRequest& request, const AdminAnswer& answer) {
  std::set<std::string> answered;
  for (const proto::CreatedTopic& topic : answer.create_topics().topics()) {
    answered.insert(topic.name());
  }
  AdminRequest rest = request;
  rest.mutable_create_topics()->clear_topics();
  for (const proto::NewTopic& topic : request.create_topics().topics()) {
    if (answered.count(topic.name()) == 0) *rest.mutable_create_topics()->add_topics() = topic;
  }
  return rest;
}

void remember(const AdminRequest& request, const AdminAnswer& answer, proto::Decision& decision) {
  if (decision.records().empty() || request.client().empty()) return;
  decision.mutable_request()->set_client(request.client());
  decision.mutable_request()->set_sequence(request.sequence());
  decision.set_outcome(metadata::serialize(answer));
}

bool is_change(const AdminRequest& request) {
  const Operation* operation = find_operation(request);
  return operation != nullptr && operation->change != nullptr;
}

// As in Kafka. A change is decided in one step, on the loop that also runs Raft.
constexpr int kMaxChangedResources = 10'000;

bool changes_too_much(const AdminRequest& request) {
  return std::max({request.create_topics().topics_size(), request.delete_topics().topics_size(),
                   request.purge_topics().topics_size(), request.create_partitions().topics_size(),
                   request.restore_topics().topics_size(),
                   request.alter_configs().resources_size()}) > kMaxChangedResources;
}

bool is_quorum_change(const AdminRequest& request) {
  return request.has_add_voter() || request.has_remove_voter() || request.has_transfer_leadership();
}

}  // namespace

// Prefers the address that Raft knows, which is newer than the configuration file.
std::string Admin::endpoint_of(ControllerId id) const {
  const std::optional<Endpoint> known = node_->endpoint_of(id);
  return known.has_value() ? to_string(*known) : endpoint_of_(id);
}

std::vector<std::string> Admin::voter_endpoints() const {
  std::vector<std::string> out;
  for (const raft::ProgressView& member : node_->status().members) {
    if (member.kind != raft::MemberKind::kVoter) continue;
    std::string endpoint = endpoint_of(member.id);
    if (!endpoint.empty()) out.push_back(std::move(endpoint));
  }
  return out;
}

proto::LeaderHint Admin::leader_hint() const {
  proto::LeaderHint hint;
  const ControllerId leader = node_->leader().value_or(kNoController);
  hint.set_id(leader.value());
  if (leader != kNoController) hint.set_endpoint(endpoint_of(leader));
  return hint;
}

AdminAnswer Admin::failed(const Failure& failure) const {
  AdminAnswer answer;
  set_error(answer.mutable_error(), failure);
  return answer;
}

AdminAnswer Admin::failure_response(CommitResult commit_result) const {
  if (commit_result == CommitResult::kBusy) {
    return failed({ErrorCode::kThrottlingQuotaExceeded,
                   "The active controller has too many uncommitted changes. Try again."});
  }
  if (commit_result == CommitResult::kTooLarge) {
    return failed({ErrorCode::kPolicyViolation,
                   "This request needs a larger metadata entry than the quorum accepts. Usual "
                   "cause: very many topics or long settings in one request. Send fewer at a time; "
                   "topics of this request may have been created already."});
  }
  if (commit_result == CommitResult::kInvalid) {
    return failed({ErrorCode::kUnknownServerError,
                   "The controller refused this change, because it would break an invariant of the "
                   "metadata. This is a bug; the controller's log has the details."});
  }
  if (commit_result == CommitResult::kUnknown) {
    return failed({ErrorCode::kRequestTimedOut,
                   "The active controller has changed, and the outcome is unknown. Retry with the "
                   "same client and sequence."});
  }
  AdminAnswer answer = failed(
      {ErrorCode::kNotController, absl::StrCat("Controller ", self_.value(), " is not active.")});
  *answer.mutable_leader() = leader_hint();
  return answer;
}

void Admin::call(AdminRequest request, Answered answered) {
  if (changes_too_much(request)) {
    return answered(failed(
        {ErrorCode::kPolicyViolation, absl::StrCat("One request changes at most ",
                                                   kMaxChangedResources, " topics or groups.")}));
  }
  std::string user = user_of(request.principal(), request.client_host());
  runner_->run(std::move(user),
               [this, request = std::move(request), answered = std::move(answered)]() mutable {
                 authorize(request, std::move(answered));
               });
}

void Admin::authorize(const AdminRequest& request, Answered answered) {
  if (!guard_.can_decide(request, ledger_.is_active()))
    return answered(failure_response(CommitResult::kNotActive));
  // Authorize on the image that a change will see, because the guard lets unknown topic ids pass.
  guard_.call(
      request, ledger_.is_active() ? ledger_.working() : ledger_.committed(), std::move(answered),
      [this](const AdminRequest& allowed, Answered done) { execute(allowed, std::move(done)); });
}

void Admin::execute(const AdminRequest& request, Answered answered) {
  if (request.has_describe_quorum()) {
    AdminAnswer answer;
    raft::Status status = node_->status();
    if (status.trouble.empty()) status.trouble = ledger_.trouble();
    *answer.mutable_describe_quorum() =
        describe_quorum(status, self_, [this](ControllerId id) { return endpoint_of(id); });
    if (const std::string doing = quorum_.doing(); !doing.empty()) {
      answer.mutable_describe_quorum()->set_doing(doing);
    }
    if (state_.conditions != nullptr) {
      state_.conditions->add_to(*answer.mutable_describe_quorum()->mutable_conditions());
    }
    if (state_.clock != nullptr) describe_clock(*state_.clock, *answer.mutable_describe_quorum());
    return answered(std::move(answer));
  }
  if (!ledger_.is_active()) return answered(failure_response(CommitResult::kNotActive));
  if (is_quorum_change(request)) return change_quorum(request, std::move(answered));
  if (is_change(request)) return change(request, std::move(answered));
  if (request.has_list_events()) return wait_for_events(request, std::move(answered));
  question(request, std::move(answered));
}

void Admin::wait_for_events(const AdminRequest& request, Answered answered) {
  if (!state_.events.has_room_to_wait()) {
    note_refusal(SharedLimit::kEventReaders);
    return answered(
        failed({ErrorCode::kThrottlingQuotaExceeded,
                absl::StrCat(EventLog::kMaxWaiters, " requests already wait for events.")}));
  }
  state_.events.when_ready(request.list_events(),
                           [this, request, answered = std::move(answered)]() mutable {
                             question(request, std::move(answered));
                           });
}

void Admin::change_quorum(const AdminRequest& request, Answered answered) {
  if (request.has_add_voter()) {
    const Failure failure = check_new_voter(ledger_.working(), node_->status().members,
                                            ControllerId{request.add_voter().id()});
    if (failure.failed()) return answered(failed(failure));
  }
  auto respond = [this, answered = std::move(answered)](AdminAnswer answer) mutable {
    if (code_of(answer.error()) == ErrorCode::kNotController) {
      answer = failure_response(CommitResult::kNotActive);
    }
    // Name the new leader after a transfer, or after the removal of the old leader.
    *answer.mutable_leader() = leader_hint();
    answered(std::move(answer));
  };
  // The record comes first, because a controller that removes itself cannot append it afterwards.
  quorum_.call(request, std::move(respond), [&](const QuorumChange& change) {
    // A transfer is the remedy for a sick leader, so it must not wait for a further entry.
    if (change.kind == QuorumChange::Kind::kTransfer) return;
    if (metadata::needs_migration(ledger_.working())) return;  // an older release lacks the record
    proto::Decision decision;
    decision.add_records()->mutable_quorum_request()->set_description(to_string(change));
    set_author(request, decision);
    ledger_.commit(decision, [](CommitResult) {});
  });
}

void Admin::question(const AdminRequest& request, Answered answered) {
  ledger_.read([this, request, answered = std::move(answered)](CommitResult commit_result) mutable {
    if (commit_result != CommitResult::kCommitted) return answered(failure_response(commit_result));
    std::string user = user_of(request.principal(), request.client_host());
    runner_->run(std::move(user), [this, request = std::move(request),
                                   answered = std::move(answered)]() mutable {
      answered(ledger_.is_active() ? look_up(request) : failure_response(CommitResult::kNotActive));
    });
  });
}

AdminAnswer Admin::look_up(const AdminRequest& request) {
  const Operation* operation = find_operation(request);
  if (operation == nullptr) {
    return failed({ErrorCode::kInvalidRequest, "This controller does not know such a request."});
  }
  AdminAnswer answer;
  operation->query(
      {ledger_.committed(), brokers_, self_, *node_, state_, guard_.visible_topics(request)},
      request, answer);
  return answer;
}

Failure Admin::repeated(const AdminRequest& request, const std::string** outcome) const {
  if (request.client().empty()) return {};
  INJECTED_BUG("controller: forgets what was asked before", return {});
  const absl::StatusOr<Uuid> client = Uuid::from_bytes(request.client());
  if (!client.ok() || client->is_none() || request.sequence() == 0) {
    return {ErrorCode::kInvalidRequest,
            "A client id has 16 bytes, not all zero, and sequence numbers start at 1."};
  }
  const metadata::RememberedRequest* known = ledger_.working().request(*client);
  if (known == nullptr || known->sequence < request.sequence()) return {};
  if (known->sequence > request.sequence()) {
    return {ErrorCode::kInvalidRequest,
            absl::StrCat("Request ", request.sequence(), " of this client is older than ",
                         known->sequence, ", which has completed.")};
  }
  reached("controller: a request was recognised");
  *outcome = &known->outcome;
  return {};
}

// Commits one decision after another, each with as many topics as fit. Each records the request and
// its results so far, so that a retry continues from there on any controller (S3).
void Admin::create_topics(AdminRequest request, AdminAnswer answer, Answered answered) {
  AdminAnswer next;
  proto::Decision decision = decide(ledger_.working(), without_answered(request, answer), random_,
                                    limits_, ledger_.next_index(), *node_, state_, brokers_, next);
  answer.mutable_create_topics()->MergeFrom(next.create_topics());
  remember(request, answer, decision);
  const bool complete = without_answered(request, answer).create_topics().topics().empty();
  ledger_.commit(decision,
                 [this, complete, request = std::move(request), answer = std::move(answer),
                  answered = std::move(answered)](CommitResult commit_result) mutable {
                   if (commit_result != CommitResult::kCommitted)
                     return answered(failure_response(commit_result));
                   if (complete) return answered(std::move(answer));
                   if (!ledger_.is_active())
                     return answered(failure_response(CommitResult::kNotActive));
                   // A retry over another connection may have advanced the request meanwhile.
                   if (!request.client().empty()) return change(request, std::move(answered));
                   create_topics(std::move(request), std::move(answer), std::move(answered));
                 });
}

void Admin::change(const AdminRequest& request, Answered answered) {
  AdminAnswer answer;
  proto::Decision decision;
  const std::string* outcome = nullptr;
  if (const Failure failure = repeated(request, &outcome); failure.failed()) {
    answer = failed(failure);
  } else {
    if (outcome != nullptr) answer.ParseFromString(*outcome);
    const bool in_parts = request.has_create_topics();
    if (in_parts && !without_answered(request, answer).create_topics().topics().empty()) {
      return create_topics(request, std::move(answer), std::move(answered));
    }
    if (outcome == nullptr) {
      decision = decide(ledger_.working(), request, random_, limits_, ledger_.next_index(), *node_,
                        state_, brokers_, answer);
      remember(request, answer, decision);
    }
  }
  ledger_.commit(decision, [this, answer = std::move(answer),
                            answered = std::move(answered)](CommitResult commit_result) mutable {
    answered(commit_result == CommitResult::kCommitted ? std::move(answer)
                                                       : failure_response(commit_result));
  });
}

}  // namespace barnabas::controller
