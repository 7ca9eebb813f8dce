#include "broker/server/block_arena.h"

#include <absl/strings/str_cat.h>

#include <cstddef>
#include <cstdint>
#include <optional>

#include "common/process/jemalloc.h"

namespace barnabas::broker {
namespace {

std::optional<unsigned> create_arena() {
  unsigned arena = 0;
  size_t size = sizeof arena;
  if (mallctl == nullptr || mallctl("arenas.create", &arena, &size, nullptr, 0) != 0) {
    return std::nullopt;
  }
  size_t never = SIZE_MAX;
  mallctl(absl::StrCat("arena.", arena, ".oversize_threshold").c_str(), nullptr, nullptr, &never,
          sizeof never);
  return arena;
}

}  // namespace

void use_block_arena() {
  static const std::optional<unsigned> shared = create_arena();
  if (!shared.has_value()) return;
  unsigned arena = *shared;
  mallctl("thread.arena", nullptr, nullptr, &arena, sizeof arena);
}

}  // namespace barnabas::broker
