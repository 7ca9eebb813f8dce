#include "broker/config/tier_settings.h"

#include <absl/strings/ascii.h>

#include "metadata/config_keys.h"

namespace barnabas::broker {
namespace {

constexpr char kTierEnableKey[] = "remote.log.storage.system.enable";
constexpr char kTierUrlKey[] = "remote.storage.url";

void read_s3_settings(ConfigReader& reader, TierSettings& out) {
  constexpr char kAccessKey[] = "remote.storage.s3.access.key.id";
  constexpr char kSecretKey[] = "remote.storage.s3.secret.access.key";
  constexpr char kPathStyle[] = "remote.storage.s3.path.style";
  const auto text = [&](const char* key) {
    if (reader.has(key) && out.url.starts_with("file:")) {
      reader.warn(key, "has no effect: remote.storage.url is a directory");
    }
    return reader.text(key, "");
  };
  out.endpoint = text("remote.storage.s3.endpoint");
  out.region = text("remote.storage.s3.region");
  out.encryption = text("remote.storage.s3.encryption");
  out.kms_key = text("remote.storage.s3.kms.key.id");
  out.truststore = text("remote.storage.s3.truststore.location");
  out.access_key = text(kAccessKey);
  out.secret_key = text(kSecretKey);
  if (!text(kPathStyle).empty()) out.path_style = reader.boolean(kPathStyle, false);
  const bool is_http = out.endpoint.starts_with("http://") || out.endpoint.starts_with("https://");
  if (!out.endpoint.empty() && (!is_http || out.endpoint.find('@') != std::string::npos)) {
    reader.fail_hidden("remote.storage.s3.endpoint",
                       "https://HOST[:PORT] or http://HOST[:PORT] is expected, without a user");
  }
  const bool uses_kms = out.encryption == "aws:kms" || out.encryption == "aws:kms:dsse";
  if (!out.encryption.empty() && out.encryption != "AES256" && !uses_kms) {
    reader.fail("remote.storage.s3.encryption", "AES256, aws:kms or aws:kms:dsse is expected");
  }
  if (!out.kms_key.empty() && !uses_kms) {
    reader.fail("remote.storage.s3.kms.key.id", "it needs remote.storage.s3.encryption=aws:kms");
  }
  if (out.access_key.empty() != out.secret_key.empty()) {
    reader.fail_hidden(out.access_key.empty() ? kSecretKey : kAccessKey,
                       "set both the access key id and the secret access key, or neither");
  }
}

// The values are not checked, because a file from Kafka may have any.
void warn_tiering_is_disabled(ConfigReader& reader, bool lacks_only_url) {
  if (lacks_only_url) {
    reader.warn(kTierEnableKey,
                "NOT ENFORCED: remote.storage.url is not set, so all records stay on the local "
                "disk. Set it to s3://BUCKET/PREFIX or file:///DIR");
  }
  for (const metadata::ConfigKey& key : metadata::static_broker_keys()) {
    if (!key.name.starts_with("remote.") || key.name == kTierEnableKey || !reader.has(key.name)) {
      continue;
    }
    reader.warn(key.name,
                "has no effect without remote.log.storage.system.enable=true and "
                "remote.storage.url");
  }
}

}  // namespace

TierSettings read_tier_settings(ConfigReader& reader) {
  TierSettings out;
  out.url = reader.text(kTierUrlKey, "");
  // Without a URL, any value is only a warning, as in the first releases.
  const bool enabled = out.url.empty()
                           ? absl::AsciiStrToLower(reader.text(kTierEnableKey, "false")) != "false"
                           : reader.boolean(kTierEnableKey, false);
  if (!enabled || out.url.empty()) {
    warn_tiering_is_disabled(reader, enabled);
    return {};
  }
  if (out.url.starts_with("s3://") ? out.url.find('@') != std::string::npos
                                   : !out.url.starts_with("file:///")) {
    reader.fail_hidden(kTierUrlKey, "s3://BUCKET/PREFIX or file:///DIR is expected");
  }
  read_s3_settings(reader, out);
  reader.read_number("remote.log.manager.copier.thread.pool.size", out.copier_threads, 1, 64);
  reader.read_number("remote.log.reader.threads", out.reader_threads, 1, 256);
  reader.read_number("remote.log.manager.copy.max.bytes.per.second", out.copy_bytes_per_second, 1,
                     INT64_MAX);
  reader.read_number("remote.storage.read.cache.bytes", out.cache_bytes, 16 << 20,
                     int64_t{1} << 40);
  return out;
}

}  // namespace barnabas::broker
