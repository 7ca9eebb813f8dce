#include "raft/store/vote_file.h"

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <algorithm>
#include <array>

#include "common/bytes.h"
#include "common/crc32c.h"
#include "common/status.h"

namespace barnabas::raft {
namespace {

constexpr std::string_view kVoteMagic("BNBVOTE\1", 8);
constexpr size_t kSlotSize = 4096;
constexpr size_t kVoteHeaderSize = 24;
constexpr int8_t kVoteVersion = 1;
constexpr int8_t kVersionWithConfiguration = 2;
constexpr int8_t kVersionWithRemembered = 3;
constexpr uint8_t kAbstaining = 1;
constexpr uint8_t kStarting = 2;  // not written any more
constexpr uint8_t kPrepared = 4;
constexpr uint8_t kFormed = 8;

void put_voter(ByteWriter& out, const VoterId& voter) {
  out.write_int32(voter.id.value());
  out.write_bytes(voter.directory.view());
}

VoterId take_voter(ByteReader& in) {
  const ControllerId id{in.read_int32()};
  const auto directory = Uuid::from_bytes(in.read_bytes(16));
  return {id, directory.ok() ? *directory : Uuid()};
}

void put_configuration(ByteWriter& out, const Configuration& configuration) {
  const std::string voters =
      configuration.voters.empty() ? std::string() : encode_configuration(configuration);
  out.write_int16(static_cast<int16_t>(voters.size()));
  out.write_bytes(voters);
}

absl::StatusOr<Configuration> take_configuration(ByteReader& in) {
  const std::string_view bytes = in.read_bytes(static_cast<uint16_t>(in.read_int16()));
  RETURN_IF_ERROR(in.status());
  return bytes.empty() ? Configuration() : decode_configuration(bytes);
}

int8_t version_of(const VoteRecord& record) {
  if (record.hard.remembered.newest.index.value() > 0) return kVersionWithRemembered;
  return record.configuration.index.value() > 0 ? kVersionWithConfiguration : kVoteVersion;
}

// An abstaining node forgets no voter (S6), so its remembered voters can outgrow a slot. Safety
// needs only their ids: the longest addresses are stored as unknown until the record fits.
absl::StatusOr<std::string> encode_for_slot(VoteRecord record) {
  auto& voters = record.hard.remembered.voters.voters;
  while (true) {
    std::string content = encode_vote_record(record);
    if (content.size() + kVoteHeaderSize <= kSlotSize) return content;
    const auto longest = std::max_element(
        voters.begin(), voters.end(),
        [](const auto& a, const auto& b) { return a.second.host.size() < b.second.host.size(); });
    if (longest == voters.end() || longest->second.host.empty()) {
      return absl::FailedPreconditionError(absl::StrCat(
          "a vote record of ", content.size(), " bytes, with ", voters.size(),
          " remembered voters, does not fit into the vote file. Give this node an empty "
          "directory and add it as a new voter (barnabas quorum replace)"));
    }
    longest->second = Endpoint();
  }
}

struct Slot {
  bool blank = true;
  bool damaged = false;
  uint64_t sequence = 0;
  std::optional<VoteRecord> record;
};

Slot read_slot(std::string_view bytes, uint64_t parity) {
  Slot slot;
  if (std::all_of(bytes.begin(), bytes.end(), [](char byte) { return byte == 0; })) return slot;
  slot.blank = false;
  slot.damaged = true;
  if (bytes.size() < kVoteHeaderSize || bytes.substr(0, kVoteMagic.size()) != kVoteMagic)
    return slot;
  ByteReader in(bytes.substr(kVoteMagic.size()));
  slot.sequence = in.read_uint64();
  const uint32_t length = in.read_uint32();
  const uint32_t crc = in.read_uint32();
  const std::string_view content = in.read_bytes(length);
  if (!in.ok() || slot.sequence % 2 != parity) return slot;
  if (crc32c_extend(crc32c(bytes.substr(8, 12)), content) != crc) return slot;
  absl::StatusOr<VoteRecord> record = decode_vote_record(content);
  if (!record.ok()) return slot;
  slot.damaged = false;
  slot.record = *std::move(record);
  return slot;
}

}  // namespace

std::string encode_vote_record(const VoteRecord& record) {
  ByteWriter out(256);
  const int8_t version = version_of(record);
  out.write_int8(version);
  uint8_t flags = 0;
  if (record.hard.abstaining) flags |= kAbstaining;
  if (record.formation == FormationState::kPrepared) flags |= kPrepared;
  if (record.formation == FormationState::kFormed) flags |= kFormed;
  out.write_uint8(flags);
  out.write_uint64(record.boot);
  put_voter(out, record.self);
  out.write_int32(record.hard.term.value());
  out.write_bool(record.hard.vote.has_value());
  put_voter(out, record.hard.vote.value_or(VoterId()));
  out.write_int64(record.last_round.begin.value());
  out.write_int64(record.last_round.end.value());
  out.write_uint64(record.last_round.digest);
  out.write_int16(static_cast<int16_t>(record.founding.cluster_id.size()));
  out.write_bytes(record.founding.cluster_id);
  out.write_int16(static_cast<int16_t>(record.founding.voters.size()));
  for (const VoterId& voter : record.founding.voters) put_voter(out, voter);
  if (version >= kVersionWithConfiguration) {
    out.write_int64(record.configuration.index.value());
    put_configuration(out, record.configuration.configuration);
  }
  if (version >= kVersionWithRemembered) {
    out.write_int64(record.hard.remembered.newest.index.value());
    out.write_int32(record.hard.remembered.newest.term.value());
    put_configuration(out, record.hard.remembered.voters);
  }
  return out.take();
}

absl::StatusOr<VoteRecord> decode_vote_record(std::string_view content) {
  ByteReader in(content);
  const int8_t version = in.read_int8();
  if (in.ok() && (version < kVoteVersion || version > kVersionWithRemembered)) {
    return absl::FailedPreconditionError(absl::StrCat("vote record of version ", version,
                                                      "; this program knows ", kVoteVersion, " to ",
                                                      kVersionWithRemembered));
  }
  const uint8_t flags = in.read_uint8();
  VoteRecord record;
  record.hard.abstaining = (flags & (kAbstaining | kStarting)) != 0;
  if ((flags & kPrepared) != 0) record.formation = FormationState::kPrepared;
  if ((flags & kFormed) != 0) record.formation = FormationState::kFormed;
  record.boot = in.read_uint64();
  record.self = take_voter(in);
  record.hard.term = Term{in.read_int32()};
  const bool voted = in.read_bool();
  const VoterId vote = take_voter(in);
  if (voted) record.hard.vote = vote;
  record.last_round.begin = LogIndex{in.read_int64()};
  record.last_round.end = LogIndex{in.read_int64()};
  record.last_round.digest = in.read_uint64();
  record.founding.cluster_id = std::string(in.read_bytes(static_cast<uint16_t>(in.read_int16())));
  const int16_t voters = in.read_int16();
  for (int16_t i = 0; i < voters && in.ok(); ++i) record.founding.voters.push_back(take_voter(in));
  if (version >= kVersionWithConfiguration) {
    record.configuration.index = LogIndex{in.read_int64()};
    ASSIGN_OR_RETURN(record.configuration.configuration, take_configuration(in));
  }
  if (version >= kVersionWithRemembered) {
    RememberedVoters& remembered = record.hard.remembered;
    remembered.newest.index = LogIndex{in.read_int64()};
    remembered.newest.term = Term{in.read_int32()};
    ASSIGN_OR_RETURN(remembered.voters, take_configuration(in));
  }
  RETURN_IF_ERROR(in.status());
  return record;
}

VoteFile::VoteFile(storage::Disk& disk, storage::FilePtr file, std::string directory)
    : disk_(disk), file_(std::move(file)), directory_(std::move(directory)) {}

VoteFile::~VoteFile() { *self_ = nullptr; }

absl::StatusOr<std::unique_ptr<VoteFile>> VoteFile::open(storage::Disk& disk,
                                                         const std::string& path, Found& found) {
  ASSIGN_OR_RETURN(storage::FilePtr file, disk.open(path, storage::OpenMode::kCreate));
  std::array<std::string, 2> bytes;
  std::array<Slot, 2> slots;
  for (size_t i = 0; i < 2; ++i) {
    bytes[i].resize(kSlotSize);
    ASSIGN_OR_RETURN(const size_t got,
                     file->read(i * kSlotSize, absl::MakeSpan(bytes[i].data(), kSlotSize)));
    bytes[i].resize(got);
    slots[i] = read_slot(bytes[i], i);
  }
  found = Found{};
  found.slot_damaged = slots[0].damaged || slots[1].damaged;
  if (found.slot_damaged && !slots[0].record.has_value() && !slots[1].record.has_value()) {
    // A torn first write is harmless, because no message depended on it. In that case the other
    // slot is blank or missing.
    if (!slots[0].blank && !slots[1].blank) {
      return absl::DataLossError(absl::StrCat(
          "both slots of the vote file ", path,
          " are damaged: it is not known what this node voted for. Usual cause: a failing device. "
          "This node does not vote; give it an empty directory and add it as a new voter "
          "(barnabas quorum replace)"));
    }
    found.slot_damaged = false;
  }
  auto out = std::unique_ptr<VoteFile>(
      new VoteFile(disk, std::move(file), storage::parent_directory(path)));
  const bool second = slots[1].record.has_value() &&
                      (!slots[0].record.has_value() || slots[1].sequence > slots[0].sequence);
  const Slot& newest = second ? slots[1] : slots[0];
  found.record = newest.record;
  out->sequence_ =
      newest.record.has_value() ? newest.sequence : 1;  // 1: the first write goes to slot 0
  return out;
}

absl::StatusOr<storage::SyncSet> VoteFile::put(const VoteRecord& record, bool over_the_same_slot) {
  ASSIGN_OR_RETURN(const std::string content, encode_for_slot(record));
  sequence_ += over_the_same_slot ? 2 : 1;
  ByteWriter numbers(16);
  numbers.write_uint64(sequence_);
  numbers.write_uint32(static_cast<uint32_t>(content.size()));
  const uint32_t crc = crc32c_extend(crc32c(numbers.view()), content);
  numbers.write_uint32(crc);
  const std::string padding(kSlotSize - kVoteHeaderSize - content.size(), '\0');
  const std::array<std::string_view, 4> pieces{kVoteMagic, numbers.view(), content, padding};
  RETURN_IF_ERROR(file_->write((sequence_ % 2) * kSlotSize, pieces));
  storage::SyncSet set;
  set.files.push_back(file_);
  if (!name_is_durable_) {
    set.directories = {directory_, storage::parent_directory(directory_)};
  }
  return set;
}

absl::Status VoteFile::write_and_wait(const VoteRecord& record) {
  ASSIGN_OR_RETURN(const storage::SyncSet set, put(record, writing_ && !overtaken_));
  RETURN_IF_ERROR(disk_.sync_and_wait(set));
  name_is_durable_ = true;
  overtaken_ = writing_;
  return absl::OkStatus();
}

void VoteFile::write(const VoteRecord& record, Executor& loop, Written done) {
  CHECK(!writing_) << "the other slot may be the only durable one";
  writing_ = true;
  overtaken_ = false;
  absl::StatusOr<storage::SyncSet> set = put(record, false);
  auto finish = [self = self_, done = std::move(done)](absl::Status status) mutable {
    if (*self == nullptr) return;
    (*self)->writing_ = false;
    if (status.ok()) (*self)->name_is_durable_ = true;
    done(std::move(status));
  };
  if (!set.ok()) {
    loop.post([finish = std::move(finish), status = set.status()]() mutable { finish(status); });
    return;
  }
  disk_.sync(*std::move(set), loop, std::move(finish));
}

}  // namespace barnabas::raft
