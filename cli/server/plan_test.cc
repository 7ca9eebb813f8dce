#include "cli/server/plan.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <stdlib.h>

#include <filesystem>
#include <fstream>
#include <random>

#include "broker/config/config_keys.h"
#include "cli/server/directories.h"
#include "cli/server/first_run.h"
#include "cli/server/run_server.h"
#include "common/tls/testing.h"

namespace barnabas::cli::server {
namespace {

using testing::HasSubstr;
using testing::Not;

constexpr char kCombined[] =
    "process.roles=broker,controller\nnode.id=1\ncontroller.listener.names=CONTROLLER\n"
    "listeners=PLAINTEXT://127.0.0.1:9092,CONTROLLER://127.0.0.1:9093\n";

class ServerPlans : public testing::Test {
 protected:
  ServerPlans() : root_(testing::TempDir() + "/plan-XXXXXX") {
    CHECK(mkdtemp(root_.data()) != nullptr);
  }
  ~ServerPlans() override { std::filesystem::remove_all(root_); }

  void write(const std::string& path, const std::string& text) const {
    std::filesystem::create_directories(std::filesystem::path(root_ + path).parent_path());
    std::ofstream(root_ + path) << text;
  }
  ServerPlan of_file(const std::string& lines, std::vector<std::string> environment = {},
                     Pairs overrides = {}) const {
    write("/server.properties", "log.dirs=" + data() + "\n" + lines);
    return plan_server(read_node_settings(
        {root_ + "/server.properties", std::move(overrides), std::move(environment), root_}));
  }
  ServerPlan of_variables(std::vector<std::string> environment) const {
    return plan_server(read_node_settings({"", {}, std::move(environment), root_}));
  }
  std::string data() const { return root_ + "/data"; }
  static std::string errors(const ServerPlan& plan) {
    return std::string(first_errors(plan.findings).message());
  }
  static std::string everything(const ServerPlan& plan) {
    std::string out;
    for (const ConfigFinding& finding : plan.findings) out += finding.text + "\n";
    return out;
  }
  static std::string voters(const ServerPlan& plan) {
    return controller::format_voters(plan.bootstrap.voters);
  }

