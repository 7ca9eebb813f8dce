#include "common/sim/bug_search.h"

#include <absl/strings/str_cat.h>
#include <glog/logging.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <new>

#include "common/invariant.h"
#include "common/sim/probes.h"

namespace barnabas {
namespace {

// In memory that the child shares with its parent.
struct SearchProgress {
  uint64_t seed = 0;
  uint64_t moments = 0;
  bool ended = false;
  char finding[1 << 16] = {};
};

[[noreturn]] void end_search(SearchProgress& progress, const std::string& finding) {
  finding.copy(progress.finding, sizeof progress.finding - 1);
  progress.moments = Planted::moments();
  progress.ended = true;
  ::_exit(0);
}

class EndSearchOnFatal final : public google::LogSink {
 public:
  explicit EndSearchOnFatal(SearchProgress& progress) : progress_(progress) {}

  void send(google::LogSeverity severity, const char* /*full_filename*/, const char* base_filename,
            int line, const struct ::tm* /*time*/, const char* message, size_t length) override {
    if (severity != google::GLOG_FATAL) return;
    end_search(progress_, absl::StrCat(kInvariantFired, base_filename, ":", line, " ",
                                       std::string(message, length)));
  }

 private:
  SearchProgress& progress_;
};

// noexcept: an exception must not return into the child's copy of the test.
[[noreturn]] void search_in_child(const std::string& bug, uint64_t first_seed, uint64_t last_seed,
                                  absl::FunctionRef<std::string(uint64_t)> play,
                                  SearchProgress& progress) noexcept {
  ::setenv(kAbortVariable, "1", /*overwrite=*/1);
  EndSearchOnFatal sink(progress);
  google::AddLogSink(&sink);
  const Planted switched_on(bug);
  std::string finding;
  for (uint64_t seed = first_seed; seed <= last_seed && finding.empty(); ++seed) {
    progress.seed = seed;
    finding = play(seed);
  }
  end_search(progress, finding);
}

}  // namespace

BugSearch search_for_bug(const std::string& bug, uint64_t first_seed, uint64_t last_seed,
                         absl::FunctionRef<std::string(uint64_t)> play) {
  void* const shared = ::mmap(nullptr, sizeof(SearchProgress), PROT_READ | PROT_WRITE,
                              MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  PCHECK(shared != MAP_FAILED);
  SearchProgress& progress = *new (shared) SearchProgress();
  const pid_t child = ::fork();
  PCHECK(child >= 0);
  if (child == 0) search_in_child(bug, first_seed, last_seed, play, progress);

  int status = 0;
  while (::waitpid(child, &status, 0) < 0) PCHECK(errno == EINTR);
  CHECK(progress.ended) << "with \"" << bug << "\", seed " << progress.seed
                        << " ended without a verdict: wait status " << status;
  BugSearch search{progress.finding, progress.seed, progress.moments};
  ::munmap(shared, sizeof(SearchProgress));
  return search;
}

std::string finding_with_bug(const std::string& bug, absl::FunctionRef<std::string()> run) {
  return search_for_bug(bug, 1, 1, [&](uint64_t) { return run(); }).finding;
}

}  // namespace barnabas
