#include "tests/simulation/clients/risky_records.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "common/status.h"
#include "kafka/records/batch.h"
#include "kafka/records/builder.h"
#include "kafka/records/record.h"
#include "tests/simulation/checks/log/replica_contents.h"
#include "tests/simulation/checks/log/tiered_batches.h"

namespace barnabas::simulation {
namespace {

constexpr char kNode[] = "gamblers";
constexpr Duration kRiskyLimit = std::chrono::milliseconds(1500);
constexpr int32_t kTimeoutMs = 1000;

Lineage lineage_in(const metadata::Image& image, int32_t partition) {
  const metadata::TopicImage* const topic = image.topic_by_name(RiskyRecords::kTopic);
  if (topic == nullptr || static_cast<size_t>(partition) >= topic->partitions.size()) {
    return Lineage{0};
  }
  return topic->partitions[static_cast<size_t>(partition)].lineage;
}

absl::StatusOr<std::string> read_both_tiers(Cluster& cluster, const std::string& leader,
                                            const partition::Partition& replica) {
  const partition::PartitionView view = replica.view();
  ASSIGN_OR_RETURN(std::string local,
                   cluster.read_log(leader, replica, view.high_watermark, view.local_start));
  if (!view.tier) return local;
  ASSIGN_OR_RETURN(const std::string tiered,
                   read_tiered_batches(cluster.objects().objects(), *view.tier, view.log_start,
                                       view.local_start));
  return tiered + local;
}

}  // namespace

RiskyRecords::RiskyRecords(Cluster& cluster, RiskyOptions options, Findings& findings)
    : cluster_(cluster),
      options_(options),
      findings_(findings),
      loss_(findings),
      served_(findings),
      deleted_(findings),
      topics_known_(findings) {}

RiskyRecords::~RiskyRecords() {
  if (loop_ != nullptr) cluster_.simulation().kill(kNode);
}

std::string RiskyRecords::name(int32_t partition) const {
  return absl::StrCat(kTopic, "-", partition);
}

void RiskyRecords::start() {
  if (options_.partitions == 0) return;
  loop_ = &cluster_.simulation().start_node(kNode);
  client_ = std::make_unique<Client>(cluster_.network(), *loop_, cluster_.fork("risky records"),
                                     cluster_.bootstrap());
  admin_ = std::make_unique<TopicAdmin>(*client_, findings_);
  TopicWanted topic;
  topic.name = kTopic;
  topic.partitions = options_.partitions;
  topic.replication_factor =
      static_cast<int16_t>(std::min<size_t>(3, cluster_.broker_names().size()));
  topic.configs["min.insync.replicas"] = std::to_string(options_.min_in_sync);
  topic.configs["unclean.leader.election.enable"] = options_.unclean ? "true" : "false";
  if (options_.compacted) {
    topic.configs.insert({{"cleanup.policy", "compact,delete"},
                          {"segment.bytes", "3000"},
                          {"min.cleanable.dirty.ratio", "0.2"},
                          {"delete.retention.ms", "500"}});
  }
  topic.configs = cluster_.options().tier.added_to(std::move(topic.configs));
  admin_->create(std::move(topic), [this](Uuid id, bool) {
    ready_ = true;
    topics_known_.created(kTopic, id);
    client_->follow(kTopic);
    for (int32_t partition = 0; partition < options_.partitions; ++partition) {
      Sender& sender = *senders_.emplace_back(std::make_unique<Sender>());
      sender.partition = partition;
      send(sender);
      if (!watched_) continue;
      readers_.push_back(std::make_unique<WaryReader>(*client_, kTopic, partition, name(partition),
                                                      loss_, findings_));
    }
    if (options_.trim_every > Duration(0) && !finishing_) start_trims();
  });
}

void RiskyRecords::start_trims() {
  trimmer_client_ = std::make_unique<Client>(cluster_.network(), *loop_,
                                             cluster_.fork("risky trims"), cluster_.bootstrap());
  const TrimOptions trims{
      .partitions = options_.partitions, .every = options_.trim_every, .everything_percent = 50};
  trimmer_ = std::make_unique<Trimmer>(*trimmer_client_, kTopic, trims, deleted_);
  trimmer_->start(
      [this](int32_t partition) { return senders_[static_cast<size_t>(partition)]->end; },
      [this](int32_t partition, Offset to, bool responded) {
        if (responded) return loss_.trim_responded(name(partition));
        loss_.trim_sent(name(partition), to);
      });
}

void RiskyRecords::judge_log_start(const std::string& leader, int32_t partition, Offset start) {
  if (watched_) return;
  const metadata::Image& image = cluster_.broker(leader)->session().image();
  loss_.log_starts_at(name(partition), start, lineage_in(image, partition));
}

void RiskyRecords::slow_down(Duration pause) {
  options_.pause = pause;
  if (trimmer_ != nullptr) trimmer_->slow_down();
}

void RiskyRecords::finish() {
  finishing_ = true;
  if (trimmer_ != nullptr) trimmer_->finish();
}

Lineage RiskyRecords::lineage(int32_t partition) {
  Lineage newest{0};
  for (const std::string& controller : cluster_.controller_names()) {
    ControllerProcess* const process = cluster_.controller(controller);
    if (process == nullptr) continue;
    newest = std::max(newest, lineage_in(process->controller().committed_image(), partition));
  }
  return newest;
}

// A leader that is cut off takes records for the lineage that it knows of, while the others may
// have elected another one uncleanly.
Lineage RiskyRecords::lineage_of_leader(BrokerId leader, int32_t partition) {
  broker::Broker* const broker = cluster_.broker(Cluster::broker_name(leader.value()));
  return broker == nullptr ? lineage(partition) : lineage_in(broker->session().image(), partition);
}

void RiskyRecords::send(Sender& sender) {
  if (finishing_) return;
  const auto leader = client_->leader(kTopic, sender.partition);
  if (!leader.has_value()) {
    client_->refresh();
    loop_->after(options_.pause, [this, &sender] { send(sender); });
    return;
  }
  const std::string value = absl::StrCat(name(sender.partition), ":", ++sender.sent);
  kafka::BatchBuilder builder{kafka::BatchOptions()};
  builder.append(loop_->clock().wall().time_since_epoch().count(), /*key=*/value, value);
  kafka::ProduceRequest request;
  request.transactional_id = std::nullopt;
  request.acks = -1;
  request.timeout_ms = kTimeoutMs;
  auto& topic = request.topic_data.emplace_back();
  topic.name = kTopic;
  auto& partition = topic.partition_data.emplace_back();
  partition.index = sender.partition;
  partition.records = Buffer::own(builder.finish());
  loss_.sent(name(sender.partition), value, lineage_of_leader(leader->leader, sender.partition));
  sender.waiting = true;
  client_->ask<kafka::ProduceResponse>(
      leader->leader, request, kRiskyLimit,
      [this, &sender, value](absl::StatusOr<const kafka::ProduceResponse*> response) {
        const bool done = response.ok() && (*response)->responses.size() == 1 &&
                          (*response)->responses[0].partition_responses.size() == 1 &&
                          (*response)->responses[0].partition_responses[0].error_code == 0;
        if (!done) return answered(sender, value, std::nullopt);
        answered(sender, value,
                 Offset((*response)->responses[0].partition_responses[0].base_offset));
      });
}

void RiskyRecords::answered(Sender& sender, const std::string& value,
                            std::optional<Offset> offset) {
  sender.waiting = false;
  if (offset.has_value()) {
    loss_.acknowledged(name(sender.partition), value, *offset);
    sender.end = offset->next();
  } else {
    client_->refresh();
  }
  loop_->after(options_.pause, [this, &sender] { send(sender); });
}

bool RiskyRecords::finished() const {
  if (options_.partitions == 0) return true;
  if (trimmer_ != nullptr && !trimmer_->finished()) return false;
  return ready_ && std::none_of(senders_.begin(), senders_.end(),
                                [](const auto& sender) { return sender->waiting; });
}

std::string RiskyRecords::unfinished() const {
  return finished() ? "" : "risky records are under way; ";
}

void RiskyRecords::watch() { watched_ = true; }

void RiskyRecords::read_again() {
  for (const auto& reader : readers_) reader->read_for_the_verdict();
}

bool RiskyRecords::read_everything_again() const {
  return std::all_of(readers_.begin(), readers_.end(),
                     [](const auto& reader) { return reader->complete(); });
}

void RiskyRecords::judge_what_was_read(bool excused) {
  for (size_t i = 0; i < readers_.size(); ++i) {
    if (!readers_[i]->complete()) continue;
    const auto partition = static_cast<int32_t>(i);
    loss_.judge(name(partition), readers_[i]->values(), lineage(partition), excused);
  }
}

void RiskyRecords::judge_file(int32_t partition, std::string_view content) {
  kafka::BatchStream batches(content);
  while (const auto batch = batches.next()) {
    if (!batch->crc_matches()) continue;
    kafka::RecordReader records(*batch, batch->payload());
    while (const auto record = records.next()) {
      loss_.served(name(partition), std::string(record->value.value_or("")));
    }
  }
}

uint64_t RiskyRecords::passes() const {
  uint64_t sum = 0;
  for (const auto& reader : readers_) sum += reader->passes();
  return sum;
}

uint64_t RiskyRecords::refusals() const {
  uint64_t sum = 0;
  for (const auto& reader : readers_) sum += reader->refusals();
  return sum;
}

void RiskyRecords::judge() {
  ControllerProcess* const active = cluster_.active_controller();
  if (options_.partitions == 0 || active == nullptr) return;
  const metadata::Image& image = active->controller().committed_image();
  judge_topic(image);
  const metadata::TopicImage* const topic = image.topic_by_name(kTopic);
  if (topic == nullptr) return;
  for (int32_t i = 0; i < options_.partitions; ++i) {
    const metadata::PartitionImage& state = topic->partitions[static_cast<size_t>(i)];
    const std::string leader = Cluster::broker_name(state.leader.value());
    const auto replica = cluster_.broker(leader)->partitions().find({topic->id, PartitionIndex(i)});
    if (replica == nullptr) continue;
    const Offset end = replica->view().high_watermark;
    Offset next = replica->view().log_start;
    const auto bytes = read_both_tiers(cluster_, leader, *replica);
    if (!served_.readable(name(i), bytes.status())) return;
    std::vector<std::string> values;
    kafka::BatchStream batches(*bytes);
    while (const auto batch = batches.next()) {
      if (!served_.served(name(i), std::exchange(next, batch->next_offset()), end, *batch)) return;
      if (batch->has_producer()) continue;  // of the transactional writer
      kafka::RecordReader records(*batch, batch->payload());
      while (const auto record = records.next()) {
        values.emplace_back(record->value.value_or(""));
      }
    }
    loss_.judge(name(i), values, state.lineage, /*excused=*/false);
  }
}

}  // namespace barnabas::simulation
