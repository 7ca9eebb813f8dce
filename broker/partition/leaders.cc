#include "broker/partition/leaders.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <optional>
#include <set>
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
                 const peer::Dialer& dialer, FetcherThreads threads, Random& random,
                 std::shared_ptr<replication::RateLimit> limit)
    : options_(options),
      listener_(std::move(listener)),
      dialer_(dialer),
      threads_(std::move(threads)),
      random_(random),
      limit_(std::move(limit)) {
  if (threads_.spread == nullptr)
    threads_.spread = std::make_shared<ThreadSpread>(threads_.loops.size());
}

Leaders::~Leaders() { stop(); }

Leaders::Leader& Leaders::leader(const Source& source) {
  const auto [id, lane, number] = source;
  Leader& out = leaders_[source];
  if (out.replication == nullptr) {
    out.loop = threads_.spread->place(id.value());
    Executor& loop = *threads_.loops[out.loop];
    std::string stream = absl::StrCat("leader ", id.value());
    if (lane != replication::Lane::kLive)
      absl::StrAppend(&stream, " lane ", static_cast<int>(lane));
    if (number > 0) absl::StrAppend(&stream, " fetcher ", number);
    replication::FetcherOptions options = options_;
    options.number = static_cast<uint8_t>(number);
    options.lane = lane;
    if (lane == replication::Lane::kThrottled) options.limit = limit_;
    out.replication = std::make_shared<replication::LeaderReplication>(options, id, dialer_, loop,
                                                                       random_.fork(stream));
    out.replication->set_epoch(own_epoch_);
  }
  return out;
}

// Throttled fetchers would only share one rate.
size_t Leaders::fetchers_of(replication::Lane lane) const {
  return lane == replication::Lane::kThrottled ? 1 : fetchers_;
}

Leaders::Source Leaders::least_loaded(BrokerId id, replication::Lane lane) const {
  Source best{id, lane};
  size_t fewest = SIZE_MAX;
  for (Source source = best; source.number < fetchers_of(lane); ++source.number) {
    const auto found = leaders_.find(source);
    const size_t followed = found == leaders_.end() ? 0 : found->second.followed;
    if (followed >= fewest) continue;
    fewest = followed;
    best = source;
  }
  return best;
}

void Leaders::add(const Followed& followed) {
  std::shared_ptr<replication::Follower> partition = followed.partition.lock();
  if (partition == nullptr) return;
  Leader& to = leader(followed.source);
  if (followed_.insert_or_assign(partition->id(), followed).second) ++to.followed;
  to.to_assign.push_back(std::move(partition));
}

void Leaders::follow(const std::shared_ptr<replication::Follower>& partition,
                     const metadata::PartitionImage& state, replication::Lane lane) {
  if (state.leader == options_.self || state.leader == kNoBroker) {
    return unfollow(partition->id());
  }
  if (const auto known = followed_.find(partition->id()); known != followed_.end()) {
    const Source source = known->second.source;
    if (source.leader == state.leader && source.lane == lane) {
      if (known->second.epoch != state.leader_epoch) add({partition, source, state.leader_epoch});
      return;
    }
    unfollow(partition->id());
  }
  add({partition, least_loaded(state.leader, lane), state.leader_epoch});
}

void Leaders::set_fetchers(size_t count) {
  if (std::exchange(fetchers_, count) == count) return;
  const std::map<metadata::TopicPartition, Followed> all = followed_;
  for (const auto& [id, followed] : all) unfollow(id);
  for (const auto& [id, followed] : all) {
    add({followed.partition, least_loaded(followed.source.leader, followed.source.lane),
         followed.epoch});
  }
}

void Leaders::stop_fetcher(const Source& source, Leader& fetcher) {
  fetcher.replication->stop();
  threads_.spread->release(source.leader.value(), fetcher.loop);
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
  set_fetchers(std::clamp<size_t>(threads_.per_leader(), 1, kMaxFetchers));
  if (own_epoch != own_epoch_) {
    own_epoch_ = own_epoch;
    for (auto& [id, to] : leaders_) to.replication->set_epoch(own_epoch);
  }
  for (auto entry = leaders_.begin(); entry != leaders_.end();) {
    const Source& source = entry->first;
    Leader& to = entry->second;
    const metadata::BrokerImage* broker = image.broker(source.leader);
    // An idle fetcher stays connected if it may soon get partitions in a failover.
    const bool is_live = source.lane == replication::Lane::kLive && source.number < fetchers_;
    if (to.followed == 0 && (!is_live || broker == nullptr || broker->fenced)) {
      stop_fetcher(source, to);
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
    // A partition may have been queued here and then moved on, or moved back.
    std::set<const replication::Follower*> queued;
    std::erase_if(to.to_assign, [&](const auto& partition) {
      const auto known = followed_.find(partition->id());
      return known == followed_.end() || known->second.source != source ||
             !queued.insert(partition.get()).second;
    });
    if (!to.to_assign.empty()) {
      to.replication->assign(std::exchange(to.to_assign, {}));
    }
    ++entry;
  }
}

void Leaders::stop() {
  for (auto& [source, to] : leaders_) stop_fetcher(source, to);
  leaders_.clear();
  followed_.clear();
}

}  // namespace barnabas::partition
