// Mirrors in the image, and the rules for what they copy. mirror_state.h has a partition's state.
#pragma once

#include <absl/status/statusor.h>
#include <absl/types/span.h>

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "common/transport.h"
#include "metadata/image.h"
#include "metadata/values/mirror_link.h"
#include "security/acl/acl.h"

namespace re2 {
class RE2;
}

namespace barnabas::metadata {

inline constexpr size_t kMaxMirrors = 32;
inline constexpr size_t kMaxMirrorNameBytes = 64;
inline constexpr size_t kMaxMirrorTextBytes = 4096;  // of its address, its path or a pattern
inline constexpr size_t kMaxMirroredAcls = 10'000;

const char* name_of(MirrorLink::State state);
ConfigMap values_of(const MirrorLink& link);
// The inverse of values_of(). If a value is missing or unreadable, its field has the default, and a
// running mirror is paused.
MirrorLink parse_mirror(const std::string& name, const ConfigMap& values);
std::optional<MirrorLink> find_mirror(const Image& image, std::string_view name);
// The topics that it copies or has promoted, by name.
std::vector<const TopicImage*> topics_of(const Image& image, const MirrorLink& link);
// Changes whenever a group's coordinator does.
int64_t coordinator_epochs(const Image& image);

// An error names the setting that is wrong.
absl::Status check_mirror(const MirrorLink& link);
absl::StatusOr<std::vector<Endpoint>> parse_bootstrap(std::string_view text);

// Whether it is an ACL of topics that applies to one of these.
bool covers_a_topic(const acl::Acl& acl, const std::set<std::string>& topics);

// The parts of the source that a mirror copies. Names are the source's.
class MirrorSelection {
 public:
  explicit MirrorSelection(const MirrorLink& link);  // it has passed check_mirror()

  bool has_topic(std::string_view name) const;
  bool has_group(std::string_view name) const;
  // The ACL as it applies in this cluster; nullopt if it is not copied. `mirrored`: the topics.
  std::optional<acl::Acl> copy_of(acl::Acl acl, const std::set<std::string>& mirrored) const;

 private:
  std::string prefix_;
  std::shared_ptr<const re2::RE2> topics_, exclude_, groups_;  // null: the pattern is empty
};

// S61: the topic settings that a mirror copies.
absl::Span<const std::string_view> mirrored_keys();
bool is_mirrored_key(std::string_view key);

// The keys of a mirror's kMirrorAcls resource are the ACLs that it has created or adopted.
std::string owned_acl_key(const acl::Acl& acl);
// Skips unreadable keys, so the mirror never deletes those ACLs.
std::set<acl::Acl> parse_owned_acls(const std::string& mirror, const ConfigMap& values);

}  // namespace barnabas::metadata
