// The ACLs of a cluster, indexed for matching.
//
// A match costs one hash lookup for the name, one for the wildcard and one for each length that a
// prefixed ACL has. Within a pattern, the ACLs are ordered by principal. A copy shares the ACLs of
// each pattern until one side changes them.

#pragma once

#include <absl/container/flat_hash_map.h>
#include <absl/functional/function_ref.h>

#include <array>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "security/acl/acl.h"

namespace barnabas::acl {

struct Action {
  std::string_view principal;
  std::string_view host;
  Operation operation = Operation::kUnknown;
  Resource resource = Resource::kUnknown;
  std::string_view name = {};
};

// The pointers are valid while the set is unchanged.
struct Match {
  const Acl* deny = nullptr;
  const Acl* allow = nullptr;
  bool covered = false;  // some ACL applies to the resource, for any principal and operation
};

class AclSet {
 public:
  // Both return whether the set changed. The ACL must be valid.
  bool insert(const Acl& acl);
  bool erase(const Acl& acl);
  bool contains(const Acl& acl) const;
  size_t size() const { return size_; }

  // Sorted.
  std::vector<const Acl*> select(const Filter& filter = {}) const;

  Match match(const Action& action) const;
  // The same for any name: `allow` is an ACL that allows the action on some resource that no ACL
  // denies. `deny` and `covered` refer to the wildcard.
  Match match_any_name(const Action& action) const;
  // Whether a Deny of All or ClusterAction, on the cluster or on the name "*", names this very
  // principal and applies to the host.
  bool denies_by_name(std::string_view principal, std::string_view host) const;
  bool has_named_denials() const { return !named_denials_.empty(); }

 private:
  struct ByPrincipal {
    using is_transparent = void;
    bool operator()(const Acl& a, const Acl& b) const { return a < b; }  // of one pattern
    bool operator()(const Acl& a, std::string_view b) const { return a.principal < b; }
    bool operator()(std::string_view a, const Acl& b) const { return a < b.principal; }
  };
  using Entries = std::set<Acl, ByPrincipal>;
  using ByName = absl::flat_hash_map<std::string, std::shared_ptr<Entries>>;
  struct Index {
    ByName literal;
    ByName prefixed;
    std::map<size_t, size_t> prefix_lengths;  // length -> number of names in `prefixed`
  };
  using Visit = absl::FunctionRef<void(const Entries&)>;

  static void visit_name(const ByName& names, std::string_view name, Visit visit);
  static void visit_prefixes(const Index& index, std::string_view name, Visit visit);
  static void add_matches(const Entries& entries, const Action& action, Match& match);

  std::array<Index, static_cast<size_t>(Resource::kUser) + 1> indexes_;
  // Principal and host -> number of the ACLs that denies_by_name() looks for.
  std::map<std::pair<std::string, std::string>, size_t> named_denials_;
  size_t size_ = 0;
};

}  // namespace barnabas::acl
