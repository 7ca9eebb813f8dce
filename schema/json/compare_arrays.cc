// Compares the keywords of arrays.

#include <absl/strings/str_format.h>

#include <algorithm>

#include "schema/json/comparison.h"

namespace barnabas::schema::json {
namespace {

size_t listed_items(const View& view) {
  size_t most = 0;
  for (const Node* node : view.nodes) most = std::max(most, node->all(kPrefixItems).size());
  return most;
}

Decimal fewest_matches(const Node& node) {
  return Decimal(node.has(kMinContains) ? node.find(kMinContains)->text : "1");
}

}  // namespace

bool Comparison::covers_array(const Node& reader, const View& writer, const Place& at) {
  return all(
      at,
      [&] {
        // The index behind both lists stands for all further items.
        const size_t last = std::max(reader.all(kPrefixItems).size(), listed_items(writer));
        bool ok = true;
        for (size_t i = 0; i <= last && reader.item_rule(i) && (ok || at.path); ++i) {
          if (!budget_.take()) return false;
          ok &= covers_item(reader, i, writer, at);
        }
        return ok;
      },
      [&] {
        return is_unchanged(reader, writer, kUniqueItems) ||
               fail(at / "uniqueItems", "UNIQUE_ITEMS_ADDED",
                    "The reader requires unique items, but the writer allows repeats.");
      },
      [&] { return !reader.has(kContains) || covers_contains(reader, writer, at / "contains"); });
}

bool Comparison::covers_item(const Node& reader, size_t index, const View& writer,
                             const Place& at) {
  const Rule& rule = *reader.item_rule(index);
  const View written = views_.item(writer, index);
  const bool in_reader = rule.keyword == kPrefixItems, in_writer = index < listed_items(writer);
  if (!in_reader && !in_writer) {
    const Place here = at / reader.name(kItems);
    if (!reader.has(kPrefixItems)) return covers(*rule.node, written, here);
    return covers_rest(*rule.node, written, here, "ADDITIONAL_ITEMS", "further items");
  }
  const Place here = at / reader.name(kPrefixItems) / std::to_string(index);
  if (in_reader && in_writer) return covers(*rule.node, written, here);
  if (covers(*rule.node, written, at.quiet())) return true;
  if (in_reader) {
    return fail(here,
                written.allows_anything()
                    ? "ITEM_ADDED_TO_OPEN_CONTENT_MODEL"
                    : "ITEM_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL",
                absl::StrFormat("The reader restricts item %d, but the writer does not list it and "
                                "allows other values there.",
                                index));
  }
  const bool is_closed = rule.node->types == 0;
  return fail(here,
              is_closed ? "ITEM_REMOVED_FROM_CLOSED_CONTENT_MODEL"
                        : "ITEM_REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL",
              absl::StrFormat("The writer lists item %d, but the reader %s.", index,
                              is_closed ? "forbids it" : "refuses some of its values"));
}

bool Comparison::covers_contains(const Node& reader, const View& writer, const Place& at) {
  const Node& wanted = *reader.find(kContains)->node;
  const Rule* most = reader.find(kMaxContains);
  bool has_enough = fewest_matches(reader).sign() == 0, has_few_enough = !most;
  for (const Node* node : writer.nodes) {
    if (!node->has(kContains)) continue;
    const Node& written = *node->find(kContains)->node;
    has_enough = has_enough || (fewest_matches(*node).compare(fewest_matches(reader)) >= 0 &&
                                covers(wanted, views_.with({}, written), at.quiet()));
    const Rule* limit = node->find(kMaxContains);
    has_few_enough =
        has_few_enough || (limit && Decimal(limit->text).compare(Decimal(most->text)) <= 0 &&
                           covers(written, views_.with({}, wanted), {}));
  }
  return (has_enough && has_few_enough) ||
         fail(at, writer.rules(kContains).empty() ? "CONTAINS_ADDED" : "CONTAINS_CHANGED",
              absl::StrFormat("The writer allows arrays in which too %s items match the reader's "
                              "\"contains\".",
                              has_enough ? "many" : "few"));
}

}  // namespace barnabas::schema::json
