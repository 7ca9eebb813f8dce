#include "cli/commands/moves/move_progress.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <deque>

#include "cli/output/duration.h"
#include "cli/output/tally.h"

namespace barnabas::cli {
namespace {

constexpr Milliseconds kShortestPoll{50};
constexpr Milliseconds kLongestPoll{1000};
constexpr Milliseconds kReportEvery{2000};
constexpr Milliseconds kRateWindow{30'000};
constexpr Milliseconds kStalledAfter{10'000};
constexpr Milliseconds kLongestOutage{60'000};
constexpr double kLongestEtaMs = 1e12;

// Estimates the time left from the recent net progress, which includes what producers add.
class Eta {
 public:
  void add(Milliseconds now, const Remaining& left) {
    samples_.push_back({now, left.count, left.bytes});
    while (samples_.size() > 2 && now - samples_[1].at >= kRateWindow) samples_.pop_front();
  }

  std::string text() const {
    const Sample& last = samples_.back();
    // Sizes are unknown at first, and after a controller failover: measure from the peak.
    const Sample& first =
        *std::max_element(samples_.begin(), samples_.end(),
                          [](const Sample& a, const Sample& b) { return a.bytes < b.bytes; });
    const auto elapsed = static_cast<double>((last.at - first.at).count());
    const auto bytes = static_cast<double>(first.bytes - last.bytes);
    const auto count = static_cast<double>(first.count - last.count);
    if (elapsed > 0 && bytes > 0) {
      return absl::StrCat(", ", size_text(static_cast<uint64_t>(bytes * 1000 / elapsed)), "/s, ",
                          eta_text(static_cast<double>(last.bytes) * elapsed / bytes));
    }
    if (elapsed > 0 && count > 0) {
      return ", " + eta_text(static_cast<double>(last.count) * elapsed / count);
    }
    return last.at - samples_.front().at < kStalledAfter
               ? ""
               : ", no progress (a throttle must exceed the rate of the producers)";
  }

 private:
  struct Sample {
    Milliseconds at;
    int64_t count;
    int64_t bytes;
  };

  static std::string eta_text(double ms) {
    return "ETA " + text_of(Milliseconds(static_cast<int64_t>(std::min(ms, kLongestEtaMs))));
  }

  std::deque<Sample> samples_;
};

}  // namespace

int report_refusals(const Output& output, const Result<client::SubmittedMoves>& submitted) {
  if (!submitted) return output.fail(submitted.error());
  const auto& [moves, problems, unshown, some_accepted] = submitted.value();
  Tally tally(output);
  if (some_accepted) tally.done();
  for (const Problem& problem : problems) tally.failed(problem);
  if (unshown > 0) output.note(absl::StrCat(unshown, " more moves were refused"));
  return tally.exit();
}

Remaining remaining_moves(const proto::ListReassignmentsAnswer& list) {
  Remaining left;
  left.count = list.running() + list.queued();
  left.done = left.count == 0;
  left.bytes = list.bytes_left();
  if (!list.moves().empty() && !list.moves(0).blocked().empty()) {
    const proto::MoveView& move = list.moves(0);
    left.blocked = absl::StrCat(move.topic(), "-", move.partition(), ": ", move.blocked());
  }
  return left;
}

Result<void> wait_with_progress(const Context& context, const Waiting& waiting,
                                const std::string& server,
                                absl::FunctionRef<Result<Remaining>()> poll) {
  const Milliseconds start = context.patience.now();
  Milliseconds heard_at = start;
  Milliseconds report_at = start + kReportEvery;
  std::string state = "the " + server + " has not responded";
  Eta eta;
  for (;;) {
    const Result<Remaining> polled = poll();
    const Milliseconds now = context.patience.now();
    if (polled) {
      heard_at = now;
      const Remaining& left = polled.value();
      if (left.done || !left.result) return left.result;
      eta.add(now, left);
      state = absl::StrCat(counted(left.count, waiting.one, waiting.many), " and ",
                           size_text(static_cast<uint64_t>(left.bytes)), " left",
                           left.blocked.empty() ? eta.text() : "; blocked: " + left.blocked);
    } else {
      const ExitCode exit = polled.error().exit;
      const bool outage = exit == ExitCode::kUnreachable || exit == ExitCode::kTimedOut;
      if (!outage || now - heard_at >= kLongestOutage) return polled.error();
    }
    if (context.common.timeout_given && now - start >= context.common.timeout) {
      return Problem{ExitCode::kTimedOut, waiting.tried,
                     absl::StrCat("after ", text_of(now - start), ": ", state),
                     "--timeout ends only the wait; the " + server + " continues the moves",
                     absl::StrCat(waiting.resume, " waits again")};
    }
    if (now >= report_at) {
      report_at = now + kReportEvery;
      context.output.note(polled.has_value() ? state : "waiting for a " + server);
    }
    context.patience.wait(std::clamp((now - start) / 20, kShortestPoll, kLongestPoll));
  }
}

Result<void> wait_for_moves(
    const Context& context, proto::ListReassignmentsRequest request, const Waiting& waiting,
    absl::FunctionRef<Result<Remaining>(const proto::ListReassignmentsAnswer&)> measure) {
  request.set_limit(1);
  return wait_with_progress(context, waiting, "controller", [&]() -> Result<Remaining> {
    TRY_ASSIGN(const auto list, move_requests(context).list(request));
    const Result<Remaining> left = measure(list);
    return left.has_value() ? left.value() : Remaining{.result = left.error()};
  });
}

}  // namespace barnabas::cli
