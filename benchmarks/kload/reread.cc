// The mode reread: fetches a topic from offset 0 to its end, and copies only the batch headers out
// of the kernel. Each partition has a connection and a thread.

#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cinttypes>
#include <cstdio>
#include <thread>

#include "benchmarks/kload/modes.h"
#include "benchmarks/kload/raw_requests.h"
#include "benchmarks/kload/sockets.h"
#include "kafka/records/batch.h"

namespace barnabas::kload {
namespace {

constexpr int32_t kFetchBytes = 1 << 20;  // max.partition.fetch.bytes of Kafka's clients

// Fetch version 4.
std::string fetch_frame(const std::string& topic, int32_t partition, int64_t offset) {
  ByteWriter out = begin_request(1, 4);
  out.write_int32(-1);   // replica id
  out.write_int32(500);  // max wait
  out.write_int32(1);    // min bytes
  out.write_int32(kFetchBytes);
  out.write_int8(0);  // isolation level
  write_partition(out, topic, partition);
  out.write_int64(offset);
  out.write_int32(kFetchBytes);
  return finish_request(std::move(out));
}

// A null `into` discards the bytes.
void receive(int socket, char* into, size_t size) {
  const int flags = MSG_WAITALL | (into == nullptr ? MSG_TRUNC : 0);
  if (size > 0 && recv(socket, into, size, flags) != static_cast<ssize_t>(size)) {
    die("incomplete response");
  }
}

// Returns the offset after the last whole batch.
int64_t skip_batches(int socket, size_t bytes, int64_t offset) {
  std::array<char, kafka::kBatchHeaderSize> header{};
  while (bytes >= header.size()) {
    receive(socket, header.data(), header.size());
    bytes -= header.size();
    const size_t rest = load_big_endian<uint32_t>(&header[8]) + size_t{12} - header.size();
    if (rest > bytes) break;  // Kafka ends a response inside a batch
    receive(socket, nullptr, rest);
    bytes -= rest;
    offset = load_big_endian<int64_t>(header.data()) + load_big_endian<int32_t>(&header[23]) + 1;
  }
  receive(socket, nullptr, bytes);
  return offset;
}

// Returns the partition's high watermark.
int64_t read_to_end(const Leader& leader, const std::string& topic) {
  const int socket = connect_to(leader.host, leader.port);
  const size_t before_error = 26 + topic.size();  // with the frame's length
  std::string head(before_error + 26, '\0');
  for (int64_t offset = 0;;) {
    send_frame(socket, fetch_frame(topic, leader.partition, offset));
    receive(socket, head.data(), head.size());
    ByteReader in(head);
    in.read_bytes(before_error);
    if (const int16_t error = in.read_int16(); error != 0) {
      die("Fetch failed with error " + std::to_string(error));
    }
    const int64_t high_watermark = in.read_int64();
    in.read_int64();  // last stable offset
    if (in.read_int32() > 0) die("the topic has aborted transactions");
    offset = skip_batches(socket, static_cast<size_t>(std::max(in.read_int32(), 0)), offset);
    if (offset >= high_watermark) return close(socket), offset;
  }
}

}  // namespace

int reread(const Options& options, const Servers& servers) {
  const std::string topic = options.text("topic", "kload");
  const std::vector<Leader> leaders = leaders_of(options, topic);
  const double cpu_before = servers.cpu_seconds(), own_before = own_cpu_seconds();
  const int64_t start = now_ns();
  std::atomic<int64_t> total = 0;
  {
    std::vector<std::jthread> threads;
    threads.reserve(leaders.size());
    for (const Leader& leader : leaders) {
      threads.emplace_back([&] { total += read_to_end(leader, topic); });
    }
  }
  const double took = static_cast<double>(now_ns() - start) / 1e9;
  const auto records = static_cast<double>(total);
  const double bytes = records * static_cast<double>(options.number("size", 1024));
  std::printf(R"({"mode":"reread","records":%)" PRId64
              R"(,"seconds":%.3f,"mb_s":%.2f,"client_cpu_s":%.2f%s})"
              "\n",
              total.load(), took, bytes / took / 1e6, own_cpu_seconds() - own_before,
              servers_json(servers, servers.cpu_seconds() - cpu_before, bytes, records).c_str());
  return 0;
}

}  // namespace barnabas::kload
