#include "cli/kafka_tools/consumer/consumer.h"

namespace barnabas::cli::kafka_tools {
namespace {

constexpr std::chrono::milliseconds kKeepAliveInterval{200};
constexpr std::chrono::seconds kKeepAliveTimeout{3};
constexpr std::chrono::seconds kCommitTimeout{60};

}  // namespace

Consumer::Consumer(ConsumerOptions options) : options_(std::move(options)) {
  if (options_.group.empty()) return;
  const MemberContext context{options_, network_, metadata_, positions_};
  membership_ =
      options_.consumer_protocol ? consumer_membership(context) : classic_membership(context);
  heartbeats_ = std::jthread([this](const std::stop_token& stop) { keep_alive(stop); });
}

Consumer::~Consumer() {
  if (membership_ == nullptr) return;
  heartbeats_.request_stop();
  heartbeats_.join();
  membership_->close();
}

void Consumer::keep_alive(const std::stop_token& stop) {
  std::condition_variable_any timer;
  std::unique_lock lock(mutex_);
  while (!timer.wait_for(lock, stop, kKeepAliveInterval, [&] { return stop.stop_requested(); })) {
    if (steady_now() - last_poll_ > options_.max_poll_interval) continue;
    network_.limit_waits(steady_now() + kKeepAliveTimeout, /*interruptible=*/false);
    network_.mute(true);
    std::ignore = membership_->heartbeat_if_due();  // a heartbeat of poll() gets the same error
    network_.mute(false);
  }
}

void Consumer::seek(const TopicPartition& partition, int64_t offset) {
  using enum FetchPosition::Source;
  const std::lock_guard lock(mutex_);
  positions_[partition] = {offset < 0 ? kTimestamp : kKnown, offset};
}

Result<void> Consumer::seek_all_to_end(Time timeout) {
  const std::lock_guard lock(mutex_);
  network_.limit_waits(steady_now() + timeout, /*interruptible=*/true);
  for (;;) {
    TRY(metadata_.refresh_if_due());
    for (const auto& [name, topic] : metadata_.topics()) {
      for (const auto& [index, leader] : topic.leaders) {
        positions_.insert({{name, index}, {FetchPosition::Source::kTimestamp, client::kAtEnd}});
      }
    }
    TRY(resolve_positions(options_, network_, metadata_, positions_));
    const auto known = [](const auto& one) { return one.second.known(); };
    if (!positions_.empty() && std::ranges::all_of(positions_, known)) return {};
    TRY(network_.wait());
  }
}

Result<void> Consumer::restart_recreated_topics() {
  const bool refreshed =
      std::exchange(checked_metadata_version_, metadata_.version()) != metadata_.version();
  if (!refreshed || !fetcher_.reset_recreated_topics()) return {};
  return resolve_positions(options_, network_, metadata_, positions_);
}

Result<std::vector<ConsumerRecord>> Consumer::poll(int64_t max_records, Time timeout) {
  const std::lock_guard lock(mutex_);
  const auto limit = static_cast<size_t>(std::min<int64_t>(max_records, options_.max_poll_records));
  network_.limit_waits(steady_now() + std::min(timeout, kForever), /*interruptible=*/true);
  for (;;) {
    TRY(metadata_.refresh_if_due());
    TRY(restart_recreated_topics());  // before a rebalance commits the old offsets
    if (membership_ != nullptr) TRY(membership_->maintain());
    TRY(restart_recreated_topics());  // a rebalance also refreshes the metadata
    TRY(resolve_positions(options_, network_, metadata_, positions_));
    TRY(fetcher_.collect_responses());
    const size_t buffered = buffer_.brokers();
    TRY_ASSIGN(auto records, buffer_.take(limit, positions_));
    if (records.empty() || buffer_.brokers() < buffered) fetcher_.send_fetches();
    last_poll_ = steady_now();
    if (!records.empty()) return records;
    TRY(network_.wait());
  }
}

void Consumer::unread(std::span<const ConsumerRecord> records) {
  for (auto record = records.rbegin(); record != records.rend(); ++record) {
    seek(*record->partition, record->offset.value());
  }
}

Result<void> Consumer::commit(const std::map<TopicPartition, int64_t>& offsets) {
  const std::lock_guard lock(mutex_);
  FetchPositions chosen;
  for (const auto& [partition, offset] : offsets) {
    chosen[partition] = {FetchPosition::Source::kKnown, offset, positions_.at(partition).epoch};
  }
  network_.limit_waits(steady_now() + kCommitTimeout, /*interruptible=*/false);
  return membership_->commit(chosen);
}

}  // namespace barnabas::cli::kafka_tools