  std::string root_;
};

std::vector<std::string> with_logins(std::vector<std::string> variables) {
  for (const char* setting :
       {"PROCESS_ROLES=broker,controller", "NODE_ID=1", "CONTROLLER_LISTENER_NAMES=CONTROLLER",
        "LISTENERS=INSIDE://127.0.0.1:9092,CONTROLLER://127.0.0.1:9093",
        "LISTENER_SECURITY_PROTOCOL_MAP=INSIDE:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT",
        "INTER_BROKER_LISTENER_NAME=INSIDE", "SASL_MECHANISM_INTER_BROKER_PROTOCOL=SCRAM-SHA-512",
        "SASL_MECHANISM_CONTROLLER_PROTOCOL=PLAIN",
        "SASL_ENABLED_MECHANISMS=PLAIN,SCRAM-SHA-512"}) {
    variables.push_back(std::string("KAFKA_CFG_") + setting);
  }
  return variables;
}

TEST_F(ServerPlans, BitnamisVariablesGiveBothRolesTheirLogins) {
  const ServerPlan plan =
      of_variables(with_logins({"KAFKA_CFG_LOG_DIRS=" + data(), "KAFKA_INTER_BROKER_USER=in",
                                "KAFKA_INTER_BROKER_PASSWORD=a", "KAFKA_CONTROLLER_USER=ctl",
                                "KAFKA_CONTROLLER_PASSWORD=b"}));
  ASSERT_EQ(everything(plan), "");
  EXPECT_EQ(plan.broker->broker_login, (sasl::Login{sasl::Mechanism::kScramSha512, "in", "a"}));
  EXPECT_EQ(plan.broker->controller_login, (sasl::Login{sasl::Mechanism::kPlain, "ctl", "b"}));
  EXPECT_EQ(plan.controller->login, plan.broker->controller_login);
  EXPECT_TRUE(plan.bootstrap.users.contains("in"));
}

TEST_F(ServerPlans, AJaasFileGivesBothRolesTheirLogins) {
  write("/jaas.conf", R"(KafkaServer {
    org.apache.kafka.common.security.scram.ScramLoginModule required username=in password=a;
    org.apache.kafka.common.security.plain.PlainLoginModule required username=ctl password=b; };)");
  const ServerPlan plan = of_variables(
      with_logins({"KAFKA_CFG_LOG_DIRS=" + data(),
                   "KAFKA_OPTS=-Djava.security.auth.login.config=" + root_ + "/jaas.conf"}));
  ASSERT_EQ(everything(plan), "");
  EXPECT_EQ(plan.broker->broker_login, (sasl::Login{sasl::Mechanism::kScramSha512, "in", "a"}));
  EXPECT_EQ(plan.controller->login, (sasl::Login{sasl::Mechanism::kPlain, "ctl", "b"}));
}

TEST_F(ServerPlans, OnlyBitnamisGeneratedJaasFileMayBeMissing) {
  const auto plan_with = [&](const std::string& path) {
    return of_variables(with_logins(
        {"KAFKA_CFG_LOG_DIRS=" + data(), "KAFKA_CONTROLLER_USER=ctl", "KAFKA_CONTROLLER_PASSWORD=b",
         "KAFKA_OPTS=-Djava.security.auth.login.config=" + root_ + path}));
  };
  const std::string generated = "/opt/bitnami/kafka/config/kafka_jaas.conf";
  EXPECT_EQ(errors(plan_with(generated)), "");
  EXPECT_THAT(errors(plan_with("/etc/kafka/kafka_jaas.conf")), HasSubstr("KAFKA_OPTS"));

  write("/bitnami/kafka/config/kafka_jaas.conf", R"(KafkaServer {
    org.apache.kafka.common.security.scram.ScramLoginModule required username=in password=a; };)");
  const ServerPlan mounted = plan_with(generated);
  ASSERT_EQ(errors(mounted), "");
  EXPECT_EQ(mounted.broker->broker_login, (sasl::Login{sasl::Mechanism::kScramSha512, "in", "a"}));
}

TEST_F(ServerPlans, ABrokerOnLoopbackIsToldHowToPublishAPort) {
  EXPECT_THAT(published_port_advice(of_variables({}).layout),
              HasSubstr("-e KAFKA_ALLOW_INSECURE_LISTENER=true barnabas:"));
  EXPECT_THAT(published_port_advice(of_file(kCombined).layout),
              HasSubstr("as in PLAINTEXT://:9092."));
  EXPECT_EQ(published_port_advice(of_variables({"KAFKA_ALLOW_INSECURE_LISTENER=true"}).layout), "");
}

TEST_F(ServerPlans, AnOpenListenerInAContainerIsToldTheVariableThatAllowsIt) {
  const std::string refused = errors(of_variables({"KAFKA_LISTENERS=PLAINTEXT://:9092"}));
  EXPECT_THAT(remedy_for_settings(refused, true),
              HasSubstr("-e KAFKA_ALLOW_INSECURE_LISTENER=true"));
  EXPECT_THAT(remedy_for_settings(refused, false), HasSubstr("--override"));
  EXPECT_THAT(remedy_for_settings("node.id is missing", true), HasSubstr("--override"));
}

TEST_F(ServerPlans, AControllerLoginThatCannotWorkIsAnError) {
  EXPECT_THAT(errors(of_variables(with_logins({"KAFKA_CFG_LOG_DIRS=" + data()}))),
              HasSubstr("listener.name.controller.plain.sasl.jaas.config needs a username and a "
                        "password. Correct that, or map the listener to PLAINTEXT"));
}

