// The comparison builds a graph of (reader type, writer type) pairs, and then spreads failure from
// the pairs with a break of their own. The rest is compatible, cycles included. Each pair is
// visited once and nothing recurses, so neither shared types nor long chains of names are costly.

#include "schema/avro/compatibility.h"

#include <absl/container/flat_hash_map.h>
#include <absl/functional/function_ref.h>
#include <absl/strings/str_format.h>
#include <absl/strings/str_join.h>

#include <algorithm>

#include "schema/limits.h"

namespace barnabas::schema::avro {
namespace {

constexpr size_t kMaxListedSymbols = 10;
constexpr size_t kStepsPerPair = 4;  // keeps the graph below about 30 MB
constexpr uint32_t kNoPair = UINT32_MAX;

bool is_promotable(Type writer, Type reader) {
  const auto is_number = [](Type type) { return type >= Type::kInt && type <= Type::kDouble; };
  const auto is_text = [](Type type) { return type == Type::kBytes || type == Type::kString; };
  return (is_number(writer) && is_number(reader) && writer < reader) ||
         (is_text(writer) && is_text(reader));
}

// Receives what a pair of types depends on. An explanation is built only if it will be listed.
struct Findings {
  absl::FunctionRef<void(const Node& reader, const Node& writer, std::string_view field)> needs;
  absl::FunctionRef<void(std::string_view kind, std::string_view field,
                         absl::FunctionRef<std::string()> explain)>
      breaks;
};

class Comparison {
 public:
  absl::StatusOr<std::vector<Break>> run(const Node& reader, const Node& writer) {
    pair_index(reader, writer);
    for (uint32_t i = 0; i < pairs_.size() && !budget_.is_spent(); ++i) expand(i);
    if (budget_.is_spent()) {
      return absl::ResourceExhaustedError(
          absl::StrFormat("comparing the schemas takes more than %d steps", kMaxComparisonSteps));
    }
    while (!newly_failed_.empty()) {
      const uint32_t failed = newly_failed_.back();
      newly_failed_.pop_back();
      for (const uint32_t user : pairs_[failed].users) count_failure(user);
    }
    budget_ = StepBudget(kMaxComparisonSteps);  // the report repeats some of the same steps
    return report();
  }

 private:
  struct Pair {
    const Node* reader;
    const Node* writer;
    int64_t tolerated = 0;  // failures: a reader's union needs only one branch that works
    std::vector<uint32_t> users;
    uint32_t reported_from = kNoPair;
    std::string_view field;  // that leads here from `reported_from`

    bool has_failed() const { return tolerated < 0; }
    bool is_choice() const { return reader->type == Type::kUnion && writer->type != Type::kUnion; }
  };

  uint32_t pair_index(const Node& reader, const Node& writer) {
    const auto [entry, is_new] = indexes_.try_emplace(std::pair(&reader, &writer), pairs_.size());
    if (is_new) pairs_.push_back({&reader, &writer, 0, {}, kNoPair, {}});
    return entry->second;
  }

  void expand(uint32_t index) {
    int64_t needed = 0;
    const auto needs = [&](const Node& reader, const Node& writer, std::string_view) {
      if (!budget_.take(kStepsPerPair)) return;
      const uint32_t child = pair_index(reader, writer);
      pairs_[child].users.push_back(index);
      ++needed;
    };
    const auto breaks = [&](std::string_view, std::string_view, absl::FunctionRef<std::string()>) {
      count_failure(index);
    };
    compare(*pairs_[index].reader, *pairs_[index].writer, {needs, breaks});
    if (!pairs_[index].is_choice()) return;
    pairs_[index].tolerated = needed;
    count_failure(index);
  }

  void count_failure(uint32_t index) {
    if (pairs_[index].tolerated-- == 0) newly_failed_.push_back(index);
  }

