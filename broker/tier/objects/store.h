// The object store as tiered storage uses it. Each call goes through the marker of the owner that
// its key names (storage::OwnedStore), and is counted. Calls block and are thread-safe.

#pragma once

#include <absl/functional/function_ref.h>
#include <absl/status/statusor.h>

#include <array>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/clock.h"
#include "common/mutex.h"
#include "common/uuid.h"
#include "storage/remote/object_store.h"

namespace barnabas::tier {

class Store {
 public:
  enum Call : uint8_t { kPut, kGet, kList, kRemove, kCheck };
  static constexpr std::array kCallNames = {"put", "get", "list", "delete", "check"};
  struct Counts {
    uint64_t calls = 0;
    uint64_t errors = 0;
    uint64_t bytes = 0;
    absl::Status last;  // the result of the last call
    Instant last_at;
  };
  struct Health {
    std::array<Counts, kCallNames.size()> counts;
    Duration longest_running{};  // of the calls that have not returned
  };

  // Runs a call once or more, and returns its last result.
  using Attempts = std::function<absl::Status(absl::FunctionRef<absl::Status()> call)>;

  // Without `attempts`, each call is made once.
  Store(storage::ObjectStore& objects, const Clock& clock, Attempts attempts = nullptr)
      : objects_(objects), clock_(clock), attempts_(std::move(attempts)) {}

  // From now on, reads of an owner other than `own` accept its folders in place of its marker. The
  // marker of a cluster that is gone is not refreshed, so a lifecycle rule may expire it.
  void excuse_markers_except(const std::string& own) EXCLUDES(mutex_);

  // As in storage::OwnedStore.
  absl::Status claim(const Uuid& owner);
  absl::Status check(const Uuid& owner);
  absl::Status refresh(const Uuid& owner);
  absl::Status repair(const Uuid& owner, const std::vector<std::string>& witnesses);
  absl::Status put(const std::string& key, const std::string& bytes);
  // kDataLoss: the object is missing or too short. Other errors say nothing about the object.
  absl::StatusOr<std::string> get(const std::string& key, uint64_t at, size_t size);
  // Calls `each` for every page of the objects under `folder`, which must name an owner.
  absl::Status list(const std::string& folder,
                    absl::FunctionRef<absl::Status(std::vector<storage::ObjectEntry>)> each);
  // Any number of keys of one owner, in their order.
  absl::Status remove(const std::vector<std::string>& keys);
  // The folders directly in `folder`, which must name an owner. Ascending, with whole paths.
  absl::StatusOr<std::vector<std::string>> folders(const std::string& folder);
  // The owners that have a marker or a folder, ascending.
  absl::StatusOr<std::vector<Uuid>> owners();

  std::string url() const { return objects_.url(); }
  Health health() const EXCLUDES(mutex_);

 private:
  absl::Status counted(Call call, size_t bytes, absl::FunctionRef<absl::Status()> run)
      EXCLUDES(mutex_);
  // Returns `status`, or OK if it is about a marker that excuse_markers_except() covers.
  absl::Status excuse_marker(const absl::Status& status, const std::string& key) EXCLUDES(mutex_);

  storage::ObjectStore& objects_;
  const Clock& clock_;
  const Attempts attempts_;
  mutable Mutex mutex_;
  std::optional<std::string> own_ GUARDED_BY(mutex_);  // nullopt: every owner needs its marker
  std::array<Counts, kCallNames.size()> counts_ GUARDED_BY(mutex_);
  std::map<uint64_t, Instant> running_ GUARDED_BY(mutex_);  // oldest first
  uint64_t started_ GUARDED_BY(mutex_) = 0;
};

}  // namespace barnabas::tier