TEST_F(ServerPlans, ASecuredControllerListenerWithoutItsKeysIsAnErrorInEveryRole) {
  const std::string quorum =
      "node.id=1\nlog.dirs=" + data() +
      "\ncontroller.listener.names=CONTROLLER\ncontroller.quorum.voters=1@127.0.0.1:9093\n";
  for (const char* role :
       {"process.roles=controller\nlisteners=CONTROLLER://127.0.0.1:9093\n",
        "process.roles=broker\nnode.id=2\nlisteners=PLAINTEXT://127.0.0.1:9092\n",
        "process.roles=broker,controller\n"
        "listeners=PLAINTEXT://127.0.0.1:9092,CONTROLLER://127.0.0.1:9093\n"}) {
    const std::string file =
        quorum + role + "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:";
    EXPECT_EQ(errors(of_file(file + "PLAINTEXT\n")), "");
    for (const char* protocol : {"SSL\n", "SASL_SSL\n"}) {
      EXPECT_THAT(errors(of_file(file + protocol)),
                  HasSubstr("CONTROLLER uses TLS and needs ssl.keystore.location"));
    }
    EXPECT_THAT(errors(of_file(file + "SASL_PLAINTEXT\n")),
                HasSubstr("sasl.mechanism.controller.protocol must be"));
  }
}

TEST_F(ServerPlans, AControllerListenerWithSecurityKeysNeedsAProtocol) {
  for (const char* line : {"listener.name.controller.ssl.client.auth=required\n",
                           "listener.name.controller.sasl.enabled.mechanisms=PLAIN\n",
                           "sasl.mechanism.controller.protocol=PLAIN\n"}) {
    const std::string file = kCombined + std::string(line);
    EXPECT_THAT(errors(of_file(file)), HasSubstr("CONTROLLER would run in plaintext"));
    EXPECT_EQ(errors(of_file(file + "listener.security.protocol.map=CONTROLLER:PLAINTEXT\n")), "");
  }
  EXPECT_EQ(errors(of_file(kCombined + std::string("sasl.mechanism.controller.protocol=\n"))), "");
  EXPECT_THAT(
      errors(of_file(kCombined + std::string("listener.security.protocols.map=CONTROLLER:SSL\n"))),
      HasSubstr("is listener.security.protocol.map meant?"));
}

TEST_F(ServerPlans, EachRoleGetsItsListenersKeysAndDirectory) {
  const ServerPlan plan =
      of_file(std::string(kCombined) +
              "advertised.listeners=PLAINTEXT://kafka:9092,CONTROLLER://kafka:9093\n"
              "broker.session.timeout.ms=5000\nnum.network.threads=3\n"
              "metrics.address=127.0.0.1:1\ncontroller.metrics.address=127.0.0.1:2\n");
  ASSERT_EQ(everything(plan), "");
  ASSERT_EQ(plan.broker->listeners.size(), 1U);
  ASSERT_EQ(plan.broker->advertised.size(), 1U);
  EXPECT_EQ(plan.broker->advertised[0].host, "kafka");
  EXPECT_EQ(plan.broker->network_threads, 3);
  EXPECT_EQ(plan.broker->directories.at(0), data());
  EXPECT_EQ(plan.broker->metrics_address->port, 1);
  EXPECT_EQ(plan.controller->listen, (Endpoint{"127.0.0.1", 9093}));
  EXPECT_EQ(plan.controller->session_timeout, std::chrono::seconds(5));
  EXPECT_EQ(plan.controller->directory, data() + "/__cluster_metadata");
  EXPECT_EQ(plan.controller->metrics_address->port, 2);
  EXPECT_EQ(voters(plan), "1@kafka:9093");
}

TEST_F(ServerPlans, MetadataLogDirSeparatesTheDirectories) {
  const auto directory = [&](const std::string& value) {
    return of_file(kCombined + ("metadata.log.dir=" + value + "\n")).controller->directory;
  };
  EXPECT_EQ(directory(root_ + "/meta"), root_ + "/meta");
  EXPECT_EQ(directory(data() + "/"), data() + "/__cluster_metadata");
}

