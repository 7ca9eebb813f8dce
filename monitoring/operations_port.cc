#include "monitoring/operations_port.h"

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <filesystem>
#include <fstream>
#include <optional>
#include <utility>

#include "common/http/router.h"
#include "common/http/server.h"
#include "common/limits/memory_report.h"
#include "common/limits/refusal_report.h"
#include "common/process/process_metrics.h"
#include "common/status.h"
#include "common/timer.h"
#include "common/tls/context_set.h"
#include "security/acl/authorizer.h"
#include "security/sasl/authenticator.h"

namespace barnabas::http {
namespace {

void write_address(const std::string& directory, const Endpoint& endpoint) {
  const std::string path = directory + "/metrics.address";
  std::error_code error;
  std::filesystem::create_directories(directory, error);
  std::ofstream file(path + ".new", std::ios::trunc);
  file << to_string(endpoint) << "\n";
  file.close();
  if (file.good()) std::filesystem::rename(path + ".new", path, error);
  LOG_IF(WARNING, !file.good() || error)
      << "cannot write " << path << ": " << (error ? error.message() : "the write failed")
      << ". Usual cause: the disk is full, or the directory belongs to another user";
}

constexpr char kPage[] =
    "/metrics\n/metrics/full?topic=NAME&group=NAME\n/healthz/live\n/healthz/ready\n"
    "/healthz/caught-up\n/healthz/startup\n";

// Every route takes GET, and the server refuses other methods, so the status is always 404.
Response no_such_page(const Request& request, int status) {
  return {.status = status,
          .body = absl::StrCat("there is no ", request.path, " here; there is\n", kPage)};
}

struct Turn {
  std::string name;
  std::optional<Duration> took;  // nullopt: has not run in time
};

// What the first loop copies in its task.
enum class Capture { kNothing, kState, kMetrics };

// One task on each loop, and what became of it. Lives on the port's loop.
class Asking : public std::enable_shared_from_this<Asking> {
 public:
  using Done = absl::AnyInvocable<void(const std::vector<Turn>&)>;

  Asking(std::shared_ptr<EventLoop> home, std::shared_ptr<Observed> observed, Done done)
      : home_(std::move(home)), observed_(std::move(observed)), done_(std::move(done)) {}

  void ask(const std::vector<Observed::Loop>& loops, Capture capture, Duration limit) {
    begun_ = home_->now();
    missing_ = loops.size();
    for (const Observed::Loop& loop : loops) turns_.push_back({loop.name, std::nullopt});
    if (loops.empty()) return finish();
    timer_.after(limit, [self = shared_from_this()] { self->finish(); });
    for (size_t i = 0; i < loops.size(); ++i) {
      loops[i].loop->post([self = shared_from_this(), i, capture] {
        if (i == 0 && capture != Capture::kNothing) self->observed_->capture_state();
        if (i == 0 && capture == Capture::kMetrics) self->observed_->capture_metrics();
        const Duration took = self->home_->now() - self->begun_;
        self->home_->post([self, i, took] { self->answered(i, took); });
      });
    }
  }

 private:
  void answered(size_t loop, Duration took) {
    turns_[loop].took = took;
    if (--missing_ == 0) finish();
  }
  void finish() {
    timer_.cancel();
    if (!std::exchange(finished_, true)) done_(turns_);
  }

