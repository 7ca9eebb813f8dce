// Publishes the topic defaults in this broker's file to the controllers, and warns about those that
// another value overrides. On the metadata loop.

#pragma once

#include <string>
#include <vector>

#include "broker/config/config.h"
#include "broker/session/session.h"
#include "common/metrics/conditions.h"

namespace barnabas::broker {

class DefaultsPublisher {
 public:
  DefaultsPublisher(const BrokerConfig& config, Session& session, Conditions& conditions)
      : config_(config), session_(session), conditions_(conditions) {}

  // `then` also runs after a failure, which makes another attempt due.
  void publish(Task then);
  // Returns whether the change makes an attempt due.
  bool image_changed(const metadata::Delta& delta);
  bool is_due() const { return is_due_; }

 private:
  const BrokerConfig& config_;
  Session& session_;
  Conditions& conditions_;
  bool is_due_ = false;
  std::vector<std::string> shadowed_;  // the warnings that were logged
};

}  // namespace barnabas::broker
