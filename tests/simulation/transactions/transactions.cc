#include "tests/simulation/transactions/transactions.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "tests/simulation/clients/consumer.h"
#include "tests/simulation/clients/risky_records.h"

namespace barnabas::simulation {
namespace {

constexpr char kTransactionsNode[] = "transactional programs";

std::vector<TopicWanted> transaction_topics() {
  // Small segments, so that snapshots and indexes are written and read.
  return {{.name = TransactionStage::kLogTopic,
           .partitions = TransactionStage::kLogPartitions,
           .configs = {{"segment.bytes", "8000"}}},
          {.name = TransactionStage::kCopyTopic, .configs = {}},
          {.name = TransactionStage::kTableTopic,
           .configs = {{"cleanup.policy", "compact"},
                       {"segment.bytes", "3000"},
                       {"min.cleanable.dirty.ratio", "0.2"},
                       {"delete.retention.ms", "500"}}}};
}

}  // namespace

class Transactions::PartitionReader final : public Reader {
 public:
  PartitionReader(Transactions& of, Pass& pass, const std::string& topic, int32_t partition)
      : stage_(of.stage_),
        pass_(pass),
        is_input_(&pass == &of.first_pass_ && topic == TransactionStage::kLogTopic &&
                  partition == 0),
        id_{of.admin_client_->topic(topic)->id, PartitionIndex{partition}},
        name_(absl::StrCat(topic, "-", partition)),
        client_(of.new_client()),
        consumer_(*client_, topic, id_.topic, partition, stage_.findings, *this,
                  {.session = client_->random().chance(50),
                   .read_committed = true,
                   .compacted = topic == TransactionStage::kTableTopic}) {}

  void record(const Uuid&, int32_t, const ConsumedRecord& record) override {
    stage_.ledger.read(std::string(record.value), pass_.seen);
    if (is_input_) stage_.input.push_back(record.offset);
  }
  void high_watermark(const Uuid&, int32_t, int32_t, Offset) override {}
  void skipped(const Uuid&, int32_t, Offset, Offset) override {}

  // Empty if no replica has more than it has read.
  std::string unfinished(Cluster& cluster) const {
    for (const std::string& name : cluster.broker_names()) {
      broker::Broker* const broker = cluster.broker(name);
      const auto replica = broker == nullptr ? nullptr : broker->partitions().find(id_);
      if (replica == nullptr || replica->view().log_end <= consumer_.position()) continue;
      return absl::StrCat("the read_committed reader of ", name_, " stands at ",
                          consumer_.position().value(), ", last heard: ", consumer_.trouble(),
                          "; ");
    }
    return "";
  }

