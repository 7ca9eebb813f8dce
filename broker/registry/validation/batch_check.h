// Checks the records of one batch against its topic's rules.
//
//   walk the records --undecided--> sync, if needs_sync() --> complete() --> walk them again
//
// It refuses a record for what the store lacks only after a sync, because the schema may have been
// registered through another broker a moment ago (S51). It passes what a schema's unenforceable
// part would have to check, and enforcement.h reports that schema. One thread uses it at a time.

#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "broker/registry/log/shared_store.h"
#include "broker/registry/validation/framing.h"
#include "broker/registry/validation/parsed_schemas.h"
#include "broker/registry/validation/topic_rules.h"
#include "common/clock.h"
#include "common/metrics/histogram.h"
#include "kafka/records/validation.h"

namespace barnabas::registry {

// The state that all checks of a broker share.
struct Schemas {
  SharedStore store;
  ParsedSchemas parsed;
  Count refused_batches;
  Count unchecked_batches;  // accepted with a part that could not be checked
};

class BatchCheck final : public kafka::RecordCheck {
 public:
  static constexpr size_t kMaxSchemas = 1000;                  // different ones in one batch
  static constexpr size_t kMaxSchemaBytes = size_t{16} << 20;  // of those that must be parsed
  static constexpr size_t kMaxJsonBytes = size_t{2} << 20;     // of one strictly checked JSON value
  static constexpr size_t kMaxDecodedBytes = size_t{16} << 20;  // of one of the other types
  // After a turn the check is undecided, so that other users get the thread. The next walk
  // continues with the first record that has not passed.
  static constexpr Duration kDecodingTurn = std::chrono::milliseconds(100);
  static constexpr Duration kMaxDecodingTime = std::chrono::seconds(10);  // of all turns

  BatchCheck(std::shared_ptr<const ValidatedTopic> topic, std::shared_ptr<Schemas> schemas,
             const Clock& clock);
  ~BatchCheck();
  BatchCheck(const BatchCheck&) = delete;
  BatchCheck& operator=(const BatchCheck&) = delete;

  // If so, a walk is too slow for a network thread.
  bool decodes() const { return topic_->rules.is_strict; }

  std::optional<std::string> problem(const kafka::RecordView& record) override;
  bool is_undecided() const override { return needs_sync_ || needs_parse_ || is_turn_over_; }

  bool needs_sync() const { return needs_sync_; }
  // On the loop that changes the store.
  void complete();

 private:
  // nullopt: undecided. Empty: the record passes.
  using Verdict = std::optional<std::string>;

  struct Part {
    const char* name;  // "key" or "value"
    const char* header;
    std::optional<metadata::SubjectStrategy> strategy;
    std::string passed = {};  // an id prefix that needs no further check

    bool skips(const kafka::RecordView& record, const std::optional<std::string_view>& data) const;
  };
  struct Known {
    bool exists = false;
    bool wants_parse = false;
    bool is_over_limit = false;  // of the batch, so it was not parsed
    std::optional<absl::StatusOr<Parsed>> parsed = {};
    std::map<std::string, Verdict> by_subject = {};
  };

  bool has_time();
  std::optional<std::string> problem_in_turn(const kafka::RecordView& record);
  std::optional<std::string> problem_of(const kafka::RecordView& record);
  std::string problem_of(Part& part, const kafka::RecordView& record, std::string_view data);
  Verdict judge(const Part& part, const Framed& framed);
  Verdict judge_unparsed(const Part& part, const SchemaMark& mark, const Known& known);
  Verdict judge_subject(const SchemaMark& mark, Known& known, const std::string& subject);
  Verdict decode(const schema::Schema& schema, const SchemaMark& mark, std::string_view payload);
  Verdict unless_stale(std::string problem);
  const VersionSet& versions_of(const Store& store, const SchemaMark& mark) const;
  Known* look_up(const SchemaMark& mark);
  void keep_parsed(Known& known, absl::StatusOr<Parsed> parsed);

  const std::shared_ptr<const ValidatedTopic> topic_;
  const std::shared_ptr<Schemas> schemas_;
  const Clock& clock_;
  Part key_, value_;
  std::map<std::string, Known, std::less<>> known_;  // by the bytes of the mark
  size_t parsed_bytes_ = 0;
  size_t next_record_ = 0;  // of this walk
  size_t passed_records_ = 0;
  std::optional<Instant> turn_began_;
  Duration decoding_time_{};  // of the turns that are over
  bool is_synced_ = false;
  bool needs_sync_ = false, needs_parse_ = false, is_turn_over_ = false;
  bool is_out_of_time_ = false;  // in this walk
  bool has_refused_ = false;
  bool has_skipped_ = false;
};

}  // namespace barnabas::registry
