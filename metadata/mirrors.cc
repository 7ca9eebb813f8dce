#include "metadata/mirrors.h"

#include <absl/strings/ascii.h>
#include <absl/strings/escaping.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>
#include <glog/logging.h>
#include <re2/re2.h>

#include <algorithm>

#include "common/escape.h"
#include "common/probe.h"
#include "common/status.h"
#include "common/topic_names.h"
#include "metadata/records.h"
#include "metadata/stored_values.h"
#include "security/acl/acl_fields.h"

namespace barnabas::metadata {
namespace {

constexpr std::string_view kMirroredKeys[] = {"cleanup.policy",
                                              "compression.gzip.level",
                                              "compression.lz4.level",
                                              "compression.type",
                                              "compression.zstd.level",
                                              "delete.retention.ms",
                                              "index.interval.bytes",
                                              "max.compaction.lag.ms",
                                              "max.message.bytes",
                                              "message.timestamp.after.max.ms",
                                              "message.timestamp.before.max.ms",
                                              "message.timestamp.type",
                                              "min.cleanable.dirty.ratio",
                                              "min.compaction.lag.ms",
                                              "retention.bytes",
                                              "retention.ms",
                                              "segment.bytes",
                                              "segment.jitter.ms",
                                              "segment.ms"};

constexpr const char* kMirrorStateNames[] = {"running", "paused", "promoted"};

constexpr std::pair<const char*, std::string MirrorLink::*> kMirrorTexts[] = {
    {"bootstrap", &MirrorLink::bootstrap},  {"source_config", &MirrorLink::source_config},
    {"topics", &MirrorLink::topics},        {"exclude", &MirrorLink::exclude},
    {"groups", &MirrorLink::groups},        {"prefix", &MirrorLink::prefix},
    {"cluster_id", &MirrorLink::cluster_id}};

std::shared_ptr<const RE2> compile_pattern(const std::string& pattern) {
  return pattern.empty() ? nullptr : std::make_shared<const RE2>(pattern, RE2::Quiet);
}

bool matches_whole(const std::shared_ptr<const RE2>& pattern, std::string_view name,
                   bool if_empty) {
  return pattern == nullptr ? if_empty : RE2::FullMatch({name.data(), name.size()}, *pattern);
}

}  // namespace

const char* name_of(MirrorLink::State state) {
  return kMirrorStateNames[static_cast<size_t>(state)];
}

ConfigMap values_of(const MirrorLink& link) {
  ConfigMap values = {{"id", link.id.text()},
                      {"acls", link.acls ? "true" : "false"},
                      {"replication_factor", absl::StrCat(link.replication_factor)},
                      {"throttle", absl::StrCat(link.throttle)},
                      {"state", name_of(link.state)},
                      {"promotion", absl::StrCat(link.promotion)}};
  for (const auto& [key, field] : kMirrorTexts) values[key] = link.*field;
  if (link.awaits_acls) values["awaits_acls"] = "true";
  return values;
}

MirrorLink parse_mirror(const std::string& name, const ConfigMap& values) {
  using State = MirrorLink::State;
  StoredValues stored(values);
  MirrorLink link{.name = name};
  for (const auto& [key, field] : kMirrorTexts) link.*field = stored.text(key);
  link.id = stored.parsed("id", Uuid::parse(stored.text("id")));
  link.endpoints = stored.parsed("bootstrap", parse_bootstrap(link.bootstrap));
  link.acls = stored.one_of("acls", {"false", "true"}) == 1;
  link.replication_factor = stored.number<int32_t>("replication_factor");
  link.throttle = stored.number<int64_t>("throttle");
  link.promotion = stored.number<int64_t>("promotion");
  link.awaits_acls = values.contains("awaits_acls");
  link.state = static_cast<State>(stored.one_of("state", kMirrorStateNames));
  stored.log_unreadable("mirror " + name);
  if (!stored.is_readable() && link.state == State::kRunning) link.state = State::kPaused;
  return link;
}

std::optional<MirrorLink> find_mirror(const Image& image, std::string_view name) {
  const auto found = image.mirrors().find(name);
  return found == image.mirrors().end() ? std::nullopt : std::optional(found->second);
}

std::vector<const TopicImage*> topics_of(const Image& image, const MirrorLink& link) {
  std::vector<const TopicImage*> topics;
  for (const auto& [name, id] : image.topics_by_name()) {
    const TopicImage* topic = image.topic(id);
    const Mirror& mirror = topic->partitions[0].mirror;
    if (mirror && mirror->id == link.id) topics.push_back(topic);
  }
  return topics;
}

int64_t coordinator_epochs(const Image& image) {
  const TopicImage* topic = image.topic_by_name(kOffsetsTopic);
  if (topic == nullptr) return -1;
  int64_t sum = 0;
  for (const PartitionImage& partition : topic->partitions) sum += partition.leader_epoch.value();
  return sum;
}

absl::StatusOr<std::vector<Endpoint>> parse_bootstrap(std::string_view text) {
  if (text.find('@') != std::string_view::npos) {
    return absl::InvalidArgumentError(
        "it must not contain credentials; put them in the source's settings file");
  }
  std::vector<Endpoint> endpoints;
  for (const absl::string_view part :
       absl::StrSplit(absl::string_view(text.data(), text.size()), ',', absl::SkipWhitespace())) {
    ASSIGN_OR_RETURN(endpoints.emplace_back(),
                     parse_endpoint(std::string(absl::StripAsciiWhitespace(part))));
  }
  if (endpoints.empty()) return absl::InvalidArgumentError("it needs at least one HOST:PORT");
  return endpoints;
}

absl::Status check_mirror(const MirrorLink& link) {
  if (link.name.empty() || link.name.size() > kMaxMirrorNameBytes || link.name[0] == '-' ||
      !has_only_topic_name_characters(link.name)) {
    return absl::InvalidArgumentError(
        absl::StrCat("A mirror's name has 1 to ", kMaxMirrorNameBytes,
                     " letters, digits, '.', '_' and '-', and does not begin with '-'"));
  }
  for (const auto& [key, field] : kMirrorTexts) {
    if ((link.*field).size() <= kMaxMirrorTextBytes && is_safe_text(link.*field)) continue;
    return absl::InvalidArgumentError(absl::StrCat("The mirror's ", key, " takes at most ",
                                                   kMaxMirrorTextBytes,
                                                   " bytes, and no control characters"));
  }
  RETURN_IF_ERROR(annotate(parse_bootstrap(link.bootstrap).status(), "The source's address"));
  if (!link.source_config.empty() && !link.source_config.starts_with('/')) {
    return absl::InvalidArgumentError("The source's settings file needs an absolute path");
  }
  for (const std::string* pattern : {&link.topics, &link.exclude, &link.groups}) {
    if (const RE2 compiled(*pattern, RE2::Quiet); !compiled.ok()) {
      return absl::InvalidArgumentError(
          absl::StrCat("'", *pattern, "' is not a regular expression: ", compiled.error()));
    }
  }
  if (link.prefix.size() > kMaxMirrorNameBytes || !has_only_topic_name_characters(link.prefix) ||
      link.prefix.starts_with('_')) {
    return absl::InvalidArgumentError(
        absl::StrCat("A prefix has up to ", kMaxMirrorNameBytes,
                     " letters, digits, '.', '_' and '-', and does not begin with '_'"));
  }
  if (link.throttle < 0 || link.replication_factor < 0) {
    return absl::InvalidArgumentError("The throttle and the replication factor cannot be negative");
  }
  return absl::OkStatus();
}

bool covers_a_topic(const acl::Acl& acl, const std::set<std::string>& topics) {
  if (acl.resource != acl::Resource::kTopic || topics.empty()) return false;
  if (acl.pattern == acl::Pattern::kLiteral) {
    return acl.name == acl::kWildcard || topics.contains(acl.name);
  }
  const auto next = topics.lower_bound(acl.name);
  return next != topics.end() && next->starts_with(acl.name);
}

MirrorSelection::MirrorSelection(const MirrorLink& link)
    : prefix_(link.prefix),
      topics_(compile_pattern(link.topics)),
      exclude_(compile_pattern(link.exclude)),
      groups_(compile_pattern(link.groups)) {}

bool MirrorSelection::has_topic(std::string_view name) const {
  return !name.starts_with("__") && matches_whole(topics_, name, true) &&
         !matches_whole(exclude_, name, false);
}

bool MirrorSelection::has_group(std::string_view name) const {
  return matches_whole(groups_, name, true);
}

std::optional<acl::Acl> MirrorSelection::copy_of(acl::Acl acl,
                                                 const std::set<std::string>& mirrored) const {
  const bool is_wildcard = acl.pattern == acl::Pattern::kLiteral && acl.name == acl::kWildcard;
  const bool is_one_name = acl.pattern == acl::Pattern::kLiteral && !is_wildcard;
  if (acl.resource == acl::Resource::kTransactionalId) return acl;
  if (acl.resource == acl::Resource::kGroup) {
    return !is_one_name || has_group(acl.name) ? std::optional(acl) : std::nullopt;
  }
  if (acl.resource != acl::Resource::kTopic) return std::nullopt;
  if (!covers_a_topic(acl, mirrored) && (topics_ != nullptr || exclude_ != nullptr))
    return std::nullopt;
  if (prefix_.empty()) return acl;
  if (is_wildcard) acl.pattern = acl::Pattern::kPrefixed;
  acl.name = is_wildcard ? prefix_ : prefix_ + acl.name;
  return acl;
}

absl::Span<const std::string_view> mirrored_keys() {
  INJECTED_BUG("mirror: copies min.insync.replicas", {
    static const auto keys = [] {
      std::vector<std::string_view> all(std::begin(kMirroredKeys), std::end(kMirroredKeys));
      all.push_back("min.insync.replicas");
      return all;
    }();
    return keys;
  });
  return kMirroredKeys;
}

bool is_mirrored_key(std::string_view key) { return std::ranges::count(mirrored_keys(), key) > 0; }

std::string owned_acl_key(const acl::Acl& acl) {
  proto::AccessControlEntry record;
  acl::write_fields(acl, record);
  return absl::Base64Escape(serialize(record));
}

std::set<acl::Acl> parse_owned_acls(const std::string& mirror, const ConfigMap& values) {
  std::set<acl::Acl> acls;
  for (const auto& [key, unused] : values) {
    std::string bytes;
    proto::AccessControlEntry record;
    if (absl::Base64Unescape(key, &bytes) && record.ParseFromString(bytes)) {
      acls.insert(acl::acl_of(record));
    } else {
      LOG(WARNING) << "ignoring an unreadable ACL of mirror " << escape_text(mirror);
    }
  }
  return acls;
}

}  // namespace barnabas::metadata
