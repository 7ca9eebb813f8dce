#include "tests/simulation/shares/shares.h"

#include <absl/strings/str_cat.h>

#include <map>
#include <utility>

#include "kafka/extensions/dead_letters.h"
#include "kafka/messages/describe_share_group_offsets.h"
#include "kafka/messages/incremental_alter_configs.h"
#include "kafka/records/record.h"

namespace barnabas::simulation {
namespace {

constexpr char kSharesNode[] = "share consumers";
constexpr char kDeadLetterTopic[] = "dlq.queue";
constexpr Duration kSharesLimit = std::chrono::seconds(2);
constexpr Duration kSharesPause = std::chrono::milliseconds(100);

// A value is "KEY=job N", or "job N" without a key.
std::optional<std::string_view> key_of_job(std::string_view value) {
  const size_t end = value.find('=');
  return end == std::string_view::npos ? std::nullopt : std::optional(value.substr(0, end));
}

void record_dead_letter(const kafka::RecordView& record, DeliveryLedger& ledger) {
  namespace names = kafka::dead_letter;
  std::map<std::string_view, std::string> headers;
  for (const auto& [name, value] : record.headers()) headers[name] = value.value_or("");
  ledger.dead_letter(
      {std::stoi(headers[names::kPartitionHeader]), std::stoll(headers[names::kOffsetHeader])},
      record.value.value_or(""), std::stoi(headers[names::kDeliveryCountHeader]),
      headers[names::kMessageHeader] == names::kRejected);
}

}  // namespace

Shares::Shares(Cluster& cluster, ShareOptions options, Findings& findings, IsBehind is_behind)
    : cluster_(cluster),
      options_(options),
      findings_(findings),
      is_behind_(std::move(is_behind)),
      random_(cluster.fork("shares")),
      ledger_(findings, options.delivery_limit),
      produced_(static_cast<size_t>(options.partitions)) {}

Shares::~Shares() {
  if (loop_ != nullptr) cluster_.simulation().kill(kSharesNode);
}

std::unique_ptr<Client> Shares::new_client() {
  return std::make_unique<Client>(cluster_.network(), *loop_,
                                  random_->fork(absl::StrCat("client ", clients_++)),
                                  cluster_.bootstrap());
}

void Shares::start() {
  if (options_.members == 0) return;
  loop_ = &cluster_.simulation().start_node(kSharesNode);
  client_ = new_client();
  admin_ = std::make_unique<TopicAdmin>(*client_, findings_);
  configure(0);
}

// The topics come after the settings in the metadata log, so that every leader knows those.
void Shares::configure(size_t step) {
  constexpr int8_t kBrokerResource = 4;
  constexpr int8_t kGroupResource = 32;
  std::vector<std::map<std::string, std::string>> steps = {
      {{"group.share.min.record.lock.duration.ms", "1000"}},
      {{"share.record.lock.duration.ms", "1000"},
       {"share.auto.offset.reset", "earliest"},
       {"share.delivery.count.limit", std::to_string(options_.delivery_limit)},
       {"share.partition.max.waiting.records", "40"},
       {"share.retry.backoff.ms", std::to_string(options_.backoff_ms)},
       {"share.retry.backoff.max.ms", "500"},
       {"errors.deadletterqueue.topic.name", kDeadLetterTopic},
       {"errors.deadletterqueue.copy.record.enable", "true"}}};
  if (options_.keys > 0) steps[1]["share.ordering"] = "key";
  if (options_.delay_ms > 0)
    steps[1]["share.delivery.delay.ms"] = std::to_string(options_.delay_ms);
  if (step == steps.size()) return begin_work();
  kafka::IncrementalAlterConfigsRequest request;
  auto& resource = request.resources.emplace_back();
  resource.resource_type = step == 0 ? kBrokerResource : kGroupResource;
  resource.resource_name = step == 0 ? "" : ShareMember::kGroup;
  for (const auto& [name, value] : steps[step]) {
    resource.configs.emplace_back().name = name;
    resource.configs.back().value = value;
  }
  client_->ask<kafka::IncrementalAlterConfigsResponse>(
      kNoBroker, request, kSharesLimit, [this, step](const auto& response) {
        if (response.ok() && (*response)->responses.at(0).error_code == 0) {
          return configure(step + 1);
        }
        if (response.ok()) progress_ = (*response)->responses[0].error_message.value_or("");
        progress_ += " (the share group is not configured)";
        client_->ask_another();
        loop_->after(kSharesPause, [this, step] { configure(step); });
      });
}

void Shares::begin_work() {
  const auto replicas = static_cast<int16_t>(std::min<size_t>(3, cluster_.broker_names().size()));
  const TopicWanted jobs{ShareMember::kTopic, options_.partitions, replicas,
                         cluster_.options().tier.added_to({})};
  admin_->create(jobs, [this](Uuid, bool) {
    producer_client_ = new_client();
    producer_ = std::make_unique<Producer>(
        *producer_client_, Producer::Options{.key_of = key_of_job}, findings_,
        [](const ProducedBatch&, Offset) {}, is_behind_);
    produce();
    for (int i = 0; i < options_.members; ++i) {
      members_.push_back(
          std::make_unique<ShareMember>(new_client(), absl::StrCat("member-", i), ledger_));
    }
    restart_members();
    look_at_offsets();
  });
  loop_->after(Duration(random_->below(3'000'000)), [this, replicas] {
    admin_->create(
        {kDeadLetterTopic, 1, replicas, {{"errors.deadletterqueue.group.enable", "true"}}},
        [this](Uuid, bool) {
          reader_client_ = new_client();
          reader_client_->follow(kDeadLetterTopic);
          read_dead_letters();
        });
  });
}

// The topic has one idempotent producer, so a record's sequence number is its offset.
void Shares::produce() {
  if (finishing_) return;
  if (producer_->unacknowledged() < 20) {
    const size_t partition = random_->below(produced_.size());
    std::vector<std::string> values(1 + random_->below(5));
    for (std::string& value : values) {
      value = absl::StrCat("job ", random_->next());
      if (options_.keys > 0 && random_->chance(90)) {
        value = absl::StrCat(random_->below(static_cast<uint64_t>(options_.keys)), "=", value);
      }
      // Timestamps are cut to milliseconds.
      const Instant due = loop_->now() + std::chrono::milliseconds(options_.delay_ms - 2);
      ledger_.produced({static_cast<int32_t>(partition), produced_[partition]++}, value,
                       key_of_job(value), options_.clocks_are_right ? due : Instant::min());
    }
    producer_->send(ShareMember::kTopic, static_cast<int32_t>(partition), std::move(values));
  }
  // An ordered group is slower, and must catch up before the run ends.
  const auto spread = (options_.keys > 0 ? 8 : 2) * static_cast<uint64_t>(options_.pause.count());
  loop_->after(Duration(1 + random_->below(spread)), [this] { produce(); });
}

void Shares::restart_members() {
  const auto spread = 100 * static_cast<uint64_t>(options_.pause.count());
  loop_->after(Duration(1 + random_->below(spread)), [this] {
    if (finishing_) return;
    const size_t i = random_->below(members_.size());
    members_[i] = std::make_unique<ShareMember>(new_client(), absl::StrCat("member-", i), ledger_);
    restart_members();
  });
}

void Shares::read_dead_letters() {
  const auto again = [this] {
    reader_client_->refresh();
    loop_->after(kSharesPause, [this] { read_dead_letters(); });
  };
  const auto leader = reader_client_->leader(kDeadLetterTopic, 0);
  if (!leader.has_value()) return again();
  kafka::FetchRequest request;
  request.max_wait_ms = 1000;
  request.min_bytes = 1;
  request.topics.emplace_back().topic_id = reader_client_->topic(kDeadLetterTopic)->id;
  auto& partition = request.topics[0].partitions.emplace_back();
  partition.fetch_offset = dead_letters_read_.value();
  partition.partition_max_bytes = 1 << 20;
  reader_client_->ask<kafka::FetchResponse>(
      leader->leader, request, kSharesLimit, [this, again](const auto& response) {
        if (!response.ok() || (*response)->responses.empty()) return again();
        const Buffer bytes = (*response)->responses[0].partitions.at(0).records.value_or(Buffer());
        for (kafka::BatchStream batches(bytes.view()); const auto batch = batches.next();) {
          kafka::RecordReader reader(*batch, batch->payload());
          while (const auto record = reader.next()) record_dead_letter(*record, ledger_);
          dead_letters_read_ = batch->next_offset();
        }
        again();
      });
}

void Shares::finish() {
  finishing_ = true;
  look_at_offsets();
}

// Starts once the group exists and the run is finishing, whichever is later.
void Shares::look_at_offsets() {
  if (!finishing_ || members_.empty()) return;
  kafka::DescribeShareGroupOffsetsRequest request;
  request.groups.emplace_back().group_id = ShareMember::kGroup;
  auto& topic = request.groups[0].topics.emplace().emplace_back();
  topic.topic_name = ShareMember::kTopic;
  for (int32_t i = 0; i < options_.partitions; ++i) topic.partitions.push_back(i);
  members_[0]->client().ask<kafka::DescribeShareGroupOffsetsResponse>(
      members_[0]->coordinator(), request, kSharesLimit, [this](const auto& response) {
        progress_ = "the share group's offsets are not known";
        if (response.ok() && !(*response)->groups.at(0).topics.empty()) {
          progress_.clear();
          for (const auto& one : (*response)->groups[0].topics[0].partitions) {
            const int64_t end = produced_.at(static_cast<size_t>(one.partition_index));
            if (one.error_code == 0 && one.start_offset == end && one.lag == 0) continue;
            absl::StrAppend(&progress_, "share partition ", one.partition_index, " stands at ",
                            one.start_offset, " of ", end, ", error ", one.error_code, ". ");
          }
        }
        if (!progress_.empty()) loop_->after(kSharesPause, [this] { look_at_offsets(); });
      });
}

std::string Shares::unfinished() {
  if (options_.members == 0) return "";
  if (!progress_.empty()) {
    std::string out = progress_;
    for (const auto& member : members_) absl::StrAppend(&out, " last heard: ", member->trouble());
    return out + "; ";
  }
  const Client::Topic* const topic =
      reader_client_ == nullptr ? nullptr : reader_client_->topic(kDeadLetterTopic);
  if (topic == nullptr) return "the dead letter topic is not there; ";
  for (const std::string& name : cluster_.broker_names()) {
    broker::Broker* const broker = cluster_.broker(name);
    const auto replica =
        broker == nullptr ? nullptr : broker->partitions().find({topic->id, PartitionIndex{0}});
    if (replica != nullptr && replica->view().log_end > dead_letters_read_) {
      return "not all dead letters are read; ";
    }
  }
  return "";
}

}  // namespace barnabas::simulation
