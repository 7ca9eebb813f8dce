#include "broker/replication/leader_replication.h"

#include <utility>

#include "common/probe.h"

namespace barnabas::replication {

LeaderReplication::LeaderReplication(const FetcherOptions& options, BrokerId leader,
                                     const peer::Dialer& dialer, Executor& loop,
                                     std::unique_ptr<Random> random)
    : loop_(loop),
      random_(std::move(random)),
      fetcher_(std::make_unique<Fetcher>(options, leader, dialer, loop, *random_,
                                         [this](const auto& untold) { reporter_->due(untold); })),
      reporter_(
          std::make_unique<Reporter>(options.self, leader, *fetcher_, dialer, loop, *random_)) {}

void LeaderReplication::post(absl::AnyInvocable<void(Fetcher&, Reporter&)> what) {
  loop_.post([self = shared_from_this(), what = std::move(what)]() mutable {
    if (self->fetcher_ != nullptr) what(*self->fetcher_, *self->reporter_);
  });
}

void LeaderReplication::set_epoch(BrokerEpoch own) {
  post([own](Fetcher& fetcher, Reporter& reporter) {
    fetcher.set_epoch(own);
    reporter.set_epoch(own);
  });
}

void LeaderReplication::connect(const Endpoint& leader) {
  post([leader](Fetcher& fetcher, Reporter& reporter) {
    fetcher.connect(leader);
    reporter.connect(leader);
  });
}

void LeaderReplication::assign(std::vector<std::shared_ptr<Follower>> followers) {
  // Not posted, to keep the order of the calls: tasks on the loops of two leaders are unordered.
  for (const std::shared_ptr<Follower>& follower : followers)
    follower->set_flush_listener(weak_from_this());
  post([followers = std::move(followers)](Fetcher& fetcher, Reporter& reporter) {
    fetcher.assign(followers);
    reporter.assign(followers);
  });
}

void LeaderReplication::unassign(std::vector<metadata::TopicPartition> ids) {
  post([ids = std::move(ids)](Fetcher& fetcher, Reporter& reporter) {
    fetcher.unassign(ids);
    reporter.unassign(ids);
  });
}

void LeaderReplication::stop() {
  loop_.post([self = shared_from_this()] {
    self->reporter_.reset();
    self->fetcher_.reset();
  });
}

// One flush round completes many partitions, so a single task handles them all.
void LeaderReplication::flushed(const std::shared_ptr<Follower>& follower) {
  {
    MutexLock lock(mutex_);
    news_.push_back(follower->id());
    if (std::exchange(posted_, true)) return;
  }
  loop_.post([self = shared_from_this()] { self->drain_flushed(); });
}

void LeaderReplication::drain_flushed() {
  std::vector<metadata::TopicPartition> news;
  {
    MutexLock lock(mutex_);
    news.swap(news_);
    posted_ = false;
  }
  if (fetcher_ == nullptr) return;
  INJECTED_BUG("broker: what is flushed is not reported at once", return);
  fetcher_->flushed(news);
  reporter_->due(news);
}

}  // namespace barnabas::replication
