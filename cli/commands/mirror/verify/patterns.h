// Reads what a mirror's --topics, --exclude and --groups are meant to match.

#pragma once

#include <optional>
#include <set>
#include <string>

namespace barnabas::cli::verify {

// Whether the pattern was left out, or matches every name.
bool selects_all(const std::string& pattern);
// The names of a pattern that only lists names, such as "a|b.c". Empty for "^$", which selects
// nothing on purpose. nullopt for other patterns.
std::optional<std::set<std::string>> listed_names(const std::string& pattern);
// A name that is unlikely to exist. It has the prefix of a pattern such as "app-.*", so the ACLs
// that cover the selected names also cover it.
std::string probe_name(const std::string& pattern);
// "a|b" for "a, b", which is a list in MirrorMaker. Empty if the pattern has no such comma.
std::string with_bars_for_commas(const std::string& pattern);
// Whether the names differ only in case, or by one changed, added or swapped character. Names that
// differ in their digits, such as "orders-v1" and "orders-v2", are no misspelling.
bool is_misspelling(const std::string& a, const std::string& b);
// For a message: "'a,b' (is 'a|b' meant?)".
std::string quote_pattern(const std::string& pattern);

}  // namespace barnabas::cli::verify
