#include "broker/health/disk_probe.h"

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

#include "common/status.h"
#include "common/utf8.h"

namespace barnabas::health {
namespace {

// An overwrite needs no free space.
absl::StatusOr<storage::FilePtr> write_probe_file(partition::LogDirStorage& directory) {
  constexpr std::array<std::string_view, 1> kContents = {"0\n"};
  RETURN_IF_ERROR(directory.check_present());
  ASSIGN_OR_RETURN(storage::FilePtr file,
                   directory.disk().open(directory.path() + "/.probe", storage::OpenMode::kCreate));
  RETURN_IF_ERROR(file->write(0, kContents));
  return file;
}

}  // namespace

DiskProbe::DiskProbe(const directories::LogDir& dir, Executor& loop)
    : dir_(dir),
      loop_(loop),
      rounds_(dir.storage().flusher().statistics().sync.snapshot()),
      measured_at_(loop.now() - kProbeIdleEvery) {}

void DiskProbe::tick(Duration pause) {
  if (!dir_.is_online()) return;
  const Instant now = loop_.now();
  const storage::FlushScheduler& flusher = dir_.storage().flusher();
  const Histogram::Snapshot before = std::exchange(rounds_, flusher.statistics().sync.snapshot());
  std::optional<Duration> completed = std::exchange(probe_took_, std::nullopt);
  const bool has_rounds = rounds_.count > before.count;
  if (has_rounds) {
    completed = Duration((rounds_.sum - before.sum) / (rounds_.count - before.count));
    measured_at_ = now;
  }
  // A backlog of many logs waits long, although each of its rounds is quick.
  const Duration flush_wait = std::min(flusher.oldest_wait(now), now - measured_at_);
  window_.sample(completed, std::max(flush_wait, now - probing_since_.value_or(now)), pause);
  const bool is_idle = !has_rounds && flush_wait == Duration::zero() && !probing_since_.has_value();
  if (is_idle && (window_.is_suspect() || now - measured_at_ >= kProbeIdleEvery)) probe();
}

void DiskProbe::probe() {
  probing_since_ = measured_at_ = loop_.now();
  // `synced` is nullopt if the file could not be written. The latency is then unknown.
  auto done = tasks_.on_loop([this](const std::optional<absl::Status>& synced, Duration took) {
    probing_since_.reset();
    if (!synced.has_value()) return window_.clear();
    probe_took_ = took;
    if (partition::is_disk_failure(*synced)) dir_.storage().fail(*synced);
  });
  // Timed on the disk's thread, because this loop may be busy.
  Executor& disk_loop = dir_.seams().disk_loop;
  disk_loop.post(
      [&directory = dir_.storage(), &disk_loop, begun = measured_at_, done = std::move(done)] {
        const absl::StatusOr<storage::FilePtr> file = write_probe_file(directory);
        if (!file.ok()) return done(std::optional<absl::Status>(), Duration::zero());
        directory.disk().sync({.files = {*file}, .directories = {}}, disk_loop,
                              [&disk_loop, begun, done](absl::Status status) {
                                done(std::optional(std::move(status)), disk_loop.now() - begun);
                              });
      });
}

void DiskProbe::add_to(proto::HealthReport& report) const {
  if (!dir_.is_online()) return;
  partition::LogDirStorage& directory = dir_.storage();
  proto::HealthReport::Directory& out = *report.add_directories();
  out.set_id(directory.id().bytes());
  out.set_path(readable_utf8(dir_.path()));
  out.set_full(directory.state().full);
  out.set_free_bytes(static_cast<int64_t>(directory.state().free_bytes.load()));
  if (auto sync = window_.summary()) *out.mutable_sync() = *std::move(sync);
}

}  // namespace barnabas::health
