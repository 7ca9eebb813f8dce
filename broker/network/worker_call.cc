#include "broker/network/worker_call.h"

#include <string>
#include <utility>

#include "broker/api/request_time.h"
#include "broker/quota/client_throttle.h"
#include "kafka/api_table.h"

namespace barnabas::network {
namespace {

// A proxy for the connection on the worker's loop. Posts calls to the connection's loop.
class WorkerCall final : public api::ResponseSink {
 public:
  WorkerCall(std::weak_ptr<api::ResponseSink> connection, const api::ConnectionFacts& original,
             Executor& worker)
      : connection_(std::move(connection)), home_(*original.loop) {
    facts->listener = original.listener;
    facts->local = original.local;
    facts->peer = original.peer;
    facts->loop = &worker;
    facts->opened = original.opened;
    facts->principal = original.principal;
    facts->protocol = original.protocol;
    facts->is_broker = original.is_broker;
    facts->while_open = original.while_open;
    facts->has_delegation_token = original.has_delegation_token;
    facts->software = original.software;
    facts->software_version = original.software_version;
    facts->account = original.account;
    if (original.throttle != nullptr) {
      facts->throttle = std::make_shared<quota::ClientThrottle>(*original.throttle);
    }
  }

  void respond(uint64_t slot, BufferChain response, int16_t error) override {
    at_home([slot, response = std::move(response), error](api::ResponseSink& connection) mutable {
      connection.respond(slot, std::move(response), error);
    });
  }
  void respond_nothing(uint64_t slot) override {
    at_home([slot](api::ResponseSink& connection) { connection.respond_nothing(slot); });
  }
  void keep(uint64_t /*slot*/, std::shared_ptr<void> parked) override {
    parked_ = std::move(parked);
  }
  void close_because(std::string_view reason) override {
    at_home([reason = std::string(reason)](api::ResponseSink& connection) {
      connection.close_because(reason);
    });
  }
  void decoded(uint64_t slot, size_t entries) override {
    at_home([slot, entries](api::ResponseSink& connection) { connection.decoded(slot, entries); });
  }
  int32_t charge_response(int16_t /*api_key*/, size_t /*bytes*/) override {
    return facts->throttle == nullptr ? 0 : facts->throttle->throttle_ms(facts->loop->now());
  }

  const std::shared_ptr<api::ConnectionFacts> facts = std::make_shared<api::ConnectionFacts>();

 private:
  template <class Function>
  void at_home(Function function) {
    home_.post([weak = connection_, function = std::move(function)]() mutable {
      if (const auto connection = weak.lock()) function(*connection);
    });
  }

  const std::weak_ptr<api::ResponseSink> connection_;
  Executor& home_;
  std::shared_ptr<void> parked_;
};

// The connection's reference to a call. Releases it on the worker's loop, where a call must end.
class WorkerCallOwner {
 public:
  explicit WorkerCallOwner(std::shared_ptr<WorkerCall> call) : call_(std::move(call)) {}
  WorkerCallOwner(const WorkerCallOwner&) = delete;
  WorkerCallOwner& operator=(const WorkerCallOwner&) = delete;
  ~WorkerCallOwner() {
    Executor& worker = *call_->facts->loop;
    worker.post([call = std::move(call_)] {});
  }

 private:
  std::shared_ptr<WorkerCall> call_;
};

}  // namespace

bool may_run_on_worker(int16_t api_key) {
  using kafka::ApiKey;
  const auto key = static_cast<ApiKey>(api_key);
  return key != ApiKey::kProduce && key != ApiKey::kFetch && key != ApiKey::kShareFetch &&
         key != ApiKey::kShareAcknowledge;
}

void handle_on_worker(Worker& worker, const std::shared_ptr<api::ResponseSink>& connection,
                      uint64_t slot, api::Request request, HandleRequest handle, Task handled) {
  Executor& home = *request.connection->loop;
  auto call = std::make_shared<WorkerCall>(connection, *request.connection, worker.loop());
  connection->keep(slot, std::make_shared<WorkerCallOwner>(call));
  request.connection = call->facts;
  std::string user = call->facts->user();
  worker.run(std::move(user), [call = std::move(call), slot, &home, request = std::move(request),
                               handle = std::move(handle), handled = std::move(handled)]() mutable {
    const Instant begun = call->facts->loop->now();
    api::Responder responder(call, slot, request);
    handle(std::move(request), std::move(responder));
    api::charge_request_time(*call->facts, call->facts->loop->now() - begun);
    home.post(std::move(handled));
  });
}

}  // namespace barnabas::network
