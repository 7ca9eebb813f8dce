#include "cli/commands/doctor/doctor.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_format.h>
#include <absl/strings/str_split.h>
#include <absl/strings/strip.h>

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "cli/commands/doctor/doctor_acls.h"
#include "cli/commands/doctor/doctor_advice.h"
#include "cli/commands/doctor/doctor_clients.h"
#include "cli/commands/doctor/doctor_disk.h"
#include "cli/commands/doctor/doctor_groups.h"
#include "cli/commands/doctor/doctor_lost_replicas.h"
#include "cli/commands/doctor/doctor_mirrors.h"
#include "cli/commands/doctor/doctor_moves.h"
#include "cli/commands/doctor/doctor_quotas.h"
#include "cli/commands/doctor/doctor_readiness.h"
#include "cli/commands/doctor/doctor_recovery.h"
#include "cli/commands/doctor/doctor_report.h"
#include "cli/commands/doctor/doctor_settings.h"
#include "cli/commands/doctor/doctor_shares.h"
#include "cli/commands/doctor/doctor_talk.h"
#include "cli/commands/doctor/doctor_tls.h"
#include "cli/commands/doctor/doctor_transactions.h"
#include "cli/commands/quorum/quorum_verbs.h"
#include "cli/commands/table.h"
#include "cli/framework/run_verb.h"
#include "client/admin_grpc.h"
#include "client/connection/addresses.h"
#include "client/connection/wire.h"
#include "client/health/conditions.h"
#include "client/health/damage.h"
#include "client/health/elections.h"
#include "client/health/health.h"
#include "client/health/sickness.h"
#include "client/kafka_admin/wire_cluster.h"
#include "common/transport.h"
#include "kafka/api_table.h"
#include "kafka/errors.h"
#include "metadata/feature_levels.h"
#include "security/sasl/mechanism.h"

