// barnabas consume.

#include <absl/strings/str_cat.h>
#include <librdkafka/rdkafka.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "cli/commands/records/streams.h"
#include "cli/commands/records/visible_records.h"
#include "cli/commands/schema/record_printer.h"
#include "cli/commands/table.h"
#include "cli/framework/interrupts.h"
#include "cli/output/record_layout.h"
#include "client/kafka_admin/unreadable_batch.h"
#include "client/kafka_client.h"
#include "common/escape.h"

namespace barnabas::cli {
namespace {

using SteadyClock = std::chrono::steady_clock;
constexpr auto kSilenceBeforeAWord = std::chrono::seconds(2);

// How long a partition may deliver nothing, short of its end, before its next batch is examined.
constexpr auto kStallBeforeCheck = std::chrono::seconds(2);
constexpr std::chrono::milliseconds kCheckTimeout{2000};

using PolledMessage = std::unique_ptr<rd_kafka_message_t, decltype(&rd_kafka_message_destroy)>;

// Reads partitions of one topic into one queue, without a group.
class Reader {
 public:
  Reader(rd_kafka_t* handle, const ConsumeOptions& options, std::vector<int32_t> partitions)
      : handle_(handle), options_(options), partitions_(std::move(partitions)) {
    topic_ = rd_kafka_topic_new(handle, options.stream.topic.c_str(), nullptr);
    queue_ = rd_kafka_queue_new(handle);
  }
  ~Reader() {
    for (const int32_t partition : started_) rd_kafka_consume_stop(topic_, partition);
    rd_kafka_queue_destroy(queue_);
    rd_kafka_topic_destroy(topic_);
  }
  Reader(const Reader&) = delete;
  Reader& operator=(const Reader&) = delete;

  rd_kafka_resp_err_t start(std::chrono::milliseconds timeout) {
    Offsets first;
    rd_kafka_resp_err_t error = find_first(timeout, first);
    if (error == RD_KAFKA_RESP_ERR_NO_ERROR && options_.limits.exit_at_end) {
      error = offsets_at(RD_KAFKA_OFFSET_END, timeout, ends_);
    }
    if (error != RD_KAFKA_RESP_ERR_NO_ERROR) return error;
    for (const int32_t partition : partitions_) {
      if (rd_kafka_consume_start_queue(topic_, partition, first[partition], queue_) != 0) {
        return rd_kafka_last_error();
      }
      started_.push_back(partition);
      progress_[partition] = {.next = first[partition], .since = SteadyClock::now()};
    }
    return RD_KAFKA_RESP_ERR_NO_ERROR;
  }

  // Null if nothing came in time.
  PolledMessage next(int timeout_ms) {
    PolledMessage message(rd_kafka_consume_queue(queue_, timeout_ms), rd_kafka_message_destroy);
    if (message == nullptr || !progress_.contains(message->partition)) return message;
    Progress& progress = progress_[message->partition];
    if (message->err == RD_KAFKA_RESP_ERR_NO_ERROR) {
      progress = {.next = message->offset + 1, .since = SteadyClock::now()};
    } else if (message->err == RD_KAFKA_RESP_ERR__PARTITION_EOF) {
      progress = {.next = message->offset, .since = SteadyClock::now()};
    }
    return message;
  }

  // librdkafka reports some unreadable batches without their offsets, and fetches others again and
  // again without any error. Examines the next batch of `partition`.
  std::optional<client::UnreadableBatch> examine(int32_t partition) {
    const auto progress = progress_.find(partition);
    if (progress == progress_.end()) return std::nullopt;
    return client::find_unreadable(cluster_, {options_.stream.topic, partition},
                                   progress->second.next);
  }

