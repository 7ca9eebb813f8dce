#include "tests/simulation/transactions/risky_writer.h"

#include <absl/strings/str_cat.h>

#include <utility>

namespace barnabas::simulation {
namespace {

constexpr char kRiskyWriterNode[] = "risky writer";
constexpr uint64_t kRiskyKeys = 4;
constexpr uint64_t kRiskyWritesMax = 4;

}  // namespace

RiskyWriter::RiskyWriter(Cluster& cluster, const RiskyOptions& options)
    : cluster_(cluster), options_(options), random_(cluster.fork(kRiskyWriterNode)) {}

RiskyWriter::~RiskyWriter() {
  if (client_ != nullptr) cluster_.simulation().kill(kRiskyWriterNode);
}

void RiskyWriter::start() {
  if (options_.partitions == 0 || !options_.transactional) return;
  loop_ = &cluster_.simulation().start_node(kRiskyWriterNode);
  start_producer();
}

// Each has a new id. Otherwise its next marker would end a transaction that hangs on one replica.
void RiskyWriter::start_producer() {
  const std::string id = absl::StrCat("risky-writer-", written_);
  client_ = std::make_unique<TransactionalClient>(
      std::make_unique<Client>(cluster_.network(), *loop_, random_->fork(id), cluster_.bootstrap()),
      TransactionalClient::Options{id, random_->chance(50), std::chrono::seconds(5), nullptr});
  init();
}

void RiskyWriter::finish() {
  finishing_ = true;
  pause_ = std::chrono::milliseconds(20);
  if (client_ != nullptr) init();
}

std::string RiskyWriter::unfinished() const {
  if (client_ == nullptr || finished_) return "";
  return absl::StrCat("the risky writer cannot commit, last heard: ", client_->trouble(), "; ");
}

TransactionalClient::Done RiskyWriter::then(std::function<void()> next) {
  return [this, next = std::move(next)](kafka::ErrorCode error) {
    const Duration pause(1 + random_->below(static_cast<uint64_t>(pause_.count())));
    client_->after(pause, error == kafka::ErrorCode::kNone ? next : [this] { init(); });
  };
}

void RiskyWriter::init() {
  client_->init(then([this] { write(1 + random_->below(kRiskyWritesMax)); }));
}

void RiskyWriter::write(uint64_t left) {
  if (left == 0) return end();
  const TransactionalWrite record{
      RiskyRecords::kTopic,
      static_cast<int32_t>(random_->below(static_cast<uint64_t>(options_.partitions))),
      absl::StrCat("transactional ", ++written_), absl::StrCat("key ", random_->below(kRiskyKeys))};
  client_->add_partitions({record}, [this, record, left](kafka::ErrorCode error) {
    const TransactionalClient::Done next = then([this, left] { write(left - 1); });
    if (error != kafka::ErrorCode::kNone) return next(error);
    client_->produce(record, next);
  });
}

void RiskyWriter::end() {
  client_->end(finishing_ || random_->chance(60), then([this] {
                 finished_ = finishing_;
                 if (finished_) return;
                 if (client_->lost_a_request() || random_->chance(50)) {
                   return loop_->post([this] { start_producer(); });
                 }
                 write(1 + random_->below(kRiskyWritesMax));
               }));
}

}  // namespace barnabas::simulation
