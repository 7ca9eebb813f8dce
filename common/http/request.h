// An HTTP request and its response.

#pragma once

#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/caller.h"

namespace barnabas::http {

struct Request {
  std::string path;  // decoded, so "%2F" looks like a separator: route by `segments`
  std::map<std::string, std::string> query;  // the last value of each parameter
  Caller caller = {};
  std::string method = "GET";  // as sent: methods are case-sensitive
  bool is_post = false;
  // The path, split at each "/" and then decoded: "/a%2Fb/" is {"a/b", ""}. Empty if the target
  // does not start with "/".
  std::vector<std::string> segments = {};
  // By name in lower case. The values of a repeated header are joined with ", ".
  std::map<std::string, std::string> headers = {};
  std::string body = {};
  std::vector<std::pair<std::string, std::string>> parameters = {};  // all of the query, in order

  // Empty if it is absent.
  std::string header(const std::string& name) const;
};

struct Response {
  int status = 200;
  std::string content_type = "text/plain; charset=utf-8";
  std::string body;
  // Sent as they are, so they must not contain a line break.
  std::vector<std::pair<std::string, std::string>> headers = {};
};

// The parts of a request target ("/metrics/full?topic=board"). Invalid percent escapes are kept as
// sent; a fragment is cut off.
Request parse_target(std::string_view target);

// "Service Unavailable"; "" for a status that is never sent.
std::string_view reason_of(int status);

}  // namespace barnabas::http
