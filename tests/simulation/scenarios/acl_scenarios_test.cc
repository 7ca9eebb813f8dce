// ACLs change while controllers and brokers with an authorizer crash and restart.

#include <glog/logging.h>
#include <gtest/gtest.h>

#include <optional>
#include <set>
#include <string>

#include "metadata/settings/config_keys.h"
#include "security/acl/acl_fields.h"
#include "security/acl/acl_set.h"
#include "tests/simulation/cluster/admin_calls.h"
#include "tests/simulation/runner/run.h"

namespace barnabas::simulation {
namespace {

acl::Acl numbered_acl(int number) {
  return {acl::Resource::kTopic,
          "topic-" + std::to_string(number),
          acl::Pattern::kLiteral,
          "User:eve",
          "*",
          acl::Operation::kRead,
          acl::Effect::kDeny};
}

std::optional<std::set<acl::Acl>> enforced_by(Cluster& cluster, const std::string& node) {
  const acl::Authorizer* const authorizer = cluster.authorizer(node);
  if (authorizer == nullptr || !authorizer->loaded()) return std::nullopt;
  std::set<acl::Acl> out;
  for (const acl::Acl* acl : authorizer->acls()->select()) out.insert(*acl);
  return out;
}

TEST(AclScenario, ARestartedNodeNeverEnforcesOlderAclsThanWereAcknowledged) {
  FLAGS_minloglevel = google::GLOG_FATAL;
  SwarmOptions options;
  options.seed = 61;
  options.workload.churn = false;
  options.cluster.snapshot_after_bytes = 2000;
  options.cluster.broker.authorizer = {true, {kAnonymousPrincipal}, false};
  simulation::Run run(std::move(options));
  ASSERT_TRUE(run.form()) << run.report();
  Cluster& cluster = run.cluster();
  Findings findings;
  AdminCalls calls(cluster, cluster.fork("acl changes"), findings);
  std::set<acl::Acl> acknowledged;
  const auto change = [&](const acl::Acl& acl, bool remove) {
    proto::AdminRequest request;
    if (remove) {
      write_fields(acl::Filter{.name = acl.name}, *request.mutable_delete_acls()->add_filters());
    } else {
      write_fields(acl, *request.mutable_create_acls()->add_acls());
    }
    calls.call(std::move(request),
               [](const proto::AdminAnswer& answer, bool) { EXPECT_EQ(answer.error().code(), 0); });
    ASSERT_TRUE(
        run.until([&] { return !calls.busy(); }, std::chrono::seconds(30), "an ACL change"));
    if (remove) {
      acknowledged.erase(acl);
    } else {
      acknowledged.insert(acl);
    }
  };
  for (int round = 0; round < 12; ++round) {
    const std::string node = round % 4 == 3 ? cluster.active_controller_name()
                                            : cluster.names()[static_cast<size_t>(round) % 6];
    round % 2 == 0 ? cluster.kill(node) : cluster.cut_power(node);
    change(numbered_acl(round), /*remove=*/false);
    if (round % 3 == 2) change(numbered_acl(round - 1), /*remove=*/true);
    cluster.start(node);
    ASSERT_TRUE(run.until([&] { return enforced_by(cluster, node).has_value(); },
                          std::chrono::seconds(30), "the ACLs load"))
        << node;
    ASSERT_EQ(enforced_by(cluster, node), acknowledged) << node << " in round " << round;
  }
  ASSERT_TRUE(run.finish()) << run.report();
  for (const std::string& node : cluster.names()) {
    EXPECT_EQ(enforced_by(cluster, node), acknowledged) << node;
  }
  EXPECT_FALSE(findings.any());
}

TEST(AclScenario, TopicDefaultsInTheBrokersFilesApplyWhereAclsDenyByDefault) {
  FLAGS_minloglevel = google::GLOG_FATAL;
  SwarmOptions options;
  options.cluster.broker.authorizer = {true, {kAnonymousPrincipal}, false};
  options.cluster.broker_defaults.clear();
  options.cluster.broker.topic_defaults = {{"min.insync.replicas", "2"}};
  simulation::Run run(std::move(options));
  ASSERT_TRUE(run.form()) << run.report();
  const metadata::Image& image = run.cluster().active_controller()->controller().committed_image();
  EXPECT_EQ(metadata::topic_settings(image, "any").min_in_sync_replicas, 2);
}

}  // namespace
}  // namespace barnabas::simulation
