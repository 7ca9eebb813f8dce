// The bytes that a client sends on an HTTP connection.

#include <glog/logging.h>

#include <optional>
#include <tuple>

#include "common/http/request_parser.h"
#include "tests/fuzz/fuzzer.h"

namespace barnabas::fuzz {
namespace {

Seeds http_seeds() {
  return {"GET /metrics/full?topic=a%20b HTTP/1.1\r\nAuthorization: Basic YTpi\r\n\r\n",
          "HEAD / HTTP/1.0\r\nConnection: keep-alive\r\n\r\nDELETE /a%2Fb/ HTTP/1.1\r\n\r\n",
          "POST /api/topics HTTP/1.1\r\nExpect: 100-continue\r\nContent-Length: 2\r\n\r\n{}",
          "PUT /config HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n"
          "1;a=\"b\"\r\n{\r\n0a\r\n\"a\":\"bcd\"}\r\n0\r\nA: b\r\n\r\n"};
}

// The method, path and body of each request that is accepted.
auto parse_http(std::string_view bytes, size_t piece_size) {
  const http::Options options{
      .max_header_bytes = 256, .max_body_bytes = 256, .all_methods = true, .chunked_bodies = true};
  std::vector<std::tuple<std::string, std::vector<std::string>, std::string>> accepted;
  std::optional<http::RequestParser> parser(std::in_place, options);
  std::string buffered;
  for (size_t at = 0; at < bytes.size(); at += piece_size) {
    buffered += bytes.substr(at, piece_size);
    while (!buffered.empty()) {
      const auto result = parser->parse(buffered);
      if (result == http::RequestParser::Result::kRefused) return accepted;
      if (result == http::RequestParser::Result::kIncomplete) break;
      const http::Request request = parser->take_request();
      CHECK_LE(request.body.size(), options.max_body_bytes);
      CHECK(!request.headers.contains("content-length") ||
            !request.headers.contains("transfer-encoding"));
      accepted.emplace_back(request.method, request.segments, request.body);
      parser.emplace(options);
    }
    CHECK_LT(buffered.size(), options.max_header_bytes);
  }
  return accepted;
}

bool run_http(std::string_view input) {
  const auto accepted = parse_http(input, input.size());
  CHECK(accepted == parse_http(input, 1 + input.size() % 7));
  return !accepted.empty();
}

}  // namespace

const Fuzzer kHttp{"http", http_seeds, run_http};

}  // namespace barnabas::fuzz
