// Many producers that each repeat prebuilt requests. They are plain sockets on one thread,
// because librdkafka starts five threads per producer and would be all that is measured.

#include <sys/epoll.h>

#include <algorithm>
#include <array>
#include <cinttypes>
#include <cstdio>
#include <ctime>
#include <deque>
#include <span>

#include "benchmarks/kload/client.h"
#include "benchmarks/kload/modes.h"
#include "benchmarks/kload/raw_requests.h"
#include "benchmarks/kload/sockets.h"
#include "kafka/records/builder.h"

namespace barnabas::kload {
namespace {

struct Sender {
  int socket;
  std::vector<std::string> requests;  // sent in turn
  size_t sent = 0;
  std::deque<int64_t> sent_at{};  // of the requests in flight

  void send() {
    sent_at.push_back(now_ns());
    send_frame(socket, requests[sent++ % requests.size()]);
  }
};

// Produce version 3 with acks=all.
std::string produce_frame(const std::string& topic, std::span<const Leader> partitions,
                          int64_t records, size_t size) {
  kafka::BatchBuilder builder;
  for (int64_t i = 0; i < records; ++i) {
    builder.append(int64_t{std::time(nullptr)} * 1000, std::nullopt, std::string(size, 'x'));
  }
  const std::string batch = builder.finish();
  ByteWriter out = begin_request(0, 3);
  out.write_int16(-1);  // transactional id
  out.write_int16(-1);  // acks
  out.write_int32(30'000);
  out.write_int32(1);
  out.write_int16(static_cast<int16_t>(topic.size()));
  out.write_bytes(topic);
  out.write_int32(static_cast<int32_t>(partitions.size()));
  for (const Leader& leader : partitions) {
    out.write_int32(leader.partition);
    out.write_int32(static_cast<int32_t>(batch.size()));
    out.write_bytes(batch);
  }
  return finish_request(std::move(out));
}

void count_response(const std::string& response, const std::string& topic, uint64_t per_batch,
                    Tally& tally) {
  ByteReader in(response);
  in.read_bytes(10 + topic.size());  // up to the number of partitions
  for (int32_t left = in.read_int32(); left > 0 && in.ok(); --left) {
    in.read_int32();  // index
    (in.read_int16() == 0 ? tally.acked : tally.failed) += per_batch;
    in.read_bytes(16);  // base offset and append time
  }
  if (!in.ok()) die("malformed Produce response");
}

}  // namespace

int crowd(const Options& options, const Servers& servers) {
  const std::string topic = options.text("topic", "kload");
  const int64_t per_batch = options.number("batch-records", 1);
  const int64_t in_flight = options.number("in-flight", 1);
  const int64_t size = options.number("size", 1024);
  const int64_t spread = options.number("spread", 0);
  if (per_batch < 1 || in_flight < 1 || size < 0 || spread < 0) {
    die("--batch-records and --in-flight must be positive, and --size and --spread not negative");
  }
  const std::vector<Leader> leaders = leaders_of(options, topic);
  std::vector<Sender> senders;
  for (int64_t i = 0; i < options.number("producers", 100); ++i) {
    const Leader& leader = leaders[static_cast<size_t>(i) % leaders.size()];
    Sender& sender = senders.emplace_back(Sender{connect_to(leader.host, leader.port), {}});
    const auto own = spread == 0 ? std::span(&leader, 1) : std::span(leaders);
    const auto step = static_cast<size_t>(std::max<int64_t>(spread, 1));
    for (size_t first = 0; first < own.size(); first += step) {
      sender.requests.push_back(
          produce_frame(topic, own.subspan(first, std::min(step, own.size() - first)), per_batch,
                        static_cast<size_t>(size)));
    }
  }
  const int poller = epoll_create1(0);
  const double cpu_before = servers.cpu_seconds(), own_before = own_cpu_seconds();
  const int64_t start = now_ns();
  const int64_t end = start + options.number("seconds", 10) * 1'000'000'000;
  for (Sender& sender : senders) {
    epoll_event event{.events = EPOLLIN, .data = {.ptr = &sender}};
    if (epoll_ctl(poller, EPOLL_CTL_ADD, sender.socket, &event) != 0) die("epoll_ctl failed");
    for (int64_t i = 0; i < in_flight; ++i) sender.send();
  }
  Tally tally;
  std::array<epoll_event, 256> events{};
  for (size_t waiting = senders.size(); waiting > 0;) {
    const int count = epoll_wait(poller, events.data(), events.size(), 60'000);
    if (count == 0) die("no response within 60 s");
    for (int i = 0; i < count; ++i) {
      auto& sender = *static_cast<Sender*>(events[static_cast<size_t>(i)].data.ptr);
      count_response(read_frame(sender.socket), topic, static_cast<uint64_t>(per_batch), tally);
      const int64_t now = now_ns();
      tally.ack.add(now - sender.sent_at.front());
      sender.sent_at.pop_front();
      if (now < end) sender.send();
      if (sender.sent_at.empty()) --waiting;
    }
  }
  const auto records = static_cast<double>(tally.acked);
  const double bytes = records * static_cast<double>(size);
  const double took = static_cast<double>(now_ns() - start) / 1e9;
  std::printf(R"({"mode":"crowd","records":%)" PRIu64 R"(,"errors":%)" PRIu64
              R"(,"records_s":%.0f,"mb_s":%.2f,"client_cpu_s":%.2f,"ack_us":%s%s})"
              "\n",
              tally.acked, tally.failed, records / took, bytes / took / 1e6,
              own_cpu_seconds() - own_before, tally.ack.json().c_str(),
              servers_json(servers, servers.cpu_seconds() - cpu_before, bytes, records).c_str());
  return tally.failed == 0 ? 0 : 3;
}

}  // namespace barnabas::kload
