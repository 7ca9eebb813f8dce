#include "kafka/extensions/transaction_order.h"

#include "common/bytes.h"

namespace barnabas::kafka {
namespace {

std::string_view transaction_field(const UnknownTags& tags, uint32_t number) {
  for (const UnknownTag& tag : tags.all()) {
    if (tag.tag == number) return tag.bytes;
  }
  return {};
}

}  // namespace

void add_stamp(UnknownTags& tags, TransactionStamp stamp, std::deque<std::string>& storage) {
  if (!stamp.known()) return;
  ByteWriter out;
  out.write_int32(stamp.coordinator_epoch);
  out.write_int64(stamp.sequence);
  tags.add({kTransactionOrderTag, storage.emplace_back(out.take())});
}

TransactionStamp read_stamp(const UnknownTags& tags) {
  ByteReader in(transaction_field(tags, kTransactionOrderTag));
  const TransactionStamp stamp{in.read_int32(), in.read_int64()};
  return in.ok() ? stamp : TransactionStamp{};
}

void add_leader_epochs(UnknownTags& topic, const std::vector<LeaderEpoch>& epochs,
                       std::deque<std::string>& storage) {
  ByteWriter out;
  for (const LeaderEpoch epoch : epochs) out.write_int32(epoch.value());
  topic.add({kTransactionOrderTag, storage.emplace_back(out.take())});
}

LeaderEpoch read_leader_epoch(const UnknownTags& topic, size_t position) {
  const std::string_view bytes = transaction_field(topic, kTransactionOrderTag);
  if (position >= bytes.size() / sizeof(int32_t)) return kNoLeaderEpoch;
  return LeaderEpoch{load_big_endian<int32_t>(bytes.data() + position * sizeof(int32_t))};
}

void add_topic_id(UnknownTags& topic, const Uuid& id) {
  if (!id.is_none()) topic.add({kTransactionTopicIdTag, id.view()});
}

Uuid read_topic_id(const UnknownTags& topic) {
  return Uuid::from_bytes(transaction_field(topic, kTransactionTopicIdTag)).value_or(Uuid());
}

}  // namespace barnabas::kafka
