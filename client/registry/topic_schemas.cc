#include "client/registry/topic_schemas.h"

#include <absl/strings/str_cat.h>

#include <algorithm>

#include "client/registry/requests.h"

namespace barnabas::client {
namespace {

std::string without_context(const std::string& subject) {
  return subject.substr(context_prefix(subject).size());
}

template <class Value, class LookUp>
Result<Value> cached_lookup(std::map<std::string, Result<Value>>& cache, const std::string& key,
                            bool has_time, LookUp look_up) {
  if (const auto found = cache.find(key); found != cache.end()) return found->second;
  if (!has_time) {
    return Problem{ExitCode::kTimedOut, "look up " + key, "the lookups timed out", "", ""};
  }
  if (cache.size() == kMaxCachedTopicSchemas) cache.clear();
  return cache.emplace(key, look_up()).first->second;
}

}  // namespace

Result<std::optional<SchemaVersion>> TopicSchemas::latest(std::string_view topic, RecordPart part,
                                                          Instant deadline) {
  using Found = std::optional<SchemaVersion>;
  const std::string subject = topic_subject(topic, part);
  return cached_lookup(latest_, subject, registry_.now() < deadline, [&]() -> Result<Found> {
    const auto found = get_version(registry_, subject, kLatestVersion);
    if (!found && found.error().exit == ExitCode::kNotFound) return Found();
    if (!found) return found.error();
    const SchemaVersion& all = found.value();
    return Found({all.subject, all.version, all.id, all.guid, all.type});
  });
}

Result<bool> TopicSchemas::is_in_subject(std::string_view topic, const FramedField& field,
                                         const SchemaVersion& newest, Instant deadline) {
  if (field.guid.empty() ? field.id == newest.id : field.guid == newest.guid) return true;
  const std::string subject = topic_subject(topic, field.part);
  const std::string key = absl::StrCat(subject, " ", schema_label(field));
  return cached_lookup(is_in_subject_, key, registry_.now() < deadline, [&]() -> Result<bool> {
    TRY_ASSIGN(const auto subjects, field.guid.empty()
                                        ? subjects_of_id(registry_, field.id, subject, topic)
                                        : subjects_of_guid(registry_, field.guid));
    // With an alias, `newest` has another subject than the topic's.
    return std::ranges::any_of(subjects, [&](const std::string& name) {
      return without_context(name) == without_context(newest.subject);
    });
  });
}

SchemaFit TopicSchemas::check(std::string_view topic, const FramedField& field, Instant deadline) {
  const Result<absl::Status> validity = decoder_.validate(topic, field, deadline);
  if (!validity && validity.error().exit != ExitCode::kNotFound) {
    return {.unchecked = validity.error().came_back};
  }
  const auto found = latest(topic, field.part, deadline);
  if (!found) return {.unchecked = found.error().came_back};
  const std::optional<SchemaVersion>& newest = found.value();
  // Other binary data, above all a number in a key, can look like a schema id.
  if (!newest.has_value() && (field.part == RecordPart::kKey || !validity)) return {};
  const std::string label = schema_label(field);
  if (!validity) return {.misfit = "the registry does not have " + label};
  if (newest.has_value()) {
    const Result<bool> is_own = is_in_subject(topic, field, *newest, deadline);
    if (!is_own) return {.unchecked = is_own.error().came_back};
    if (!is_own.value()) return {.misfit = label + " is not a version of " + newest->subject};
  }
  const absl::Status& status = validity.value();
  if (status.ok()) return {};
  if (absl::IsUnimplemented(status) || absl::IsResourceExhausted(status)) {
    return {.unchecked = std::string(status.message())};
  }
  return {.misfit = absl::StrCat("it does not match ", label, ": ", status.message())};
}

void TopicSchemas::forget() {
  latest_.clear();
  is_in_subject_.clear();
}

Result<SchemaEncoder> encoder_for_topic(RegistryClient& registry, std::string_view topic,
                                        RecordPart part, const VersionName& name,
                                        std::string message) {
  TRY_ASSIGN(const SchemaVersion version,
             get_version(registry, name.subject, name.version.value_or(kLatestVersion)));
  const auto read = get_by_id(registry, version.id, topic_subject(topic, part), topic);
  if (!read && read.error().exit != ExitCode::kNotFound) return read.error();
  if (!read || read.value().text != version.text) {
    return Problem{
        ExitCode::kPrecondition, "encode with " + version.name(),
        absl::StrCat("in topic ", std::string(topic), ", the id ", version.id,
                     " does not name this schema"),
        "the topic uses another context",
        "name a subject of that context, such as :.staging:" + topic_subject(topic, part)};
  }
  return SchemaEncoder::create(registry, {name.subject, version.version}, std::move(message));
}

}  // namespace barnabas::client
