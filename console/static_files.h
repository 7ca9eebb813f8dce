// Serves the files of web/.

#pragma once

#include <string>

#include "common/http/request.h"
#include "console/web/assets.h"

namespace barnabas::console {

// With a `directory`, its files take the place of embedded files of the same name. A request never
// reaches any other file.
http::Response serve_static_file(const Asset& asset, const http::Request& request,
                                 const std::string& directory);

}  // namespace barnabas::console