  // Examines the partitions that have unread records and have stalled, at most once per interval.
  std::optional<client::UnreadableBatch> examine_stalled() {
    const auto now = SteadyClock::now();
    if (now < next_check_) return std::nullopt;
    next_check_ = now + kStallBeforeCheck;
    for (const auto& [partition, progress] : progress_) {
      if (now - progress.since < kStallBeforeCheck || rd_kafka_queue_length(queue_) > 0) continue;
      int64_t low = 0;
      int64_t high = 0;
      rd_kafka_get_watermark_offsets(handle_, options_.stream.topic.c_str(), partition, &low,
                                     &high);
      if (high <= std::max<int64_t>(progress.next, 0)) continue;
      if (auto batch = examine(partition)) return batch;
      if (SteadyClock::now() >= next_check_) break;
    }
    return std::nullopt;
  }

  // Where the partition ended at the start; known only with exit_at_end.
  std::optional<int64_t> end(int32_t partition) const {
    return options_.limits.exit_at_end ? std::optional(ends_.at(partition)) : std::nullopt;
  }

  // The explanation that `consume` prints when there are no records.
  std::string why_nothing(size_t at_end, std::chrono::milliseconds timeout) {
    Offsets starts;
    Offsets ends;
    const Offsets high_watermarks = visible_.high_watermarks(partitions_);
    ask_offsets(RD_KAFKA_OFFSET_BEGINNING, timeout, starts);
    ask_offsets(RD_KAFKA_OFFSET_END, timeout, ends);
    const std::string held = open_transaction_note(high_watermarks, ends);
    const std::string before = visible_.count_text(starts, ends);
    std::string out = absl::StrCat("at end of ", at_end, "/", partitions_.size(), " partitions");
    if (!before.empty()) {
      absl::StrAppend(&out, "; ", before, " before");
      if (options_.from.kind != Position::Kind::kStart) absl::StrAppend(&out, "; use -o start");
    } else if (held.empty()) {
      out += starts == ends ? "; the topic is empty" : "; the topic has no committed records";
    }
    return held.empty() ? out : absl::StrCat(out, "; ", held);
  }

  // Empty unless an open transaction hides records.
  std::string why_not_all(std::chrono::milliseconds timeout) {
    const Offsets high_watermarks = visible_.high_watermarks(partitions_);
    if (high_watermarks == ends_) return "";
    Offsets ends;
    ask_offsets(RD_KAFKA_OFFSET_END, timeout, ends);
    return open_transaction_note(high_watermarks, ends);
  }

 private:
  using Offsets = VisibleRecords::Offsets;

  struct Progress {
    int64_t next = 0;  // the offset to deliver next, or RD_KAFKA_OFFSET_BEGINNING or _END
    SteadyClock::time_point since;
  };
  static_assert(RD_KAFKA_OFFSET_BEGINNING == kAtStart && RD_KAFKA_OFFSET_END == kAtEnd);

  // Of each partition the first record at `when` (ms since 1970) or later, RD_KAFKA_OFFSET_END
  // without one; or its RD_KAFKA_OFFSET_BEGINNING or RD_KAFKA_OFFSET_END as a number.
  rd_kafka_resp_err_t offsets_at(int64_t when, std::chrono::milliseconds timeout, Offsets& out) {
    const auto deadline = SteadyClock::now() + timeout;
    for (;;) {
      const rd_kafka_resp_err_t error = ask_offsets(when, timeout, out);
      // Another leader answers in a moment; the library has noticed by then.
      const bool is_transient = error == RD_KAFKA_RESP_ERR_NOT_LEADER_FOR_PARTITION ||
                                error == RD_KAFKA_RESP_ERR_LEADER_NOT_AVAILABLE ||
                                error == RD_KAFKA_RESP_ERR_REPLICA_NOT_AVAILABLE ||
                                error == RD_KAFKA_RESP_ERR_OFFSET_NOT_AVAILABLE ||
                                error == RD_KAFKA_RESP_ERR_KAFKA_STORAGE_ERROR;
      if (!is_transient || interrupted() || SteadyClock::now() >= deadline) return error;
      rd_kafka_poll(handle_, 30);
    }
  }

