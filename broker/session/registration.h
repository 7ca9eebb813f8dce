// This incarnation's registration: what it tells a controller on each new link, and what follows
// from the response. Several controllers may be asked at once: only the active one can commit a
// registration, and the same incarnation gets the same epoch. On the session's loop only.
//
//   unregistered --Registered--> has an epoch --the image has the record--> caught up --> ready

#pragma once

#include <absl/status/status.h>

#include <string>
#include <utility>
#include <vector>

#include "broker/session/session_options.h"

namespace barnabas::broker {

class Registration {
 public:
  Registration(const SessionOptions& options, Executor& loop, SessionEvents& events)
      : options_(options), loop_(loop), events_(events) {}

  void set_listeners(std::vector<metadata::ListenerAddress> listeners) {
    listeners_ = std::move(listeners);
  }
  // The first message on a link: Register, or Attach once the broker has an epoch.
  proto::BrokerMessage introduction(const metadata::Image& image) const;

  // An error from one of these three means that the broker must exit (S12).
  // Whether the broker may follow the controller that sent `registered`.
  absl::Status check(const proto::Registered& registered, const Endpoint& from) const;
  absl::Status accept(const proto::Registered& registered, const Endpoint& from);
  absl::Status refused(const proto::Refused& refused);

  BrokerEpoch epoch() const { return epoch_; }
  bool has_epoch() const { return epoch_ != kNoBrokerEpoch; }
  // Whether an image at index `applied` has this registration (S8).
  bool is_within(LogIndex applied) const { return applied >= registered_at_; }
  // The advice for the operator while the controllers' metadata is rolled back (S63), or empty.
  const std::string& rollback_advice() const { return rollback_advice_; }
  bool is_inventory_wanted() const { return inventory_wanted_; }

  // The replicas of an image with this registration are open. Tells the broker the first time.
  void set_caught_up();
  bool is_caught_up() const { return caught_up_; }
  void ask_for_unfencing() { wants_unfencing_ = true; }
  bool wants_unfencing() const { return wants_unfencing_; }
  bool is_ready() const { return wants_unfencing_ && caught_up_; }

 private:
  void set_rolled_back(const std::string& detail);

  const SessionOptions& options_;
  Executor& loop_;
  SessionEvents& events_;
  std::vector<metadata::ListenerAddress> listeners_;
  std::string cluster_id_ = options_.cluster_id;
  BrokerEpoch epoch_ = kNoBrokerEpoch;
  LogIndex registered_at_{0};
  bool inventory_wanted_ = false;
  std::string rollback_advice_;
  bool caught_up_ = false;
  bool wants_unfencing_ = false;
};

}  // namespace barnabas::broker
