#include "schema/avro/node.h"

#include <absl/strings/str_format.h>

#include <algorithm>
#include <array>
#include <numeric>
#include <tuple>

namespace barnabas::schema::avro {
namespace {

constexpr size_t kMaxScannedMembers = 4;
constexpr size_t kMaxDescribedBranches = 8;
constexpr size_t kPrimitives = static_cast<size_t>(Type::kString) + 1;

}  // namespace

std::string_view type_name(Type type) {
  static constexpr std::string_view kNames[] = {"null",   "boolean", "int",    "long",  "float",
                                                "double", "bytes",   "string", "array", "map",
                                                "union",  "record",  "enum",   "fixed"};
  return kNames[static_cast<size_t>(type)];
}

JsonKind Node::shape() const {
  if (is_decimal()) return JsonKind::kNumber;
  if (logical != Logical::kNone) return JsonKind::kString;
  switch (type) {
    case Type::kNull:
      return JsonKind::kNull;
    case Type::kBoolean:
      return JsonKind::kBool;
    case Type::kInt:
    case Type::kLong:
    case Type::kFloat:
    case Type::kDouble:
      return JsonKind::kNumber;
    case Type::kArray:
      return JsonKind::kArray;
    case Type::kMap:
    case Type::kRecord:
      return JsonKind::kObject;
    default:
      return JsonKind::kString;
  }
}

std::optional<std::string_view> Node::index_members() {
  const auto name_at = [this](uint32_t i) { return member(i); };
  std::vector<uint32_t> order(member_count());
  std::iota(order.begin(), order.end(), 0);
  std::ranges::sort(order, {}, name_at);
  const auto repeated = std::ranges::adjacent_find(order, {}, name_at);
  if (repeated != order.end()) return member(*repeated);
  if (order.size() > kMaxScannedMembers) by_name = std::move(order);
  return std::nullopt;
}

std::optional<uint32_t> Node::find(std::string_view member_name) const {
  if (by_name.empty()) {
    for (uint32_t i = 0; i < member_count(); ++i) {
      if (member(i) == member_name) return i;
    }
    return std::nullopt;
  }
  const auto found =
      std::ranges::lower_bound(by_name, member_name, {}, [this](uint32_t i) { return member(i); });
  if (found == by_name.end() || member(*found) != member_name) return std::nullopt;
  return *found;
}

const Node* find_primitive(std::string_view name) {
  static const auto* const primitives = [] {
    auto* nodes = new std::array<Node, kPrimitives>;
    for (size_t i = 0; i < kPrimitives; ++i) (*nodes)[i].type = static_cast<Type>(i);
    return nodes;
  }();
  const auto found = std::ranges::find(*primitives, name, &Node::name);
  return found == primitives->end() ? nullptr : &*found;
}

std::string_view short_name(std::string_view full_name) {
  return full_name.substr(full_name.rfind('.') + 1);
}

std::string_view namespace_of(std::string_view full_name) {
  const size_t dot = full_name.rfind('.');
  return full_name.substr(0, dot == std::string_view::npos ? 0 : dot);
}

bool is_same_definition(const Node& first, const Node& second) {
  const auto scalars = [](const Node& node) {
    return std::tuple(node.type, node.logical, node.scale, node.precision, node.size);
  };
  const auto is_same_child = [](const Node* a, const Node* b) {
    if (a->named && b->named) return a->name() == b->name();
    return !a->named && !b->named && is_same_definition(*a, *b);
  };
  return scalars(first) == scalars(second) &&
         (!first.named || (first.named->members == second.named->members &&
                           first.named->defaults == second.named->defaults)) &&
         std::ranges::equal(first.children, second.children, is_same_child);
}

std::string describe(const Node& node) {
  if (node.named) return absl::StrFormat("%s %s", type_name(node.type), node.name());
  if (node.type != Type::kUnion) return std::string(node.name());
  std::string out = "[";
  for (size_t i = 0; i < std::min(node.member_count(), kMaxDescribedBranches + 1); ++i) {
    if (i > 0) out += ", ";
    out += i < kMaxDescribedBranches ? node.member(i) : "...";
  }
  return out + "]";
}

}  // namespace barnabas::schema::avro
