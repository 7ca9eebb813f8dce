// Kafka requests without a client library, for the modes in which the brokers must set the rate.

#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "benchmarks/kload/options.h"
#include "common/bytes.h"

namespace barnabas::kload {

struct Leader {
  int32_t partition;
  std::string host;
  int port;
};
// One for each partition of the topic.
std::vector<Leader> leaders_of(const Options& options, const std::string& topic);

// A frame up to the body of its request. send_frame() needs the result of finish_request().
ByteWriter begin_request(int16_t api_key, int16_t version);
// The arrays of a request that has one topic and one partition, up to the partition's index.
void write_partition(ByteWriter& out, const std::string& topic, int32_t partition);
std::string finish_request(ByteWriter out);
void send_frame(int socket, const std::string& frame);

}  // namespace barnabas::kload
