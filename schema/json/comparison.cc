#include "schema/json/comparison.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_format.h>

#include <algorithm>

#include "schema/json/location.h"
#include "schema/json/validator.h"

namespace barnabas::schema::json {
namespace {

// Each level of a schema takes several claims.
constexpr int kMaxNestedClaims = 4 * kMaxDepth;

constexpr Types kTypeGroups[] = {kNull, kBoolean, kObject, kArray, kString, kNumber};

}  // namespace

Comparison::Place Comparison::Place::operator/(std::string_view step) const {
  return path ? Place{*path + pointer_step(step), uses_defaults} : *this;
}

absl::StatusOr<std::vector<Break>> Comparison::run(const Graph& reader, const Graph& writer) && {
  const Place root{"#", true};
  if (sameness_.same(*reader.root, *writer.root)) return breaks_;
  if (reader.is_dynamic || writer.is_dynamic) {
    fail(root, "DYNAMIC_REFERENCE_CHANGED",
         "The reader and the writer differ, and schemas with $dynamicRef or $recursiveRef cannot "
         "be compared.");
  } else if (!covers(*reader.root, views_.with({}, *writer.root), root) && breaks_.empty()) {
    fail(root, "TYPE_NARROWED", "The reader may refuse values that the writer allows.");
  }
  // fail() records nothing once a limit is reached, so these breaks are real.
  if (!breaks_.empty() || (!is_too_deep_ && !budget_.is_spent())) return std::move(breaks_);
  return absl::ResourceExhaustedError(
      is_too_deep_
          ? absl::StrCat("comparing the schemas nests more than ", kMaxNestedClaims, " checks")
          : absl::StrCat("comparing the schemas takes more than ", kMaxComparisonSteps, " steps"));
}

bool Comparison::fail(const Place& at, std::string kind, std::string explanation) {
  if (!at.path || is_too_deep_ || budget_.is_spent() || breaks_.size() == kMaxBreaks) return false;
  Break found{std::move(kind), *at.path, std::move(explanation)};
  if (std::ranges::find(breaks_, found) == breaks_.end()) breaks_.push_back(std::move(found));
  return false;
}

// A recursive schema meets a claim again while proving it. Assuming it there is induction over the
// value, because the way back to a claim always passes a property or an item.
bool Comparison::covers(const Node& reader, const View& writer, const Place& at, Part part) {
  is_too_deep_ |= depth_ == kMaxNestedClaims;
  if (is_too_deep_ || !budget_.take(1 + writer.size() / 4)) return false;
  if (writer.types == 0) return true;
  if (part == Part::kWhole) {
    if (reader.rules.empty() && (writer.types & ~reader.types) == 0) return true;
    for (const Node* node : writer.nodes) {
      if (sameness_.same(reader, *node)) return true;
    }
  }
  State& state = claims_[{&reader, writer, part, at.uses_defaults}];
  ++depth_;
  if (state == State::kUnknown) {
    const size_t earlier = assumed_.size();
    state = State::kHolds;
    assumed_.push_back(&state);
    if (!prove(reader, writer, at.quiet(), part)) {
      for (; assumed_.size() > earlier; assumed_.pop_back()) *assumed_.back() = State::kUnknown;
      state = State::kFails;
    }
  }
  if (state == State::kFails && at.path) {
    state = State::kReported;
    prove(reader, writer, at, part);
  }
  --depth_;
  return state == State::kHolds;
}

bool Comparison::prove(const Node& reader, const View& writer, const Place& at, Part part) {
  if (const auto values = views_.values(writer)) {
    const auto is_read = [&](const JsonValue& v) { return accepts(reader, v, budget_) == true; };
    if (std::ranges::all_of(*values, is_read)) return true;
    Types types = 0;
    for (const JsonValue& value : *values) types |= type_of(value);
    if (part == Part::kEmpty) return false;
    if (types != writer.types) return covers(reader, writer.only(types), at, part);
  }
  if (part == Part::kWhole) return prove_whole(reader, writer, at);
  if (!at.path) {
    return prove_part(reader, writer, at, part) || (part != Part::kEmpty && is_empty(writer)) ||
           std::ranges::any_of(writer.open, [&](const Choice& choice) {
             return covers_cases(reader, writer, at, part, choice);
           });
  }
  // The breaks of the failing cases are more exact than those of the whole view.
  for (const Choice& choice : writer.open) {
    if (choice.keyword != kIf ||
        covers(reader, views_.case_of(writer, choice, 0), at.quiet(), part) ||
        covers(reader, views_.case_of(writer, choice, 1), at.quiet(), part)) {
      return covers_cases(reader, writer, at, part, choice);
    }
  }
  return prove_part(reader, writer, at, part);
}

bool Comparison::covers_cases(const Node& reader, const View& writer, const Place& at, Part part,
                              const Choice& choice) {
  bool ok = true;
  for (size_t i = 0; i < choice.cases() && (ok || at.path) && !budget_.is_spent(); ++i) {
    ok &= covers(reader, views_.case_of(writer, choice, i), at, part);
  }
  return ok && !budget_.is_spent();
}

bool Comparison::prove_whole(const Node& reader, const View& writer, const Place& at) {
  const auto covers_part = [&](Keyword keyword, Part part) {
    return is_unchanged(reader, writer, keyword) || covers(reader, writer, at, part);
  };
  const auto covers_unevaluated = [&](Keyword keyword) {
    return !reader.has(keyword) || covers(views_.restated(reader, keyword, false), writer, at);
  };
  const std::span<const Rule> all_of = reader.all(kAllOf);
  const Rule* target = reader.find(kRef);
  return all(
      at,
      [&] {
        return &reader.resolved() != &reader || covers(reader, writer, at, Part::kOwnKeywords);
      },
      [&] { return !target || covers(*target->node, writer, at); },
      [&] {
        return each(all_of, at, [&](const Rule& rule) {
          return covers(*rule.node, writer, at / "allOf" / std::to_string(&rule - all_of.data()));
        });
      },
      [&] { return covers_part(kAnyOf, Part::kAnyOfList); },
      [&] { return covers_part(kOneOf, Part::kOneOfList); },
      [&] { return covers_part(kNot, Part::kNegation); },
      [&] { return !reader.has(kIf) || covers_condition(reader, writer, at); },
      [&] { return covers_unevaluated(kUnevaluatedProperties); },
      [&] { return covers_unevaluated(kUnevaluatedItems); });
}

bool Comparison::is_unchanged(const Node& reader, const View& writer, Keyword keyword) {
  const auto same = [&](const Rule& a, const Rule& b) { return sameness_.same(a, b); };
  return !reader.has(keyword) || std::ranges::any_of(writer.nodes, [&](const Node* node) {
    return std::ranges::equal(reader.all(keyword), node->all(keyword), same);
  });
}

bool Comparison::prove_part(const Node& reader, const View& writer, const Place& at, Part part) {
  switch (part) {
    case Part::kEmpty:
      return prove_empty(writer);
    case Part::kOwnKeywords:
      return covers_keywords(reader, writer, at);
    case Part::kNegation:
      return is_empty(views_.with(writer, *reader.find(kNot)->node)) ||
             fail(at / "not", "NOT_TYPE_EXTENDED",
                  "The reader's \"not\" may forbid values that the writer allows.");
    default:
      return covers_alternatives(reader, writer, at, part);
  }
}

bool Comparison::prove_empty(const View& view) {
  const Types types = view.types & ~contradicted_types(view);
  if (types == 0) return true;
  const auto can_be_present = [&](const Rule& name) {
    return !is_empty(views_.property(view, name.text));
  };
  for (const Node* node : view.nodes) {
    if (types == kObject && !each(node->all(kRequired), {}, can_be_present)) return true;
  }
  // Without its exclusions, or the claim could prove itself.
  const View wider{types, view.nodes, view.open};
  for (const Choice& choice : view.excluded) {
    for (const Rule& rule : choice.node->all(choice.keyword)) {
      if (&rule != choice.except && covers(*rule.node, wider, {})) return true;
      if (budget_.is_spent()) return false;
    }
  }
  return false;
}

bool Comparison::covers_condition(const Node& reader, const View& writer, const Place& at) {
  const Rule *then = reader.find(kThen), *otherwise = reader.find(kElse);
  View unmet = writer;
  unmet.excluded.push_back({&reader, kIf});
  return all(
      at,
      [&] {
        return !then ||
               covers(*then->node, views_.with(writer, *reader.find(kIf)->node), at / "then");
      },
      [&] { return !otherwise || covers(*otherwise->node, unmet, at / "else"); });
}

bool Comparison::covers_alternatives(const Node& reader, const View& writer, const Place& at,
                                     Part part) {
  const Keyword keyword = part == Part::kAnyOfList ? kAnyOf : kOneOf;
  const std::span<const Rule> rules = reader.all(keyword);
  const Place here = at / reader.name(keyword);
  const auto match = std::ranges::find_if(
      rules, [&](const Rule& rule) { return covers(*rule.node, writer, at.quiet()); });
  const auto overlaps = [&](const Rule& rule) {
    return &rule != &*match && !is_empty(views_.with(writer, *rule.node));
  };
  auto overlap = rules.end();
  if (match != rules.end()) {
    if (keyword == kOneOf) overlap = std::ranges::find_if(rules, overlaps);
    if (overlap == rules.end()) return true;
  }
  const auto is_written = [&](Types group) { return (writer.types & group) != 0; };
  if (std::ranges::count_if(kTypeGroups, is_written) > 1) {
    return each(kTypeGroups, at,
                [&](Types group) { return covers(reader, writer.only(group), at, part); });
  }
  if (!at.path) return false;

  size_t written = 0;
  for (const Node* node : writer.nodes) {
    if (written == 0) written = std::max(node->all(kAnyOf).size(), node->all(kOneOf).size());
  }
  const char* kind = written == 0             ? "COMBINED_TYPE_CHANGED"
                     : written > rules.size() ? "SUM_TYPE_NARROWED"
                                              : "COMBINED_TYPE_SUBSCHEMAS_CHANGED";
  if (overlap != rules.end()) {
    return fail(here, written > 0 && written < rules.size() ? "SUM_TYPE_EXTENDED" : kind,
                absl::StrFormat("A value that the writer allows may match both alternative %d and "
                                "%d of the reader, and \"oneOf\" refuses such a value.",
                                match - rules.begin(), overlap - rules.begin()));
  }
  fail(here, kind,
       absl::StrFormat("No alternative of the reader accepts every %s that the writer allows.",
                       describe_types(writer.types)));
  const auto is_candidate = [&](const Rule& rule) {
    return !is_empty(views_.with(writer, *rule.node));
  };
  if (std::ranges::count_if(rules, is_candidate) == 1) {
    const auto only = std::ranges::find_if(rules, is_candidate);
    if (only != rules.end())
      covers(*only->node, writer, here / std::to_string(only - rules.begin()));
  }
  return false;
}

bool Comparison::covers_rest(const Node& reader, const View& writer, const Place& at,
                             const char* kind, const char* what) {
  if (reader.types != 0 && !writer.allows_anything()) return covers(reader, writer, at);
  return covers(reader, writer, at.quiet()) ||
         fail(at, absl::StrCat(kind, reader.types == 0 ? "_REMOVED" : "_NARROWED"),
              absl::StrCat("The reader ", reader.types == 0 ? "forbids " : "restricts ", what,
                           " that the writer allows."));
}

}  // namespace barnabas::schema::json
