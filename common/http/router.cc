#include "common/http/router.h"

#include <absl/strings/str_join.h>
#include <absl/strings/str_split.h>
#include <glog/logging.h>

#include <algorithm>
#include <set>

namespace barnabas::http {

void Router::add(std::string method, std::string_view pattern, Handler handler) {
  CHECK(pattern.starts_with('/')) << "malformed pattern " << pattern;
  std::vector<Segment> segments;
  std::vector<std::string> names;
  const std::vector<std::string> parts = absl::StrSplit(std::string(pattern.substr(1)), '/');
  for (const std::string& part : parts) {
    CHECK(segments.empty() || segments.back().kind != Kind::kRest)
        << "malformed pattern " << pattern;
    if (part.find_first_of("{}") == std::string::npos) {
      segments.push_back({Kind::kLiteral, part});
      continue;
    }
    CHECK(part.starts_with('{') && part.ends_with('}')) << "malformed pattern " << pattern;
    const bool is_rest = part.ends_with("...}");
    std::string name = part.substr(1, part.size() - (is_rest ? 5 : 2));
    CHECK(!name.empty() && std::ranges::count(names, name) == 0) << "malformed pattern " << pattern;
    names.push_back(std::move(name));
    segments.push_back({is_rest ? Kind::kRest : Kind::kParam, ""});
  }

  auto resource = std::ranges::find(resources_, segments, &Resource::pattern);
  if (resource == resources_.end()) {
    const auto next = std::ranges::find_if(resources_, [&](const Resource& other) {
      return std::ranges::lexicographical_compare(segments, other.pattern, {}, &Segment::kind,
                                                  &Segment::kind);
    });
    resource = resources_.emplace(next);
    resource->pattern = std::move(segments);
  }
  CHECK(!resource->by_method.contains(method)) << "duplicate route " << method << " " << pattern;
  resource->by_method.emplace(std::move(method), Route{std::move(names), std::move(handler)});
}

void Router::dispatch(const Request& request, Respond respond) {
  const auto resource = std::ranges::find_if(
      resources_, [&](const Resource& one) { return one.matches(request.segments); });
  if (resource == resources_.end()) return respond(error_page_(request, 404));

  auto& routes = resource->by_method;
  auto route = routes.find(request.method);
  if (route == routes.end() && request.method == "HEAD") route = routes.find("GET");
  if (route == routes.end()) {
    Response response = error_page_(request, 405);
    response.headers.emplace_back("Allow", resource->allowed_methods());
    return respond(std::move(response));
  }
  route->second.handler(request, resource->params(route->second, request.segments),
                        std::move(respond));
}

bool Router::Resource::matches(const std::vector<std::string>& path) const {
  if (path.size() < pattern.size()) return false;
  for (size_t i = 0; i < pattern.size(); ++i) {
    if (pattern[i].kind == Kind::kRest) return true;
    if (pattern[i].kind == Kind::kParam ? path[i].empty() : path[i] != pattern[i].literal) {
      return false;
    }
  }
  return path.size() == pattern.size();
}

PathParams Router::Resource::params(const Route& route,
                                    const std::vector<std::string>& path) const {
  PathParams values;
  auto name = route.param_names.begin();
  for (size_t i = 0; i < pattern.size(); ++i) {
    if (pattern[i].kind == Kind::kParam) values[*name++] = path[i];
    if (pattern[i].kind == Kind::kRest) {
      values[*name++] = absl::StrJoin(path.begin() + static_cast<ptrdiff_t>(i), path.end(), "/");
    }
  }
  return values;
}

std::string Router::Resource::allowed_methods() const {
  std::set<std::string> methods;
  for (const auto& [method, route] : by_method) methods.insert(method);
  if (methods.contains("GET")) methods.insert("HEAD");
  return absl::StrJoin(methods, ", ");
}

}  // namespace barnabas::http
