#include "broker/transaction/service/marker_sender.h"

#include <glog/logging.h>

#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/api/replicas.h"
#include "broker/group/coordinator.h"
#include "broker/transaction/service/peer_channel.h"
#include "common/log_limit.h"
#include "common/topic_names.h"
#include "kafka/extensions/transaction_order.h"
#include "kafka/messages/write_txn_markers.h"

namespace barnabas::transaction {

using kafka::ErrorCode;

// Collects the outcomes of one MarkerWrite.
class MarkerAttempt {
 public:
  MarkerAttempt(const MarkerWrite& write, const Clock& clock, MarkerSender::Done done)
      : args{.marker = {ProducerId{write.producer.id}, ProducerEpoch{write.producer.epoch},
                        write.commit, write.stamp.coordinator_epoch},
             .transaction_version = write.version,
             .stamp = write.stamp},
        report_{write.id, write.stamp, {}},
        pending_(write.partitions.size() + 1),  // one for send() itself
        clock_(clock),
        done_(std::move(done)) {}

  void written(const NamedPartition& partition, ErrorCode error) {
    // A partition that has seen a newer epoch or transaction has ended this one.
    if (error != ErrorCode::kNone && error != ErrorCode::kInvalidProducerEpoch) {
      report_.failed.insert(partition);
      static LogLimit limit(std::chrono::seconds(10));
      if (limit.admit(clock_.now()).has_value()) {
        LOG(INFO) << "the transaction marker of producer " << args.marker.producer << " for "
                  << partition.topic << "-" << partition.index << " got "
                  << kafka::error_name(error) << "; retrying";
      }
    }
    count_down();
  }
  void keep(const NamedPartition& partition) {
    report_.trashed.insert(partition);
    count_down();
  }
  void count_down() {
    if (--pending_ == 0) done_(std::move(report_));
  }

  const partition::MarkerArgs args;

 private:
  MarkerReport report_;
  size_t pending_;
  const Clock& clock_;
  MarkerSender::Done done_;
};

struct MarkerTarget {
  NamedPartition partition;
  std::string name;  // of the topic now; an undelete may have changed it
  api::ReplicaLookup at;
};

// One transaction's markers for one other broker.
class MarkerCall {
 public:
  using Request = kafka::WriteTxnMarkersRequest;
  using Response = kafka::WriteTxnMarkersResponse;
  static constexpr int16_t kVersion = 2;

  // `targets` is sorted by topic.
  MarkerCall(std::shared_ptr<MarkerAttempt> attempt, std::vector<MarkerTarget> targets)
      : attempt_(std::move(attempt)), targets_(std::move(targets)) {}

  size_t partitions() const { return targets_.size(); }

  void add_to(Request& request) {
    const partition::MarkerArgs& args = attempt_->args;
    tag_bytes_ = std::make_unique<std::deque<std::string>>();
    auto& marker = request.markers.emplace_back();
    marker.producer_id = args.marker.producer.value();
    marker.producer_epoch = args.marker.epoch.value();
    marker.transaction_result = args.marker.commit;
    marker.coordinator_epoch = args.marker.coordinator_epoch;
    marker.transaction_version = args.transaction_version;
    kafka::add_stamp(marker.unknown_tags, args.stamp, *tag_bytes_);
    for (auto next = targets_.begin(); next != targets_.end();) {
      auto& topic = marker.topics.emplace_back();
      topic.name = next->name;
      const Uuid& id = next->partition.topic_id;
      std::vector<LeaderEpoch> epochs;
      for (; next != targets_.end() && next->name == topic.name && next->partition.topic_id == id;
           ++next) {
        topic.partition_indexes.push_back(next->partition.index);
        epochs.push_back(next->at.leader.epoch);
      }
      kafka::add_leader_epochs(topic.unknown_tags, epochs, *tag_bytes_);
      kafka::add_topic_id(topic.unknown_tags, id);
    }
  }

