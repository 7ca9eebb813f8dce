// Compares what each principal may do in the two clusters, however the ACLs spell it.

#include <absl/strings/str_cat.h>

#include <algorithm>

#include "cli/commands/mirror/verify/compare.h"
#include "security/acl/acl_set.h"
#include "security/acl/authorizer.h"

namespace barnabas::cli::verify {
namespace {

constexpr Rule kAclsNotEnforced{
    "acls_not_enforced", Level::kUnsafe,
    "the source restricts access with ACLs, and this cluster enforces none",
    "a broker here has no authorizer.class.name, so every client may read and write the topics",
    "set authorizer.class.name on every broker; see docs/guide/acls.md"};
constexpr Rule kOpenToAll{
    "topics_exposed", Level::kUnsafe, "every user may read these topics here, unlike in the source",
    "an ACL for User:*, or allow.everyone.if.no.acl.found, allows it",
    "barnabas acl test USER --op read --topic TOPIC names the rule; narrow it, or add a Deny"};
constexpr Rule kAuthorizerMissing{
    "authorizer_missing", Level::kDifferent, "this cluster enforces no ACLs, and the source may",
    "the source lists no ACL for these topics, which can mean that only super users have access",
    "set authorizer.class.name on every broker; see docs/guide/acls.md"};
constexpr Rule kAccessAdded{"access_added", Level::kDifferent,
                            "this cluster allows access that no ACL of the source allows",
                            "it was granted only here, or revoked in the source. A mirror deletes "
                            "only ACLs that it created",
                            "barnabas acl remove, unless the access is meant"};
constexpr Rule kAccessMissing{
    "access_missing", Level::kDifferent, "this cluster denies access that the source allows",
    "ACLs are copied only with --acls, and a Deny here overrides them",
    "barnabas acl add, or barnabas mirror set NAME --acls true. The mirror's own user needs none"};
constexpr Rule kAclsBehind{"acls_behind", Level::kBehind, "these ACL changes are not copied yet",
                           "the mirror copies ACLs every few seconds",
                           "if it lasts, barnabas mirror status NAME names the cause"};
constexpr Rule kNoAclsToCopy{"no_acls_to_copy", Level::kDifferent,
                             "--acls is set, and the source has no ACLs to copy",
                             "the source has no authorizer",
                             "create the ACLs with barnabas acl add; barnabas mirror set NAME "
                             "--acls false"};
constexpr Rule kOnlyHereEnforced{
    "acls_only_here", Level::kNote, "this cluster enforces ACLs, and the source does not",
    "the source has no authorizer", "grant the applications' access with barnabas acl add"};
constexpr Rule kSourceDeniesAcls{
    "source_denies_acls", Level::kUnknown,
    "the source denies Describe on the cluster, so its ACLs are unknown",
    "the user of --source-config lacks that ACL, which --acls needs",
    "grant Describe on the cluster in the source"};
constexpr Rule kAclsUnknown{"acls_unknown", Level::kUnknown, "ACLs could not be compared",
                            "a cluster does not serve DescribeAcls, or the request has failed",
                            "compare the ACLs of the topics and groups yourself"};
constexpr Rule kSourceDefaultUnknown{
    "source_default_unknown", Level::kUnknown,
    "this cluster allows every user this access, and the source may deny it",
    "no ACL of the source covers the resource, and its allow.everyone.if.no.acl.found is not known",
    "check that setting in the source. If it is false, add an ACL for the resource here"};
constexpr Rule kDefaultUnknown{
    "default_unknown", Level::kUnknown,
    "no ACL covers these resources here, and allow.everyone.if.no.acl.found is not known",
    "the brokers did not show their settings",
    "run it as a user with DescribeConfigs on the cluster"};

using acl::Operation;
using acl::Resource;

void insert_valid(acl::AclSet& set, const acl::Acl& one) {
  if (acl::problem_of(one).empty()) set.insert(one);
}

class AccessComparison {
 public:
  AccessComparison(const Facts& facts, Report& report)
      : facts_(facts),
        config_(facts.here.acls.config.value_or(AuthorizerConfig())),
        report_(report) {
    config_.allow_everyone_if_no_acl_found = facts.here.acls.allows_uncovered.value_or(false);
    for (const acl::Acl& one : facts.source.acls.acls) insert_valid(source_, one);
    for (const acl::Acl& one : facts.here.acls.acls) insert_valid(here_, one);
    after_copy_ = here_;
    const metadata::MirrorLink& link = facts.mirror.link;
    if (!link.acls || link.state != metadata::MirrorLink::State::kRunning) return;
    const metadata::MirrorSelection selection(link);
    const std::set<std::string> mirrored(facts.topics.begin(), facts.topics.end());
    for (const acl::Acl& one : facts.source.acls.acls) {
      if (one.resource == Resource::kTopic && one.pattern == acl::Pattern::kLiteral &&
          !facts.is_moving(one.name)) {
        continue;
      }
      if (const auto copy = selection.copy_of(one, mirrored)) insert_valid(after_copy_, *copy);
    }
  }

  bool source_restricts_a_topic() const {
    if (!facts_.source.acls.allows_uncovered.value_or(true)) return true;
    return std::ranges::any_of(facts_.topics, [&](const std::string& topic) {
      return source_.match({"", "", Operation::kRead, Resource::kTopic, topic}).covered;
    });
  }