 private:
  TransactionStage& stage_;
  Pass& pass_;
  const bool is_input_;
  const metadata::TopicPartition id_;
  const std::string name_;
  const std::unique_ptr<Client> client_;
  Consumer consumer_;
};

Transactions::Transactions(Cluster& cluster, TransactionOptions options, Findings& findings,
                           IsBehind is_behind)
    : cluster_(cluster),
      options_(options),
      is_behind_(std::move(is_behind)),
      random_(cluster.fork("transactions")),
      stage_(findings) {
  stage_.pause = options_.pause;
}

Transactions::~Transactions() {
  if (loop_ != nullptr) cluster_.simulation().kill(kTransactionsNode);
}

std::unique_ptr<Client> Transactions::new_client() {
  return std::make_unique<Client>(cluster_.network(), *loop_,
                                  random_->fork(absl::StrCat("client ", clients_++)),
                                  cluster_.bootstrap());
}

void Transactions::start() {
  if (options_.writers == 0) return;
  loop_ = &cluster_.simulation().start_node(kTransactionsNode);
  admin_client_ = new_client();
  admin_ = std::make_unique<TopicAdmin>(*admin_client_, stage_.findings);
  admin_client_->on_refreshed([this] { begin_work(); });
  for (TopicWanted& topic : transaction_topics()) {
    topic.replication_factor =
        static_cast<int16_t>(std::min<size_t>(3, cluster_.broker_names().size()));
    topic.configs = cluster_.options().tier.added_to(std::move(topic.configs));
    admin_client_->follow(topic.name);
    admin_->create(std::move(topic), [](Uuid, bool) {});
  }
}

void Transactions::begin_work() {
  if (!slots_.empty()) return;
  for (const TopicWanted& topic : transaction_topics()) {
    if (admin_client_->topic(topic.name) == nullptr) return;
  }
  start_readers(first_pass_);
  for (int i = 0; i <= options_.writers; ++i) {
    slots_.push_back({i == 0 ? std::string("copier") : absl::StrCat("writer-", i)});
    start_program(slots_.size() - 1);
  }
  replace_programs();
}

void Transactions::start_readers(Pass& pass) {
  for (const TopicWanted& topic : transaction_topics()) {
    for (int32_t partition = 0; partition < topic.partitions; ++partition) {
      pass.readers.push_back(std::make_unique<PartitionReader>(*this, pass, topic.name, partition));
    }
  }
}

void Transactions::start_program(size_t slot) {
  const auto is_deposed = [this](BrokerId broker) {
    for (int32_t i = 0; i < cluster_.options().broker.offsets_partitions; ++i) {
      if (is_behind_(broker, "__consumer_offsets", i)) return true;
    }
    return false;
  };
  TransactionalClient::Options options{slots_[slot].id, random_->chance(options_.version_2_percent),
                                       options_.timeout, is_deposed};
  slots_[slot].program = std::make_unique<TransactionalProgram>(
      std::make_unique<TransactionalClient>(new_client(), std::move(options)), slot == 0, stage_,
      *random_);
}

void Transactions::replace_programs() {
  const auto spread = 2 * static_cast<uint64_t>(options_.life.count()) / slots_.size();
  loop_->after(Duration(1 + random_->below(spread)), [this] {
    if (stage_.finishing) return;
    const size_t index = random_->below(slots_.size());
    Slot& slot = slots_[index];
    if (random_->chance(40)) {
      slot.program->supersede();
      slot.zombie = std::move(slot.program);
    } else if (index > 0 && random_->chance(40)) {
      // Only a timeout ends the transaction that the old id may have open.
      slot.id = absl::StrCat("writer-", index, ".", clients_);
    }
    start_program(index);
    replace_programs();
  });
}

void Transactions::finish() {
  stage_.finishing = true;
  stage_.pause = options_.pause;
  for (Slot& slot : slots_) slot.zombie.reset();
}

void Transactions::slow_down(Duration pause) {
  stage_.pause = 10 * pause;
  options_.life = 100 * pause;
}

std::string Transactions::open_transactions() {
  for (const std::string& name : cluster_.broker_names()) {
    broker::Broker* const broker = cluster_.broker(name);
    if (broker == nullptr) continue;
    for (const auto& replica : broker->partitions().all()) {
      if (replica->topic() == RiskyRecords::kTopic) continue;  // it may have lost a marker
      const partition::PartitionView view = replica->view();
      if (view.open_transactions == 0 && view.last_stable_offset == view.high_watermark) continue;
      return absl::StrCat("I48: the last stable offset of ", replica->topic(), "-",
                          replica->id().index.value(), " on ", name, " stands at ",
                          view.last_stable_offset.value(), " of ", view.high_watermark.value(),
                          "; ");
    }
  }
  return "";
}

std::string Transactions::unfinished() {
  if (options_.writers == 0) return "";
  if (slots_.empty()) return "the topics for transactions are not there; ";
  for (const Slot& slot : slots_) {
    if (slot.program->finished()) continue;
    return absl::StrCat(slot.id, " is not done, last heard: ", slot.program->client().trouble(),
                        "; ", open_transactions());
  }
  std::string out = open_transactions();
  for (const Pass* pass : {&first_pass_, &second_pass_}) {
    for (const auto& reader : pass->readers) out += reader->unfinished(cluster_);
  }
  return out;
}

void Transactions::read_again() {
  if (!slots_.empty()) start_readers(second_pass_);
}

void Transactions::judge() {
  if (slots_.empty()) return;
  stage_.ledger.judge(first_pass_.seen);
  stage_.ledger.judge(second_pass_.seen);
  stage_.ledger.judge_offset(slots_.front().program->position());
}

}  // namespace barnabas::simulation
