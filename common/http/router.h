// Chooses the handler of a request by its path, and then by its method.
//
//   router.add("GET", "/subjects/{subject}/versions", handler);
//
// A pattern's segment is a literal, `{name}` for one segment that is not empty, or, at the end,
// `{name...}` for the rest of the path. Segments are compared after percent-decoding, so
// "/subjects/a%2Fb/versions" has the subject "a/b". A trailing slash is an empty last segment.
//
// If several patterns match, the leftmost difference decides: a literal wins over `{name}`, and
// that over `{name...}`. Only the winner's methods count, as in JAX-RS: beside GET /v/latest and
// DELETE /v/{id}, DELETE /v/latest gets 405. A GET route also serves HEAD, unless HEAD has its own.

#pragma once

#include <absl/functional/any_invocable.h>

#include <list>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/http/request.h"
#include "common/http/server.h"

namespace barnabas::http {

// Decoded, by their names in the pattern. A value may hold any bytes, also "/" and "..".
using PathParams = std::map<std::string, std::string>;

class Router {
 public:
  using Handler = absl::AnyInvocable<void(const Request&, const PathParams&, Respond)>;
  // Makes the response for `status`, 404 or 405, in the API's own format. The router adds Allow.
  using ErrorPage = absl::AnyInvocable<Response(const Request&, int status)>;

  explicit Router(ErrorPage error_page) : error_page_(std::move(error_page)) {}

  // Call it before the server starts. Aborts on a malformed pattern or a duplicate route.
  void add(std::string method, std::string_view pattern, Handler handler);
  void dispatch(const Request& request, Respond respond);

 private:
  enum class Kind { kLiteral, kParam, kRest };  // in order of precedence
  struct Segment {
    Kind kind;
    std::string literal;
    bool operator==(const Segment&) const = default;
  };
  struct Route {
    std::vector<std::string> param_names;
    Handler handler;
  };
  // The routes whose patterns differ at most in the names of their parameters.
  struct Resource {
    std::vector<Segment> pattern;
    std::map<std::string, Route> by_method;

    bool matches(const std::vector<std::string>& path) const;
    PathParams params(const Route& route, const std::vector<std::string>& path) const;
    std::string allowed_methods() const;
  };

  ErrorPage error_page_;
  std::list<Resource> resources_;  // in order of precedence
};

}  // namespace barnabas::http
