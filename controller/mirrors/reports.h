// The brokers' latest reports on each mirror. Only the active controller has them, in memory.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "common/clock.h"
#include "metadata/mirrors.h"
#include "proto/session.pb.h"

namespace barnabas::controller {

class MirrorReports {
 public:
  // Older reports count for no promotion. Each is repeated within 20 s for 100,000 partitions.
  static constexpr Duration kFresh = std::chrono::seconds(30);

  struct Row {
    proto::MirrorReport::Partition reported;
    int64_t promotion = 0;
    Instant at{};
  };

  explicit MirrorReports(const Clock& clock) : clock_(clock) {}

  void add(const metadata::Image& image, BrokerId broker, proto::MirrorReport report);
  // Why the last topics and ACLs that a broker sent were refused.
  void set_refusals(const std::string& mirror, std::vector<std::string> refusals);
  void clear() { mirrors_.clear(); }

  // The partition's last report, of any leader; nullptr if there is none.
  const Row* row(const metadata::MirrorLink& link, const metadata::TopicPartition& id) const;
  Duration age(const Row& row) const { return clock_.now() - row.at; }
  // Whether the present leader has sent it lately.
  bool is_current(const Row* row, const metadata::PartitionImage& partition) const;
  // Each unfenced broker's fresh report, without its partitions; nullptr if it has none.
  std::map<BrokerId, const proto::MirrorReport*> of_brokers(const metadata::Image& image,
                                                            const metadata::MirrorLink& link) const;
  std::vector<std::string> refusals(const metadata::MirrorLink& link) const;

 private:
  struct OfMirror {
    Uuid id;
    std::map<metadata::TopicPartition, Row> rows;
    std::map<BrokerId, std::pair<Instant, proto::MirrorReport>> brokers;
    std::vector<std::string> refusals;
  };

  const OfMirror* find(const metadata::MirrorLink& link) const;
  void drop_deleted(const metadata::Image& image);

  const Clock& clock_;
  std::map<std::string, OfMirror> mirrors_;
  Instant dropped_at_{};
};

}  // namespace barnabas::controller
