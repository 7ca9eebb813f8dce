#include "broker/clients/telemetry.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <bit>
#include <cmath>

#include "broker/clients/exposition.h"
#include "kafka/records/compression.h"

namespace barnabas::clients {
namespace {

using kafka::ErrorCode;
using std::chrono::seconds;

std::string nested(int number, const std::string& bytes) {
  std::string out(1, static_cast<char>(number << 3 | 2));
  size_t size = bytes.size();
  for (; size > 127; size >>= 7) out += static_cast<char>(size | 128);
  return out + static_cast<char>(size) + bytes;
}

// An OTLP Metric with one point of a gauge.
std::string gauge(const std::string& name, double value, const std::string& topic = "") {
  const auto bits = std::bit_cast<std::array<char, 8>>(value);
  std::string point = static_cast<char>(4 << 3 | 1) + std::string(bits.begin(), bits.end());
  if (!topic.empty()) point += nested(7, nested(1, "topic") + nested(2, nested(1, topic)));
  return nested(2, nested(1, name) + nested(5, nested(1, point)));
}

std::string otlp_of(const std::string& metrics) { return nested(1, nested(2, metrics)); }

std::map<std::string, double> points_of(const PushedMetrics& metrics) {
  std::map<std::string, double> points;
  metrics.each([&](const MetricPoint& point) {
    points[std::string(point.name) + " " + std::string(point.attributes)] = point.value;
  });
  return points;
}

TEST(PushedMetrics, KeepsFinitePointsWithTheirAttributes) {
  const auto metrics = PushedMetrics::parse(
      otlp_of(gauge("a.rate", 1.5) + gauge("a.ratio", 2, "t") + gauge("a.none", NAN)));
  EXPECT_EQ(points_of(metrics.value()),
            (std::map<std::string, double>{{"a.rate ", 1.5}, {"a.ratio topic=t", 2}}));
}

TEST(PushedMetrics, AtTheLimitThoseOfTheWholeClientStay) {
  std::string many;
  for (int i = 0; i < 2000; ++i) many += gauge("lag", i, std::to_string(i));
  const PushedMetrics metrics = PushedMetrics::parse(otlp_of(many + gauge("last", 1))).value();
  EXPECT_LE(metrics.bytes(), kMaxPushedBytes);
  EXPECT_TRUE(points_of(metrics).contains("last "));
  EXPECT_EQ(points_of(metrics).size() + static_cast<size_t>(metrics.dropped()), 2001u);
}

TEST(PushedMetrics, ChangedBytesGiveAnErrorOrValidText) {
  const auto random = seeded_random(1);
  int refused = 0;
  for (int round = 0; round < 5000; ++round) {
    std::string bytes = otlp_of(gauge("ab\u00e9", 1, "t") + gauge("ab\u00e8", 2));
    bytes[random->below(bytes.size())] = static_cast<char>(random->below(256));
    const auto metrics = PushedMetrics::parse(bytes);
    refused += metrics.ok() ? 0 : 1;
    for (const auto& [text, value] : points_of(metrics.value_or(PushedMetrics()))) {
      ASSERT_TRUE(is_utf8(text) && std::isfinite(value)) << round;
    }
  }
  EXPECT_GT(refused, 500);
}

class TelemetryTest : public testing::Test {
 protected:
  TelemetryTest() { telemetry_.set_subscriptions({{{"a."}, 10'000}, {{"b."}, 20'000}}); }

  TelemetrySender subscribe(const std::string& user) {
    TelemetrySender sender{{.user = user, .client_id = "app"}, 1, Uuid()};
    terms_ = telemetry_.subscribe(sender, now_);
    sender.instance = terms_.instance;
    return sender;
  }
  ErrorCode push(const TelemetrySender& sender, const std::string& bytes, int8_t codec = 0) {
    now_ += seconds(10);
    return telemetry_.push(sender, {terms_.subscription_id, false, codec, bytes}, now_);
  }

