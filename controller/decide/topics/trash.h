// Moves deleted topics to the trash (metadata/rules/trash.h), undeletes them and purges them.

#pragma once

#include <vector>

#include "common/clock.h"
#include "controller/decide/rules/decided.h"
#include "metadata/image.h"

namespace barnabas::controller {

// Decides which of one decision's deleted topics go to the trash.
class TrashIntake {
 public:
  // Without a `clock`, none does. The same decision undeletes `leaving`.
  TrashIntake(const metadata::Image& image, const Clock* clock, const Limits& limits,
              const metadata::TrashedTopic* leaving = nullptr);

  // Adds the topic's deletion, and the purges that make room for it. Returns the end of its grace
  // period, or 0 if the topic is gone at once.
  int64_t add_deletion(const metadata::TopicImage& topic, proto::Decision& decision);

 private:
  bool has_room_for(size_t partitions) const;

  const metadata::Image& image_;
  const Clock* const clock_;
  const Limits& limits_;
  std::vector<const metadata::TrashedTopic*> earlier_;  // the oldest is last
  size_t earlier_partitions_ = 0;
  size_t admitted_ = 0;
  size_t admitted_partitions_ = 0;
};

void add_purge(const metadata::Image& image, const metadata::TrashedTopic& trashed,
               proto::Decision& decision);

// `forbidden`: the result of check_deletion_enabled().
Decided<proto::DeleteTopicsAnswer> decide_purge_topics(const metadata::Image& image,
                                                       const proto::PurgeTopicsRequest& command,
                                                       const Failure& forbidden);

// `limits` and `clock` apply to the deletion of a topic that is replaced.
DecidedOrRefused<proto::UndeleteTopicAnswer> decide_undelete_topic(
    const metadata::Image& image, const proto::UndeleteTopicRequest& command, const Limits& limits,
    const Clock* clock);

}  // namespace barnabas::controller