  void run() {
    for (const std::string& topic : facts_.topics) {
      compare_resource(Resource::kTopic, topic, facts_.name_here(topic),
                       {Operation::kRead, Operation::kWrite, Operation::kDelete, Operation::kAlter,
                        Operation::kAlterConfigs});
    }
    const metadata::MirrorSelection selection(facts_.mirror.link);
    for (const auto& [name, group] : facts_.groups) {
      if (!group.has_offsets || !selection.has_group(name)) continue;
      compare_resource(Resource::kGroup, name, name, {Operation::kRead});
    }
    // Nothing ties a transactional id to a topic, so only --acls says that these should move.
    if (!facts_.mirror.link.acls) return;
    std::set<std::string> ids;
    for (const acl::Acl* one : source_.select({.resource = Resource::kTransactionalId})) {
      ids.insert(one->name);
    }
    for (const std::string& id : ids) {
      compare_resource(Resource::kTransactionalId, id, id, {Operation::kWrite});
    }
  }

 private:
  void compare_resource(Resource resource, const std::string& there, const std::string& here,
                        std::initializer_list<Operation> operations) {
    // The wildcards stand for each principal and host that no ACL names.
    std::set<std::pair<std::string_view, std::string_view>> callers = {
        {acl::kWildcardPrincipal, acl::kWildcard}};
    for (const auto& [set, name] : {std::pair(&source_, &there), std::pair(&here_, &here)}) {
      for (const acl::Acl* one : set->select({resource, *name, acl::Pattern::kMatch})) {
        callers.emplace(one->principal, one->host);
      }
    }
    for (const auto& [principal, host] : callers) {
      for (const Operation operation : operations) {
        compare_action({principal, host, operation, resource, there},
                       {principal, host, operation, resource, here});
      }
    }
  }

  void compare_action(const acl::Action& there, const acl::Action& here) {
    const acl::Match source = source_.match(there);
    const std::optional<bool>& by_default = facts_.source.acls.allows_uncovered;
    const bool is_known = source.covered || by_default.has_value();
    const bool was_allowed = source.covered ? source.allow != nullptr && source.deny == nullptr
                                            : by_default.value_or(false);
    const acl::Verdict now = acl::decide(config_, &here_, here);
    const acl::Verdict later = acl::decide(config_, &after_copy_, here);
    if (!facts_.here.acls.allows_uncovered.has_value() && !after_copy_.match(here).covered) {
      if (here.principal != acl::kWildcardPrincipal || here.operation != Operation::kRead) return;
      return report_.add(kDefaultUnknown, absl::StrCat(std::string(name_of(here.resource)), " ",
                                                       std::string(here.name)));
    }
    if (now.allowed == was_allowed || now.reason == acl::Reason::kSuperUser) return;
    const std::string subject =
        absl::StrCat(std::string(here.principal), " ", std::string(name_of(here.operation)), " on ",
                     std::string(name_of(here.resource)), " ", std::string(here.name),
                     here.host == acl::kWildcard ? "" : " from " + std::string(here.host));
    if (later.allowed == was_allowed) {
      if (facts_.mirror.purpose != Purpose::kCreate) report_.add(kAclsBehind, subject);
      return;
    }
    if (was_allowed) return report_.add(kAccessMissing, subject);
    // A grant to a named principal is deliberate, and users may have other names here.
    const bool is_for_all = later.acl == nullptr || later.acl->principal == acl::kWildcardPrincipal;
    if (is_for_all && !is_known) return report_.add(kSourceDefaultUnknown, subject);
    const bool exposes =
        is_for_all && here.resource == Resource::kTopic && here.operation == Operation::kRead;
    report_.add(exposes ? kOpenToAll : kAccessAdded, subject);
  }

  const Facts& facts_;
  AuthorizerConfig config_;
  Report& report_;
  acl::AclSet source_, here_;
  acl::AclSet after_copy_;  // this cluster's, once the mirror has copied the source's
};

}  // namespace

void compare_acls(const Facts& facts, Report& report) {
  const AclFacts &source = facts.source.acls, &here = facts.here.acls;
  if (source.sight == Sight::kDenied) report.add(kSourceDeniesAcls);
  if (!source.is_enforced) {
    if (facts.mirror.link.acls) return report.add(kNoAclsToCopy);
    if (here.sight == Sight::kSeen && here.is_enforced) report.add(kOnlyHereEnforced);
    return;
  }
  if (source.sight == Sight::kFailed) return report.add(kAclsUnknown, "the source listed none");
  if (here.sight != Sight::kSeen) return report.add(kAclsUnknown, "this cluster listed none");
  AccessComparison comparison(facts, report);
  if (here.is_enforced) {
    if (source.sight == Sight::kSeen) comparison.run();
  } else if (source.sight == Sight::kDenied || comparison.source_restricts_a_topic()) {
    report.add(kAclsNotEnforced);
  } else if (!source.acls.empty() || !facts.mirror.link.source_config.empty()) {
    // Redpanda lists an empty set even if it enforces nothing.
    report.add(kAuthorizerMissing);
  }
}

}  // namespace barnabas::cli::verify
