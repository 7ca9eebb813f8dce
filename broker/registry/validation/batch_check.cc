#include "broker/registry/validation/batch_check.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <cstring>
#include <limits>
#include <utility>

#include "broker/registry/state/names.h"
#include "common/probe.h"
#include "common/utf8.h"
#include "metadata/rules/schema_subjects.h"

namespace barnabas::registry {
namespace {

using metadata::SubjectStrategy;

constexpr size_t kMaxProblemBytes = 600;

// Why the subject does not have the schema; empty if it does.
std::string absence_from(const Store& store, const VersionSet& versions, const std::string& name) {
  const std::string subject = aliased(store, name);
  const Version first{subject, std::numeric_limits<int32_t>::min()};
  bool was_deleted = false;
  for (auto at = versions.lower_bound(&first); at != versions.end() && (*at)->subject == subject;
       ++at) {
    if (!(*at)->is_deleted()) return "";
    was_deleted = true;
  }
  return (was_deleted ? "was deleted from subject " : "is not in subject ") + quote(subject);
}

}  // namespace

inline bool BatchCheck::Part::skips(const kafka::RecordView& record,
                                    const std::optional<std::string_view>& data) const {
  if (!strategy.has_value() || !data.has_value()) return true;
  return record.header_count == 0 && !passed.empty() && data->size() >= kIdPrefixBytes &&
         std::memcmp(data->data(), passed.data(), kIdPrefixBytes) == 0;
}

BatchCheck::BatchCheck(std::shared_ptr<const ValidatedTopic> topic,
                       std::shared_ptr<Schemas> schemas, const Clock& clock)
    : topic_(std::move(topic)),
      schemas_(std::move(schemas)),
      clock_(clock),
      key_{"key", "__key_schema_id", topic_->rules.key},
      value_{"value", "__value_schema_id", topic_->rules.value} {}

BatchCheck::~BatchCheck() {
  if (is_undecided()) return;
  if (has_refused_) schemas_->refused_batches.add(1);
  if (has_skipped_ && !has_refused_) schemas_->unchecked_batches.add(1);
}

std::optional<std::string> BatchCheck::problem(const kafka::RecordView& record) {
  if (decodes()) return problem_in_turn(record);
  if (key_.skips(record, record.key) && value_.skips(record, record.value)) return std::nullopt;
  return problem_of(record);
}

std::optional<std::string> BatchCheck::problem_in_turn(const kafka::RecordView& record) {
  const size_t index = next_record_++;
  if (index < passed_records_) return std::nullopt;
  if (!has_time()) {
    if (has_refused_) return std::nullopt;
    is_turn_over_ = decoding_time_ <= kMaxDecodingTime;
    if (is_turn_over_) return std::nullopt;
    has_refused_ = true;
    return "decoding the batch has taken too long; send fewer or simpler records in one batch";
  }
  std::optional<std::string> found = problem_of(record);
  if (!has_refused_ && !is_undecided()) passed_records_ = index + 1;
  return found;
}

bool BatchCheck::has_time() {
  if (is_out_of_time_) return false;
  const Instant now = clock_.now();
  if (!turn_began_.has_value()) turn_began_ = now;
  if (now - *turn_began_ < kDecodingTurn) return true;
  decoding_time_ += now - *turn_began_;
  is_out_of_time_ = true;
  return false;
}

std::optional<std::string> BatchCheck::problem_of(const kafka::RecordView& record) {
  for (const auto& [part, data] :
       {std::pair(&key_, &record.key), std::pair(&value_, &record.value)}) {
    if (part->skips(record, *data)) continue;
    const std::string why = problem_of(*part, record, **data);
    if (why.empty()) continue;
    has_refused_ = true;
    return readable_utf8(cut_utf8(absl::StrCat("the ", part->name, " ", why), kMaxProblemBytes));
  }
  return std::nullopt;
}

std::string BatchCheck::problem_of(Part& part, const kafka::RecordView& record,
                                   std::string_view data) {
  const absl::StatusOr<Framed> framed = unframe(record, part.header, data);
  if (!framed.ok()) return std::string(framed.status().message());
  const std::string_view mark = framed->mark.bytes();
  if (mark == part.passed) return "";
  const Verdict verdict = judge(part, *framed);
  const bool is_by_mark = part.strategy == SubjectStrategy::kTopicName && !decodes();
  if (is_by_mark && verdict == "" && !framed->mark.is_guid()) part.passed = mark;
  return verdict.value_or("");
}

BatchCheck::Verdict BatchCheck::judge(const Part& part, const Framed& framed) {
  const SchemaMark& mark = framed.mark;
  Known* known = look_up(mark);
  if (known == nullptr) {
    return absl::StrCat("has one schema too many: a batch may have ", kMaxSchemas);
  }
  const bool is_by_topic = part.strategy == SubjectStrategy::kTopicName;
  if (!known->exists) {
    return unless_stale(
        absl::StrCat("has ", mark.describe(), ", which the registry does not know"));
  }
  if (is_by_topic) {
    Verdict verdict = judge_subject(mark, *known, absl::StrCat(topic_->name, "-", part.name));
    if (verdict != "" || !decodes()) return verdict;
  }
  if (!known->parsed.has_value()) {
    needs_parse_ = known->wants_parse = true;
    return std::nullopt;
  }
  if (!known->parsed->ok()) return judge_unparsed(part, mark, *known);
  const schema::Schema& schema = *(*known->parsed)->schema;
  std::string joined;
  if (framed.indexes.has_value() && schema.type() == schema::SchemaType::kProtobuf) {
    if (!are_message_indexes(*framed.indexes)) return "has malformed message indexes in its header";
    joined = framed.indexes->empty() ? std::string(1, '\0') : std::string(*framed.indexes);
    joined += framed.payload;
  }
  const std::string_view payload = joined.empty() ? framed.payload : joined;
  if (!is_by_topic) {
    const absl::StatusOr<std::string> name = schema.record_name(payload);
    if (!name.ok()) {
      return absl::StrCat("has no record name in ", mark.describe(), ": ", name.status().message());
    }
    const bool has_topic = part.strategy == SubjectStrategy::kTopicRecordName;
    Verdict verdict = judge_subject(mark, *known, has_topic ? topic_->name + "-" + *name : *name);
    if (verdict != "" || !decodes()) return verdict;
  }
  if (is_undecided()) return std::nullopt;  // the next walk decodes it
  return decode(schema, mark, payload);
}

// The record may well be good, so it passes if its schema can be one of the topic's. Without a
// record name, only the start of the subject is known.
BatchCheck::Verdict BatchCheck::judge_unparsed(const Part& part, const SchemaMark& mark,
                                               const Known& known) {
  const auto is_of_topic = [&](const Version* version) {
    return !version->is_deleted() && context_of(version->subject) == topic_->rules.context &&
           metadata::may_end_in_record_name(version->subject) &&
           (part.strategy == SubjectStrategy::kRecordName ||
            local_name(version->subject).starts_with(topic_->name + "-"));
  };
  const auto has_subject = [&](const Store& store) {
    return std::ranges::any_of(versions_of(store, mark), is_of_topic);
  };
  if (known.is_over_limit ||
      (part.strategy != SubjectStrategy::kTopicName && !schemas_->store.read(has_subject))) {
    return unless_stale(absl::StrCat("has ", mark.describe(),
                                     ", which cannot be used: ", known.parsed->status().message()));
  }
  has_skipped_ = true;
  return "";
}

BatchCheck::Verdict BatchCheck::judge_subject(const SchemaMark& mark, Known& known,
                                              const std::string& subject) {
  const auto [entry, is_new] = known.by_subject.try_emplace(subject);
  if (is_new) {
    const std::string why = schemas_->store.read([&](const Store& store) {
      return absence_from(store, versions_of(store, mark), qualify(topic_->rules.context, subject));
    });
    entry->second =
        why.empty() ? "" : unless_stale(absl::StrCat("has ", mark.describe(), ", which ", why));
  }
  return entry->second;
}

BatchCheck::Verdict BatchCheck::decode(const schema::Schema& schema, const SchemaMark& mark,
                                       std::string_view payload) {
  const size_t limit =
      schema.type() == schema::SchemaType::kJson ? kMaxJsonBytes : kMaxDecodedBytes;
  if (payload.size() > limit) {
    return absl::StrCat("has ", payload.size(), " bytes, and strict validation takes ", limit);
  }
  const absl::Status status = schema.validate(payload);
  has_skipped_ |= absl::IsUnimplemented(status);
  if (status.ok() || absl::IsUnimplemented(status)) return "";
  return absl::StrCat(
      absl::IsResourceExhausted(status) ? "cannot be checked against " : "does not fit ",
      mark.describe(), ": ", status.message());
}

BatchCheck::Verdict BatchCheck::unless_stale(std::string problem) {
  if (is_synced_) return problem;
  INJECTED_BUG("registry: refuses a record without a sync", return problem);
  needs_sync_ = true;
  return std::nullopt;
}

const VersionSet& BatchCheck::versions_of(const Store& store, const SchemaMark& mark) const {
  return mark.is_guid() ? store.with_guid(mark.guid())
                        : store.with_id(topic_->rules.context, mark.id());
}

BatchCheck::Known* BatchCheck::look_up(const SchemaMark& mark) {
  if (const auto found = known_.find(mark.bytes()); found != known_.end()) return &found->second;
  if (known_.size() == kMaxSchemas) return nullptr;
  Known& known = known_[std::string(mark.bytes())];
  const auto by_topic = [](const Part& part) {
    return part.strategy.value_or(SubjectStrategy::kTopicName) == SubjectStrategy::kTopicName;
  };
  schemas_->store.read([&](const Store& store) {
    const VersionSet& versions = versions_of(store, mark);
    known.exists = !versions.empty();
    if (!known.exists || (!decodes() && by_topic(key_) && by_topic(value_))) return;
    if (auto parsed = schemas_->parsed.find(**versions.begin()))
      keep_parsed(known, *std::move(parsed));
  });
  return &known;
}

void BatchCheck::keep_parsed(Known& known, absl::StatusOr<Parsed> parsed) {
  if (parsed.ok()) parsed_bytes_ += parsed->bytes;
  known.parsed = std::move(parsed);
}

void BatchCheck::complete() {
  is_synced_ |= needs_sync_;
  needs_sync_ = needs_parse_ = is_out_of_time_ = is_turn_over_ = has_refused_ = false;
  next_record_ = 0;
  turn_began_.reset();
  const Store& store = schemas_->store.here();
  for (auto& [bytes, known] : known_) {
    const VersionSet& versions = versions_of(store, SchemaMark(bytes));
    known.exists = !versions.empty();
    known.by_subject.clear();
    if (!known.exists || !std::exchange(known.wants_parse, false)) continue;
    if (parsed_bytes_ <= kMaxSchemaBytes) {
      keep_parsed(known, schemas_->parsed.parse(store, **versions.begin()));
    } else {
      known.is_over_limit = true;
      known.parsed = absl::ResourceExhaustedError(
          absl::StrCat("the schemas of one batch may have ", kMaxSchemaBytes, " bytes"));
    }
  }
}

}  // namespace barnabas::registry
