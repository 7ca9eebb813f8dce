#include "broker/server/runtime_settings.h"

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "broker/config/runtime_config.h"
#include "common/escape.h"
#include "common/status.h"
#include "metadata/default_layers.h"
#include "metadata/settings/runtime_keys.h"

namespace barnabas::broker {

RuntimeSettings::RuntimeSettings(const BrokerConfig& file, api::CurrentSettings for_handlers,
                                 NetworkSeams network, Conditions& conditions, size_t directories)
    : file_(file),
      for_handlers_(std::move(for_handlers)),
      network_(std::move(network)),
      conditions_(conditions),
      directories_(directories),
      upkeep_(std::make_shared<partition::UpkeepSettings>()),
      current_(file) {
  publish();
}

void RuntimeSettings::publish() {
  for_handlers_.set(current_);
  upkeep_->producer_expiry = current_.producer_expiry;
  upkeep_->compaction_pause = current_.compaction_pause;
  upkeep_->compaction_bytes_per_second = std::max<uint64_t>(
      static_cast<uint64_t>(current_.compaction_bytes_per_second) / directories_, 1);
  upkeep_->compaction_keys_bytes = current_.compaction_keys_bytes / directories_;
  upkeep_->cleaners = (current_.compaction_threads + directories_ - 1) / directories_;
}

void RuntimeSettings::image_changed(const metadata::Image& image, const metadata::Delta& delta) {
  if (!metadata::affects(delta, metadata::ResourceType::kBroker)) return;
  metadata::ConfigMap values = metadata::runtime_values(image, file_.node);
  if (values == values_) return;
  for (const auto& [key, value] : values) {
    LOG_IF(INFO, !values_.contains(key) || values_.at(key) != value)
        << escape_text(key) << " was set at runtime, and overrides this broker's file";
  }
  values_ = std::move(values);
  apply();
  report_ignored();
}

void RuntimeSettings::tick() {
  constexpr int kTicksPerRetry = 5;
  if (!failure_.ok() && ++ticks_ % kTicksPerRetry == 0) apply();
}

void RuntimeSettings::apply() {
  BrokerConfig next = file_;
  absl::Status status = apply_runtime_values(values_, next);
  status.Update(network_.use_stores(next, /*validate_only=*/false));
  if (next.max_connections != current_.max_connections ||
      next.max_connections_per_ip != current_.max_connections_per_ip ||
      next.client_limits != current_.client_limits) {
    network_.limit_connections(next);
  }
  current_ = std::move(next);
  publish();
  LOG_IF(WARNING, !status.ok() && status != failure_)
      << "a value that was set at runtime is not in force: " << status.message();
  failure_ = status;
  conditions_.set(Condition::kRuntimeSettingFailed, "", std::string(status.message()));
}

void RuntimeSettings::report_ignored() {
  for (const auto& [condition, key] : std::exchange(ignored_, {}))
    conditions_.set(condition, key, "");
  for (const auto& [name, value] : values_) {
    const ConfigKey& key = *metadata::find_runtime_key(name);
    if (key.has_effect) continue;
    const Condition condition = key.documentation.starts_with("NOT ENFORCED")
                                    ? Condition::kSettingNotEnforced
                                    : Condition::kSettingIgnored;
    ignored_.emplace(condition, name);
    conditions_.set(condition, name,
                    absl::StrCat(name, " was set at runtime and has no effect: ",
                                 std::string(key.documentation),
                                 ". Remove it with barnabas config set --unset"));
  }
}

absl::Status RuntimeSettings::check(const metadata::ConfigMap& values) const {
  BrokerConfig next = file_;
  RETURN_IF_ERROR(apply_runtime_values(values, next));
  return network_.use_stores(next, /*validate_only=*/true);
}

}  // namespace barnabas::broker
