// The one lifecycle of a broker's features. A feature is a BrokerPart: a set of hooks, which Broker
// calls in the order of the list. The list also owns the features' objects, and destroys them in
// reverse order, so an object may use every object before it.
//
//   before_replicas, image_changed ... -> serve -> resign -> stop -> destroy
//                                                '-failure-^
//
// Hooks run on the metadata loop, unless stated. The list does not change once the broker has
// started.

#pragma once

#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "common/metrics/metrics.h"
#include "metadata/image.h"

namespace barnabas::proto {
class Heartbeat;
}

namespace barnabas::broker {

struct ImageChange {
  const metadata::Image& image;
  const metadata::Delta& delta;
  // The image includes this process's registration. An older one may lack topics and ACLs (S8).
  bool has_registration = false;
  // The broker epoch is durable as well, so replicas may act on the image (S10).
  bool is_usable = false;
};

// Every hook is optional.
struct BrokerPart {
  // Before the replicas see an image. For the settings and rules that must be in force when a new
  // replica takes its first record.
  std::function<void(const ImageChange&)> before_replicas{};
  // After the replicas have seen an image. Replicas are created in the background, so it runs again
  // when some have opened, with a delta of only those partitions.
  std::function<void(const ImageChange&)> image_changed{};
  // Once, when the image has caught up, and before the broker asks to be unfenced.
  std::function<void()> serve{};
  // Once a second, until the broker begins to stop.
  std::function<void()> tick{};
  std::function<void(proto::Heartbeat&)> heartbeat{};
  // Adds metrics, on the thread of the metrics port.
  std::function<void(Exposition&)> collect{};
  // Only in a clean stop, before the connections close: fails the requests that wait in a
  // coordinator. It may take a replica's lock, which a thread holds while its disk hangs.
  std::function<void()> resign{};
  // Once, in a clean stop and after a failure: ends background work. It must not wait for a disk.
  std::function<void()> stop{};
  // When the list is destroyed: after the later entries, and before the earlier ones.
  std::function<void()> destroy{};
};

class PartList {
 public:
  PartList() = default;
  PartList(const PartList&) = delete;
  PartList& operator=(const PartList&) = delete;
  ~PartList() {
    for (; !parts_.empty(); parts_.pop_back()) {
      if (parts_.back().destroy != nullptr) parts_.back().destroy();
    }
  }

  void add(BrokerPart part) { parts_.push_back(std::move(part)); }

  // Creates an object that the list owns. Hooks that are added later may refer to it.
  template <class T, class... Args>
  T& make(Args&&... args) {
    auto object = std::make_shared<T>(std::forward<Args>(args)...);
    T& made = *object;
    add({.destroy = [object = std::move(object)]() mutable { object.reset(); }});
    return made;
  }

  // Calls one hook of every part that has it, as in run(&BrokerPart::tick).
  template <class Hook, class... Args>
  void run(Hook BrokerPart::* hook, Args&... args) const {
    for (const BrokerPart& part : parts_) {
      if (part.*hook != nullptr) (part.*hook)(args...);
    }
  }

 private:
  std::vector<BrokerPart> parts_;
};

}  // namespace barnabas::broker
