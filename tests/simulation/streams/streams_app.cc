#include "tests/simulation/streams/streams_app.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <set>

#include "tests/simulation/streams/task_runner.h"

namespace barnabas::simulation {
namespace {

constexpr char kStreamsNode[] = "streams members";
constexpr int32_t kSourcePartitions = 3;
constexpr size_t kMembersInAProcess = 2;

}  // namespace

void StreamsApp::add_defaults(broker::BrokerConfig& brokers) {
  auto& defaults = brokers.topic_defaults;
  defaults["group.streams.session.timeout.ms"] = absl::StrCat(TaskRunner::kTimeoutMs);
  defaults["group.streams.heartbeat.interval.ms"] = "400";
  defaults["group.streams.assignment.interval.ms"] = "300";
  defaults["group.streams.initial.rebalance.delay.ms"] = "300";
  defaults["group.streams.num.standby.replicas"] = "1";
}

StreamsApp::StreamsApp(Cluster& cluster, int members, Findings& findings)
    : cluster_(cluster),
      findings_(findings),
      random_(cluster.fork("streams")),
      owners_(findings),
      members_(static_cast<size_t>(members)) {}

StreamsApp::~StreamsApp() {
  if (loop_ != nullptr) cluster_.simulation().kill(kStreamsNode);
}

std::unique_ptr<Client> StreamsApp::new_client() {
  return std::make_unique<Client>(cluster_.network(), *loop_,
                                  random_->fork(absl::StrCat("client ", ++clients_)),
                                  cluster_.bootstrap());
}

int16_t StreamsApp::replicas() {
  return static_cast<int16_t>(std::min<size_t>(3, cluster_.broker_names().size()));
}

void StreamsApp::start() {
  if (members_.empty()) return;
  loop_ = &cluster_.simulation().start_node(kStreamsNode);
  client_ = new_client();
  admin_ = std::make_unique<TopicAdmin>(*client_, findings_);
  loop_->after(Duration(random_->below(1'500'000)), [this] {
    admin_->create({TaskRunner::kSource, kSourcePartitions, replicas(), {}}, [](Uuid, bool) {});
  });
  for (size_t i = 0; i < members_.size(); ++i) replace(i);
  keep_replacing();
}

void StreamsApp::replace(size_t index) {
  if (members_[index] != nullptr && random_->chance(70)) members_[index]->leave();
  std::unique_ptr<Client> client = new_client();
  members_[index] = std::make_unique<TaskRunner>(
      std::move(client),
      TaskRunner::Options{absl::StrCat("member-", clients_),
                          absl::StrCat("process-", index / kMembersInAProcess), replicas(),
                          index == 1 ? std::optional<std::string>("pod") : std::nullopt},
      owners_, cluster_.simulation());
}

void StreamsApp::keep_replacing() {
  loop_->after(Duration(1 + random_->below(5'000'000)), [this] {
    if (!is_restless_) return;
    replace(random_->below(members_.size()));
    keep_replacing();
  });
}

void StreamsApp::stop() {
  is_restless_ = false;
  for (auto& member : members_) member.reset();
}

void StreamsApp::finish() {
  is_restless_ = false;
  if (loop_ == nullptr) return;
  for (size_t i = 0; i < members_.size(); ++i) {
    if (i == 0 || members_[i] == nullptr) replace(i);
  }
}

std::string StreamsApp::unfinished() {
  if (loop_ == nullptr || members_[0] == nullptr) return "";
  std::set<int32_t> epochs;
  std::set<TaskRunner::Copy> copies;
  size_t owned = 0;
  for (const auto& member : members_) {
    if (!member->trouble().empty()) return "a streams member: " + member->trouble() + "; ";
    epochs.insert(member->epoch());
    copies.insert(member->owned().begin(), member->owned().end());
    owned += member->owned().size();
  }
  // Two subtopologies, of which one has state.
  const size_t wanted = (members_.size() > kMembersInAProcess ? 3 : 2) * size_t{kSourcePartitions};
  if (epochs.size() > 1 || owned != wanted || copies.size() != wanted) {
    return absl::StrCat("the streams members have ", epochs.size(), " epochs and ", owned, " of ",
                        wanted, " tasks; ");
  }
  ControllerProcess* const active = cluster_.active_controller();
  for (const char* name : {TaskRunner::kRepartition, TaskRunner::kChangelog}) {
    const metadata::TopicImage* const topic =
        active == nullptr ? nullptr : active->controller().committed_image().topic_by_name(name);
    if (topic == nullptr || topic->partitions.size() != size_t{kSourcePartitions}) {
      return absl::StrCat("the internal topic ", name, " is missing or has other partitions; ");
    }
  }
  return "";
}

}  // namespace barnabas::simulation
