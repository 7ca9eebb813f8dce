#include "broker/directories/replica_move.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include "broker/directories/move_source.h"
#include "common/probe.h"
#include "common/status.h"

namespace barnabas::directories {
namespace {

constexpr int64_t kMinStepBytes = 1024;
constexpr Duration kLongestWait = std::chrono::milliseconds(500);

absl::Status directory_failed(const LogDir& directory) {
  return absl::UnavailableError(directory.path() + " has failed");
}

}  // namespace

std::string future_name(const TopicPartition& id) {
  return absl::StrCat(id.index.value(), ".", id.topic.text(), "-future");
}

std::optional<TopicPartition> parse_future_name(const std::string& name) {
  const size_t dot = name.find('.');
  int32_t index = 0;
  if (dot == std::string::npos || !absl::SimpleAtoi(name.substr(0, dot), &index))
    return std::nullopt;
  const TopicPartition id{Uuid::parse(name.substr(dot + 1, Uuid().text().size())).value_or(Uuid()),
                          PartitionIndex{index}};
  return name == future_name(id) ? std::optional(id) : std::nullopt;
}

struct ReplicaMove::Work {
  const partition::ReplicaDirectory replica;
  const std::string future;
  LogCopyReader reader;
  std::vector<FilePiece> pieces = {};
  uint64_t round_bytes = 0;
  // From the switch on.
  std::shared_ptr<partition::Shell> original = nullptr;
  partition::Checkpoints::Known known = {};
  Offset end = kNoOffset;  // set if the log has closed cleanly
  std::set<std::string> names = {};
};

ReplicaMove::ReplicaMove(const MoveContext& context, std::shared_ptr<partition::Partition> replica,
                         const LogDir& from, const LogDir& to, Events events)
    : context_(context),
      replica_(std::move(replica)),
      from_(from),
      to_(to),
      events_(std::move(events)),
      work_(std::make_shared<Work>(
          Work{partition::directory_of(id_, replica_->topic()),
               absl::StrCat(to.path(), "/", future_name(id_)),
               {from.storage().disk(),
                from.storage().path_of(partition::directory_of(id_, replica_->topic()))}})) {}

void ReplicaMove::run(const LogDir& on, Step step, void (ReplicaMove::*next)()) {
  on.replicas().worker().run([weak = weak_from_this(), &on, work = work_, phase = phase_,
                              step = std::move(step), next]() mutable -> Task {
    return [weak, &on, phase, next, status = step(*work)] {
      if (absl::IsInternal(status)) on.storage().fail(status);
      const std::shared_ptr<ReplicaMove> self = weak.lock();
      if (self == nullptr || self->phase_ != phase) return;
      status.ok() ? (*self.*next)() : self->fail(status);
    };
  });
}

void ReplicaMove::after(Duration delay, void (ReplicaMove::*next)()) {
  context_.loop.after(delay, [weak = weak_from_this(), phase = phase_, next] {
    if (const auto self = weak.lock(); self != nullptr && self->phase_ == phase) (*self.*next)();
  });
}

// ---- Copying ----

void ReplicaMove::start() {
  from_.replicas().set_moving(id_);
  // A queued retirement of an earlier copy would remove this one.
  to_.replicas().when_replicas_applied([weak = weak_from_this()] {
    if (const auto self = weak.lock(); self != nullptr && self->phase_ == Phase::kCopying)
      self->plan_round();
  });
}

void ReplicaMove::plan_round() {
  run(
      from_,
      [replica = replica_](Work& work) -> absl::Status {
        ASSIGN_OR_RETURN(work.round_bytes, begin_copy_round(*replica, work.reader));
        return absl::OkStatus();
      },
      &ReplicaMove::round_planned);
}

void ReplicaMove::round_planned() {
  if (work_->round_bytes > to_.room()) {
    return fail(absl::ResourceExhaustedError(
        absl::StrCat("there is no room for ", work_->round_bytes, " bytes")));
  }
  if (rounds_++ == 0 || work_->round_bytes > kMaxSwitchBytes) return read();
  // Without a controller, the replica would stay closed.
  context_.attached() ? close() : after(kLongestWait, &ReplicaMove::read);
}

void ReplicaMove::read() {
  step_began_ = context_.loop.now();
  const int64_t rate = phase_ == Phase::kCopying ? context_.bytes_per_second : 0;
  const int64_t bytes =
      rate == 0 ? kMaxStepBytes : std::clamp(rate / 4, kMinStepBytes, kMaxStepBytes);
  run(
      from_,
      [bytes](Work& work) -> absl::Status {
        ASSIGN_OR_RETURN(work.pieces, work.reader.read(static_cast<size_t>(bytes)));
        return absl::OkStatus();
      },
      &ReplicaMove::write);
}

void ReplicaMove::write() {
  if (to_.storage().state().full)
    return fail(absl::ResourceExhaustedError("the disk is nearly full"));
  run(
      to_,
      [&disk = to_.storage().disk()](Work& work) {
        return write_pieces(disk, work.future, work.pieces);
      },
      &ReplicaMove::written);
}

void ReplicaMove::written() {
  const LogCopyReader& reader = work_->reader;
  if (phase_ == Phase::kSwitching) return reader.round_is_done() ? publish() : read();
  events_.progress(reader.copied_bytes(), reader.copied_end(), /*closing=*/false);
  int64_t bytes = 0;
  for (const FilePiece& piece : work_->pieces) bytes += std::ssize(piece.bytes);
  if (const int64_t rate = context_.bytes_per_second; rate > 0) {
    const Duration wait =
        step_began_ + Duration(std::chrono::seconds(bytes)) / rate - context_.loop.now();
    if (wait > Duration::zero()) return after(std::min(wait, kLongestWait), &ReplicaMove::written);
  }
  if (!reader.round_is_done()) return read();
  // A segment's file is missing or short. The scrubber's next pass ends the move.
  if (bytes == 0 && work_->round_bytes > kMaxSwitchBytes)
    return after(kLongestWait, &ReplicaMove::plan_round);
  plan_round();
}

// ---- Switching ----

void ReplicaMove::close() {
  phase_ = Phase::kSwitching;
  events_.progress(work_->reader.copied_bytes(), work_->reader.copied_end(), /*closing=*/true);
  closed_in_ = context_.image->partition(id_)->leader_epoch;
  work_->original = from_.replicas().hold(work_->replica);
  CHECK(*work_->original == replica_);
  run(
      from_,
      [](Work& work) -> absl::Status {
        partition::PartitionShell& shell = **work.original;
        const absl::Status closed = shell.close([&](const storage::Log& log) {
          work.reader.begin_round(log);
          work.end = log.end();
        });
        const partition::CheckpointView view = shell.checkpoint();
        work.known = {view.high_watermark, view.lineage, view.recovery_point, view.local_start};
        // After an error the replica stays in the slot, so that no stop counts as clean.
        RETURN_IF_ERROR(closed);
        shell.abandon();
        ASSIGN_OR_RETURN(work.names, work.reader.make_round_final());
        return absl::OkStatus();
      },
      &ReplicaMove::read);
}

void ReplicaMove::publish() {
  holds_copy_ = true;
  run(
      to_,
      [&to = to_, copy = to_.replicas().hold(work_->replica)](Work& work) -> absl::Status {
        RETURN_IF_ERROR(publish_copy(to.storage().disk(), work.future, work.names,
                                     to.storage().path_of(work.replica)));
        RETURN_IF_ERROR(to.storage().checkpoints().put(
            {{{work.replica.topic, work.replica.partition}, work.known}}));
        ASSIGN_OR_RETURN(*copy,
                         to.replicas().files().reopen(work.replica, work.known, /*clean=*/true));
        const Offset end = (*copy)->view().intact_end;
        if (end == work.end) return absl::OkStatus();
        return absl::DataLossError(
            absl::StrCat("the copy ends at offset ", end.value(), ", not ", work.end.value()));
      },
      &ReplicaMove::ask_controller);
}

void ReplicaMove::ask_controller() {
  phase_ = phase_ == Phase::kSwitching ? Phase::kCommitting : Phase::kResuming;
  check();
  context_.report();
}

void ReplicaMove::add_to(proto::LogDirectories& report) const {
  const metadata::PartitionImage* state = from_.storage().assigned(*context_.image, id_);
  if (!awaits_controller() || state == nullptr) return;
  proto::LogDirectories::Move& move = *report.mutable_move();
  move.set_topic_id(id_.topic.bytes());
  move.set_index(id_.index.value());
  move.set_partition_epoch(state->partition_epoch.value());
  move.set_to((phase_ == Phase::kCommitting ? to_ : from_).storage().id().bytes());
}

// ---- Ends ----

void ReplicaMove::cancel() {
  if (phase_ == Phase::kCopying) finish(absl::CancelledError());
}

void ReplicaMove::release_if_unassigned() {
  const metadata::Image& image = *context_.image;
  const bool is_assigned =
      from_.storage().assigned(image, id_) != nullptr ||
      (phase_ == Phase::kCommitting && to_.storage().assigned(image, id_) != nullptr);
  // A snapshot may hide a deletion, and an undelete under another name.
  if (is_assigned && image.topic(id_.topic)->name == work_->replica.topic) return;
  drop_copy();
  if (phase_ != Phase::kCopying && from_.is_online())
    from_.replicas().drop_held(image, /*keep=*/false);
  finish(absl::CancelledError());
}

void ReplicaMove::check() {
  const metadata::Image& image = *context_.image;
  if (phase_ == Phase::kCommitting) {
    if (to_.storage().assigned(image, id_) != nullptr) {
      reached("move: a replica has changed its directory");
      if (from_.is_online()) from_.replicas().drop_held(image, /*keep=*/!to_.is_online());
      if (to_.is_online()) to_.replicas().serve_held(image);
      return finish(to_.is_online() ? absl::OkStatus() : directory_failed(to_));
    }
    const metadata::BrokerImage* self = image.broker(context_.self);
    if (self != nullptr && !self->has_directory(to_.storage().id())) fail(directory_failed(to_));
  } else if (!from_.is_online()) {
    fail(directory_failed(from_));
  } else if (phase_ == Phase::kResuming) {
    const metadata::PartitionImage& state = *image.partition(id_);
    if (state.leader != kNoBroker && state.leader_epoch == closed_in_) return;
    from_.replicas().serve_held(image);
    finish(failure_);
  } else if (!to_.is_online() && phase_ != Phase::kReopening) {
    fail(directory_failed(to_));
  }
}

void ReplicaMove::fail(const absl::Status& why) {
  failure_.Update(why);
  drop_copy();
  if (phase_ == Phase::kCopying || !from_.is_online()) return finish(failure_);
  if (phase_ == Phase::kReopening) {
    LOG(ERROR) << "cannot open " << from_.storage().path_of(work_->replica)
               << " again: " << why.message();
    // A failed directory goes offline at the next tick, and its replica must not count as damaged.
    if (from_.storage().failed().ok()) ask_controller();
    return;
  }
  phase_ = Phase::kReopening;
  if (!from_.storage().failed().ok()) return;
  run(
      from_,
      [&from = from_](Work& work) -> absl::Status {
        std::exchange(*work.original, nullptr)->abandon();
        // The recovery point and log start must be those on this disk.
        auto known =
            from.storage().checkpoints().known({work.replica.topic, work.replica.partition});
        known.high_watermark = work.known.high_watermark;
        known.lineage = work.known.lineage;
        ASSIGN_OR_RETURN(*work.original, from.replicas().files().reopen(work.replica, known,
                                                                        work.end != kNoOffset));
        return absl::OkStatus();
      },
      &ReplicaMove::ask_controller);
}

void ReplicaMove::drop_copy() {
  if (std::exchange(holds_copy_, false) && to_.is_online())
    to_.replicas().drop_held(*context_.image, /*keep=*/false);
}

void ReplicaMove::finish(const absl::Status& status) {
  CHECK(phase_ != Phase::kDone);
  phase_ = Phase::kDone;
  if (from_.is_online()) from_.replicas().set_moving(std::nullopt);
  const std::shared_ptr<ReplicaMove> alive = shared_from_this();
  events_.done(status);
}

}  // namespace barnabas::directories
