#include "tests/simulation/clients/passing_topics.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "kafka/records/batch.h"
#include "kafka/records/record.h"

namespace barnabas::simulation {
namespace {

constexpr size_t kNames = 2;
constexpr int32_t kPartitions = 2;
constexpr Duration kPoll = std::chrono::milliseconds(20);
constexpr Duration kLimit = std::chrono::milliseconds(1500);

std::vector<std::string> values_in(std::string_view records) {
  std::vector<std::string> out;
  kafka::BatchStream batches(records);
  while (const auto batch = batches.next()) {
    kafka::RecordReader reader(*batch, batch->payload());
    while (const auto record = reader.next()) out.emplace_back(record->value.value_or(""));
  }
  return out;
}

}  // namespace

PassingTopics::PassingTopics(Cluster& cluster, SimExecutor& loop, std::unique_ptr<Random> random,
                             Findings& findings, TopicsKnown& known, Producer::IsBehind is_behind)
    : cluster_(cluster),
      loop_(loop),
      random_(std::move(random)),
      findings_(findings),
      known_(known),
      is_behind_(std::move(is_behind)),
      namesakes_(findings),
      admin_client_(new_client("admin")),
      admin_(*admin_client_, findings) {}

std::unique_ptr<Client> PassingTopics::new_client(const std::string& name) {
  return std::make_unique<Client>(cluster_.network(), loop_, random_->fork(name),
                                  cluster_.bootstrap());
}

// With one alone, whose disk may be full at that moment, the only replica in sync would never have
// been there. Nobody can tell that from one that is lost, so nobody would ever lead.
bool PassingTopics::several_brokers_serve() {
  ControllerProcess* const active = cluster_.active_controller();
  if (active == nullptr) return false;
  const auto& brokers = active->controller().committed_image().brokers();
  return std::count_if(brokers.begin(), brokers.end(),
                       [](const auto& entry) { return !entry.second.fenced; }) > 1;
}

void PassingTopics::create() {
  busy_ = !finishing_;
  if (finishing_) return;
  if (!several_brokers_serve()) {
    loop_.after(kPoll, [this] { create(); });
    return;
  }
  while (gone_.size() < kNames) {
    Topic& unused = gone_.emplace_back();
    unused.name = absl::StrCat("comes-and-goes-", next_name_++);
  }
  topic_ = Topic();
  topic_.name = gone_.front().name;
  topic_.before = gone_.front().id;
  gone_.pop_front();
  known_.creating(topic_.name);
  TopicWanted wanted;
  wanted.name = topic_.name;
  wanted.partitions = kPartitions;
  wanted.replication_factor =
      static_cast<int16_t>(std::min<size_t>(3, cluster_.broker_names().size()));
  // Its few records are uploaded only once the active segment expires.
  if (cluster_.options().tier.enabled) {
    wanted.configs = cluster_.options().tier.added_to({{"local.retention.ms", "1"}});
  }
  admin_.create(std::move(wanted), [this](Uuid id, bool unsure) { created(id, unsure); });
}

void PassingTopics::created(Uuid id, bool unsure) {
  ++created_;
  topic_.id = id;
  topic_.unsure = unsure;
  // The others do not wait for the coordinator, so a name can return while that is away.
  topic_.with_offsets = with_offsets_ && topic_.name.back() % 2 == 0;
  topic_.partition = static_cast<int32_t>(random_->below(kPartitions));
  known_.created(topic_.name, id);
  producer_.reset();
  client_ = new_client(absl::StrCat("topic ", created_));
  producer_ = std::make_unique<Producer>(
      *client_, Producer::Options(), findings_, [](const ProducedBatch&, Offset) {},
      [this](BrokerId leader, const std::string& topic, int32_t partition) {
        return is_behind_(leader, topic, partition);
      });
  write();
  go_on();
}

bool PassingTopics::everybody_knows_it() {
  const std::vector<std::string> brokers = cluster_.broker_names();
  return std::all_of(brokers.begin(), brokers.end(), [this](const std::string& name) {
    broker::Broker* const broker = cluster_.broker(name);
    return broker == nullptr || broker->session().image().topic(topic_.id) != nullptr;
  });
}

void PassingTopics::write() {
  const std::string value = absl::StrCat("passing ", ++written_);
  namesakes_.sent(topic_.id, value);
  if (everybody_knows_it()) {
    topic_.expected = value;
  } else {
    namesakes_.sent(topic_.before, value);
  }
  producer_->send(topic_.name, topic_.partition, {value});
}

void PassingTopics::go_on() {
  if (producer_->unacknowledged() == 0) {
    if (topic_.id.is_none()) return erase();
    if (!topic_.expected.empty()) return fetch_offset();
    if (everybody_knows_it()) write();
  }
  loop_.after(kPoll, [this] { go_on(); });
}

void PassingTopics::fetch_offset() {
  if (!topic_.with_offsets) return read();
  if (!everybody_knows_it()) {
    loop_.after(kPoll, [this] { fetch_offset(); });
    return;
  }
  offsets_.fetch(topic_.name, topic_.partition, [this](Offset offset) {
    namesakes_.first_offset(topic_.name, offset);
    read();
  });
}

void PassingTopics::commit_offset() {
  if (!topic_.with_offsets) return erase();
  offsets_.commit(topic_.name, topic_.partition, Offset(1), [this](bool ended) {
    topic_.unsure |= !ended;
    loop_.after(some_pause(), [this] { erase(); });
  });
}

// One request, so that one broker answers for both topics from one image.
void PassingTopics::read() {
  kafka::FetchRequest request;
  request.max_bytes = 1 << 20;
  for (const Uuid& id : {topic_.before, topic_.id}) {
    if (id.is_none()) continue;
    auto& topic = request.topics.emplace_back();
    topic.topic_id = id;
    auto& partition = topic.partitions.emplace_back();
    partition.partition = topic_.partition;
    if (id == topic_.id) partition.fetch_offset = topic_.read;
    partition.partition_max_bytes = 1 << 18;
  }
  const auto leader = client_->leader(topic_.name, topic_.partition);
  client_->ask<kafka::FetchResponse>(leader.has_value() ? leader->leader : kNoBroker, request,
                                     kLimit,
                                     [this](absl::StatusOr<const kafka::FetchResponse*> response) {
                                       if (!response.ok())
                                         last_read_ = response.status().ToString();
                                       if (response.ok() && is_read(**response))
                                         return commit_offset();
                                       client_->refresh();
                                       loop_.after(kPoll, [this] { read(); });
                                     });
}

bool PassingTopics::is_read(const kafka::FetchResponse& response) {
  std::map<Uuid, Namesakes::Answer> answers;
  for (const auto& topic : response.responses) {
    for (const auto& partition : topic.partitions) {
      Namesakes::Answer& answer = answers[topic.topic_id];
      answer.error = static_cast<kafka::ErrorCode>(partition.error_code);
      if (partition.records.has_value()) answer.values = values_in(partition.records->view());
    }
  }
  namesakes_.answered(answers);
  const Namesakes::Answer& own = answers[topic_.id];
  last_read_ = absl::StrCat(own.values.size(), " records, error ", static_cast<int>(own.error));
  // A response does not span two objects, or both tiers.
  if (cluster_.options().tier.enabled) topic_.read += std::ssize(own.values);
  if (std::count(own.values.begin(), own.values.end(), topic_.expected) == 0) return false;
  if (!topic_.before.is_none()) ++told_apart_;
  return true;
}

Duration PassingTopics::some_pause() {
  return Duration(static_cast<int64_t>(random_->below(static_cast<uint64_t>(pause_.count()))));
}

void PassingTopics::erase() {
  known_.deleting(topic_.name);
  admin_.erase(topic_.name, topic_.id, [this] {
    ++deleted_;
    if (!topic_.unsure) {
      known_.deleted(topic_.name);
      // A name that returns at once may do so before a new coordinator has seen it gone.
      const bool at_once = topic_.with_offsets && random_->chance(70);
      gone_.insert(at_once ? gone_.begin() : gone_.end(), topic_);
    }
    loop_.after(some_pause(), [this] { create(); });
  });
}

std::string PassingTopics::unfinished() const {
  if (!busy_) return "";
  return absl::StrCat(
      topic_.name, " is still created, read or deleted (last heard: ", admin_.trouble(),
      "; last read: ", last_read_, "); ", producer_ == nullptr ? "" : producer_->trouble());
}

}  // namespace barnabas::simulation
