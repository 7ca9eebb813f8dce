#include "tests/simulation/gray/progress_probe.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <functional>

#include "kafka/messages/find_coordinator.h"
#include "kafka/messages/offset_commit.h"
#include "tests/simulation/clients/producer.h"
#include "tests/simulation/transactions/transactional_client.h"

namespace barnabas::simulation {
namespace {

constexpr char kProbeNode[] = "probe";
constexpr Duration kProbeTick = std::chrono::milliseconds(250);
constexpr Duration kProbeRetry = std::chrono::milliseconds(20);
constexpr Duration kProbeRequestLimit = std::chrono::milliseconds(1500);
constexpr Duration kProbeTransactionTimeout = std::chrono::seconds(10);

class WriteProbe final : public ProbeClient {
 public:
  WriteProbe(std::unique_ptr<Client> client, int32_t partition, Findings& findings,
             Workload& workload)
      : ProbeClient(absl::StrCat("writes to partition ", partition), *client),
        owned_(std::move(client)),
        partition_(partition),
        producer_(
            *owned_, {}, findings, [this](const ProducedBatch&, Offset) { succeeded(); },
            std::bind_front(&Workload::is_behind, &workload)) {}

 private:
  void operate() override { producer_.send(ProgressProbe::kTopic, partition_, {"probe"}); }

  const std::unique_ptr<Client> owned_;
  const int32_t partition_;
  Producer producer_;
};

class CommitProbe final : public ProbeClient {
 public:
  CommitProbe(std::unique_ptr<Client> client, std::string group)
      : ProbeClient("commits of " + group, *client),
        owned_(std::move(client)),
        group_(std::move(group)) {}

 private:
  void operate() override {
    if (coordinator_ == kNoBroker) return find_coordinator();
    kafka::OffsetCommitRequest request;
    request.group_id = group_;
    request.generation_id_or_member_epoch = -1;
    request.topics.emplace_back().name = ProgressProbe::kTopic;
    request.topics[0].partitions.emplace_back().committed_offset = ++offset_;
    client().ask<kafka::OffsetCommitResponse>(
        coordinator_, request, kProbeRequestLimit,
        [this](absl::StatusOr<const kafka::OffsetCommitResponse*> response) {
          if (!response.ok() || (*response)->topics.at(0).partitions.at(0).error_code != 0) {
            return retry();
          }
          succeeded();
        },
        /*version=*/8);
  }

  void find_coordinator() {
    kafka::FindCoordinatorRequest request;
    request.key = group_;
    client().ask<kafka::FindCoordinatorResponse>(
        kNoBroker, request, kProbeRequestLimit,
        [this](absl::StatusOr<const kafka::FindCoordinatorResponse*> response) {
          if (!response.ok() || (*response)->error_code != 0) return retry();
          const kafka::FindCoordinatorResponse& found = **response;
          coordinator_ = BrokerId(found.node_id);
          client().knows(coordinator_,
                         {std::string(found.host), static_cast<uint16_t>(found.port)});
          operate();
        },
        /*version=*/3);
  }

  void retry() {
    coordinator_ = kNoBroker;
    client().loop().after(kProbeRetry, [this] { operate(); });
  }

  const std::unique_ptr<Client> owned_;
  const std::string group_;
  BrokerId coordinator_ = kNoBroker;
  int64_t offset_ = 0;
};

// Each transaction writes one record, to the partitions in turn.
class TransactionProbe final : public ProbeClient {
 public:
  TransactionProbe(std::unique_ptr<Client> client, const std::string& id, bool version_2)
      : ProbeClient("transactions of " + id, *client),
        producer_(std::move(client), {id, version_2, kProbeTransactionTimeout, nullptr}) {}

 private:
  // Runs `next` if the step succeeds, and otherwise starts over with a new epoch.
  TransactionalClient::Done then(std::function<void()> next) {
    return [this, next = std::move(next)](kafka::ErrorCode error) {
      has_epoch_ = error == kafka::ErrorCode::kNone;
      if (has_epoch_) return next();
      producer_.after(kProbeRetry, [this] { operate(); });
    };
  }

  void operate() override {
    if (!has_epoch_) return producer_.init(then([this] { operate(); }));
    partition_ = (partition_ + 1) % ProgressProbe::kPartitions;
    const TransactionalWrite write{ProgressProbe::kTopic, partition_, "probe"};
    const auto commit = [this] { producer_.end(/*commit=*/true, then([this] { succeeded(); })); };
    producer_.add_partitions(
        {write}, then([this, write, commit] { producer_.produce(write, then(commit)); }));
  }

  TransactionalClient producer_;
  bool has_epoch_ = false;
  int32_t partition_ = 0;
};

}  // namespace

void ProbeClient::tick(bool may_begin) {
  const Instant now = client_.loop().now();
  // As real clients do, it does not keep asking one broker whose metadata may be old.
  if (log_.waiting(now).has_value()) return client_.ask_another();
  if (!may_begin) return;
  log_.begin(now);
  operate();
}

ProgressProbe::ProgressProbe(Cluster& cluster, Findings& findings, Workload& workload)
    : cluster_(cluster),
      findings_(findings),
      workload_(workload),
      loop_(cluster.simulation().start_node(kProbeNode)),
      admin_client_(new_client("admin")),
      admin_(*admin_client_, findings) {
  admin_.create({kTopic, kPartitions, 3, {{"min.insync.replicas", "2"}}},
                [this](Uuid, bool) { add_clients(); });
}

ProgressProbe::~ProgressProbe() { cluster_.simulation().kill(kProbeNode); }

std::unique_ptr<Client> ProgressProbe::new_client(const std::string& name) {
  return std::make_unique<Client>(cluster_.network(), loop_, cluster_.fork("probe " + name),
                                  cluster_.bootstrap());
}

// Names that differ by one in their last character hash to consecutive partitions.
void ProgressProbe::add_clients() {
  for (int32_t i = 0; i < kPartitions; ++i) {
    const std::string name = absl::StrCat("probe-", i);
    clients_.push_back(
        std::make_unique<WriteProbe>(new_client(name + " writes"), i, findings_, workload_));
    clients_.push_back(std::make_unique<CommitProbe>(new_client(name + " commits"), name));
    clients_.push_back(std::make_unique<TransactionProbe>(new_client(name + " transactions"), name,
                                                          /*version_2=*/i != 0));
  }
  tick();
}

void ProgressProbe::tick() {
  for (const auto& client : clients_) client->tick(!is_stopping_);
  loop_.after(kProbeTick, [this] { tick(); });
}

bool ProgressProbe::is_idle() const {
  return !clients_.empty() && std::ranges::none_of(clients_, [this](const auto& client) {
    return client->log().waiting(loop_.now()).has_value();
  });
}

}  // namespace barnabas::simulation
