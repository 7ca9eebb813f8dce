#include "storage/log/segment/txn_index.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "common/bytes.h"

namespace barnabas::storage {
namespace {

constexpr int16_t kTxnIndexVersion = 0;

std::pair<ProducerId, Offset> lookup_key(const AbortedTransaction& aborted) {
  return {aborted.producer, aborted.last};
}

}  // namespace

std::string txn_index_entry(const AbortedTransaction& aborted) {
  ByteWriter out(kTxnIndexEntrySize);
  out.write_int16(kTxnIndexVersion);
  out.write_int64(aborted.producer.value());
  out.write_int64(aborted.first.value());
  out.write_int64(aborted.last.value());
  out.write_int64(aborted.last_stable.value());
  return out.take();
}

absl::StatusOr<std::vector<AbortedTransaction>> parse_txn_index(std::string_view bytes) {
  std::vector<AbortedTransaction> entries;
  entries.reserve(bytes.size() / kTxnIndexEntrySize);
  const auto damaged = [&](const char* what) {
    return absl::DataLossError(absl::StrCat("entry ", entries.size(), " ", what));
  };
  for (ByteReader in(bytes); !in.at_end();) {
    const int16_t version = in.read_int16();
    const AbortedTransaction entry{ProducerId{in.read_int64()}, Offset{in.read_int64()},
                                   Offset{in.read_int64()}, Offset{in.read_int64()}};
    if (!in.ok()) return damaged("is cut off");
    if (version != kTxnIndexVersion) return damaged("has an unknown version");
    if (entry.first < Offset{0} || entry.first >= entry.last ||
        (!entries.empty() && entry.last <= entries.back().last)) {
      return damaged("has offsets that are out of order");
    }
    entries.push_back(entry);
  }
  return entries;
}

AbortedLookup::AbortedLookup(std::vector<AbortedTransaction> aborted)
    : aborted_(std::move(aborted)) {
  std::ranges::sort(aborted_, {}, lookup_key);
}

const AbortedTransaction* AbortedLookup::find(ProducerId producer, Offset offset) const {
  const auto next = std::ranges::lower_bound(aborted_, std::pair(producer, offset), {}, lookup_key);
  const bool inside = next != aborted_.end() && next->producer == producer && next->first <= offset;
  return inside ? &*next : nullptr;
}

}  // namespace barnabas::storage
