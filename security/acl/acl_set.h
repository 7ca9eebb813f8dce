// The ACLs of a cluster, indexed for matching.
//
// A match costs one lookup for the name, one for the wildcard and one for each length that a
// prefixed ACL has. Within a pattern, the ACLs are ordered by principal. A copy shares the ACLs
// with its original, so a copy and one change do not cost more in a large set.

#pragma once

#include <absl/functional/function_ref.h>

#include <array>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "common/shared_map.h"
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
  // denies. `deny` and `covered` refer to the wildcard. It visits only the principal's own names.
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
  using Entries = SharedMap<Acl, std::monostate, ByPrincipal>;
  using ByName = SharedMap<std::string, Entries>;
  using Counts = SharedMap<std::pair<std::string, std::string>, size_t>;
  struct Index {
    ByName literal;
    ByName prefixed;
    std::map<size_t, size_t> prefix_lengths;  // length -> number of names in `prefixed`
    Counts allowed_names;                     // principal and name -> number of Allow ACLs
  };
  using Visit = absl::FunctionRef<void(const Entries&)>;

  static void visit_name(const ByName& names, std::string_view name, Visit visit);
  static void visit_prefixes(const Index& index, std::string_view name, Visit visit);
  static void add_matches(const Entries& entries, const Action& action, Match& match);

  std::array<Index, static_cast<size_t>(Resource::kUser) + 1> indexes_;
  // Principal and host -> number of the ACLs that denies_by_name() looks for.
  Counts named_denials_;
  size_t size_ = 0;
};

}  // namespace barnabas::acl
