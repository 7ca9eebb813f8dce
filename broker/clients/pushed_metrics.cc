#include "broker/clients/pushed_metrics.h"

#include <google/protobuf/io/coded_stream.h>

#include <algorithm>
#include <bit>
#include <cmath>
#include <optional>

#include "common/bytes.h"
#include "common/utf8.h"

namespace barnabas::clients {
namespace {

enum class WireType : uint8_t { kVarint = 0, kFixed64 = 1, kBytes = 2, kFixed32 = 5 };

struct WireField {
  uint32_t number = 0;
  WireType type = WireType::kVarint;
  uint64_t integer = 0;
  std::string_view bytes = {};

  bool is(uint32_t wanted, WireType of_type) const { return number == wanted && type == of_type; }
};

// Visits the fields of a protobuf message while `visit` returns true. False: it is malformed.
bool each_field(std::string_view message, absl::FunctionRef<bool(const WireField&)> visit) {
  google::protobuf::io::CodedInputStream in(reinterpret_cast<const uint8_t*>(message.data()),
                                            static_cast<int>(message.size()));
  while (static_cast<size_t>(in.CurrentPosition()) < message.size()) {
    const uint32_t tag = in.ReadTag();
    WireField field{tag >> 3U, static_cast<WireType>(tag & 7U)};
    bool is_read = false;
    if (field.type == WireType::kVarint) is_read = in.ReadVarint64(&field.integer);
    if (field.type == WireType::kFixed64) is_read = in.ReadLittleEndian64(&field.integer);
    if (field.type == WireType::kFixed32) is_read = in.Skip(4);
    if (field.type == WireType::kBytes && in.ReadVarint64(&field.integer)) {
      field.bytes = message.substr(static_cast<size_t>(in.CurrentPosition()), field.integer);
      is_read = field.bytes.size() == field.integer && in.Skip(static_cast<int>(field.integer));
    }
    if (!is_read || field.number == 0 || !visit(field)) return false;
  }
  return true;
}

bool each_child(std::string_view message, uint32_t number,
                absl::FunctionRef<bool(std::string_view)> visit) {
  return each_field(message, [&](const WireField& field) {
    return !field.is(number, WireType::kBytes) || visit(field.bytes);
  });
}

// Appends a KeyValue whose value is a string, a bool or an integer.
bool append_attribute(std::string_view key_value, std::string& out) {
  std::string_view key;
  std::string value;
  const auto read_value = [&](const WireField& field) {
    if (field.is(1, WireType::kBytes)) value = field.bytes.substr(0, kMaxMetricTextBytes);
    if (field.is(2, WireType::kVarint)) value = field.integer != 0 ? "true" : "false";
    if (field.is(3, WireType::kVarint)) value = std::to_string(static_cast<int64_t>(field.integer));
    return true;
  };
  const bool is_valid = each_field(key_value, [&](const WireField& field) {
    if (field.is(1, WireType::kBytes)) key = field.bytes.substr(0, kMaxMetricTextBytes);
    return !field.is(2, WireType::kBytes) || each_field(field.bytes, read_value);
  });
  if (out.size() <= kMaxMetricTextBytes) {
    out.append(out.empty() ? "" : ",").append(key).append("=").append(value);
  }
  return is_valid;
}

// Each point is: flags u8, the length of the prefix that its name shares with the previous one u8,
// the rest of the name and the attributes, each behind its length u8, and the value's bits i64.
class PointPacker {
 public:
  bool add_metric(std::string_view metric) {
    std::string_view name;
    std::string_view data;
    bool is_sum = false;
    const bool is_valid = each_field(metric, [&](const WireField& field) {
      if (field.is(1, WireType::kBytes)) name = field.bytes;
      if (field.is(5, WireType::kBytes) || field.is(7, WireType::kBytes)) {  // a Gauge or a Sum
        data = field.bytes;
        is_sum = field.number == 7;
      }
      return true;
    });
    const bool is_name = !name.empty() && name.size() <= kMaxMetricTextBytes && is_utf8(name);
    return is_valid && each_child(data, 1, [&](std::string_view point) {
             return add_point(is_name ? name : "", is_sum, point);
           });
  }

  bool wants_attributes = false;  // which points this pass takes
  ByteWriter out;
  int32_t dropped = 0;

 private:
  bool add_point(std::string_view name, bool is_sum, std::string_view point) {
    std::string attributes;
    std::optional<double> value;
    const bool is_valid = each_field(point, [&](const WireField& field) {
      if (field.is(4, WireType::kFixed64)) value = std::bit_cast<double>(field.integer);
      if (field.is(6, WireType::kFixed64)) {
        value = static_cast<double>(static_cast<int64_t>(field.integer));
      }
      return !field.is(7, WireType::kBytes) || append_attribute(field.bytes, attributes);
    });
    if (attributes.empty() == wants_attributes || !std::isfinite(value.value_or(NAN))) {
      return is_valid;
    }
    const auto shared =
        static_cast<size_t>(std::ranges::mismatch(name, previous_).in1 - name.begin());
    const size_t size = 12 + name.size() - shared + attributes.size();
    if (name.empty() || size_ + size > kMaxPushedBytes || attributes.size() > kMaxMetricTextBytes ||
        !is_utf8(attributes)) {
      ++dropped;
      return is_valid;
    }
    size_ += size;
    out.write_uint8(is_sum ? 1 : 0);
    out.write_uint8(static_cast<uint8_t>(shared));
    for (const std::string_view text : {name.substr(shared), std::string_view(attributes)}) {
      out.write_uint8(static_cast<uint8_t>(text.size()));
      out.write_bytes(text);
    }
    out.write_int64(std::bit_cast<int64_t>(*value));
    previous_ = name;
    return is_valid;
  }

  std::string_view previous_;
  size_t size_ = 0;
};

}  // namespace

absl::StatusOr<PushedMetrics> PushedMetrics::parse(std::string_view otlp) {
  PointPacker packer;
  for (const bool wants_attributes : {false, true}) {
    packer.wants_attributes = wants_attributes;
    const bool is_valid = each_child(otlp, 1, [&](std::string_view resource) {
      return each_child(resource, 2, [&](std::string_view scope) {
        return each_child(scope, 2, [&](std::string_view one) { return packer.add_metric(one); });
      });
    });
    if (!is_valid) return absl::InvalidArgumentError("the metrics are not valid OTLP MetricsData");
  }
  PushedMetrics metrics;
  metrics.packed_ = packer.out.take();
  metrics.packed_.shrink_to_fit();
  metrics.dropped_ = packer.dropped;
  return metrics;
}

void PushedMetrics::each(absl::FunctionRef<void(const MetricPoint&)> visit) const {
  std::string name;
  for (ByteReader in(packed_); !in.rest().empty();) {
    const bool is_counter = in.read_uint8() != 0;
    name.resize(in.read_uint8());
    name += in.read_bytes(in.read_uint8());
    const std::string_view attributes = in.read_bytes(in.read_uint8());
    visit({name, attributes, std::bit_cast<double>(in.read_int64()), is_counter});
  }
}

}  // namespace barnabas::clients