  const std::shared_ptr<EventLoop> home_;
  const std::shared_ptr<Observed> observed_;
  Done done_;
  Instant begun_;
  std::vector<Turn> turns_;
  size_t missing_ = 0;
  Timer timer_{*home_};
  bool finished_ = false;
};

class ServedPort final : public OperationsPort {
 public:
  ServedPort(std::shared_ptr<Observed> observed, const OperationsOptions& options)
      : observed_(std::move(observed)), options_(options) {
    router_.add("GET", "/", [](const Request&, const PathParams&, Respond respond) {
      respond({.body = kPage});
    });
    router_.add("GET", "/metrics",
                [this](const Request& request, const PathParams&, Respond respond) {
                  scrape(request, /*full=*/false, std::move(respond));
                });
    router_.add("GET", "/metrics/full",
                [this](const Request& request, const PathParams&, Respond respond) {
                  scrape(request, /*full=*/true, std::move(respond));
                });
    router_.add("GET", "/healthz/live", [this](const Request&, const PathParams&, Respond respond) {
      live(std::move(respond));
    });
    router_.add("GET", "/healthz/ready",
                [this](const Request&, const PathParams&, Respond respond) {
                  ready(/*needs_catch_up=*/false, std::move(respond));
                });
    router_.add("GET", "/healthz/caught-up",
                [this](const Request&, const PathParams&, Respond respond) {
                  ready(/*needs_catch_up=*/true, std::move(respond));
                });
    router_.add("GET", "/healthz/startup",
                [this](const Request&, const PathParams&, Respond respond) {
                  respond(observed_->startup().response());
                });
  }

  absl::Status listen(const Endpoint& at) {
    ASSIGN_OR_RETURN(server_, Server::start(at, {.tls = options_.tls},
                                            [this](const Request& request, Respond respond) {
                                              router_.dispatch(request, std::move(respond));
                                            }));
    return absl::OkStatus();
  }

  Endpoint endpoint() const override { return server_->endpoint(); }

  void publish_address(const std::string& directory) const override {
    LOG(INFO) << "metrics and health at " << (options_.tls ? "https://" : "http://") << endpoint();
    write_address(directory, endpoint());
  }

 private:
  void scrape(const Request& request, bool full, Respond respond) {
    if (options_.authenticator != nullptr && sasl::Authenticator::has_credentials(request.caller)) {
      return log_in(request, std::move(respond));
    }
    if (auto refusal = refuse_metrics(request)) return respond(*std::move(refusal));
    MetricsQuery query;
    query.full = full;
    for (const auto& [name, value] : request.parameters) {
      if (name == "topic") query.topics.push_back(value);
      if (name == "group") query.groups.push_back(value);
    }
    metrics(std::move(query), std::move(respond));
  }

  // Handles the request again, as the principal in its `authorization` header.
  void log_in(const Request& request, Respond respond) {
    options_.authenticator->identify(
        request.caller, request.path,
        [this, loop = server_->loop(), request = request,
         respond = std::move(respond)](absl::StatusOr<Principal> principal) mutable {
          if (!principal.ok()) {
            return respond({.status = absl::IsUnavailable(principal.status()) ? 503 : 401,
                            .body = absl::StrCat(principal.status().message(), "\n")});
          }
          request.caller.principal = *std::move(principal);
          request.caller.authorization.clear();
          loop->post([this, request = std::move(request), respond = std::move(respond)]() mutable {
            router_.dispatch(request, std::move(respond));
          });
        });
  }

  std::optional<Response> refuse_metrics(const Request& request) const {
    const Caller& caller = request.caller;
    if (options_.tls != nullptr && options_.tls->settings().client_auth == ClientAuth::kRequired &&
        caller.principal.name == kAnonymousPrincipal) {
      return Response{.status = 401, .body = "The metrics need a client certificate or a login.\n"};
    }
    const acl::Access access(options_.authorizer, caller.principal, caller.peer.host,
                             /*listener=*/"", request.path);
    if (!access.ready()) return Response{.status = 503, .body = "The ACLs have not loaded yet.\n"};
    if (access.check(acl::Operation::kDescribe, acl::Resource::kCluster)) return std::nullopt;
    return Response{.status = 403,
                    .body = acl::denial_message(caller.principal.name, acl::Operation::kDescribe,
                                                acl::Resource::kCluster) +
                            "\n"};
  }

  void ask(const std::vector<Observed::Loop>& loops, Capture capture, Duration limit,
           Asking::Done done) {
    std::make_shared<Asking>(server_->loop(), observed_, std::move(done))
        ->ask(loops, capture, limit);
  }

