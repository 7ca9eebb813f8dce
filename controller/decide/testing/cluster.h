// A test cluster that consists only of decisions and images. Each decision commits at once, and is
// applied to the image and, in serialized form, to a replica. After each commit both must be equal
// and every invariant must hold.

#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "common/random.h"
#include "controller/decide/rules/decided.h"
#include "controller/decide/testing/invariants.h"
#include "metadata/image.h"
#include "proto/session.pb.h"

namespace barnabas::controller {

class Cluster {
 public:
  explicit Cluster(uint64_t seed = 1);

  const metadata::Image& image() const { return image_; }
  Random& random() { return *random_; }
  Limits limits;

  // The first violation, or empty. Tests check this at their end.
  const std::string& broken() const { return broken_; }

  // For an operator's unclean elections, which are no violation even if the topic forbids them.
  void allow_unclean_elections() { unclean_allowed_ = true; }

  // Call this when no decision is unfinished. If the limits never split a decision, commit()
  // already runs these checks.
  void check_at_rest();

  // Commits the decision, unless it is empty, and returns its index.
  LogIndex commit(const proto::Decision& decision);

  struct Start {
    bool clean = false;
    bool wiped = false;         // comes with a new directory
    bool forgot_epoch = false;  // its directory holds no broker epoch
    std::string rack = {};
    std::string listener = {};  // if set, registers a listener with this name
  };
  proto::Register command(int32_t broker, const Start& how);
  void register_broker(int32_t broker, const Start& how);
  void unfence(int32_t broker);
  void fence(int32_t broker);
  void shut_down(int32_t broker);
  // Finalizes the newest metadata.version.
  void finalize();
  // These two need finalize(). nullopt ends the sickness of the whole broker.
  void set_sickness(int32_t broker, const std::optional<metadata::Sickness>& sickness);
  void demote(int32_t broker, metadata::SicknessCause cause = metadata::SicknessCause::kSlowDisk) {
    set_sickness(broker, metadata::Sickness{.cause = cause, .demoted = true});
  }
  // The leader of the partition proposes this ISR.
  ErrorCode propose(const std::string& topic, int32_t index, const std::vector<BrokerId>& members);
  // The broker's link closes, or another controller becomes active.
  void lose_contact(int32_t broker);
  // Its next heartbeat arrives, and the deferred elections take place.
  void hear(int32_t broker);
  // Registers and unfences the broker.
  void start(int32_t broker, const Start& how);
  void start(int32_t broker) { start(broker, Start{}); }
  // Every replica reports the same log, and the election that waited for it takes place.
  void report_equal_logs(const std::string& topic, int32_t index = 0);

  proto::CreatedTopic create(const std::string& name, std::vector<std::vector<int32_t>> assignment,
                             std::map<std::string, std::string> configs = {});
  void set_config(int type, const std::string& name, const std::string& key,
                  const std::string& value);

  metadata::TopicPartition id(const std::string& topic, int32_t index = 0) const;
  const metadata::PartitionImage& partition(const std::string& topic, int32_t index = 0) const;
  BrokerEpoch epoch(int32_t broker) const;

 private:
  void note(const std::string& broken);

  std::unique_ptr<Random> random_;
  metadata::Image image_;
  metadata::Image replica_;
  std::set<Uuid> topic_ids_;
  std::map<int32_t, Uuid> directories_;
  std::map<int32_t, int64_t> last_epochs_;  // the epoch stored in each broker's directory
  int64_t last_index_ = 0;
  std::string broken_;
  bool unclean_allowed_ = false;
};

std::vector<BrokerId> brokers(std::initializer_list<int32_t> ids);

}  // namespace barnabas::controller
