// Producer snapshots, and a controller's snapshots, log entries and vote record.

#include <glog/logging.h>

#include "broker/partition/producers/producer_state.h"
#include "common/sim/simulation.h"
#include "raft/store/entry_codec.h"
#include "raft/store/snapshot_store.h"
#include "raft/store/vote_file.h"
#include "tests/fuzz/fuzzer.h"
#include "tests/fuzz/inputs.h"

namespace barnabas::fuzz {
namespace {

constexpr size_t kMaxProducers = 1000;

Seeds producer_snapshot_seeds() {
  partition::ProducerState state(kMaxProducers);
  Seeds seeds{state.snapshot()};
  for (const int64_t offset : {0, 3, 6}) {
    state.apply(*kafka::BatchView::parse(sample_batch(offset)), Offset{offset}, {});
    seeds.push_back(state.snapshot());
  }
  return seeds;
}

bool run_producer_snapshot(std::string_view input) {
  std::string bytes(input);
  fix_checksum(bytes, 2, 6);
  partition::ProducerState state(kMaxProducers), again(kMaxProducers);
  if (!state.restore(bytes, {}).ok()) return false;
  CHECK(again.restore(state.snapshot(), {}).ok());
  CHECK(again == state);
  return true;
}

enum RaftFile : char { kSnapshot, kEntry, kVote, kRaftFileKinds };
constexpr raft::EntryId kSnapshotId{LogIndex{5}, Term{1}};
constexpr char kSnapshotPath[] = "/data/t-0/00000000000000000005-0000000001.snapshot";

Seeds raft_file_seeds() {
  Simulation simulation(1);
  storage::MemoryDisk disk;
  const auto store = *raft::SnapshotStore::open(disk, simulation.start_node("n"), kFuzzDirectory);
  store->save(kSnapshotId, "metadata", [](const auto& saved) { CHECK(saved.ok()); });
  simulation.run_for(std::chrono::seconds(1));
  const raft::Entry entry{LogIndex{5}, Term{1}, Buffer::own("decision")};
  return {char{kSnapshot} + *storage::read_file(disk, kSnapshotPath),
          char{kEntry} + raft::encode_entry(entry, Term{1}, {}, 0),
          char{kVote} + raft::encode_vote_record({})};
}

bool load_snapshot(std::string bytes) {
  if (bytes.size() > 7 && bytes[7] == 1) {
    fix_checksum(bytes, 28, 36);
    fix_checksum(bytes, 32, 0, 32);
  } else if (bytes.size() >= 44) {  // the version with a configuration
    const size_t header = size_t{44} + load_big_endian<uint32_t>(&bytes[40]);
    fix_checksum(bytes, 28, header + 4);
    fix_checksum(bytes, header, 0, header);
  }
  Simulation simulation(1);
  storage::MemoryDisk disk;
  put_file(disk, kSnapshotPath, bytes);
  const auto store = raft::SnapshotStore::open(disk, simulation.start_node("n"), kFuzzDirectory);
  return store.ok() && (*store)->load(kSnapshotId).ok();
}

// Input: a RaftFile, then its bytes.
bool run_raft_file(std::string_view input) {
  const int kind = take_byte(input) % kRaftFileKinds;
  if (kind == kSnapshot) return load_snapshot(std::string(input));
  if (kind == kEntry) {
    const Buffer bytes = Buffer::own(with_batch_checksums(input));
    const auto batch = kafka::BatchView::parse(bytes.view());
    return batch.ok() && raft::decode_entry(*batch, bytes).ok();
  }
  const auto vote = raft::decode_vote_record(input);
  return vote.ok() && raft::decode_vote_record(raft::encode_vote_record(*vote)).ok();
}

}  // namespace

const Fuzzer kProducerSnapshots{"producer-snapshots", producer_snapshot_seeds,
                                run_producer_snapshot};
const Fuzzer kRaftFiles{"raft-files", raft_file_seeds, run_raft_file};

}  // namespace barnabas::fuzz
