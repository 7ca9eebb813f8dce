#include "schema/json/compiler.h"

#include <absl/container/flat_hash_map.h>
#include <absl/hash/hash.h>
#include <absl/strings/str_format.h>

#include <algorithm>

#include "common/hex.h"
#include "common/status.h"
#include "schema/json/location.h"
#include "schema/json/resolver.h"

namespace barnabas::schema::json {
namespace {

// A limit is parsed each time that it is checked.
constexpr size_t kMaxNumberBytes = 400;
// Node::height while the node's children are measured.
constexpr uint8_t kMeasuring = 255;
static_assert(kMaxDepth < kMeasuring);

absl::Status expect(bool holds, const char* what) {
  return holds ? absl::OkStatus() : absl::InvalidArgumentError(absl::StrCat("expected ", what));
}

std::optional<std::string> pointer_to(const JsonValue& target, const JsonValue& from) {
  if (&from == &target) return "";
  for (size_t i = 0; i < from.items.size(); ++i) {
    if (auto rest = pointer_to(target, from.items[i])) return absl::StrCat("/", i, *rest);
  }
  for (const JsonMember& member : from.members) {
    if (auto rest = pointer_to(target, member.value)) return pointer_step(member.key) + *rest;
  }
  return std::nullopt;
}

absl::Status add_required(Node& node, const JsonValue& names) {
  RETURN_IF_ERROR(expect(type_of(names) == kArray, "an array of names"));
  for (const JsonValue& name : names.items) {
    RETURN_IF_ERROR(expect(type_of(name) == kString, "an array of names"));
    node.rules.push_back({kRequired, name.text});
  }
  return absl::OkStatus();
}

absl::Status set_types(Node& node, const JsonValue& value) {
  Types types = 0;
  for (const JsonValue& name : value.items.empty() ? std::span(&value, 1) : value.items) {
    const Types named = type_of(name) == kString ? type_named(name.text, node.draft) : 0;
    RETURN_IF_ERROR(expect(named != 0, "null, boolean, object, array, string, number or integer"));
    types |= named;
  }
  node.types &= types;
  return absl::OkStatus();
}

absl::Status add_number(Node& node, const Spelling& spelling, const JsonValue& schema,
                        const JsonValue& value) {
  RETURN_IF_ERROR(expect(type_of(value) & kNumber, "a number"));
  RETURN_IF_ERROR(expect(value.text.size() <= kMaxNumberBytes, "a shorter number"));
  const Decimal number(value.text);
  Keyword keyword = spelling.keyword;
  if (spelling.shape == Shape::kCount) {
    RETURN_IF_ERROR(expect(number.is_whole() && number.sign() >= 0, "an integer of at least 0"));
  } else if (keyword == kMultipleOf) {
    RETURN_IF_ERROR(expect(number.can_divide(), "a positive number of at most 36 digits"));
  } else if (node.draft == Draft::k4) {
    const Keyword exclusive = keyword == kMaximum ? kExclusiveMaximum : kExclusiveMinimum;
    const JsonValue* flag = schema.find(node.name(exclusive));
    if (flag && flag->is_true()) keyword = exclusive;
  }
  node.rules.push_back({keyword, number.text()});
  return absl::OkStatus();
}

class Compiler {
 public:
  Compiler(const JsonValue& root, Strictness strictness, Graph& graph)
      : root_(root), strictness_(strictness), graph_(graph) {}

  absl::Status run() {
    ASSIGN_OR_RETURN(const Target root, resolver_.add_document(root_, graph_.references));
    document_ = root.resource->document;
    graph_.id = root.resource->uri;
    graph_.root = node_for(root);
    // A queue, because a chain of references can be far longer than the text is deep.
    for (size_t i = 0; i < jobs_.size(); ++i) RETURN_IF_ERROR(fill(jobs_[i]));
    for (const Job& job : jobs_) {
      if (job.node->height == 0) RETURN_IF_ERROR(measure(job, 1));
    }
    return absl::OkStatus();
  }

 private:
  struct Job {
    Node* node;
    const JsonValue* schema;
    const Resource* resource;
  };

  const Node* node_for(const Target& target) {
    if (target.graph) {
      graph_.is_dynamic |= target.graph->is_dynamic;
      return target.graph->root;
    }
    if (type_of(*target.value) == kBoolean) return target.value->is_true() ? &kAnything : &kNothing;
    Node*& node = nodes_[target.value];
    if (!node) {
      node = &graph_.nodes.emplace_back();
      node->draft = target.resource->draft;
      job_of_[node] = &jobs_.emplace_back(Job{node, target.value, target.resource});
    }
    return node;
  }

  const Node* child(const Job& job, const JsonValue& value) {
    return node_for(resolver_.enter(value, *job.resource));
  }

