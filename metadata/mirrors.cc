#include "metadata/mirrors.h"

#include <absl/strings/ascii.h>
#include <absl/strings/escaping.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>
#include <glog/logging.h>
#include <re2/re2.h>

#include <algorithm>

#include "common/escape.h"
#include "common/probe.h"
#include "common/status.h"
#include "common/topic_names.h"
#include "metadata/default_layers.h"
#include "metadata/records.h"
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

constexpr std::pair<const char*, std::string MirrorLink::*> kMirrorTexts[] = {
    {"bootstrap", &MirrorLink::bootstrap},  {"source_config", &MirrorLink::source_config},
    {"topics", &MirrorLink::topics},        {"exclude", &MirrorLink::exclude},
    {"groups", &MirrorLink::groups},        {"prefix", &MirrorLink::prefix},
    {"cluster_id", &MirrorLink::cluster_id}};

MirrorLink link_of(const std::string& name, const ConfigMap& values) {
  MirrorLink link{.name = name, .id = Uuid::parse(values.at("id")).value_or(Uuid())};
  for (const auto& [key, field] : kMirrorTexts) link.*field = values.at(key);
  link.acls = values.at("acls") == "true";
  for (const auto state : {MirrorLink::State::kPaused, MirrorLink::State::kPromoted}) {
    if (values.at("state") == name_of(state)) link.state = state;
  }
  CHECK(absl::SimpleAtoi(values.at("replication_factor"), &link.replication_factor) &&
        absl::SimpleAtoi(values.at("throttle"), &link.throttle) &&
        absl::SimpleAtoi(values.at("promotion"), &link.promotion));
  return link;
}

std::shared_ptr<const RE2> compile_pattern(const std::string& pattern) {
  return pattern.empty() ? nullptr : std::make_shared<const RE2>(pattern, RE2::Quiet);
}

bool matches_whole(const std::shared_ptr<const RE2>& pattern, std::string_view name,
                   bool if_empty) {
  return pattern == nullptr ? if_empty : RE2::FullMatch({name.data(), name.size()}, *pattern);
}

}  // namespace

const char* name_of(MirrorLink::State state) {
  constexpr const char* kNames[] = {"running", "paused", "promoted"};
  return kNames[static_cast<size_t>(state)];
}

ConfigMap values_of(const MirrorLink& link) {
  ConfigMap values = {{"id", link.id.text()},
                      {"acls", link.acls ? "true" : "false"},
                      {"replication_factor", absl::StrCat(link.replication_factor)},
                      {"throttle", absl::StrCat(link.throttle)},
                      {"state", name_of(link.state)},
                      {"promotion", absl::StrCat(link.promotion)}};
  for (const auto& [key, field] : kMirrorTexts) values[key] = link.*field;
  return values;
}

std::optional<MirrorLink> find_mirror(const Image& image, std::string_view name) {
  const ConfigMap* values = image.configs(ResourceType::kMirror, name);
  if (values == nullptr) return std::nullopt;
  return link_of(std::string(name), *values);
}

std::vector<MirrorLink> all_mirrors(const Image& image) {
  std::vector<MirrorLink> links;
  const ConfigResources& all = image.all_configs();
  for (auto at = all.lower_bound({ResourceType::kMirror, ""});
       at != all.end() && at->first.first == ResourceType::kMirror; ++at) {
    links.push_back(link_of(at->first.second, at->second));
  }
  return links;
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
        "it takes no login; put that into the source's settings file");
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
  const auto next = mirrored.lower_bound(is_wildcard ? "" : acl.name);
  const bool covers_a_topic =
      next != mirrored.end() &&
      (is_one_name ? *next == acl.name : is_wildcard || next->starts_with(acl.name));
  if (!covers_a_topic && (topics_ != nullptr || exclude_ != nullptr)) return std::nullopt;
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

std::set<acl::Acl> owned_acls(const Image& image, std::string_view mirror) {
  std::set<acl::Acl> acls;
  for (const auto& [key, unused] :
       configs_of(image.all_configs(), ResourceType::kMirrorAcls, mirror)) {
    std::string bytes;
    proto::AccessControlEntry record;
    CHECK(absl::Base64Unescape(key, &bytes) && record.ParseFromString(bytes));
    acls.insert(acl::acl_of(record));
  }
  return acls;
}

}  // namespace barnabas::metadata