  rd_kafka_resp_err_t ask_offsets(int64_t when, std::chrono::milliseconds timeout, Offsets& out) {
    const client::PartitionList list(rd_kafka_topic_partition_list_new(1));
    for (const int32_t partition : partitions_) {
      rd_kafka_topic_partition_list_add(list.get(), options_.stream.topic.c_str(), partition)
          ->offset = when;
    }
    rd_kafka_resp_err_t error =
        rd_kafka_offsets_for_times(handle_, list.get(), static_cast<int>(timeout.count()));
    for (int i = 0; i < list->cnt; ++i) {
      const rd_kafka_topic_partition_t& one = list->elems[i];
      if (error == RD_KAFKA_RESP_ERR_NO_ERROR) error = one.err;
      out[one.partition] = one.offset;
    }
    return error;
  }

  rd_kafka_resp_err_t find_first(std::chrono::milliseconds timeout, Offsets& out) {
    const Position& from = options_.from;
    if (from.kind == Position::Kind::kTime) return offsets_at(from.value, timeout, out);
    const bool by_number =
        from.kind == Position::Kind::kLast || from.kind == Position::Kind::kOffset;
    if (!by_number) {
      const bool start = from.kind == Position::Kind::kStart;
      for (const int32_t partition : partitions_) {
        out[partition] = start ? RD_KAFKA_OFFSET_BEGINNING : RD_KAFKA_OFFSET_END;
      }
      return RD_KAFKA_RESP_ERR_NO_ERROR;
    }
    Offsets starts;
    Offsets ends;
    rd_kafka_resp_err_t error = offsets_at(RD_KAFKA_OFFSET_BEGINNING, timeout, starts);
    if (error == RD_KAFKA_RESP_ERR_NO_ERROR) error = offsets_at(RD_KAFKA_OFFSET_END, timeout, ends);
    // Not every partition reaches as far as what was asked for.
    for (const int32_t partition : partitions_) {
      const bool last = from.kind == Position::Kind::kLast && error == RD_KAFKA_RESP_ERR_NO_ERROR;
      const int64_t wanted =
          last ? visible_.start_of_last(partition, from.value, starts[partition], ends[partition])
               : from.value;
      out[partition] = std::max(starts[partition], std::min(wanted, ends[partition]));
    }
    return error;
  }

  rd_kafka_t* handle_;
  const ConsumeOptions& options_;
  std::vector<int32_t> partitions_;
  std::vector<int32_t> started_;
  Offsets ends_;
  std::map<int32_t, Progress> progress_;
  SteadyClock::time_point next_check_;
  client::WireCluster cluster_{options_.stream.connection,
                               {.timeout = kCheckTimeout, .per_request = true}};
  VisibleRecords visible_{cluster_, options_.stream.topic, isolation_of(handle_)};
  rd_kafka_topic_t* topic_;
  rd_kafka_queue_t* queue_;
};

Problem unreadable_problem(const client::UnreadableBatch& batch, const std::string& tried) {
  const auto& [topic, partition] = batch.partition;
  const std::string offsets =
      batch.first_offset == batch.last_offset
          ? absl::StrCat("offset ", batch.first_offset)
          : absl::StrCat("offset ", batch.first_offset, " to ", batch.last_offset);
  return {ExitCode::kFailed, tried,
          absl::StrCat("the batch in partition ", partition, " at ", offsets,
                       " cannot be decoded: ", batch.reason),
          "a producer sent a malformed batch, and the broker stored it without validating it",
          absl::StrCat("barnabas consume ", topic, " -p ", partition, " -o ", batch.last_offset + 1,
                       "   continues after it")};
}

// Prints what the reader delivers, until a limit, an error or an interrupt.
class ConsumeLoop {
 public:
  ConsumeLoop(Reader& reader, const Output& output, const ConsumeOptions& options,
              RecordPrinter& printer, size_t partitions, Milliseconds timeout,
              const std::string& tried)
      : reader_(reader),
        output_(output),
        options_(options),
        printer_(printer),
        timeout_(timeout),
        tried_(tried),
        progress_(options.limits, partitions, timeout, start_) {}

