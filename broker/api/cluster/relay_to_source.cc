#include "broker/api/cluster/relay_to_source.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "broker/api/access_of.h"
#include "broker/api/source_relay.h"
#include "kafka/extensions/source_relay.h"
#include "kafka/messages/describe_cluster.h"
#include "metadata/mirrors.h"
#include "metadata/settings/schema_settings.h"

namespace barnabas::api {
namespace {

void respond_from_source(Responder& responder, const proto::SourceRelayAnswer& answer) {
  const std::string bytes = answer.SerializeAsString();
  kafka::DescribeClusterResponse response;
  response.unknown_tags.add({kafka::kSourceRelayTag, bytes});
  responder.send(response, static_cast<int16_t>(answer.error().code()), bytes.size() + 64);
}

// Encodes each request again, so that the source gets only what was checked here.
class SourceRequestFilter {
 public:
  SourceRequestFilter(const Request& carrier, const acl::Access& access, Services& services,
                      const metadata::MirrorLink& link)
      : carrier_(carrier), access_(access), services_(services), link_(link), selection_(link) {}

  // Returns the refusal, if there is one.
  std::optional<proto::SourceRelayAnswer> apply(proto::SourceRelayRequest& call) {
    const bool is_relayed = visit_relayed_api(call.api_key(), [&](auto type) {
      for (std::string& body : *call.mutable_bodies()) {
        if (!refusal_) rewrite<typename decltype(type)::type>(body, call.version());
      }
    });
    if (!is_relayed) refuse("Brokers do not relay this API to a mirror's source.");
    return refusal_;
  }

 private:
  void refuse(const std::string& why, kafka::ErrorCode error = kafka::ErrorCode::kInvalidRequest) {
    if (!refusal_) refusal_ = source_relay_error(error, why);
  }

  // The mirror's credentials may reach more topics than it selects. A copy outlasts a change of the
  // selection, but once it is promoted, the source's records are no longer relayed.
  void require_selected(std::string_view topic, bool reads_records) {
    if (topic == metadata::kSchemasTopic || selection_.has_topic(topic)) return;
    bool has_copy = false;
    services_.session.with_image([&](const metadata::Image& image) {
      const metadata::TopicImage* copy = image.topic_by_name(link_.prefix + std::string(topic));
      if (copy == nullptr) return;
      const metadata::Mirror& state = copy->partitions[0].mirror;
      has_copy = state && state->id == link_.id && !(reads_records && state->is_promoted());
    });
    if (!has_copy)
      refuse("The mirror does not select this topic.", kafka::ErrorCode::kTopicAuthorizationFailed);
  }

  template <class Message>
  void rewrite(std::string& body, int32_t version) {
    if (version < Message::kMinVersion || version > Message::kMaxVersion) {
      return refuse("This broker does not know the version of the relayed request.");
    }
    version_ = static_cast<int16_t>(version);
    Message message;
    ByteReader in(body, &entries_);
    if (!message.read(in, version_).ok()) {
      return refuse("A relayed request is malformed, or has too many entries.");
    }
    restrict(message);
    kafka::MessageWriter out(body.size());
    if (!message.write(out, version_).ok()) {
      return refuse("This version of the request cannot be relayed.");
    }
    body = flatten(out.finish());
  }

  template <class Message>
  void restrict(Message&) {}

  // A version that cannot carry this fails to encode.
  void restrict(kafka::MetadataRequest& message) { message.allow_auto_topic_creation = false; }

  void restrict(kafka::ListOffsetsRequest& message) {
    message.replica_id = -1;
    for (const auto& topic : message.topics) require_selected(topic.name, /*reads_records=*/false);
  }

  void restrict(kafka::FindCoordinatorRequest& message) {
    if (message.key_type != 0) refuse("Only the coordinators of groups are looked up.");
  }

