// barnabas verify, and the walk behind barnabas log dump and log verify.

#include <absl/strings/str_cat.h>
#include <gtest/gtest.h>

#include <array>
#include <map>
#include <random>

#include "cli/commands/log/log_files.h"
#include "cli/commands/testing/verb_test.h"
#include "common/bytes.h"
#include "common/random.h"
#include "common/sim/probes.h"
#include "kafka/records/builder.h"
#include "kafka/records/marker.h"
#include "storage/testing/memory_disk.h"

namespace barnabas::cli {
namespace {

// Ten offsets from `base`. The record at `changed` has another value; `removed` is compacted away.
std::string ten_records(int64_t base, int64_t changed = -1, int64_t removed = -1) {
  kafka::BatchOptions options;
  options.base_offset = Offset{base};
  options.leader_epoch = LeaderEpoch{0};
  options.last_offset_delta = 9;
  kafka::BatchBuilder builder(options);
  for (int32_t i = 0; i < 10; ++i) {
    if (base + i != removed) builder.append_at(i, 1000, "k", base + i == changed ? "other" : "v");
  }
  return builder.finish();
}

class VerifyTest : public VerbTest {
 protected:
  VerifyTest() {
    given(Kind::kDescribeTopics, R"(describe_topics { topics { name: "t"
        partitions { leader: 2 replicas: [ 1, 2 ] in_sync: [ 1, 2 ] } } })");
  }
};

TEST_F(VerifyTest, RetentionAndCompactionAtDifferentTimesAreNoDifference) {
  brokers.replica = [](int32_t node, int64_t offset) -> client::ReplicaRecords {
    if (node == 1 && offset < 10) return {ErrorCode::kOffsetOutOfRange, 10, -1, ""};
    return {ErrorCode::kNone, 0, 30, ten_records(offset / 10 * 10, -1, node == 1 ? 15 : 25)};
  };
  EXPECT_EQ(run({"verify"}), 0);
  EXPECT_EQ(out.str(), "1 partition, 20 offsets, 0 problems, 0 replicas not checked\n");
}

TEST_F(VerifyTest, OnlyTheLocalRecordsOfATieredTopicAreCompared) {
  given(Kind::kDescribeTopics, R"(describe_topics { topics { name: "t"
      partitions { leader: 2 replicas: [ 1, 2 ] in_sync: [ 1, 2 ] tier { end: 30 } } } })");
  int64_t& local_start = brokers.logs[{"t", 0}].local_start;
  local_start = 10;
  brokers.replica = [&](int32_t node, int64_t offset) -> client::ReplicaRecords {
    EXPECT_GE(offset, 10);
    if (offset == 20) local_start = 30;
    if (node == 1 && offset < local_start) return {ErrorCode::kNotLeaderOrFollower, 0, -1, ""};
    return {ErrorCode::kNone, 0, 40, ten_records(offset)};
  };
  EXPECT_EQ(run({"verify"}), 0);
  EXPECT_EQ(out.str(), "1 partition, 20 offsets, 0 problems, 0 replicas not checked\n");
}

TEST_F(VerifyTest, ADifferentRecordIsNamedByBrokerAndOffset) {
  brokers.replica = [](int32_t node, int64_t offset) -> client::ReplicaRecords {
    return {ErrorCode::kNone, 0, 30, ten_records(offset, node == 1 ? 17 : -1)};
  };
  EXPECT_EQ(run({"verify", "t", "--format", "jsonl"}), 1);
  EXPECT_NE(out.str().find(R"("broker":1,"first_offset":17,"last_offset":17)"), std::string::npos)
      << out.str();
}

// One record a batch. As a broker does, it leaves out the batches that compaction has emptied.
struct ServedLog {
  std::map<int64_t, std::string> batches;

  void put(int64_t offset, std::optional<std::string_view> key,
           std::optional<std::string_view> value, bool transactional = false) {
    kafka::BatchOptions options;
    options.base_offset = Offset{offset};
    options.leader_epoch = LeaderEpoch{0};
    options.transactional = transactional;
    if (transactional) options.producer_id = ProducerId{7};
    kafka::BatchBuilder builder(options);
    builder.append(1000, key, value);
    batches[offset] = builder.finish();
  }
  void end_transaction(int64_t offset, bool commit) {
    batches[offset] = kafka::marker_batch({ProducerId{7}, ProducerEpoch{0}, commit, 0}, 1000);
    store_big_endian(batches[offset].data(), offset);
  }
  client::ReplicaRecords read(int64_t offset) const {
    const auto next = batches.lower_bound(offset);
    return {ErrorCode::kNone, 0, batches.rbegin()->first + 1,
            next == batches.end() ? "" : next->second};
  }
};

TEST_F(VerifyTest, AMissingRecordIsADifferenceUnlessCompactionExplainsIt) {
  ServedLog full;
  full.put(0, "replaced", "1");
  full.put(1, "aborted", "1", /*transactional=*/true);
  full.end_transaction(2, /*commit=*/false);
  full.put(3, "committed", "1", /*transactional=*/true);
  full.end_transaction(4, /*commit=*/true);
  full.put(5, "deleted", "1");
  full.put(6, "deleted", std::nullopt);
  full.put(7, std::nullopt, "without a key");
  full.put(8, "replaced", "2");
  full.put(9, "replaced beyond the lowest high watermark", "1");
  full.put(10, "last", "1");
  for (int64_t missing = 0; missing < 10; ++missing) {
    for (const int32_t lacking : {1, 2}) {
      ServedLog compacted = full;
      compacted.batches.erase(missing);
      compacted.put(11, "replaced beyond the lowest high watermark", "2");
      brokers.replica = [&](int32_t node, int64_t offset) {
        return (node == lacking ? compacted : full).read(offset);
      };
      const bool lost = missing == 3 || missing == 7 || missing == 8;
      out.str("");
      EXPECT_EQ(run({"verify", "--format", "jsonl"}), lost ? 1 : 0) << missing << out.str();
      const std::string finding =
          absl::StrCat(R"("broker":)", lacking, R"(,"first_offset":)", missing);
      EXPECT_EQ(out.str().find(finding) != std::string::npos, lost) << missing << out.str();
    }
  }
}

