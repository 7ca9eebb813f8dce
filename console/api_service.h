// Answers POST /api/NAME: logs users in and out, and runs the other calls with their credentials.

#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <string>

#include "common/http/server.h"
#include "console/access/login_throttle.h"
#include "console/access/sessions.h"
#include "console/api/routes.h"
#include "console/console.h"
#include "console/history/history.h"
#include "console/quorum_watch.h"
#include "console/ticker.h"
#include "console/workers.h"

namespace barnabas::console {

inline constexpr size_t kMaxRequestBytes = 1536 << 10;  // fits a record of 1 MiB in base64
inline constexpr size_t kMaxResponseBytes = 8 << 20;
inline constexpr size_t kMaxWaitingCalls = 32;
// Callers without a session cannot occupy more workers than this.
inline constexpr int kMaxConcurrentLogins = 2;

// {"error": ...}, as the CLI prints it.
http::Response error_response(int status, const client::Problem& problem);

class ApiService {
 public:
  // `cluster` has no credentials. `options` must outlive the service.
  ApiService(const Options& options, client::ConnectionSettings cluster);

  // On the HTTP server's loop. `respond` is called once, on any thread.
  using Respond = absl::AnyInvocable<void(http::Response)>;
  void handle(const std::string& name, const http::Request& request, Respond respond);

 private:
  using Work = absl::AnyInvocable<http::Response()>;
  void run_on_worker(Work work, Respond respond);

  http::Response describe_session(const Session* session) const;
  http::Response log_in(const http::Request& request);
  http::Response call(Handler& handler, const http::Request& request, Session& session);
  void sample_for_each_user(absl::FunctionRef<bool()> stopping);
  // Fails while the given brokers may belong to another cluster than the given controllers.
  client::Result<void> identify_cluster(client::ConnectionSettings login) const;
  // Fails if no controller is active. Does not wait in a known outage: a worker checks for its end.
  client::Result<void> check_quorum(const Session& session, client::AdminClient& controllers);
  client::WireCluster connect_brokers(const Session& session, client::AdminClient& controllers,
                                      std::function<client::Result<void>()> check);
  client::Result<void> authenticate(Session& session, client::AdminClient& controllers,
                                    const client::Result<void>& quorum);
  void set_cookie(const http::Request& request, const std::string& token,
                  http::Response& response) const;

  const Options& options_;
  const client::ConnectionSettings cluster_;
  const std::shared_ptr<Session> anonymous_;  // null if users must log in
  Sessions sessions_;
  LoginThrottle throttle_;
  std::atomic<int> logins_{0};
  QuorumWatch quorum_;
  std::atomic<bool> probing_{false};
  History history_;
  // Last, so that they stop first.
  Workers workers_;
  std::optional<Ticker> sampler_;
};

}  // namespace barnabas::console
