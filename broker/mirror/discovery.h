// Follows the source's topics, their partitions and settings, and its ACLs (S61). One broker does
// this for each mirror. It sends what differs from its image, and the controller decides.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "broker/mirror/context.h"
#include "broker/mirror/rounds.h"

namespace barnabas::kafka {
struct DescribeAclsResponse;
struct DescribeConfigsResponse;
}  // namespace barnabas::kafka

namespace barnabas::mirror {

class Discovery {
 public:
  // Named limits: of one message to the controller, and of the names in a report.
  static constexpr int kMaxTopicsPerChange = 500;
  static constexpr int kMaxPartitionsPerChange = 10'000;
  static constexpr int kMaxReportedTopics = 50;
  static constexpr int kMaxReportedCopies = 1000;  // mirrored topics that differ from the source's

  explicit Discovery(Context& context) : context_(context) {}

  // Begins a round if one is due, and this broker has the job.
  void tick();
  // The last round; nullopt if there was none, or another broker has the job.
  const std::optional<proto::MirrorReport::Discovery>& report() const { return report_; }

 private:
  struct Setting {
    std::string value;
    bool is_own = false;  // it is stored even if this cluster has the same default
  };
  struct Found {
    Uuid id;
    int32_t partitions = 0;
    std::optional<std::map<std::string, Setting>> settings = {};
  };

  bool has_the_job() const;
  void select(const SourceView& view);
  void read_settings(const kafka::DescribeConfigsResponse& response);
  void compare_topics();
  void compare(const metadata::Image& image, const metadata::ConfigMap& defaults,
               const std::string& name, const Found& found);
  void describe_acls();
  void compare_acls(const kafka::DescribeAclsResponse& response);
  void propose_acls(const std::set<acl::Acl>& wanted);
  void skip(const std::string& topic, const std::string& why);
  // `is_copy`: a promotion may name it.
  void add_pending(const std::string& name, bool is_copy);
  void finish(const std::string& problem);

  Context& context_;
  Rounds rounds_;
  std::optional<proto::MirrorReport::Discovery> report_;

  // Of the round under way.
  proto::MirrorReport::Discovery next_;
  std::map<std::string, Found> found_;  // by the source's name
  proto::ChangeMirror change_;
  int partitions_in_change_ = 0;
  std::string changed_last_;  // a topic that is always refused must not keep the others waiting
};

}  // namespace barnabas::mirror
