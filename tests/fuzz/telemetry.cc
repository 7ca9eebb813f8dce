// The metrics that a client pushes, and the patterns by which a subscription selects clients.

#include <glog/logging.h>
#include <re2/re2.h>

#include <cmath>

#include "broker/clients/pushed_metrics.h"
#include "common/bytes.h"
#include "common/utf8.h"
#include "metadata/settings/client_metrics.h"
#include "tests/fuzz/fuzzer.h"

namespace barnabas::fuzz {
namespace {

// A length-delimited field of a protobuf message.
std::string otlp_field(uint32_t number, const std::string& bytes) {
  ByteWriter out;
  out.write_uvarint(number << 3U | 2U);
  out.write_uvarlong(bytes.size());
  out.write_bytes(bytes);
  return out.take();
}

Seeds pushed_metric_seeds() {
  const std::string real = "\x21" + std::string(8, '@');      // as_double
  const std::string integer = "\x31" + std::string(8, '\1');  // as_int
  const auto attribute = [](const std::string& value) {
    return otlp_field(7, otlp_field(1, "key") + otlp_field(2, value));
  };
  const auto metric = [](const std::string& name, uint32_t kind, const std::string& point) {
    return otlp_field(2, otlp_field(1, name) + otlp_field(kind, otlp_field(1, point)));
  };
  const std::string few =
      metric("producer.rate", 5, real + attribute(otlp_field(1, "é")) + attribute("\x10\x01")) +
      metric("producer.total", 7, integer) + metric("other", 7, integer + attribute("\x18\x07"));
  std::string too_many;
  for (int i = 0; i < 50; ++i)
    too_many += metric(std::to_string(i) + std::string(240, 'n'), 5, real);
  return {otlp_field(1, otlp_field(2, few)), otlp_field(1, otlp_field(2, few + too_many))};
}

bool run_pushed_metrics(std::string_view input) {
  const auto metrics = clients::PushedMetrics::parse(input);
  if (!metrics.ok()) return false;
  CHECK_LE(metrics->bytes(), clients::kMaxPushedBytes);
  bool has_points = false;
  bool had_attributes = false;
  metrics->each([&](const clients::MetricPoint& point) {
    has_points = true;
    CHECK(!point.name.empty() && std::isfinite(point.value));
    CHECK(input.find(point.name) != std::string_view::npos) << "a name was not pushed";
    for (const std::string_view text : {point.name, point.attributes}) {
      CHECK(text.size() <= clients::kMaxMetricTextBytes && is_utf8(text));
    }
    CHECK(!had_attributes || !point.attributes.empty()) << "points without attributes come first";
    had_attributes = !point.attributes.empty();
  });
  return has_points;
}

Seeds client_match_seeds() {
  return {"client_id=orders-.*",
          "client_software_name = (java|rdkafka), client_source_port=\\d{4}"};
}

// What is accepted can be written again, and then selects the same clients.
bool run_client_match(std::string_view input) {
  const auto match = metadata::parse_client_match(input);
  if (!match.ok()) return false;
  std::string written;
  metadata::ClientSelectors client;
  bool selects = true;
  for (size_t i = 0; i < match->size(); ++i) {
    client[i] = "orders-1";
    const auto& pattern = (*match)[i];
    if (pattern == nullptr) continue;
    CHECK(pattern->ok());
    selects &= RE2::FullMatch(client[i], *pattern);
    written.append(metadata::kClientSelectors[i]).append("=" + pattern->pattern() + ",");
  }
  const auto again = metadata::parse_client_match(written);
  CHECK(again.ok());
  metadata::ClientMetricsSubscription subscription;
  subscription.match = *again;
  CHECK_EQ(subscription.matches(client), selects);
  return true;
}

}  // namespace

const Fuzzer kPushedMetrics{"pushed-metrics", pushed_metric_seeds, run_pushed_metrics};
const Fuzzer kClientMatches{"client-matches", client_match_seeds, run_client_match};

}  // namespace barnabas::fuzz
