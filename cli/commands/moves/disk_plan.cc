#include "cli/commands/moves/disk_plan.h"

#include <algorithm>
#include <cmath>
#include <functional>
#include <utility>

namespace barnabas::cli {
namespace {

using client::BrokerDisks;
using client::LogDirectory;

constexpr int64_t kMaxDefaultDiskReserve = int64_t{10} << 30;
// Two directories are even if their shares differ by less than this part of the larger one.
constexpr double kDiskTolerance = 0.1;
// Replicas that together hold less of their directory's bytes are not worth moving.
constexpr double kNegligiblePart = 0.01;

// A directory that takes replicas, after the moves so far.
struct PlannedDisk {
  const LogDirectory* directory;
  double capacity;
  int64_t bytes;
  int64_t room;
  DiskMoves movable;  // without destinations

  double share() const { return static_cast<double>(bytes) / capacity; }
};

// The space that replicas can fill, which excludes other files. Directories that report the same
// space may share a file system, so they get the same capacity. Equal disks have that anyway.
double capacity_of(const BrokerDisks& disks, const LogDirectory& directory) {
  int64_t count = 1, sum = directory.free_bytes + directory.replica_bytes();
  for (const LogDirectory& other : disks.directories) {
    if (&other == &directory || other.total_bytes != directory.total_bytes ||
        std::abs(other.free_bytes - directory.free_bytes) > directory.total_bytes / 100) {
      continue;
    }
    ++count;
    sum += other.free_bytes + other.replica_bytes();
  }
  return static_cast<double>(std::max<int64_t>(sum / count, 1));
}

DiskMoves resting_replicas(const BrokerDisks& disks, const LogDirectory& directory) {
  DiskMoves out;
  for (const auto& [replica, bytes] : directory.replicas) {
    if (disks.destination_of(replica) != nullptr) continue;
    out.push_back({disks.broker, replica, directory.path, "", bytes});
  }
  return out;
}

std::vector<PlannedDisk> open_disks(const BrokerDisks& disks, int64_t reserve) {
  const DiskMoves under_way = moves_under_way(disks);
  std::vector<PlannedDisk> out;
  for (const LogDirectory& directory : disks.directories) {
    if (!directory.takes_replicas()) continue;
    const int64_t kept =
        reserve >= 0 ? reserve : std::min(directory.total_bytes / 10, kMaxDefaultDiskReserve);
    PlannedDisk disk{&directory, capacity_of(disks, directory), directory.replica_bytes(),
                     std::max<int64_t>(directory.free_bytes - kept, -1),
                     resting_replicas(disks, directory)};
    for (const DiskMove& move : under_way) {
      if (move.from == directory.path) disk.bytes -= move.bytes;
      if (move.to != directory.path) continue;
      disk.bytes += move.bytes;
      disk.room -= move.bytes - directory.futures.at(move.replica);
    }
    out.push_back(std::move(disk));
  }
  return out;
}

void assign_disk(DiskMove& move, PlannedDisk& to) {
  move.to = to.directory->path;
  to.bytes += move.bytes;
  to.room -= move.bytes;
}

// Takes the replica that brings one of the two directories closest to the mean share.
std::optional<DiskMove> take_best_move(PlannedDisk& from, PlannedDisk& to, double mean) {
  const double gap = from.share() - to.share();
  const double wanted =
      std::min((from.share() - mean) * from.capacity, (mean - to.share()) * to.capacity);
  if (wanted <= 0 || gap <= kDiskTolerance * from.share()) return std::nullopt;
  // A larger replica would only reverse the imbalance.
  const double largest = (1 - kDiskTolerance) * gap * std::min(from.capacity, to.capacity);
  const auto miss = [&](const DiskMove& one) {
    return std::abs(static_cast<double>(one.bytes) - wanted);
  };
  DiskMove* best = nullptr;
  double available = 0;
  for (DiskMove& one : from.movable) {
    if (one.bytes <= 0 || one.bytes > to.room || static_cast<double>(one.bytes) > largest) continue;
    available += static_cast<double>(one.bytes);
    if (best == nullptr || miss(one) < miss(*best)) best = &one;
  }
  if (best == nullptr || available < kNegligiblePart * static_cast<double>(from.bytes)) {
    return std::nullopt;
  }
  DiskMove move = std::exchange(*best, from.movable.back());
  from.movable.pop_back();
  from.bytes -= move.bytes;
  assign_disk(move, to);
  return move;
}

std::optional<DiskMove> take_next_move(std::vector<PlannedDisk>& disks, double mean) {
  std::ranges::stable_sort(disks, std::greater(), &PlannedDisk::share);
  for (size_t from = 0; from < disks.size(); ++from) {
    for (size_t to = disks.size() - 1; to > from; --to) {
      if (auto move = take_best_move(disks[from], disks[to], mean)) return move;
    }
  }
  return std::nullopt;
}

}  // namespace

DiskMoves moves_under_way(const BrokerDisks& disks) {
  DiskMoves out;
  for (const LogDirectory& to : disks.directories) {
    for (const auto& [replica, copied] : to.futures) {
      const LogDirectory* from = disks.holder_of(replica);
      if (from == nullptr) continue;
      out.push_back({disks.broker, replica, from->path, to.path, from->replicas.at(replica)});
    }
  }
  return out;
}

DiskMoves plan_disk_balance(const BrokerDisks& disks, int64_t reserve) {
  std::vector<PlannedDisk> open = open_disks(disks, reserve);
  if (open.size() < 2) return {};
  double bytes = 0, capacity = 0;
  for (const PlannedDisk& disk : open) {
    bytes += static_cast<double>(disk.bytes);
    capacity += disk.capacity;
  }
  DiskMoves moves;
  while (auto move = take_next_move(open, bytes / capacity)) moves.push_back(*std::move(move));
  return moves;
}

std::optional<DiskMoves> plan_disk_drain(const BrokerDisks& disks, const LogDirectory& from,
                                         int64_t reserve) {
  constexpr int64_t kReplicaWeight = 4096;  // spreads empty replicas too
  std::vector<PlannedDisk> open = open_disks(disks, reserve);
  DiskMoves moves = resting_replicas(disks, from);
  std::ranges::stable_sort(moves, std::greater(), &DiskMove::bytes);
  for (DiskMove& move : moves) {
    const auto share_after = [&](const PlannedDisk& disk) {
      return static_cast<double>(disk.bytes + move.bytes) / disk.capacity;
    };
    PlannedDisk* best = nullptr;
    for (PlannedDisk& disk : open) {
      if (disk.directory == &from || disk.room < move.bytes) continue;
      if (best == nullptr || share_after(disk) < share_after(*best)) best = &disk;
    }
    if (best == nullptr) return std::nullopt;
    assign_disk(move, *best);
    best->bytes += kReplicaWeight;
  }
  return moves;
}

}  // namespace barnabas::cli
