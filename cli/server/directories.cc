#include "cli/server/directories.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "common/random.h"
#include "common/status.h"
#include "storage/directory/apache_kafka.h"
#include "storage/directory/checkpoint_text.h"
#include "storage/directory/data_directory.h"
#include "storage/directory/state_files.h"
#include "storage/disk/posix_disk.h"

namespace barnabas::cli::server {
namespace {

absl::Status check_role(storage::Disk& disk, const NodeDirectory& directory) {
  if (directory.is_controllers && disk.exists(directory.path + "/broker-epoch")) {
    return absl::FailedPreconditionError(absl::StrCat(
        "the directory ", directory.path,
        " holds a broker's data. Add broker to process.roles, or ", "name another directory"));
  }
  if (!directory.is_controllers && (disk.exists(directory.path + "/vote") ||
                                    disk.exists(directory.path + "/bootstrap.properties"))) {
    return absl::FailedPreconditionError(absl::StrCat(
        "the directory ", directory.path,
        " holds a controller's data. To run a broker too, write metadata.log.dir=", directory.path,
        " and name an empty directory in log.dirs"));
  }
  return absl::OkStatus();
}

absl::Status inspect_directory(storage::Disk& disk, int32_t node, NodeDirectory& directory) {
  RETURN_IF_ERROR(storage::refuse_apache_kafka_directory(disk, directory.path));
  RETURN_IF_ERROR(check_role(disk, directory));
  const std::string file = directory.path + "/meta.properties";
  if (!disk.exists(file) && !disk.exists(file + storage::kCopySuffix)) return absl::OkStatus();
  ASSIGN_OR_RETURN(const std::string text, storage::read_state_file(disk, file));
  auto identity = storage::parse_properties(text);
  if (!identity.ok()) return annotate(identity.status(), "read " + file);
  directory.identity = *std::move(identity);
  if (const std::string& owner = directory.identity["node.id"]; owner != std::to_string(node)) {
    return absl::FailedPreconditionError(
        absl::StrCat("the directory ", directory.path, " belongs to node ", owner,
                     ", but node.id is ", node, ". Correct node.id, or name another directory"));
  }
  // A controller writes the cluster id into meta.properties only once it has joined the cluster.
  if (!directory.is_controllers || !directory.cluster_id().empty()) return absl::OkStatus();
  ASSIGN_OR_RETURN(const auto bootstrap, controller::read_bootstrap(disk, directory.path));
  if (!bootstrap.cluster_id.empty()) directory.identity["cluster.id"] = bootstrap.cluster_id;
  return absl::OkStatus();
}

// A controller must not start afresh on the mount point of a missing disk.
absl::Status check_metadata_disk(storage::Disk& disk, const NodeDirectory& metadata,
                                 const NodeDirectory& data) {
  const std::string new_disk = data.path + "/new-disk";
  if (!data.is_left_to_broker || metadata.is_formatted() ||
      !metadata.path.starts_with(data.path + "/") || disk.exists(new_disk)) {
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError(absl::StrCat(
      "the directory ", data.path, " should hold the controller's metadata, but has no data. ",
      "Mount its disk or, if the disk was replaced, create the file ", new_disk));
}

}  // namespace

std::string NodeDirectory::cluster_id() const {
  const auto found = identity.find("cluster.id");
  return found == identity.end() ? "" : found->second;
}

absl::StatusOr<std::vector<NodeDirectory>> inspect_directories(const NodeLayout& layout) {
  std::vector<NodeDirectory> directories;
  if (layout.is_controller) directories.push_back({layout.controller_directory, true});
  for (const std::string& path : layout.broker_directories) directories.push_back({path, false});
  storage::PosixDisk disk(nullptr);
  for (NodeDirectory& directory : directories) {
    absl::Status status = inspect_directory(disk, layout.id, directory);
    if (status.ok()) continue;
    const bool may_be_offline = !directory.is_controllers && layout.broker_directories.size() > 1;
    if (!may_be_offline || absl::IsFailedPrecondition(status)) return status;
    directory.is_left_to_broker = true;
  }
  const bool is_in_use = std::ranges::any_of(directories, [](const NodeDirectory& one) {
    return !one.is_controllers && (one.is_formatted() || one.is_left_to_broker);
  });
  for (NodeDirectory& directory : directories) {
    if (directory.is_controllers) continue;
    directory.is_left_to_broker = is_in_use && !directory.is_formatted();
    if (layout.is_controller) RETURN_IF_ERROR(check_metadata_disk(disk, directories[0], directory));
  }
  return directories;
}

absl::Status check_same_cluster(const std::vector<NodeDirectory>& directories,
                                const std::string& cluster_id) {
  for (const NodeDirectory& directory : directories) {
    const std::string found = directory.cluster_id();
    if (cluster_id.empty() || found.empty() || found == cluster_id) continue;
    return absl::FailedPreconditionError(absl::StrCat("the directory ", directory.path,
                                                      " belongs to cluster ", found,
                                                      ", not to cluster ", cluster_id));
  }
  return absl::OkStatus();
}

absl::Status format_directory(const NodeDirectory& directory, int32_t node,
                              const controller::Bootstrap& bootstrap) {
  storage::PosixDisk disk(nullptr);
  // meta.properties marks the directory as formatted, so it comes last.
  if (directory.is_controllers) {
    RETURN_IF_ERROR(controller::write_bootstrap(disk, directory.path, bootstrap));
  }
  ASSIGN_OR_RETURN(const auto opened,
                   storage::DataDirectory::open(disk, directory.path, node, *system_random()));
  return directory.is_controllers ? absl::OkStatus() : opened->join_cluster(bootstrap.cluster_id);
}

}  // namespace barnabas::cli::server
