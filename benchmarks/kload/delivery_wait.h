// Waits for a producer's next delivery report. rd_kafka_poll() counts in whole milliseconds, and a
// plain sleep would add its rest to the latency of the record.

#pragma once

#include <librdkafka/rdkafka.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <cstdint>

namespace barnabas::kload {

class DeliveryWait {
 public:
  explicit DeliveryWait(rd_kafka_t* producer) : queue_(rd_kafka_queue_get_main(producer)) {
    const uint64_t one = 1;
    rd_kafka_queue_io_event_enable(queue_, event_, &one, sizeof one);
  }
  ~DeliveryWait() {
    rd_kafka_queue_io_event_enable(queue_, -1, nullptr, 0);
    rd_kafka_queue_destroy(queue_);
    ::close(event_);
  }
  DeliveryWait(const DeliveryWait&) = delete;
  DeliveryWait& operator=(const DeliveryWait&) = delete;

  void at_most(int64_t ns) const {
    pollfd watched{event_, POLLIN, 0};
    const timespec limit{ns / 1'000'000'000, ns % 1'000'000'000};
    eventfd_t count = 0;
    if (::ppoll(&watched, 1, &limit, nullptr) > 0) ::eventfd_read(event_, &count);
  }

 private:
  const int event_ = ::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
  rd_kafka_queue_t* const queue_;
};

}  // namespace barnabas::kload