// Two replicas of a random log, each of which lacks some of the records that compaction may remove.
std::array<ServedLog, 2> compacted_differently(uint64_t seed) {
  const auto random = seeded_random(seed);
  ServedLog full;
  std::vector<int64_t> removable;
  std::map<std::string, int64_t> latest;
  int64_t offset = 0;
  while (offset < 40) {
    const std::string key = absl::StrCat("k", random->below(5));
    const bool transactional = random->chance(30);
    const bool committed = !transactional || random->chance(50);
    full.put(offset, key, random->chance(20) ? std::nullopt : std::optional("v"), transactional);
    if (committed && latest.contains(key)) removable.push_back(latest[key]);
    if (committed) latest[key] = offset;
    if (!committed) removable.push_back(offset);
    if (transactional) full.end_transaction(++offset, committed);
    ++offset;
  }
  std::array<ServedLog, 2> replicas{full, full};
  for (ServedLog& replica : replicas) {
    for (const int64_t one : removable) {
      if (random->chance(50)) replica.batches.erase(one);
    }
  }
  return replicas;
}

TEST_F(VerifyTest, ReplicasThatAreCompactedDifferentlyRaiseNoAlarm) {
  const auto alarms = [&] {
    int count = 0;
    for (uint64_t seed = 1; seed <= 50; ++seed) {
      const std::array<ServedLog, 2> replicas = compacted_differently(seed);
      brokers.replica = [&](int32_t node, int64_t offset) {
        return replicas.at(static_cast<size_t>(node - 1)).read(offset);
      };
      count += run({"verify"}) == 0 ? 0 : 1;
    }
    return count;
  };
  EXPECT_EQ(alarms(), 0) << out.str();
  const Planted bug("verify: compaction explains no missing record");
  EXPECT_GT(alarms(), 0);
}

TEST_F(VerifyTest, ARecordThatAllReplicasRemoveDuringTheComparisonIsNoDifference) {
  ServedLog compacted;
  compacted.put(2, "last", "1");
  ServedLog first = compacted;
  first.put(0, "deleted", "1");
  int reads = 0;
  brokers.replica = [&](int32_t, int64_t offset) {
    return (++reads == 1 ? first : compacted).read(offset);
  };
  EXPECT_EQ(run({"verify"}), 0) << out.str();
}

TEST_F(VerifyTest, AReplicaThatCannotBeReadIsNeverASuccess) {
  for (const auto& [error, exit] : {std::pair(ErrorCode::kKafkaStorageError, 1),
                                    std::pair(ErrorCode::kNotLeaderOrFollower, 9)}) {
    brokers.replica = [error = error](int32_t node, int64_t offset) -> client::ReplicaRecords {
      return {node == 1 ? error : ErrorCode::kNone, 0, 10, ten_records(offset)};
    };
    EXPECT_EQ(run({"verify"}), exit);
  }
}

std::vector<LogDamage> walk_bytes(const std::string& bytes, int64_t& visited) {
  storage::MemoryDisk disk;
  EXPECT_TRUE(disk.make_directories("/d/t-0").ok());
  EXPECT_TRUE(storage::replace_file(disk, "/d/t-0/00000000000000000000.log", bytes).ok());
  visited = 0;
  return walk_log(disk, {"/d/t-0", {"00000000000000000000.log"}},
                  [&](const kafka::BatchView&, uint64_t) {
                    ++visited;
                    return std::string();
                  });
}

TEST(LogWalk, AnyFlippedBitCostsOneBatchAndIsNamed) {
  const std::string sound = ten_records(0) + ten_records(10) + ten_records(20);
  const size_t size = sound.size() / 3;
  std::mt19937 random(1);
  for (size_t at = size; at < 2 * size; ++at) {
    if (at >= size + 12 && at < size + 16) continue;  // a higher leader epoch shows a batch later
    std::string bytes = sound;
    bytes[at] = static_cast<char>(bytes[at] ^ (1 << random() % 8));
    int64_t visited = 0;
    const std::vector<LogDamage> found = walk_bytes(bytes, visited);
    ASSERT_EQ(found.size(), 1U) << at;
    EXPECT_EQ(std::tuple(found[0].first_offset, found[0].last_offset, found[0].torn, visited),
              std::tuple(10, 19, false, 2))
        << at;
  }
}

TEST(LogWalk, PreallocatedZerosAndAnUnfinishedWriteAreNoDamage) {
  int64_t visited = 0;
  EXPECT_TRUE(walk_bytes(ten_records(0) + std::string(5000, '\0'), visited).empty());
  for (const size_t zeros : {0U, 5000U}) {
    const std::string torn = ten_records(10).substr(0, 80) + std::string(zeros, '\0');
    const std::vector<LogDamage> found = walk_bytes(ten_records(0) + torn, visited);
    ASSERT_EQ(found.size(), 1U);
    EXPECT_TRUE(found[0].torn);
  }
}

}  // namespace
}  // namespace barnabas::cli