  // Breadth first, so that each break has its shortest path.
  std::vector<Break> report() {
    std::vector<Break> found;
    std::vector<uint32_t> queue;
    if (pairs_[0].has_failed()) queue.push_back(0);
    for (size_t next = 0; next < queue.size() && found.size() < kMaxBreaks; ++next) {
      const uint32_t index = queue[next];
      const Pair& pair = pairs_[index];
      const auto needs = [&](const Node& reader, const Node& writer, std::string_view field) {
        const uint32_t child = indexes_.at(std::pair(&reader, &writer));
        if (child == 0 || !pairs_[child].has_failed()) return;
        // Plain types share their nodes, but each field that has them needs its own break.
        const bool is_leaf = reader.type != writer.type && reader.type != Type::kUnion &&
                             writer.type != Type::kUnion;
        if (pairs_[child].reported_from != kNoPair && !is_leaf) return;
        pairs_[child].reported_from = index;
        pairs_[child].field = field;
        if (!is_leaf) return queue.push_back(child);
        add(found, "TYPE_MISMATCH", child, "", [&] { return explain_mismatch(reader, writer); });
      };
      const auto breaks = [&](std::string_view kind, std::string_view field,
                              absl::FunctionRef<std::string()> explain) {
        add(found, kind, index, field, explain);
      };
      if (pair.is_choice()) {
        breaks("MISSING_UNION_BRANCH", "", [&] {
          return absl::StrFormat("No branch of the reader's union %s can read the writer's %s.",
                                 describe(*pair.reader), describe(*pair.writer));
        });
      }
      compare(*pair.reader, *pair.writer, {needs, breaks});
    }
    return found;
  }

  void add(std::vector<Break>& found, std::string_view kind, uint32_t index, std::string_view field,
           absl::FunctionRef<std::string()> explain) const {
    if (found.size() < kMaxBreaks)
      found.push_back({std::string(kind), path(index, field), explain()});
  }

  std::string path(uint32_t index, std::string_view field) const {
    std::string out = field.empty() ? "" : absl::StrFormat(".%s", field);
    for (int steps = 0; index != 0; index = pairs_[index].reported_from) {
      if (++steps > kMaxDepth) return ".." + out;
      const Pair& pair = pairs_[index];
      const Pair& outer = pairs_[pair.reported_from];
      if (outer.writer->type == Type::kUnion) continue;
      if (outer.reader->type == Type::kArray) out.insert(0, "[]");
      if (outer.reader->type == Type::kMap) out.insert(0, "{}");
      if (outer.reader->type == Type::kRecord) out.insert(0, absl::StrFormat(".%s", pair.field));
      // A union at the top has no name, but its branch has.
      if (outer.reader == pairs_[0].reader && outer.is_choice()) break;
    }
    return absl::StrFormat("%s%s", short_name(pairs_[index].reader->name()), out);
  }

  // The rules.

  void compare(const Node& reader, const Node& writer, const Findings& findings) {
    if (&reader == &writer) return;
    if (writer.type == Type::kUnion) {
      for (const Node* branch : writer.children) findings.needs(reader, *branch, "");
    } else if (reader.type == Type::kUnion) {
      compare_branches(reader, writer, findings);
    } else if (reader.type != writer.type) {
      if (is_promotable(writer.type, reader.type)) return;
      findings.breaks("TYPE_MISMATCH", "", [&] { return explain_mismatch(reader, writer); });
    } else if (reader.named) {
      compare_named(reader, writer, findings);
    } else if (!reader.children.empty()) {
      findings.needs(*reader.children[0], *writer.children[0], "");
    }
  }

  static std::string explain_mismatch(const Node& reader, const Node& writer) {
    return absl::StrFormat("The reader's %s cannot read the writer's %s.", describe(reader),
                           describe(writer));
  }

  // Only branches with a fitting name or type are tried, so a wide union does not cost its square.
  void compare_branches(const Node& reader, const Node& writer, const Findings& findings) {
    const auto [entry, is_new] = branches_.try_emplace(&reader);
    Branches& branches = entry->second;
    for (size_t i = 0; is_new && i < reader.children.size(); ++i) {
      const Node* branch = reader.children[i];
      if (!budget_.take(1 + (branch->named ? branch->named->aliases.size() : 0))) return;
      if (!branch->named) {
        branches.unnamed.push_back(branch);
        continue;
      }
      branches.by_short_name[short_name(branch->name())].push_back(branch);
      for (const std::string& alias : branch->named->aliases) {
        branches.by_alias[alias].push_back(branch);
      }
    }
    const auto try_each = [&](const std::vector<const Node*>& candidates) {
      for (const Node* branch : candidates) {
        if (branch->type == writer.type || is_promotable(writer.type, branch->type)) {
          findings.needs(*branch, writer, "");
        } else if (writer.named && !budget_.take()) {
          return;
        }
      }
    };
    if (!writer.named) return try_each(branches.unnamed);
    try_each(branches.by_short_name[short_name(writer.name())]);
    try_each(branches.by_alias[writer.name()]);
  }

