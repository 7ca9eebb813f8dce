#include "common/tls/context_set.h"

#include <glog/logging.h>
#include <pthread.h>

#include <algorithm>
#include <ctime>
#include <utility>

#include "common/escape.h"
#include "common/status.h"
#include "common/tls/config.h"

namespace barnabas::tls {
namespace {

void log_certificate(const Context& context) {
  const std::shared_ptr<const Loaded> loaded = context.loaded();
  if (!loaded->certificate.has_value()) return;
  const std::string& name = context.usage().name;
  LOG(INFO) << name << " uses the certificate " << escape_text(loaded->certificate->subject)
            << ", valid until " << format_date(loaded->chain_expiry);
  LOG_IF(ERROR, loaded->chain_expiry < std::time(nullptr))
      << "the certificate of " << name << " has expired; clients refuse it until it is replaced";
}

void collect_listener(const std::string& name, const Loaded& loaded,
                      const Context::Counters& counters, Exposition& into) {
  for (const auto& [kind, expiry] :
       {std::pair{"own", loaded.chain_expiry}, {"ca", loaded.ca_expiry}}) {
    into.gauge(
        "barnabas_tls_certificate_expiry_timestamp_seconds",
        "When a listener's certificate chain, or the CA that signed it, expires; 0: there is none",
        expiry, {{"listener", name}, {"certificate", kind}});
  }
  for (const auto& [result, count] : {std::pair{"ok", counters.handshakes.load()},
                                      {"failed", counters.failed_handshakes.load()}}) {
    into.counter("barnabas_tls_handshakes_total", "TLS handshakes on Kafka and HTTP listeners",
                 count, {{"listener", name}, {"result", result}});
  }
  into.counter("barnabas_tls_reloads_total", "Times that changed certificates were loaded",
               counters.reloads.load(), {{"listener", name}});
  into.gauge("barnabas_tls_reload_failing",
             "1 while the certificate files are unusable and the old ones stay in use",
             counters.reload_fails ? 1 : 0, {{"listener", name}});
}

}  // namespace

Usage controller_usage(NodeName self, bool logs_in) {
  Usage usage{.name = kControllerListener, .self = self, .needs_node_certificate = !logs_in};
  if (!logs_in) usage.dials_nodes = Role::kController;
  return usage;
}

Usage metrics_usage(NodeName self, AuditLog& audit) {
  return {
      .name = kMetricsListener, .self = self, .admits_without_certificate = true, .audit = &audit};
}

ContextSet::~ContextSet() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  stopped_.notify_one();
  if (thread_.joinable()) thread_.join();
}

absl::StatusOr<std::shared_ptr<Context>> ContextSet::add(const TlsSettings& settings, Usage usage) {
  CHECK(!thread_.joinable());
  const std::string name = usage.name;
  auto context = Context::create(settings, std::move(usage));
  if (!context.ok()) return annotate(context.status(), "TLS of listener " + name);
  const auto due = settings.reload_interval.count() == 0
                       ? std::chrono::steady_clock::time_point::max()
                       : std::chrono::steady_clock::now() + settings.reload_interval;
  entries_.push_back({*context, due, absl::OkStatus()});
  return context;
}

void ContextSet::start_reloading() {
  for (const Entry& entry : entries_) log_certificate(*entry.context);
  if (!entries_.empty()) thread_ = std::thread([this] { run(); });
}

void ContextSet::run() {
  ::pthread_setname_np(::pthread_self(), "tls-reload");
  for (;;) {
    Entry& next = *std::ranges::min_element(entries_, {}, &Entry::due);
    if (next.due == std::chrono::steady_clock::time_point::max()) return;
    {
      std::unique_lock lock(mutex_);
      if (stopped_.wait_until(lock, next.due, [this] { return stopping_; })) return;
    }
    reload(next);
    next.due = std::chrono::steady_clock::now() + next.context->settings().reload_interval;
  }
}

void ContextSet::reload(Entry& entry) {
  Context& context = *entry.context;
  const absl::StatusOr<bool> changed = context.reload();
  if (changed.value_or(false)) {
    ++context.counters().reloads;
    log_certificate(context);
  }
  LOG_IF(ERROR, !changed.ok() && changed.status() != entry.last_result)
      << context.usage().name << " keeps its old certificates: " << changed.status().message();
  context.counters().reload_fails = !changed.ok();
  const std::lock_guard lock(mutex_);
  entry.last_result = changed.status();
}

void ContextSet::raise_conditions(Conditions::Raise raise) const {
  const std::lock_guard lock(mutex_);
  for (const Entry& entry : entries_) {
    const std::string& name = entry.context->usage().name;
    if (!entry.last_result.ok()) {
      raise(Condition::kCertificatesNotReloaded,
            absl::StrCat(name, ": ", entry.last_result.message()));
    }
    // The key store may also hold CAs that no chain needs.
    const int64_t expiry =
        entry.context->loaded()->certificate.value_or(CertificateInfo{}).not_after;
    if (expiry != 0 && expiry < std::time(nullptr)) {
      raise(Condition::kCertificateExpired, absl::StrCat(name, ", since ", format_date(expiry)));
    }
  }
}

void ContextSet::collect(Exposition& into) const {
  // A node has the same metrics with and without TLS.
  if (entries_.empty()) collect_listener("", {}, {}, into);
  for (const Entry& entry : entries_) {
    const Context& context = *entry.context;
    collect_listener(context.usage().name, *context.loaded(), context.counters(), into);
  }
}

}  // namespace barnabas::tls
