#include "broker/mirror/discovery.h"

#include <absl/strings/ascii.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <iterator>
#include <set>

#include "broker/mirror/core/kept_acls.h"
#include "common/crc32c.h"
#include "common/escape.h"
#include "common/utf8.h"
#include "kafka/messages/describe_acls.h"
#include "kafka/messages/describe_configs.h"
#include "metadata/default_layers.h"
#include "metadata/settings/config_keys.h"
#include "metadata/settings/source_settings.h"
#include "security/acl/acl_fields.h"
#include "security/acl/acl_set.h"

namespace barnabas::mirror {
namespace {

constexpr int8_t kTopicResource = 2;
constexpr int8_t kSetOnTopic = 1;

// A source without an authorizer has no ACLs to copy. Those that were copied earlier stay.
std::string acl_problem(int16_t error_code) {
  if (error_code == static_cast<int16_t>(kafka::ErrorCode::kSecurityDisabled)) return "";
  return "ACLs: " + responds(error_code);
}

// Only whole words count, so the prefix must end in a separator.
bool has_looped(const std::string& name, const std::string& prefix) {
  const auto is_separator = [](char c) {
    return !absl::ascii_isalnum(static_cast<unsigned char>(c));
  };
  if (prefix.empty() || !is_separator(prefix.back())) return false;
  int count = 0;
  for (size_t at = name.find(prefix); at != std::string::npos; at = name.find(prefix, at + 1)) {
    if (at == 0 || is_separator(name[at - 1])) ++count;
  }
  return count > 1;
}

std::string inherited_value(const ConfigKey& key, const metadata::ConfigMap& defaults) {
  const auto found = defaults.find(std::string(key.broker_key));
  return found == defaults.end() ? std::string(key.default_value) : found->second;
}

}  // namespace

bool Discovery::has_the_job() const {
  std::vector<BrokerId> brokers;
  context_.with_image([&](const metadata::Image& image) {
    for (const auto& [id, broker] : image.brokers()) {
      if (broker.may_lead()) brokers.push_back(id);
    }
  });
  return !brokers.empty() &&
         brokers[crc32c(context_.link.name) % brokers.size()] == context_.self();
}

void Discovery::tick() {
  if (!has_the_job()) return report_.reset();
  if (!context_.can_reach_source() ||
      !rounds_.begin(context_.link.promotion != 0, context_.loop.now())) {
    return;
  }
  next_.Clear();
  next_.set_promotion(context_.link.promotion);
  change_.Clear();
  partitions_in_change_ = 0;
  context_.source->describe(std::nullopt, [this](const absl::StatusOr<SourceView>& view) {
    view.ok() ? select(*view) : finish(std::string(view.status().message()));
  });
}

void Discovery::skip(const std::string& topic, const std::string& why) {
  if (next_.skipped_size() < kMaxReportedTopics) {
    next_.add_skipped(absl::StrCat(topic, " is not mirrored: ", why));
  }
}

// S112: topics that cannot be created must not delay the promotion of others.
void Discovery::add_pending(const std::string& name, bool is_copy) {
  if (next_.pending_size() < (is_copy ? kMaxReportedCopies : kMaxReportedTopics)) {
    next_.add_pending(name);
  } else if (is_copy) {
    next_.set_more_pending(true);
  }
}

void Discovery::select(const SourceView& view) {
  change_.set_cluster_id(readable_utf8(view.cluster_id));
  // Connections check the cluster's id only once it is committed.
  if (context_.link.cluster_id.empty()) {
    context_.send(std::move(change_));
    return finish("the source's cluster id is not committed yet");
  }
  const metadata::MirrorSelection selection(context_.link);
  context_.with_image([&](const metadata::Image& image) {
    for (const auto& [name, topic] : view.topics) {
      const metadata::TopicImage* local = image.topic_by_name(context_.link.prefix + name);
      const metadata::Mirror mirror =
          local == nullptr ? metadata::Mirror() : local->partitions[0].mirror;
      const bool is_own = mirror && mirror->id == context_.link.id;
      if (is_own ? mirror->is_promoted() : topic.is_internal || !selection.has_topic(name))
        continue;
      if (local != nullptr && !is_own) {
        skip(name, absl::StrCat("this cluster has its own topic ", local->name));
      } else if (local == nullptr && has_looped(name, context_.link.prefix)) {
        skip(name, "it has this mirror's prefix twice, so two mirrors seem to copy each other");
      } else if (topic.error_code != 0 || topic.partitions.empty()) {
        add_pending(context_.link.prefix + name, is_own);
      } else if (!is_own || mirror->source_topic == topic.id || mirror->source_topic.is_none()) {
        found_[name] = {is_own ? mirror->source_topic : topic.id,
                        static_cast<int32_t>(topic.partitions.size())};
      }
    }
  });
  if (found_.empty()) return describe_acls();
  const auto make = [this](int16_t) {
    kafka::DescribeConfigsRequest request;
    const auto keys = metadata::source_keys();
    for (const auto& [name, found] : found_) {
      auto& resource = request.resources.emplace_back();
      resource.resource_type = kTopicResource;
      resource.resource_name = name;
      resource.configuration_keys.emplace(keys.begin(), keys.end());
    }
    return request;
  };
  context_.source->any().call<kafka::DescribeConfigsRequest>(
      {1, 4}, make,
      [this](const absl::Status& status, const kafka::DescribeConfigsResponse& response) {
        if (!status.ok()) return finish(std::string(status.message()));
        read_settings(response);
        compare_topics();
        describe_acls();
      });
}

void Discovery::read_settings(const kafka::DescribeConfigsResponse& response) {
  for (const auto& result : response.results) {
    const auto found = found_.find(std::string(result.resource_name));
    if (found == found_.end()) continue;
    if (result.error_code == static_cast<int16_t>(kafka::ErrorCode::kTopicAuthorizationFailed)) {
      skip(found->first, "its settings need the permission DescribeConfigs in the source");
      found_.erase(found);
      continue;
    }
    if (result.error_code != 0) continue;
    const auto translated = metadata::translate_source_settings(described_settings(result.configs));
    if (!translated.ok()) {
      skip(found->first, absl::StrCat("a setting has no equivalent here. ",
                                      escape_text(std::string(translated.status().message()))));
      continue;
    }
    auto& settings = found->second.settings.emplace();
    for (const auto& [key, value] : translated->values) {
      // A new default of this cluster must not start to compact the copy.
      settings[key] = {value, key == "cleanup.policy"};
    }
    for (const auto& config : result.configs) {
      const auto setting = settings.find(std::string(config.name));
      if (setting != settings.end()) setting->second.is_own |= config.config_source == kSetOnTopic;
    }
  }
}

void Discovery::compare_topics() {
  context_.with_image([&](const metadata::Image& image) {
    const metadata::ConfigMap defaults = metadata::broker_defaults(
        image.all_configs(), context_.self(), context_.broker.services.options.topic_defaults);
    auto next = found_.upper_bound(changed_last_);
    for (size_t left = found_.size(); left > 0; --left, ++next) {
      if (next == found_.end()) next = found_.begin();
      compare(image, defaults, next->first, next->second);
    }
  });
}

// The source's defaults count too: they decide how long it keeps the records.
void Discovery::compare(const metadata::Image& image, const metadata::ConfigMap& defaults,
                        const std::string& name, const Found& found) {
  const std::string local_name = context_.link.prefix + name;
  const metadata::TopicImage* local = image.topic_by_name(local_name);
  if (!found.settings.has_value()) return add_pending(local_name, local != nullptr);
  const metadata::ConfigMap& own =
      metadata::configs_of(image.all_configs(), metadata::ResourceType::kTopic, local_name);
  proto::ChangeMirror::Topic topic;
  for (const auto& [key, setting] : *found.settings) {
    const auto set = own.find(key);
    const bool is_in_force =
        set != own.end()
            ? set->second == setting.value
            : !setting.is_own &&
                  setting.value == inherited_value(*metadata::find_topic_key(key), defaults);
    if (is_in_force) continue;
    proto::ConfigEntry& entry = *topic.add_configs();
    entry.set_key(key);
    entry.set_value(setting.value);
  }
  const int32_t missing =
      found.partitions - (local == nullptr ? 0 : static_cast<int32_t>(local->partitions.size()));
  if (missing <= 0 && topic.configs().empty()) return;
  add_pending(local_name, local != nullptr);
  if (change_.topics_size() >= kMaxTopicsPerChange ||
      partitions_in_change_ >= kMaxPartitionsPerChange) {
    return;
  }
  partitions_in_change_ += std::max(missing, 0);
  changed_last_ = name;
  topic.set_name(name);
  topic.set_source_id(found.id.bytes());
  topic.set_partitions(found.partitions);
  *change_.add_topics() = std::move(topic);
}

void Discovery::describe_acls() {
  if (!context_.link.acls) return finish("");
  const auto make = [](int16_t) {
    constexpr int8_t kAny = 1;
    kafka::DescribeAclsRequest request;
    request.resource_type_filter = request.pattern_type_filter = kAny;
    request.operation = request.permission_type = kAny;
    request.resource_name_filter = request.principal_filter = request.host_filter = std::nullopt;
    return request;
  };
  context_.source->any().call<kafka::DescribeAclsRequest>(
      {1, 3}, make,
      [this](const absl::Status& status, const kafka::DescribeAclsResponse& response) {
        if (!status.ok()) return finish(std::string(status.message()));
        // A source that does not enforce ACLs has revoked none.
        if (context_.link.awaits_acls &&
            response.error_code == static_cast<int16_t>(kafka::ErrorCode::kSecurityDisabled)) {
          context_.with_image([&](const metadata::Image& image) {
            propose_acls(image.mirror_acls(context_.link.name));
          });
        }
        if (response.error_code != 0) return finish(acl_problem(response.error_code));
        compare_acls(response);
      });
}

void Discovery::compare_acls(const kafka::DescribeAclsResponse& response) {
  const metadata::MirrorSelection selection(context_.link);
  std::set<std::string> mirrored, own, promoted;
  std::set<acl::Acl> wanted, owned;
  std::shared_ptr<const acl::AclSet> existing;
  std::set<std::string> copies;  // not promoted
  bool is_reversed = false;
  context_.with_image([&](const metadata::Image& image) {
    for (const metadata::TopicImage* topic : metadata::topics_of(image, context_.link)) {
      mirrored.insert(topic->name.substr(context_.link.prefix.size()));
      own.insert(topic->name);
      (topic->is_mirrored() ? copies : promoted).insert(topic->name);
      is_reversed |= topic->partitions[0].mirror->first_epoch > LeaderEpoch{0};
    }
    owned = image.mirror_acls(context_.link.name);
    existing = image.acls();
  });
  for (const auto& [name, found] : found_) mirrored.insert(name);
  // The ACLs that name a promoted topic stay as they are.
  const auto names_promoted_topic = [&](const acl::Acl& acl) {
    return acl.resource == acl::Resource::kTopic && acl.pattern == acl::Pattern::kLiteral &&
           promoted.contains(acl.name);
  };
  for (const acl::Acl& acl : owned) {
    if (names_promoted_topic(acl) && existing->contains(acl)) wanted.insert(acl);
  }
  for (const auto& resource : response.resources) {
    for (const auto& entry : resource.acls) {
      if (!is_utf8(resource.resource_name) || !is_utf8(entry.principal) || !is_utf8(entry.host)) {
        return finish("ACLs: one of the source is not UTF-8");
      }
      std::optional<acl::Acl> copy = selection.copy_of(
          {acl::from_number<acl::Resource>(resource.resource_type),
           std::string(resource.resource_name),
           acl::from_number<acl::Pattern>(resource.pattern_type), std::string(entry.principal),
           std::string(entry.host), acl::from_number<acl::Operation>(entry.operation),
           acl::from_number<acl::Effect>(entry.permission_type)},
          mirrored);
      if (copy.has_value() && !names_promoted_topic(*copy)) wanted.insert(*std::move(copy));
    }
  }
  context_.with_image([&](const metadata::Image& image) {
    std::erase_if(wanted, [&](const acl::Acl& acl) {
      // It would open a topic of this cluster. A denial stays, because it may limit a wildcard.
      return acl.effect == acl::Effect::kAllow && acl.resource == acl::Resource::kTopic &&
             acl.pattern == acl::Pattern::kLiteral && image.topic_by_name(acl.name) != nullptr &&
             !own.contains(acl.name);
    });
  });
  if (wanted.size() > metadata::kMaxMirroredAcls) {
    return finish(absl::StrCat("ACLs: a mirror copies at most ", metadata::kMaxMirroredAcls));
  }
  std::vector<acl::Acl> differing;
  std::ranges::set_difference(owned, wanted, std::back_inserter(differing));
  std::ranges::copy_if(wanted, std::back_inserter(differing),
                       [&](const acl::Acl& acl) { return !existing->contains(acl); });
  if (!differing.empty() || context_.link.awaits_acls) propose_acls(wanted);
  if (is_reversed) {
    wanted.merge(owned);
    next_.set_acl_warning(describe_kept_allows(*existing, wanted, selection, copies));
  }
  // A topic's own ACLs no longer follow once it is promoted.
  for (const acl::Acl& acl : differing) {
    if (acl.resource == acl::Resource::kTopic && acl.pattern == acl::Pattern::kLiteral &&
        copies.erase(acl.name) > 0) {
      add_pending(acl.name, /*is_copy=*/true);
    }
  }
  finish("");
}

void Discovery::propose_acls(const std::set<acl::Acl>& wanted) {
  add_pending("(the ACLs)", /*is_copy=*/false);
  auto& entries = *change_.mutable_acls()->mutable_wanted();
  for (const acl::Acl& acl : wanted) acl::write_fields(acl, *entries.Add());
}

void Discovery::finish(const std::string& problem) {
  if (!change_.topics().empty() || change_.has_acls()) context_.send(std::move(change_));
  found_.clear();
  const bool holds_records = !problem.empty() && context_.link.holds_records();
  next_.set_problem(readable_utf8(problem) +
                    (holds_records ? "; records are copied only after the ACLs" : ""));
  report_ = next_;
  rounds_.end(problem.empty() && next_.pending().empty(), context_.loop.now());
}

}  // namespace barnabas::mirror
