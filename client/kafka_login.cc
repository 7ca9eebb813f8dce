#include "client/kafka_login.h"

#include <dlfcn.h>

#include <algorithm>
#include <cstdlib>

#include "common/mutex.h"
#include "security/sasl/client_config.h"
#include "security/sasl/jwt.h"
#include "security/sasl/kerberos.h"
#include "security/sasl/mechanism.h"

namespace barnabas::client {
namespace {

// The callback's only argument of ours is the handle's opaque pointer, which its owner uses.
struct SharedTokenSource {
  Mutex mutex;
  sasl::ClientSettings login GUARDED_BY(mutex);
};

SharedTokenSource& shared_token_source() {
  static auto& source = *new SharedTokenSource();
  return source;
}

bool logs_in_with_token(const ConnectionSettings& settings) {
  return uses_sasl(settings.protocol) && settings.sasl.mechanism == sasl::Mechanism::kOAuthBearer;
}

bool logs_in_with_kerberos(const ConnectionSettings& settings) {
  return uses_sasl(settings.protocol) && settings.sasl.mechanism == sasl::Mechanism::kGssapi;
}

void supply_token(rd_kafka_t* handle, const char* /*config*/, void* /*opaque*/) {
  SharedTokenSource& source = shared_token_source();
  const MutexLock lock(source.mutex);
  const absl::StatusOr<std::string> token = sasl::client_secret(source.login);
  if (!token.ok()) {
    rd_kafka_oauthbearer_set_token_failure(handle, std::string(token.status().message()).c_str());
    return;
  }
  // librdkafka asks again shortly before this time, which must lie in the future.
  const WallTime now = system_clock().wall();
  const absl::StatusOr<sasl::Jwt> jwt = sasl::parse_jwt(*token, "sub");
  const WallTime expires =
      std::max<WallTime>(jwt.ok() ? jwt->expires : WallTime(now + std::chrono::minutes(1)),
                         now + std::chrono::seconds(2));
  std::vector<const char*> extensions;
  for (const auto& [name, value] : source.login.token.extensions) {
    extensions.insert(extensions.end(), {name.c_str(), value.c_str()});
  }
  char error[256] = "";
  if (rd_kafka_oauthbearer_set_token(handle, token->c_str(), expires.time_since_epoch().count(),
                                     "barnabas", extensions.data(), extensions.size(), error,
                                     sizeof error) != RD_KAFKA_RESP_ERR_NO_ERROR) {
    rd_kafka_oauthbearer_set_token_failure(handle, error);
  }
}

}  // namespace

Result<void> prepare_login(const ConnectionSettings& settings) {
  if (uses_sasl(settings.protocol) && settings.sasl.is_delegation_token) {
    return Problem{ExitCode::kUsage, "log in with a delegation token",
                   "this command cannot use a delegation token",
                   "it moves records with librdkafka, which has no token login",
                   "log in as a user; admin commands and kafka-console-consumer accept tokens"};
  }
  if (!logs_in_with_kerberos(settings)) return {};
  const auto variables = sasl::kerberos_environment(settings.sasl.kerberos);
  if (!variables.ok()) {
    return Problem{ExitCode::kUnauthorised, "get a Kerberos ticket",
                   std::string(variables.status().message()),
                   "there is no valid ticket, or the keytab or the KDC is not available",
                   "run kinit, or set keyTab and principal in sasl.jaas.config"};
  }
  for (const auto& [name, value] : *variables) {
    // The threads of an earlier handle may be reading the environment.
    const char* const current = std::getenv(name.c_str());
    if (current == nullptr || value != current)
      setenv(name.c_str(), value.c_str(), /*overwrite=*/1);
  }
  return {};
}

Properties configure_login(const ConnectionSettings& settings, rd_kafka_conf_t* conf) {
  const sasl::ClientSettings& login = settings.sasl;
  if (!uses_sasl(settings.protocol) || !login.mechanism.has_value()) return {};
  const std::string mechanism = sasl::name_of(*login.mechanism);
  if (logs_in_with_kerberos(settings)) {
    return {{"sasl.mechanisms", mechanism}, {"sasl.kerberos.service.name", login.kerberos.service}};
  }
  if (!logs_in_with_token(settings)) {
    return {{"sasl.mechanisms", mechanism},
            {"sasl.username", login.username},
            {"sasl.password", login.password}};
  }
  SharedTokenSource& source = shared_token_source();
  const MutexLock lock(source.mutex);
  source.login = login;
  rd_kafka_conf_set_oauthbearer_token_refresh_cb(conf, supply_token);
  rd_kafka_conf_enable_sasl_queue(conf, 1);
  return {{"sasl.mechanisms", mechanism}};
}

Result<void> check_kerberos_module(const ConnectionSettings& settings) {
  if (!logs_in_with_kerberos(settings)) return {};
  // librdkafka has loaded and initialized Cyrus SASL.
  const auto list =
      reinterpret_cast<const char** (*)()>(dlsym(RTLD_DEFAULT, "sasl_global_listmech"));
  if (list == nullptr) return {};
  for (const char** name = list(); name != nullptr && *name != nullptr; ++name) {
    if (std::string_view(*name) == "GSSAPI") return {};
  }
  return Problem{ExitCode::kPrecondition, "log in with Kerberos", "Cyrus SASL has no GSSAPI module",
                 "this command moves records with librdkafka, which needs that module",
                 "install libsasl2-modules-gssapi-mit"};
}

void start_token_refresh(const ConnectionSettings& settings, rd_kafka_t* handle) {
  if (!logs_in_with_token(settings)) return;
  rd_kafka_error_destroy(rd_kafka_sasl_background_callbacks_enable(handle));
}

}  // namespace barnabas::client
