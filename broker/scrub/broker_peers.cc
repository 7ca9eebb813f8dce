#include "broker/scrub/broker_peers.h"

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "broker/partition/partitions.h"
#include "broker/partition/replica/repair_fetch.h"
#include "kafka/errors.h"

namespace barnabas::scrub {
namespace {

constexpr int16_t kFetchVersion = 13;  // the first with topic ids

kafka::FetchRequest fetch_request(const metadata::TopicPartition& id, LeaderEpoch epoch,
                                  Offset offset) {
  kafka::FetchRequest request;
  request.max_wait_ms = 0;
  request.min_bytes = 1;
  request.max_bytes = BrokerPeers::kFetchBytes;
  auto& topic = request.topics.emplace_back();
  topic.topic_id = id.topic;
  auto& line = topic.partitions.emplace_back();
  line.partition = id.index.value();
  line.current_leader_epoch = epoch.value();
  line.fetch_offset = offset.value();
  line.partition_max_bytes = BrokerPeers::kFetchBytes;
  return request;
}

absl::StatusOr<std::string> fetched_records(const absl::Status& status,
                                            const kafka::FetchResponse& response) {
  if (!status.ok()) return status;
  if (response.responses.empty() || response.responses[0].partitions.empty()) {
    return absl::UnavailableError("sent an empty response");
  }
  const auto& line = response.responses[0].partitions[0];
  const auto error = static_cast<kafka::ErrorCode>(line.error_code);
  if (error != kafka::ErrorCode::kNone) {
    return absl::AbortedError(absl::StrCat("returned ", std::string(kafka::error_name(error))));
  }
  return line.records.has_value() ? std::string(line.records->view()) : std::string();
}

}  // namespace

BrokerPeers::BrokerPeers(BrokerId self, const broker::ControllerSession& session,
                         const peer::Dialer& dialer, Executor& loop, std::string listener)
    : self_(self),
      session_(session),
      loop_(loop),
      listener_(std::move(listener)),
      client_(dialer, loop, Channel::kKafka, *this) {}

Peers::View BrokerPeers::view(const metadata::TopicPartition& id) {
  View view;
  session_.with_image([&](const metadata::Image& image) {
    const metadata::PartitionImage* state = image.partition(id);
    if (state == nullptr) return;
    for (const BrokerId replica : state->replicas) {
      if (replica == self_) continue;
      view.replicas.insert(replica == state->leader ? view.replicas.begin() : view.replicas.end(),
                           replica);
    }
    view.discarded = metadata::discarded_offsets(image, image.topic(id.topic)->name, id.index);
  });
  return view;
}

void BrokerPeers::fetch(BrokerId replica, const metadata::TopicPartition& id, Offset offset,
                        Fetched done) {
  CHECK(done_ == nullptr) << "a second fetch while one is outstanding";
  done_ = std::move(done);
  std::optional<Endpoint> endpoint;
  session_.with_image([&](const metadata::Image& image) {
    const metadata::PartitionImage* state = image.partition(id);
    const metadata::BrokerImage* broker = image.broker(replica);
    if (state == nullptr || broker == nullptr || broker->fenced) return;
    endpoint = partition::endpoint_of(*broker, listener_);
    // With the leader epoch, only a replica that agrees with the current leader responds.
    request_ = fetch_request(id, state->leader_epoch, offset);
  });
  if (!endpoint.has_value()) return finish(absl::UnavailableError("is not running"));
  timeout_.after(kFetchTimeout, [this] { finish(absl::DeadlineExceededError("did not respond")); });
  client_.connect(*endpoint);
}

void BrokerPeers::connected() {
  client_.call<kafka::FetchResponse>(request_, {kFetchVersion, partition::kRepairClientId},
                                     [this](const auto& status, const auto& response) {
                                       finish(fetched_records(status, response));
                                     });
}

void BrokerPeers::ended(Close /*why*/) { finish(absl::UnavailableError("cannot be reached")); }

void BrokerPeers::finish(absl::StatusOr<std::string> result) {
  if (done_ == nullptr) return;
  timeout_.cancel();
  client_.disconnect();
  tasks_.post([done = std::exchange(done_, nullptr), result = std::move(result)]() mutable {
    done(std::move(result));
  });
}

}  // namespace barnabas::scrub
