#include "broker/api/replica_wait.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "broker/api/access_of.h"
#include "common/probe.h"

namespace barnabas::api {
namespace {

Task posted_to(Executor& loop, Task then) {
  return [&loop, then = std::move(then)]() mutable { loop.post(std::move(then)); };
}

}  // namespace

void await_current_image(Services& services, Executor& loop, Duration limit, Task then) {
  services.metrics.held_for_metadata.add(1);
  services.session.when_current(std::min(limit, kMaxMetadataWait),
                                posted_to(loop, std::move(then)));
}

bool holds_for_topics(Services& services, Request& request, Responder& responder,
                      std::span<const NamedTopic> topics, Handler handler) {
  if (request.has_awaited_image) return false;
  bool lacks_one = false;
  services.session.with_image([&](const metadata::Image& image) {
    lacks_one = std::ranges::any_of(topics, [&](const NamedTopic& asked) {
      const auto* known =
          asked.id.is_none() ? image.topic_by_name(asked.name) : image.topic(asked.id);
      if (known != nullptr && std::cmp_less(asked.highest_partition, known->partitions.size())) {
        return false;
      }
      // A delay would tell a client without permission whether the topic exists.
      return !asked.id.is_none() ||
             access_of(services, *request.connection, "")
                 .allows(acl::Operation::kDescribe, acl::Resource::kTopic, asked.name);
    });
  });
  if (!lacks_one) return false;
  request.has_awaited_image = true;
  Executor& loop = *request.connection->loop;
  Task resume = responder.pause();
  await_current_image(services, loop, kMaxMetadataWait,
                      [&services, handler, resume = std::move(resume), request = std::move(request),
                       responder = std::move(responder)]() mutable {
                        resume();  // reads nothing before this task ends
                        handler(services, std::move(request), std::move(responder));
                      });
  return true;
}

void ReplicaWait::note(const Services& services, const ReplicaLookup& at, bool is_ahead) {
  using kafka::ErrorCode;
  if (at.error == ErrorCode::kUnknownTopicOrPartition || at.error == ErrorCode::kUnknownTopicId ||
      is_ahead) {
    needs_image_ = !has_awaited_image_;
  } else if (at.leader.leader == services.options.self && !has_awaited_replica_) {
    needs_replica_ |= at.replica == nullptr ? at.error == ErrorCode::kNotLeaderOrFollower
                                            : services.session.is_applying() &&
                                                  at.replica->view().leader_epoch < at.leader.epoch;
  }
}

void ReplicaWait::start(Services& services, const ConnectionFacts& connection, Instant deadline,
                        absl::AnyInvocable<void(ReplicaWait)> then) const {
  CHECK(is_needed());
  Executor& loop = *connection.loop;
  ReplicaWait next;
  next.has_awaited_image_ = has_awaited_image_ || needs_image_;
  next.has_awaited_replica_ = has_awaited_replica_ || !needs_image_;
  Task resume = [next, then = std::move(then)]() mutable { then(next); };
  const Duration left =
      std::clamp<Duration>(deadline - loop.now(), Duration::zero(), kMaxReplicaWait);
  if (needs_image_) return await_current_image(services, loop, left, std::move(resume));
  reached("broker: a request waited for its replica to open");
  services.metrics.held_for_replica.add(1);
  LogIndex index;
  services.session.with_image([&](const metadata::Image& image) { index = image.index(); });
  services.session.when_applied(index, left, posted_to(loop, std::move(resume)));
}

}  // namespace barnabas::api
