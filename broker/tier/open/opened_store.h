// A bucket or a directory, with everything that it needs to run.

#pragma once

#include <absl/status/statusor.h>

#include <atomic>
#include <memory>
#include <string>
#include <vector>

#include "broker/config/tier_settings.h"
#include "common/clock.h"
#include "common/random.h"
#include "storage/remote/object_store.h"

namespace barnabas::web {
class Client;
}

namespace barnabas::tier {

class OpenedStore {
 public:
  // Checks the settings, and sends no request. Without a static key, the credentials come from the
  // sources that this process's environment names. `clock` must outlive the store.
  static absl::StatusOr<std::unique_ptr<OpenedStore>> open(const broker::TierSettings& settings,
                                                           const Clock& clock, Random& random);
  ~OpenedStore();

  storage::ObjectStore& objects() { return *objects_; }
  // About AWS variables that are set and not followed.
  const std::vector<std::string>& warnings() const { return warnings_; }
  // Ends the running and all later requests to a bucket. Thread-safe.
  void cancel() { cancelled_ = true; }

 private:
  OpenedStore();
  absl::Status open_bucket(const broker::TierSettings& settings, const Clock& clock);

  std::atomic<bool> cancelled_{false};
  std::vector<std::string> warnings_;
  std::unique_ptr<web::Client> client_;  // only with a trust store of its own
  std::unique_ptr<web::Client> credentials_client_;
  std::unique_ptr<storage::ObjectStore> objects_;
};

}  // namespace barnabas::tier