  const Node* anchors_of(const Resource& resource) {
    if (resource.dynamic_anchors.empty()) return nullptr;
    Node*& anchors = anchors_[&resource];
    if (!anchors) {
      anchors = &graph_.nodes.emplace_back();
      for (const auto& [name, value] : resource.dynamic_anchors) {
        anchors->rules.push_back({kDynamicRef, name, node_for({value, &resource})});
      }
      anchors->sort_rules();
    }
    return anchors;
  }

  // A reference was accepted on its own, so its faults do not refuse this schema.
  bool is_strict(const Job& job) const {
    return strictness_ == Strictness::kNew && job.resource->document == document_;
  }

  absl::Status located(const absl::Status& status, const JsonValue& value) const {
    return annotate(status, "invalid schema at #" + pointer_to(value, root_).value_or(""));
  }

  // Returns `status` with its place, or else adds it to the node as a rule.
  absl::Status report(const Job& job, const std::string& key, const JsonValue& value,
                      const absl::Status& status) {
    if (status.ok()) return status;
    const std::string text = print_json(value);
    const std::string cause = absl::StrCat(status.message(), ": ", excerpt(text));
    if (is_strict(job)) return located(absl::Status(status.code(), cause), value);
    std::string rule = absl::StrCat("\"", key, "\": ", cause);
    // A comparison must notice a change behind the excerpt.
    if (!cause.ends_with(text)) absl::StrAppend(&rule, " ", absl::Hex(absl::HashOf(text)));
    job.node->rules.push_back({kUnsupported, std::move(rule)});
    return absl::OkStatus();
  }

  absl::Status fill(const Job& job) {
    Node& node = *job.node;
    const JsonValue& schema = *job.schema;
    node.anchors = anchors_of(*job.resource);
    node.has_default = schema.find("default") != nullptr;
    RETURN_IF_ERROR(report(job, "schema", schema,
                           expect(type_of(schema) == kObject, "an object or a boolean")));
    if (const JsonValue* draft = schema.find("$schema")) {
      RETURN_IF_ERROR(report(job, "$schema", *draft,
                             expect(draft_named(draft->text).has_value(),
                                    "the URI of draft 4, 6, 7, 2019-09 or 2020-12")));
    }
    const bool only_ref = node.draft <= Draft::k7 && schema.find("$ref");
    for (const JsonMember& member : schema.members) {
      const Spelling* spelling = find_spelling(member, node.draft);
      if (!spelling) continue;
      // Definitions are compiled only to check them. A $ref finds them in the text.
      if (spelling->keyword == kDefinitions ? !is_strict(job)
                                            : only_ref && spelling->keyword != kRef) {
        continue;
      }
      if (member.key == "additionalItems") {
        const JsonValue* items = schema.find("items");
        if (!items || type_of(*items) != kArray) continue;
      }
      const absl::Status added = add(job, *spelling, member.value);
      if (!added.ok()) node.skip(spelling->keyword);
      RETURN_IF_ERROR(report(job, member.key, member.value, added));
    }
    node.sort_rules();
    return absl::OkStatus();
  }

  absl::Status add(const Job& job, const Spelling& spelling, const JsonValue& value) {
    std::vector<Rule>& rules = job.node->rules;
    switch (spelling.shape) {
      case Shape::kSchema:
        rules.push_back({spelling.keyword, "", child(job, value)});
        return absl::OkStatus();
      case Shape::kSchemaList:
        for (const JsonValue& item : value.items) {
          rules.push_back({spelling.keyword, "", child(job, item)});
        }
        return expect(!value.items.empty(), "an array of at least one schema");
      case Shape::kSchemaMap:
        return add_entries(job, spelling.keyword, value);
      case Shape::kNumeric:
      case Shape::kCount:
        return add_number(*job.node, spelling, *job.schema, value);
      case Shape::kOther:
        break;
    }
    return add_other(job, spelling.keyword, value);
  }

  absl::Status add_other(const Job& job, Keyword keyword, const JsonValue& value) {
    Node& node = *job.node;
    switch (keyword) {
      case kType:
        return set_types(node, value);
      case kRequired:
        return add_required(node, value);
      case kDependentRequired:
        return add_entries(job, keyword, value);
      case kRef:
      case kDynamicRef:
        return add_reference(job, keyword, value);
      case kConst:
        node.rules.push_back({kConst, canonical_text(value)});
        return absl::OkStatus();
      case kEnum:
        RETURN_IF_ERROR(expect(type_of(value) == kArray, "an array"));
        for (const JsonValue& item : value.items)
          node.rules.push_back({kEnum, canonical_text(item)});
        if (value.items.empty()) node.types = 0;
        return absl::OkStatus();
      case kPattern:
        RETURN_IF_ERROR(expect(type_of(value) == kString, "a string"));
        return add_pattern(job, {kPattern, value.text});
      default:  // "uniqueItems", and the flags of draft 4 that add_number() reads
        if (keyword == kUniqueItems && value.is_true()) node.rules.push_back({keyword});
        return expect(type_of(value) == kBoolean, "a boolean");
    }
  }

