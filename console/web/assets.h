// The files of this folder and Chart.js. embed.py writes the definition.

#pragma once

#include <span>
#include <string_view>

namespace barnabas::console {

struct Asset {
  std::string_view path;  // "/pages/topics.js"
  std::string_view type;
  std::string_view etag;
  std::string_view bytes;
};

std::span<const Asset> assets();

}  // namespace barnabas::console
