#include "kafka/extensions/share_status.h"

#include <string_view>

#include "common/bytes.h"

namespace barnabas::kafka {

void add_share_status(UnknownTags& tags, const ShareStatus& status,
                      std::deque<std::string>& storage) {
  if (status == ShareStatus{}) return;
  const auto error = std::string_view(status.dead_letter_error).substr(0, kMaxDeadLetterErrorBytes);
  ByteWriter out;
  out.write_int64(status.waiting);
  out.write_int64(status.pending_dead_letters);
  out.write_uint16(static_cast<uint16_t>(error.size()));
  out.write_bytes(error);
  tags.add({kShareStatusTag, storage.emplace_back(out.take())});
  add_held_key(tags, status.held, storage);
}

ShareStatus read_share_status(const UnknownTags& tags) {
  for (const UnknownTag& tag : tags.all()) {
    if (tag.tag != kShareStatusTag) continue;
    ByteReader in(tag.bytes);
    ShareStatus status;
    status.waiting = in.read_int64();
    status.pending_dead_letters = in.read_int64();
    status.dead_letter_error = in.read_bytes(in.read_uint16());
    status.held = read_held_key(tags);
    if (in.ok()) return status;
  }
  return {};
}

void add_held_key(UnknownTags& tags, const HeldKey& held, std::deque<std::string>& storage) {
  if (held.records == 0) return;
  ByteWriter out;
  out.write_int64(held.offset);
  out.write_int64(held.records);
  tags.add({kHeldKeyTag, storage.emplace_back(out.take())});
}

HeldKey read_held_key(const UnknownTags& tags) {
  for (const UnknownTag& tag : tags.all()) {
    if (tag.tag != kHeldKeyTag) continue;
    ByteReader in(tag.bytes);
    const HeldKey held{.offset = in.read_int64(), .records = in.read_int64()};
    if (in.ok() && held.offset >= 0 && held.records > 0) return held;
  }
  return {};
}

}  // namespace barnabas::kafka
