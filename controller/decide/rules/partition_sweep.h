// Applies the rules of partition_change.h to many partitions, up to the limit of one decision.

#pragma once

#include <absl/functional/function_ref.h>

#include <string>

#include "controller/decide/rules/decided.h"
#include "controller/decide/rules/partition_change.h"
#include "metadata/image.h"
#include "metadata/settings/config_keys.h"

namespace barnabas::controller {

class PartitionSweep {
 public:
  // All references must outlive the sweep.
  PartitionSweep(const metadata::Image& image, EligibilityLookup eligibility, size_t max_changes,
                 proto::Decision& decision)
      : image_(image), eligibility_(eligibility), room_(max_changes), decision_(decision) {}

  // Adds the change that the intent asks for, if there is one. Returns false if it does not fit; it
  // is then left to Repair. The partition may be in the trash.
  bool add(const metadata::TopicPartition& id, const PartitionIntent& intent);
  // Likewise without an intent. A change that would break an invariant is left out, so that one
  // partition cannot hold up the failover of the others. That is as safe as one that does not fit.
  bool repair(const metadata::TopicPartition& id);

  PartitionRules rules(const metadata::TopicPartition& id);
  bool complete() const { return complete_; }

 private:
  void load_topic(const Uuid& topic);

  const metadata::Image& image_;
  EligibilityLookup eligibility_;
  size_t room_;
  proto::Decision& decision_;
  // Cached from the previous partition, because a sweep mostly goes topic by topic.
  const metadata::TopicImage* topic_ = nullptr;
  metadata::TopicSettings settings_;
  bool is_trashed_ = false;
  bool complete_ = true;
};

inline BrokerEligibility eligibility_of(const metadata::BrokerImage& broker) {
  return {broker.may_lead(), broker.may_be_in_sync(), broker.avoids_leading(), &broker};
}

// The brokers' eligibility as the image has it, without the changes of a pending decision.
inline auto eligibility_in(const metadata::Image& image) {
  return [&image](BrokerId id) {
    const metadata::BrokerImage* broker = image.broker(id);
    return broker == nullptr ? BrokerEligibility() : eligibility_of(*broker);
  };
}
inline auto may_lead_in(const metadata::Image& image) {
  return [&image](BrokerId id) {
    const metadata::BrokerImage* broker = image.broker(id);
    return broker != nullptr && broker->may_lead();
  };
}

// Completes changes that did not fit in an earlier decision of any active controller (S1):
// partitions with a fenced or stopping broker as leader or in the ISR, leaderless partitions that
// could elect, and partitions with an outdated durability setting. Partitions without a usable
// leader come first, because clients wait for them.
//
//   idle --begin()--> leaders --all seen--> everything --all seen--> idle
//
// One visit to each partition is enough, however many decisions that takes. Any other decision
// either leaves its partitions correct or is marked unfinished, which restarts the repair. A
// partition whose change was refused waits for the next repair.
class Repair {
 public:
  void begin() { at_ = {Pass::kLeaders, {}, 0}; }
  bool is_idle() const { return at_.pass == Pass::kIdle; }
  // Returns the next decision, empty if nothing is left. If it does not commit, call begin() again.
  proto::Decision next(const metadata::Image& image, const Limits& limits);

 private:
  enum class Pass { kIdle, kLeaders, kEverything };
  struct Place {
    Pass pass = Pass::kIdle;
    std::string topic;  // the topic at which to resume, in name order
    size_t partition = 0;
  };

  bool walk(const metadata::Image& image, PartitionSweep& sweep);

  Place at_;
};

// Returns the first decision of a new Repair.
proto::Decision repair(const metadata::Image& image, const Limits& limits);

}  // namespace barnabas::controller