TEST_F(ServerPlans, TheControllerUsesTheFirstDirectoryOrTheOneThatHasItsMetadata) {
  const std::string second = root_ + "/second";
  const std::string file = kCombined + ("log.dirs=" + data() + "," + second + "\n");
  ASSERT_EQ(errors(of_file(file)), "");
  EXPECT_THAT(of_file(file).broker->directories, testing::ElementsAre(data(), second));
  EXPECT_EQ(of_file(file).controller->directory, data() + kMetadataSubdirectory);
  EXPECT_EQ(of_file(file + "metadata.log.dir=" + second).controller->directory,
            second + kMetadataSubdirectory);
  write("/second/__cluster_metadata/vote", "");
  EXPECT_EQ(of_file(file).controller->directory, second + kMetadataSubdirectory);
  EXPECT_THAT(errors(of_file(file + "log.dirs=/a,/a/")), HasSubstr("listed twice"));
}

TEST_F(ServerPlans, OverridesBeatVariablesWhichBeatTheFile) {
  const std::string file = std::string(kCombined) + "broker.rack=file\n";
  EXPECT_EQ(of_file(file).broker->rack, "file");
  EXPECT_EQ(of_file(file, {"KAFKA_BROKER_RACK=plain"}).broker->rack, "plain");
  const std::vector<std::string> both = {"KAFKA_CFG_BROKER_RACK=bitnami",
                                         "KAFKA_BROKER_RACK=plain"};
  EXPECT_EQ(of_file(file, both).broker->rack, "bitnami");
  EXPECT_EQ(of_file(file, both, {{"broker.rack", "flag"}}).broker->rack, "flag");
}

TEST_F(ServerPlans, FollowsKafkasRulesForListenersAndUnknownKeys) {
  const ServerPlan plan = of_file(
      "process.roles=controller, broker\nbroker.id=4\ncontroller.listener.names=ctl\n"
      "listeners=in://127.0.0.1:1,Out://127.0.0.1:2,CTL://127.0.0.1:3\n"
      "advertised.listeners=OUT://kafka:2\ninter.broker.listener.name=In\n"
      "listener.security.protocol.map=In:plaintext,out:PLAINTEXT\nlog.retention.hour=1\n");
  ASSERT_EQ(errors(plan), "");
  EXPECT_EQ(plan.broker->inter_broker_listener, "IN");
  EXPECT_EQ(plan.broker->advertised.size(), 2U);
  EXPECT_EQ(plan.controller->node, ControllerId{4});
  EXPECT_THAT(everything(plan), HasSubstr(":9: log.retention.hour: ignored: there is no such key; "
                                          "is log.retention.hours meant?"));
}

TEST_F(ServerPlans, AnErrorQuotesTheLineAsWrittenAndOnlyOnce) {
  const ServerPlan plan = of_file(std::string(kCombined) + "super.users=admin\n" +
                                  "listeners=PLAINTEXT://:9092,CONTROLLER://127.0.0.1:9093\n");
  EXPECT_THAT(errors(plan),
              HasSubstr(":7: listeners=PLAINTEXT://:9092,CONTROLLER://127.0.0.1:9093: "));
  EXPECT_EQ(std::ranges::count_if(plan.findings, &ConfigFinding::is_error), 2);
}

TEST_F(ServerPlans, ZooKeeperAndMissingRolesGetTheLinesToWrite) {
  EXPECT_THAT(errors(of_file("broker.id=0\nzookeeper.connect=zk:2181\n")),
              testing::AllOf(HasSubstr(":3: zookeeper.connect=zk:2181: "),
                             HasSubstr("process.roles=broker,controller")));
  EXPECT_THAT(errors(of_file("node.id=1\n")), HasSubstr("process.roles is missing"));
}

TEST_F(ServerPlans, AControllerAcceptsEveryKeyOfABroker) {
  for (const std::string& key : broker::all_key_names()) {
    const ServerPlan plan = of_file("process.roles=controller\nnode.id=1\n" + key + "=1\n");
    EXPECT_THAT(errors(plan), Not(HasSubstr("no such key"))) << key;
  }
}

