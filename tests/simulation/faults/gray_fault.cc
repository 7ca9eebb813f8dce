#include "tests/simulation/faults/gray_fault.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <utility>

namespace barnabas::simulation {
namespace {

constexpr size_t kWrongMtuBytes = 1000;

// Begins or ends one episode of a recurring fault.
void set_episode(Cluster& cluster, const GrayFault& fault, bool begins) {
  if (fault.kind == GrayFault::Kind::kStallingDisk) {
    cluster.disk(fault.node, fault.disk)
        .set_sync_latency(begins ? fault.delay : cluster.options().sync_latency);
  } else if (fault.kind == GrayFault::Kind::kFlappingLink) {
    Reachability& reachability = cluster.network().reachability();
    if (begins) return reachability.partition({fault.node}, fault.peers);
    for (const auto& peer : fault.peers) reachability.mend(fault.node, peer);
  } else if (begins) {
    if (!cluster.paused(fault.node)) cluster.pause(fault.node);
  } else if (fault.kind == GrayFault::Kind::kHangLoop && cluster.paused(fault.node)) {
    cluster.kill(fault.node);
    cluster.start(fault.node);
  } else {
    cluster.resume(fault.node);
  }
}

void flap(Cluster& cluster, const GrayFault& fault, const std::weak_ptr<char>& lasts, bool begins) {
  if (lasts.expired()) return;
  set_episode(cluster, fault, begins);
  cluster.simulation().after(
      begins ? fault.delay : fault.between_pauses,
      [&cluster, fault, lasts, begins] { flap(cluster, fault, lasts, !begins); });
}

}  // namespace

std::string to_string(const GrayFault& fault) {
  const std::string peers = absl::StrJoin(fault.peers, " and ");
  const std::string delay = absl::StrCat(fault.delay.count() / 1000, " ms");
  switch (fault.kind) {
    case GrayFault::Kind::kCutOneWay:
      return absl::StrCat(fault.node, " cannot send to ", peers);
    case GrayFault::Kind::kCut:
      return absl::StrCat(fault.node, " is cut off from ", peers);
    case GrayFault::Kind::kSlowLink:
      return absl::StrCat("frames from ", fault.node, " to ", peers, " take ", delay, " longer");
    case GrayFault::Kind::kSlowDisk:
      return absl::StrCat("syncs of disk ", fault.disk, " of ", fault.node, " take ", delay);
    case GrayFault::Kind::kFullDisk:
      return absl::StrCat("disk ", fault.disk, " of ", fault.node, " is full");
    case GrayFault::Kind::kFlapping:
      return absl::StrCat(fault.node, " keeps pausing for ", delay);
    case GrayFault::Kind::kLargeFramesLost:
      return absl::StrCat("large frames from ", fault.node, " to ", peers, " are lost");
    case GrayFault::Kind::kStallingDisk:
      return absl::StrCat("disk ", fault.disk, " of ", fault.node, " keeps stalling for ", delay);
    case GrayFault::Kind::kFlappingLink:
      return absl::StrCat(fault.node, " keeps losing ", peers, " for ", delay);
    case GrayFault::Kind::kHangLoop:
      return absl::StrCat(fault.node, " keeps hanging for ", delay, " and restarting");
  }
  return "";
}

InjectedGrayFault::InjectedGrayFault(Cluster& cluster, GrayFault fault)
    : cluster_(cluster), fault_(std::move(fault)) {
  cluster_.note(to_string(fault_));
  SimNetwork& network = cluster_.network();
  switch (fault_.kind) {
    case GrayFault::Kind::kCutOneWay:
      for (const auto& peer : fault_.peers) network.reachability().cut_one_way(fault_.node, peer);
      break;
    case GrayFault::Kind::kCut:
      network.reachability().partition({fault_.node}, fault_.peers);
      break;
    case GrayFault::Kind::kSlowLink:
      for (const auto& peer : fault_.peers) network.delay_frames(fault_.node, peer, fault_.delay);
      break;
    case GrayFault::Kind::kSlowDisk:
      cluster_.disk(fault_.node, fault_.disk).set_sync_latency(fault_.delay);
      break;
    case GrayFault::Kind::kFullDisk:
      fill_disk();
      break;
    case GrayFault::Kind::kLargeFramesLost:
      for (const auto& peer : fault_.peers) network.limit_frames(fault_.node, peer, kWrongMtuBytes);
      break;
    case GrayFault::Kind::kFlapping:
    case GrayFault::Kind::kStallingDisk:
    case GrayFault::Kind::kFlappingLink:
    case GrayFault::Kind::kHangLoop:
      flap(cluster_, fault_, lasts_, /*begins=*/true);
      break;
  }
}

// A disk without power tells no size, and takes no writes either.
void InjectedGrayFault::fill_disk() {
  storage::MemoryDisk& disk = cluster_.disk(fault_.node, fault_.disk);
  if (const auto space = disk.space("/"); space.ok()) {
    disk.set_capacity(space->total_bytes - space->free_bytes);
  }
  if (!Cluster::is_broker(fault_.node)) cluster_.store(fault_.node).set_full(true);
}

void InjectedGrayFault::heal() {
  if (std::exchange(lasts_, nullptr) == nullptr) return;
  cluster_.note(absl::StrCat("healed: ", to_string(fault_)));
  SimNetwork& network = cluster_.network();
  switch (fault_.kind) {
    case GrayFault::Kind::kCutOneWay:
    case GrayFault::Kind::kCut:
      for (const auto& peer : fault_.peers) network.reachability().mend(fault_.node, peer);
      break;
    case GrayFault::Kind::kSlowLink:
      for (const auto& peer : fault_.peers) network.delay_frames(fault_.node, peer, Duration(0));
      break;
    case GrayFault::Kind::kSlowDisk:
      cluster_.disk(fault_.node, fault_.disk).set_sync_latency(cluster_.options().sync_latency);
      break;
    case GrayFault::Kind::kFullDisk:
      cluster_.disk(fault_.node, fault_.disk).set_capacity(UINT64_MAX);
      if (!Cluster::is_broker(fault_.node)) cluster_.store(fault_.node).set_full(false);
      break;
    case GrayFault::Kind::kLargeFramesLost:
      for (const auto& peer : fault_.peers) network.limit_frames(fault_.node, peer, 0);
      break;
    case GrayFault::Kind::kFlapping:
    case GrayFault::Kind::kStallingDisk:
    case GrayFault::Kind::kFlappingLink:
    case GrayFault::Kind::kHangLoop:
      set_episode(cluster_, fault_, /*begins=*/false);
      break;
  }
}

}  // namespace barnabas::simulation
