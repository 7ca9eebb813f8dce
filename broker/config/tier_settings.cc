#include "broker/config/tier_settings.h"

#include "metadata/settings/config_keys.h"

namespace barnabas::broker {
namespace {

constexpr std::string_view kTierEnableKey = TierSettings::kEnable.name;

void check_s3_settings(ConfigReader& reader, const TierSettings& out) {
  for (const ConfigKey& key : declared_keys<metadata::RemoteStorageSettings>()) {
    if (key.name.starts_with("remote.storage.s3.") && reader.has(key.name) &&
        out.url.starts_with("file:")) {
      reader.warn(key.name, "has no effect: remote.storage.url is a directory");
    }
  }
  const bool is_http = out.endpoint.starts_with("http://") || out.endpoint.starts_with("https://");
  if (!out.endpoint.empty() && out.endpoint != "environment" &&
      (!is_http || out.endpoint.find('@') != std::string::npos)) {
    reader.fail_hidden(
        TierSettings::endpoint_row.name,
        "https://HOST[:PORT] or http://HOST[:PORT] is expected, without a user, or 'environment'");
  }
  const bool uses_kms = out.encryption == "aws:kms" || out.encryption == "aws:kms:dsse";
  if (!out.encryption.empty() && out.encryption != "AES256" && !uses_kms) {
    reader.fail(TierSettings::encryption_row.name, "AES256, aws:kms or aws:kms:dsse is expected");
  }
  if (!out.kms_key.empty() && !uses_kms) {
    reader.fail(TierSettings::kms_key_row.name, "it needs remote.storage.s3.encryption=aws:kms");
  }
  if (out.access_key.empty() != out.secret_key.empty()) {
    reader.fail_hidden(out.access_key.empty() ? TierSettings::secret_key_row.name
                                              : TierSettings::access_key_row.name,
                       "set both the access key id and the secret access key, or neither");
  }
}

// The values are not checked, because a file from Kafka may have any.
void warn_tiering_is_disabled(ConfigReader& reader) {
  for (const ConfigKey& key : metadata::static_broker_keys()) {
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
  out.url = reader.text(TierSettings::url_row);
  if (!reader.boolean(kTierEnableKey, false)) {
    warn_tiering_is_disabled(reader);
    return {};
  }
  if (out.url.empty()) {
    reader.fail(kTierEnableKey,
                "set remote.storage.url to s3://BUCKET/PREFIX or file:///DIR, or remove this line");
    return {};
  }
  if (out.url.starts_with("s3://") ? out.url.find('@') != std::string::npos
                                   : !out.url.starts_with("file:///")) {
    reader.fail_hidden(TierSettings::url_row.name, "s3://BUCKET/PREFIX or file:///DIR is expected");
  }
  reader.read_all<metadata::RemoteStorageSettings>(out);
  if (const std::string_view key = TierSettings::kPathStyle.name; !reader.text(key, "").empty()) {
    out.path_style = reader.boolean(key, false);
  }
  check_s3_settings(reader, out);
  return out;
}

}  // namespace barnabas::broker
