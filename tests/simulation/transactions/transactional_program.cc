#include "tests/simulation/transactions/transactional_program.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

namespace barnabas::simulation {
namespace {

using kafka::ErrorCode;

constexpr uint32_t kCommitPercent = 70;
constexpr ptrdiff_t kInputPerTransaction = 8;

// What a timeout, another process or a lost request may cause.
bool may_happen(ErrorCode error) {
  return error == ErrorCode::kInvalidProducerEpoch || error == ErrorCode::kProducerFenced ||
         error == ErrorCode::kInvalidTxnState || error == ErrorCode::kTransactionAbortable ||
         error == ErrorCode::kOutOfOrderSequenceNumber;
}

}  // namespace

TransactionalProgram::TransactionalProgram(std::unique_ptr<TransactionalClient> client, bool copier,
                                           TransactionStage& stage, Random& random)
    : client_(std::move(client)), copier_(copier), stage_(stage), random_(random) {
  init();
}

bool TransactionalProgram::finished() const {
  return idle_ && (!copier_ || stage_.input.empty() || position_ > stage_.input.back());
}

TransactionalClient::Done TransactionalProgram::then(std::function<void()> next) {
  return [this, next = std::move(next)](ErrorCode error) {
    if (error == ErrorCode::kNone) return next();
    if (!may_happen(error)) {
      stage_.findings.report(
          "I53 a sound request is refused with a retriable error at most",
          absl::StrCat(client_->options().id, ": ", std::string(kafka::error_name(error))));
    }
    init();
  };
}

void TransactionalProgram::init() {
  if (!superseded_) client_->init(then([this] { pause_and_begin(); }));
}

void TransactionalProgram::pause_and_begin() {
  if (!client_->options().version_2 && client_->lost_a_request()) return init();
  // Half of the transactions follow at once, and race the markers of the one before.
  const auto most = static_cast<uint64_t>(stage_.pause.count());
  const Duration pause(random_.chance(50) && !idle_ ? 0 : 1 + random_.below(most));
  client_->after(pause, [this] {
    if (!copier_) return begin_writing();
    client_->fetch_offset([this](Offset position) { begin_copying(position); });
  });
}

void TransactionalProgram::add_write(std::string topic, int32_t partition, std::string key) {
  const std::string value =
      absl::StrCat("transaction ", transaction_, " of ", client_->options().id, ", write ",
                   writes_.size(), " to ", topic, "-", partition);
  stage_.ledger.writes(transaction_, value, key);
  writes_.push_back({std::move(topic), partition, value, std::move(key)});
}

void TransactionalProgram::begin_writing() {
  transaction_ = stage_.ledger.begin();
  writes_.clear();
  for (uint64_t i = 1 + random_.below(3); i > 0; --i) {
    add_write(TransactionStage::kLogTopic,
              static_cast<int32_t>(random_.below(TransactionStage::kLogPartitions)));
  }
  if (random_.chance(60)) {
    add_write(TransactionStage::kTableTopic, 0,
              absl::StrCat(client_->options().id, " ", random_.below(4)));
  }
  client_->add_partitions(writes_, then([this] { send_writes(); }));
}

void TransactionalProgram::begin_copying(Offset position) {
  position_ = position;
  const auto first = std::ranges::lower_bound(stage_.input, position);
  idle_ = first == stage_.input.end();
  if (idle_) return pause_and_begin();
  const ptrdiff_t count = stage_.input.end() - first;
  next_position_ =
      first[(stage_.finishing ? count : std::min(count, kInputPerTransaction)) - 1].next();
  transaction_ = stage_.ledger.begin();
  stage_.ledger.consumes(transaction_, position_, next_position_);
  writes_.clear();
  add_write(TransactionStage::kCopyTopic, 0);
  client_->add_partitions(writes_, then([this] { send_writes(); }));
}

void TransactionalProgram::send_writes() {
  unacknowledged_ = writes_.size() + (copier_ ? 1 : 0);
  const auto acknowledged = then([this] {
    if (--unacknowledged_ == 0) end();
  });
  for (const TransactionalWrite& write : writes_) client_->produce(write, acknowledged);
  if (copier_) client_->commit_offset(next_position_, acknowledged);
}

void TransactionalProgram::end() {
  const bool commit = stage_.finishing || random_.chance(kCommitPercent);
  if (commit) stage_.ledger.commit_sent(transaction_);
  client_->end(commit, then([this, commit] { ended(commit); }));
}

void TransactionalProgram::ended(bool commit) {
  if (commit) stage_.ledger.commit_acknowledged(transaction_);
  if (commit && stage_.finishing && !copier_) {
    idle_ = true;
  } else if (!commit && !client_->options().version_2 && random_.chance(50)) {
    client_->after(Duration(random_.below(30'000)), [this] { send_stray_write(); });
  } else {
    pause_and_begin();
  }
}

// A write of the aborted transaction that was delayed. It may come before the marker or after it.
void TransactionalProgram::send_stray_write() {
  add_write(writes_.front().topic, writes_.front().partition);
  client_->produce(writes_.back(), then([this] { pause_and_begin(); }));
}

}  // namespace barnabas::simulation
