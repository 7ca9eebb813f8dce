#include "broker/share/service/admin.h"

#include <algorithm>
#include <optional>

#include "common/backoff.h"
#include "common/timer.h"

namespace barnabas::share {
namespace {

using kafka::ErrorCode;
using Kind = Command::Kind;

// Retries each command until it has a final result, or the time is over.
class AdminCall : public std::enable_shared_from_this<AdminCall> {
 public:
  using Done = absl::AnyInvocable<void(std::vector<Result>)>;

  // A command that is nullopt gets INVALID_REQUEST.
  static void run(const std::shared_ptr<Links>& links, std::vector<std::optional<Command>> commands,
                  Done done) {
    const auto call = std::make_shared<AdminCall>(links, std::move(commands), std::move(done));
    // The timer owns the call.
    call->timer_.after(call->pending_ == 0 ? Duration() : StateAdmin::kTimeout,
                       [call] { call->finish(); });
    for (size_t i = 0; i < call->commands_.size(); ++i) {
      if (call->commands_[i].has_value()) call->attempt(i, Backoff(kFirstBackoff, kMaxBackoff));
    }
  }

  AdminCall(const std::shared_ptr<Links>& links, std::vector<std::optional<Command>> commands,
            Done done)
      : links_(links),
        commands_(std::move(commands)),
        done_(std::move(done)),
        timer_(links->loop()) {
    for (const std::optional<Command>& command : commands_) {
      results_.push_back({.error = command.has_value() ? ErrorCode::kCoordinatorNotAvailable
                                                       : ErrorCode::kInvalidRequest});
      pending_ += command.has_value() ? 1 : 0;
    }
  }

 private:
  static constexpr Duration kFirstBackoff = std::chrono::milliseconds(10);
  static constexpr Duration kMaxBackoff = std::chrono::milliseconds(250);

  template <class Function>
  auto while_open(Function function) {
    return [weak = weak_from_this(), function](auto... arguments) {
      const std::shared_ptr<AdminCall> self = weak.lock();
      if (self == nullptr || self->done_ == nullptr) return;
      if (const auto links = self->links_.lock()) function(*self, *links, std::move(arguments)...);
    };
  }

  // A reset names the next state epoch, so that a delayed duplicate cannot reset the state again.
  void attempt(size_t i, Backoff backoff) {
    const std::shared_ptr<Links> own_links = links_.lock();
    const Command& command = *commands_[i];
    const auto returned = while_open([i, backoff](AdminCall& self, Links& links, Result result) {
      self.finish_or_retry(links, i, backoff, std::move(result));
    });
    if (command.start < 0) return own_links->send(command, returned);
    own_links->send(Command(Kind::kSummarize, command.key),
                    while_open([i, returned](AdminCall& self, Links& links, Result summary) {
                      if (summary.error != ErrorCode::kNone) return returned(std::move(summary));
                      Command reset = *self.commands_[i];
                      reset.state_epoch =
                          summary.state_epoch == INT32_MAX ? -1 : summary.state_epoch + 1;
                      links.send(std::move(reset), returned);
                    }));
  }

  void finish_or_retry(Links& links, size_t i, Backoff backoff, Result result) {
    bool again = result.error == ErrorCode::kCoordinatorNotAvailable ||
                 result.error == ErrorCode::kCoordinatorLoadInProgress ||
                 result.error == ErrorCode::kNotCoordinator ||
                 result.error == ErrorCode::kFencedStateEpoch;
    if (result.error == ErrorCode::kUnknownTopicOrPartition) {
      // The coordinator's image may be behind this broker's.
      links.services().session.with_image([&](const metadata::Image& image) {
        again = image.partition(commands_[i]->key.partition) != nullptr;
      });
    }
    if (again) {
      const Duration delay = backoff.next();
      links.loop().after(
          delay, while_open([i, backoff](AdminCall& self, Links&) { self.attempt(i, backoff); }));
      return;
    }
    results_[i] = std::move(result);
    if (--pending_ > 0) return;
    timer_.cancel();
    finish();
  }

  void finish() {
    Done done = std::exchange(done_, nullptr);
    if (!links_.expired()) done(std::move(results_));
  }

  const std::weak_ptr<Links> links_;
  const std::vector<std::optional<Command>> commands_;
  Done done_;
  std::vector<Result> results_;
  size_t pending_ = 0;
  Timer timer_;
};

std::optional<Command> command_for(Kind kind, const std::string& group,
                                   const metadata::TopicPartition& partition) {
  if (group.empty() || group.size() > kMaxGroupIdBytes) return std::nullopt;
  return Command(kind, {partition, group});
}

std::vector<std::optional<Command>> commands_for(
    Kind kind, const std::string& group, const std::vector<metadata::TopicPartition>& partitions) {
  std::vector<std::optional<Command>> commands;
  commands.reserve(partitions.size());
  for (const auto& partition : partitions) commands.push_back(command_for(kind, group, partition));
  return commands;
}

AdminCall::Done errors_only(StateAdmin::Done done) {
  return [done = std::move(done)](const std::vector<Result>& results) mutable {
    std::vector<ErrorCode> errors;
    errors.reserve(results.size());
    for (const Result& result : results) errors.push_back(result.error);
    done(std::move(errors));
  };
}

Summary summary_of(Result result, const Links::EndOffsets& ends,
                   const metadata::TopicPartition& partition) {
  Summary summary{result.error, Offset{result.start}, LeaderEpoch{result.leader_epoch}, -1,
                  std::move(result.status)};
  if (const auto end = ends.find(partition); end != ends.end() && result.start >= 0) {
    summary.lag = std::max<int64_t>(0, end->second - result.start - result.complete);
  }
  return summary;
}

}  // namespace

void Admin::initialize(std::string group, std::vector<metadata::TopicPartition> partitions,
                       Executor& loop, Done done) {
  AdminCall::run(links_of_(loop), commands_for(Kind::kInitialize, group, partitions),
                 errors_only(std::move(done)));
}

void Admin::reset(std::string group, std::vector<NewStart> starts, Executor& loop, Done done) {
  std::vector<std::optional<Command>> commands;
  for (const auto& [partition, offset] : starts) {
    auto& command = commands.emplace_back(command_for(Kind::kInitialize, group, partition));
    if (offset < Offset{0}) command.reset();
    if (command.has_value()) command->start = offset.value();
  }
  AdminCall::run(links_of_(loop), std::move(commands), errors_only(std::move(done)));
}

void Admin::erase(std::string group, std::vector<metadata::TopicPartition> partitions,
                  Executor& loop, Done done) {
  AdminCall::run(links_of_(loop), commands_for(Kind::kDelete, group, partitions),
                 errors_only(std::move(done)));
}

void Admin::summarize(std::string group, std::vector<metadata::TopicPartition> partitions,
                      Executor& loop, Summarized done) {
  const std::shared_ptr<Links> links = links_of_(loop);
  auto commands = commands_for(Kind::kSummarize, group, partitions);
  // AdminCall calls back only while the links exist.
  auto add_lag = [&links = *links, partitions = std::move(partitions),
                  done = std::move(done)](std::vector<Result> results) mutable {
    links.end_offsets(partitions, [partitions, results = std::move(results),
                                   done = std::move(done)](const Links::EndOffsets& ends) mutable {
      std::vector<Summary> summaries;
      summaries.reserve(results.size());
      for (size_t i = 0; i < results.size(); ++i) {
        summaries.push_back(summary_of(std::move(results[i]), ends, partitions[i]));
      }
      done(std::move(summaries));
    });
  };
  AdminCall::run(links, std::move(commands), std::move(add_lag));
}

}  // namespace barnabas::share
