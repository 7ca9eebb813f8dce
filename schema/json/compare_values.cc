// Compares types, lists of values, and the keywords of numbers and strings.

#include <absl/container/flat_hash_set.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_format.h>

#include <algorithm>

#include "schema/json/comparison.h"
#include "schema/json/location.h"

namespace barnabas::schema::json {

bool Comparison::covers_keywords(const Node& reader, const View& writer, const Place& at) {
  const Types shared = writer.types & reader.types;
  if (shared != writer.types) {
    if (!at.path) return false;
    const bool differs_in_spelling = (writer.types & ~shared) == kWholeNumber;
    fail(reader.types == 0 ? at : at / "type", shared == 0 ? "TYPE_CHANGED" : "TYPE_NARROWED",
         differs_in_spelling
             ? "The reader follows draft 4, where 1.0 is not an integer, but the writer allows it."
             : absl::StrFormat("The reader accepts %s, but the writer allows %s.",
                               describe_types(reader.types), describe_types(writer.types)));
    if (shared == 0) return false;
  }
  const Rule *multiple = reader.find(kMultipleOf), *pattern = reader.find(kPattern);
  return all(
      at, [&] { return shared == writer.types; },
      [&] {
        return each(reader.all(kUnsupported), at,
                    [&](const Rule& rule) { return covers_unsupported(rule, writer, at); });
      },
      [&] { return covers_enum(reader, kConst, writer, at); },
      [&] { return covers_enum(reader, kEnum, writer, at); },
      [&] {
        bool ok = true;
        for (const Bound& bound : kBounds) {
          if ((bound.types & shared) && reader.has(bound.keyword)) {
            ok &= covers_bound(reader, bound, writer, at / reader.name(bound.keyword));
          }
        }
        return ok;
      },
      [&] {
        return !multiple || !(shared & kNumber) ||
               covers_multiple(*multiple, writer, at / "multipleOf");
      },
      [&] {
        return !pattern || !(shared & kString) || covers_pattern(*pattern, writer, at / "pattern");
      },
      [&] { return !(shared & kObject) || covers_object(reader, writer, at); },
      [&] { return !(shared & kArray) || covers_array(reader, writer, at); });
}

bool Comparison::covers_unsupported(const Rule& rule, const View& writer, const Place& at) {
  for (const Node* node : writer.nodes) {
    if (!budget_.take()) return false;
    for (const Rule& other : node->all(kUnsupported)) {
      if (sameness_.same(rule, other)) return true;
    }
  }
  return fail(at, "UNSUPPORTED_KEYWORD_CHANGED",
              absl::StrFormat("The reader differs from the writer in a keyword that cannot be "
                              "evaluated (%s).",
                              rule.text));
}

bool Comparison::covers_enum(const Node& reader, Keyword keyword, const View& writer,
                             const Place& at) {
  if (!reader.has(keyword)) return true;
  const Place here = at / reader.name(keyword);
  const auto values = views_.values(writer);
  if (!values) {
    return fail(here, "ENUM_ARRAY_NARROWED",
                "The reader accepts only listed values, but the writer has no such list.");
  }
  std::optional<std::string> missing;
  absl::flat_hash_set<const Rule*> kept;
  for (const JsonValue& value : *values) {
    std::string text = canonical_text(value);
    if (const Rule* rule = reader.find(keyword, text)) {
      kept.insert(rule);
    } else if (!missing) {
      missing = std::move(text);
    }
  }
  const bool adds_values = kept.size() < reader.all(keyword).size();
  return !missing || fail(here, adds_values ? "ENUM_ARRAY_CHANGED" : "ENUM_ARRAY_NARROWED",
                          absl::StrFormat("The reader does not list %s, which the writer allows.",
                                          excerpt(*missing)));
}

bool Comparison::covers_bound(const Node& reader, const Bound& bound, const View& writer,
                              const Place& at) {
  const std::string& text = reader.find(bound.keyword)->text;
  const Decimal limit(text);
  if (bound.types != kNumber && bound.direction < 0 && limit.sign() == 0) return true;
  for (const Bound& other : kBounds) {
    if (other.types != bound.types || other.direction != bound.direction) continue;
    for (const Rule* rule : writer.rules(other.keyword)) {
      const Decimal written(rule->text);
      if (bound.admits(limit, written)) return true;
      if (other.is_exclusive && written.compare(limit) == 0) return true;
    }
  }
  const std::vector<const Rule*> before = writer.rules(bound.keyword);
  const char* change = before.empty()        ? "_ADDED"
                       : bound.direction > 0 ? "_DECREASED"
                                             : "_INCREASED";
  return fail(
      at, absl::StrCat(bound.kind, change),
      absl::StrFormat("The reader's \"%s\" is %s, but the writer %s.", reader.name(bound.keyword),
                      text, before.empty() ? "has none" : "has " + before[0]->text));
}

Types Comparison::contradicted_types(const View& view) {
  Types types = 0;
  for (const Bound& upper : kBounds) {
    for (const Bound& lower : kBounds) {
      if (upper.types != lower.types || upper.direction <= lower.direction) continue;
      const std::vector<const Rule*> lows = view.rules(lower.keyword);
      for (const Rule* high : view.rules(upper.keyword)) {
        for (const Rule* low : lows) {
          if (!budget_.take()) return types;
          const Decimal most(high->text), least(low->text);
          if (!upper.admits(most, least) || !lower.admits(least, most)) types |= upper.types;
        }
      }
    }
  }
  return types;
}

bool Comparison::covers_multiple(const Rule& rule, const View& writer, const Place& at) {
  const Decimal divisor(rule.text);
  if (!(writer.types & kFraction) && Decimal("1").is_multiple_of(divisor)) return true;
  const std::vector<const Rule*> before = writer.rules(kMultipleOf);
  for (const Rule* other : before) {
    if (Decimal(other->text).is_multiple_of(divisor)) return true;
  }
  return fail(at,
              before.empty()                                     ? "MULTIPLE_OF_ADDED"
              : divisor.is_multiple_of(Decimal(before[0]->text)) ? "MULTIPLE_OF_EXPANDED"
                                                                 : "MULTIPLE_OF_CHANGED",
              absl::StrFormat("The reader accepts only multiples of %s, but the writer allows "
                              "other numbers.",
                              rule.text));
}

bool Comparison::covers_pattern(const Rule& rule, const View& writer, const Place& at) {
  const std::vector<const Rule*> before = writer.rules(kPattern);
  return std::ranges::any_of(before, [&](const Rule* old) { return sameness_.same(rule, *old); }) ||
         fail(at, before.empty() ? "PATTERN_ADDED" : "PATTERN_CHANGED",
              absl::StrFormat("The reader has the pattern %s, but the writer has %s.",
                              excerpt(rule.text),
                              before.empty() ? "none" : excerpt(before[0]->text)));
}

}  // namespace barnabas::schema::json
