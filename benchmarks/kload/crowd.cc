// Many producers with one record in flight each. They are plain sockets on one thread, because
// librdkafka starts five threads per producer and would be all that is measured.

#include <sys/epoll.h>
#include <unistd.h>

#include <array>
#include <cinttypes>
#include <cstdio>
#include <ctime>

#include "benchmarks/kload/client.h"
#include "benchmarks/kload/modes.h"
#include "benchmarks/kload/sockets.h"
#include "common/bytes.h"
#include "kafka/records/builder.h"

namespace barnabas::kload {
namespace {

struct Sender {
  int socket;
  std::string request;
  int64_t sent_at = 0;

  void send() {
    sent_at = now_ns();
    if (write(socket, request.data(), request.size()) != static_cast<ssize_t>(request.size())) {
      die("write: " + std::string(std::strerror(errno)));
    }
  }
};

// Produce version 3 with acks=all.
std::string produce_frame(const std::string& topic, int32_t partition, size_t size) {
  kafka::BatchBuilder builder;
  builder.append(int64_t{std::time(nullptr)} * 1000, std::nullopt, std::string(size, 'x'));
  const std::string batch = builder.finish();
  ByteWriter out;
  out.write_int32(0);   // length
  out.write_int16(0);   // API key
  out.write_int16(3);   // version
  out.write_int32(0);   // correlation id
  out.write_int16(-1);  // client id
  out.write_int16(-1);  // transactional id
  out.write_int16(-1);  // acks
  out.write_int32(30'000);
  out.write_int32(1);
  out.write_int16(static_cast<int16_t>(topic.size()));
  out.write_bytes(topic);
  out.write_int32(1);
  out.write_int32(partition);
  out.write_int32(static_cast<int32_t>(batch.size()));
  out.write_bytes(batch);
  out.patch<int32_t>(0, static_cast<int32_t>(out.size() - sizeof(int32_t)));
  return out.take();
}

bool is_acknowledged(const std::string& response, const std::string& topic) {
  ByteReader in(response);
  in.read_bytes(18 + topic.size());  // up to the only partition's error code
  return in.read_int16() == 0 && in.ok();
}

std::vector<Sender> connect_senders(const Options& options, const std::string& topic) {
  Tally unused;
  const Client client(options, RD_KAFKA_PRODUCER, &unused);
  if (client.leaders(topic) <= 0) die("topic " + topic + " has no leaders");
  rd_kafka_topic_t* handle = rd_kafka_topic_new(client.get(), topic.c_str(), nullptr);
  const rd_kafka_metadata_t* metadata = nullptr;
  if (rd_kafka_metadata(client.get(), 0, handle, &metadata, 5000) != 0) die("no metadata");
  std::vector<Sender> senders;
  for (int64_t i = 0; i < options.number("producers", 100); ++i) {
    const auto& partition = metadata->topics[0].partitions[i % metadata->topics[0].partition_cnt];
    for (int b = 0; b < metadata->broker_cnt; ++b) {
      const rd_kafka_metadata_broker& broker = metadata->brokers[b];
      if (broker.id != partition.leader) continue;
      senders.push_back(
          {connect_to(broker.host, broker.port),
           produce_frame(topic, partition.id, static_cast<size_t>(options.number("size", 1024)))});
    }
  }
  rd_kafka_metadata_destroy(metadata);
  rd_kafka_topic_destroy(handle);
  return senders;
}

}  // namespace

int crowd(const Options& options, const Servers& servers) {
  const std::string topic = options.text("topic", "kload");
  std::vector<Sender> senders = connect_senders(options, topic);
  const int poller = epoll_create1(0);
  const double cpu_before = servers.cpu_seconds();
  const int64_t start = now_ns();
  const int64_t end = start + options.number("seconds", 10) * 1'000'000'000;
  for (Sender& sender : senders) {
    epoll_event event{.events = EPOLLIN, .data = {.ptr = &sender}};
    if (epoll_ctl(poller, EPOLL_CTL_ADD, sender.socket, &event) != 0) die("epoll_ctl failed");
    sender.send();
  }
  Tally tally;
  std::array<epoll_event, 256> events{};
  for (size_t waiting = senders.size(); waiting > 0;) {
    const int count = epoll_wait(poller, events.data(), events.size(), 60'000);
    if (count == 0) die("no response within 60 s");
    for (int i = 0; i < count; ++i) {
      auto& sender = *static_cast<Sender*>(events[static_cast<size_t>(i)].data.ptr);
      ++(is_acknowledged(read_frame(sender.socket), topic) ? tally.acked : tally.failed);
      const int64_t now = now_ns();
      tally.ack.add(now - sender.sent_at);
      if (now < end) {
        sender.send();
      } else {
        --waiting;
      }
    }
  }
  const auto records = static_cast<double>(tally.acked);
  const double bytes = records * static_cast<double>(options.number("size", 1024));
  std::printf(R"({"mode":"crowd","records":%)" PRIu64 R"(,"errors":%)" PRIu64
              R"(,"records_s":%.0f,"ack_us":%s%s})"
              "\n",
              tally.acked, tally.failed, records * 1e9 / static_cast<double>(now_ns() - start),
              tally.ack.json().c_str(),
              servers_json(servers, servers.cpu_seconds() - cpu_before, bytes, records).c_str());
  return tally.failed == 0 ? 0 : 3;
}

}  // namespace barnabas::kload