  absl::Status add_entries(const Job& job, Keyword keyword, const JsonValue& map) {
    for (const auto& [key, value] : map.members) {
      const bool is_old = keyword == kDependentSchemas && job.node->draft <= Draft::k7;
      if (keyword == kDependentRequired || (is_old && type_of(value) == kArray)) {
        Node& names = graph_.nodes.emplace_back(Node{.height = 1});
        RETURN_IF_ERROR(add_required(names, value));
        names.sort_rules();
        job.node->rules.push_back({kDependentRequired, key, &names});
      } else if (const Node* node = child(job, value); keyword == kPatternProperties) {
        RETURN_IF_ERROR(add_pattern(job, {keyword, key, node}));
      } else if (keyword != kDefinitions) {
        job.node->rules.push_back({keyword, key, node});
      }
    }
    return expect(type_of(map) == kObject, "an object");
  }

  absl::Status add_pattern(const Job& job, Rule rule) {
    const Pattern*& pattern = patterns_[rule.text];
    if (!pattern) {
      graph_.patterns.push_back(std::make_unique<Pattern>(rule.text, pattern_memory_));
      pattern = graph_.patterns.back().get();
    }
    rule.pattern = pattern;
    job.node->rules.push_back(std::move(rule));
    // A client may have an engine that runs it.
    const bool is_refused = is_strict(job) && !absl::IsUnimplemented(pattern->status());
    return is_refused ? pattern->status() : absl::OkStatus();
  }

  absl::Status add_reference(const Job& job, Keyword keyword, const JsonValue& value) {
    RETURN_IF_ERROR(expect(type_of(value) == kString, "a string"));
    ASSIGN_OR_RETURN(const Target target, resolver_.resolve(value.text, *job.resource));
    Rule rule{kRef, "", node_for(target)};
    // It acts as $ref unless it names a dynamic anchor.
    if (const size_t hash = value.text.find('#');
        keyword == kDynamicRef && hash != std::string::npos && target.resource) {
      std::string anchor = percent_decode(value.text.substr(hash + 1));
      if (target.resource->dynamic_anchors.contains(anchor)) {
        rule = {kDynamicRef, std::move(anchor), rule.node};
        graph_.is_dynamic = true;
      }
    }
    job.node->rules.push_back(std::move(rule));
    return absl::OkStatus();
  }

  // Sets Node::height. Validation would never end on a cycle that stays at one value.
  absl::Status measure(const Job& job, int depth) {
    Node& node = *job.node;
    node.height = kMeasuring;
    int below = 0;
    for (const Rule& rule : node.rules) {
      if (!applies_in_place(rule.keyword)) continue;
      if (rule.node->height == 0 && depth < kMaxDepth) {
        RETURN_IF_ERROR(measure(*job_of_.at(rule.node), depth + 1));
      }
      below = std::max<int>(below, rule.node->height == 0 ? kMaxDepth : rule.node->height);
    }
    node.height = below < kMaxDepth ? below + 1 : 1;
    if (below < kMaxDepth) return absl::OkStatus();
    const absl::Status status =
        below == kMeasuring
            ? absl::InvalidArgumentError("a cycle of references never reaches a property or item")
            : absl::ResourceExhaustedError(absl::StrFormat(
                  "references and combinations are nested more than %d levels deep", kMaxDepth));
    if (is_strict(job)) return located(status, *job.schema);
    for (Rule& rule : node.rules) {
      if (!applies_in_place(rule.keyword)) continue;
      rule.text = absl::StrCat("\"", node.name(rule.keyword), "\": ", status.message());
      node.skip(rule.keyword);
      rule.keyword = kUnsupported;
    }
    node.sort_rules();
    return absl::OkStatus();
  }

  const JsonValue& root_;
  const Strictness strictness_;
  Graph& graph_;
  Resolver resolver_;
  const Document* document_ = nullptr;
  regex::PatternMemory pattern_memory_;
  std::deque<Job> jobs_;
  absl::flat_hash_map<const JsonValue*, Node*> nodes_;
  absl::flat_hash_map<const Node*, const Job*> job_of_;
  absl::flat_hash_map<const Resource*, Node*> anchors_;
  absl::flat_hash_map<std::string, const Pattern*> patterns_;
};

}  // namespace

absl::Status compile(const JsonValue& root, const std::vector<Reference>& references,
                     Strictness strictness, Graph& graph) {
  graph.references = references;
  return Compiler(root, strictness, graph).run();
}

}  // namespace barnabas::schema::json
