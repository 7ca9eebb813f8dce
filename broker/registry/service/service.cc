#include "broker/registry/service/service.h"

#include <absl/strings/str_cat.h>

#include <utility>

#include "broker/registry/decide/errors.h"
#include "broker/registry/service/calls.h"
#include "broker/registry/state/names.h"
#include "common/limits/memory_budget.h"
#include "common/metrics/metrics.h"
#include "common/refusals.h"

namespace barnabas::registry {

Service::Service(Parts parts, Random& random)
    : parts_(std::move(parts)),
      random_(random.fork("schema registry")),
      leader_(parts_.session, parts_.partitions, parts_.groups) {}

Service::~Service() = default;

// ---- Life ----

void Service::image_changed(const metadata::Image& image, const metadata::Delta& delta) {
  rules_.image_changed(image, delta);
  activate_if_needed();
}

void Service::serve() {
  is_serving_ = true;
  activate_if_needed();
}

void Service::activate_if_needed() {
  const bool listens = parts_.settings.listener.has_value();
  if (!is_serving_ || calls_ != nullptr || (!listens && !rules_.has_any())) return;
  Executor& loop = parts_.start_loop();
  calls_ = std::make_shared<Calls>(
      LogParts{parts_.self, parts_.inter_broker_listener, parts_.settings.replication,
               parts_.skips_bad_records, parts_.session, parts_.dialer, leader_, parts_.conditions,
               loop},
      parts_.guards, schemas_->store, rules_, stale_responses_, random_->fork("follower"));
  loop.post([calls = std::weak_ptr(calls_), listens] {
    if (const auto alive = calls.lock()) alive->start(listens);
  });
  loop_ = &loop;
}

void Service::stop() {
  is_serving_ = false;
  if (calls_ == nullptr) return;
  loop_.load()->post([calls = std::weak_ptr(calls_)] {
    if (const auto alive = calls.lock()) alive->stop();
  });
}

// ---- The REST API ----

void Service::handle(const http::Request& request, Respond respond) {
  // Our own decoders name a record's topic, whose ids may be those of another context.
  const auto topic = request.query.find("topic");
  const auto validated = topic == request.query.end() ? nullptr : rules_.find(topic->second);
  if (validated == nullptr) return dispatch(request, std::move(respond));
  http::Request in_context = request;
  in_context.query["subject"] = qualify(validated->rules.context, in_context.query["subject"]);
  dispatch(in_context, std::move(respond));
}

void Service::dispatch(const http::Request& request, Respond respond) {
  const auto refuse_now = [&](Error error, const char* why) {
    http::Response response = error_response(refuse(error, why));
    count(response);
    respond(std::move(response));
  };
  Executor* const loop = loop_;
  if (loop == nullptr) return refuse_now(Error::kUnavailable, "This broker is starting");
  if (std::optional<http::Response> response = answer_at_once(request)) {
    count(*response);
    return respond(*std::move(response));
  }
  const std::string user = user_of(request.caller.principal.name, request.caller.peer.host);
  const size_t bytes = kRequestOverheadBytes + request.body.size();
  if (!admit(user, bytes)) {
    return refuse_now(Error::kTooManyRequests, "Too many requests are waiting; try again later");
  }
  auto call = std::make_shared<Call>(
      Call{request.caller, user, parts_.clock.now() + kRequestLimit,
           [this, user, bytes, respond = std::move(respond)](http::Response response) mutable {
             release(user, bytes);
             count(response);
             respond(std::move(response));
           }});
  loop->post([calls = std::weak_ptr(calls_), call = std::move(call), request = request]() mutable {
    if (const auto alive = calls.lock()) alive->begin(std::move(call), std::move(request));
  });
}

// An id never changes its schema, so a known one needs neither the leader nor the registry's loop.
std::optional<http::Response> Service::answer_at_once(const http::Request& request) {
  if (request.method != "GET" && request.method != "HEAD") return std::nullopt;
  absl::StatusOr<Operation> operation = parse_operation(request, {});
  if (!operation.ok()) return error_response(operation.status());
  if (operation->age != Age::kAny || operation->arguments.with_highest_id) return std::nullopt;
  Outcome outcome = schemas_->store.read([&](const Store& store) {
    SchemaCache unused;
    Environment env{store, unused};
    env.is_cancelled = [] { return true; };  // no parsing under the lock
    return execute_as(request.caller, parts_.guards, std::move(env), *operation);
  });
  if (outcome.error.has_value()) return std::nullopt;
  return std::move(outcome.response);
}

bool Service::admit(const std::string& user, size_t bytes) {
  const MutexLock lock(mutex_);
  const auto found = pending_by_user_.find(user);
  const size_t own = found == pending_by_user_.end() ? 0 : found->second;
  if (pending_bytes_ + bytes > kMaxPendingBytes || own + bytes > kMaxPendingBytes / 2) {
    note_refusal(SharedLimit::kRegistryRequests, user);
    return false;
  }
  pending_bytes_ += bytes;
  pending_by_user_[user] = own + bytes;
  return true;
}

void Service::release(const std::string& user, size_t bytes) {
  const MutexLock lock(mutex_);
  pending_bytes_ -= bytes;
  if ((pending_by_user_.at(user) -= bytes) == 0) pending_by_user_.erase(user);
}

// ---- Produce ----

std::string Service::why_schemas_topic_is_closed() const {
  bool is_owned = false;
  parts_.session.with_image([&](const metadata::Image& image) {
    is_owned = metadata::schemas_owner(image) == metadata::SchemasOwner::kBuiltIn;
  });
  if (!is_owned) return "";
  return absl::StrCat(
      "the built-in schema registry owns _schemas, and a second writer would corrupt it. To hand "
      "it "
      "over, run: barnabas config set --topic _schemas ",
      metadata::kSchemasOwnerKey, "=other");
}

std::shared_ptr<BatchCheck> Service::check_for(std::string_view topic) {
  std::shared_ptr<const ValidatedTopic> rules = rules_.find(topic);
  if (rules == nullptr) return nullptr;
  return std::make_shared<BatchCheck>(std::move(rules), schemas_, parts_.clock);
}

void Service::complete(std::shared_ptr<BatchCheck> check, std::string user, Executor& from,
                       absl::AnyInvocable<void(absl::Status)> done) {
  Executor* const loop = loop_;
  if (loop == nullptr) {
    return from.post(
        std::bind_front(std::move(done), absl::UnavailableError("the schemas are being loaded")));
  }
  loop->post([calls = std::weak_ptr(calls_), deadline = parts_.clock.now() + kBatchWait,
              check = std::move(check), user = std::move(user), &from,
              done = std::move(done)]() mutable {
    const auto alive = calls.lock();
    if (alive == nullptr) return;
    const bool syncs = check->needs_sync();
    alive->prepare(
        user, syncs, deadline,
        [check = std::move(check), &from, done = std::move(done)](absl::Status status) mutable {
          if (status.ok()) check->complete();
          check.reset();
          from.post(std::bind_front(std::move(done), std::move(status)));
        });
  });
}

// ---- Metrics ----

void Service::count(const http::Response& response) {
  requests_[response.status < 400 ? kOk : (response.status < 500 ? kRefused : kFailed)].add(1);
}

void Service::collect(Exposition& into) const {
  const Store::Totals totals =
      schemas_->store.read([](const Store& store) { return store.totals(); });
  const auto gauge = [&](const char* name, const char* help, size_t value) {
    into.gauge(name, help, static_cast<double>(value));
  };
  gauge("barnabas_schema_subjects", "Subjects that this broker has read, also soft-deleted ones",
        totals.subjects);
  gauge("barnabas_schema_versions",
        "Schema versions that this broker has read, also soft-deleted ones", totals.versions);
  gauge("barnabas_schema_bytes", "Bytes of schemas and their settings that this broker holds",
        totals.bytes);
  constexpr const char* kNames[kResults] = {"ok", "refused", "failed"};
  for (const Result result : {kOk, kRefused, kFailed}) {
    into.counter("barnabas_schema_requests_total",
                 "Requests to the schema registry: ok, refused (4xx) or failed (5xx)",
                 static_cast<double>(requests_[result].value()), {{"result", kNames[result]}});
  }
  into.counter("barnabas_schema_stale_responses_total",
               "Lookups that were served without the leader of _schemas",
               static_cast<double>(stale_responses_.value()));
  into.counter("barnabas_schema_refused_batches_total",
               "Batches that schema validation has refused",
               static_cast<double>(schemas_->refused_batches.value()));
  into.counter("barnabas_schema_unchecked_batches_total",
               "Batches that passed validation although a part of their schema cannot be enforced",
               static_cast<double>(schemas_->unchecked_batches.value()));
}

}  // namespace barnabas::registry
