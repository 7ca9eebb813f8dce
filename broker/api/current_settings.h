// The broker's settings with the values that were set at runtime, for any thread.

#pragma once

#include <memory>
#include <utility>

#include "common/mutex.h"
#include "metadata/settings/broker_settings.h"

namespace barnabas::api {

// Copies share their settings.
class CurrentSettings {
 public:
  // As in `settings->fetch_max_bytes`. A reference to a field lasts until the end of the statement.
  std::shared_ptr<const metadata::BrokerSettings> operator->() const {
    const MutexLock lock(shared_->mutex);
    return shared_->settings;
  }

  void set(metadata::BrokerSettings settings) {
    auto next = std::make_shared<const metadata::BrokerSettings>(std::move(settings));
    const MutexLock lock(shared_->mutex);
    shared_->settings = std::move(next);
  }

 private:
  struct Shared {
    Mutex mutex;
    std::shared_ptr<const metadata::BrokerSettings> settings GUARDED_BY(mutex) =
        std::make_shared<const metadata::BrokerSettings>();
  };
  std::shared_ptr<Shared> shared_ = std::make_shared<Shared>();
};

}  // namespace barnabas::api
