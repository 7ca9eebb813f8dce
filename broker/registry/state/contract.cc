#include "broker/registry/state/contract.h"

#include <algorithm>
#include <set>

namespace barnabas::registry {
namespace {

using schema::JsonMember;
using schema::JsonValue;

bool is_default(const JsonValue& value) {
  using enum JsonValue::Kind;
  if (value.is(kString) || value.is(kNumber) || value.is_true()) return false;
  return value.items.empty() && value.members.empty();
}

void canonicalize(JsonValue& value) {
  for (JsonValue& item : value.items) canonicalize(item);
  for (JsonMember& member : value.members) canonicalize(member.value);
  std::erase_if(value.members, [](const JsonMember& member) { return is_default(member.value); });
  std::ranges::sort(value.members, {}, &JsonMember::key);
  // Lists of strings are sets. Rules are objects, and run in order.
  if (std::ranges::all_of(
          value.items, [](const JsonValue& item) { return item.is(JsonValue::Kind::kString); })) {
    std::ranges::sort(value.items, {}, &JsonValue::text);
  }
}

JsonValue parse_canonical(const std::string& json) {
  return schema::parse_json(json).value_or(JsonValue());
}

const std::string& name_of_entry(const JsonMember& member) { return member.key; }

const std::string& name_of_entry(const JsonValue& item) {
  const JsonValue* name = item.find("name");
  return name == nullptr ? item.text : name->text;
}

template <class Entry>
void keep_unreplaced(const std::vector<Entry>& base, std::vector<Entry>& top) {
  std::set<std::string> replaced;
  for (const Entry& entry : top) replaced.insert(name_of_entry(entry));
  std::vector<Entry> kept;
  for (const Entry& entry : base) {
    if (!replaced.contains(name_of_entry(entry))) kept.push_back(entry);
  }
  top.insert(top.begin(), kept.begin(), kept.end());
}

}  // namespace

std::string canonical_json(JsonValue value) {
  canonicalize(value);
  return is_default(value) ? "" : schema::print_json(value);
}

std::string overlay(const std::string& base, const std::string& top) {
  if (base.empty() || top.empty()) return base + top;
  const JsonValue lower = parse_canonical(base);
  JsonValue merged = parse_canonical(top);
  for (JsonMember& section : merged.members) {
    const JsonValue* below = lower.find(section.key);
    if (below == nullptr || !below->is(section.value.kind)) continue;
    keep_unreplaced(below->members, section.value.members);
    keep_unreplaced(below->items, section.value.items);
  }
  keep_unreplaced(lower.members, merged.members);
  return canonical_json(std::move(merged));
}

Properties properties_of(const std::string& metadata) {
  Properties properties;
  if (metadata.empty()) return properties;
  const JsonValue parsed = parse_canonical(metadata);
  if (const JsonValue* found = parsed.find("properties")) {
    for (const JsonMember& member : found->members) properties[member.key] = member.value.text;
  }
  return properties;
}

}  // namespace barnabas::registry
