// Fences, unfences and shuts down brokers. Each decision names an incarnation (broker id, broker
// epoch), and is empty if that incarnation is not current or already in the requested state (S12).
//
//   registered (fenced) --ready, caught up--> unfenced --want shutdown--> shutting down
//      |      ^                                  |                              |
//      |      '--------- fence: gone, silent ----'------------------------------'
//      '--gone, silent, not ready in time--> fenced, and out of every ISR

#pragma once

#include <vector>

#include "controller/decide/rules/decided.h"
#include "controller/decide/rules/incarnation.h"
#include "metadata/image.h"
#include "proto/session.pb.h"

namespace barnabas::controller {

// Removes the broker from every ISR, and elects new leaders for the partitions that it led.
proto::Decision decide_fence(const metadata::Image& image, Incarnation who, const Limits& limits);
// Fences several brokers in one decision, so that all join the ELR. Fenced one by one, the last
// could be elected while dead, and the others could lose their eligibility
// (docs/internals/notes/replication.md#the-isr-after-a-restart).
proto::Decision decide_fences(const metadata::Image& image, const std::vector<Incarnation>& gone,
                              const Limits& limits);

// Lets the broker lead again, and elects it in leaderless partitions where the rules allow that.
proto::Decision decide_unfence(const metadata::Image& image, Incarnation who, const Limits& limits);

// The broker keeps serving until its leaderships have moved, and gets no new ones.
proto::Decision decide_controlled_shutdown(const metadata::Image& image, Incarnation who,
                                           const Limits& limits);

// Records which log directories have failed, and whether all others are cordoned. The replicas of a
// failed directory are treated as those of a fenced broker, so they can stay in the ELR (S47).
proto::Decision decide_directory_states(const metadata::Image& image, Incarnation who,
                                        const proto::Heartbeat& heartbeat, const Limits& limits);

// Commits a change of a broker's sickness (metadata/values/sickness.h). A demoted replica hands
// over its leadership, and leaves its ISR if that can spare it. A restored one joins by catching
// up.
proto::Decision decide_sickness(const metadata::Image& image, const proto::BrokerChange& change,
                                const Limits& limits);

}  // namespace barnabas::controller
