// The session's LeaderChecks. Without a session, the broker asks the controllers and a few other
// brokers whether it still leads (S107). With one, it calls the standbys only in a survey, so that
// they can count it (S106).
//
//   check without partitions --a newer index--> check with the led partitions --> resign those that
//                                                                                 have a successor
//
// On the session's loop only.

#pragma once

#include <functional>
#include <set>
#include <utility>

#include "broker/session/check_links.h"
#include "broker/session/controller_finder.h"
#include "broker/session/metadata_follower.h"
#include "broker/session/registration.h"
#include "broker/session/session_options.h"
#include "common/timer.h"

namespace barnabas::broker {

class LeaderChecks {
 public:
  // `compared` gets each response that says which of the led partitions have a successor.
  LeaderChecks(const SessionOptions& options, Transport& transport, Executor& loop,
               const ControllerFinder& finder, const Registration& registration,
               const MetadataFollower& follower, CheckLinks::Answered compared)
      : options_(options),
        loop_(loop),
        finder_(finder),
        registration_(registration),
        follower_(follower),
        compared_(std::move(compared)),
        links_(transport, options.peers, loop, std::bind_front(&LeaderChecks::answered, this)) {}

  // The session has lost its controller.
  void start();
  void stop();
  void answer_survey();

 private:
  proto::LeaderCheck leader_check() const;
  bool is_needed() const;
  std::set<CheckLinks::Target> controllers_to_ask() const;
  void add_brokers_to_ask(std::set<CheckLinks::Target>& targets) const;
  void ask();
  void answered(const CheckLinks::Target& by, const proto::LeaderCheckAnswer& answer);

  const SessionOptions& options_;
  Executor& loop_;
  const ControllerFinder& finder_;
  const Registration& registration_;
  const MetadataFollower& follower_;
  const CheckLinks::Answered compared_;
  CheckLinks links_;
  Timer timer_{loop_};
  bool is_comparing_ = false;  // the led partitions have been sent since the last round
};

}  // namespace barnabas::broker
