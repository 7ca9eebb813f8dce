// Compares the keywords of objects.

#include <absl/strings/str_format.h>

#include <algorithm>

#include "schema/json/comparison.h"
#include "schema/json/location.h"

namespace barnabas::schema::json {

bool Comparison::covers_object(const Node& reader, const View& writer, const Place& at) {
  return each(reader.rules, at, [&](const Rule& rule) {
    // For looking up its name in each node.
    if (!budget_.take(writer.nodes.size() * (1 + rule.text.size() / 64) / 4)) return false;
    switch (rule.keyword) {
      case kProperties:
        return covers_property(rule, writer, at / "properties" / rule.text);
      case kRequired:
        return covers_required(reader, rule, writer, at);
      case kPatternProperties:
      case kAdditionalProperties:
        return covers_unnamed(reader, rule, writer, at);
      case kDependentRequired:
      case kDependentSchemas:
        return covers_dependency(rule, writer, at / reader.name(rule.keyword) / rule.text);
      case kPropertyNames:
        return covers(*rule.node, views_.with({kString}, writer.rules(kPropertyNames)),
                      at / "propertyNames");
      default:
        return true;
    }
  });
}

bool Comparison::covers_property(const Rule& rule, const View& writer, const Place& at) {
  if (rule.node == &kAnything) return true;
  const View written = views_.property(writer, rule.text);
  if (!writer.rules(kProperties, rule.text).empty()) return covers(*rule.node, written, at);
  if (covers(*rule.node, written, at.quiet())) return true;
  const bool is_open = written.allows_anything();
  return fail(at,
              is_open ? "PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL"
                      : "PROPERTY_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL",
              absl::StrFormat("The reader restricts the property \"%s\", but the writer does not "
                              "list it and allows %s under that name.",
                              excerpt(rule.text), is_open ? "any value" : "other values"));
}

bool Comparison::covers_required(const Node& reader, const Rule& rule, const View& writer,
                                 const Place& at) {
  if (!writer.rules(kRequired, rule.text).empty()) return true;
  const Rule* declared = reader.find(kProperties, rule.text);
  if (declared && at.uses_defaults &&
      (declared->node->has_default || declared->node->resolved().has_default)) {
    return true;
  }
  if (!at.path) return false;
  const bool is_new = declared && writer.rules(kProperties, rule.text).empty() &&
                      !views_.property(writer, rule.text).allows_anything();
  return fail(
      at / (is_new ? "properties" : "required") / rule.text,
      is_new ? "REQUIRED_PROPERTY_ADDED_TO_UNOPEN_CONTENT_MODEL" : "REQUIRED_ATTRIBUTE_ADDED",
      absl::StrFormat("The reader requires the property \"%s\" and has no default for it, "
                      "but the writer may omit it.",
                      excerpt(rule.text)));
}

// True if that is unknown.
bool Comparison::applies_to(const Node& reader, const Rule& rule, const std::string& name) {
  if (rule.pattern) return rule.pattern->search(name, budget_) != false;
  return !reader.find(kProperties, name) &&
         each(reader.all(kPatternProperties), {},
              [&](const Rule& other) { return other.pattern->search(name, budget_) != true; });
}

// `rule` is one of "patternProperties", or "additionalProperties".
bool Comparison::covers_unnamed(const Node& reader, const Rule& rule, const View& writer,
                                const Place& at) {
  if (rule.node == &kAnything) return true;
  Place here = at / reader.name(rule.keyword);
  if (rule.pattern) {
    here = here / rule.text;
    const std::vector<const Rule*> same = writer.rules(kPatternProperties, rule.text);
    if (!same.empty()) return covers(*rule.node, views_.with({}, same), here);
  }

  const auto covers_listed = [&](const Rule* listed) {
    const std::string& name = listed->text;
    if (!budget_.take(name.size() / 64)) return false;
    if (!applies_to(reader, rule, name)) return true;
    const bool is_closed = rule.node->types == 0;
    return covers(*rule.node, views_.property(writer, name), at.quiet()) ||
           fail(at / "properties" / name,
                is_closed ? "PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL"
                          : "PROPERTY_REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL",
                absl::StrFormat("The writer lists the property \"%s\", but the reader's \"%s\" %s.",
                                excerpt(name), reader.name(rule.keyword),
                                is_closed ? "forbids it" : "refuses some of its values"));
  };
  // In any one node of the writer, each other name matches a pattern or is additional. Different
  // patterns are taken to overlap.
  const auto covers_others = [&](const Node& node, const Place& place) {
    const auto covers_region = [&](const Node& region) {
      return covers_rest(*rule.node, views_.with({}, region), place, "ADDITIONAL_PROPERTIES",
                         "unlisted properties");
    };
    const Rule* rest = node.find(kAdditionalProperties);
    return covers_region(rest ? *rest->node : kAnything) &&
           each(node.all(kPatternProperties), place, [&](const Rule& other) {
             return budget_.take(other.text.size() / 64) &&
                    ((!rule.pattern && reader.find(kPatternProperties, other.text)) ||
                     covers_region(*other.node));
           });
  };
  const std::vector<const Rule*> listed = writer.rules(kProperties);
  return budget_.take(listed.size() / 16) &&
         all(
             at, [&] { return each(listed, at, covers_listed); },
             [&] {
               const Node* closest = &kAnything;
               for (const Node* node : writer.nodes) {
                 if (!node->has(kAdditionalProperties)) continue;
                 if (covers_others(*node, at.quiet())) return true;
                 closest = node;
               }
               return covers_others(*closest, here);
             });
}

bool Comparison::covers_dependency(const Rule& rule, const View& writer, const Place& at) {
  if (is_empty(views_.property(writer, rule.text))) return true;
  View present = writer.only(kObject);
  for (const Keyword keyword : {kDependentRequired, kDependentSchemas}) {
    present = views_.with(std::move(present), writer.rules(keyword, rule.text));
  }
  const bool is_new = writer.rules(rule.keyword, rule.text).empty();
  const bool is_schema = rule.keyword == kDependentSchemas;
  if (is_schema && !is_new) return covers(*rule.node, present, at);
  return covers(*rule.node, present, at.quiet()) ||
         fail(at,
              is_schema ? "DEPENDENCY_SCHEMA_ADDED"
              : is_new  ? "DEPENDENCY_ARRAY_ADDED"
                        : "DEPENDENCY_ARRAY_EXTENDED",
              absl::StrFormat("If the property \"%s\" is present, the reader requires more than "
                              "the writer does.",
                              excerpt(rule.text)));
}

}  // namespace barnabas::schema::json