namespace barnabas::cli {
namespace {

int code(ExitCode exit) { return static_cast<int>(exit); }

// A truncated ClientHello: enough to make a TLS listener respond.
constexpr std::string_view kClientHello(
    "\x16\x03\x01\x00\x2f\x01\x00\x00\x2b\x03\x03"
    "0123456789abcdef0123456789abcdef"
    "\x00\x00\x02\x13\x01\x01\x00\x00\x00",
    52);

constexpr std::string_view kHttpHello = "HEAD / HTTP/1.0\r\n\r\n";
constexpr std::chrono::milliseconds kHelloLimit{1'000};
constexpr std::chrono::milliseconds kAclsLimit{1'000};

// Low enough that the first bytes of a TLS record do not pass for a frame length.
constexpr size_t kMaxResponse = 100 << 20;

class Doctor {
 public:
  Doctor(const Output& output, const DoctorOptions& options) : options_(options), report_(output) {}

  int examine() {
    std::optional<int> first_failure;
    for (absl::string_view text :
         absl::StrSplit(options_.connection.bootstrap, ',', absl::SkipEmpty())) {
      const auto endpoint = parse_endpoint(std::string(absl::StripAsciiWhitespace(text)));
      if (!endpoint.ok()) {
        report_.fail("resolve", absl::StrCat(text, ": "),
                     {std::string(endpoint.status().message()), "an address is HOST:PORT",
                      "barnabas doctor localhost:9092"});
        return end(code(ExitCode::kUsage), "nothing was tried");
      }
      given_ = *endpoint;
      Connection broker = connection_to(given_);
      const int exit = reach({given_, std::nullopt, given_, false}, broker);
      if (exit == 0) return examine_cluster(broker);
      if (!first_failure.has_value()) first_failure = exit;
    }
    if (const auto pending = ask_for_pending_recovery(options_.connection)) {
      report_.fail("recovery", "", *pending);
    }
    if (first_failure == code(ExitCode::kUnauthorised))
      return end(*first_failure, "the login failed");
    return end(first_failure.value_or(code(ExitCode::kUsage)), "no broker was reached");
  }

 private:
  Connection connection_to(const Endpoint& peer) const {
    return {options_.connection, peer, kMaxResponse};
  }
  Deadline step_deadline() const { return std::chrono::steady_clock::now() + options_.timeout; }

  int end(int exit, const std::string& verdict) {
    report_.finish(exit, verdict);
    return exit;
  }

  void fail(const char* step, const Attempt& attempt, const Advice& advice) {
    std::string what;
    if (attempt.node.has_value()) {
      what =
          absl::StrCat("node ", *attempt.node, " says: connect to ", to_string(attempt.at), "; ");
    }
    report_.fail(step, what, advice);
  }

  int fail_tls(const Attempt& attempt, const Advice& advice) {
    fail("tls", attempt, advice);
    return code(ExitCode::kFailed);
  }

  // From the name to the first answer. 0, or what to exit with.
  int reach(const Attempt& attempt, Connection& broker) {
    const std::string at = to_string(attempt.at);
    const client::LookUp found = client::look_up(attempt.at);
    if (found.addresses.empty()) {
      fail("resolve", attempt, advise_unresolved(attempt, found.error));
      return code(ExitCode::kUnreachable);
    }
    SocketAddress used;
    const auto begun = std::chrono::steady_clock::now();
    for (const SocketAddress& address : found.addresses) {
      used = address;
      const absl::Status status = broker.connect(address, step_deadline());
      if (const auto advice = advise_tls(status)) return fail_tls(attempt, *advice);
      if (status.ok()) break;
    }
    if (broker.reach() != Reach::kOk) {
      fail("connect", attempt, advise_unconnected(attempt, broker.reach(), broker.wire().error()));
      return code(ExitCode::kUnreachable);
    }
    const std::chrono::duration<double, std::milli> took = std::chrono::steady_clock::now() - begun;
    if (!attempt.node.has_value()) {
      if (used.endpoint().host != attempt.at.host) {
        report_.ok("resolve", absl::StrCat(attempt.at.host, " -> ", used.endpoint().host));
      }
      report_.ok("connect", absl::StrFormat("TCP %s %.1f ms", at, took.count()));
    }
    const Answered answered = ask_api_versions(broker, step_deadline());
    if (answered.tls.has_value()) return fail_tls(attempt, *answered.tls);
    if (!answered.ok()) {
      std::string speaker = speaker_of(broker.wire().first_bytes());
      if (speaker.empty() && answered.reach != Reach::kOk) speaker = speaker_after_hello(used);
      fail("api_versions", attempt,
           advise_unanswered(attempt, answered.reach, speaker, answered.error));
      const bool silent = answered.reach == Reach::kTimedOut && speaker.empty();
      return code(silent ? ExitCode::kTimedOut : ExitCode::kFailed);
    }
    if (!attempt.node.has_value()) {
      report_tls(broker, report_);
      report_.ok("api_versions", absl::StrCat("ApiVersions (", broker.apis().size(), " APIs)"));
    }
    return log_in(attempt, broker);
  }

  int log_in(const Attempt& attempt, Connection& broker) {
    const sasl::ClientSettings& login = options_.connection.sasl;
    if (!uses_sasl(options_.connection.protocol) || !login.mechanism.has_value()) return 0;
    if (const absl::Status status = broker.log_in(step_deadline()); !status.ok()) {
      const Advice interrupted{std::string(status.message()),
                               "the broker is overloaded, or cannot read its JWKS",
                               "the broker's log names the reason"};
      fail("sasl", attempt, advise_tls(status).value_or(interrupted));
      return code(absl::IsUnauthenticated(status) ? ExitCode::kUnauthorised : ExitCode::kFailed);
    }
    if (!attempt.node.has_value()) {
      report_.ok("sasl", absl::StrCat("logged in with ", sasl::name_of(*login.mechanism),
                                      login.username.empty() ? "" : " as ", login.username));
    }
    return 0;
  }

  // TLS listeners often hang up without a word on what is not TLS, and HTTP servers wait for the
  // end of a line: so each is spoken to in its own language.
  std::string speaker_after_hello(const SocketAddress& address) const {
    const auto limit = std::min<std::chrono::milliseconds>(options_.timeout, kHelloLimit);
    for (const std::string_view hello : {kClientHello, kHttpHello}) {
      Wire wire;
      std::string bytes;
      if (wire.connect(address, limit) != Reach::kOk || wire.send(hello, limit) != Reach::kOk ||
          wire.receive_some(bytes, limit) != Reach::kOk) {
        continue;
      }
      if (std::string speaker = speaker_of(bytes); !speaker.empty()) return speaker;
    }
    return "";
  }

  int examine_cluster(Connection& broker) {
    const bool by_loopback = is_loopback_address(broker.wire().local().host);
    ClusterView view;
    const Answered answered = ask_metadata(broker, step_deadline(), view);
    if (!answered.ok()) {
      const Attempt attempt{given_, std::nullopt, given_, by_loopback};
      if (answered.login.has_value()) {
        fail("sasl", attempt, *answered.login);
        return end(code(ExitCode::kUnauthorised), "the broker requires a login");
      }
      fail("metadata", attempt,
           advise_unanswered(attempt, answered.reach, speaker_of(broker.wire().first_bytes()),
                             answered.error));
      return end(code(answered.reach == Reach::kTimedOut ? ExitCode::kTimedOut : ExitCode::kFailed),
                 "the broker does not return the cluster's metadata");
    }
    report_.ok("metadata",
               absl::StrCat("Metadata: cluster ", view.cluster_id, ", ",
                            counted(std::ssize(view.nodes), "node", "nodes"), ", ",
                            counted(static_cast<int64_t>(view.topics), "topic", "topics")));
    if (view.nodes.empty()) {
      report_.fail(
          "metadata", "",
          {"the cluster has no live broker",
           "all brokers are fenced: no controller receives their heartbeats", "barnabas status"});
    }
    size_t unreachable = 0;
    for (const AdvertisedNode& node : view.nodes) {
      if (!examine_node(node, view.cluster_id, by_loopback)) ++unreachable;
    }
    for (const Advice& advice : shadowed_.advice()) report_.warn("settings", advice);
    bool works = examine_work(broker, view);
    works &= examine_acls();
    if (unreachable == 0 && !view.nodes.empty()) examine_coordinators(broker);
    const bool anonymous = options_.connection.protocol == SecurityProtocol::kPlaintext;
    for (const Advice& advice : advise_quotas(broker, anonymous, step_deadline()))
      report_.warn("quotas", advice);
    report_other_expiries(options_.connection, controllers_, report_);
    const bool intact = examine_damage(view);
    if (unreachable > 0) {
      return end(code(ExitCode::kPartial),
                 absl::StrCat(unreachable, " of ", counted(std::ssize(view.nodes), "node", "nodes"),
                              " cannot be reached from here at their advertised addresses"));
    }
    if (!works || view.nodes.empty() || are_writes_stopped_) {
      return end(code(ExitCode::kPrecondition), "reachable, but not able to work");
    }
    if (!intact) return end(code(ExitCode::kPrecondition), "some records are damaged");
    const auto warnings = static_cast<int64_t>(report_.warnings());
    return end(0, warnings == 0
                      ? "no problems found from this machine"
                      : "clients can work, but see " + counted(warnings, "warning", "warnings"));
  }

  bool examine_node(const AdvertisedNode& node, const std::string& cluster_id, bool by_loopback) {
    const Attempt attempt{node.at, node.id, given_, by_loopback};
    if (const auto senseless = advise_senseless(attempt)) {
      fail("node", attempt, *senseless);
      return false;
    }
    Connection broker = connection_to(node.at);
    if (reach(attempt, broker) != 0) return false;
    ClusterView own;
    const Answered answered = ask_metadata(broker, step_deadline(), own);
    if (answered.ok() && own.cluster_id != cluster_id) {
      fail("node", attempt,
           {absl::StrCat("that leads to another cluster (", own.cluster_id, ")"),
            "two clusters share a name or a port mapping",
            absl::StrCat("give node ", node.id, " an address of its own")});
      return false;
    }
    report_.ok("node", absl::StrCat("node ", node.id, " at ", to_string(node.at)));
    report_expiry(broker.wire(), absl::StrCat("node ", node.id), report_);
    shadowed_.ask(broker, node.id, step_deadline());
    if (auto access = ask_broker_access(broker, node.id, step_deadline())) {
      access_.emplace(node.id, *std::move(access));
    }
    for (const Advice& advice : advise_disk(broker, node.id, step_deadline())) {
      report_.warn("disk", advice);
    }
    return true;
  }

  // Whether the cluster can do what clients want of it.
  bool examine_work(Connection& broker, const ClusterView& view) {
    bool works = view.lost.empty();
    if (!works) report_.fail("leaders", "", advise_lost_replicas(view, given_));
    if (!view.leaderless.empty()) {
      works = false;
      constexpr size_t kShown = 3;
      std::string shown;
      for (size_t i = 0; i < std::min(kShown, view.leaderless.size()); ++i) {
        absl::StrAppend(&shown, i == 0 ? "" : ", ", view.leaderless[i]);
      }
      if (view.leaderless.size() > kShown) shown += ", ...";
      report_.fail("leaders", "",
                   {absl::StrCat(counted(std::ssize(view.leaderless), "partition", "partitions"),
                                 " without a leader (LEADER_NOT_AVAILABLE 5): ", shown),
                    "the brokers that hold the newest records are not running, or their log "
                    "directories are offline",
                    "barnabas status names them; start them with their disks"});
    }
    bool offered = false;
    int32_t leader = -1;
    const Answered answered = ask_quorum(broker, step_deadline(), offered, leader, controllers_);
    if (!offered) return works;
    if (answered.error == code_text(ErrorCode::kClusterAuthorizationFailed)) {
      report_.warn("acls", {"the controllers and the brokers' settings were not checked",
                            "this principal lacks Describe on the cluster; clients do not need it",
                            "run barnabas doctor with an administrator's credentials"});
      return works;
    }
    if (!answered.ok() || leader < 0) {
      std::optional<Advice> recovery = advise_rollback(answered.message);
      if (!recovery.has_value()) recovery = ask_for_pending_recovery(options_.connection);
      if (recovery.has_value()) {
        report_.fail("recovery", "", *recovery);
        return false;
      }
      report_.fail(
          "quorum", "",
          {absl::StrCat("the controllers do not respond", answered.error.empty() ? "" : " (",
                        answered.error, answered.error.empty() ? "" : ")"),
           "most of the controllers are down: existing partitions are still served, but nothing "
           "can be created, changed or failed over",
           "barnabas quorum status; start the controllers that are missing; if a majority is lost, "
           "barnabas quorum recover"});
      return false;
    }
    if (works) {
      report_.ok("quorum",
                 absl::StrCat("every partition has a leader; controller ", leader, " is active"));
    }
    return works;
  }

  void examine_coordinators(const Connection& broker) {
    ConnectionSettings settings = options_.connection;
    settings.bootstrap = to_string(broker.peer());
    const auto examine = [&](const char* step, kafka::ApiKey api, const auto& advise) {
      if (!broker.apis().contains(static_cast<int16_t>(api))) return;
      client::WireCluster cluster(settings, {.timeout = options_.timeout, .per_request = true});
      for (const Advice& advice : advise(cluster)) report_.warn(step, advice);
    };
    examine("transactions", kafka::ApiKey::kDescribeProducers, [](ClusterPort& cluster) {
      return advise_transactions(cluster.transactions(), wall_ms());
    });
    examine("groups", kafka::ApiKey::kConsumerGroupHeartbeat,
            [](ClusterPort& cluster) { return advise_groups(cluster, wall_ms()); });
    examine("shares", kafka::ApiKey::kDescribeShareGroupOffsets, advise_shares);
    examine("clients", kafka::ApiKey::kDescribeCluster,
            [](client::WireCluster& cluster) { return advise_clients(cluster, wall_ms()); });
  }

  // Through the broker, if the addresses that it named cannot be reached from here.
  AdminClient admin_client(std::chrono::milliseconds timeout) const {
    ConnectionSettings settings = options_.connection;
    settings.bootstrap = to_string(given_);
    settings.controllers = controllers_;
    settings.controllers_are_guessed = true;
    return client::connect_controllers(settings, timeout);
  }

  bool examine_acls() {
    std::optional<client::StoredAcls> stored;
    if (!controllers_.empty()) {
      // examine_damage() reports controllers that cannot be reached.
      AdminClient client = admin_client(std::min(options_.timeout, kAclsLimit));
      if (auto read = client::read_acls(client, {}); read.has_value())
        stored = std::move(read.value());
    }
    const AclFindings findings = advise_acls(access_, stored.has_value() ? &*stored : nullptr);
    for (const Advice& advice : findings.warnings) report_.warn("acls", advice);
    if (findings.failure.has_value()) report_.fail("acls", "", *findings.failure);
    return !findings.failure.has_value();
  }

  bool examine_damage(const ClusterView& view) {
    if (controllers_.empty()) return true;
    AdminClient admin = admin_client(options_.timeout);
    const auto described = admin.describe_cluster("ask for damage");
    if (!described || described.value().cluster_id() != view.cluster_id) {
      report_.warn("damage",
                   {"the check for damaged records was skipped",
                    "the controllers cannot be reached from here; clients do not need them",
                    "run barnabas status where they can be reached"});
      return true;
    }
    const proto::DescribeClusterAnswer& cluster = described.value();
    const auto level = cluster.features().find(metadata::kMetadataVersion);
    if (level != cluster.features().end() && level->second < metadata::kNewestMetadataVersion) {
      report_.warn("upgrade",
                   {absl::StrCat("metadata.version is ", level->second, "; this release has ",
                                 metadata::kNewestMetadataVersion),
                    "an upgrade is not finalized, so newer features are off",
                    "barnabas upgrade status, then barnabas upgrade finalize"});
    }
    for (const Advice& advice : advise_kept_replicas(cluster)) report_.warn("recovery", advice);
    const std::optional<Advice> imports = client::advise_waiting_imports(cluster);
    if (imports.has_value()) report_.fail("imports", "", *imports);
    for (const Advice& advice : client::advise_kept_tails(cluster))
      report_.warn("elections", advice);
    const std::optional<Advice> waiting = client::advise_waiting_elections(cluster);
    if (waiting.has_value()) report_.fail("elections", "", *waiting);
    const std::vector<Advice> damage = client::advise_damage(cluster);
    for (const Advice& advice : damage) report_.fail("damage", "", advice);
    for (const auto& [advice, stops_writes] : client::advise_sickness(cluster)) {
      stops_writes ? report_.fail("health", "", advice) : report_.warn("health", advice);
      are_writes_stopped_ |= stops_writes;
    }
    examine_nodes_and_topics(admin, cluster);
    return damage.empty() && !waiting.has_value() && !imports.has_value();
  }

  void examine_nodes_and_topics(AdminClient& admin, const proto::DescribeClusterAnswer& cluster) {
    for (const Advice& advice : advise_moves(admin, cluster)) report_.warn("moves", advice);
    for (const Advice& advice : advise_mirrors(admin)) report_.warn("mirrors", advice);
    const auto quorum = client::describe_quorum(admin);
    std::vector<proto::DescribeQuorumAnswer> voters;
    if (quorum) voters = client::ask_each_voter(admin, quorum.value());
    if (const auto unasked = client::advise_unasked_voters(admin, voters)) {
      report_.warn("conditions", *unasked);
    }
    for (const client::ConditionAdvice& one : client::advise_conditions(cluster, voters)) {
      if (one.is_intended) {
        report_.ok("conditions", absl::StrCat(one.advice.met, "; ", one.advice.cause));
      } else if (!one.has_own_check) {
        report_.warn("conditions", one.advice);
      }
    }
    for (const Advice& advice :
         advise_degraded(cluster, quorum.has_value() ? &quorum.value() : nullptr)) {
      report_.warn("replicas", advice);
    }
    const std::vector<Advice> readiness = advise_readiness(admin, cluster);
    for (const Advice& advice : readiness) report_.warn("readiness", advice);
    if (const auto advice = advise_local_retention(admin);
        advice.has_value() && !std::ranges::contains(readiness, advice->met, &Advice::met)) {
      report_.warn("readiness", *advice);
    }
  }

  const DoctorOptions& options_;
  DoctorReport report_;
  Endpoint given_;
  std::vector<std::string> controllers_;
  ShadowedLines shadowed_;
  bool are_writes_stopped_ = false;  // by a sick broker
  std::map<int32_t, client::BrokerAccess> access_;
};

}  // namespace

int doctor(const Output& output, const DoctorOptions& options) {
  return Doctor(output, options).examine();
}

void define_doctor(Command& command) {
  auto& options = command.store<DoctorOptions>();
  auto& address = command.store<std::string>();
  command.option("address", address,
                 "Broker as HOST:PORT (default: --bootstrap, or localhost:9092)");
  command.validate([&](const Input& input) -> Result<void> {
    options.connection = input.common.connection;
    options.connection.client_id = "barnabas-doctor";
    if (!address.empty()) options.connection.bootstrap = client::normalize_addresses(address);
    if (options.connection.bootstrap.empty())
      options.connection.bootstrap = client::kDefaultBootstrap;
    if (input.common.timeout_given) options.timeout = input.common.timeout;
    return {};
  });
  command.run_local = [&](const Output& output) { return doctor(output, options); };
}

}  // namespace barnabas::cli
