#include "tests/simulation/tier/tier_readers.h"

#include <absl/strings/str_cat.h>

#include <utility>
#include <vector>

#include "kafka/records/batch.h"
#include "kafka/records/record.h"
#include "tests/simulation/clients/risky_records.h"

namespace barnabas::simulation {
namespace {

constexpr Duration kVisitStep = std::chrono::milliseconds(100);
constexpr int kStepsPerVisit = 20;
constexpr int32_t kLookupTimeoutMs = 1000;
constexpr Duration kLookupLimit = std::chrono::milliseconds(1500);

kafka::BatchView view_of(const std::string& batch) { return *kafka::BatchView::parse(batch); }

}  // namespace

TierReaders::TierReaders(Cluster& cluster, SimExecutor& loop, const TierLedger& ledger,
                         Findings& findings, IsBehind is_behind, std::function<bool()> is_damaged)
    : cluster_(cluster),
      loop_(loop),
      ledger_(ledger),
      findings_(findings),
      is_behind_(std::move(is_behind)),
      is_damaged_(std::move(is_damaged)),
      random_(cluster.fork("tier readers")) {
  loop_.post([this] { begin_visit(); });
}

const TierLedger::Partition* TierReaders::visited() const {
  const auto found = ledger_.partitions().find(folder_);
  return found == ledger_.partitions().end() ? nullptr : &found->second;
}

void TierReaders::report(const std::string& what) {
  findings_.report("S45 tiered records are served as they were committed",
                   absl::StrCat(visited()->topic, "-", visited()->id.index.value(), ": ", what));
}

void TierReaders::begin_visit() {
  if (finishing_) return;
  std::vector<std::string> folders;
  for (const auto& [folder, known] : ledger_.partitions()) {
    if (!known.state.is_empty()) folders.push_back(folder);
  }
  if (folders.empty()) {
    loop_.after(pause_, [this] { begin_visit(); });
    return;
  }
  folder_ = folders[random_->below(folders.size())];
  const TierLedger::Partition& known = *visited();
  end_ = known.state.end;
  client_ = std::make_unique<Client>(cluster_.network(), loop_,
                                     random_->fork(absl::StrCat("visit ", ++visits_)),
                                     cluster_.bootstrap());
  // After an unclean election, a deposed leader has other records at the tiered offsets.
  if (known.topic == RiskyRecords::kTopic) {
    client_->has_seen(known.topic, known.id.index.value(), known.epoch.value());
  }
  consumer_findings_ = {};
  consumer_ = std::make_unique<Consumer>(
      *client_, known.topic, known.id.topic, known.id.index.value(), consumer_findings_,
      static_cast<Reader&>(*this), ConsumerOptions{.session = random_->chance(50), .end = end_});
  looking_up_ = false;
  go_on(kStepsPerVisit);
}

void TierReaders::go_on(int steps_left) {
  const TierLedger::Partition* const known = visited();
  // Once the tier is deleted, the topic's name may belong to another log.
  if (known != nullptr && consumer_findings_.any()) report(consumer_findings_.text());
  const bool is_done = consumer_->position() >= end_ && !looking_up_;
  if (known == nullptr || steps_left == 0 || is_done) {
    consumer_.reset();
    client_.reset();
    loop_.after(pause_, [this] { begin_visit(); });
    return;
  }
  if (!looking_up_ && !known->state.is_empty()) look_up_timestamp(*known);
  loop_.after(kVisitStep, [this, steps_left] { go_on(steps_left - 1); });
}

void TierReaders::record(const Uuid&, int32_t, const ConsumedRecord& record) {
  const TierLedger::Partition* const known = visited();
  if (known == nullptr || record.offset >= end_ || record.offset < known->state.start) return;
  ++counts_.records;
  const kafka::BatchView batch = view_of(known->batches.lower_bound(record.offset)->second);
  kafka::RecordReader records(batch, batch.payload());
  while (const auto stored = records.next()) {
    if (stored->offset == record.offset && stored->value.value_or("") == record.value &&
        batch.leader_epoch() == record.leader_epoch) {
      return;
    }
  }
  report(absl::StrCat("a consumer got another record at offset ", record.offset.value()));
}

void TierReaders::skipped(const Uuid&, int32_t, Offset position, Offset start) {
  if (visited() == nullptr || start <= visited()->state.start) return;
  report(absl::StrCat("a consumer was sent from ", position.value(), " to ", start.value(),
                      ", but the log starts at ", visited()->state.start.value()));
}

void TierReaders::refused(kafka::ErrorCode error, LeaderEpoch epoch) {
  if (visited() == nullptr || error != kafka::ErrorCode::kCorruptMessage) return;
  // Beyond the fault model: a deposed leader reads objects that were deleted since.
  if (epoch < visited()->epoch) return;
  ++counts_.corrupt;
  if (!is_damaged_()) report("CORRUPT_MESSAGE, although nothing is damaged");
}

void TierReaders::look_up_timestamp(const TierLedger::Partition& known) {
  const int32_t index = known.id.index.value();
  const auto leader = client_->leader(known.topic, index);
  if (!leader.has_value() || is_behind_(leader->leader, known.topic, index)) return;
  const auto records = static_cast<uint64_t>(known.state.end.value() - known.state.start.value());
  const Offset offset = advance(known.state.start, static_cast<int64_t>(random_->below(records)));
  const int64_t timestamp_ms = view_of(known.batches.lower_bound(offset)->second).max_timestamp();
  kafka::ListOffsetsRequest request;
  request.replica_id = -1;
  request.timeout_ms = kLookupTimeoutMs;
  request.topics.emplace_back().name = known.topic;
  auto& partition = request.topics[0].partitions.emplace_back();
  partition.partition_index = index;
  partition.current_leader_epoch = known.epoch.value();
  partition.timestamp = timestamp_ms;
  looking_up_ = true;
  client_->ask<kafka::ListOffsetsResponse>(
      leader->leader, request, kLookupLimit,
      [this, timestamp_ms, visit = visits_, epoch = known.epoch](const auto& response) {
        if (visit != visits_) return;
        looking_up_ = false;
        if (!response.ok() || visited() == nullptr) return;
        const auto& answer = (*response)->topics.at(0).partitions.at(0);
        if (answer.error_code != 0)
          return refused(static_cast<kafka::ErrorCode>(answer.error_code), epoch);
        judge_lookup(timestamp_ms, Offset{answer.offset});
      },
      kafka::ListOffsetsRequest::kMaxVersion);
}

// All records of a simulated batch have the same timestamp.
void TierReaders::judge_lookup(int64_t timestamp_ms, Offset answer) {
  const TierLedger::Partition& known = *visited();
  ++counts_.lookups;
  for (auto next = known.batches.lower_bound(known.state.start);
       next != known.batches.end() && next->first < end_; ++next) {
    const kafka::BatchView batch = view_of(next->second);
    const Offset first = std::max(batch.base_offset(), known.state.start);
    const bool matches = batch.max_timestamp() >= timestamp_ms;
    const bool is_passed_over =
        matches && !batch.control() && (answer == kNoOffset || answer > first);
    const bool is_too_old = !matches && first <= answer && answer <= batch.last_offset();
    if (!is_passed_over && !is_too_old) continue;
    return report(absl::StrCat("timestamp ", timestamp_ms, " was found at offset ", answer.value(),
                               ", but offset ", first.value(), " has ", batch.max_timestamp()));
  }
}

}  // namespace barnabas::simulation
