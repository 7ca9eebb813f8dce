#include "broker/server/recovery.h"

#include <map>

namespace barnabas::broker {

void take_inventory(const partition::Partitions& partitions, proto::Inventory& inventory) {
  std::map<Uuid, proto::Inventory::Topic*> topics;
  for (const auto& replica : partitions.all()) {
    proto::Inventory::Topic*& topic = topics[replica->id().topic];
    if (topic == nullptr) {
      topic = inventory.add_topics();
      topic->set_name(replica->topic());
      topic->set_id(replica->id().topic.bytes());
    }
    const partition::PartitionView view = replica->view();
    proto::Inventory::Log& log = *topic->add_logs();
    log.set_partition(replica->id().index.value());
    log.set_last_epoch(view.last_epoch.value());
    log.set_start(view.log_start.value());
    log.set_end(view.log_end.value());
    log.set_lineage(view.lineage.value());
  }
}

}  // namespace barnabas::broker
