#include "broker/tier/objects/records_object.h"

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "broker/tier/objects/envelope.h"
#include "common/probe.h"
#include "common/status.h"

namespace barnabas::tier {
namespace {

constexpr std::string_view kRecordsFormat = "BTO1";

uint64_t position_of(const proto::TierFooter& footer, int block) {
  uint64_t position = 0;
  for (int i = 0; i < block; ++i) position += footer.blocks(i).size();
  return position;
}

absl::StatusOr<std::string> read_checked(Store& store, const std::string& key, uint64_t at,
                                         size_t size, uint32_t crc) {
  ASSIGN_OR_RETURN(std::string bytes, store.get(key, at, size));
  if (crc32c(bytes) == crc) return bytes;
  INJECTED_BUG("tier: a read trusts the store", return bytes);
  return absl::DataLossError(
      absl::StrCat(store.url(), key, " does not match its checksum from byte ", at));
}

}  // namespace

ObjectBuilder::ObjectBuilder(size_t block_bytes, size_t expected_bytes)
    : block_bytes_(block_bytes) {
  bytes_.reserve(expected_bytes);
  entry_.set_max_timestamp(-1);
}

absl::Status ObjectBuilder::add(const kafka::BatchView& batch) {
  const int32_t epoch = batch.leader_epoch().value();
  const bool continues =
      bytes_.empty() || (batch.base_offset() == end() && epoch >= epochs_.back().epoch());
  if (!continues || batch.last_offset_delta() < 0 || !batch.crc_matches()) {
    return absl::DataLossError(
        absl::StrCat("the batch at offset ", batch.base_offset().value(), " is damaged"));
  }
  if (bytes_.empty()) {
    entry_.set_first(batch.base_offset().value());
    entry_.set_first_timestamp(batch.first_timestamp());
  }
  if (epochs_.empty() || epoch > epochs_.back().epoch()) {
    epochs_.emplace_back().set_epoch(epoch);
    epochs_.back().set_start(batch.base_offset().value());
  }
  if (footer_.blocks().empty() || footer_.blocks().rbegin()->size() >= block_bytes_) {
    proto::TierFooter::Block& added = *footer_.add_blocks();
    added.set_first(batch.base_offset().value());
    added.set_max_timestamp(-1);
  }
  proto::TierFooter::Block& block = *footer_.mutable_blocks()->rbegin();
  block.set_end(batch.next_offset().value());
  block.set_size(block.size() + static_cast<uint32_t>(batch.size()));
  block.set_crc(crc32c_extend(block.crc(), batch.bytes()));
  block.set_max_timestamp(std::max(block.max_timestamp(), batch.max_timestamp()));
  entry_.set_end(block.end());
  entry_.set_max_timestamp(std::max(entry_.max_timestamp(), block.max_timestamp()));
  bytes_ += batch.bytes();
  return absl::OkStatus();
}

ObjectBuilder::Built ObjectBuilder::finish(const std::vector<storage::AbortedTransaction>& aborted,
                                           std::string_view producers) && {
  CHECK(!bytes_.empty());
  for (const storage::AbortedTransaction& transaction : aborted) {
    proto::TierFooter::Aborted& listed = *footer_.add_aborted();
    listed.set_producer(transaction.producer.value());
    listed.set_first(transaction.first.value());
    listed.set_marker(transaction.last.value());
  }
  footer_.set_producers_size(static_cast<uint32_t>(producers.size()));
  footer_.set_producers_crc(crc32c(producers));
  const std::string footer = seal(footer_, kRecordsFormat);
  entry_.set_record_bytes(bytes_.size());
  bytes_ += producers;
  bytes_ += footer;
  entry_.set_size(bytes_.size());
  entry_.set_footer_size(static_cast<uint32_t>(footer.size()));
  entry_.set_footer_crc(crc32c(footer));
  return {std::move(bytes_), std::move(entry_), std::move(epochs_)};
}

absl::StatusOr<proto::TierFooter> parse_footer(std::string_view bytes, const std::string& key,
                                               const proto::TierObject& entry) {
  proto::TierFooter footer;
  bool sound = unseal(bytes, kRecordsFormat, footer);
  int64_t end = entry.first();
  if (entry.cut() && !footer.blocks().empty()) end = std::min(end, footer.blocks(0).first());
  for (const proto::TierFooter::Block& block : footer.blocks()) {
    sound &= block.first() == end && block.end() > end && block.size() >= kafka::kBatchHeaderSize;
    end = block.end();
  }
  const uint64_t size =
      position_of(footer, footer.blocks_size()) + footer.producers_size() + bytes.size();
  if (sound && end >= entry.end() && size == entry.size()) return footer;
  return absl::DataLossError(absl::StrCat(key, " has a damaged footer"));
}

absl::StatusOr<proto::TierFooter> read_footer(Store& store, const std::string& key,
                                              const proto::TierObject& entry) {
  ASSIGN_OR_RETURN(const std::string bytes,
                   read_checked(store, key, entry.size() - entry.footer_size(), entry.footer_size(),
                                entry.footer_crc()));
  return parse_footer(bytes, store.url() + key, entry);
}

absl::StatusOr<DescribedObject> describe_object(Store& store, const storage::ObjectEntry& listed) {
  absl::Status damaged = absl::DataLossError(listed.key + " has a damaged footer");
  if (listed.size <= kEnvelopeBytes) return damaged;
  ASSIGN_OR_RETURN(const std::string trailer,
                   store.get(listed.key, listed.size - kEnvelopeBytes, kEnvelopeBytes));
  const uint64_t size = uint64_t{ByteReader(trailer).read_uint32()} + kEnvelopeBytes;
  if (size >= listed.size || listed.size > storage::kMaxObjectBytes) return damaged;
  ASSIGN_OR_RETURN(const std::string bytes, store.get(listed.key, listed.size - size, size));
  DescribedObject out;
  if (!unseal(bytes, kRecordsFormat, out.footer) || out.footer.blocks().empty()) {
    return damaged;
  }
  proto::TierObject& entry = out.entry;
  entry.set_first(out.footer.blocks(0).first());
  entry.set_end(out.footer.blocks().rbegin()->end());
  entry.set_size(listed.size);
  entry.set_footer_size(static_cast<uint32_t>(size));
  entry.set_footer_crc(crc32c(bytes));
  entry.set_record_bytes(position_of(out.footer, out.footer.blocks_size()));
  entry.set_first_timestamp(out.footer.blocks(0).max_timestamp());
  entry.set_max_timestamp(-1);
  for (const proto::TierFooter::Block& block : out.footer.blocks()) {
    entry.set_max_timestamp(std::max(entry.max_timestamp(), block.max_timestamp()));
  }
  RETURN_IF_ERROR(parse_footer(bytes, listed.key, entry).status());
  return out;
}

absl::StatusOr<std::string> read_block(Store& store, const std::string& key,
                                       const proto::TierFooter& footer, int block) {
  return read_checked(store, key, position_of(footer, block), footer.blocks(block).size(),
                      footer.blocks(block).crc());
}

absl::StatusOr<std::string> read_producers(Store& store, const std::string& key,
                                           const proto::TierFooter& footer) {
  return read_checked(store, key, position_of(footer, footer.blocks_size()),
                      footer.producers_size(), footer.producers_crc());
}

}  // namespace barnabas::tier
