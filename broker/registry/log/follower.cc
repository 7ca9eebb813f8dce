#include "broker/registry/log/follower.h"

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "common/probe.h"
#include "kafka/records/builder.h"
#include "proto/admin.pb.h"

namespace barnabas::registry {
namespace {

// However short delete.retention.ms is, a load is trusted for this long.
constexpr Duration kShortestAbsence = std::chrono::seconds(10);

absl::Status stopping() { return absl::UnavailableError("this broker is stopping"); }

Buffer as_batch(const Records& records, WallTime at) {
  kafka::BatchBuilder builder;
  for (const Record& record : records) {
    builder.append(at.time_since_epoch().count(), record.key, record.value);
  }
  return Buffer::own(builder.finish());
}

// Whether `known` is at least as new as the controller's answer.
bool agrees_with(const proto::DescribeTopicsAnswer& answer, const TopicState& known) {
  if (answer.topics_size() != 1) return false;
  const proto::TopicView& topic = answer.topics(0);
  if (topic.error().code() == static_cast<int>(kafka::ErrorCode::kUnknownTopicOrPartition)) {
    return !known.exists();
  }
  return known.exists() && topic.id() == known.id.bytes() && !topic.partitions().empty() &&
         topic.partitions(0).leader_epoch() <= known.epoch.value();
}

}  // namespace

void Follower::start() {
  caught_up_at_ = load_began_at_ = parts_.loop.now();
  advance();
}

void Follower::stop() {
  is_stopped_ = true;
  timer_.cancel();
  link_.reset();
  ++request_;
  advance_soon();
}

void Follower::sync(Proof proof, Instant deadline, Done done) {
  Stage stage = proof == Proof::kController ? Stage::kAwaitsController : Stage::kAwaitsRead;
  INJECTED_BUG("registry: trusts any leader", stage = Stage::kAwaitsRead);
  waiters_.push_back({stage, false, deadline, std::move(done)});
  advance_soon();
}

void Follower::append(const Records& records, Position decided_at, Instant deadline, Done done) {
  CHECK(!append_.has_value()) << "a second append";
  CHECK(!records.empty());
  append_ =
      Append{decided_at, as_batch(records, parts_.loop.clock().wall()), deadline, std::move(done)};
  keeps_turn_ = true;
  advance_soon();
}

void Follower::end_turn() {
  if (!std::exchange(keeps_turn_, false)) return;
  has_more_ = true;
  advance_soon();
}

// ---- The next step ----

void Follower::advance_soon() {
  if (std::exchange(is_advance_posted_, true)) return;
  parts_.loop.post([weak = weak_from_this()] {
    const auto self = weak.lock();
    if (self == nullptr) return;
    self->is_advance_posted_ = false;
    self->advance();
  });
}

void Follower::advance() {
  if (is_stopped_) {
    finish_waiters([](const Waiter&) { return true; }, stopping());
    return finish_append(stopping());
  }
  follow_image();
  if (append_.has_value() && (append_->at != position() || replayer_.is_loading())) {
    reached("registry: a write was decided again");
    finish_append(absl::AbortedError("a concurrent change was appended first"));
  }
  if (!topic_.is_known) {
    trouble_ = "this broker has no metadata yet";
    finish_waiters([](const Waiter&) { return true; }, absl::UnavailableError(trouble_));
  } else if (!topic_.exists()) {
    for (Waiter& waiter : waiters_) {
      if (waiter.stage != Stage::kAwaitsRead) continue;
      waiter.stage = waiter.is_confirmed ? Stage::kInRead : Stage::kAwaitsController;
    }
    replayer_.reached_end(Offset{0});
    caught_up();
  } else if (!pauses_) {
    ask_leader();
  }
  if (!pauses_) ask_controller();

  const bool is_awaited = !waiters_.empty() || append_.has_value();
  const Instant due = parts_.loop.now() + (is_awaited ? kRetryInterval : kPollInterval);
  if (timer_.pending() && timer_at_ <= due) return;
  timer_at_ = due;
  timer_.at(due, [this] { tick(); });
}

void Follower::tick() {
  pauses_ = false;
  const Instant now = parts_.loop.now();
  const std::string why = trouble_.empty() ? "its leader has not responded" : trouble_;
  finish_waiters([&](const Waiter& waiter) { return waiter.deadline <= now; },
                 absl::UnavailableError("cannot read _schemas: " + why));
  if (append_.has_value() && append_->deadline <= now) {
    finish_append(absl::UnavailableError(trouble_.empty() ? append_->refusal : trouble_));
  }
  has_more_ |= now - asked_at_ >= kPollInterval;
  advance();
  report();
}

void Follower::follow_image() {
  TopicState next;
  parts_.session.with_image([&](const metadata::Image& image) {
    next = topic_state(image, parts_.listener, parts_.replication);
  });
  const TopicState before = std::exchange(topic_, std::move(next));
  replayer_.set_original_offsets(topic_.is_copy);
  if (topic_.id != before.id) start_again(/*is_loss=*/before.exists());
  if (topic_.id == before.id && topic_.epoch == before.epoch &&
      topic_.leader_address == before.leader_address && topic_.is_known == before.is_known) {
    return;
  }
  link_.reset();
  request_failed(topic_.leader == kNoBroker ? "it has no leader" : "");
  pauses_ = false;
  if (topic_.leader == parts_.self || !topic_.leader_address || !topic_.is_known) return;
  peer::RequestLinkEvents& events = *this;
  link_ = std::make_unique<peer::RequestLink>(parts_.dialer, parts_.loop, Channel::kReport,
                                              *random_, events);
  link_->connect(*topic_.leader_address);
}

void Follower::start_again(bool is_loss) {
  replayer_.start_again(is_loss);
  load_began_at_ = parts_.loop.now();
  has_more_ = true;
}

// ---- The controller ----

void Follower::ask_controller() {
  if (is_asking_controller_ ||
      move_waiters(Stage::kAwaitsController, Stage::kAskedController) == 0) {
    return;
  }
  is_asking_controller_ = true;
  proto::AdminRequest request;
  request.mutable_describe_topics()->add_names(metadata::kSchemasTopic);
  request.mutable_describe_topics()->set_partitions(true);
  parts_.session.admin(
      std::move(request), kControllerWait,
      [weak = weak_from_this(), &loop = parts_.loop](absl::StatusOr<proto::AdminAnswer> answer) {
        loop.post([weak, answer = std::move(answer)] {
          if (const auto self = weak.lock()) self->controller_answered(answer);
        });
      });
}

void Follower::controller_answered(const absl::StatusOr<proto::AdminAnswer>& answer) {
  is_asking_controller_ = false;
  advance_soon();
  if (is_stopped_) return;
  follow_image();
  if (!answer.ok() || !agrees_with(answer->describe_topics(), topic_)) {
    move_waiters(Stage::kAskedController, Stage::kAwaitsController);
    pauses_ = true;
    return;
  }
  for (Waiter& waiter : waiters_) waiter.is_confirmed |= waiter.stage == Stage::kAskedController;
  move_waiters(Stage::kAskedController, Stage::kAwaitsRead);
}

// ---- The leader ----

void Follower::ask_leader() {
  const bool is_local = topic_.leader == parts_.self;
  if (is_asking_leader_ || (!is_local && (link_ == nullptr || !link_->ready()))) return;
  if (move_waiters(Stage::kAwaitsRead, Stage::kInRead) == 0 && !append_ && !has_more_) return;
  // Compaction may have removed a tombstone that this broker has not read.
  asked_at_ = parts_.loop.now();
  const Duration absence = asked_at_ - std::max(caught_up_at_, load_began_at_);
  if (absence > std::max(topic_.tombstone_life / 2, kShortestAbsence) &&
      position().next > Offset{0}) {
    start_again(/*is_loss=*/false);
  }
  kafka::SchemaLogRequest request;
  request.broker_id = parts_.self.value();
  request.topic_id = topic_.id;
  request.leader_epoch = topic_.epoch.value();
  request.offset = position().next.value();
  request.last_epoch = replayer_.last_epoch().value();
  request.keeps_turn = keeps_turn_;
  if (append_.has_value() && append_->at == position()) request.batch = append_->batch;
  is_asking_leader_ = true;
  auto answered = [weak = weak_from_this(), number = ++request_](
                      const absl::Status& status, const kafka::SchemaLogResponse& response) {
    const auto self = weak.lock();
    if (self == nullptr || self->request_ != number) return;
    status.ok() ? self->leader_answered(response) : self->request_failed(status.ToString());
    self->advance_soon();
  };
  if (!is_local) {
    return link_->call<kafka::SchemaLogResponse>(request, {}, LogLeader::kCommitWait, answered);
  }
  parts_.leader.serve(request, parts_.loop, std::bind_front(answered, absl::OkStatus()));
}

void Follower::leader_answered(const kafka::SchemaLogResponse& response) {
  if (const auto error = static_cast<kafka::ErrorCode>(response.error_code);
      error != kafka::ErrorCode::kNone) {
    return request_failed(absl::StrCat("its leader, broker ", topic_.leader.value(), ", responded ",
                                       std::string(kafka::error_name(error))));
  }
  // After a trim, this broker must not know more than one that has just started.
  const bool is_trimmed = std::exchange(log_start_, response.log_start) < response.log_start &&
                          position().next > Offset{0};
  if (response.diverges || is_trimmed) {
    start_again(/*is_loss=*/true);
    return request_failed("it is being read again");
  }
  const Position before = position();
  const absl::Status taken =
      replayer_.take(response.records.view(), [&](const kafka::BatchView& one) {
        if (!append_.has_value() || one.base_offset() != append_->at.next) return;
        const bool is_own =
            one.stored_crc() == kafka::BatchView::parse(append_->batch.view())->stored_crc();
        if (is_own && !response.is_appended) reached("registry: a read showed an append's outcome");
        append_->has_landed = append_->at == before && (is_own || response.is_appended);
      });
  if (!taken.ok()) return request_failed(std::string(taken.message()));
  is_asking_leader_ = false;
  if (append_.has_value() && append_->has_landed) {
    keeps_turn_ = false;
    finish_append(absl::OkStatus());
  } else if (append_.has_value() && position() == before) {
    if (!response.error_message.empty()) append_->refusal = response.error_message;
    pauses_ = true;
  }
  if (!response.records.empty() && position().next.value() < response.high_watermark) {
    has_more_ = true;
    pauses_ |= position() == before;
    move_waiters(Stage::kInRead, Stage::kAwaitsRead);
    return;
  }
  replayer_.reached_end(Offset{response.high_watermark});
  caught_up();
}

void Follower::link_lost() {
  request_failed(absl::StrCat("its leader, broker ", topic_.leader.value(), ", cannot be reached"));
}

void Follower::request_failed(std::string why) {
  ++request_;
  is_asking_leader_ = false;
  has_more_ = pauses_ = true;
  trouble_ = std::move(why);
  move_waiters(Stage::kInRead, Stage::kAwaitsRead);
}

void Follower::caught_up() {
  has_more_ = false;
  trouble_.clear();
  caught_up_at_ = parts_.loop.now();
  finish_waiters([](const Waiter& waiter) { return waiter.stage == Stage::kInRead; },
                 absl::OkStatus());
}

void Follower::report() const {
  Conditions& conditions = *parts_.conditions;
  const bool is_unavailable = !topic_.is_known || behind_for() > kUnavailableAfter;
  conditions.set(Condition::kSchemasUnavailable, "",
                 !is_unavailable
                     ? ""
                     : "cannot read _schemas: " +
                           (trouble_.empty() ? "its leader has not responded" : trouble_));
  conditions.set(Condition::kSchemasAtRisk, "", topic_.risk);
  conditions.set(Condition::kSchemasLost, "", replayer_.lost());
}

// ---- Those that wait ----

size_t Follower::move_waiters(Stage from, Stage to) {
  size_t moved = 0;
  for (Waiter& waiter : waiters_) {
    if (waiter.stage != from) continue;
    waiter.stage = to;
    ++moved;
  }
  return moved;
}

void Follower::finish_waiters(absl::FunctionRef<bool(const Waiter&)> is_due,
                              const absl::Status& status) {
  for (Waiter& waiter : waiters_) {
    if (!is_due(waiter)) continue;
    const bool lacks_controller =
        !status.ok() && !is_stopped_ && topic_.is_known && waiter.stage <= Stage::kAskedController;
    parts_.loop.post(std::bind_front(
        std::exchange(waiter.done, nullptr),
        lacks_controller
            ? absl::UnavailableError("no controller has confirmed the leader of _schemas")
            : status));
  }
  std::erase_if(waiters_, [](const Waiter& waiter) { return waiter.done == nullptr; });
}

void Follower::finish_append(absl::Status status) {
  if (!append_.has_value()) return;
  parts_.loop.post(std::bind_front(std::move(append_->done), std::move(status)));
  append_.reset();
}

}  // namespace barnabas::registry
