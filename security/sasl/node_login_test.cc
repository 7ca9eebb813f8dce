#include "security/sasl/node_login.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "common/sim/sim_transport.h"
#include "security/sasl/authenticator.h"
#include "security/sasl/scram.h"

namespace barnabas::sasl {
namespace {

using std::chrono::seconds;
using testing::ElementsAre;
using testing::HasSubstr;

struct LinkEnd final : LinkSink {
  void opened() override { is_open = true; }
  void frame(Buffer bytes) override { frames.emplace_back(bytes.view()); }
  void closed(Close) override { is_closed = true; }
  void send(std::string text) const { link->send({Buffer::own(std::move(text))}); }

  LinkPtr link;
  bool is_open = false;
  bool is_closed = false;
  std::vector<std::string> frames;
};

class NodeLoginTest : public testing::TestWithParam<Mechanism> {
 protected:
  NodeLoginTest() {
    for (const char* name : {"admin", "alice"}) {
      users_[name][ScramHash::kSha256] = make_credential(ScramHash::kSha256, "right", 4096);
    }
    authenticator_.replace_users(users_, "");
    listening_ = server_
                     .listen(at_, {Channel::kRaft}, {&controller_},
                             [this](Channel, LinkPtr link) {
                               LinkEnd& end = accepted_.emplace_back();
                               end.link = std::move(link);
                               end.link->start(end);
                             })
                     .value();
  }

  static ServerSettings settings() {
    ServerSettings out;
    out.listeners["CONTROLLER"].mechanisms = {Mechanism::kPlain, Mechanism::kScramSha256};
    return out;
  }

  LinkEnd& dial_over(Transport& transport) {
    LinkEnd& end = dialled_.emplace_back();
    end.link = transport.dial(at_, Channel::kRaft, node_, end);
    simulation_.run_for(seconds(1));
    return end;
  }
  LinkEnd& dial(const char* user, const char* password) {
    return dial_over(clients_.emplace_back(
        node_transport_, NodeLoginOptions{{GetParam(), user, password}, node_conditions_}));
  }

