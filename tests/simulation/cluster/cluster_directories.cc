// The log directories of simulated brokers, each on a disk of its own.

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <algorithm>

#include "tests/simulation/checks/log/replica_contents.h"
#include "tests/simulation/cluster/cluster.h"

namespace barnabas::simulation {

std::string Cluster::directory_path(size_t index) {
  return index == 0 ? "/broker" : absl::StrCat("/disk", index);
}

void Cluster::set_disk_count(const std::string& name, size_t count) {
  CHECK(!running(name)) << name << " runs";
  auto& disks = machine(name).disks;
  while (disks.size() < count) disks.push_back(new_disk());
  disks.resize(count);
}

void Cluster::fail_disk(const std::string& name, size_t index, bool reads_too) {
  note(absl::StrCat("fail ", name, directory_path(index)));
  disk(name, index).fail_syncs(-1);
  disk(name, index).fail_writes("/");
  if (reads_too) disk(name, index).fail_reads("/");
}

void Cluster::hang_disk(const std::string& name, size_t index) {
  note(absl::StrCat("hang ", name, directory_path(index)));
  disk(name, index).hold_syncs(true);
  if (running(name)) machine(name).broker->set_hung(index, true);
}

void Cluster::unmount_disk(const std::string& name, size_t index) {
  note(absl::StrCat("unmount ", name, directory_path(index)));
  machine(name).unmounted.insert(index);
}

void Cluster::mend_disk(const std::string& name, size_t index) {
  note(absl::StrCat("mend ", name, directory_path(index)));
  storage::MemoryDisk& mended = disk(name, index);
  mended.fail_syncs(0);
  mended.fail_writes("");
  mended.fail_reads("");
  mended.hold_syncs(false);
  machine(name).unmounted.erase(index);
  if (running(name)) machine(name).broker->set_hung(index, false);
}

void Cluster::replace_disk(const std::string& name, size_t index) {
  CHECK(!running(name)) << name << " runs";
  const std::string path = directory_path(index);
  note(absl::StrCat("replace ", name, path));
  storage::MemoryDisk& fresh = *(machine(name).disks.at(index) = new_disk());
  CHECK(fresh.make_directories(path).ok() && storage::sync_directory(fresh, "/").ok() &&
        storage::replace_file(fresh, path + "/new-disk", "\n").ok());
}

std::vector<storage::MemoryDisk*> Cluster::mount_disks(const std::string& name) {
  Machine& node = machine(name);
  node.mount_points = new_disk();
  std::vector<storage::MemoryDisk*> out;
  out.reserve(node.disks.size());
  for (size_t i = 0; i < node.disks.size(); ++i) {
    out.push_back((node.unmounted.contains(i) ? node.mount_points : node.disks[i]).get());
  }
  return out;
}

bool Cluster::lacks_a_directory(const std::string& name) {
  if (disk_count(name) == 1 || !running(name)) return false;
  const auto works = [](const directories::LogDir* dir) { return dir->storage().failed().ok(); };
  return std::ranges::count_if(broker(name)->log_dirs().online(), works) <
         std::ssize(machine(name).disks);
}

std::optional<size_t> Cluster::directory_of(const std::string& name,
                                            const metadata::TopicPartition& id) {
  if (disk_count(name) == 1) return 0;
  broker::Broker* const process = broker(name);
  const auto* const state = process == nullptr ? nullptr : process->session().image().partition(id);
  if (state == nullptr) return std::nullopt;
  for (const directories::LogDir* dir : process->log_dirs().online()) {
    if (dir->storage().id() != state->directory_of(broker_id(name))) continue;
    return process->log_dirs().index_of(dir->path());
  }
  return std::nullopt;
}

absl::StatusOr<std::string> Cluster::read_log(const std::string& name,
                                              const partition::Partition& replica, Offset end,
                                              Offset from) {
  const std::optional<size_t> index = directory_of(name, replica.id());
  if (!index.has_value()) return absl::NotFoundError("its committed directory is not online");
  return read_batches(
      disk(name, *index),
      absl::StrCat(directory_path(*index), "/", replica.topic(), "-", replica.id().index.value()),
      end, from);
}

}  // namespace barnabas::simulation