  void restrict(kafka::DescribeConfigsRequest& message) {
    constexpr int8_t kTopic = 2, kBroker = 4;
    for (const auto& resource : message.resources) {
      const auto& keys = resource.configuration_keys;
      if (resource.resource_type == kTopic) {
        require_selected(resource.resource_name, /*reads_records=*/false);
      } else if (resource.resource_type != kBroker || !keys.has_value() || keys->size() != 1 ||
                 (*keys)[0] != kafka::kRelayedBrokerConfig) {
        refuse("Only the configs of topics, and allow.everyone.if.no.acl.found, are described.");
      }
    }
  }

  // As a consumer, and without a session.
  void restrict(kafka::FetchRequest& message) {
    if (version_ > kafka::kNewestRelayedFetch) return refuse("A Fetch must name its topics.");
    kafka::FetchRequest plain;
    plain.min_bytes = 1;
    plain.max_wait_ms = std::clamp(message.max_wait_ms, 0, kafka::kMaxRelayedFetchWaitMs);
    plain.max_bytes = std::clamp(message.max_bytes, 0, kafka::kMaxRelayedFetchBytes);
    plain.topics = std::move(message.topics);
    message = std::move(plain);
    for (const auto& topic : message.topics) {
      require_selected(topic.topic, /*reads_records=*/true);
      // The source's schemas are compared with this cluster's own.
      const std::string copy =
          (topic.topic == metadata::kSchemasTopic ? "" : link_.prefix) + std::string(topic.topic);
      if (access_.check(acl::Operation::kRead, acl::Resource::kTopic, copy)) continue;
      return refuse(acl::denial_message(carrier_.connection->principal.name, acl::Operation::kRead,
                                        acl::Resource::kTopic),
                    kafka::ErrorCode::kTopicAuthorizationFailed);
    }
  }

  const Request& carrier_;
  const acl::Access& access_;
  Services& services_;
  const metadata::MirrorLink& link_;
  const metadata::MirrorSelection selection_;
  EntryCount entries_{.limit = carrier_.max_entries};
  int16_t version_ = 0;
  std::optional<proto::SourceRelayAnswer> refusal_;
};

}  // namespace

void relay_to_source(Services& services, const Request& request, std::string_view bytes,
                     Responder responder) {
  using enum kafka::ErrorCode;
  const auto refuse = [&](kafka::ErrorCode error, const std::string& why) {
    respond_from_source(responder, source_relay_error(error, why));
  };
  const acl::Access access = access_of(services, *request.connection, "VerifyMirror");
  if (!access.check(acl::Operation::kAlter, acl::Resource::kCluster)) {
    return refuse(kClusterAuthorizationFailed,
                  acl::denial_message(request.connection->principal.name, acl::Operation::kAlter,
                                      acl::Resource::kCluster));
  }
  proto::SourceRelayRequest call;
  if (bytes.size() > kafka::kMaxRelayedRequestBytes ||
      !call.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())) || call.bodies().empty() ||
      call.bodies_size() > kafka::kMaxRelayedRequests) {
    return refuse(kInvalidRequest, "The call is malformed, or exceeds 4 MiB or 100 requests.");
  }
  std::optional<metadata::MirrorLink> link;
  services.session.with_image(
      [&](const metadata::Image& image) { link = metadata::find_mirror(image, call.mirror()); });
  if (!link.has_value() || link->endpoints.empty() || services.source_relay == nullptr) {
    return refuse(kResourceNotFound, "This broker does not know the mirror.");
  }
  if (const auto refusal = SourceRequestFilter(request, access, services, *link).apply(call)) {
    return respond_from_source(responder, *refusal);
  }
  services.source_relay->send(
      *std::move(link), std::move(call),
      [&loop = *request.connection->loop,
       responder = std::move(responder)](proto::SourceRelayAnswer answer) mutable {
        loop.post([responder = std::move(responder), answer = std::move(answer)]() mutable {
          respond_from_source(responder, answer);
        });
      });
}

}  // namespace barnabas::api
