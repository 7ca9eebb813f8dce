#include "cli/commands/log/directory_check.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <iterator>
#include <optional>
#include <set>

#include "cli/commands/log/replica_check.h"
#include "storage/directory/checkpoint_text.h"
#include "storage/directory/leftovers.h"
#include "storage/directory/state_files.h"
#include "storage/directory/topic_catalog_file.h"
#include "storage/journal/replay.h"

namespace barnabas::cli {
namespace {

absl::Status parse_state(const std::string& name, const std::string& text) {
  if (name == "meta.properties") return storage::parse_properties(text).status();
  if (name == "broker-epoch") return storage::parse_broker_epoch(text).status();
  if (name == "controllers") return storage::parse_controllers(text).status();
  if (name.ends_with("-offset-checkpoint")) return storage::parse_offset_checkpoint(text).status();
  return absl::OkStatus();
}

std::optional<LogDamage> check_state_file(storage::Disk& disk, const std::string& directory,
                                          const std::string& name, bool has_copies) {
  const std::string path = absl::StrCat(directory, "/", name);
  const std::string copy_path = path + storage::kCopySuffix;
  // In the order in which a running broker replaces them.
  const absl::StatusOr<std::string> copy = storage::read_file(disk, copy_path);
  const std::string pending = storage::read_file(disk, path + ".tmp").value_or("");
  const absl::StatusOr<std::string> file = storage::read_file(disk, path);
  if (!has_copies) {
    const absl::Status parsed = file.ok() ? parse_state(name, *file) : file.status();
    if (parsed.ok()) return std::nullopt;
    return file_damage(path, std::string(parsed.message()));
  }
  if (!copy.ok()) return file_damage(copy_path, read_problem(copy.status()));
  const std::optional<std::string> content = storage::parse_copy(*copy);
  if (!content.has_value()) return file_damage(copy_path, "checksum mismatch");
  if ((file.ok() && *file == *content) || pending == *content ||
      storage::read_file(disk, copy_path).value_or("") != *copy) {
    return std::nullopt;
  }
  return file_damage(
      path, absl::StrCat(file.ok() ? "it differs from its copy" : read_problem(file.status()),
                         "; the broker restores it"));
}

std::optional<LogDamage> check_clean_stop(storage::Disk& disk, const std::string& directory) {
  const std::string path = directory + "/.kafka_cleanshutdown";
  const absl::StatusOr<std::string> marker = storage::read_file(disk, path);
  const absl::StatusOr<BrokerEpoch> epoch = storage::parse_broker_epoch(
      storage::read_state_file(disk, directory + "/broker-epoch").value_or(""));
  if (!marker.ok() || !epoch.ok() || *marker == storage::clean_stop_text(*epoch)) {
    return std::nullopt;
  }
  return file_damage(path, "it does not match broker-epoch; the stop counts as unclean");
}

}  // namespace

bool is_broker_directory(storage::Disk& disk, const std::string& path) {
  return disk.exists(path + "/broker-epoch") ||
         disk.exists(path + "/broker-epoch" + storage::kCopySuffix);
}

std::vector<LogDamage> check_directory(storage::Disk& disk, const std::string& path) {
  std::vector<LogDamage> found;
  const auto add = [&](std::optional<LogDamage> damage) {
    if (damage.has_value()) found.push_back(*std::move(damage));
  };
  const std::vector<std::string> names = disk.list(path).value_or(std::vector<std::string>());
  const bool has_copies = std::ranges::any_of(
      names, [](const std::string& name) { return name.ends_with(storage::kCopySuffix); });
  std::set<std::string> state_files = {"meta.properties", "broker-epoch"};
  for (const std::string& name : names) {
    const std::string child = absl::StrCat(path, "/", name);
    if (name.ends_with(storage::kCopySuffix)) {
      state_files.insert(name.substr(0, name.rfind('.')));
    } else if (name.ends_with("-checkpoint") || name == "controllers") {
      state_files.insert(name);
    } else if (name == storage::kTopicCatalogFile) {
      if (!storage::unseal_topic_catalog(storage::read_file(disk, child).value_or("")).ok()) {
        add(file_damage(child, "checksum mismatch; the broker rebuilds it from the metadata"));
      }
    } else if (name.ends_with(storage::kStraySuffix)) {
      const std::string file = absl::StrCat(child, "/", storage::kStraySinceName);
      const absl::StatusOr<std::string> text = storage::read_file(disk, file);
      if (text.ok() && !storage::parse_stray_since(*text, /*checksums=*/true) &&
          !storage::parse_stray_since(*text, /*checksums=*/false)) {
        add(file_damage(file, "it holds no valid time; the broker keeps the directory longer"));
      }
    } else if (absl::ascii_isdigit(static_cast<unsigned char>(name.back())) &&
               name.find('-') != std::string::npos && disk.list(child).ok()) {
      const LogFiles log = log_in(disk, child);
      if (!log.segments.empty()) continue;
      std::ranges::move(ReplicaCheck(disk, log).finish({}), std::back_inserter(found));
    }
  }
  for (const std::string& name : state_files) add(check_state_file(disk, path, name, has_copies));
  add(check_clean_stop(disk, path));
  std::set<std::string> journals;
  const absl::Status read = storage::read_journals(disk, path, &journals).status();
  // A running broker renames its journals.
  if (!read.ok() && !absl::IsNotFound(read)) add(file_damage(path, std::string(read.message())));
  for (const std::string& journal : journals) {
    add(file_damage(journal, "a round does not match its checksum"));
  }
  return found;
}

}  // namespace barnabas::cli
