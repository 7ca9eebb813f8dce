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
// Short, so that some topics expire first, and the tiers are emptied before a run ends.
constexpr char kGraceMs[] = "5000";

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

void PassingTopics::start(bool with_offsets, bool with_undeletes) {
  with_offsets_ = with_offsets;
  if (with_undeletes) calls_.emplace(cluster_, random_->fork("undeletes"), findings_);
  create();
}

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
  if (calls_.has_value()) wanted.configs["file.delete.delay.ms"] = kGraceMs;
  wanted.configs.try_emplace("file.delete.delay.ms", "0");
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
    if (broker == nullptr) return true;
    const metadata::Image& image = broker->session().image();
    return image.topic(topic_.id) != nullptr && image.index() >= topic_.undeleted_at;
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
  if (topic_.undeleted_at > LogIndex{0}) return erase();
  if (!topic_.with_offsets) return delete_by_mistake();
  offsets_.commit(topic_.name, topic_.partition, Offset(1), [this](bool ended) {
    topic_.unsure |= !ended;
    if (!calls_.has_value()) {
      loop_.after(some_pause(), [this] { erase(); });
      return;
    }
    offsets_.fetch(topic_.name, topic_.partition, [this](Offset offset) {
      topic_.committed = offset;
      delete_by_mistake();
    });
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
  client_->ask<kafka::FetchResponse>(
      leader.has_value() ? leader->leader : kNoBroker, request, kLimit,
      [this](absl::StatusOr<const kafka::FetchResponse*> response) {
        if (!response.ok()) last_read_ = response.status().ToString();
        if (response.ok() && is_read(**response)) return commit_offset();
        if (topic_.undeleted_at > LogIndex{0} && may_have_lost_its_copies()) return erase();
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
  if (topic_.undeleted_at > LogIndex{0}) {
    ++undeleted_;
  } else if (!topic_.before.is_none()) {
    ++told_apart_;
  }
  return true;
}

Duration PassingTopics::some_pause() {
  return Duration(static_cast<int64_t>(random_->below(static_cast<uint64_t>(pause_.count()))));
}

void PassingTopics::erase() {
  known_.deleting(topic_.name);
  admin_.erase(topic_.name, topic_.id, [this] { gone(); });
}

void PassingTopics::gone() {
  ++deleted_;
  if (!topic_.unsure) {
    known_.deleted(topic_.name);
    // A name that returns at once may do so before a new coordinator has seen it gone.
    const bool at_once = topic_.with_offsets && random_->chance(70);
    gone_.insert(at_once ? gone_.begin() : gone_.end(), topic_);
  }
  loop_.after(some_pause(), [this] { create(); });
}

void PassingTopics::call(proto::AdminRequest request,
                         std::function<void(const proto::AdminAnswer&)> then) {
  calls_->call(std::move(request),
               [this, then = std::move(then)](const proto::AdminAnswer& answer, bool) {
                 cluster_.note(absl::StrCat("passing topics: ", answer.ShortDebugString()));
                 loop_.post([then, answer] { then(answer); });
               });
}

// This request is applied once. A late copy of a Kafka request could delete the undeleted topic.
void PassingTopics::delete_by_mistake() {
  if (!calls_.has_value() || topic_.unsure) return erase();
  known_.deleting(topic_.name);
  proto::AdminRequest request;
  request.mutable_delete_topics()->add_topics()->set_name(topic_.name);
  call(std::move(request), [this](const proto::AdminAnswer& answer) {
    const auto& topics = answer.delete_topics().topics();
    topic_.unsure = topics.empty() || topics[0].error().code() != 0;
    if (topic_.unsure || topics[0].kept_until_ms() == 0) return gone();
    loop_.after(std::min<Duration>(5 * some_pause(), std::chrono::seconds(2)),
                [this] { undelete(); });
  });
}

void PassingTopics::undelete() {
  const std::string name =
      random_->chance(40) ? absl::StrCat("comes-and-goes-", next_name_++) : topic_.name;
  known_.creating(name);
  proto::AdminRequest request;
  request.mutable_undelete_topic()->set_name(topic_.name);
  request.mutable_undelete_topic()->set_id(topic_.id.bytes());
  request.mutable_undelete_topic()->set_new_name(name);
  call(std::move(request), [this, name](const proto::AdminAnswer& answer) {
    if (!answer.has_undelete_topic()) {  // it has expired, or full disks have dropped it
      topic_.unsure =
          answer.error().code() != static_cast<int32_t>(kafka::ErrorCode::kUnknownTopicOrPartition);
      return gone();
    }
    if (name != topic_.name) known_.deleted(topic_.name);
    topic_.name = name;
    topic_.undeleted_at = LogIndex{answer.undelete_topic().index()};
    topic_.read = 0;
    known_.created(name, topic_.id);
    check_undeleted();
  });
}

void PassingTopics::check_undeleted() {
  if (!everybody_knows_it()) {
    loop_.after(kPoll, [this] { check_undeleted(); });
    return;
  }
  if (topic_.committed == kNoOffset) return read();
  offsets_.fetch(topic_.name, topic_.partition, [this](Offset offset) {
    if (offset != topic_.committed) {
      findings_.report("S71 an undeleted topic has its committed offsets",
                       absl::StrCat(topic_.name, " has offset ", offset.value()));
    }
    read();
  });
}

// Full and wiped disks lose copies in the trash, and nothing replicates them there. A single one
// that is left may be damaged.
bool PassingTopics::may_have_lost_its_copies() {
  ControllerProcess* const active = cluster_.active_controller();
  if (active == nullptr) return false;
  const metadata::PartitionImage* const state = active->controller().committed_image().partition(
      {topic_.id, PartitionIndex{topic_.partition}});
  return state != nullptr && state->in_sync.size() + state->eligible.size() < 2;
}

std::string PassingTopics::unfinished() const {
  if (!busy_) return "";
  return absl::StrCat(
      topic_.name, " is still created, read or deleted (last heard: ", admin_.trouble(),
      "; last read: ", last_read_, "); ", producer_ == nullptr ? "" : producer_->trouble());
}

}  // namespace barnabas::simulation
