// Keeps a running broker's parts in line with the values of metadata/settings/runtime_keys.h, and
// reports those that it cannot use. On the metadata loop, except for check().

#pragma once

#include <functional>
#include <memory>
#include <set>
#include <string>

#include "broker/api/current_settings.h"
#include "broker/config/config.h"
#include "broker/partition/replica/upkeep_settings.h"
#include "common/metrics/conditions.h"

namespace barnabas::broker {

// How the settings reach the sockets, which the simulator does not have.
struct NetworkSeams {
  // Any thread. After an error, a listener keeps its stores.
  std::function<absl::Status(const BrokerConfig&, bool validate_only)> use_stores =
      [](const BrokerConfig&, bool) { return absl::OkStatus(); };
  std::function<void(const BrokerConfig&)> limit_connections = [](const BrokerConfig&) {};
};

class RuntimeSettings {
 public:
  // `file` must outlive this object. `directories`: how many share the limits of compaction.
  RuntimeSettings(const BrokerConfig& file, api::CurrentSettings for_handlers, NetworkSeams network,
                  Conditions& conditions, size_t directories);

  const std::shared_ptr<partition::UpkeepSettings>& upkeep() const { return upkeep_; }
  // The file with the values in force.
  const BrokerConfig& current() const { return current_; }

  void image_changed(const metadata::Image& image, const metadata::Delta& delta);
  // Once a second. A key store may appear after the value that names it.
  void tick();
  absl::Status check(const metadata::ConfigMap& values) const;

 private:
  void apply();
  void publish();
  void report_ignored();

  const BrokerConfig& file_;
  api::CurrentSettings for_handlers_;
  const NetworkSeams network_;
  Conditions& conditions_;
  const size_t directories_;
  const std::shared_ptr<partition::UpkeepSettings> upkeep_;
  metadata::ConfigMap values_;
  BrokerConfig current_;
  absl::Status failure_;
  int ticks_ = 0;
  std::set<std::pair<Condition, std::string>> ignored_;  // as raised
};

}  // namespace barnabas::broker
