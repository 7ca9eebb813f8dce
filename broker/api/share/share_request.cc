#include "broker/api/share/share_request.h"

namespace barnabas::api {

void ShareRequest::add_acks(Partition& partition, int64_t first, int64_t last,
                            std::span<const int8_t> types) {
  using share::AckType;
  std::vector<share::Ack>& acks = partition.acks;
  partition.has_acks = true;
  partition.valid = partition.valid && first >= (acks.empty() ? 0 : acks.back().end) &&
                    first <= last && last < share::kMaxOffset &&
                    (types.size() == 1 || types.size() == static_cast<size_t>(last - first + 1));
  const auto highest = static_cast<int8_t>(renews ? AckType::kRenew : AckType::kReject);
  for (const int8_t number : types) {
    partition.valid &= number >= 0 && number <= highest;
    if (!partition.valid || !problem.empty()) return;
    const auto type = static_cast<AckType>(number);
    const int64_t end = types.size() == 1 ? last + 1 : first + 1;
    if (!acks.empty() && acks.back().end == first && acks.back().type == type) {
      acks.back().end = end;
    } else if (++ack_count > kMaxAcks) {
      problem = "a request has at most " + std::to_string(kMaxAcks) + " acknowledged ranges";
    } else {
      acks.push_back({first, end, type});
    }
    first = end;
  }
}

}  // namespace barnabas::api
