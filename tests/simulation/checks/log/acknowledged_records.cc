#include "tests/simulation/checks/log/acknowledged_records.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <set>

namespace barnabas::simulation {
namespace {

constexpr char kOnce[] = "I35 every acknowledged record is there once, unchanged, at its offset";
constexpr char kOrder[] = "I43 a producer's records stand in order, once each, without a gap";

bool all_gone(Offset from, Offset to, absl::FunctionRef<bool(Offset)> gone) {
  for (Offset offset = from; offset < to; offset = offset.next()) {
    if (!gone(offset)) return false;
  }
  return true;
}

}  // namespace

void AcknowledgedRecords::sent(const Partition& partition, std::string_view value, int producer,
                               int32_t sequence) {
  entries_[partition].emplace(std::string(value), Entry{producer, sequence});
}

void AcknowledgedRecords::acknowledged(const Partition& partition, std::string_view value,
                                       Offset offset) {
  Entry& entry = entries_.at(partition).find(value)->second;
  entry.acknowledged = true;
  entry.offset = offset;
  Offset& end = ends_[partition];
  end = std::max(end, offset.next());
  ++acknowledged_;
}

bool AcknowledgedRecords::is_acknowledged(const Partition& partition,
                                          std::string_view value) const {
  const auto of_partition = entries_.find(partition);
  if (of_partition == entries_.end()) return false;
  const auto entry = of_partition->second.find(value);
  return entry != of_partition->second.end() && entry->second.acknowledged;
}

Offset AcknowledgedRecords::known_end(const Partition& partition) const {
  const auto found = ends_.find(partition);
  return found == ends_.end() ? Offset(0) : found->second;
}

void AcknowledgedRecords::judge(const Partition& partition, const std::vector<Stored>& content,
                                Findings& findings, absl::FunctionRef<bool(Offset)> gone) const {
  const std::string where = absl::StrCat(partition.first, "-", partition.second);
  const auto ledger = entries_.find(partition);
  std::set<std::string_view> seen;
  std::map<int, int32_t> next;  // of each producer
  std::set<int> producers;
  std::set<int> behind_gap;  // whose next record may be any later one
  if (ledger != entries_.end()) {
    for (const auto& [value, entry] : ledger->second) producers.insert(entry.producer);
  }
  Offset next_offset{0};
  for (const Stored& record : content) {
    if (record.offset > next_offset && all_gone(next_offset, record.offset, gone)) {
      behind_gap = producers;
    }
    next_offset = record.offset.next();
    const std::string at = absl::StrCat(where, " offset ", record.offset.value());
    const auto found = ledger == entries_.end() ? decltype(ledger->second.end())()
                                                : ledger->second.find(record.value);
    if (ledger == entries_.end() || found == ledger->second.end()) {
      return findings.report(kOnce, absl::StrCat(at, " holds what nobody sent there"));
    }
    const Entry& entry = found->second;
    if (!seen.insert(found->first).second) {
      return findings.report(kOrder, absl::StrCat(at, " repeats sequence ", entry.sequence,
                                                  " of producer ", entry.producer));
    }
    int32_t& expected = next[entry.producer];
    if (behind_gap.erase(entry.producer) > 0) expected = std::max(expected, entry.sequence);
    if (entry.sequence != expected) {
      return findings.report(kOrder,
                             absl::StrCat(at, " has sequence ", entry.sequence, " of producer ",
                                          entry.producer, ", expected ", expected));
    }
    ++expected;
    if (entry.offset != kNoOffset && entry.offset != record.offset) {
      return findings.report(
          kOnce, absl::StrCat(at, " holds what was acknowledged at offset ", entry.offset.value()));
    }
  }
  if (ledger == entries_.end()) return;
  for (const auto& [value, entry] : ledger->second) {
    if (gone(entry.offset == kNoOffset ? Offset(0) : entry.offset)) continue;
    if (entry.acknowledged && seen.count(value) == 0) {
      return findings.report(
          kOnce, absl::StrCat(where, " lacks sequence ", entry.sequence, " of producer ",
                              entry.producer, ", acknowledged at offset ", entry.offset.value()));
    }
  }
}

}  // namespace barnabas::simulation
