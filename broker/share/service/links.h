// The requests that share groups make of the cluster from one I/O loop. Each goes to this broker
// directly, or to another one over the inter-broker listener. Nothing is retried here.
//
// Call on loop(). `done` runs there, never synchronously, and not at all after stop().

#pragma once

#include <absl/functional/any_invocable.h>

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "broker/api/services.h"
#include "broker/share/state/coordinator.h"
#include "broker/transaction/service/peer_context.h"

namespace barnabas::share {

class Links : public std::enable_shared_from_this<Links> {
 public:
  using StateDone = absl::AnyInvocable<void(Result)>;
  // The error's name and message; empty: success.
  using ProduceDone = absl::AnyInvocable<void(std::string error)>;
  using EndOffsets = std::map<metadata::TopicPartition, int64_t>;

  // `services` and `coordinator` outlive all calls.
  Links(api::Services& services, Coordinator& coordinator, const transaction::PeerContext& peers,
        Executor& loop, Random& random);
  ~Links();

  Executor& loop() const { return loop_; }
  api::Services& services() const { return services_; }

  void send(Command command, StateDone done);
  // With acks=all, to partition `preferred` modulo the partition count, or the next with a leader.
  void produce(const std::string& topic, int32_t preferred, Buffer batch, ProduceDone done);
  // High watermarks. Partitions whose leader does not respond are left out.
  void end_offsets(const std::vector<metadata::TopicPartition>& partitions,
                   absl::AnyInvocable<void(EndOffsets)> done);
  // Asks another broker to load a share partition that it leads.
  void load(BrokerId leader, Key key);
  // Runs `work` on a thread that may wait for the disk, and then `done`.
  void off_loop(Task work, Task done);
  void stop();

 private:
  struct Channels;

  // Wraps `done` so that it is posted to loop(), and dropped after stop().
  template <class Argument>
  absl::AnyInvocable<void(Argument)> posted(absl::AnyInvocable<void(Argument)> done);

  api::Services& services_;
  Coordinator& coordinator_;
  Executor& loop_;
  std::unique_ptr<Channels> channels_;  // null after stop()
};

}  // namespace barnabas::share
