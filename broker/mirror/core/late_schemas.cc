#include "broker/mirror/core/late_schemas.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <set>

#include "broker/registry/state/names.h"
#include "common/status.h"
#include "schema/formats/formats.h"

namespace barnabas::mirror {
namespace {

struct SchemaChange {
  registry::Key key;
  std::optional<registry::SchemaValue> value;  // nullopt: a tombstone
};

// nullopt: the record is of another kind, void or unreadable.
std::optional<SchemaChange> schema_change_of(const kafka::RecordView& record) {
  const std::string_view bytes = record.key.value_or("");
  absl::StatusOr<registry::Key> key = registry::decode_key(bytes);
  if (!key.ok() || key->type != registry::KeyType::kSchema) return std::nullopt;
  if (!record.value.has_value()) return SchemaChange{*std::move(key), std::nullopt};
  absl::StatusOr<registry::Value> value = registry::decode_value(key->type, *record.value);
  if (!value.ok() || registry::has_lost_a_race(bytes, record.offset.value())) return std::nullopt;
  return SchemaChange{*std::move(key), std::get<registry::SchemaValue>(*std::move(value))};
}

size_t digest_of_schema(const registry::Definition& definition, const std::string& text) {
  std::string content = absl::StrCat(definition.type, "\n", text);
  for (const registry::SchemaReference& reference : definition.references) {
    absl::StrAppend(&content, "\n", reference.subject, "\n", reference.version);
  }
  return std::hash<std::string>()(content);
}

std::string printed_here(const registry::Definition& definition) {
  const std::optional<schema::SchemaType> type = schema::type_named(definition.type);
  if (!type.has_value()) return *definition.text;
  const auto parsed =
      schema::parse_schema(*type, *definition.text, {}, schema::Strictness::kStored);
  return parsed.ok() ? (*parsed)->text() : *definition.text;
}

// "id 2 of subject 'a' and 3 more"
class SchemaIdList {
 public:
  void add(const std::string& subject, int32_t id) {
    if (ids_.empty()) first_ = absl::StrCat("id ", id, " of subject ", registry::quote(subject));
    ids_.emplace(registry::context_of(subject), id);
  }
  int64_t size() const { return std::ssize(ids_); }
  std::string text() const {
    return size() == 1 ? first_ : absl::StrCat(first_, " and ", size() - 1, " more");
  }

 private:
  std::set<std::pair<std::string, int32_t>> ids_;
  std::string first_;
};

}  // namespace

bool LateSchemas::saw_end(LeaderEpoch epoch, Offset end) {
  // A reversal or an unclean election may have replaced the late records.
  if (std::exchange(epoch_, epoch) != epoch || end < next_) {
    next_ = copied_end_;
    late_.clear();
  }
  end_ = end;
  if (end <= copied_end_) finding_ = {};
  return end > next_ || !late_.empty();
}

std::optional<Offset> LateSchemas::saw_start(Offset start, const LocalLog& local) {
  next_ = std::max(next_, start);
  if (next_ < end_) return next_;
  // An import here ends the finding. After an error, the next round reads on.
  compare(local).IgnoreError();
  return std::nullopt;
}

absl::Status LateSchemas::examine(Offset from, std::string_view batches, const LocalLog& local) {
  const auto add = [this](const kafka::RecordView& record) {
    const std::optional<SchemaChange> change = schema_change_of(record);
    if (!change.has_value()) return;
    late_.erase(change->key);
    if (!change->value.has_value() || late_.size() == kMaxLateVersions) return;
    const registry::Definition& definition = change->value->definition;
    late_[change->key] = {change->value->id,
                          {digest_of_schema(definition, *definition.text),
                           digest_of_schema(definition, printed_here(definition))}};
  };
  ASSIGN_OR_RETURN(next_, visit_records(batches, from, add));
  return compare(local);
}

absl::Status LateSchemas::compare(const LocalLog& local) {
  const auto add = [this](const kafka::RecordView& record) {
    const std::optional<SchemaChange> change = schema_change_of(record);
    if (!change.has_value() || !change->value.has_value()) return;
    const registry::Definition& definition = change->value->definition;
    local_[Id(registry::context_of(change->key.subject), change->value->id)] =
        digest_of_schema(definition, *definition.text);
  };
  local_next_ = std::max(local_next_, local.start);
  for (int reads = 0; !late_.empty() && local_next_ < local.end; ++reads) {
    if (reads == kMaxReadsPerRound) return absl::UnavailableError("_schemas is still being read");
    ASSIGN_OR_RETURN(const Buffer batches, local.read(local_next_));
    ASSIGN_OR_RETURN(local_next_, visit_records(batches.view(), local_next_, add));
  }
  SchemaIdList missing, colliding;
  for (const auto& [key, late] : late_) {
    const auto here = local_.find(Id(registry::context_of(key.subject), late.id));
    if (here == local_.end()) {
      missing.add(key.subject, late.id);
    } else if (std::ranges::count(late.digests, here->second) == 0) {
      colliding.add(key.subject, late.id);
    }
  }
  finding_ = {.records = missing.size() + colliding.size()};
  if (missing.size() > 0) {
    finding_.problem = absl::StrCat("the source has registered ", missing.text(),
                                    " since the promotion. Records with such an id do not decode "
                                    "here until barnabas schema import brings it");
  }
  if (colliding.size() > 0) {
    finding_.collision =
        absl::StrCat("this registry has another schema for the source's ", colliding.text());
  }
  return absl::OkStatus();
}

}  // namespace barnabas::mirror
