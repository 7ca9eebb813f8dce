#include "console/static_files.h"

#include <algorithm>
#include <fstream>
#include <iterator>

#include "console/web/assets.h"

namespace barnabas::console {

http::Response serve_static_file(const http::Request& request, const std::string& directory) {
  const std::string path = request.path == "/" ? "/index.html" : request.path;
  const std::span<const Asset> all = assets();
  const auto asset = std::ranges::find(all, std::string_view(path), &Asset::path);
  if (asset == all.end()) return {.status = 404, .body = "The console has no such page.\n"};
  http::Response response{200, std::string(asset->type), "", {{"Cache-Control", "no-cache"}}};
  if (!directory.empty()) {
    if (std::ifstream file(directory + path, std::ios::binary); file) {
      response.body.assign(std::istreambuf_iterator<char>(file), {});
      return response;
    }
  }
  response.body = asset->bytes;
  response.headers.emplace_back("ETag", asset->etag);
  if (request.header("if-none-match") == asset->etag) response.status = 304;
  return response;
}

}  // namespace barnabas::console
