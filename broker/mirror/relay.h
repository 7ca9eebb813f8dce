// Sends clients' requests to the mirrors' sources, for `barnabas mirror verify`. It has its own
// connections, so it also serves paused and promoted mirrors, and delays no copy.
#pragma once

#include <memory>

#include "broker/api/source_relay.h"
#include "broker/mirror/source/source.h"
#include "common/mutex.h"

namespace barnabas::mirror {

class Relay final : public api::SourceRelay {
 public:
  // Named limits, for each broker.
  static constexpr size_t kMaxOpenCalls = 8;
  static constexpr Duration kIdleAfter = std::chrono::seconds(10);  // its connections then close

  explicit Relay(OpenAccess open) : open_(std::move(open)) {}

  // Calls fail before start() and after stop().
  void start(Executor& loop);
  void stop();

  void send(metadata::MirrorLink link, proto::SourceRelayRequest request, Done done) override;

 private:
  class Sessions;

  const OpenAccess open_;
  Mutex mutex_;
  Executor* loop_ GUARDED_BY(mutex_) = nullptr;
  std::shared_ptr<Sessions> sessions_ GUARDED_BY(mutex_);  // used only on `loop_`
};

}  // namespace barnabas::mirror
