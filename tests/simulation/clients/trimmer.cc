#include "tests/simulation/clients/trimmer.h"

#include <utility>

namespace barnabas::simulation {
namespace {

constexpr Duration kTrimLimit = std::chrono::milliseconds(2500);
constexpr int32_t kTrimTimeoutMs = 2000;

}  // namespace

Trimmer::Trimmer(Client& client, std::string topic, TrimOptions options, DeletedRecords& check)
    : client_(client), topic_(std::move(topic)), options_(options), check_(check) {}

void Trimmer::start(Settled settled, Listener listener) {
  listener_ = std::move(listener);
  settled_ = std::move(settled);
  client_.follow(topic_);
  later();
}

void Trimmer::later() {
  const auto spread = static_cast<uint64_t>(options_.every.count()) * 2;
  client_.loop().after(Duration(static_cast<int64_t>(client_.random().below(spread) + 1)),
                       [this, alive = std::weak_ptr<char>(alive_)] {
                         if (!alive.expired() && !finishing_) trim();
                       });
}

void Trimmer::trim() {
  const auto index =
      static_cast<int32_t>(client_.random().below(static_cast<uint64_t>(options_.partitions)));
  const Offset settled = settled_(index);
  const auto leader = client_.leader(topic_, index);
  if (settled == Offset(0) || !leader.has_value()) {
    client_.refresh();
    return later();
  }
  Offset to(1 +
            static_cast<int64_t>(client_.random().below(static_cast<uint64_t>(settled.value()))));
  if (options_.everything_percent > 0 && client_.random().chance(options_.everything_percent)) {
    to = settled;
  }
  kafka::DeleteRecordsRequest request;
  request.timeout_ms = kTrimTimeoutMs;
  auto& topic = request.topics.emplace_back();
  topic.name = topic_;
  auto& partition = topic.partitions.emplace_back();
  partition.partition_index = index;
  partition.offset = to.value();
  check_.asking({topic_, index}, to);
  if (listener_ != nullptr) listener_(index, to, false);
  waiting_ = true;
  client_.ask<kafka::DeleteRecordsResponse>(
      leader->leader, request, kTrimLimit,
      [this, index, to, alive = std::weak_ptr<char>(alive_)](
          absl::StatusOr<const kafka::DeleteRecordsResponse*> response) {
        if (alive.expired()) return;
        waiting_ = false;
        if (listener_ != nullptr && response.ok()) listener_(index, to, true);
        const bool whole = response.ok() && (*response)->topics.size() == 1 &&
                           (*response)->topics[0].partitions.size() == 1;
        const auto* const of = whole ? &(*response)->topics[0].partitions[0] : nullptr;
        if (of == nullptr || of->error_code != 0) {
          client_.refresh();
        } else {
          check_.answered({topic_, index}, to, Offset(of->low_watermark));
        }
        later();
      });
}

}  // namespace barnabas::simulation
