#include "broker/directories/move_queue.h"

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

namespace barnabas::directories {
namespace {

using kafka::ErrorCode;

void remove_future(const TopicPartition& id, const LogDir& from) {
  if (!from.is_online()) return;
  from.replicas().worker().run([&from, id]() -> Task {
    from.replicas().files().retire({{.directory = {future_name(id), "", -1, {}}}});
    return [] {};
  });
}

}  // namespace

const LogDir* MoveQueue::holder_of(const TopicPartition& id) const {
  for (const LogDir& directory : directories_) {
    if (directory.is_online() && directory.replicas().find(id) != nullptr) return &directory;
  }
  return nullptr;
}

ErrorCode MoveQueue::request(const TopicPartition& id, const LogDir& to) {
  const LogDir* const from = holder_of(id);
  const auto replica = from == nullptr ? nullptr : from->replicas().find(id);
  const uint64_t bytes = replica == nullptr ? 0 : replica->view().size_bytes;
  MutexLock lock(mutex_);
  const auto known = requests_.find(id);
  if (known != requests_.end() && known->second.to == &to) return ErrorCode::kNone;
  if (replica == nullptr) return ErrorCode::kReplicaNotAvailable;
  if (from == &to && known == requests_.end()) return ErrorCode::kNone;
  if (from != &to && to.is_cordoned()) return ErrorCode::kInvalidReplicaAssignment;
  if (from != &to && bytes > to.room()) return ErrorCode::kKafkaStorageError;
  // A cancellation is a request too: the replica returns if its move commits first.
  requests_[id] = {&to, {id, replica->topic()}};
  mark_changed(id);
  return ErrorCode::kNone;
}

void MoveQueue::mark_changed(const TopicPartition& id) {
  if (changed_.empty()) {
    tasks_.post([this] { advance(); });
  }
  changed_.insert(id);
}

std::vector<partition::LogDirView> MoveQueue::describe() const {
  std::vector<partition::LogDirView> views;
  // Held throughout, so that a replica that is switching is listed exactly once.
  MutexLock lock(mutex_);
  for (const LogDir& directory : directories_) {
    views.push_back({directory.path(), directory.is_cordoned()});
    if (directory.is_online()) add_replicas(directory, views.back());
  }
  return views;
}

void MoveQueue::add_replicas(const LogDir& directory, partition::LogDirView& view) const {
  view.disk = &directory.storage().state();
  view.replicas = directory.replicas().all();
  if (switching_.has_value()) {
    const TopicPartition id = switching_->future.id;
    std::erase_if(view.replicas, [&](const auto& replica) { return replica->id() == id; });
    if (switching_from_ == &directory) view.closed = switching_->future;
    if (switching_->to == &directory) view.futures.push_back(switching_->future);
  }
  for (const auto& [id, request] : requests_) {
    if (request.to != &directory || (switching_.has_value() && switching_->future.id == id))
      continue;
    if (directory.replicas().find(id) == nullptr) view.futures.push_back(request.future);
  }
}

void MoveQueue::resume() {
  for (const LogDir& to : directories_) {
    if (!to.is_online()) continue;
    to.replicas().worker().run([this, &to]() -> Task {
      return [this, &to,
              names = to.storage().disk().list(to.path()).value_or(std::vector<std::string>())] {
        for (const std::string& name : names) {
          const std::optional<TopicPartition> id = parse_future_name(name);
          if (!id.has_value() || (futures_.contains(*id) && futures_.at(*id) == &to)) continue;
          remove_future(*id, to);  // the log may have changed since
          const metadata::TopicImage* topic = context_.image->topic(id->topic);
          MutexLock lock(mutex_);
          if (topic != nullptr &&
              requests_.try_emplace(*id, Request{&to, {*id, topic->name}}).second)
            mark_changed(*id);
        }
      };
    });
  }
}

void MoveQueue::advance() {
  if (stopped_) return;
  std::map<TopicPartition, const LogDir*> changed;
  {
    MutexLock lock(mutex_);
    for (const TopicPartition& id : std::exchange(changed_, {})) {
      if (const auto found = requests_.find(id); found != requests_.end())
        changed[id] = found->second.to;
    }
  }
  for (const auto& [id, to] : changed) {
    if (failures_.erase(id) > 0)
      conditions_.set(Condition::kLogDirectoryMoveFailed, future_name(id), "");
    if (running_ != nullptr && running_->id() == id) {
      if (&running_->to() != to) running_->cancel();
    } else if (holder_of(id) == to) {
      ended(id, *to, absl::CancelledError());
    } else {
      set_future(id, to);
    }
  }
  while (running_ == nullptr && !futures_.empty()) {
    const auto [id, to] = *futures_.begin();
    start(id, *to);
  }
}

void MoveQueue::set_future(const TopicPartition& id, const LogDir* to) {
  if (const auto known = futures_.find(id); known != futures_.end()) {
    if (known->second == to) return;
    remove_future(id, *known->second);
    futures_.erase(known);
  }
  if (to == nullptr) return;
  futures_[id] = to;
  if (!to->is_online()) return;
  to->replicas().worker().run([to, id]() -> Task {
    // Without the directory, the first write fails the move.
    if (to->storage().check_present().ok()) {
      to->storage()
          .disk()
          .make_directories(absl::StrCat(to->path(), "/", future_name(id)))
          .IgnoreError();
    }
    return [] {};
  });
}

void MoveQueue::start(const TopicPartition& id, const LogDir& to) {
  const LogDir* const from = holder_of(id);
  const metadata::PartitionImage* state = context_.image->partition(id);
  if (from == &to || state == nullptr || !state->has_replica(context_.self)) {
    return ended(id, to, absl::CancelledError());
  }
  if (from == nullptr) return ended(id, to, absl::UnavailableError("the replica is offline"));
  if (!to.is_online() || to.is_cordoned()) {
    return ended(id, to,
                 absl::UnavailableError(to.is_online() ? "it is cordoned" : "it is offline"));
  }
  const std::shared_ptr<partition::Partition> replica = from->replicas().find(id);
  ReplicaMove::Events events;
  events.progress = [this, id, from, &to, topic = replica->topic()](uint64_t bytes, Offset end,
                                                                    bool closing) {
    const Request now{&to, {id, topic, bytes, end}};
    MutexLock lock(mutex_);
    if (Request& request = requests_.at(id); request.to == &to) request = now;
    if (closing) switching_ = now;
    switching_from_ = from;
  };
  events.done = [this, id, &to](const absl::Status& status) {
    running_.reset();
    ended(id, to, status);
  };
  running_ = std::make_shared<ReplicaMove>(context_, replica, *from, to, std::move(events));
  running_->start();
}

void MoveQueue::ended(const TopicPartition& id, const LogDir& to, const absl::Status& status) {
  set_future(id, nullptr);
  std::string what;
  {
    MutexLock lock(mutex_);
    const Request& request = requests_.at(id);
    what = absl::StrCat(request.future.topic, "-", id.index.value(), " to ", to.path());
    if (request.to == &to) requests_.erase(id);
    if (running_ == nullptr) switching_.reset();
    mark_changed(id);
  }
  LOG_IF(INFO, status.ok()) << "moved " << what;
  if (status.ok() || absl::IsCancelled(status)) return;
  const std::string trouble = absl::StrCat("cannot move ", what, ": ", status.message());
  LOG(WARNING) << trouble;
  failures_[id] = context_.loop.now();
  conditions_.set(Condition::kLogDirectoryMoveFailed, future_name(id), trouble);
}

void MoveQueue::tick() {
  std::erase_if(failures_, [this](const auto& failure) {
    if (context_.loop.now() - failure.second < kFailureShownFor) return false;
    conditions_.set(Condition::kLogDirectoryMoveFailed, future_name(failure.first), "");
    return true;
  });
}

void MoveQueue::stop() {
  stopped_ = true;
  running_.reset();
}

}  // namespace barnabas::directories