TEST_F(ServerPlans, AControllerFoundsAQuorumOnlyIfItIsTheOnlyBootstrapServer) {
  const auto with = [&](const std::string& servers, const std::string& more = "") {
    return voters(
        of_file(kCombined + ("controller.quorum.bootstrap.servers=" + servers + "\n" + more)));
  };
  EXPECT_EQ(with("localhost:9093"), "1@127.0.0.1:9093");
  EXPECT_EQ(with("127.0.0.1:9094"), "");
  EXPECT_EQ(with("127.0.0.2:9093"), "");
  EXPECT_EQ(with("127.0.0.1:9093,127.0.0.1:9094"), "");
  EXPECT_EQ(with("127.0.0.1:9093", "initial.controllers=2@127.0.0.1:9094\n"), "");
  EXPECT_EQ(
      with("127.0.0.1:9094", "initial.controllers=1@127.0.0.1:9093:AAAAAAAAAAAAAAAAAAAABA,2@b:1\n"),
      "1@127.0.0.1:9093,2@b:1");
}

TEST_F(ServerPlans, TheFormatOfTheDirectoryDecidesBeforeTheBootstrapServers) {
  const std::string file =
      std::string(kCombined) + "controller.quorum.bootstrap.servers=localhost:9093\n";
  const NodeDirectory directory{data() + kMetadataSubdirectory, true};
  ASSERT_TRUE(format_directory(directory, 1, {.cluster_id = "one", .joins = true}).ok());
  EXPECT_EQ(voters(of_file(file)), "");
  EXPECT_EQ(of_file(file).bootstrap.cluster_id, "one");
  const controller::VoterAddresses known = {{ControllerId{1}, {"old", 1}},
                                            {ControllerId{2}, {"b", 2}}};
  ASSERT_TRUE(format_directory(directory, 1, {.voters = known}).ok());
  EXPECT_EQ(voters(of_file(file)), "1@127.0.0.1:9093,2@b:2");
}

TEST_F(ServerPlans, RefusesDirectoriesOfOtherClustersNodesAndRoles) {
  const auto refusal = [&](const std::string& more) {
    return check_plan(of_file(kCombined + more)).error_or(client::Problem{}).came_back;
  };
  ASSERT_TRUE(format_directory({data(), false}, 1, {.cluster_id = "one"}).ok());
  EXPECT_EQ(refusal("cluster.id=one\n"), "");
  EXPECT_THAT(refusal("cluster.id=two\n"), HasSubstr("belongs to cluster one, not to cluster two"));
  EXPECT_THAT(refusal("node.id=2\n"), HasSubstr("belongs to node 1"));
  write("/data/vote", "");
  EXPECT_THAT(refusal(""), HasSubstr("write metadata.log.dir=" + data()));
  write("/data/__cluster_metadata-0/quorum-state", "");
  EXPECT_THAT(refusal(""), HasSubstr("data of Apache Kafka"));
}

TEST_F(ServerPlans, WithoutSettingsOneNodeListensOnLoopbackAndUsesAMountedVolume) {
  const ServerPlan plan = of_variables({"KAFKA_HEAP_OPTS=-Xmx1g"});
  ASSERT_EQ(everything(plan), "");
  EXPECT_EQ(plan.broker->listeners[0].bind, (Endpoint{"127.0.0.1", 9092}));
  EXPECT_EQ(plan.broker->directories.at(0), "barnabas-data/node-1");
  EXPECT_EQ(voters(plan), "1@127.0.0.1:9640");
  write("/bitnami/kafka/.keep", "");
  const ServerPlan open =
      of_variables({"ALLOW_PLAINTEXT_LISTENER=yes", "KAFKA_KRAFT_CLUSTER_ID=abc"});
  EXPECT_EQ(open.broker->listeners[0].bind, (Endpoint{"", 9092}));
  EXPECT_EQ(open.broker->directories.at(0), root_ + "/bitnami/kafka/data");
  EXPECT_EQ(open.bootstrap.cluster_id, "abc");
}

