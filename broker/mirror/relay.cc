#include "broker/mirror/relay.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <list>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "common/timer.h"
#include "kafka/extensions/source_relay.h"

namespace barnabas::mirror {
namespace {

struct EncodedResponse {
  std::string_view body;

  absl::Status read(ByteReader& in, int16_t /*version*/) {
    body = in.rest();
    return absl::OkStatus();
  }
};

template <int16_t kKey>
struct EncodedRequest {
  static constexpr int16_t kApiKey = kKey;
  using ResponseType = EncodedResponse;

  std::string body;

  absl::Status write(kafka::MessageWriter& out, int16_t /*version*/) const {
    out.write_encoded(body);
    return absl::OkStatus();
  }
};

struct RelayedCall {
  proto::SourceRelayRequest request;
  Relay::Done done;  // null once the call has ended
  proto::SourceRelayAnswer answer = {};
  size_t response_bytes = 0;

  bool is_open() const { return done != nullptr; }

  void fail(const std::string& why, kafka::ErrorCode error = kafka::ErrorCode::kNetworkException) {
    answer.Clear();
    if (is_open()) std::exchange(done, nullptr)(api::source_relay_error(error, why));
  }

  // Responses arrive in the order of the requests.
  void add_response(std::string_view body) {
    if (!is_open()) return;
    response_bytes += body.size();
    if (response_bytes > kafka::kMaxRelayedResponseBytes) {
      return fail("the source's response exceeds 16 MiB", kafka::ErrorCode::kMessageTooLarge);
    }
    answer.add_bodies(body.data(), body.size());
    if (answer.bodies_size() == request.bodies_size()) {
      std::exchange(done, nullptr)(std::move(answer));
    }
  }
};

using RelayedCallPtr = std::shared_ptr<RelayedCall>;

// The connections to one source. Callers name a broker by its id, so the credentials go only to the
// addresses that the source itself reports.
class RelaySession {
 public:
  RelaySession(const metadata::MirrorLink& link, const OpenAccess& open, Executor& loop)
      : link_(link), loop_(loop), source_(link, open, loop, [this] { send_waiting(); }) {}

  bool serves(const metadata::MirrorLink& link) const {
    return link.id == link_.id && link.bootstrap == link_.bootstrap &&
           link.source_config == link_.source_config && link.cluster_id == link_.cluster_id;
  }
  size_t open_calls() const {
    return static_cast<size_t>(std::ranges::count_if(calls_, &RelayedCall::is_open));
  }

  void add(RelayedCallPtr call) {
    used_at_ = loop_.now();
    std::erase_if(calls_, [](const RelayedCallPtr& one) { return !one->is_open(); });
    calls_.push_back(call);
    if (source_.is_open()) route(call);
  }

  // Returns false if the session has ended.
  bool tick() {
    if (!source_.is_open() && !source_.problem().empty()) {
      for (const RelayedCallPtr& call : calls_) call->fail(source_.problem());
      return false;
    }
    source_.tick();
    return open_calls() > 0 || loop_.now() - used_at_ < Relay::kIdleAfter;
  }

 private:
  void send_waiting() {
    for (const RelayedCallPtr& call : calls_) route(call);
  }

  void route(const RelayedCallPtr& call) {
    const int32_t id = call->request.broker();
    if (id >= 0 && brokers_.contains(id)) return send(call, source_.shared(brokers_.at(id)));
    source_.describe(std::vector<std::string>(),
                     [this, call, id](const absl::StatusOr<SourceView>& view) {
                       if (!view.ok()) return call->fail(std::string(view.status().message()));
                       brokers_ = view->brokers;
                       if (id < 0) return send(call, source_.any());
                       if (brokers_.contains(id))
                         return send(call, source_.shared(brokers_.at(id)));
                       call->fail(absl::StrCat("the source has no running broker ", id));
                     });
  }

  static void send(const RelayedCallPtr& call, Connection& connection) {
    const auto version = static_cast<int16_t>(call->request.version());
    api::visit_relayed_api(call->request.api_key(), [&](auto type) {
      using Request = EncodedRequest<decltype(type)::type::kApiKey>;
      for (int i = 0; i < call->request.bodies_size() && call->is_open(); ++i) {
        connection.call<Request>(
            {version, version}, [call, i](int16_t) { return Request{call->request.bodies(i)}; },
            [call](const absl::Status& status, const EncodedResponse& response) {
              status.ok() ? call->add_response(response.body)
                          : call->fail(std::string(status.message()));
            });
      }
    });
  }

  const metadata::MirrorLink link_;
  Executor& loop_;
  Instant used_at_{};
  std::vector<RelayedCallPtr> calls_;
  std::map<int32_t, Endpoint> brokers_;
  Source source_;
};

}  // namespace

class Relay::Sessions {
 public:
  Sessions(OpenAccess open, Executor& loop) : open_(std::move(open)), loop_(loop) {}

  void add(const metadata::MirrorLink& link, const RelayedCallPtr& call) {
    size_t open_calls = 0;
    for (const RelaySession& session : sessions_) open_calls += session.open_calls();
    if (open_calls >= kMaxOpenCalls) {
      return call->fail(absl::StrCat("the broker relays at most ", kMaxOpenCalls, " calls at once"),
                        kafka::ErrorCode::kThrottlingQuotaExceeded);
    }
    const auto found =
        std::ranges::find_if(sessions_, [&](const RelaySession& one) { return one.serves(link); });
    (found != sessions_.end() ? *found : sessions_.emplace_back(link, open_, loop_)).add(call);
    if (!timer_.pending()) schedule_tick();
  }

  void clear() {
    timer_.cancel();
    sessions_.clear();
  }

 private:
  void schedule_tick() {
    timer_.after(std::chrono::seconds(1), [this] {
      sessions_.remove_if([](RelaySession& session) { return !session.tick(); });
      if (!sessions_.empty()) schedule_tick();
    });
  }

  const OpenAccess open_;
  Executor& loop_;
  std::list<RelaySession> sessions_;
  Timer timer_{loop_};
};

void Relay::start(Executor& loop) {
  const MutexLock lock(mutex_);
  loop_ = &loop;
  sessions_ = std::make_shared<Sessions>(open_, loop);
}

void Relay::stop() {
  const MutexLock lock(mutex_);
  if (loop_ == nullptr) return;
  std::exchange(loop_, nullptr)->post([sessions = std::weak_ptr(sessions_)] {
    if (const auto alive = sessions.lock()) alive->clear();
  });
}

void Relay::send(metadata::MirrorLink link, proto::SourceRelayRequest request, Done done) {
  auto call = std::make_shared<RelayedCall>(RelayedCall{std::move(request), std::move(done)});
  const MutexLock lock(mutex_);
  if (loop_ == nullptr) return call->fail("the broker is starting or stopping");
  loop_->post([sessions = std::weak_ptr(sessions_), link = std::move(link), call] {
    if (const auto alive = sessions.lock()) alive->add(link, call);
  });
}

}  // namespace barnabas::mirror
