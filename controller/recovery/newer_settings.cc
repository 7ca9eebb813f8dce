#include "controller/recovery/newer_settings.h"

#include <absl/strings/str_cat.h>

#include <algorithm>

#include "metadata/default_layers.h"
#include "metadata/recovery.h"
#include "metadata/settings/deletion_settings.h"

namespace barnabas::controller {
namespace {

std::string correction_key(metadata::ResourceType type, const std::string& name,
                           const std::string& key) {
  return absl::StrCat(static_cast<int>(type), "/", name, "/", key);
}

}  // namespace

void note_corrections(const metadata::Image& image, const proto::AlterConfigsRequest& request,
                      Decided<proto::AlterConfigsAnswer>& decided) {
  if (request.validate_only() || !metadata::is_recovery_pending(image)) return;
  for (int i = 0; i < request.resources_size(); ++i) {
    if (decided.answer.resources(i).error().code() != 0) continue;
    const proto::ConfigResource& asked = request.resources(i);
    const auto type = static_cast<metadata::ResourceType>(asked.type());
    for (const std::string& key : metadata::deletion_keys(type)) {
      const auto has_key = [&](const proto::ConfigChange& change) { return change.key() == key; };
      if (!request.replace() && std::ranges::none_of(asked.changes(), has_key)) continue;
      add_config(decided.decision, proto::RESOURCE_BROKER_FILE, metadata::kCorrectionsResource,
                 correction_key(type, asked.name(), key))
          .set_value("");
    }
  }
}

std::vector<proto::Config> newer_settings(const metadata::Image& image, proto::ResourceType type,
                                          const std::string& name,
                                          const metadata::ConfigMap& newest) {
  const auto kind = static_cast<metadata::ResourceType>(type);
  const metadata::ConfigMap& current = metadata::configs_of(image.all_configs(), kind, name);
  const metadata::ConfigMap& corrected = metadata::configs_of(
      image.all_configs(), metadata::ResourceType::kBrokerFile, metadata::kCorrectionsResource);
  std::vector<proto::Config> out;
  for (const std::string& key : metadata::deletion_keys(kind)) {
    const auto now = current.find(key);
    const auto next = newest.find(key);
    const bool is_set = next != newest.end();
    const bool is_same = now == current.end() ? !is_set : is_set && now->second == next->second;
    if (is_same || corrected.contains(correction_key(kind, name, key))) continue;
    proto::Config& config = out.emplace_back();
    config.set_type(type);
    config.set_name(name);
    config.set_key(key);
    if (is_set) config.set_value(next->second);
  }
  return out;
}

std::string setting_text(const proto::Config& config) {
  const char* const kind = config.type() == proto::RESOURCE_TOPIC ? "topic " : "broker ";
  return absl::StrCat(config.name().empty() ? "cluster" : kind, config.name(), ": ", config.key(),
                      config.has_value() ? "=" : " is unset", config.value());
}

}  // namespace barnabas::controller
