#include "tests/simulation/clients/workload.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

namespace barnabas::simulation {
namespace {

constexpr char kWorkloadNode[] = "programs";
constexpr Duration kResumedPause = std::chrono::milliseconds(250);

LeaderEpoch epoch_in(const metadata::Image& image, const std::string& name, int32_t partition) {
  const metadata::TopicImage* const topic = image.topic_by_name(name);
  if (topic == nullptr || static_cast<size_t>(partition) >= topic->partitions.size()) {
    return kNoLeaderEpoch;
  }
  return topic->partitions[static_cast<size_t>(partition)].leader_epoch;
}

}  // namespace

class Workload::Eyes final : public Reader {
 public:
  Eyes(Workload& of, int number, const std::string& topic, Uuid id, int32_t partition)
      : of_(of),
        number_(number),
        topic_(topic),
        partition_(partition),
        client_(of.new_client(absl::StrCat("reader ", number))),
        consumer_(*client_, topic, id, partition, of.findings_, *this,
                  {client_->random().chance(50), client_->random().chance(50)}) {}

  void record(const Uuid& topic, int32_t partition, const ConsumedRecord& record) override {
    of_.fixed_offsets_.seen({topic, partition}, record.offset, record.leader_epoch, record.value);
    content_.emplace_back(record.offset, std::string(record.value));
  }
  void high_watermark(const Uuid& topic, int32_t partition, int32_t epoch,
                      Offset high_watermark) override {
    of_.high_watermarks_.heard(number_, {topic, partition}, epoch, high_watermark);
  }

  void skipped(const Uuid&, int32_t, Offset position, Offset start) override {
    of_.deleted_.skipped({topic_, partition_}, position, start, of_.loop_.now());
  }

  // Has it read everything that there is, and that producers know of?
  bool at_end(Offset known_end) const {
    return consumer_.high_watermark().has_value() &&
           consumer_.position() >= *consumer_.high_watermark() && consumer_.position() >= known_end;
  }
  AcknowledgedRecords::Partition partition() const { return {topic_, partition_}; }
  // Up to where everything that it has read is acknowledged.
  Offset settled() {
    while (settled_ < content_.size() &&
           of_.ledger_.is_acknowledged(partition(), content_[settled_].second)) {
      ++settled_;
    }
    return settled_ < content_.size() ? content_[settled_].first : consumer_.position();
  }
  std::vector<AcknowledgedRecords::Stored> content() const {
    std::vector<AcknowledgedRecords::Stored> out;
    for (const auto& [offset, value] : content_) out.push_back({offset, value});
    return out;
  }
  const Consumer& consumer() const { return consumer_; }