TEST_F(ServerPlans, TheDataGoesWhereDataIsOrElseIntoAMountedVolume) {
  const auto directory = [this](const std::string& mounts) {
    write("/proc/self/mounts",
          "overlay / overlay rw 0 0\n/dev/a /var/lib/barnabas ext4 rw 0 0\n" + mounts);
    return of_variables({}).broker->directories.at(0).substr(root_.size());
  };
  for (const char* path : {"/bitnami/kafka/data", "/var/lib/kafka/data", "/var/lib/barnabas"}) {
    std::filesystem::create_directories(root_ + path);
  }
  EXPECT_EQ(directory("/dev/a /bitnami/kafka/config ext4 ro 0 0\n"), "/var/lib/barnabas/data");
  for (const std::string at : {"/bitnami", "/bitnami/kafka", "/bitnami/kafka/data"}) {
    EXPECT_EQ(directory("/dev/a " + at + " ext4 rw 0 0\n"), "/bitnami/kafka/data");
  }
  const std::string apache = "/dev/a /var/lib/kafka/data ext4 rw 0 0\n";
  EXPECT_EQ(directory(apache), "/var/lib/kafka/data");
  write("/var/lib/barnabas/data/meta.properties", "");
  EXPECT_EQ(directory(apache), "/var/lib/barnabas/data");
}

TEST_F(ServerPlans, OnlyTheEmptyFileOfConfluentsImageLeavesTheDataInTheVolume) {
  const auto directory = [this](const std::string& file, const std::string& text) {
    write(file, text);
    return read_node_settings({.file = root_ + file, .root = root_}).text("log.dirs");
  };
  write("/var/lib/barnabas/.keep", "");
  EXPECT_EQ(directory("/etc/kafka/kafka.properties", ""), root_ + "/var/lib/barnabas/data");
  EXPECT_EQ(directory("/etc/kafka/kafka.properties", "node.id=1"), "/tmp/kafka-logs");
  EXPECT_EQ(directory("/etc/kafka/server.properties", ""), "/tmp/kafka-logs");
}

TEST_F(ServerPlans, AClusterIdOfTheShellDoesNotApplyToAFile) {
  EXPECT_EQ(of_file(kCombined, {"CLUSTER_ID=a", "KAFKA_CLUSTER_ID=b"}).layout.cluster_id, "");
  EXPECT_THAT(errors(of_variables({"CLUSTER_ID=a b"})), HasSubstr("a cluster id has"));
}

TEST_F(ServerPlans, BitnamisCertificatesRequireClientCertificatesByDefault) {
  const tls::TestAuthority authority;
  const std::string stem = root_ + "/bitnami/kafka/config/certs/kafka.";
  write("/bitnami/kafka/config/certs/.keep", "");
  std::filesystem::copy(authority.path("broker-1"), stem + "keystore.pem");
  std::filesystem::copy(authority.path("broker-1"), stem + "keystore.key");
  std::filesystem::copy(authority.path("ca"), stem + "truststore.pem");
  const ServerPlan plan = of_variables({"KAFKA_TLS_TYPE=PEM", "KAFKA_CFG_LISTENERS=A://:1,B://:2",
                                        "KAFKA_TLS_B_CLIENT_AUTH=none",
                                        "KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP=A:SSL,B:SSL"});
  ASSERT_EQ(errors(plan), "");
  EXPECT_EQ(plan.broker->listeners[0].tls.client_auth, ClientAuth::kRequired);
  EXPECT_EQ(plan.broker->listeners[1].tls.client_auth, ClientAuth::kNone);
  EXPECT_FALSE(plan.controller->tls.has_value());
}

TEST_F(ServerPlans, ClampsWhatKafkaAcceptsWithAWarning) {
  const ServerPlan plan =
      of_file(std::string(kCombined) +
                  "offsets.topic.segment.bytes=1\nnum.network.threads=128\n"
                  "log.retention.hours=-5\ncontroller.quorum.election.timeout.ms=100\n",
              {"KAFKA_METADATA_LOG_MAX_RECORD_BYTES_BETWEEN_SNAPSHOTS=4096"});
  ASSERT_EQ(errors(plan), "");
  EXPECT_EQ(plan.broker->offsets_segment_bytes, 1 << 20);
  EXPECT_EQ(plan.broker->file.at("num.network.threads"), "64");
  EXPECT_EQ(plan.broker->topic_defaults.at("log.retention.ms"), "-1");
  EXPECT_EQ(plan.controller->election_timeout_min, std::chrono::milliseconds(400));
  EXPECT_EQ(plan.controller->snapshot_after_bytes, 65536U);
  EXPECT_EQ(plan.broker->warnings.size(), 5U);
  EXPECT_THAT(everything(plan), HasSubstr(":7: num.network.threads: 128 is too high"));
}

