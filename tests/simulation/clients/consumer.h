// Reads one partition of one topic (by its id, so that a namesake is never read instead) from its
// beginning, batch by batch, for as long as it lives.

#pragma once

#include <absl/functional/any_invocable.h>

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "tests/simulation/checks/findings.h"
#include "tests/simulation/checks/log/served_batches.h"
#include "tests/simulation/clients/client.h"

namespace barnabas::simulation {

struct ConsumedRecord {
  Offset offset;
  LeaderEpoch leader_epoch;
  std::string_view value;
};

// Whoever wants to know what consumers see.
class Reader {
 public:
  virtual void record(const Uuid& topic, int32_t partition, const ConsumedRecord& record) = 0;
  // What an answer of the leader in `epoch` said.
  virtual void high_watermark(const Uuid& topic, int32_t partition, int32_t epoch,
                              Offset high_watermark) = 0;
  // The log no longer has `position`, where this consumer stood; it goes on at `start`.
  virtual void skipped(const Uuid& topic, int32_t partition, Offset position, Offset start) = 0;
  // A fetch from the leader of `epoch` has failed with another error than OFFSET_OUT_OF_RANGE.
  virtual void refused(kafka::ErrorCode /*error*/, LeaderEpoch /*epoch*/) {}

 protected:
  ~Reader() = default;
};

struct ConsumerOptions {
  bool session = false;  // incremental fetches (KIP-227)
  bool read_committed = false;
  bool compacted = false;  // batches may be missing
  Offset end{INT64_MAX};   // it stops fetching there
};

class Consumer {
 public:
  Consumer(Client& client, std::string topic, Uuid id, int32_t partition, Findings& findings,
           Reader& reader, ConsumerOptions options = {});
  ~Consumer();

  const Uuid& topic_id() const { return id_; }
  Offset position() const { return position_; }
  // As last heard; nullopt: nothing yet.
  std::optional<Offset> high_watermark() const { return high_watermark_; }
  const std::string& trouble() const { return trouble_; }

 private:
  void fetch();
  void fetch_later();
  void answered(int32_t epoch, const kafka::FetchResponse& response);
  void forget_session();
  // False: the session is not what was thought; it begins anew.
  bool keep_session(const kafka::FetchResponse& response);
  void out_of_range(Offset log_start);
  void read(const kafka::FetchResponse::PartitionData& data);

  Client& client_;
  const std::string topic_;
  const Uuid id_;
  const int32_t partition_;
  ServedBatches served_;
  Reader& reader_;
  const ConsumerOptions options_;
  // The session with the broker that was asked last; epoch 0 asks for one.
  BrokerId asked_ = kNoBroker;
  int32_t session_ = 0;
  int32_t session_epoch_ = 0;
  int32_t told_epoch_ = -1;  // what the session knows of this partition
  Offset told_position_ = kNoOffset;
  Offset position_{0};
  std::optional<Offset> high_watermark_;
  std::string trouble_ = "nothing asked yet";
  std::shared_ptr<char> alive_ = std::make_shared<char>();
};

}  // namespace barnabas::simulation