  Result<void> run() {
    // The reader of stdout may have exited, or its disk may be full.
    while (!interrupted() && output_.out.good()) {
      if (const auto stop = progress_.before_poll(SteadyClock::now())) return finish(*stop);
      const PolledMessage message = reader_.next(100);
      if (const auto stop = progress_.after_poll(kind_of(message), SteadyClock::now())) {
        return finish(*stop);
      }
      TRY(message == nullptr ? on_silence() : on_message(*message));
    }
    return finish({});
  }

 private:
  static ConsumeProgress::Polled kind_of(const PolledMessage& message) {
    using enum ConsumeProgress::Polled;
    if (message == nullptr) return kNothing;
    return message->err == RD_KAFKA_RESP_ERR_NO_ERROR ? kRecord : kEvent;
  }

  Result<void> on_message(const rd_kafka_message_t& message) {
    const int32_t partition = message.partition;
    if (message.err == RD_KAFKA_RESP_ERR__PARTITION_EOF) {
      progress_.on_end(partition);
    } else if (message.err == RD_KAFKA_RESP_ERR_NO_ERROR) {
      if (!progress_.on_record(partition, message.offset, reader_.end(partition))) return {};
      printer_.print(record_view(options_.stream.topic, message, /*with_headers=*/true));
      progress_.on_printed(SteadyClock::now());
    } else if (message.err != RD_KAFKA_RESP_ERR__TRANSPORT) {
      if (const auto batch = reader_.examine(partition)) return unreadable_problem(*batch, tried_);
      return kafka_problem(message.err, tried_, options_.stream);
    }
    return {};
  }

  Result<void> on_silence() {
    output_.out.flush();
    TRY(check_stalled());
    if (progress_.printed() == 0 && progress_.all_at_end() &&
        SteadyClock::now() - start_ >= kSilenceBeforeAWord && !std::exchange(has_noted_, true)) {
      output_.note(why_nothing() + "; waiting for new ones (^C ends)");
    }
    return {};
  }

  Result<void> finish(const ConsumeStop& stop) {
    using enum ConsumeStop::Reason;
    if (stop.reason == kDone) {
      note_missing_records();
      return {};
    }
    if (stop.reason == kUnread) {
      return Problem{ExitCode::kTimedOut, tried_,
                     counted(stop.unread, "partition", "partitions") + " could not be read",
                     "a partition has no leader, or its leader does not respond",
                     "barnabas topic describe " + shell_quote(options_.stream.topic)};
    }
    TRY(check_stalled());
    if (stop.reason == kTimedOut) {
      return kafka_problem(RD_KAFKA_RESP_ERR__TIMED_OUT, tried_, options_.stream);
    }
    return Problem{
        ExitCode::kTimedOut, tried_,
        absl::StrCat(progress_.printed(), " of ", options_.limits.count, " records came in time"),
        "no more records were produced",
        "--for 30s or --idle 5s ends without an error; -e ends at the topic's end"};
  }

  void note_missing_records() {
    output_.out.flush();
    if (progress_.printed() == 0 && !interrupted() && options_.limits.count != 0) {
      output_.note(why_nothing());
    } else if (options_.limits.exit_at_end && progress_.all_at_end() && !output_.quiet) {
      if (const std::string why = reader_.why_not_all(timeout_); !why.empty()) output_.note(why);
    }
  }

  Result<void> check_stalled() {
    if (const auto batch = reader_.examine_stalled()) return unreadable_problem(*batch, tried_);
    return {};
  }

  std::string why_nothing() { return reader_.why_nothing(progress_.partitions_at_end(), timeout_); }

