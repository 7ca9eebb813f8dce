// Produces a share group's dead letters to their original partitions again.
//
// Progress is committed as the offsets of a consumer group, after the records are acknowledged. So
// a later run continues where this one ended, and a failed run can repeat a record but loses none.

#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "client/kafka_admin/wire_cluster.h"
#include "client/share/stored_record.h"

namespace barnabas::client {

// The consumer group that holds the progress.
inline std::string redrive_group(const std::string& group) { return group + ".redrive"; }

struct DeadLetter {
  std::string group = {};
  TopicPartition origin = {};
  int64_t offset = -1;
  // Of the original. A recreated topic or an unclean election gives its offset to another record.
  std::optional<int64_t> timestamp_ms = {};
  // Without the dead letter headers. Absent: the broker did not copy the record.
  std::optional<StoredRecord> copy = {};
};
// nullopt: the headers are missing or malformed.
std::optional<DeadLetter> parse_dead_letter(StoredRecord record);

struct RedriveOptions {
  std::string group = {};
  std::string dead_letter_topic = {};
  // Any producer can write dead letter headers, so other origins are neither read nor written.
  std::set<std::string> allowed_origins = {};
  std::string target_topic = {};  // empty: the origin
  bool from_start = false;        // ignores the committed progress
  int64_t max_records = INT64_MAX;
  bool execute = false;
  int64_t timestamp_ms = 0;          // of the new records
  Deadline until = Deadline::max();  // no further fetch of dead letters starts after it
};

struct RedriveReport {
  std::map<std::string, int64_t> redriven = {};  // by target topic
  int64_t unrelated = 0;   // other groups' dead letters, and records that are none
  int64_t duplicates = 0;  // further dead letters of a record that this run has sent
  int64_t missing = 0;     // not copied, and no longer in the origin
  int64_t unknown_origin = 0;
  int64_t refused = 0;             // by the target, as invalid or too large
  std::string first_refusal = {};  // the place of that dead letter, and the broker's reason
  bool unfinished = false;         // it reached `max_records` or `until` before the end
  Result<void> result = {};        // why it stopped early
};

// Reads up to the offsets at which the dead letter topic ends now.
RedriveReport redrive(WireCluster& cluster, const RedriveOptions& options);

}  // namespace barnabas::client
