#include "broker/partition/testing/replication_checker.h"

#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

namespace barnabas::partition::testing {
namespace {

constexpr std::ptrdiff_t kBatchesMin = 50;

std::string name(BrokerId broker) { return absl::StrCat("b", broker.value()); }

}  // namespace

std::string BatchNumber::text() const { return absl::StrCat(producer, "/", epoch, ":", sequence); }

void ReplicationChecker::fail(std::string what) {
  if (violation_.empty()) violation_ = std::move(what);
}

void ReplicationChecker::starts(BrokerId broker, Offset log_start) {
  shown_[broker] = Shown();
  shown_[broker].log_start = log_start;
}

void ReplicationChecker::may_start_again(BrokerId broker, Offset log_start) {
  if (log_start < shown_[broker].log_start) starts(broker, log_start);
}

void ReplicationChecker::shows(BrokerId broker, const PartitionView& view, LeaderEpoch newest,
                               Read read) {
  Shown& before = shown_[broker];
  if (view.high_watermark < before.high_watermark) {
    return fail(absl::StrCat(name(broker), ": high watermark back from ",
                             before.high_watermark.value(), " to ", view.high_watermark.value()));
  }
  before.high_watermark = view.high_watermark;
  if (view.log_start < before.log_start) {
    return fail(absl::StrCat(name(broker), ": log start back from ", before.log_start.value(),
                             " to ", view.log_start.value()));
  }
  before.log_start = view.log_start;
  if (!view.trouble.empty()) {
    // A failed disk is a fault like any other; every other trouble is a broken invariant.
    if (absl::StrContains(view.trouble, "sync: Input/output error")) return;
    return fail(absl::StrCat(name(broker), " fenced itself: ", view.trouble));
  }
  compare(broker, view, read);
  if (!view.leading) return;
  const BrokerId leader = leaders_.emplace(view.leader_epoch, broker).first->second;
  if (leader != broker) {
    return fail(absl::StrCat("epoch ", view.leader_epoch.value(),
                             " has two leaders: ", leader.value(), " and ", broker.value()));
  }
  // With stale metadata a broker may lead an old epoch, in which it can commit nothing.
  if (view.leader_epoch != before.led && view.leader_epoch == newest) {
    before.led = view.leader_epoch;
    check_complete(broker, view, read);
  }
}

std::vector<std::string> ReplicationChecker::lines(BrokerId broker, Read read, Offset from,
                                                   Offset below) {
  absl::StatusOr<std::vector<std::string>> records = read(from, below);
  if (records.ok()) return *std::move(records);
  fail(absl::StrCat(name(broker), ": ", records.status().ToString()));
  return {};
}

// Whatever two replicas hold below a high watermark must be the same.
void ReplicationChecker::compare(BrokerId broker, const PartitionView& view, Read read) {
  Offset& compared = shown_[broker].compared;
  compared = std::max(compared, view.log_start);
  if (committed_.size() < static_cast<size_t>(compared.value())) {
    committed_.resize(static_cast<size_t>(compared.value()));
  }
  for (const std::string& record : lines(broker, read, compared, view.high_watermark)) {
    const auto offset = static_cast<size_t>(compared.value());
    if (offset == committed_.size()) {
      committed_.push_back(record);
      check_producer_epoch(record);
    } else if (!committed_[offset].has_value()) {
      committed_[offset] = record;
    } else if (*committed_[offset] != record) {
      return fail(absl::StrCat("offset ", offset, " is committed as '", *committed_[offset],
                               "' and is '", record, "' on ", name(broker)));
    }
    compared = compared.next();
  }
  if (compared < view.high_watermark) {
    fail(absl::StrCat(name(broker), " has no record at ", compared.value(),
                      " below its high watermark ", view.high_watermark.value(), ": log [",
                      view.log_start.value(), ", ", view.log_end.value(), "), durable ",
                      view.durable_end.value()));
  }
}

// Once a batch of a producer epoch is in the log, no batch of an earlier epoch may follow (I44).
void ReplicationChecker::check_producer_epoch(const std::string& record) {
  const size_t producer = record.find(' ') + 1;
  const size_t slash = record.find('/', producer);
  const int epoch = std::stoi(record.substr(slash + 1));
  int& newest = producer_epochs_[record.substr(producer, slash - producer)];
  if (epoch < newest) {
    fail(absl::StrCat("'", record, "' is committed behind epoch ", newest, " of its producer"));
  }
  newest = std::max(newest, epoch);
}

void ReplicationChecker::check_complete(BrokerId leader, const PartitionView& view, Read read) {
  const std::vector<std::string> all = lines(leader, read, view.log_start, view.log_end);
  for (const auto& [batch, offset] : acknowledged_) {
    const std::string wanted = absl::StrCat(" ", batch.text());
    if (offset < view.log_start) continue;  // deleted
    const auto at = static_cast<size_t>(distance(view.log_start, offset));
    if (at < all.size() && absl::EndsWith(all[at], wanted)) continue;
    return fail(absl::StrCat(name(leader), " leads epoch ", view.leader_epoch.value(),
                             " without the acknowledged '", wanted, "' at ", offset.value(),
                             ", it has ", at < all.size() ? all[at] : std::string("nothing")));
  }
}

bool ReplicationChecker::acknowledged(const BatchNumber& batch, Offset offset) {
  const Offset known = acknowledged_.emplace(batch, offset).first->second;
  if (known == offset) return true;
  fail(absl::StrCat(batch.text(), " acknowledged at offsets ", known.value(), " and ",
                    offset.value()));
  return false;
}

void ReplicationChecker::out_of_order(const BatchNumber& batch, const std::string& words) {
  fail(absl::StrCat(batch.text(), " refused as out of order: ", words));
}

bool ReplicationChecker::recovered(const metadata::PartitionImage& state) {
  if (state.leader == kNoBroker) {
    fail("no leader after the calm");
    return false;
  }
  if (state.in_sync.size() == state.replicas.size()) return true;
  fail(absl::StrCat("only ", state.in_sync.size(), " in sync after the calm"));
  return false;
}

void ReplicationChecker::judge(BrokerId leader, const PartitionView& view, Read read) {
  check_complete(leader, view, read);
  std::map<std::string, int32_t> last;
  for (const std::string& record : lines(leader, read, view.log_start, view.high_watermark)) {
    const std::string batch = record.substr(record.find(' ') + 1);
    const size_t colon = batch.find(':');
    const std::string producer = batch.substr(0, colon);
    const int32_t sequence = std::stoi(batch.substr(colon + 1));
    // Earlier sequences may have been deleted.
    const int32_t before = view.log_start > Offset{0} ? sequence - 1 : -1;
    int32_t& known = last.emplace(producer, before).first->second;
    if (sequence != known + 1) {
      return fail(absl::StrCat("producer ", producer, ": sequence ", sequence, " follows ", known));
    }
    known = sequence;
  }
}

void ReplicationChecker::got_on(int64_t producer) {
  const auto batches =
      std::count_if(acknowledged_.begin(), acknowledged_.end(),
                    [producer](const auto& entry) { return entry.first.producer == producer; });
  if (batches >= kBatchesMin) return;
  fail(absl::StrCat("producer ", producer, " got only ", batches, " batches through"));
}

}  // namespace barnabas::partition::testing