  void compare_named(const Node& reader, const Node& writer, const Findings& findings) {
    const std::vector<std::string>& aliases = reader.named->aliases;
    if (!budget_.take(aliases.size())) return;
    if (short_name(reader.name()) != short_name(writer.name()) &&
        std::ranges::find(aliases, writer.name()) == aliases.end()) {
      findings.breaks("NAME_MISMATCH", "", [&] {
        return absl::StrFormat("The reader's %s has no alias for the writer's name %s.",
                               describe(reader), writer.name());
      });
    }
    if (reader.size != writer.size) {
      findings.breaks("FIXED_SIZE_MISMATCH", "", [&] {
        return absl::StrFormat("The reader's %s has %d bytes, but the writer's has %d.",
                               describe(reader), reader.size, writer.size);
      });
    }
    if (reader.type == Type::kEnum) compare_symbols(reader, writer, findings);
    if (reader.type == Type::kRecord) compare_fields(reader, writer, findings);
  }

  void compare_symbols(const Node& reader, const Node& writer, const Findings& findings) {
    if (reader.has_default_symbol || !budget_.take(writer.member_count())) return;
    std::vector<std::string> missing;
    for (const std::string& symbol : writer.named->members) {
      if (missing.size() > kMaxListedSymbols || reader.find(symbol)) continue;
      missing.push_back(missing.size() < kMaxListedSymbols ? symbol : "and more");
    }
    if (missing.empty()) return;
    findings.breaks("MISSING_ENUM_SYMBOLS", "", [&] {
      return absl::StrFormat("The reader's %s has no default and lacks the writer's %s %s.",
                             describe(reader), missing.size() == 1 ? "symbol" : "symbols",
                             absl::StrJoin(missing, ", "));
    });
  }

  void compare_fields(const Node& reader, const Node& writer, const Findings& findings) {
    const std::vector<FieldAlias>& aliases = reader.named->field_aliases;
    if (!budget_.take(reader.member_count() + aliases.size())) return;
    auto alias = aliases.begin();
    for (uint32_t i = 0; i < reader.member_count(); ++i) {
      const std::string_view name = reader.member(i);
      std::optional<uint32_t> source = writer.find(name);
      std::optional<uint32_t> rival;
      for (; alias != aliases.end() && alias->field == i; ++alias) {
        const std::optional<uint32_t> match = writer.find(alias->name);
        if (match && match != source) (source ? rival : source) = match;
      }
      if (rival) {
        findings.breaks("AMBIGUOUS_FIELD_ALIAS", name, [&] {
          return absl::StrFormat(
              "The reader's field %s matches both the writer's fields %s and %s.", name,
              writer.member(*source), writer.member(*rival));
        });
      } else if (source) {
        findings.needs(*reader.children[i], *writer.children[*source], name);
      } else if (reader.named->defaults[i].empty()) {
        findings.breaks("READER_FIELD_MISSING_DEFAULT_VALUE", name, [&] {
          return absl::StrFormat(
              "The reader's field %s has no default, and the writer has no such field.", name);
        });
      }
    }
  }

  struct Branches {
    std::vector<const Node*> unnamed;
    absl::flat_hash_map<std::string_view, std::vector<const Node*>> by_short_name;
    absl::flat_hash_map<std::string_view, std::vector<const Node*>> by_alias;
  };

  StepBudget budget_{kMaxComparisonSteps};
  std::vector<Pair> pairs_;
  absl::flat_hash_map<std::pair<const Node*, const Node*>, uint32_t> indexes_;
  absl::flat_hash_map<const Node*, Branches> branches_;
  std::vector<uint32_t> newly_failed_;
};

}  // namespace

absl::StatusOr<std::vector<Break>> find_breaks(const Node& reader, const Node& writer) {
  return Comparison().run(reader, writer);
}

}  // namespace barnabas::schema::avro
