// TwoNodes with helpers for transaction tests: a producer's steps, and a read_committed consumer.

#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "broker/partition/testing/two_nodes.h"
#include "common/random.h"
#include "kafka/records/record.h"

namespace barnabas::partition {

class TransactionalNodes : public TwoNodes {
 protected:
  struct Write {
    int64_t producer;
    int16_t epoch;
    int32_t sequence;
    std::string value = "v";
    std::string key = "k";
  };
  struct Consumed {
    std::map<int64_t, std::pair<std::string, std::string>> records;  // offset -> key, value
    kafka::ErrorCode error = kafka::ErrorCode::kNone;

    std::string values() const {
      std::string out;
      for (const auto& [offset, record] : records) out += record.second;
      return out;
    }
  };

  static TransactionGuard guard_of(Node& node, int64_t producer, int16_t epoch) {
    return node.partition->guard_transaction(ProducerId{producer}, ProducerEpoch{epoch});
  }
  static kafka::ErrorCode write(Node& node, const Write& batch, const TransactionGuard& guard) {
    kafka::BatchBuilder builder({.transactional = true,
                                 .producer_id = ProducerId{batch.producer},
                                 .producer_epoch = ProducerEpoch{batch.epoch},
                                 .base_sequence = batch.sequence});
    builder.append(node.loop.clock().wall().time_since_epoch().count(), batch.key, batch.value);
    return node.partition
        ->produce_transactional(Buffer::own(builder.finish()), guard, /*acks=*/1, Instant::max(),
                                node.loop, [](const ProduceResult&) {})
        .value()
        .error;
  }
  static kafka::ErrorCode write(Node& node, const Write& batch) {
    return write(node, batch, guard_of(node, batch.producer, batch.epoch));
  }
  static MarkerArgs marker_of(int64_t producer, int16_t epoch, bool commit,
                              int32_t coordinator_epoch = 0) {
    return {.marker = {ProducerId{producer}, ProducerEpoch{epoch}, commit, coordinator_epoch}};
  }
  // kNone: appended. The acknowledgement goes to `node.answers`.
  static kafka::ErrorCode mark(Node& node, const MarkerArgs& args) {
    const auto answer = node.partition->append_marker(
        args, node.loop.now() + std::chrono::hours(1), node.loop,
        [&node](ProduceResult late) { node.answers.push_back(std::move(late)); });
    return answer.has_value() ? answer->error : kafka::ErrorCode::kNone;
  }

  // Filters as Kafka's consumers do: each response on its own.
  static Consumed consume(Node& node, Offset from, size_t max_bytes = 1 << 20) {
    Consumed out;
    while (true) {
      FetchArgs args;
      args.offset = from;
      args.max_bytes = max_bytes;
      args.at_least_one = args.read_committed = args.any_replica = true;
      FetchResult answer = node.partition->fetch(args);
      out.error = answer.error;
      if (answer.records.empty()) return out;
      std::set<ProducerId> dropping;
      for (kafka::BatchStream batches(answer.records.view()); const auto batch = batches.next();) {
        from = batch->next_offset();
        std::erase_if(answer.aborted, [&](const storage::AbortedTransaction& aborted) {
          if (aborted.first < from) dropping.insert(aborted.producer);
          return aborted.first < from;
        });
        const auto marker = kafka::read_marker(*batch);
        if (marker.has_value() && !marker->commit) dropping.erase(marker->producer);
        if (batch->control() ||
            (batch->transactional() && dropping.contains(batch->producer_id()))) {
          continue;
        }
        for (kafka::RecordReader reader(*batch, batch->payload());
             const auto record = reader.next();) {
          out.records[record->offset.value()] = {std::string(record->key.value_or("")),
                                                 std::string(record->value.value_or(""))};
        }
      }
    }
  }
  static int64_t last_stable(Node& node) {
    return node.partition->view().last_stable_offset.value();
  }

  static void compact(Node& node) {
    const auto job = node.partition->plan_compaction(node.disk, size_t{1} << 20);
    for (bool more = job != nullptr; more;) more = node.partition->continue_compaction(*job, 100);
  }
  void configure(const metadata::TopicSettings& settings) {
    for (Node* node : {&a, &b}) {
      node->settings = settings;
      node->partition->update_settings(settings);
    }
  }
  // The caller commits a new leader epoch next. `clean`: false for a power cut.
  void restart(Node& node, bool clean, Random& random) {
    node.hints.local_start = node.partition->view().log_start;
    if (clean) {
      EXPECT_TRUE(node.partition->close().ok());
      run();
    }
    // The log syncs its own directory's name, but not that of "/data".
    EXPECT_TRUE(node.disk.sync_and_wait({.files = {}, .directories = {"/"}}).ok());
    if (!clean) node.disk.crash(random);
    node.partition->abandon();
    run();
    node.close_objects();
    node.reopen(clean);
  }
};

}  // namespace barnabas::partition