 private:
  Workload& of_;
  const int number_;
  const std::string topic_;
  const int32_t partition_;
  std::unique_ptr<Client> client_;
  std::vector<std::pair<Offset, std::string>> content_;
  size_t settled_ = 0;
  Consumer consumer_;
};

Workload::Workload(Cluster& cluster, WorkloadOptions options, Findings& findings)
    : cluster_(cluster),
      options_(options),
      findings_(findings),
      loop_(cluster.simulation().start_node(kWorkloadNode)),
      random_(cluster.fork("workload")),
      deleted_(findings),
      fixed_offsets_(findings),
      high_watermarks_(findings),
      topics_known_(findings),
      passing_(cluster, loop_, random_->fork("passing topics"), findings, topics_known_,
               leaders_behind()),
      groups_(cluster, options_.groups, findings),
      operators_(cluster, options_.operators, findings),
      moves_(cluster, options_.moves, findings),
      directories_(cluster, loop_, options_.directory_moves_every, findings),
      risky_(cluster, options_.risky, findings) {}

Workload::~Workload() { cluster_.simulation().kill(kWorkloadNode); }

std::unique_ptr<Client> Workload::new_client(const std::string& name) {
  return std::make_unique<Client>(cluster_.network(), loop_, random_->fork(name),
                                  cluster_.bootstrap());
}

Workload::Program Workload::new_program(int number) {
  Program program;
  program.client = new_client(absl::StrCat("producer ", number));
  program.producer = std::make_unique<Producer>(
      *program.client, Producer::Options(), findings_,
      [this](const ProducedBatch& batch, Offset base_offset) {
        slowest_acknowledgement_ =
            std::max(slowest_acknowledgement_, loop_.now() - batch.first_sent);
        for (size_t i = 0; i < batch.values.size(); ++i) {
          const Offset offset =
              base_offset == kNoOffset ? kNoOffset : advance(base_offset, static_cast<int64_t>(i));
          ledger_.acknowledged({batch.topic, batch.partition}, batch.values[i], offset);
          deleted_.acknowledged({batch.topic, batch.partition}, offset, batch.first_sent);
        }
      },
      leaders_behind());
  return program;
}

Producer::IsBehind Workload::leaders_behind() {
  return [this](BrokerId leader, const std::string& topic, int32_t partition) {
    return is_behind(leader, topic, partition);
  };
}

bool Workload::is_behind(BrokerId broker, const std::string& topic, int32_t partition) {
  LeaderEpoch newest = kNoLeaderEpoch;
  LeaderEpoch own = kNoLeaderEpoch;
  for (const std::string& name : cluster_.controller_names()) {
    ControllerProcess* const process = cluster_.controller(name);
    if (process == nullptr) continue;
    newest = std::max(newest, epoch_in(process->controller().committed_image(), topic, partition));
  }
  for (const std::string& name : cluster_.broker_names()) {
    broker::Broker* const process = cluster_.broker(name);
    if (process == nullptr) continue;
    const LeaderEpoch epoch = epoch_in(process->session().image(), topic, partition);
    if (name == Cluster::broker_name(broker.value())) own = epoch;
    newest = std::max(newest, epoch);
  }
  return own < newest;
}

void Workload::start() {
  admin_client_ = new_client("admin");
  admin_ = std::make_unique<TopicAdmin>(*admin_client_, findings_);
  if (options_.beyond_the_atlas) risky_.watch();
  if (options_.topics == 0) risky_.start();
  for (int i = 0; i < topic_count(); ++i) {
    TopicWanted topic;
    topic.name = name_of(i);
    topic.partitions = partitions_of(i);
    topic.replication_factor =
        static_cast<int16_t>(std::min<size_t>(3, cluster_.broker_names().size()));
    topic.configs["min.insync.replicas"] = std::to_string(options_.min_in_sync);
    if (options_.segment_bytes > 0) {
      topic.configs["segment.bytes"] = std::to_string(options_.segment_bytes);
    }
    if (topic.name == Trimmer::kTopic && options_.trims.retention > Duration(0)) {
      using std::chrono::milliseconds;
      const auto retention = std::chrono::duration_cast<milliseconds>(options_.trims.retention);
      topic.configs["retention.ms"] = std::to_string(retention.count());
      topic.configs["segment.ms"] = std::to_string(retention.count() / 4 + 1);
      deleted_.keeps(topic.name, options_.trims.retention);
    }
    topic.configs = cluster_.options().tier.added_to(std::move(topic.configs));
    admin_->create(std::move(topic), [this, i](Uuid id, bool) { created(i, id); });
  }
}

void Workload::created(int topic, Uuid id) {
  const std::string name = name_of(topic);
  topics_known_.created(name, id);
  if (id.is_none()) {
    // Known to be there, but not under which id: a client that follows it learns that.
    admin_client_->follow(name);
    const Client::Topic* const known = admin_client_->topic(name);
    if (known == nullptr) {
      loop_.after(std::chrono::milliseconds(20), [this, topic] { created(topic, Uuid()); });
      return;
    }
    id = known->id;
  }
  for (int32_t partition = 0; partition < partitions_of(topic); ++partition) {
    readers_.push_back(
        std::make_unique<Eyes>(*this, static_cast<int>(readers_.size()), name, id, partition));
  }
  if (++topics_ready_ < topic_count()) return;
  for (int i = 0; i < options_.producers; ++i) {
    programs_.push_back(new_program(i));
    produce(static_cast<size_t>(i));
  }
  if (options_.churn) passing_.start(options_.churn_offsets, options_.churn_undeletes);
  std::vector<std::string> topics;
  for (int i = 0; i < options_.topics; ++i) topics.push_back(topic_name(i));
  groups_.start(topics, options_.partitions);
  operators_.start(std::move(topics), options_.partitions);
  moves_.start();
  directories_.start();
  risky_.start();
  if (options_.trims.partitions == 0) return;
  trimmer_client_ = new_client("trimmer");
  trimmer_ = std::make_unique<Trimmer>(*trimmer_client_, Trimmer::kTopic, options_.trims, deleted_);
  trimmer_->start([this](int32_t partition) { return settled(Trimmer::kTopic, partition); });
}

Offset Workload::settled(const std::string& topic, int32_t partition) const {
  for (const auto& reader : readers_) {
    if (reader->partition() == AcknowledgedRecords::Partition(topic, partition)) {
      return reader->settled();
    }
  }
  return Offset(0);
}

void Workload::resume_producers() {
  if (programs_.empty()) return;
  finishing_ = false;
  options_.pause_between_batches = kResumedPause;
  programs_.push_back(new_program(static_cast<int>(programs_.size())));
  for (size_t i = 0; i < programs_.size(); ++i) produce(i);
}

void Workload::produce(size_t number) {
  if (finishing_) return;
  Program& program = programs_[number];
  if (program.producer->unacknowledged() < options_.unacknowledged_max) {
    const auto topic = static_cast<int>(random_->below(static_cast<uint64_t>(topic_count())));
    const auto partition =
        static_cast<int32_t>(random_->below(static_cast<uint64_t>(partitions_of(topic))));
    send(program, static_cast<int>(number), name_of(topic), partition);
  }
  const auto spread = static_cast<uint64_t>(options_.pause_between_batches.count()) * 2;
  loop_.after(Duration(static_cast<int64_t>(random_->below(spread) + 1)),
              [this, number] { produce(number); });
}

void Workload::send(Program& program, int number, const std::string& topic, int32_t partition) {
  const int32_t first = program.producer->next_sequence(topic, partition);
  const auto count = static_cast<int32_t>(
      1 + random_->below(static_cast<uint64_t>(options_.records_per_batch_max)));
  std::vector<std::string> values;
  for (int32_t i = 0; i < count; ++i) {
    std::string value =
        absl::StrCat("producer ", number, " sequence ", first + i, " ", random_->next(), " ");
    value.resize(std::max(value.size(), options_.record_bytes), '.');
    ledger_.sent({topic, partition}, value, number, first + i);
    ++sent_;
    values.push_back(std::move(value));
  }
  program.producer->send(topic, partition, std::move(values));
}

bool Workload::finished() const {
  if (!topics_ready() || !passing_.finished()) return false;
  for (const Program& program : programs_) {
    if (program.producer->unacknowledged() > 0) return false;
  }
  const auto known_end = [&](const TopicPartition& of) { return ledger_.known_end(of); };
  if (!groups_.finished(known_end) || !operators_.finished()) return false;
  if (!risky_.finished() || !moves_.unfinished().empty()) return false;
  if (!directories_.unfinished().empty()) return false;
  if (trimmer_ != nullptr && !trimmer_->finished()) return false;
  return std::all_of(readers_.begin(), readers_.end(), [&](const auto& reader) {
    return reader->at_end(ledger_.known_end(reader->partition()));
  });
}

std::string Workload::unfinished() const {
  if (admin_ == nullptr) return "work has not begun; ";
  std::string out =
      groups_.unfinished([&](const TopicPartition& of) { return ledger_.known_end(of); });
  out += operators_.unfinished();
  out += moves_.unfinished();
  out += directories_.unfinished();
  out += risky_.unfinished();
  out += passing_.unfinished();
  if (!topics_ready()) {
    absl::StrAppend(&out, "topics are still created (last heard: ", admin_->trouble(), "); ");
  }
  for (size_t i = 0; i < programs_.size(); ++i) {
    if (programs_[i].producer->unacknowledged() == 0) continue;
    absl::StrAppend(&out, "producer ", i, ": ", programs_[i].producer->trouble(), "; ");
  }
  for (const auto* readers : {&readers_, &second_readers_}) {
    for (const auto& reader : *readers) {
      if (reader->at_end(ledger_.known_end(reader->partition()))) continue;
      absl::StrAppend(&out, "reader of ", reader->partition().first, "-",
                      reader->partition().second, " stands at ",
                      reader->consumer().position().value(), " of ",
                      ledger_.known_end(reader->partition()).value(),
                      ", last heard: ", reader->consumer().trouble(), "; ");
    }
  }
  return out;
}

void Workload::read_again() {
  for (const auto& reader : readers_) {
    const auto [topic, partition] = reader->partition();
    second_readers_.push_back(
        std::make_unique<Eyes>(*this, static_cast<int>(readers_.size() + second_readers_.size()),
                               topic, reader->consumer().topic_id(), partition));
  }
}

bool Workload::read_everything_again() const {
  return std::all_of(second_readers_.begin(), second_readers_.end(), [&](const auto& reader) {
    return reader->at_end(ledger_.known_end(reader->partition()));
  });
}

void Workload::judge_records() {
  risky_.judge();
  for (const auto* readers : {&readers_, &second_readers_}) {
    for (const auto& reader : *readers) {
      ledger_.judge(reader->partition(), reader->content(), findings_, [&](Offset offset) {
        return deleted_.may_be_gone(reader->partition(), offset, loop_.now());
      });
    }
  }
}

}  // namespace barnabas::simulation
