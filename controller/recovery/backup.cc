#include "controller/recovery/backup.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>

#include <limits>

#include "common/bytes.h"
#include "common/crc32c.h"
#include "common/status.h"
#include "metadata/newer_records.h"

namespace barnabas::controller {
namespace {

constexpr int8_t kBackupVersion = 1;
constexpr size_t kChecksumBytes = 4;

}  // namespace

std::string encode_backup(const std::string& cluster_id, WallTime time, Term term,
                          const metadata::Image& image) {
  ByteWriter out;
  out.write_bytes(kBackupMagic);
  out.write_int8(kBackupVersion);
  out.write_int64(time.time_since_epoch().count());
  out.write_uint16(static_cast<uint16_t>(cluster_id.size()));
  out.write_bytes(cluster_id);
  out.write_bytes(image.serialized(term));
  out.write_uint32(crc32c(out.view()));
  return out.take();
}

absl::StatusOr<proto::Image> parse_image(std::string_view bytes) {
  proto::Image image;
  if (bytes.size() > static_cast<size_t>(std::numeric_limits<int>::max()) ||
      !image.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) {
    return absl::DataLossError("the metadata cannot be parsed");
  }
  RETURN_IF_ERROR(metadata::check_supported(image.records()));
  return image;
}

absl::StatusOr<Backup> decode_backup(std::string_view bytes) {
  if (!bytes.starts_with(kBackupMagic)) {
    return absl::DataLossError("the file was not written by barnabas quorum backup");
  }
  const std::string_view content = bytes.substr(0, bytes.size() - kChecksumBytes);
  if (ByteReader(bytes.substr(content.size())).read_uint32() != crc32c(content)) {
    return absl::DataLossError("the backup is damaged or incomplete: its checksum does not match");
  }
  ByteReader in(content);
  in.read_bytes(kBackupMagic.size());
  if (const int version = in.read_uint8(); version != kBackupVersion) {
    return absl::FailedPreconditionError(
        absl::StrCat("the backup has format ", version, ", which needs a newer release"));
  }
  const WallTime time{std::chrono::milliseconds(in.read_int64())};
  const std::string cluster_id(in.read_bytes(in.read_uint16()));
  if (!in.ok()) return absl::DataLossError("the backup's header is incomplete");
  ASSIGN_OR_RETURN(const proto::Image image, parse_image(in.rest()));
  return Backup{cluster_id, time, Term{image.term()}, metadata::Image::from_proto(image)};
}

Failure BackupPages::read(const std::string& token, const std::string& cluster_id, Term term,
                          const metadata::Image& image, proto::BackupMetadataAnswer& page) {
  const WallTime now = loop_.clock().wall();
  size_t position = 0;
  if (token.empty()) {
    if (bytes_.empty() || index_ != image.index()) {
      bytes_ = encode_backup(cluster_id, now, term, image);
      index_ = image.index();
      name_ = absl::StrCat(index_.value(), ".", now.time_since_epoch().count(), ".");
    }
  } else if (!token.starts_with(name_) ||
             !absl::SimpleAtoi(token.substr(name_.size()), &position) ||
             position >= bytes_.size()) {
    return {ErrorCode::kInvalidRequest,
            "This controller does not have the backup of this page token: the active controller "
            "changed, another backup started, or the token expired. Start the backup again."};
  }
  page.set_data(bytes_.substr(position, page_bytes_));
  position += page.data().size();
  if (position < bytes_.size()) {
    page.set_next_page_token(absl::StrCat(name_, position));
  } else {
    last_completed_ = now;
  }
  timer_.after(kKeptFor, [this] { std::string().swap(bytes_); });
  return {};
}

}  // namespace barnabas::controller
