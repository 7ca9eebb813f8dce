// Decides whether a reader accepts every value of a writer.
//
// It looks for a proof, keyword by keyword, and reports a break where it finds none. So it can
// refuse a safe change, such as a wider pattern. It accepts one unsafe change, as Confluent's
// registry does: a new required property with a default.
//
// comparison.cc has the search and the combinators. compare_values.cc, compare_objects.cc and
// compare_arrays.cc have the keywords of each type.

#pragma once

#include <absl/container/node_hash_map.h>
#include <absl/status/statusor.h>

#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "schema/json/node.h"
#include "schema/json/sameness.h"
#include "schema/json/view.h"

namespace barnabas::schema::json {

class Comparison {
 public:
  absl::StatusOr<std::vector<Break>> run(const Graph& reader, const Graph& writer) &&;

 private:
  // Where breaks are reported. Without a path, only the verdict is needed.
  struct Place {
    std::optional<std::string> path = {};
    // False where a proof is used to rule values out, because a default changes no validation.
    bool uses_defaults = false;

    Place operator/(std::string_view step) const;
    Place quiet() const { return {std::nullopt, uses_defaults}; }
  };

  // The keywords of a reader's node that a claim is about. Each part may need other cases of the
  // writer. kEmpty claims that the view has no values.
  enum class Part : uint8_t { kWhole, kOwnKeywords, kAnyOfList, kOneOfList, kNegation, kEmpty };
  enum class State : uint8_t { kUnknown, kHolds, kFails, kReported };

  bool covers(const Node& reader, const View& writer, const Place& at, Part part = Part::kWhole);
  bool is_empty(const View& view) { return covers(kNothing, view, {}, Part::kEmpty); }
  bool prove(const Node& reader, const View& writer, const Place& at, Part part);
  bool prove_whole(const Node& reader, const View& writer, const Place& at);
  bool prove_part(const Node& reader, const View& writer, const Place& at, Part part);
  bool prove_empty(const View& view);
  bool covers_cases(const Node& reader, const View& writer, const Place& at, Part part,
                    const Choice& choice);
  bool covers_condition(const Node& reader, const View& writer, const Place& at);
  bool covers_alternatives(const Node& reader, const View& writer, const Place& at, Part part);
  bool is_unchanged(const Node& reader, const View& writer, Keyword keyword);

  bool covers_keywords(const Node& reader, const View& writer, const Place& at);
  bool covers_unsupported(const Rule& rule, const View& writer, const Place& at);
  bool covers_enum(const Node& reader, Keyword keyword, const View& writer, const Place& at);
  bool covers_bound(const Node& reader, const Bound& bound, const View& writer, const Place& at);
  bool covers_multiple(const Rule& rule, const View& writer, const Place& at);
  bool covers_pattern(const Rule& rule, const View& writer, const Place& at);
  // The types for which the bounds of `view` leave no value.
  Types contradicted_types(const View& view);

  bool covers_object(const Node& reader, const View& writer, const Place& at);
  bool covers_property(const Rule& rule, const View& writer, const Place& at);
  bool covers_required(const Node& reader, const Rule& rule, const View& writer, const Place& at);
  bool covers_unnamed(const Node& reader, const Rule& rule, const View& writer, const Place& at);
  bool applies_to(const Node& reader, const Rule& rule, const std::string& name);
  bool covers_dependency(const Rule& rule, const View& writer, const Place& at);

  bool covers_array(const Node& reader, const View& writer, const Place& at);
  bool covers_item(const Node& reader, size_t index, const View& writer, const Place& at);
  bool covers_contains(const Node& reader, const View& writer, const Place& at);

  // For the properties or the items that neither schema lists. `kind` lacks its last word.
  bool covers_rest(const Node& reader, const View& writer, const Place& at, const char* kind,
                   const char* what);

  // Reports a break, and returns false.
  bool fail(const Place& at, std::string kind, std::string explanation);

  // Whether `check` holds for all of `range`. Goes on after a failure only to report more breaks.
  template <typename Range, typename Check>
  bool each(const Range& range, const Place& at, const Check& check) {
    bool ok = true;
    for (const auto& element : range) {
      if (!budget_.take()) return false;
      ok &= check(element);
      if (!ok && (!at.path || breaks_.size() == kMaxBreaks)) break;
    }
    return ok;
  }
  template <typename... Checks>
  bool all(const Place& at, const Checks&... checks) {
    bool ok = true;
    ((ok = (ok || at.path) && checks() && ok), ...);
    return ok;
  }

  StepBudget budget_{kMaxComparisonSteps};
  ViewBuilder views_{budget_};
  Sameness sameness_{budget_};
  absl::node_hash_map<std::tuple<const Node*, View, Part, bool>, State> claims_;
  std::vector<State*> assumed_;  // the claims that hold if those in progress do
  int depth_ = 0;
  bool is_too_deep_ = false;
  std::vector<Break> breaks_;
};

}  // namespace barnabas::schema::json