TEST_F(ServerPlans, TakesKafkasSpellingsAndClassNames) {
  const ServerPlan plan = of_file(
      std::string(kCombined) +
      "group.consumer.migration.policy=UPGRADE\n"
      "listener.security.protocol.map=PLAINTEXT : PLAINTEXT, CONTROLLER: PLAINTEXT\n"
      "group.consumer.assignors=org.apache.kafka.coordinator.group.assignor.RangeAssignor\n");
  ASSERT_EQ(everything(plan), "");
  EXPECT_EQ(plan.broker->topic_defaults.at("group.consumer.migration.policy"), "upgrade");
  EXPECT_EQ(plan.broker->topic_defaults.at("group.consumer.assignors"), "range");
}

TEST_F(ServerPlans, ALineThatCannotApplyGetsOneWarning) {
  for (const char* line :
       {"ssl.endpoint.identification.algorithm=", "message.max.bytes=209715200",
        "listener.name.plaintext.max.connections=9", "sasl.kerberos.service.name=kafka",
        "sasl.mechanism=PLAIN", "replica.selector.class=a.B", "audit.log.file=$HOME/audit"}) {
    const ServerPlan plan = of_file(std::string(kCombined) + line + "\n");
    ASSERT_EQ(errors(plan), "");
    EXPECT_THAT(plan.broker->warnings, testing::ElementsAre(HasSubstr(":6: "))) << line;
  }
  const ServerPlan plan = of_file(kCombined, {"KAFKA_LOG_DIRS=~/kafka"});
  EXPECT_THAT(plan.broker->warnings, testing::ElementsAre(HasSubstr("~ is not expanded")));
}

TEST_F(ServerPlans, NeverAdaptsALineAtTheCostOfDataOrSecurity) {
  const std::string secured =
      std::string(kCombined) + "listener.security.protocol.map=PLAINTEXT:SASL_PLAINTEXT\n";
  ASSERT_EQ(errors(of_file(secured)), "");
  for (const char* line :
       {"offsets.retention.minutes=-1", "min.insync.replicas=0", "default.replication.factor=-1",
        "log.cleaner.delete.retention.ms=-1", "producer.id.expiration.ms=-1",
        "authorizer.class.name=a.B", "authorizer.class=a.B", "principal.builder.class=a.B",
        "sasl.oauthbearer.jwt.validator.class=a.B", "sasl.enabled.mechanism=PLAIN",
        "listener.name.plaintext.sals.jaas.config=x"}) {
    EXPECT_THAT(errors(of_file(secured + line + "\n")), HasSubstr(":7: ")) << line;
  }
}

TEST_F(ServerPlans, KerberosSettingsImplyKafkasDefaultMechanism) {
  const std::string secured = std::string(kCombined) +
                              "listener.security.protocol.map=PLAINTEXT:SASL_PLAINTEXT\n"
                              "sasl.kerberos.service.name=kafka\ndelegation.token.secret.key=k\n";
  EXPECT_THAT(errors(of_file(secured)), HasSubstr("GSSAPI needs"));
  write("/jaas", R"(KafkaServer { com.sun.security.auth.module.Krb5LoginModule required
                    useKeyTab=true keyTab="/keytab" principal="kafka/host@REALM"; };)");
  const ServerPlan plan = of_file(secured, {"KAFKA_OPTS=-Djava.security.krb5.conf=/krb5.conf "
                                            "-Djava.security.auth.login.config=" +
                                            root_ + "/jaas"});
  ASSERT_EQ(errors(plan), "");
  EXPECT_EQ(plan.kerberos_config, "/krb5.conf");
  EXPECT_EQ(plan.broker->sasl.listeners.at("PLAINTEXT").kerberos.keytab, "/keytab");
  EXPECT_EQ(plan.broker->sasl.delegation.secret_key, "k");
}

