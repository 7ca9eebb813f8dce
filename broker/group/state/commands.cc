#include "broker/group/state/commands.h"

#include <type_traits>

namespace barnabas::group {

std::string_view group_of(const Command& command) {
  return std::visit(
      [](const auto& one) -> std::string_view {
        using Kind = std::decay_t<decltype(one)>;
        if constexpr (std::is_same_v<Kind, DeleteGroupsCommand>) {
          return one.groups.empty() ? std::string_view() : std::string_view(one.groups[0]);
        } else if constexpr (requires { one.group; }) {
          return one.group;
        } else {
          return {};
        }
      },
      command);
}

}  // namespace barnabas::group
