// The part of a run that exists only with the schema registry. Writers register schemas through
// random brokers, and delete some for good. Each id is at once looked up at another broker, and
// used in a record of a topic that validates.

#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "tests/simulation/checks/findings.h"
#include "tests/simulation/clients/topic_admin.h"
#include "tests/simulation/schemas/registry_client.h"

namespace barnabas::simulation {

class SchemaWork {
 public:
  static constexpr char kTopic[] = "checked";

  SchemaWork(Cluster& cluster, Findings& findings) : cluster_(cluster), findings_(findings) {}

  void start();
  void slow_down(Duration pause) { pause_ = 10 * pause; }
  // One more schema must be registered and used, and then every broker must have every schema.
  void finish() { is_finishing_ = true; }
  std::string unfinished() const;

  uint64_t acknowledged() const { return names_.size(); }

 private:
  static constexpr int kWriters = 3;

  void write();
  void write_later(bool is_complete);
  void registered(const std::string& subject, const std::string& name, int32_t id, bool is_last);
  void use(int32_t id, bool is_last);
  void remove(const std::string& subject);
  void verify(const std::string& broker);
  std::string any_listener();

  Cluster& cluster_;
  Findings& findings_;
  std::unique_ptr<RegistryClient> client_;  // null without a registry
  std::unique_ptr<TopicAdmin> admin_;
  Duration pause_ = std::chrono::milliseconds(150);
  uint64_t last_name_ = 0;
  std::map<int32_t, std::string> names_;  // of each acknowledged id's schema
  std::set<int32_t> lasting_;             // those that are never deleted
  int writers_ = kWriters;                // that have not finished
  std::set<std::string> unverified_;      // brokers
  bool is_finishing_ = false;
};

}  // namespace barnabas::simulation
