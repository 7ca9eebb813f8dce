// The mode txn: producers that each commit one small transaction after the other.

#include <cstdio>
#include <latch>
#include <mutex>
#include <thread>

#include "benchmarks/kload/client.h"
#include "benchmarks/kload/modes.h"

namespace barnabas::kload {
namespace {

constexpr int kTransactionCallMs = 60'000;

void check_call(rd_kafka_error_t* error) {
  if (error != nullptr) die(rd_kafka_error_string(error));
}

struct TransactionTimes {
  std::mutex mutex;
  Histogram commit;
  Histogram whole;
};

// Each record goes to another partition. Times count from `count_from`.
void run_transactions(const Options& options, rd_kafka_t* producer, int64_t number,
                      int64_t count_from, int64_t until, TransactionTimes& times) {
  const int64_t partitions = options.number("partitions", 6);
  const int64_t records = options.number("records", 2);
  std::string value(static_cast<size_t>(options.number("size", 1024)), 'x');
  rd_kafka_topic_t* topic =
      rd_kafka_topic_new(producer, options.text("topic", "kload").c_str(), nullptr);
  const int64_t producers = options.number("producers", 1), rate = options.number("rate", 0);
  const int64_t interval_ns = rate > 0 ? producers * 1'000'000'000 / rate : 0;
  for (int64_t due = now_ns() + interval_ns * number / producers;; due += interval_ns) {
    std::this_thread::sleep_for(std::chrono::nanoseconds(due - now_ns()));
    const int64_t began = now_ns();
    if (began >= until) break;
    check_call(rd_kafka_begin_transaction(producer));
    for (int64_t i = 0; i < records; ++i) {
      if (rd_kafka_produce(topic, static_cast<int32_t>(number++ % partitions), 0, value.data(),
                           value.size(), nullptr, 0, nullptr) != 0) {
        die(rd_kafka_err2str(rd_kafka_last_error()));
      }
    }
    if (rd_kafka_flush(producer, kTransactionCallMs) != RD_KAFKA_RESP_ERR_NO_ERROR) {
      die("the records of a transaction were not acknowledged");
    }
    const int64_t flushed = now_ns();
    check_call(rd_kafka_commit_transaction(producer, kTransactionCallMs));
    const int64_t committed = now_ns();
    if (committed < count_from || committed > until) continue;
    const std::lock_guard lock(times.mutex);
    times.commit.add(committed - flushed);
    times.whole.add(committed - began);
  }
  rd_kafka_topic_destroy(topic);
}

}  // namespace

int transactions(const Options& options, const Servers& servers) {
  const int64_t producers = options.number("producers", 1);
  const int64_t seconds = options.number("seconds", 10);
  const int64_t warmup_ns = options.number("warmup", 1) * 1'000'000'000;
  if (producers < 1 || seconds < 1 || options.number("partitions", 6) < 1) {
    die("--producers, --seconds and --partitions must be positive");
  }
  TransactionTimes times;
  std::latch initialized(producers);
  std::latch start(1);
  int64_t count_from = 0;
  std::vector<std::thread> threads;
  for (int64_t number = 0; number < producers; ++number) {
    threads.emplace_back([&, number] {
      Options own = options;
      own.values["idempotence"] = "1";
      own.values.emplace("linger-ms", "0");
      own.sets.push_back("transactional.id=kload-" + std::to_string(number));
      Tally tally;
      const Client client(own, RD_KAFKA_PRODUCER, &tally);
      check_call(rd_kafka_init_transactions(client.get(), kTransactionCallMs));
      if (client.leaders(own.text("topic", "kload")) < 1) die("the topic has no leaders");
      initialized.count_down();
      start.wait();
      run_transactions(own, client.get(), number, count_from, count_from + seconds * 1'000'000'000,
                       times);
    });
  }
  initialized.wait();
  count_from = now_ns() + warmup_ns;
  start.count_down();
  std::this_thread::sleep_for(std::chrono::nanoseconds(warmup_ns));
  const double cpu_before = servers.cpu_seconds();
  for (std::thread& thread : threads) thread.join();
  const auto count = static_cast<double>(times.commit.count());
  if (count == 0) die("no transaction was committed");
  std::printf(
      R"({"transactions_s":%.1f,"commit_us":%s,"transaction_us":%s,"server_cpu_us_per_transaction":%.1f})"
      "\n",
      count / static_cast<double>(seconds), times.commit.json().c_str(), times.whole.json().c_str(),
      (servers.cpu_seconds() - cpu_before) * 1e6 / count);
  return 0;
}

}  // namespace barnabas::kload