  Reader& reader_;
  const Output& output_;
  const ConsumeOptions& options_;
  RecordPrinter& printer_;
  const Milliseconds timeout_;
  const std::string& tried_;
  const SteadyClock::time_point start_ = SteadyClock::now();
  ConsumeProgress progress_;
  bool has_noted_ = false;
};

}  // namespace

int consume(const Output& output, const ConsumeOptions& options, RecordPrinter& printer,
            std::chrono::milliseconds timeout) {
  watch_interrupts();
  const std::string tried = absl::StrCat("consume from ", options.stream.topic);
  const ConsumeLimits& limits = options.limits;
  const bool ends = limits.exit_at_end || limits.duration.has_value() || limits.idle.has_value();
  ASSIGN_OR_FAIL(output, auto opened,
                 client::open_kafka(RD_KAFKA_CONSUMER, options.stream,
                                    {{"enable.partition.eof", "true"},
                                     {"isolation.level", options.isolation},
                                     {"fetch.error.backoff.ms", "20"},
                                     // How soon the end of a partition is news.
                                     {"fetch.wait.max.ms", ends ? "50" : "500"},
                                     {"allow.auto.create.topics", "false"},
                                     {"auto.offset.reset", "error"}},
                                    nullptr, nullptr));
  rd_kafka_t* handle = opened.get();
  ASSIGN_OR_FAIL(output, std::vector<int32_t> wanted,
                 partitions_of(handle, options.stream, timeout, tried, interrupted));
  if (options.stream.partition >= 0) {
    wanted = {options.stream.partition};
  }
  const size_t count = wanted.size();
  Reader reader(handle, options, std::move(wanted));
  if (const rd_kafka_resp_err_t error = reader.start(timeout);
      error != RD_KAFKA_RESP_ERR_NO_ERROR) {
    return output.fail(kafka_problem(error, tried, options.stream));
  }
  const auto result = ConsumeLoop(reader, output, options, printer, count, timeout, tried).run();
  output.out.flush();
  const int exit = printer.finish();
  TRY_OR_FAIL(output, result);
  return exit;
}

void define_consume(Command& command) {
  auto& options = command.store<ConsumeOptions>();
  auto& from = command.store<std::string>() = "end";
  stream_options(command, options.stream);
  command.option(
      "-o,--offset", from,
      "Start at: start, end (default), -10 (the last ten), 1200, @2026-11-20T14:00, @-5m");
  command.option("-n,--count", options.limits.count, "Exit after this many records")
      .range<int64_t>(0, INT64_MAX);
  command.option("-e,--exit-at-end", options.limits.exit_at_end,
                 "Exit at the current end of the topic");
  command.duration("--for", options.limits.duration, "Exit after this time, such as 30s");
  command.duration("--idle", options.limits.idle, "Exit once no record has come for this time");
  command
      .option("--isolation", options.isolation,
              "read_committed (default) skips aborted records and waits for open transactions")
      .one_of({"read_committed", "read_uncommitted"});
  command.option("-f,--layout", options.layout,
                 "Output format: %t topic %p partition %o offset %k key %v value %h headers %T "
                 "timestamp in ms %d date %K key size %V value size \\n \\t");
  auto& decoding = command.store<DecodeOptions>();
  decode_options(command, decoding);
  command.validate([&](const Input& input) -> Result<void> {
    TRY(parse_place("-o", from, input.now_ms, false, options.from));
    options.limits.times_out = input.common.timeout_given && options.limits.count >= 0;
    const std::string mistake = check_layout(options.layout);
    if (mistake.empty()) return {};
    return usage_problem(absl::StrCat("-f ", options.layout, ": ", mistake),
                         "% and \\ start a field or an escape; %% and \\\\ print these characters",
                         "-f '%p %o %k %v\\n'");
  });
  command.run = [&](const Context& context) {
    TRY_OR_FAIL(context.output, find_bootstrap(context.client, options.stream));
    ASSIGN_OR_FAIL(context.output, auto printer,
                   RecordPrinter::open(context, decoding, options.layout));
    return consume(context.output, options, printer, context.common.timeout);
  };
}

}  // namespace barnabas::cli
