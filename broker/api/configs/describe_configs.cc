// DescribeConfigs (32): every key of a topic, a group, a subscription to client metrics or this
// broker, its loggers, or the cluster-wide defaults (a broker resource without a name). It cannot
// describe another broker, because only that broker has its config file.
//
// The response borrows its strings from its Description.

#include "kafka/messages/describe_configs.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <deque>
#include <string>
#include <utility>
#include <vector>

#include "broker/api/config_resources.h"
#include "broker/api/config_views.h"
#include "broker/api/repeats.h"
#include "broker/api/replica_wait.h"
#include "broker/api/table.h"
#include "common/topic_names.h"
#include "metadata/settings/group_settings.h"

namespace barnabas::api {
namespace {

using kafka::DescribeConfigsRequest;
using kafka::DescribeConfigsResponse;
using kafka::ErrorCode;
using Asked = DescribeConfigsRequest::DescribeConfigsResource;
using Result = DescribeConfigsResponse::DescribeConfigsResult;

absl::string_view absl_view(std::string_view text) { return {text.data(), text.size()}; }

class Description {
 public:
  Description(const Services& services, const DescribeConfigsRequest& message,
              const metadata::Image& image)
      : services_(services), message_(message), image_(image) {}

  void add(const Asked& asked) {
    Result& out = response_.results.emplace_back();
    out.resource_type = asked.resource_type;
    out.resource_name = asked.resource_name;
    if (is_full()) {
      return refuse(ErrorCode::kInvalidRequest,
                    "The response is too large for this broker's client.memory.max.bytes. Name "
                    "fewer resources at a time.",
                    out);
    }
    switch (asked.resource_type) {
      case kTopicResource:
        return describe_topic(asked, out);
      case kBrokerResource:
      case kBrokerLoggerResource:
        return describe_broker(asked, out);
      case kGroupResource:
        return describe_group(asked, out);
      case kClientMetricsResource:
        if (asked.resource_name.empty()) {
          return refuse(ErrorCode::kInvalidRequest,
                        "Client metrics subscription name must not be empty.", out);
        }
        return add_views(client_metrics_configs(image_, asked.resource_name), asked, out);
      default:
        return refuse(
            ErrorCode::kInvalidRequest,
            absl::StrCat(
                "Resource type ", asked.resource_type,
                " has no configuration: topics (2), brokers (4), loggers (8), client metrics (16) "
                "and groups (32) have."),
            out);
    }
  }
  const DescribeConfigsResponse& response() const { return response_; }
  int16_t first_error() const { return first_error_; }

 private:
  // A response may take a quarter of the connections' memory.
  bool is_full() const {
    constexpr size_t kBytesPerSetting = 700;
    return services_.memory != nullptr &&
           views_.size() * kBytesPerSetting > services_.memory->limit(MemoryUse::kConnections) / 4;
  }

  void refuse(ErrorCode error, std::string text, Result& out) {
    out.error_code = code(error);
    out.error_message = texts_.emplace_back(std::move(text));
    if (first_error_ == 0) first_error_ = out.error_code;
  }

  void describe_topic(const Asked& asked, Result& out) {
    const absl::string_view name = absl_view(asked.resource_name);
    if (!is_topic_name(asked.resource_name)) {
      return refuse(ErrorCode::kInvalidTopicException,
                    absl::StrCat("'", name.substr(0, kMaxTopicNameLength),
                                 "' cannot be the name of a topic."),
                    out);
    }
    if (image_.topic_by_name(asked.resource_name) == nullptr) {
      return refuse(ErrorCode::kUnknownTopicOrPartition,
                    absl::StrCat("Topic '", name, "' does not exist."), out);
    }
    add_views(topic_configs(image_, asked.resource_name, services_.options), asked, out);
  }

  void describe_group(const Asked& asked, Result& out) {
    if (asked.resource_name.empty()) {
      return refuse(ErrorCode::kInvalidRequest, "Group name must not be empty.", out);
    }
    // Any name is described, so a request could otherwise ask for a response of any size.
    if (++groups_ > metadata::kMaxConfiguredGroups) {
      return refuse(
          ErrorCode::kInvalidRequest,
          absl::StrCat("A request can name at most ", metadata::kMaxConfiguredGroups, " groups."),
          out);
    }
    add_views(group_configs(image_, asked.resource_name, services_.options), asked, out);
  }

