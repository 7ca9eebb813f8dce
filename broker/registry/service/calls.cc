#include "broker/registry/service/calls.h"

#include <algorithm>
#include <utility>

#include "broker/config/registry_settings.h"
#include "broker/registry/decide/configure.h"
#include "broker/registry/decide/errors.h"
#include "common/probe.h"

namespace barnabas::registry {
namespace {

// Of a batch's header, and of a record's framing around its key and value.
constexpr size_t kBatchFramingBytes = 128;
constexpr size_t kRecordFramingBytes = 32;

http::Response store_failure(const absl::Status& status, const char* advice = "") {
  return error_response(
      refuse(Error::kStoreFailed, "Error in the backend data store: ", status.message(), advice));
}

http::Response read_only(absl::string_view why) {
  return error_response(refuse(Error::kNotPermitted, "The registry is read-only: ", why));
}

// A replaced leader would give this answer for what was just registered.
bool may_be_too_early(const Call& call) {
  const std::optional<Error> error = call.outcome.error;
  return error == Error::kUnknownSubject || error == Error::kUnknownVersion ||
         error == Error::kUnknownSchema;
}

size_t framed_size(const Record& record) {
  return kRecordFramingBytes + record.key.size() + (record.value ? record.value->size() : 0);
}

// At least one record.
Records first_batch_of(Records records, size_t max_bytes) {
  size_t count = 0;
  for (size_t bytes = 0; count < records.size(); ++count) {
    bytes += framed_size(records[count]);
    if (bytes > max_bytes && count > 0) break;
  }
  records.resize(count);
  return records;
}

}  // namespace

Calls::Calls(const LogParts& parts, Guards guards, SharedStore& store, const TopicRules& rules,
             Count& stale_responses, std::unique_ptr<Random> random)
    : loop_(parts.loop),
      guards_(guards),
      store_(store),
      rules_(rules),
      stale_responses_(stale_responses),
      follower_(std::make_shared<Follower>(parts, store, std::move(random))),
      ownership_(std::make_shared<Ownership>(parts, *follower_)),
      runner_(std::make_shared<FairRunner>(parts.loop, FairRunner::Pace::kAllOfTheLoop)),
      enforcement_(parts, *follower_, store, rules) {}

void Calls::start(bool writes) {
  follower_->start();
  enforcement_.start();
  if (writes) ownership_->watch();
}

void Calls::stop() {
  enforcement_.stop();
  ownership_->stop();
  follower_->stop();
}

Follower::Done Calls::resume(const CallPtr& call,
                             void (Calls::*step)(const CallPtr&, absl::Status)) {
  return [weak = weak_from_this(), call, step](absl::Status status) {
    if (const auto self = weak.lock()) ((*self).*step)(call, std::move(status));
  };
}

Follower::Done Calls::in_turn(const CallPtr& call,
                              void (Calls::*step)(const CallPtr&, absl::Status)) {
  return [runner = std::weak_ptr(runner_), user = call->user,
          then = resume(call, step)](absl::Status status) mutable {
    if (const auto alive = runner.lock())
      alive->run(user, std::bind_front(std::move(then), status));
  };
}

void Calls::prepare(const std::string& user, bool syncs, Instant deadline, Follower::Done then) {
  auto run = [runner = std::weak_ptr(runner_), user,
              then = std::move(then)](absl::Status status) mutable {
    if (const auto alive = runner.lock())
      alive->run(user, std::bind_front(std::move(then), status));
  };
  if (!syncs) return run(absl::OkStatus());
  follower_->sync(Proof::kController, deadline, std::move(run));
}

Limits Calls::limits() const {
  Limits limits;
  const size_t allowed = follower_->topic().max_batch_bytes;
  limits.batch_bytes =
      std::min(limits.batch_bytes, allowed - std::min(allowed, kBatchFramingBytes));
  return limits;
}

// ---- Reading and deciding ----

void Calls::begin(CallPtr call, http::Request request) {
  const std::string user = call->user;
  runner_->run(user,
               [weak = weak_from_this(), call = std::move(call), request = std::move(request)] {
                 if (const auto self = weak.lock()) self->parse(call, request);
               });
}

void Calls::parse(const CallPtr& call, const http::Request& request) {
  if (loop_.now() >= call->deadline) return call->respond(error_response(timed_out()));
  absl::StatusOr<Operation> operation = parse_operation(request, limits());
  if (!operation.ok()) return call->respond(error_response(operation.status()));
  call->subject = operation->subject;
  call->operation = *std::move(operation);
  if (call->operation->age == Age::kCurrent) {
    return follower_->sync(Proof::kLeader, call->deadline, in_turn(call, &Calls::answer));
  }
  // In an outage, only the first requests wait for the leader.
  const bool is_outage = follower_->behind_for() > Follower::kPollInterval * 2 + kLeaderWait;
  follower_->sync(Proof::kLeader, loop_.now() + (is_outage ? Duration::zero() : kLeaderWait),
                  in_turn(call, &Calls::waited_for_leader));
}

void Calls::waited_for_leader(const CallPtr& call, absl::Status synced) {
  if (!absl::IsUnavailable(synced)) return answer(call, std::move(synced));
  decide(*call);
  if (call->outcome.error.has_value() || !call->outcome.records.empty()) {
    return follower_->sync(Proof::kLeader, call->deadline, in_turn(call, &Calls::answer));
  }
  reached("registry: answered without the leader");
  stale_responses_.add(1);
  conclude(call);
}

void Calls::answer(const CallPtr& call, absl::Status synced) {
  if (!synced.ok()) return call->respond(store_failure(synced));
  decide(*call);
  if (!may_be_too_early(*call)) return conclude(call);
  follower_->sync(Proof::kController, call->deadline, in_turn(call, &Calls::answer_confirmed));
}

void Calls::answer_confirmed(const CallPtr& call, absl::Status synced) {
  if (!synced.ok()) return call->respond(store_failure(synced));
  decide(*call);
  conclude(call);
}

void Calls::decide(Call& call) {
  if (std::exchange(call.decided_at, follower_->position()) == follower_->position()) return;
  const Instant end = std::min(call.deadline, loop_.now() + kMaxExecutionTime);
  Environment env{store_.here(), cache_, limits()};
  env.is_cancelled = [this, end] { return loop_.now() >= end; };
  env.is_strictly_validated = [this](const std::string& subject) {
    return StrictSubjects(store_.here(), rules_.all()).contains(subject);
  };
  call.operation->subject = call.subject;
  call.outcome = env.is_cancelled() ? failure(timed_out())
                                    : execute_as(call.caller, guards_, env, *call.operation);
}

void Calls::conclude(const CallPtr& call) {
  if (call->outcome.records.empty()) {
    if (call->outcome.error == Error::kForbidden &&
        call->operation->scope == Scope::kVisibleSubjects) {
      guards_.audit.record(AuditKind::kDenied,
                           {call->caller.principal.name, call->caller.peer.host,
                            broker::kRegistryListener, call->operation->name},
                           {{"operation", "Describe"},
                            {"resource_type", "Topic"},
                            {"rule", "no subject of the schema may be read"}});
    }
    return call->respond(std::move(call->outcome.response));
  }
  writes_.push_back(call);
  if (writes_.size() == 1) write(call, absl::OkStatus());
}

// ---- Writing ----

void Calls::write(const CallPtr& call, absl::Status synced) {
  if (!synced.ok()) return end_write(store_failure(synced));
  decide(*call);
  if (call->outcome.records.empty()) return end_write(std::move(call->outcome.response));
  if (const std::string why = ownership_->obstacle(); !why.empty())
    return end_write(read_only(why));
  if (const std::string lost = follower_->lost();
      !lost.empty() && call->operation->access == Access::kWrite &&
      effective_mode(store_.here(), call->operation->subject) != Mode::kImport) {
    return end_write(read_only(lost + ". Import them, so that no other schema gets their ids"));
  }
  if (!ownership_->is_owned()) {
    repaired_load_.reset();
    return ownership_->acquire(resume(call, &Calls::acquired));
  }
  if (repaired_load_ != follower_->position().load || store_.here().has_unrecorded_gap()) {
    if (Records repairs = store_.here().repairs(); !repairs.empty()) {
      return follower_->append(first_batch_of(std::move(repairs), limits().batch_bytes),
                               follower_->position(), call->deadline,
                               in_turn(call, &Calls::repaired));
    }
    repaired_load_ = follower_->position().load;
  }
  follower_->append(call->outcome.records, *call->decided_at, call->deadline,
                    resume(call, &Calls::appended));
}

void Calls::acquired(const CallPtr& call, absl::Status status) {
  if (absl::IsFailedPrecondition(status)) return end_write(read_only(status.message()));
  if (loop_.now() + kAcquireInterval >= call->deadline) {
    return end_write(store_failure(
        status.ok() ? absl::UnavailableError("_schemas could not be created; see barnabas status")
                    : status));
  }
  loop_.after(kAcquireInterval, [weak = weak_from_this(), call] {
    const auto self = weak.lock();
    if (self == nullptr) return;
    self->follower_->sync(Proof::kLeader, call->deadline, self->in_turn(call, &Calls::write));
  });
}

void Calls::repaired(const CallPtr& call, absl::Status status) {
  if (!status.ok() && !absl::IsAborted(status)) return end_write(store_failure(status));
  follower_->sync(Proof::kLeader, call->deadline, in_turn(call, &Calls::write));
}

void Calls::appended(const CallPtr& call, absl::Status status) {
  if (absl::IsAborted(status)) {
    return follower_->sync(Proof::kLeader, call->deadline, in_turn(call, &Calls::write));
  }
  audit_change(guards_, *call, /*is_certain=*/status.ok());
  end_write(status.ok() ? std::move(call->outcome.response)
                        : store_failure(status, ". The change may still be made"));
}

void Calls::end_write(http::Response response) {
  const CallPtr call = std::move(writes_.front());
  writes_.pop_front();
  follower_->end_turn();
  call->respond(std::move(response));
  if (writes_.empty()) return;
  loop_.post(std::bind_front(in_turn(writes_.front(), &Calls::write), absl::OkStatus()));
}

}  // namespace barnabas::registry