  Simulation simulation_{1};
  SimNetwork network_{simulation_};
  SimExecutor& controller_ = simulation_.start_node("controller");
  SimExecutor& node_ = simulation_.start_node("node");
  SimTransport controller_transport_{network_, "controller"};
  SimTransport node_transport_{network_, "node"};
  const Endpoint at_{"controller", 9640};
  ScramUsers users_;
  Authenticator authenticator_{settings(), {controller_, controller_, nullptr, no_audit_log()}};
  std::shared_ptr<Conditions> conditions_ = std::make_shared<Conditions>();
  std::shared_ptr<Conditions> node_conditions_ = std::make_shared<Conditions>();
  NodeLoginTransport server_{
      controller_transport_,
      {{GetParam(), "node", "right"}, conditions_, &authenticator_, {"User:admin"}}};
  std::unique_ptr<Listening> listening_;
  std::deque<NodeLoginTransport> clients_;
  std::deque<LinkEnd> accepted_;
  std::deque<LinkEnd> dialled_;
};

TEST_P(NodeLoginTest, TheControllersOwnUserNeedsNoStoredCredential) {
  LinkEnd& end = dial("node", "right");
  ASSERT_TRUE(end.is_open);
  ASSERT_EQ(accepted_.size(), 1U);
  EXPECT_EQ(accepted_[0].link->principal().name, "User:node");
  end.send("vote");
  accepted_[0].send("granted");
  simulation_.run_for(seconds(30));
  EXPECT_THAT(accepted_[0].frames, ElementsAre("vote"));
  EXPECT_THAT(end.frames, ElementsAre("granted"));
  EXPECT_FALSE(end.is_closed);
  EXPECT_TRUE(conditions_->list().empty() && node_conditions_->list().empty());
}

TEST_P(NodeLoginTest, AWrongPasswordOrAnOrdinaryUserIsRefusedAndReportedByItsNode) {
  for (const auto& [user, password, why] : {std::tuple("node", "hunter2", "Invalid username"),
                                            {"eve", "right", "Invalid username"},
                                            {"alice", "right", "the controller's own user"}}) {
    const LinkEnd& end = dial(user, password);
    EXPECT_TRUE(end.is_closed && !end.is_open) << user;
    EXPECT_THAT(node_conditions_->list()[Condition::kNodeLoginFailing], HasSubstr(why));
  }
  EXPECT_TRUE(accepted_.empty());
  EXPECT_TRUE(conditions_->list().empty());
  EXPECT_TRUE(dial("node", "right").is_open);
  EXPECT_TRUE(node_conditions_->list().empty());
}

TEST_P(NodeLoginTest, AStoredPasswordOfTheOwnUserIsNoNode) {
  users_["node"][ScramHash::kSha256] = make_credential(ScramHash::kSha256, "earlier", 4096);
  authenticator_.replace_users(users_, "");
  EXPECT_FALSE(dial("node", "earlier").is_open);
  EXPECT_TRUE(dial("node", "right").is_open);
}

TEST_P(NodeLoginTest, ASuperUserIsANodeUntilItIsDeleted) {
  LinkEnd& end = dial("admin", "right");
  ASSERT_TRUE(end.is_open);
  authenticator_.update_users({}, {"admin"});
  end.send("vote");
  simulation_.run_for(seconds(1));
  EXPECT_TRUE(end.is_closed);
  EXPECT_TRUE(accepted_[0].frames.empty());
}

TEST_P(NodeLoginTest, ANodeThatAcceptsAControllerWithoutLoginsStillNeedsItsPassword) {
  const NodeLoginOptions options{.own = {GetParam(), "node", "hunter2"},
                                 .conditions = node_conditions_,
                                 .accepts_controller_without_logins = true};
  EXPECT_FALSE(dial_over(clients_.emplace_back(node_transport_, options)).is_open);
  EXPECT_TRUE(accepted_.empty());
}

TEST_P(NodeLoginTest, ANodeRefusesAReplyOfTheWrongKindForItsStep) {
  LinkEnd& controller = accepted_.emplace_back();
  const auto accept = [&controller](Channel, LinkPtr link) {
    controller.link = std::move(link);
    controller.link->start(controller);
  };
  listening_.reset();
  listening_ = controller_transport_.listen(at_, {Channel::kRaft}, {&controller_}, accept).value();
  const LinkEnd& end = dial("node", "right");
  ASSERT_EQ(controller.frames.size(), 1U);
  if (GetParam() == Mechanism::kPlain) {
    controller.send("C");  // a challenge, although PLAIN has none
  } else {
    // Accepts the login with SCRAM's first challenge, before either side has sent a proof.
    const std::string& first = controller.frames[0];
    controller.send(std::string("A") + first.substr(first.find(",r=") + 1) + "x,s=c2FsdA==,i=4096");
  }
  simulation_.run_for(seconds(1));
  EXPECT_TRUE(end.is_closed && !end.is_open);
  EXPECT_THAT(node_conditions_->list()[Condition::kNodeLoginFailing], HasSubstr("skipped a step"));
}

TEST_P(NodeLoginTest, NoSequenceOfOtherFramesIsALogin) {
  const auto random = seeded_random(49);
  const std::string pieces[] = {"PLAIN", "SCRAM-SHA-256",         std::string(1, '\0'),
                                "node",  "n,,n=node,r=x",         "c=biws,r=x,p=AAAA",
                                "A",     std::string(30'000, 'x')};
  for (int round = 0; round < 300; ++round) {
    const LinkEnd& end = dial_over(node_transport_);
    for (uint64_t frames = random->below(4); frames > 0; --frames) {
      std::string frame;
      for (uint64_t n = random->below(6); n > 0; --n) frame += pieces[random->below(8)];
      end.send(frame);
    }
  }
  simulation_.run_for(settings().login_timeout + seconds(1));
  EXPECT_TRUE(accepted_.empty());
  EXPECT_TRUE(std::ranges::all_of(dialled_, &LinkEnd::is_closed));
}

TEST_P(NodeLoginTest, SilentLinksDoNotKeepANodeOut) {
  for (size_t i = 0; i < NodeLoginTransport::kMaxPendingLogins; ++i) {
    LinkEnd& end = dialled_.emplace_back();
    end.link = node_transport_.dial(at_, Channel::kRaft, node_, end);
  }
  simulation_.run_for(seconds(1));
  EXPECT_TRUE(dial("node", "right").is_open);
  EXPECT_EQ(std::ranges::count_if(dialled_, &LinkEnd::is_closed), 1);
}

INSTANTIATE_TEST_SUITE_P(Mechanisms, NodeLoginTest,
                         testing::Values(Mechanism::kPlain, Mechanism::kScramSha256));

}  // namespace
}  // namespace barnabas::sasl
