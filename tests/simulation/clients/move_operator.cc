#include "tests/simulation/clients/move_operator.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <iterator>
#include <numeric>
#include <vector>

#include "metadata/default_layers.h"
#include "metadata/settings/move_settings.h"

namespace barnabas::simulation {
namespace {

// With fewer replicas, a wiped disk would be outside the fault model.
constexpr uint64_t kFewestMovedReplicas = 2;
constexpr uint64_t kMostMovedReplicas = 4;

const metadata::TopicImage& any_topic(const metadata::Image& image, Random& random) {
  const auto& topics = image.topics_by_name();
  const auto place = static_cast<std::ptrdiff_t>(random.below(topics.size()));
  return *image.topic(std::next(topics.begin(), place)->second);
}

int64_t any_throttle(Random& random) {
  return random.chance(40) ? 0 : int64_t{4000} << random.below(7);
}

}  // namespace

proto::AdminRequest setting_request(metadata::ResourceType type, const std::string& name,
                                    const char* key, const std::optional<std::string>& value) {
  proto::AdminRequest request;
  proto::ConfigResource& resource = *request.mutable_alter_configs()->add_resources();
  resource.set_type(static_cast<int32_t>(type));
  resource.set_name(name);
  proto::ConfigChange& change = *resource.add_changes();
  change.set_key(key);
  change.set_value(value.value_or(""));
  if (!value.has_value()) change.set_operation(proto::ConfigChange::DELETE);
  return request;
}

void MoveOperator::start() {
  if (options_.every == Duration(0)) return;
  random_ = cluster_.fork("move operator");
  calls_.emplace(cluster_, cluster_.fork("move calls"), findings_);
  act_later();
}

void MoveOperator::finish() {
  finishing_ = true;
  options_.every = std::chrono::milliseconds(50);
  if (calls_.has_value() && !calls_->busy()) act_later();
}

const metadata::Image* MoveOperator::image() const {
  ControllerProcess* const active = cluster_.active_controller();
  return active == nullptr ? nullptr : &active->controller().committed_image();
}

std::string MoveOperator::unfinished() const {
  if (!calls_.has_value()) return "";
  if (calls_->busy()) return absl::StrCat("moves: ", calls_->describe(), "; ");
  const metadata::Image* const known = image();
  if (known == nullptr || cleanup(*known).has_value()) return "moves: not cleaned up; ";
  for (const auto& [name, id] : known->topics_by_name()) {
    for (const metadata::PartitionImage& partition : known->topic(id)->partitions) {
      if (partition.has_move()) return absl::StrCat("a partition of ", name, " has a move; ");
    }
  }
  for (int id = 1; id <= cluster_.options().brokers; ++id) {
    broker::Broker* const process = cluster_.broker(Cluster::broker_name(id));
    if (process == nullptr) return absl::StrCat("broker ", id, " is down; ");
    for (const auto& replica : process->partitions().all()) {
      const metadata::PartitionImage* const state = known->partition(replica->id());
      if (state == nullptr || state->has_replica(BrokerId(id))) continue;
      return absl::StrCat("broker ", id, " keeps a moved replica of ", replica->topic(), "; ");
    }
  }
  return "";
}

void MoveOperator::act_later() {
  const auto spread = static_cast<uint64_t>(options_.every.count()) * 2;
  cluster_.simulation().after(Duration(static_cast<int64_t>(random_->below(spread) + 1)),
                              [this, turn = ++turn_, alive = std::weak_ptr<char>(alive_)] {
                                if (!alive.expired() && turn == turn_) act();
                              });
}

void MoveOperator::act() {
  const metadata::Image* const known = image();
  if (known == nullptr || known->topics_by_name().empty()) return act_later();
  replace_retired_broker(*known);
  if (!finishing_) return call(random_request(*known));
  std::optional<proto::AdminRequest> request = cleanup(*known);
  if (request.has_value()) return call(*std::move(request));
  act_later();
}

void MoveOperator::call(proto::AdminRequest request) {
  cluster_.note(absl::StrCat("mover: ", request.ShortDebugString()));
  calls_->call(std::move(request), [this](const proto::AdminAnswer& answer, bool) {
    if (answer.plan_balance().moves().empty()) return act_later();
    proto::AdminRequest next;
    next.mutable_alter_reassignments()->set_queue(true);
    next.mutable_alter_reassignments()->set_throttle(any_throttle(*random_));
    *next.mutable_alter_reassignments()->mutable_partitions() = answer.plan_balance().moves();
    call(std::move(next));
  });
}

// The disk says whose it is: the image of a deposed controller can be out of date.
void MoveOperator::replace_retired_broker(const metadata::Image& image) {
  for (int id = 1; id <= cluster_.options().brokers; ++id) {
    const std::string name = Cluster::broker_name(id);
    if (image.broker(BrokerId(id)) != nullptr || cluster_.running(name)) continue;
    std::string identity;
    for (size_t i = 0; i < cluster_.disk_count(name); ++i) {
      const std::string path = Cluster::directory_path(i) + "/meta.properties";
      identity += storage::read_file(cluster_.disk(name, i), path).value_or("");
    }
    for (const auto& [directory, unused] : metadata::configs_of(
             image.all_configs(), metadata::ResourceType::kRetiredBroker, std::to_string(id))) {
      if (identity.find(directory) == std::string::npos) continue;
      cluster_.wipe(name);
      cluster_.start(name);
      break;
    }
  }
}

proto::AdminRequest MoveOperator::random_request(const metadata::Image& image) {
  const bool of_leader = random_->chance(50);
  proto::AdminRequest request;
  switch (random_->below(12)) {
    case 0:
    case 1:
      return random_move(image, /*cancel=*/true);
    case 2:
      request.mutable_plan_balance();
      return request;
    case 3:
      return setting_request(
          metadata::ResourceType::kTopic, any_topic(image, *random_).name,
          of_leader ? metadata::kLeaderThrottledReplicas : metadata::kFollowerThrottledReplicas,
          "*");
    case 4:
      return setting_request(
          metadata::ResourceType::kBroker, "",
          of_leader ? metadata::kLeaderThrottledRate : metadata::kFollowerThrottledRate,
          random_->chance(50) ? std::nullopt : std::optional<std::string>("100000"));
    case 5: {
      // One at a time, so that three brokers remain for new topics.
      if (!options_.decommissions || std::ssize(image.brokers()) < cluster_.options().brokers)
        break;
      proto::DecommissionBrokersRequest& asked = *request.mutable_decommission_brokers();
      asked.add_brokers(static_cast<int32_t>(1 + random_->below(image.brokers().size())));
      asked.set_throttle(any_throttle(*random_));
      for (const auto& [id, broker] : image.brokers()) {
        if (!broker.decommissioning) continue;
        asked.set_brokers(0, id.value());
        asked.set_cancel(random_->chance(30));
      }
      return request;
    }
    default:
      break;
  }
  return random_move(image, /*cancel=*/false);
}

proto::AdminRequest MoveOperator::random_move(const metadata::Image& image, bool cancel) {
  const metadata::TopicImage& topic = any_topic(image, *random_);
  proto::AdminRequest request;
  proto::AlterReassignmentsRequest& alter = *request.mutable_alter_reassignments();
  alter.set_queue(random_->chance(50));
  alter.set_throttle(any_throttle(*random_));
  for (size_t index = 0; index < topic.partitions.size(); ++index) {
    if (!cancel && random_->chance(40)) continue;
    proto::Reassignment& move = *alter.add_partitions();
    move.set_topic(topic.name);
    move.set_partition(static_cast<int32_t>(index));
    move.set_cancel(cancel);
    std::vector<int32_t> brokers(static_cast<size_t>(cluster_.options().brokers));
    std::iota(brokers.begin(), brokers.end(), 1);
    uint64_t left =
        kFewestMovedReplicas + random_->below(kMostMovedReplicas - kFewestMovedReplicas + 1);
    for (; left > 0 && !brokers.empty(); --left) {
      std::swap(brokers[random_->below(brokers.size())], brokers.back());
      move.add_replicas(brokers.back());
      brokers.pop_back();
    }
  }
  return request;
}

std::optional<proto::AdminRequest> MoveOperator::cleanup(const metadata::Image& image) {
  proto::AdminRequest request;
  for (const auto& [id, broker] : image.brokers()) {
    if (!broker.decommissioning) continue;
    request.mutable_decommission_brokers()->add_brokers(id.value());
    request.mutable_decommission_brokers()->set_cancel(true);
    return request;
  }
  for (const char* key : {metadata::kLeaderThrottledRate, metadata::kFollowerThrottledRate}) {
    if (metadata::configs_of(image.all_configs(), metadata::ResourceType::kBroker, "")
            .contains(key)) {
      return setting_request(metadata::ResourceType::kBroker, "", key, std::nullopt);
    }
  }
  for (const auto& [name, id] : image.topics_by_name()) {
    const metadata::PartitionList& partitions = image.topic(id)->partitions;
    for (size_t index = 0; index < partitions.size(); ++index) {
      if (partitions[index].move_throttle == 0) continue;
      request.mutable_alter_reassignments()->set_throttle(0);
      proto::Reassignment& move = *request.mutable_alter_reassignments()->add_partitions();
      move.set_topic(name);
      move.set_partition(static_cast<int32_t>(index));
      for (const BrokerId replica : partitions[index].target) move.add_replicas(replica.value());
    }
  }
  return request.has_alter_reassignments() ? std::optional(request) : std::nullopt;
}

}  // namespace barnabas::simulation
