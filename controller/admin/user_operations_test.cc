#include <gtest/gtest.h>

#include "controller/testing/controller_fixture.h"

namespace barnabas::controller {
namespace {

class UserOperationsTest : public ControllerTest {
 protected:
  // One SCRAM-SHA-256 credential for each name.
  static proto::AdminRequest upsert(std::initializer_list<const char*> names) {
    proto::AdminRequest request;
    for (const char* name : names) {
      proto::UserChange& change = *request.mutable_alter_users()->add_users();
      change.set_name(name);
      proto::NewCredential& credential = *change.add_set();
      credential.set_mechanism(1);
      credential.set_iterations(4096);
      credential.set_salt("the salt");
      credential.set_stored_key(std::string(32, 's'));
      credential.set_server_key(std::string(32, 'v'));
    }
    return request;
  }
  static proto::UserChange& change(proto::AdminRequest& request, int index) {
    return *request.mutable_alter_users()->mutable_users(index);
  }
  std::vector<int32_t> codes(const proto::AdminRequest& request) {
    const proto::AdminAnswer answer = ask(request);
    std::vector<int32_t> out;
    for (const auto& user : answer.alter_users().users()) out.push_back(user.error().code());
    return out;
  }
};

TEST_F(UserOperationsTest, EachUserIsChangedCompletelyOrNotAtAll) {
  lead_with_brokers();
  proto::AdminRequest request =
      upsert({"good", "", "weak", "short", "md5", "twice", "twice", "partly"});
  change(request, 2).mutable_set(0)->set_iterations(4095);
  change(request, 3).mutable_set(0)->set_stored_key("");
  change(request, 4).mutable_set(0)->set_mechanism(257);
  change(request, 7).add_remove(2);
  EXPECT_EQ(codes(request), (std::vector<int32_t>{0, 93, 93, 93, 33, 92, 92, 91}));
  ASSERT_EQ(image().users().size(), 1u);
  EXPECT_EQ(metadata::Image::from_proto(image().to_proto()).users(), image().users());

  request = upsert({"good"});
  change(request, 0).clear_set();
  change(request, 0).add_remove(1);
  EXPECT_EQ(codes(request), std::vector<int32_t>{0});
  EXPECT_TRUE(image().users().empty());
  EXPECT_EQ(codes(request), std::vector<int32_t>{91});
}

TEST_F(UserOperationsTest, ADescriptionHasNoSaltOrKey) {
  lead_with_brokers();
  ask(upsert({"alice"}));
  proto::AdminRequest request;
  request.mutable_describe_users();
  EXPECT_EQ(ask(request).describe_users().ShortDebugString(),
            R"(users { name: "alice" credentials { mechanism: 1 iterations: 4096 } })");
}

}  // namespace
}  // namespace barnabas::controller
