#include "broker/registry/log/other_registry.h"

#include <absl/strings/str_cat.h>

#include <list>
#include <map>
#include <memory>
#include <utility>

#include "broker/peer/kafka_client.h"
#include "common/topic_names.h"

namespace barnabas::registry {
namespace {

// The timer of its time limit owns it.
class RegistrySearch : public std::enable_shared_from_this<RegistrySearch> {
 public:
  RegistrySearch(LogParts parts, absl::AnyInvocable<void(OtherRegistry)> done)
      : parts_(std::move(parts)), done_(std::move(done)) {
    request_.broker_id = parts_.self.value();
    request_.finds_other_registry = true;
  }

  void start() {
    parts_.loop.after(kSearchLimit, [self = shared_from_this()] {
      self->finish(absl::UnavailableError("a group coordinator has not responded"));
    });
    const std::map<BrokerId, std::optional<Endpoint>> asked = coordinators();
    missing_ = asked.size();
    if (asked.empty()) return finish(std::nullopt);
    for (const auto& [broker, address] : asked) {
      if (broker == parts_.self) {
        parts_.leader.serve(request_, parts_.loop, [weak = weak_from_this()](const auto& response) {
          if (const auto self = weak.lock()) self->answered(response);
        });
      } else if (address.has_value()) {
        peers_.emplace_back(*this).client.connect(*address);
      } else {
        return finish(absl::UnavailableError("a partition of __consumer_offsets has no leader"));
      }
    }
  }

 private:
  struct Peer final : peer::KafkaClient::Events {
    explicit Peer(RegistrySearch& owner)
        : search(owner), client(owner.parts_.dialer, owner.parts_.loop, Channel::kReport, *this) {}
    void connected() override {
      client.call<kafka::SchemaLogResponse>(
          search.request_, {}, [this](const absl::Status& status, const auto& response) {
            status.ok() ? search.answered(response) : search.finish(status);
            client.disconnect();
          });
    }
    void ended(Close) override {
      search.finish(absl::UnavailableError("a group coordinator cannot be reached"));
    }

    RegistrySearch& search;
    peer::KafkaClient client;
  };

  std::map<BrokerId, std::optional<Endpoint>> coordinators() const {
    std::map<BrokerId, std::optional<Endpoint>> found;
    parts_.session.with_image([&](const metadata::Image& image) {
      const metadata::TopicImage* topic = image.topic_by_name(kOffsetsTopic);
      if (topic == nullptr) return;
      for (const metadata::PartitionImage& partition : topic->partitions) {
        const metadata::BrokerImage* leader = image.broker(partition.leader);
        found[partition.leader] =
            leader == nullptr ? std::nullopt : partition::endpoint_of(*leader, parts_.listener);
      }
    });
    return found;
  }

  void answered(const kafka::SchemaLogResponse& response) {
    if (response.error_code != 0) {
      return finish(absl::UnavailableError(absl::StrCat(
          "a group coordinator responded ",
          std::string(kafka::error_name(static_cast<kafka::ErrorCode>(response.error_code))))));
    }
    if (const std::string_view name = response.other_registry_group.value_or(""); !name.empty()) {
      return finish(std::string(name));
    }
    if (--missing_ == 0) finish(std::nullopt);
  }

  void finish(OtherRegistry result) {
    if (done_ == nullptr) return;
    parts_.loop.post(std::bind_front(std::exchange(done_, nullptr), std::move(result)));
  }

  const LogParts parts_;
  absl::AnyInvocable<void(OtherRegistry)> done_;
  kafka::SchemaLogRequest request_;
  std::list<Peer> peers_;
  size_t missing_ = 0;
};

}  // namespace

void find_other_registry(const LogParts& parts, absl::AnyInvocable<void(OtherRegistry)> done) {
  std::make_shared<RegistrySearch>(parts, std::move(done))->start();
}

}  // namespace barnabas::registry
