#include "storage/disk/mapped_range.h"

#include <absl/container/inlined_vector.h>
#include <glog/logging.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <mutex>

namespace barnabas::storage {
namespace {

// By default, the kernel maps so many cached bytes at one fault.
constexpr size_t kFaultAroundBytes = size_t{64} << 10;

constinit thread_local std::atomic<MappedRange*> this_threads_range = nullptr;
struct sigaction earlier_bus_action;  // written once, before the first mapping

size_t mapped_page_bytes() { return static_cast<size_t>(::sysconf(_SC_PAGESIZE)); }

// cachestat() visits folios, where mincore() looks up each page. nullopt: before Linux 6.5, or
// forbidden.
std::optional<uint64_t> count_cached_pages(int file, uint64_t at, size_t size) {
  constexpr long kCachestat = 451;  // on every architecture
  const std::array<uint64_t, 2> range = {at, size};
  std::array<uint64_t, 5> counts{};  // cached, dirty, in writeback, evicted, recently evicted
  if (::syscall(kCachestat, file, range.data(), counts.data(), 0) != 0) return std::nullopt;
  return counts[0];
}

}  // namespace

MappedRange::MappedRange(int file, uint64_t at, size_t size)
    : file_(file), at_(at), skipped_(at % mapped_page_bytes()), length_(skipped_ + size) {
  static std::once_flag installed;
  std::call_once(installed, [] {
    struct sigaction action{};
    action.sa_sigaction = on_bus_error;
    action.sa_flags = SA_SIGINFO;
    PCHECK(::sigaction(SIGBUS, &action, &earlier_bus_action) == 0);
  });
  CHECK(this_threads_range == nullptr);
  void* const pages =
      ::mmap(nullptr, length_, PROT_READ, MAP_SHARED, file, static_cast<off_t>(at - skipped_));
  if (pages == MAP_FAILED) return;
  pages_ = static_cast<char*>(pages);
  this_threads_range = this;
}

MappedRange::~MappedRange() {
  this_threads_range = nullptr;
  if (ok()) ::munmap(pages_, length_);
}

std::optional<bool> MappedRange::is_cached() const {
  const size_t pages = (length_ - 1) / mapped_page_bytes() + 1;
  const std::optional<uint64_t> counted =
      pages > 1 ? count_cached_pages(file_, at_ - skipped_, length_) : std::nullopt;
  if (counted.value_or(pages) < pages) return false;
  // The count includes pages that are still being read ahead. The last of them arrives last.
  absl::InlinedVector<unsigned char, 512> cached(counted.has_value() ? 1 : pages);
  const size_t from = (pages - cached.size()) * mapped_page_bytes();
  if (::mincore(pages_ + from, length_ - from, cached.data()) != 0) return std::nullopt;
  return std::ranges::all_of(cached, [](unsigned char page) { return (page & 1) != 0; });
}

std::string_view MappedRange::bytes() const {
  for (size_t at = 0; at < length_; at += kFaultAroundBytes) {
    (void)*static_cast<const volatile char*>(pages_ + at);
  }
  return {pages_ + skipped_, length_ - skipped_};
}

void MappedRange::on_bus_error(int number, siginfo_t* info, void* /*context*/) {
  const int error = errno;
  MappedRange* const range = this_threads_range;
  const char* const address = static_cast<const char*>(info->si_addr);
  const bool is_fault = info->si_code > 0;  // not sent by kill()
  if (is_fault && range != nullptr && address >= range->pages_ &&
      address < range->pages_ + range->length_ &&
      ::mmap(range->pages_, range->length_, PROT_READ, MAP_FIXED | MAP_PRIVATE | MAP_ANONYMOUS, -1,
             0) != MAP_FAILED) {
    range->faulted_ = true;
  } else {
    // A fault repeats when this handler returns, and then has its usual effect.
    ::sigaction(number, &earlier_bus_action, nullptr);
    if (!is_fault) (void)::raise(number);
  }
  errno = error;
}

}  // namespace barnabas::storage
