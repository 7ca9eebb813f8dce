// Deletes the beginnings of the partitions of one topic, now and then, as whoever must forget data
// does (DeleteRecords), and does not care which attempts have succeeded.
//
// Only what has been read and acknowledged: a broker that starts anew behind it knows nothing of
// the sequences that were there, so that a record which is sent again would be there again.

#pragma once

#include <absl/functional/any_invocable.h>

#include <memory>
#include <string>

#include "tests/simulation/checks/log/deleted_records.h"
#include "tests/simulation/clients/client.h"

namespace barnabas::simulation {

struct TrimOptions {
  int partitions = 0;  // of the topic whose records are deleted; 0: there is none
  Duration every = std::chrono::milliseconds(500);
  uint32_t everything_percent = 0;  // of the requests delete all that they may
  Duration retention{0};            // retention.ms of that topic; 0: as long as there is room
};

class Trimmer {
 public:
  static constexpr char kTopic[] = "trimmed";
  // Up to where a partition's records have been read and acknowledged.
  using Settled = absl::AnyInvocable<Offset(int32_t partition)>;

  // Told of each request, and again of its response. One without a response may still take effect.
  using Listener = absl::AnyInvocable<void(int32_t partition, Offset to, bool responded)>;

  Trimmer(Client& client, std::string topic, TrimOptions options, DeletedRecords& check);

  void start(Settled settled, Listener listener = nullptr);
  void slow_down() { options_.every = std::chrono::seconds(10); }
  void finish() { finishing_ = true; }
  bool finished() const { return !waiting_; }

 private:
  void later();
  void trim();

  Client& client_;
  const std::string topic_;
  TrimOptions options_;
  DeletedRecords& check_;
  Settled settled_;
  Listener listener_;
  bool waiting_ = false;
  bool finishing_ = false;
  std::shared_ptr<char> alive_ = std::make_shared<char>();
};

}  // namespace barnabas::simulation
