#include "broker/migration/old_directory.h"

#include <absl/strings/numbers.h>

#include "storage/directory/checkpoint_text.h"
#include "storage/directory/data_directory.h"
#include "storage/directory/state_files.h"

namespace barnabas::broker {

std::optional<OldDirectory> find_old_directory(storage::Disk& disk, const std::string& path) {
  const auto read = [&](const char* name) {
    return storage::read_state_file(disk, path + "/" + name).value_or("");
  };
  storage::Properties identity =
      storage::parse_properties(read("meta.properties")).value_or(storage::Properties());
  const absl::StatusOr<Uuid> id = Uuid::parse(identity["directory.id"]);
  int32_t level = 0;
  const bool is_current =
      absl::SimpleAtoi(identity["metadata.version"], &level) && level >= storage::kBaselineLevel;
  if (is_current || !id.ok() || !storage::parse_broker_epoch(read("broker-epoch")).ok()) {
    return std::nullopt;
  }
  return OldDirectory{
      identity["cluster.id"], *id,
      storage::parse_controllers(read("controllers")).value_or(std::vector<Endpoint>())};
}

}  // namespace barnabas::broker
