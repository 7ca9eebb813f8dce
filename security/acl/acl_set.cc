#include "security/acl/acl_set.h"

#include <algorithm>

#include "security/acl/host.h"

namespace barnabas::acl {
namespace {

// An Allow also allows to describe what it allows to use. A Deny implies nothing.
bool covers_operation(const Acl& acl, Operation wanted) {
  const Operation has = acl.operation;
  if (has == wanted || has == Operation::kAll) return true;
  if (acl.effect != Effect::kAllow) return false;
  if (wanted == Operation::kDescribeConfigs) return has == Operation::kAlterConfigs;
  return wanted == Operation::kDescribe && (has == Operation::kRead || has == Operation::kWrite ||
                                            has == Operation::kDelete || has == Operation::kAlter);
}

bool is_named_denial(const Acl& acl) {
  const bool is_broad = acl.resource == Resource::kCluster ||
                        (acl.pattern == Pattern::kLiteral && acl.name == kWildcard);
  return acl.effect == Effect::kDeny && acl.principal != kWildcardPrincipal && is_broad &&
         covers_operation(acl, Operation::kClusterAction);
}

}  // namespace

bool AclSet::contains(const Acl& acl) const {
  const Index& index = indexes_[static_cast<size_t>(acl.resource)];
  const ByName& names = acl.pattern == Pattern::kPrefixed ? index.prefixed : index.literal;
  const Entries* entries = names.get(acl.name);
  return entries != nullptr && entries->contains(acl);
}

bool AclSet::insert(const Acl& acl) {
  if (contains(acl)) return false;
  Index& index = indexes_[static_cast<size_t>(acl.resource)];
  const bool prefixed = acl.pattern == Pattern::kPrefixed;
  Entries& entries = (prefixed ? index.prefixed : index.literal)[acl.name];
  if (prefixed && entries.empty()) ++index.prefix_lengths[acl.name.size()];
  entries.emplace(acl, {});
  if (acl.effect == Effect::kAllow) ++index.allowed_names[{acl.principal, acl.name}];
  if (is_named_denial(acl)) ++named_denials_[{acl.principal, acl.host}];
  ++size_;
  return true;
}

bool AclSet::erase(const Acl& acl) {
  if (!contains(acl)) return false;
  const auto count_down = [](Counts& counts, const Counts::key_type& key) {
    if (--counts[key] == 0) counts.erase(key);
  };
  Index& index = indexes_[static_cast<size_t>(acl.resource)];
  if (acl.effect == Effect::kAllow) count_down(index.allowed_names, {acl.principal, acl.name});
  if (is_named_denial(acl)) count_down(named_denials_, {acl.principal, acl.host});
  const bool prefixed = acl.pattern == Pattern::kPrefixed;
  ByName& names = prefixed ? index.prefixed : index.literal;
  if (names.at(acl.name).size() == 1) {
    const size_t length = acl.name.size();
    if (prefixed && --index.prefix_lengths[length] == 0) index.prefix_lengths.erase(length);
    names.erase(acl.name);
  } else {
    names[acl.name].erase(acl);
  }
  --size_;
  return true;
}

void AclSet::visit_name(const ByName& names, std::string_view name, Visit visit) {
  if (const Entries* entries = names.get(name)) visit(*entries);
}

void AclSet::visit_prefixes(const Index& index, std::string_view name, Visit visit) {
  for (const auto& [length, count] : index.prefix_lengths) {
    if (length > name.size()) return;
    visit_name(index.prefixed, name.substr(0, length), visit);
  }
}

std::vector<const Acl*> AclSet::select(const Filter& filter) const {
  std::vector<const Acl*> out;
  const auto add = [&](const Entries& entries) {
    auto range = std::pair(entries.begin(), entries.end());
    if (filter.principal.has_value()) {
      const std::string_view principal = *filter.principal;
      range = {entries.lower_bound(principal), entries.upper_bound(principal)};
    }
    for (auto at = range.first; at != range.second; ++at) {
      if (filter.matches(at->first)) out.push_back(&at->first);
    }
  };
  for (const Index& index : indexes_) {
    if (!filter.name.has_value()) {
      for (const auto& [name, entries] : index.literal) add(entries);
      for (const auto& [name, entries] : index.prefixed) add(entries);
      continue;
    }
    visit_name(index.literal, *filter.name, add);
    if (filter.pattern != Pattern::kMatch) {
      visit_name(index.prefixed, *filter.name, add);
      continue;
    }
    if (*filter.name != kWildcard) visit_name(index.literal, kWildcard, add);
    visit_prefixes(index, *filter.name, add);
  }
  std::sort(out.begin(), out.end(), [](const Acl* a, const Acl* b) { return *a < *b; });
  return out;
}

void AclSet::add_matches(const Entries& entries, const Action& action, Match& match) {
  match.covered = true;
  for (const std::string_view principal : {action.principal, kWildcardPrincipal}) {
    for (auto at = entries.lower_bound(principal);
         at != entries.end() && at->first.principal == principal; ++at) {
      const Acl& acl = at->first;
      const Acl*& first = acl.effect == Effect::kDeny ? match.deny : match.allow;
      if (first == nullptr && covers_operation(acl, action.operation) &&
          host_matches(acl.host, action.host)) {
        first = &acl;
      }
    }
  }
}

Match AclSet::match(const Action& action) const {
  Match out;
  const auto add = [&](const Entries& entries) { add_matches(entries, action, out); };
  const Index& index = indexes_[static_cast<size_t>(action.resource)];
  visit_name(index.literal, action.name, add);
  visit_prefixes(index, action.name, add);
  visit_name(index.literal, kWildcard, add);
  return out;
}

bool AclSet::denies_by_name(std::string_view principal, std::string_view host) const {
  for (auto at = named_denials_.lower_bound({std::string(principal), ""});
       at != named_denials_.end() && at->first.first == principal; ++at) {
    if (host_matches(at->first.second, host)) return true;
  }
  return false;
}

Match AclSet::match_any_name(const Action& action) const {
  Match out;
  const Index& index = indexes_[static_cast<size_t>(action.resource)];
  visit_name(index.literal, kWildcard,
             [&](const Entries& entries) { add_matches(entries, action, out); });
  for (const std::string_view principal : {action.principal, kWildcardPrincipal}) {
    for (auto at = index.allowed_names.lower_bound({std::string(principal), ""});
         at != index.allowed_names.end() && at->first.first == principal; ++at) {
      const std::string& name = at->first.second;
      for (const ByName* names : {&index.literal, &index.prefixed}) {
        if (out.allow != nullptr || out.deny != nullptr) return out;
        Match own;
        const auto add = [&](const Entries& entries) { add_matches(entries, action, own); };
        visit_name(*names, name, add);
        if (own.allow == nullptr) continue;
        // Only a Deny on a prefix of an allowed prefix covers all names that begin with it.
        visit_prefixes(index, name, add);
        if (own.deny == nullptr) out.allow = own.allow;
      }
    }
  }
  return out;
}

}  // namespace barnabas::acl
