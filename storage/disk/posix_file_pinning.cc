// PosixFile: sending cached pages without a copy (docs/internals/notes/storage.md#zero-copy).

#include <absl/strings/str_cat.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <cerrno>

#include "common/net/piped_pages.h"
#include "common/status.h"
#include "storage/disk/aligned_bytes.h"
#include "storage/disk/error_policy.h"
#include "storage/disk/mapped_range.h"
#include "storage/disk/posix_file.h"

namespace barnabas::storage {
namespace {

// These splice the pages of the page cache, and overwrite a block without allocating another.
bool overwrites_in_place(int descriptor) {
  struct statfs system{};
  return ::fstatfs(descriptor, &system) == 0 &&
         (system.f_type == EXT4_SUPER_MAGIC || system.f_type == XFS_SUPER_MAGIC);
}

// With data=journal, ext4 buffers a direct write. Linux tells that from version 6.1.
bool lacks_direct_writes(int descriptor) {
  struct statx file{};
  return ::statx(descriptor, "", AT_EMPTY_PATH, STATX_DIOALIGN, &file) == 0 &&
         (file.stx_mask & STATX_DIOALIGN) != 0 && file.stx_dio_offset_align == 0;
}

// Where mincore() is forbidden, pin() has pinned nothing.
bool page_may_be_pinned(int descriptor, uint64_t at) {
  const MappedRange page(descriptor, at, 1);
  return !page.ok() || page.is_cached().value_or(false);
}

}  // namespace

// Without O_NOATIME, mmap() may wait for a hung journal while it locks the whole address space.
bool PosixFile::may_pin() const {
  if (pinning_ == Pinning::kUnknown) {
    const bool possible =
        overwrites_in_place(descriptor_) && !lacks_direct_writes(descriptor_) &&
        ::fcntl(descriptor_, F_SETFL, ::fcntl(descriptor_, F_GETFL) | O_NOATIME) == 0;
    pinning_ = possible ? Pinning::kPossible : Pinning::kImpossible;
  }
  return pinning_ == Pinning::kPossible;
}

Buffer PosixFile::pin(uint64_t at, size_t least, size_t most, PinnedCheck check) const {
  if (most < kLeastPinnedBytes || !may_pin()) return {};
  std::shared_ptr<PipedPages> pages = PipedPages::reserve(at, least, most);
  if (pages == nullptr) return {};
  const MappedRange mapped(descriptor_, at, pages->size());
  if (!mapped.ok() || !mapped.is_cached().value_or(false)) return {};
  // S96: pin first. The pages then stay in the page cache, so the mapping shows the same ones.
  if (!pages->fill_from(descriptor_)) return {};
  const size_t kept = check(mapped.bytes());
  if (kept == 0 || mapped.has_faulted()) return {};
  return PipedPages::share(std::move(pages), kept);
}

// A truncation drops later pages from the page cache, which leaves their bytes alone. But it zeroes
// the rest of the page, or the larger folio, that holds `at`. So that one must leave first.
absl::Status PosixFile::detach_pinned(uint64_t at) {
  if (!may_pin()) return absl::OkStatus();
  // The kernel evicts no pinned page.
  const uint64_t folio = at / ColdScan::kStepBytes * ColdScan::kStepBytes;
  evict_from_page_cache(folio, folio + ColdScan::kStepBytes);
  if (!page_may_be_pinned(descriptor_, at)) return absl::OkStatus();
  bool is_detached = false;
  RETURN_IF_ERROR(rewrite_block_directly(at, is_detached));
  if (is_detached) return absl::OkStatus();
  return absl::ResourceExhaustedError(absl::StrCat(
      "truncate ", path_, " to ", at,
      ": an unread fetch response may refer to the cached page there, and neither an eviction "
      "nor a direct write has removed it from the page cache"));
}

// A direct write removes its folio from the page cache, even a pinned one. The block gets the bytes
// that it has, so a crash at any point changes no batch.
absl::Status PosixFile::rewrite_block_directly(uint64_t at, bool& is_detached) {
  // By descriptor, because the file may have been renamed.
  const Fd direct(
      ::open(absl::StrCat("/proc/self/fd/", descriptor_).c_str(), O_WRONLY | O_DIRECT | O_CLOEXEC));
  if (!direct.ok()) return absl::OkStatus();
  const uint64_t from = at / kBlockBytes * kBlockBytes;
  std::string block(kBlockBytes, '\0');
  ASSIGN_OR_RETURN(const size_t got, read(from, absl::MakeSpan(block)));
  const AlignedBytes bytes(block);
  if (::pwrite(direct.get(), bytes.data(), bytes.size(), static_cast<off_t>(from)) < 0) {
    if (errno == EINVAL || errno == EINTR) return absl::OkStatus();
    return disk_error(DiskCall::kWrite, errno, absl::StrCat("write at ", from, " of ", path_));
  }
  is_detached = !page_may_be_pinned(descriptor_, at);
  // The file's last block has been filled up with zeros.
  return got < kBlockBytes ? truncate(from + got) : absl::OkStatus();
}

}  // namespace barnabas::storage
