// kafka-delegation-tokens, kafka-client-metrics and kafka-configs against a scripted broker.

#include <gtest/gtest.h>

#include <fstream>
#include <sstream>

#include "cli/kafka_tools/framework/tools.h"
#include "client/testing/scripted_broker.h"
#include "kafka/messages/create_delegation_token.h"
#include "kafka/messages/describe_delegation_token.h"
#include "kafka/messages/expire_delegation_token.h"
#include "kafka/messages/incremental_alter_configs.h"
#include "kafka/messages/metadata.h"

namespace barnabas::cli::kafka_tools {
namespace {

class AdminTools : public testing::Test {
 protected:
  AdminTools() {
    std::ofstream(settings) << "client.id=test\n";
    respond<kafka::MetadataRequest>(12, [this](const auto&, auto& response) {
      auto& node = response.brokers.emplace_back();
      node.node_id = 1;
      node.host = "127.0.0.1";
      node.port = broker.port();
    });
  }

  template <class Request, class Fill>
  void respond(int16_t newest, Fill fill) {
    broker.on<Request>(newest, [fill](const Request& request, int16_t version, auto& writer) {
      typename Request::ResponseType response;
      fill(request, response);
      EXPECT_TRUE(response.write(writer, version).ok());
    });
  }

  // The exit code, stdout and stderr.
  std::string run(decltype(Tool::run) tool, std::vector<std::string> words) {
    words.insert(words.end(),
                 {"--bootstrap-server", broker.endpoint(), "--command-config", settings});
    std::istringstream in;
    std::ostringstream out;
    const int code = tool(words, {in, out, out});
    return std::to_string(code) + " " + out.str();
  }

  const std::string settings = testing::TempDir() + "/admin-tools.properties";
  client::ScriptedBroker broker;
};

TEST_F(AdminTools, ANewTokenIsPrintedWithItsHmacInBase64) {
  respond<kafka::CreateDelegationTokenRequest>(3, [](const auto& request, auto& response) {
    EXPECT_EQ(request.max_lifetime_ms, -1);
    EXPECT_EQ(request.renewers.at(0).principal_name, "CN=a:b");
    response.token_id = "id";
    response.hmac = "abc";
  });
  const std::string printed = run(delegation_tokens, {"--create", "--max-life-time-period", "-1",
                                                      "--renewer-principal", "User:CN=a:b"});
  EXPECT_TRUE(printed.starts_with(
      "0 Calling create token operation with renewers :[User:CN=a:b] , max-life-time-period :-1\n"
      "Created delegation token with tokenId : id\n\nTOKENID "))
      << printed;
  EXPECT_NE(printed.find("\n\nid              YWJj "), std::string::npos) << printed;
}

TEST_F(AdminTools, TokensOfAllOwnersAreDescribedByDefault) {
  respond<kafka::DescribeDelegationTokenRequest>(3, [](const auto& request, auto& response) {
    if (!request.owners.has_value()) response.tokens.emplace_back();
  });
  EXPECT_NE(run(delegation_tokens, {"--describe"}).find("tokens : 1\n"), std::string::npos);
  EXPECT_NE(
      run(delegation_tokens, {"--describe", "--owner-principal", "User:a"}).find("tokens : 0\n"),
      std::string::npos);
}

TEST_F(AdminTools, ATokenIsNotExpiredByABadCommandLine) {
  respond<kafka::ExpireDelegationTokenRequest>(2, [](const auto& request, auto& response) {
    EXPECT_EQ(request.hmac, "abc");
    response.error_code = 61;
  });
  EXPECT_TRUE(run(delegation_tokens, {"--expire", "--hmac", "YWJj"}).starts_with("1 Missing"));
  EXPECT_TRUE(run(delegation_tokens, {"--expire", "--hmac", "?", "--expiry-time-period", "-1"})
                  .starts_with("1 --hmac takes"));
  EXPECT_EQ(broker.asked(kafka::ExpireDelegationTokenRequest::kApiKey), 0);
  EXPECT_NE(run(delegation_tokens, {"--expire", "--hmac", "YWJj", "--expiry-time-period", "-1"})
                .find("DelegationTokenDisabledException"),
            std::string::npos);
}

TEST_F(AdminTools, SubscriptionsAndLoggersAreConfigResources) {
  // The broker's thread echoes the request in an error.
  respond<kafka::IncrementalAlterConfigsRequest>(
      1, [text = std::make_shared<std::string>()](const auto& request, auto& response) {
        const auto& resource = request.resources.at(0);
        *text = std::to_string(resource.resource_type) + " " + std::string(resource.resource_name);
        for (const auto& config : resource.configs) {
          text->append(" ").append(config.name).append("=").append(config.value.value_or("null"));
        }
        auto& result = response.responses.emplace_back();
        result.error_code = 42;
        result.error_message = *text;
      });
  EXPECT_TRUE(run(client_metrics, {"--alter", "--name", "n", "--metrics", "a,b", "--metrics", "c",
                                   "--interval", ""})
                  .ends_with(": 16 n metrics=a,b,c interval.ms=null\n"));
  EXPECT_TRUE(run(configs, {"--alter", "--client-metrics", "n", "--add-config", "metrics=[a,b]"})
                  .ends_with(": 16 n metrics=a,b\n"));
  EXPECT_TRUE(run(configs, {"--alter", "--entity-type", "broker-loggers", "--entity-name", "1",
                            "--add-config", "root=WARN"})
                  .ends_with(": 8 1 root=WARN\n"));
  EXPECT_TRUE(run(client_metrics, {"--alter", "--interval", "100"}).starts_with("1 One of --name"));
  EXPECT_TRUE(run(configs, {"--describe", "--entity-type", "broker-loggers"})
                  .starts_with("1 An entity name"));
}

}  // namespace
}  // namespace barnabas::cli::kafka_tools