  Telemetry telemetry_{1000, seeded_random(1), /*max_instances=*/4};
  TelemetryTerms terms_;
  Instant now_{seconds(100)};
  const std::string valid_ = otlp_of(gauge("a.rate", 3));
};

TEST_F(TelemetryTest, TheTermsJoinAllMatchingSubscriptionsAndHoldOnEveryBroker) {
  const TelemetrySender sender = subscribe("alice");
  EXPECT_THAT(terms_.metrics, testing::ElementsAre("a.", "b."));
  EXPECT_EQ(terms_.interval_ms, 10'000);
  Telemetry other(1000, seeded_random(2));
  other.set_subscriptions({{{"b.", "a."}, 10'000}});
  EXPECT_EQ(other.push(sender, {terms_.subscription_id, false, 0, valid_}, now_), ErrorCode::kNone);
  telemetry_.set_subscriptions({{{"a."}, 10'000}});
  EXPECT_EQ(push(sender, valid_), ErrorCode::kUnknownSubscriptionId);
  EXPECT_EQ(telemetry_.subscribe(sender, now_).error, ErrorCode::kNone);
}

TEST_F(TelemetryTest, ABadPushGetsKafkasErrorAndChangesNothing) {
  const TelemetrySender sender = subscribe("alice");
  ASSERT_EQ(push(sender, kafka::compress(kafka::Codec::kGzip, valid_).value(), 1),
            ErrorCode::kNone);
  const auto before = telemetry_.reports();
  EXPECT_EQ(telemetry_.push(sender, {terms_.subscription_id, false, 0, valid_}, now_),
            ErrorCode::kThrottlingQuotaExceeded);
  EXPECT_EQ(push(sender, valid_.substr(0, 9)), ErrorCode::kInvalidRecord);
  EXPECT_EQ(push(sender, valid_, 1), ErrorCode::kInvalidRecord);
  EXPECT_EQ(push(sender, valid_, 9), ErrorCode::kUnsupportedCompressionType);
  const std::string large(5000, 'x');
  EXPECT_EQ(push(sender, large), ErrorCode::kTelemetryTooLarge);
  EXPECT_EQ(push(sender, kafka::compress(kafka::Codec::kGzip, large).value(), 1),
            ErrorCode::kTelemetryTooLarge);
  EXPECT_EQ(telemetry_.reports(), before);
  EXPECT_EQ(telemetry_.counts().refused, 6u);
}

TEST_F(TelemetryTest, AUserWithManyInstancesEvictsOnlyItsOwn) {
  push(subscribe("alice"), valid_);
  for (int i = 0; i < 10; ++i) push(subscribe("busy"), valid_);
  ASSERT_EQ(telemetry_.reports().size(), 4u);
  EXPECT_EQ(telemetry_.reports().front()->identity.user, "alice");
  telemetry_.expire(now_ + seconds(59));
  EXPECT_EQ(telemetry_.reports().size(), 1u);
  telemetry_.set_subscriptions({});
  EXPECT_TRUE(telemetry_.reports().empty());
}

TEST_F(TelemetryTest, TheInstancesOfAClientShareTheirSeries) {
  push(subscribe("al\"ice"), valid_);
  push(subscribe("al\"ice"), otlp_of(gauge("a.rate", 4, "t")));
  ClientTable table(system_clock());
  Exposition page;
  collect_clients(table, telemetry_, page);
  EXPECT_THAT(page.text(), testing::ContainsRegex("statistic=\"sum\"[^\n]* 7\n"));
  EXPECT_THAT(page.text(), testing::HasSubstr(R"(user="al\"ice")"));
}

TEST_F(TelemetryTest, AUserWithManySeriesLeavesRoomForTheOthers) {
  Telemetry telemetry(1 << 20, seeded_random(1));
  telemetry.set_subscriptions({{{"a."}, 10'000}});
  constexpr size_t kEach = 100;
  std::string metrics;
  for (size_t i = 0; i < kEach; ++i) metrics += otlp_of(gauge("a." + std::to_string(i), 1));
  const auto push_as = [&](const std::string& user, const std::string& client_id) {
    TelemetrySender sender{{.user = user, .client_id = client_id}, 1, Uuid()};
    const TelemetryTerms terms = telemetry.subscribe(sender, now_);
    sender.instance = terms.instance;
    ASSERT_EQ(telemetry.push(sender, {terms.subscription_id, false, 0, metrics}, now_),
              ErrorCode::kNone);
  };
  for (size_t i = 0; i < kMaxExportedClientMetrics / kEach; ++i) push_as("busy", std::to_string(i));
  push_as("zoe", "app");
  ClientTable table(system_clock());
  Exposition page;
  collect_clients(table, telemetry, page);
  EXPECT_THAT(page.text(), testing::HasSubstr(R"(user="zoe")"));
  EXPECT_THAT(page.text(), testing::HasSubstr(R"(dropped_points{limit="series"} 100)"));
}

}  // namespace
}  // namespace barnabas::clients
