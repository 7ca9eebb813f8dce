#include "console/static_files.h"

#include <fstream>
#include <iterator>

namespace barnabas::console {

http::Response serve_static_file(const Asset& asset, const http::Request& request,
                                 const std::string& directory) {
  http::Response response{200, std::string(asset.type), "", {{"Cache-Control", "no-cache"}}};
  if (!directory.empty()) {
    if (std::ifstream file(directory + std::string(asset.path), std::ios::binary); file) {
      response.body.assign(std::istreambuf_iterator<char>(file), {});
      return response;
    }
  }
  response.body = asset.bytes;
  response.headers.emplace_back("ETag", asset.etag);
  if (request.header("if-none-match") == asset.etag) response.status = 304;
  return response;
}

}  // namespace barnabas::console