  // The response has the order of the request.
  void finish(const Response& response, size_t position) {
    if (position >= response.markers.size()) return fail();
    std::vector<ErrorCode> errors;
    for (const auto& topic : response.markers[position].topics) {
      for (const auto& partition : topic.partitions) {
        errors.push_back(static_cast<ErrorCode>(partition.error_code));
      }
    }
    if (errors.size() != targets_.size()) return fail();
    for (size_t i = 0; i < errors.size(); ++i) attempt_->written(targets_[i].partition, errors[i]);
  }

  void fail() {
    for (const MarkerTarget& target : targets_) {
      attempt_->written(target.partition, ErrorCode::kNetworkException);
    }
  }

 private:
  std::shared_ptr<MarkerAttempt> attempt_;
  std::vector<MarkerTarget> targets_;
  std::unique_ptr<std::deque<std::string>> tag_bytes_;
};

namespace {

constexpr Duration kLocalMarkerTimeout = std::chrono::seconds(5);

void write_local_marker(api::Services& services, Executor& loop,
                        const std::shared_ptr<MarkerAttempt>& attempt, MarkerTarget& target) {
  const auto written = [attempt, partition = target.partition](ErrorCode error) {
    attempt->written(partition, error);
  };
  api::find_replica(services, target.at);
  if (target.at.error != ErrorCode::kNone) return written(target.at.error);
  partition::MarkerArgs args = attempt->args;
  args.leader_epoch = target.at.leader.epoch;
  if (target.name == kOffsetsTopic) {
    return services.groups.write_marker(target.partition.index, args, loop, written);
  }
  const std::optional<partition::ProduceResult> answer = target.at.replica->append_marker(
      args, loop.now() + kLocalMarkerTimeout, loop,
      [written](const partition::ProduceResult& late) { written(late.error); });
  if (answer.has_value()) written(answer->error);
}

}  // namespace

MarkerSender::MarkerSender(api::Services& services, PeerContext peers, Executor& loop,
                           std::unique_ptr<Random> random)
    : services_(services),
      loop_(loop),
      channel_(
          std::make_shared<PeerChannel<MarkerCall>>(std::move(peers), loop, std::move(random))) {}

void MarkerSender::stop() { channel_->stop(); }

void MarkerSender::send(const MarkerWrite& write, Done done) {
  const auto attempt = std::make_shared<MarkerAttempt>(write, loop_.clock(), std::move(done));
  std::map<BrokerId, std::vector<MarkerTarget>> by_leader;
  services_.session.with_image([&](const metadata::Image& image) {
    for (const NamedPartition& partition : write.partitions) {
      const Uuid& id = partition.topic_id;
      if (image.trashed(id) != nullptr) {
        attempt->keep(partition);  // never the last to count down
        continue;
      }
      const metadata::TopicImage* const topic =
          id.is_none() ? image.topic_by_name(partition.topic) : image.topic(id);
      api::ReplicaLookup at = api::seek(topic, partition.index);
      const BrokerId leader = at.leader.leader;
      by_leader[leader].push_back({partition, topic == nullptr ? "" : topic->name, std::move(at)});
    }
  });
  for (auto& [leader, targets] : by_leader) {
    if (leader == services_.options.self) {
      for (MarkerTarget& target : targets) write_local_marker(services_, loop_, attempt, target);
    } else if (leader != kNoBroker) {
      channel_->send(leader, MarkerCall(attempt, std::move(targets)));
    } else {
      // An unknown partition is gone: it existed when a coordinator added it, and this image is
      // at least as new as this coordinator's election.
      for (const MarkerTarget& target : targets) {
        const bool deleted = target.at.error == ErrorCode::kUnknownTopicOrPartition;
        attempt->written(target.partition,
                         deleted ? ErrorCode::kNone : ErrorCode::kLeaderNotAvailable);
      }
    }
  }
  attempt->count_down();
}

}  // namespace barnabas::transaction
