#include "tests/simulation/streams/task_runner.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "kafka/messages/find_coordinator.h"

namespace barnabas::simulation {
namespace {

constexpr char kStreamsGroup[] = "counter";
constexpr int16_t kStreamsVersion = 1;
constexpr Duration kStreamsRequestLimit = std::chrono::seconds(1);
constexpr Duration kStreamsRetry = std::chrono::milliseconds(100);
// With a margin for the coordinator's clock.
constexpr Duration kTaskLease = std::chrono::milliseconds(TaskRunner::kTimeoutMs) * 3 / 4;

kafka::StreamsGroupHeartbeatRequest::Topology counting_topology(int16_t replicas) {
  kafka::StreamsGroupHeartbeatRequest::Topology topology;
  auto& parts = topology.subtopologies;
  parts.resize(2);
  parts[0].subtopology_id = "0";
  parts[0].source_topics = {TaskRunner::kSource};
  parts[0].repartition_sink_topics = {TaskRunner::kRepartition};
  parts[1].subtopology_id = "1";
  auto& repartition = parts[1].repartition_source_topics.emplace_back();
  auto& changelog = parts[1].state_changelog_topics.emplace_back();
  repartition.name = TaskRunner::kRepartition;
  changelog.name = TaskRunner::kChangelog;
  repartition.replication_factor = changelog.replication_factor = replicas;
  return topology;
}

}  // namespace

TaskRunner::TaskRunner(std::unique_ptr<Client> client, Options options, ExclusiveOwners& owners,
                       Simulation& simulation)
    : client_(std::move(client)),
      options_(std::move(options)),
      owners_(owners),
      simulation_(simulation) {
  later(kStreamsRetry, &TaskRunner::find_coordinator);
}

TaskRunner::~TaskRunner() { owners_.forget(options_.id); }

void TaskRunner::later(Duration delay, void (TaskRunner::*step)()) {
  client_->loop().after(delay, [this, step, alive = std::weak_ptr(alive_)] {
    if (!alive.expired()) (this->*step)();
  });
}

void TaskRunner::retry(std::string why) {
  trouble_ = std::move(why);
  must_report_ = true;
  client_->ask_another();
  later(kStreamsRetry, &TaskRunner::find_coordinator);
}

void TaskRunner::find_coordinator() {
  kafka::FindCoordinatorRequest message;
  message.coordinator_keys = {kStreamsGroup};
  client_->ask<kafka::FindCoordinatorResponse>(
      kNoBroker, message, kStreamsRequestLimit, [this](const auto& response) {
        if (!response.ok() || (*response)->coordinators.at(0).error_code != 0) {
          return retry("no coordinator");
        }
        const auto& found = (*response)->coordinators[0];
        coordinator_ = BrokerId(found.node_id);
        client_->knows(coordinator_, {std::string(found.host), static_cast<uint16_t>(found.port)});
        heartbeat();
      });
}

TaskRunner::Request TaskRunner::request(int32_t epoch) const {
  Request message;
  message.group_id = kStreamsGroup;
  message.member_id = options_.id;
  message.member_epoch = epoch;
  message.instance_id = options_.instance;
  if (epoch == 0) {
    message.process_id = options_.process;
    message.topology = counting_topology(options_.replicas);
  }
  return message;
}

void TaskRunner::leave() {
  client_->ask<Response>(
      coordinator_, request(options_.instance.has_value() ? -2 : -1), kStreamsRequestLimit,
      [](const auto&) {}, kStreamsVersion);
}

void TaskRunner::heartbeat() {
  if (client_->random().chance(50)) adopt();
  Request message = request(epoch_);
  const bool reports = std::exchange(must_report_, false);
  if (reports) {
    message.active_tasks = message.standby_tasks = message.warmup_tasks.emplace();
    for (const Copy& copy : owned_) {
      auto& tasks =
          (copy.is_active ? *message.active_tasks : *message.standby_tasks).emplace_back();
      tasks.subtopology_id = copy.subtopology;
      tasks.partitions = {copy.partition};
    }
  }
  // A report must be written too, or a deposed coordinator would respond with its old assignment.
  Instant lease{};
  if (reports || client_->random().chance(50)) {
    message.rebalance_timeout_ms = kTimeoutMs + ++writes_;
    lease = simulation_.now() + kTaskLease;
  }
  client_->ask<Response>(
      coordinator_, message, kStreamsRequestLimit,
      [this, reports, lease](const auto& response) {
        if (response.ok()) return hear(**response, lease);
        if (reports) {
          never_disowned_ = never_disowned_.value_or(owned_);
          std::erase_if(*never_disowned_,
                        [this](const Copy& one) { return !owned_.contains(one); });
        }
        retry("no response");
      },
      kStreamsVersion);
}

void TaskRunner::hear(const Response& response, Instant lease) {
  using kafka::ErrorCode;
  const auto error = static_cast<ErrorCode>(response.error_code);
  if (error == ErrorCode::kFencedMemberEpoch || error == ErrorCode::kUnknownMemberId ||
      error == ErrorCode::kGroupIdNotFound || error == ErrorCode::kFencedInstanceId) {
    epoch_ = 0;
    assigned_.clear();
    adopt();
  }
  if (error != ErrorCode::kNone) {
    return retry(absl::StrCat("error ", response.error_code, " ",
                              std::string(response.error_message.value_or(""))));
  }
  epoch_ = response.member_epoch;
  if (response.active_tasks.has_value() && response.standby_tasks.has_value()) {
    assigned_.clear();
    for (const bool is_active : {true, false}) {
      for (const auto& tasks : is_active ? *response.active_tasks : *response.standby_tasks) {
        for (const int32_t partition : tasks.partitions) {
          assigned_.insert({is_active, std::string(tasks.subtopology_id), partition});
        }
      }
    }
  }
  trouble_ = "it must give up a task";
  if (std::ranges::includes(assigned_, owned_)) {
    trouble_.clear();
    lease_ = std::max(lease_, lease);
    adopt();
  }
  if (response.status.has_value() && !response.status->empty()) {
    trouble_ = response.status->front().status_detail;
  }
  later(std::chrono::milliseconds(response.heartbeat_interval_ms), &TaskRunner::heartbeat);
}

void TaskRunner::adopt() {
  must_report_ |= owned_ != assigned_;
  owned_ = assigned_;
  tell_owners();
}

// A task is one place in the group if it is active, and one in the process in either role.
void TaskRunner::tell_owners() {
  std::set<GroupPlace> places;
  for (const Copy& copy : owned_) {
    if (never_disowned_.has_value() && !never_disowned_->contains(copy)) continue;
    const std::string task = "task " + copy.subtopology;
    if (copy.is_active) places.insert({kStreamsGroup, task, copy.partition});
    places.insert({options_.process, task, copy.partition});
  }
  owners_.owns(options_.id, std::move(places), lease_, simulation_.now());
}

}  // namespace barnabas::simulation