TEST_F(ServerPlans, KubernetesServiceVariablesAreNotSettings) {
  std::vector<std::string> variables = {"KAFKA_BROKER_RACK=A_SERVICE_PORT=1"};
  for (const char* service : {"KAFKA", "KAFKA_SSL", "KAFKA_SASL_0", "KAFKA_CFG"}) {
    for (const char* rest :
         {"_SERVICE_HOST=10.0.0.1", "_SERVICE_PORT=9092", "_SERVICE_PORT_TCP_CLIENT=9092",
          "_PORT=tcp://10.0.0.1:9092", "_PORT_9092_TCP=tcp://10.0.0.1:9092",
          "_PORT_9092_TCP_ADDR=10.0.0.1", "_PORT_53_UDP_PROTO=udp"}) {
      variables.push_back(std::string(service) + rest);
    }
  }
  const ServerPlan plan = of_variables(variables);
  ASSERT_EQ(everything(plan), "");
  EXPECT_EQ(plan.broker->rack, "A_SERVICE_PORT=1");
}

TEST_F(ServerPlans, FormatArgumentsChooseTheQuorumOfANewDirectory) {
  const auto with = [&](const std::string& flags, const std::string& server = "127.0.0.1:9094") {
    return of_file(kCombined + ("controller.quorum.bootstrap.servers=" + server + "\n"),
                   {"STORAGE_FORMAT_ARGS=" + flags});
  };
  EXPECT_EQ(voters(with("-g --initial-controllers '1@127.0.0.1:9093, 2@b:1'")),
            "1@127.0.0.1:9093,2@b:1");
  EXPECT_EQ(voters(with("--standalone --feature a=1")), "1@127.0.0.1:9093");
  EXPECT_EQ(voters(with("-N", "127.0.0.1:9093")), "");
  EXPECT_EQ(with("--cluster-id=abc").bootstrap.cluster_id, "abc");
  for (const char* wrong : {"-s -N", "-I", "--standalone=false", "--alone", "-t 'a", "-I 1"}) {
    EXPECT_THAT(errors(with(wrong)), HasSubstr("STORAGE_FORMAT_ARGS: ")) << wrong;
  }
  ASSERT_TRUE(format_directory({data() + kMetadataSubdirectory, true}, 1, {.joins = true}).ok());
  EXPECT_EQ(voters(with("--standalone")), "");
}

TEST_F(ServerPlans, RandomFormatArgumentsNeverShowAPassword) {
  const char* const pieces[] = {" ",  " ",  "'",  "\"",      "=",   "-S",
                                "-s", "-N", "-f", "hunter2", "\xff"};
  std::mt19937 random(1);
  for (int round = 0; round < 300; ++round) {
    std::string variable = "STORAGE_FORMAT_ARGS=";
    for (auto left = random() % 8; left > 0; --left)
      variable += pieces[random() % std::size(pieces)];
    EXPECT_THAT(everything(of_variables({variable})), Not(HasSubstr("hunter2"))) << variable;
  }
}

TEST_F(ServerPlans, NoMessageShowsAPassword) {
  write("/etc/kafka/secrets/password", "hunter2\r\n");
  write("/jaas.conf", "KafkaServer { Unknown required password=\"hunter2\"; };");
  for (const std::string& variable : std::vector<std::string>{
           "KAFKA_SSL_KEYSTORE_CREDENTIALS=password", "KAFKA_CLIENT_PASSWORDS=hunter2",
           "KAFKA_CFG_SSL_KEY_PASSWORD=hunter2", "KAFKA_CERTIFICATE_PASSWORD=hunter2",
           "KAFKA_OTHER_THING=hunter2",
           "KAFKA_OPTS=-Djava.security.auth.login.config=" + root_ + "/jaas.conf"}) {
    const ServerPlan plan = of_variables({"KAFKA_LISTENERS=SASL_SSL://:9092", variable});
    EXPECT_NE(errors(plan), "") << variable;
    EXPECT_THAT(everything(plan), Not(HasSubstr("hunter2"))) << variable;
  }
}

}  // namespace
}  // namespace barnabas::cli::server
