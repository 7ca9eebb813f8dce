#include "controller/sessions/machines.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "metadata/baseline.h"
#include "proto/session.pb.h"

namespace barnabas::controller {

Machines::Machines(Options options, const Ledger& ledger, const Brokers& brokers, Executor& loop,
                   Conditions& conditions)
    : options_(std::move(options)),
      ledger_(ledger),
      brokers_(brokers),
      conditions_(conditions),
      voter_machines_{{options_.self, options_.machine}},
      timer_(loop) {}

void Machines::attach(raft::Node& node) {
  node_ = &node;
  if (!options_.machine.empty()) timer_.after(kCheckEvery, [this] { tick(); });
}

void Machines::committed(const metadata::Delta& delta) {
  if (sharing_.empty()) return;
  for (const metadata::TopicPartition& id : delta.partitions) {
    changed_topics_.insert(changed_topics_.end(), id.topic);
  }
  for (const auto& [id, name] : delta.new_topics) changed_topics_.insert(id);
  for (const auto& [id, name] : delta.removed_topics) changed_topics_.insert(id);
}

void Machines::passive() {
  broker_machines_.clear();
  voter_machines_ = {{options_.self, options_.machine}};
  sharing_.clear();
  changed_topics_.clear();
  shared_.clear();
  show("", "");
}

bool Machines::receive(ControllerId standby, std::string_view note) {
  proto::MachineReport message;
  if (!message.ParseFromArray(note.data(), static_cast<int>(note.size())) ||
      message.machine().empty()) {
    return false;
  }
  if (ledger_.is_active()) voter_machines_[standby] = message.machine();
  return true;
}

void Machines::tick() {
  timer_.after(kCheckEvery, [this] { tick(); });
  if (!metadata::is_migrated(ledger_.committed())) return;
  if (!ledger_.is_active()) return report();
  update_brokers();
  for (const Uuid& topic : std::exchange(changed_topics_, {})) count_partitions(topic);
  show(describe_partitions(), describe_quorum());
}

// Repeated, because a note may be lost.
void Machines::report() {
  const ControllerId leader = node_->leader().value_or(options_.self);
  if (leader == options_.self) return;
  proto::MachineReport message;
  message.set_machine(options_.machine);
  node_->send_note(leader, message.SerializeAsString());
}

void Machines::update_brokers() {
  const metadata::Image& image = ledger_.committed();
  std::erase_if(broker_machines_,
                [&](const auto& entry) { return image.broker(entry.first) == nullptr; });
  for (const auto& [id, broker] : image.brokers()) {
    const std::optional<Brokers::View> seen = brokers_.view({id, broker.epoch});
    if (seen && !seen->about.machine.empty()) broker_machines_[id] = seen->about.machine;
  }
  std::map<std::string, int> brokers_on;
  for (const auto& [id, machine] : broker_machines_) ++brokers_on[machine];
  std::map<BrokerId, std::string> sharing = broker_machines_;
  std::erase_if(sharing, [&](const auto& entry) { return brokers_on[entry.second] == 1; });
  if (sharing == sharing_) return;
  sharing_ = std::move(sharing);
  shared_.clear();
  if (sharing_.empty()) return changed_topics_.clear();
  for (const auto& [name, id] : image.topics_by_name()) changed_topics_.insert(id);
}

std::optional<std::pair<BrokerId, BrokerId>> Machines::find_neighbours(
    const metadata::PartitionImage& partition) const {
  // The extra replicas of a move weaken nothing.
  const std::vector<BrokerId>& replicas = partition.final_replicas();
  for (size_t i = 1; i < replicas.size(); ++i) {
    const auto one = sharing_.find(replicas[i]);
    for (size_t j = 0; j < i && one != sharing_.end(); ++j) {
      const auto other = sharing_.find(replicas[j]);
      if (other != sharing_.end() && other->second == one->second) {
        return std::minmax(replicas[i], replicas[j]);
      }
    }
  }
  return std::nullopt;
}

void Machines::count_partitions(const Uuid& topic_id) {
  shared_.erase(topic_id);
  const metadata::TopicImage* const topic = ledger_.committed().topic(topic_id);
  if (topic == nullptr) return;
  SharedPartitions found;
  for (size_t index = 0; index < topic->partitions.size(); ++index) {
    if (find_neighbours(topic->partitions[index]) && found.count++ == 0) {
      found.first = static_cast<int32_t>(index);
    }
  }
  if (found.count > 0) shared_[topic_id] = found;
}

// Requires that the changed topics have been counted.
std::string Machines::describe_partitions() const {
  if (shared_.empty()) return "";
  int64_t count = 0;
  for (const auto& [id, topic] : shared_) count += topic.count;
  const metadata::TopicImage& topic = *ledger_.committed().topic(shared_.begin()->first);
  const int32_t index = shared_.begin()->second.first;
  const auto neighbours = find_neighbours(topic.partitions[static_cast<size_t>(index)]);
  if (!neighbours.has_value()) return "";
  return absl::StrCat(count == 1 ? "partition " : absl::StrCat(count, " partitions, such as "),
                      topic.name, "-", index, " (brokers ", neighbours->first.value(), " and ",
                      neighbours->second.value(), " on ", sharing_.at(neighbours->first), ")");
}

// Names a machine with several voters, without which no majority is left.
std::string Machines::describe_quorum() const {
  std::set<ControllerId> voters;
  for (const raft::ProgressView& member : node_->status().members) {
    if (member.kind == raft::MemberKind::kVoter) voters.insert(member.id);
  }
  std::map<std::string, std::vector<int32_t>> voters_on;
  for (const auto& [id, machine] : voter_machines_) {
    if (voters.contains(id)) voters_on[machine].push_back(id.value());
  }
  for (const auto& [machine, ids] : voters_on) {
    if (ids.size() == 1 || 2 * ids.size() < voters.size()) continue;
    return absl::StrCat(ids.size(), " of ", voters.size(), " voters (controllers ",
                        absl::StrJoin(ids, ", "), " on ", machine, ")");
  }
  return "";
}

bool Machines::is_single_machine() const {
  const auto is_here = [&](const auto& entry) { return entry.second == options_.machine; };
  return std::ranges::all_of(broker_machines_, is_here) &&
         std::ranges::all_of(voter_machines_, is_here);
}

// A cluster on loopback was meant for one machine, so it gets a notice and no alert.
void Machines::show(const std::string& partitions, const std::string& quorum) {
  const bool is_local =
      options_.is_loopback && is_single_machine() && (!partitions.empty() || !quorum.empty());
  conditions_.set(Condition::kSingleMachine, "", is_local ? "all nodes run on one machine" : "");
  conditions_.set(Condition::kReplicasShareMachine, "", is_local ? "" : partitions);
  conditions_.set(Condition::kVotersShareMachine, "", is_local ? "" : quorum);
}

}  // namespace barnabas::controller