  void describe_broker(const Asked& asked, Result& out) {
    const bool of_loggers = asked.resource_type == kBrokerLoggerResource;
    if (asked.resource_name.empty() && !of_loggers) {
      return add_views(cluster_configs(image_), asked, out);
    }
    const absl::string_view name = absl_view(asked.resource_name);
    int32_t id = 0;
    if (!absl::SimpleAtoi(name, &id)) {
      return refuse(ErrorCode::kInvalidRequest,
                    absl::StrCat("Broker id must be an integer, but it is: ", name.substr(0, 80)),
                    out);
    }
    if (id != services_.options.self.value()) {
      return refuse(
          ErrorCode::kInvalidRequest,
          absl::StrCat("Unexpected broker id, expected ", services_.options.self.value(),
                       " or empty string, but received ", id, ": ask broker ", id, " itself."),
          out);
    }
    add_views(of_loggers ? logger_configs(*services_.log_levels)
                         : broker_configs(image_, services_.options),
              asked, out);
  }

  void add_views(std::vector<ConfigView> views, const Asked& asked, Result& out) {
    constexpr size_t kMostKeys = 1000;  // more than twice the number of existing keys
    if (asked.configuration_keys.has_value() && asked.configuration_keys->size() > kMostKeys) {
      return refuse(ErrorCode::kInvalidRequest, "The request names more keys than there are.", out);
    }
    for (ConfigView& view : views) {
      const auto& keys = asked.configuration_keys;
      const bool is_asked_for = !keys.has_value() || keys->empty() ||
                                std::find(keys->begin(), keys->end(), view.name) != keys->end();
      if (is_asked_for) add_view(views_.emplace_back(std::move(view)), out);
    }
  }

  void add_view(const ConfigView& view, Result& result) {
    auto& out = result.configs.emplace_back();
    const bool secret = view.is_sensitive();
    out.name = view.name;
    out.is_sensitive = secret;
    if (view.value.has_value() && !secret) {
      out.value = *view.value;
    } else {
      out.value.reset();
    }
    out.read_only = view.read_only;
    out.config_source = static_cast<int8_t>(view.source);
    out.config_type = static_cast<int8_t>(view.type);
    out.documentation.reset();
    if (message_.include_documentation) out.documentation = documentation(view);
    if (!message_.include_synonyms) return;
    for (const ConfigSynonym& synonym : view.synonyms) {
      auto& to = out.synonyms.emplace_back();
      to.name = synonym.name;
      to.value.reset();
      if (!secret) to.value = synonym.value;
      to.source = static_cast<int8_t>(synonym.source);
    }
  }

  std::string_view documentation(const ConfigView& view) {
    if (view.key == nullptr) return "Listed for Kafka's tools; Barnabas has no such setting.";
    const ConfigKey& key = *view.key;
    if (key.has_effect) return key.documentation;
    return texts_.emplace_back(
        absl::StrCat(absl_view(key.documentation), " Accepted and kept; it has no effect here."));
  }

  const Services& services_;
  const DescribeConfigsRequest& message_;
  const metadata::Image& image_;
  DescribeConfigsResponse response_;
  std::deque<std::string> texts_;
  std::deque<ConfigView> views_;
  size_t groups_ = 0;
  int16_t first_error_ = 0;
};

}  // namespace

void handle_describe_configs(Services& services, Request request, Responder responder) {
  DescribeConfigsRequest message;
  if (!decode(request, message, responder)) return;
  drop_repeats(message.resources, [](const Asked& asked) {
    return std::pair(asked.resource_type, asked.resource_name);
  });
  std::vector<NamedTopic> named;
  for (const Asked& asked : message.resources) {
    if (asked.resource_type == kTopicResource) named.push_back({asked.resource_name});
  }
  if (holds_for_topics(services, request, responder, named, handle_describe_configs)) return;
  services.session.with_image([&](const metadata::Image& image) {
    Description description(services, message, image);
    for (const Asked& asked : message.resources) description.add(asked);
    responder.send(description.response(), description.first_error(), /*expected_size=*/8192);
  });
}

}  // namespace barnabas::api
