#include "client/kafka_client.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>

#include <algorithm>

#include "client/connection/addresses.h"
#include "client/connection/connection.h"
#include "client/connection/tls_client.h"
#include "client/connection/wire.h"
#include "client/kafka_cluster_check.h"
#include "client/kafka_login.h"
#include "common/transport.h"
#include "kafka/messages/metadata.h"

namespace barnabas::client {
namespace {

// librdkafka reports through the handle; what it would also print repeats that, less clearly.
void no_log(const rd_kafka_t* /*handle*/, int /*level*/, const char* /*facility*/,
            const char* /*text*/) {}

// Whether a connection is accepted or hangs, rather than refused. librdkafka reports the same error
// for all three.
bool is_silent(const std::string& bootstrap) {
  const std::vector<std::string> addresses = absl::StrSplit(bootstrap, ',', absl::SkipWhitespace());
  for (const std::string& address : addresses) {
    const auto endpoint = parse_endpoint(address);
    if (!endpoint.ok()) continue;
    const LookUp found = look_up(*endpoint);
    for (const auto& at : found.addresses) {
      const Reach reach = Wire().connect(at, std::chrono::seconds(1));
      if (reach == Reach::kOk || reach == Reach::kTimedOut) return true;
    }
  }
  return false;
}

// librdkafka would retry a refused handshake or login until its timeout, and then report only that.
Result<void> check_admission(const ConnectionSettings& settings, std::chrono::milliseconds limit) {
  const std::vector<std::string> addresses =
      absl::StrSplit(settings.bootstrap, ',', absl::SkipWhitespace());
  Result<void> result;
  for (const std::string& address : addresses) {
    const auto endpoint = parse_endpoint(address);
    if (!endpoint.ok()) continue;
    const Deadline deadline = std::chrono::steady_clock::now() + limit;
    const absl::Status status =
        Connection::open(for_checks(settings), *endpoint, deadline).status();
    if (status.ok()) return {};
    if (absl::IsUnauthenticated(status) && result.has_value()) {
      result = rule_out_tls_error(status, "connect to " + address);
    }
  }
  return result;
}

bool skips_certificate_checks(const Properties& typed) {
  return std::ranges::any_of(typed, [](const auto& property) {
    bool on = true;
    return property.first == "enable.ssl.certificate.verification" &&
           absl::SimpleAtob(property.second, &on) && !on;
  });
}

bool overrides_tls(const Properties& typed) {
  return std::ranges::any_of(typed, [](const auto& property) {
    return property.first.find("ssl.") != std::string::npos ||
           property.first == "security.protocol";
  });
}

}  // namespace

Result<KafkaHandle> open_kafka(rd_kafka_type_t type, const StreamOptions& stream,
                               const Properties& properties, void* opaque,
                               void (*delivered)(rd_kafka_t*, const rd_kafka_message_t*, void*)) {
  TRY(prepare_login(stream.connection));
  RdkafkaTls encryption;
  if (uses_tls(stream.connection.protocol)) {
    auto made = rdkafka_tls(stream.connection.tls);
    if (!made.ok())
      return rule_out_tls_error(made.status(), "start the Kafka client").error_or(Problem{});
    encryption = *std::move(made);
  }
  if (stream.connection.protocol != SecurityProtocol::kPlaintext &&
      !overrides_tls(stream.properties)) {
    TRY(check_admission(stream.connection, std::chrono::seconds(1)));
  }
  rd_kafka_conf_t* conf = rd_kafka_conf_new();
  Properties all = {{"bootstrap.servers", stream.connection.bootstrap},
                    {"client.id", stream.connection.client_id},
                    {"security.protocol", to_string(stream.connection.protocol)},
                    {"retry.backoff.ms", "20"},
                    {"reconnect.backoff.ms", "10"},
                    {"reconnect.backoff.max.ms", "200"},
                    {"topic.metadata.refresh.fast.interval.ms", "20"},
                    {"socket.nagle.disable", "true"}};
  if (type == RD_KAFKA_PRODUCER) {
    // Keys go where Kafka's own producers put them; librdkafka's default is another hash.
    all.emplace_back("partitioner", "murmur2_random");
    // The topic says how large a record may be; here only what fits into a request.
    all.emplace_back("message.max.bytes", "100000000");
  }
  all.insert(all.end(), encryption.properties.begin(), encryption.properties.end());
  for (auto& property : configure_login(stream.connection, conf))
    all.push_back(std::move(property));
  all.insert(all.end(), properties.begin(), properties.end());
  all.insert(all.end(), stream.properties.begin(), stream.properties.end());
  // Otherwise librdkafka runs kinit through a shell, with the principal and the keytab unquoted.
  all.emplace_back("sasl.kerberos.min.time.before.relogin", "0");
  char error[512] = "";
  for (const auto& [key, value] : all) {
    if (rd_kafka_conf_set(conf, key.c_str(), value.c_str(), error, sizeof error) !=
        RD_KAFKA_CONF_OK) {
      rd_kafka_conf_destroy(conf);
      return Problem{ExitCode::kUsage, absl::StrCat("set ", key, "=", value), error,
                     "-X takes librdkafka's property names and values",
                     "https://github.com/confluentinc/librdkafka/blob/master/CONFIGURATION.md"};
    }
  }
  if (uses_tls(stream.connection.protocol) && skips_certificate_checks(stream.properties)) {
    skip_certificate_checks(stream.connection.tls).IgnoreError();  // the context has loaded above
  }
  if (auto result = check_cluster_of_brokers(stream.connection, conf); !result) {
    rd_kafka_conf_destroy(conf);
    return std::move(result).error();
  }
  rd_kafka_conf_set_log_cb(conf, no_log);
  rd_kafka_conf_set_opaque(conf, opaque);
  if (delivered != nullptr) rd_kafka_conf_set_dr_msg_cb(conf, delivered);
  rd_kafka_t* handle = rd_kafka_new(type, conf, error, sizeof error);
  if (handle == nullptr) {
    rd_kafka_conf_destroy(conf);
    return Problem{ExitCode::kUsage, "start the Kafka client", error,
                   "two of the properties given with -X contradict each other",
                   "repeat the command without -X"};
  }
  KafkaHandle owned(handle);
  TRY(check_kerberos_module(stream.connection));
  start_token_refresh(stream.connection, handle);
  return owned;
}

Problem kafka_problem(rd_kafka_resp_err_t error, const std::string& tried,
                      const StreamOptions& stream) {
  // librdkafka's own errors say only that it could not use a broker.
  if (auto result = rule_out_other_cluster(stream.connection.cluster->last_refusal(), tried);
      !result && error < 0) {
    return std::move(result).error();
  }
  const std::string code = absl::StrCat(rd_kafka_err2name(error), " ", static_cast<int>(error));
  switch (error) {
    case RD_KAFKA_RESP_ERR__ALL_BROKERS_DOWN:
    case RD_KAFKA_RESP_ERR__TRANSPORT:
    case RD_KAFKA_RESP_ERR__RESOLVE:
      if (is_silent(stream.connection.bootstrap)) {
        return kafka_problem(RD_KAFKA_RESP_ERR__TIMED_OUT, tried, stream);
      }
      return {ExitCode::kUnreachable, tried,
              absl::StrCat(code, ": no broker responds at ", stream.connection.bootstrap),
              "the brokers are not running, or listen elsewhere",
              "--bootstrap HOST:PORT,... (or BARNABAS_BROKERS); barnabas status"};
    case RD_KAFKA_RESP_ERR__TIMED_OUT:
    case RD_KAFKA_RESP_ERR__MSG_TIMED_OUT:
    case RD_KAFKA_RESP_ERR__TIMED_OUT_QUEUE:
      return {ExitCode::kTimedOut, tried, absl::StrCat(code, ": ", rd_kafka_err2str(error)),
              "no broker responded in time, too few replicas are in sync for acks=all, or the "
              "leader's disk is full",
              absl::StrCat("barnabas status   and   barnabas topic describe ", stream.topic)};
    case RD_KAFKA_RESP_ERR__UNKNOWN_TOPIC:
    case RD_KAFKA_RESP_ERR__UNKNOWN_PARTITION:
      return problem_of(ErrorCode::kUnknownTopicOrPartition, rd_kafka_err2str(error), tried,
                        stream.topic);
    default:
      break;
  }
  if (error > 0) {
    return problem_of(static_cast<ErrorCode>(error), rd_kafka_err2str(error), tried, stream.topic);
  }
  return {
      ExitCode::kFailed, tried, absl::StrCat(code, ": ", rd_kafka_err2str(error)),
      "the error comes from the client library, not from a broker; often a -X property is wrong",
      "barnabas status"};
}

Result<std::vector<int32_t>> partitions_of(rd_kafka_t* handle, const StreamOptions& stream,
                                           std::chrono::milliseconds timeout,
                                           const std::string& tried, bool (*interrupted)()) {
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  rd_kafka_topic_t* topic = rd_kafka_topic_new(handle, stream.topic.c_str(), nullptr);
  rd_kafka_resp_err_t error = RD_KAFKA_RESP_ERR__TIMED_OUT;
  std::vector<int32_t> found;
  while (!interrupted()) {
    const auto left = std::chrono::duration_cast<std::chrono::milliseconds>(
        deadline - std::chrono::steady_clock::now());
    if (left.count() <= 0) break;
    const rd_kafka_metadata_t* metadata = nullptr;
    error = rd_kafka_metadata(handle, 0, topic, &metadata, static_cast<int>(left.count()));
    if (error != RD_KAFKA_RESP_ERR_NO_ERROR) break;
    if (metadata->topic_cnt == 1) {
      error = metadata->topics[0].err;
      for (int i = 0; i < metadata->topics[0].partition_cnt; ++i) {
        found.push_back(metadata->topics[0].partitions[i].id);
      }
    }
    rd_kafka_metadata_destroy(metadata);
    // Being created at this moment; each ask goes to a broker, so nothing spins.
    if (error != RD_KAFKA_RESP_ERR_LEADER_NOT_AVAILABLE) break;
    rd_kafka_poll(handle, 10);
    found.clear();
  }
  rd_kafka_topic_destroy(topic);
  if (error == RD_KAFKA_RESP_ERR__TIMED_OUT || error == RD_KAFKA_RESP_ERR__TRANSPORT) {
    TRY(check_admission(stream.connection, std::chrono::milliseconds(200)));
    Problem problem = kafka_problem(error, tried, stream);
    if (problem.exit != ExitCode::kTimedOut) return problem;
    // No broker has responded yet, so this is a connection problem.
    problem.came_back = absl::StrCat("no response from ", stream.connection.bootstrap, " in time");
    problem.cause = "that address is a controller's or another program's, or the broker hangs";
    problem.next = absl::StrCat("barnabas doctor ", stream.connection.bootstrap.substr(
                                                        0, stream.connection.bootstrap.find(',')));
    return problem;
  }
  if (error != RD_KAFKA_RESP_ERR_NO_ERROR) return kafka_problem(error, tried, stream);
  const auto count = static_cast<int32_t>(found.size());
  if (stream.partition >= 0 &&
      std::find(found.begin(), found.end(), stream.partition) == found.end()) {
    return Problem{ExitCode::kNotFound, tried,
                   absl::StrCat("there is no partition ", stream.partition),
                   absl::StrCat("the topic has partitions 0 to ", count - 1),
                   absl::StrCat("barnabas topic describe ", stream.topic)};
  }
  return found;
}

bool is_unknown_topic(const StreamOptions& stream) {
  const Deadline deadline = std::chrono::steady_clock::now() + std::chrono::seconds(1);
  kafka::MetadataRequest request;
  request.allow_auto_topic_creation = false;
  request.topics->emplace_back().name = stream.topic;
  const ConnectionSettings settings = for_checks(stream.connection);
  for (const std::string& address : split_addresses(settings.bootstrap)) {
    const auto endpoint = parse_endpoint(address);
    const auto link =
        endpoint.ok() ? Connection::open(settings, *endpoint, deadline) : endpoint.status();
    if (!link.ok()) continue;
    const auto response = (*link)->call<kafka::MetadataResponse>(request, deadline);
    return response.ok() && !response->body.topics.empty() &&
           error_of(response->body.topics[0]) == ErrorCode::kUnknownTopicOrPartition;
  }
  return false;
}

bool is_kafka_property(const std::string& key, const std::string& value) {
  const std::unique_ptr<rd_kafka_conf_t, decltype(&rd_kafka_conf_destroy)> probe(
      rd_kafka_conf_new(), rd_kafka_conf_destroy);
  char error[512];
  return rd_kafka_conf_set(probe.get(), key.c_str(), value.c_str(), error, sizeof error) !=
         RD_KAFKA_CONF_UNKNOWN;
}

}  // namespace barnabas::client
