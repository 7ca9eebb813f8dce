#include "broker/partition/leaders.h"

#include <absl/strings/str_cat.h>

#include <optional>
#include <utility>

#include "broker/partition/partitions.h"

namespace barnabas::partition {

std::optional<Endpoint> endpoint_of(const metadata::BrokerImage& broker,
                                    const std::string& listener) {
  for (const metadata::ListenerAddress& address : broker.listeners) {
    if (address.name != listener) continue;
    // If the listener has no host, use the address from which the broker registered.
    std::string host = address.host.empty() ? broker.peer_host : address.host;
    if (host.empty()) host = "127.0.0.1";
    return Endpoint{std::move(host), address.port};
  }
  return std::nullopt;
}

Leaders::Leaders(replication::FetcherOptions options, std::string listener,
                 const peer::Dialer& dialer, std::vector<Executor*> loops, Random& random,
                 std::shared_ptr<replication::RateLimit> limit)
    : options_(options),
      listener_(std::move(listener)),
      dialer_(dialer),
      loops_(std::move(loops)),
      random_(random),
      limit_(std::move(limit)) {}

Leaders::~Leaders() { stop(); }

Leaders::Leader& Leaders::leader(Source source) {
  const auto [id, lane] = source;
  Leader& out = leaders_[source];
  if (out.replication == nullptr) {
    Executor& loop = *loops_[next_loop_++ % loops_.size()];
    std::string stream = absl::StrCat("leader ", id.value());
    if (lane != replication::Lane::kLive)
      absl::StrAppend(&stream, " lane ", static_cast<int>(lane));
    replication::FetcherOptions options = options_;
    options.lane = lane;
    if (lane == replication::Lane::kThrottled) options.limit = limit_;
    out.replication = std::make_shared<replication::LeaderReplication>(options, id, dialer_, loop,
                                                                       random_.fork(stream));
    out.replication->set_epoch(own_epoch_);
  }
  return out;
}

void Leaders::follow(const std::shared_ptr<PartitionShell>& partition,
                     const metadata::PartitionImage& state, replication::Lane lane) {
  if (state.leader == options_.self || state.leader == kNoBroker) {
    return unfollow(partition->id());
  }
  const Source source{state.leader, lane};
  auto known = followed_.find(partition->id());
  if (known != followed_.end()) {
    if (known->second.source == source && known->second.epoch == state.leader_epoch) return;
    if (known->second.source != source) unfollow(partition->id());
  }
  Leader& to = leader(source);
  if (!followed_.contains(partition->id())) ++to.followed;
  followed_[partition->id()] = {source, state.leader_epoch};
  to.to_assign.push_back(partition);
}

void Leaders::unfollow(const metadata::TopicPartition& id) {
  auto known = followed_.find(id);
  if (known == followed_.end()) return;
  Leader& from = leaders_.at(known->second.source);
  --from.followed;
  from.to_unassign.push_back(id);
  followed_.erase(known);
}

void Leaders::commit(const metadata::Image& image, BrokerEpoch own_epoch) {
  if (own_epoch != own_epoch_) {
    own_epoch_ = own_epoch;
    for (auto& [id, to] : leaders_) to.replication->set_epoch(own_epoch);
  }
  for (auto entry = leaders_.begin(); entry != leaders_.end();) {
    Leader& to = entry->second;
    const metadata::BrokerImage* broker = image.broker(entry->first.first);
    const bool is_live = entry->first.second == replication::Lane::kLive;
    // Stop an idle fetcher if its broker is gone or fenced, or if it is not on the live lane.
    if (to.followed == 0 && (!is_live || broker == nullptr || broker->fenced)) {
      to.replication->stop();
      entry = leaders_.erase(entry);
      continue;
    }
    if (!to.to_unassign.empty()) {
      to.replication->unassign(std::exchange(to.to_unassign, {}));
    }
    std::optional<Endpoint> at;
    if (broker != nullptr) at = endpoint_of(*broker, listener_);
    // Reconnect without backoff if the broker has restarted or was just unfenced.
    const bool back = broker != nullptr && to.fenced && !broker->fenced;
    if (at.has_value() && (broker->epoch != to.epoch || *at != to.at || back)) {
      to.epoch = broker->epoch;
      to.at = *at;
      to.replication->connect(*at);
    }
    if (broker != nullptr) to.fenced = broker->fenced;
    if (!to.to_assign.empty()) {
      to.replication->assign(std::exchange(to.to_assign, {}));
    }
    ++entry;
  }
}

void Leaders::stop() {
  for (auto& [id, to] : leaders_) to.replication->stop();
  leaders_.clear();
  followed_.clear();
}

}  // namespace barnabas::partition
