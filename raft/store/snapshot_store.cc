#include "raft/store/snapshot_store.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_format.h>

#include <algorithm>
#include <array>

#include "common/bytes.h"
#include "common/crc32c.h"
#include "common/status.h"

namespace barnabas::raft {
namespace {

constexpr std::string_view kMagic("BNBSNAP\1", 8);
constexpr std::string_view kMagicWithConfiguration("BNBSNAP\2", 8);
constexpr size_t kHeaderSize = 36;  // without a configuration
constexpr size_t kLargestHeader = size_t{64} << 10;
constexpr char kSnapshotSuffix[] = ".snapshot";
constexpr char kPartSuffix[] = ".part";
constexpr char kUnsavedSuffix[] = ".tmp";
constexpr char kDamagedSuffix[] = ".damaged";
constexpr size_t kKept = 2;
// A snapshot counts as being fetched for this long after its last read.
constexpr Duration kStillReads = std::chrono::seconds(10);

absl::StatusOr<std::string> read_at(const storage::File& file, uint64_t at, size_t size) {
  std::string bytes(size, '\0');
  ASSIGN_OR_RETURN(const size_t got, file.read(at, absl::MakeSpan(bytes.data(), size)));
  bytes.resize(got);
  return bytes;
}

bool is_founding(const SnapshotOffer& offer) { return offer.configuration.index.value() == 0; }

std::string header_of(const SnapshotOffer& offer) {
  ByteWriter out(kHeaderSize);
  out.write_bytes(is_founding(offer) ? kMagic : kMagicWithConfiguration);
  out.write_int64(offer.last.index.value());
  out.write_int32(offer.last.term.value());
  out.write_uint64(offer.size);
  out.write_uint32(offer.checksum);
  if (!is_founding(offer)) {
    const std::string configuration = encode_configuration(offer.configuration.configuration);
    out.write_int64(offer.configuration.index.value());
    out.write_uint32(static_cast<uint32_t>(configuration.size()));
    out.write_bytes(configuration);
  }
  const uint32_t crc = crc32c(out.view());
  out.write_uint32(crc);
  return out.take();
}

absl::StatusOr<SnapshotOffer> parse_header(std::string_view bytes) {
  ByteReader in(bytes);
  const std::string_view magic = in.read_bytes(kMagic.size());
  SnapshotOffer offer;
  offer.last.index = LogIndex{in.read_int64()};
  offer.last.term = Term{in.read_int32()};
  offer.size = in.read_uint64();
  offer.checksum = in.read_uint32();
  std::string_view configuration;
  if (magic == kMagicWithConfiguration) {
    offer.configuration.index = LogIndex{in.read_int64()};
    configuration = in.read_bytes(in.read_uint32());
  }
  const size_t covered = bytes.size() - in.remaining();
  const uint32_t crc = in.read_uint32();
  const bool known = magic == kMagic || magic == kMagicWithConfiguration;
  if (!in.ok() || !known || crc != crc32c(bytes.substr(0, covered))) {
    return absl::DataLossError("its header is damaged");
  }
  if (!configuration.empty()) {
    ASSIGN_OR_RETURN(offer.configuration.configuration, decode_configuration(configuration));
  }
  return offer;
}

std::string snapshot_path(const std::string& directory, const EntryId& last) {
  return absl::StrCat(directory,
                      absl::StrFormat("/%020d-%010d", last.index.value(), last.term.value()),
                      kSnapshotSuffix);
}

}  // namespace

absl::StatusOr<std::pair<EntryId, std::string>> read_snapshot_file(storage::Disk& disk,
                                                                   const std::string& path) {
  ASSIGN_OR_RETURN(std::string bytes, storage::read_file(disk, path));
  ASSIGN_OR_RETURN(const SnapshotOffer offer, parse_header(bytes));
  bytes.erase(0, header_of(offer).size());
  if (bytes.size() != offer.size || crc32c(bytes) != offer.checksum) {
    return absl::DataLossError("its checksum does not match");
  }
  return std::pair(offer.last, std::move(bytes));
}

absl::Status write_snapshot_file(storage::Disk& disk, const std::string& directory,
                                 const EntryId& last, std::string_view content) {
  const std::string header = header_of({last, content.size(), crc32c(content), {}});
  return storage::replace_file(disk, snapshot_path(directory, last), header + std::string(content));
}

SnapshotStore::SnapshotStore(storage::Disk& disk, Executor& loop, std::string directory)
    : disk_(disk), loop_(loop), directory_(std::move(directory)) {}

SnapshotStore::~SnapshotStore() { *self_ = nullptr; }

std::string SnapshotStore::path(const EntryId& last) const {
  return snapshot_path(directory_, last);
}

absl::StatusOr<std::unique_ptr<SnapshotStore>> SnapshotStore::open(storage::Disk& disk,
                                                                   Executor& loop,
                                                                   std::string directory) {
  auto store = std::unique_ptr<SnapshotStore>(new SnapshotStore(disk, loop, std::move(directory)));
  if (!disk.exists(store->directory_)) {
    RETURN_IF_ERROR(disk.make_directories(store->directory_));
    storage::SyncSet name;
    name.directories = {storage::parent_directory(store->directory_)};
    RETURN_IF_ERROR(disk.sync_and_wait(name));
  }
  ASSIGN_OR_RETURN(const std::vector<std::string> names, disk.list(store->directory_));
  for (const std::string& name : names) {
    if (name.ends_with(kSnapshotSuffix)) RETURN_IF_ERROR(store->adopt(name));
    // An interrupted save is never resumed, and its file may be what fills the disk.
    if (name.ends_with(kUnsavedSuffix)) {
      RETURN_IF_ERROR(disk.unlink(absl::StrCat(store->directory_, "/", name)));
    }
  }
  // A partly received snapshot that is older than the newest local one is also useless.
  const auto parts = std::find_if(names.begin(), names.end(), [&](const std::string& name) {
    return name.ends_with(kPartSuffix) && store->latest().has_value() &&
           absl::StrCat(store->directory_, "/", name) < store->path(store->latest()->last);
  });
  if (parts != names.end()) RETURN_IF_ERROR(store->drop_parts(""));
  return store;
}

// Registers a complete file with a valid header. Any other is renamed to .damaged, never offered.
absl::Status SnapshotStore::adopt(const std::string& name) {
  const std::string where = absl::StrCat(directory_, "/", name);
  ASSIGN_OR_RETURN(const storage::FilePtr file, disk_.open(where, storage::OpenMode::kRead));
  ASSIGN_OR_RETURN(const std::string header, read_at(*file, 0, kLargestHeader));
  const absl::StatusOr<SnapshotOffer> offer = parse_header(header);
  if (offer.ok() && file->size() == header_of(*offer).size() + offer->size &&
      path(offer->last) == where) {
    offers_[offer->last] = *offer;
    return absl::OkStatus();
  }
  return disk_.rename(where, absl::StrCat(where, kDamagedSuffix));
}

std::optional<SnapshotOffer> SnapshotStore::latest() const {
  if (offers_.empty()) return std::nullopt;
  return offers_.rbegin()->second;
}

absl::Status SnapshotStore::put_aside(const EntryId& last) {
  offers_.erase(last);
  return disk_.rename(path(last), absl::StrCat(path(last), kDamagedSuffix));
}

absl::StatusOr<std::string> SnapshotStore::load(const EntryId& last) {
  const auto found = offers_.find(last);
  if (found == offers_.end()) return absl::NotFoundError("no such snapshot");
  ASSIGN_OR_RETURN(std::string content, read(last, 0, found->second.size));
  if (content.size() != found->second.size || crc32c(content) != found->second.checksum) {
    RETURN_IF_ERROR(put_aside(last));
    return absl::DataLossError(
        absl::StrCat("the snapshot ", path(last), " is damaged: its checksum does not match. ",
                     "Usual cause: a failing device. It was renamed to end in ", kDamagedSuffix));
  }
  return content;
}

absl::StatusOr<std::string> SnapshotStore::read(const EntryId& last, uint64_t position,
                                                size_t at_most) {
  const auto found = offers_.find(last);
  if (found == offers_.end()) return absl::NotFoundError("no such snapshot");
  read_at_[last] = loop_.now();
  if (position >= found->second.size) return std::string();
  ASSIGN_OR_RETURN(const storage::FilePtr file, disk_.open(path(last), storage::OpenMode::kRead));
  return read_at(*file, header_of(found->second).size() + position,
                 std::min<uint64_t>(at_most, found->second.size - position));
}

void SnapshotStore::save(const EntryId& last, std::string_view content, Saved done,
                         const ConfigurationAt& configuration) {
  const SnapshotOffer offer{last, content.size(), crc32c(content), configuration};
  const std::string aside = path(last) + kUnsavedSuffix;
  absl::StatusOr<storage::FilePtr> file = disk_.open(aside, storage::OpenMode::kCreate);
  absl::Status status = file.status();
  if (status.ok()) status = (*file)->truncate(0);
  if (status.ok()) {
    const std::string header = header_of(offer);
    const std::array<std::string_view, 2> pieces{header, content};
    status = (*file)->write(0, pieces);
  }
  if (!status.ok()) {
    disk_.unlink(aside).IgnoreError();  // frees the space in case the disk is full
    loop_.post([done = std::move(done), status]() mutable { done(status); });
    return;
  }
  publish(*file, aside, offer, std::move(done));
}

// Syncs the file, renames it, then syncs the directory. Only then is the snapshot offered.
void SnapshotStore::publish(storage::FilePtr file, const std::string& from,
                            const SnapshotOffer& offer, Saved done) {
  storage::SyncSet bytes;
  bytes.files.push_back(std::move(file));
  disk_.sync(std::move(bytes), loop_,
             [self = self_, from, offer, done = std::move(done)](absl::Status status) mutable {
               SnapshotStore* store = *self;
               if (store == nullptr) return;
               if (status.ok()) status = store->disk_.rename(from, store->path(offer.last));
               if (!status.ok()) return done(status);
               storage::SyncSet name;
               name.directories.push_back(store->directory_);
               store->disk_.sync(
                   std::move(name), store->loop_,
                   [self, offer, done = std::move(done)](absl::Status status) mutable {
                     SnapshotStore* store = *self;
                     if (store == nullptr) return;
                     if (!status.ok()) return done(status);
                     store->offers_[offer.last] = offer;
                     status = store->prune();
                     if (!status.ok()) return done(status);
                     done(offer);
                   });
             });
}

absl::Status SnapshotStore::prune() {
  std::erase_if(read_at_, [this](const auto& read) {
    return loop_.now() - read.second > kStillReads || offers_.count(read.first) == 0;
  });
  auto oldest = offers_.begin();
  for (size_t left = offers_.size(); left > kKept; --left) {
    if (read_at_.count(oldest->first) != 0) {
      ++oldest;
      continue;
    }
    RETURN_IF_ERROR(disk_.unlink(path(oldest->first)));
    oldest = offers_.erase(oldest);
  }
  return absl::OkStatus();
}

absl::Status SnapshotStore::drop_parts(const std::string& but) {
  ASSIGN_OR_RETURN(const std::vector<std::string> names, disk_.list(directory_));
  for (const std::string& name : names) {
    const std::string part = absl::StrCat(directory_, "/", name);
    if (name.ends_with(kPartSuffix) && part != but) RETURN_IF_ERROR(disk_.unlink(part));
  }
  return absl::OkStatus();
}

absl::StatusOr<uint64_t> SnapshotStore::begin(const SnapshotOffer& offer) {
  if (arriving_.has_value() && arriving_->last == offer.last &&
      arriving_->checksum == offer.checksum) {
    return arrived_;
  }
  const std::string part = path(offer.last) + kPartSuffix;
  RETURN_IF_ERROR(drop_parts(part));
  ASSIGN_OR_RETURN(arriving_file_, disk_.open(part, storage::OpenMode::kCreate));
  arriving_ = offer;
  const std::string header = header_of(offer);
  ASSIGN_OR_RETURN(const std::string present, read_at(*arriving_file_, 0, header.size()));
  if (present == header) {
    arrived_ = std::min<uint64_t>(arriving_file_->size() - header.size(), offer.size);
    return arrived_;
  }
  arrived_ = 0;
  RETURN_IF_ERROR(arriving_file_->truncate(0));
  const std::array<std::string_view, 1> pieces{header};
  RETURN_IF_ERROR(arriving_file_->write(0, pieces));
  return arrived_;
}

absl::Status SnapshotStore::add(uint64_t position, std::string_view bytes) {
  if (!arriving_.has_value() || position != arrived_ || bytes.size() > arriving_->size - arrived_) {
    return absl::OutOfRangeError("an unexpected snapshot chunk");
  }
  const std::array<std::string_view, 1> pieces{bytes};
  RETURN_IF_ERROR(arriving_file_->write(header_of(*arriving_).size() + position, pieces));
  arrived_ += bytes.size();
  return absl::OkStatus();
}

void SnapshotStore::finish(Saved done) {
  const SnapshotOffer offer = *arriving_;
  absl::StatusOr<std::string> content =
      read_at(*arriving_file_, header_of(offer).size(), offer.size);
  const bool sound =
      content.ok() && content->size() == offer.size && crc32c(*content) == offer.checksum;
  storage::FilePtr file = std::move(arriving_file_);
  arriving_.reset();
  arrived_ = 0;
  const std::string part = path(offer.last) + kPartSuffix;
  if (sound) {
    publish(std::move(file), part, offer, std::move(done));
    return;
  }
  absl::Status status = content.ok() ? disk_.unlink(part) : content.status();
  if (status.ok()) status = absl::DataLossError("a snapshot arrived damaged; it is fetched again");
  loop_.post([done = std::move(done), status]() mutable { done(status); });
}

}  // namespace barnabas::raft