  void metrics(MetricsQuery query, Respond respond) {
    ask(observed_->loops(), Capture::kMetrics, options_.scrape_limit,
        [this, query = std::move(query),
         respond = std::move(respond)](const std::vector<Turn>& turns) mutable {
          Exposition out;
          for (const Turn& turn : turns) {
            const Duration lag = turn.took.value_or(options_.scrape_limit);
            out.gauge("barnabas_loop_lag_seconds",
                      "How long a task waited for its event loop just now",
                      std::chrono::duration<double>(lag).count(), {{"loop", turn.name}});
          }
          observed_->collect(query, out);
          acl::Authorizer::collect(options_.authorizer, out);
          sasl::Authenticator::collect(options_.authenticator, out);
          options_.audit->collect(out);
          if (options_.certificates != nullptr) options_.certificates->collect(out);
          if (options_.conditions != nullptr) options_.conditions->collect(out);
          if (options_.memory != nullptr) collect_memory(*options_.memory, out);
          collect_refusals(out);
          collect_process(out);
          respond({200, "text/plain; version=0.0.4; charset=utf-8", out.text()});
        });
  }

  void live(Respond respond) {
    std::vector<Observed::Loop> loops = observed_->loops();
    // Starting is work of the first loop, and may take long.
    if (!loops.empty() && !observed_->startup().ok()) loops.erase(loops.begin());
    ask(loops, Capture::kNothing, options_.live_limit,
        [this, respond = std::move(respond)](const std::vector<Turn>& turns) mutable {
          Health health;
          for (const Turn& turn : turns) {
            if (turn.took.has_value()) continue;
            health.fail(absl::StrCat(
                "the loop ", turn.name, " has been blocked for ",
                std::chrono::duration_cast<std::chrono::milliseconds>(options_.live_limit).count(),
                " ms"));
          }
          respond(health.response());
        });
  }

  void ready(bool needs_catch_up, Respond respond) {
    if (Health startup = observed_->startup(); !startup.ok()) return respond(startup.response());
    std::vector<Observed::Loop> loops = observed_->loops();
    if (!loops.empty()) loops.resize(1);
    ask(loops, Capture::kState, options_.scrape_limit,
        [this, needs_catch_up,
         respond = std::move(respond)](const std::vector<Turn>& turns) mutable {
          Health health = observed_->ready();
          for (const Turn& turn : turns) {
            if (!turn.took.has_value()) {
              health.fail(absl::StrCat("the loop ", turn.name, " does not respond"));
            }
          }
          if (needs_catch_up && !has_caught_up_ && health.ok()) {
            for (std::string& reason : observed_->backlog()) health.fail(std::move(reason));
            has_caught_up_ = health.ok();
          }
          respond(health.response());
        });
  }

  const std::shared_ptr<Observed> observed_;
  const OperationsOptions options_;
  // Stays set, because one slow leader must not make all its followers unready.
  bool has_caught_up_ = false;
  Router router_{no_such_page};
  std::unique_ptr<Server> server_;  // last, so that it stops first
};

}  // namespace

void watch_security(const OperationsOptions& parts, Conditions& conditions) {
  conditions.watch([audit = parts.audit, logins = parts.authenticator,
                    certificates = parts.certificates](Conditions::Raise raise) {
    if (std::string why = audit->trouble(); !why.empty()) {
      raise(Condition::kAuditLogFailing, std::move(why));
    }
    if (logins != nullptr) logins->raise_conditions(raise);
    if (certificates != nullptr) certificates->raise_conditions(raise);
  });
}

absl::StatusOr<std::unique_ptr<OperationsPort>> OperationsPort::start(
    const Endpoint& at, std::shared_ptr<Observed> observed, const OperationsOptions& options) {
  auto port = std::make_unique<ServedPort>(std::move(observed), options);
  if (absl::Status status = port->listen(at); !status.ok()) {
    return annotate(status, "metrics.address");
  }
  return port;
}

}  // namespace barnabas::http
