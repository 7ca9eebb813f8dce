#include "benchmarks/kload/raw_requests.h"

#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <span>

#include "benchmarks/kload/client.h"

namespace barnabas::kload {

std::vector<Leader> leaders_of(const Options& options, const std::string& topic) {
  Tally unused;
  const Client client(options, RD_KAFKA_PRODUCER, &unused);
  if (client.leaders(topic) <= 0) die("topic " + topic + " has no leaders");
  rd_kafka_topic_t* handle = rd_kafka_topic_new(client.get(), topic.c_str(), nullptr);
  const rd_kafka_metadata_t* metadata = nullptr;
  if (rd_kafka_metadata(client.get(), 0, handle, &metadata, 5000) != 0) die("no metadata");
  const rd_kafka_metadata_topic& found = metadata->topics[0];
  std::vector<Leader> leaders;
  for (const auto& partition :
       std::span(found.partitions, static_cast<size_t>(found.partition_cnt))) {
    for (const auto& broker :
         std::span(metadata->brokers, static_cast<size_t>(metadata->broker_cnt))) {
      if (broker.id == partition.leader)
        leaders.push_back({partition.id, broker.host, broker.port});
    }
  }
  if (std::ssize(leaders) != found.partition_cnt) die("a partition of " + topic + " has no leader");
  rd_kafka_metadata_destroy(metadata);
  rd_kafka_topic_destroy(handle);
  return leaders;
}

ByteWriter begin_request(int16_t api_key, int16_t version) {
  ByteWriter out;
  out.write_int32(0);  // length
  out.write_int16(api_key);
  out.write_int16(version);
  out.write_int32(0);   // correlation id
  out.write_int16(-1);  // client id
  return out;
}

void write_partition(ByteWriter& out, const std::string& topic, int32_t partition) {
  out.write_int32(1);
  out.write_int16(static_cast<int16_t>(topic.size()));
  out.write_bytes(topic);
  out.write_int32(1);
  out.write_int32(partition);
}

std::string finish_request(ByteWriter out) {
  out.patch<int32_t>(0, static_cast<int32_t>(out.size() - sizeof(int32_t)));
  return out.take();
}

void send_frame(int socket, const std::string& frame) {
  if (write(socket, frame.data(), frame.size()) != std::ssize(frame)) {
    die("write: " + std::string(std::strerror(errno)));
  }
}

}  // namespace barnabas::kload
