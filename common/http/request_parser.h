// Parses one HTTP/1.1 request from bytes as they arrive, within the size limits of Options. It has
// no socket and no clock. Beast parses the request line and the header fields.
//
// A request is refused if a proxy in front of the server could see its end elsewhere:
// Content-Length with Transfer-Encoding, a repeated length, an unknown coding, or a bare LF.

#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "common/http/chunked_decoder.h"
#include "common/http/request.h"
#include "common/http/server.h"

namespace barnabas::http {

class RequestParser {
 public:
  enum class Result { kIncomplete, kComplete, kRefused };

  // `options` must outlive the parser.
  explicit RequestParser(const Options& options);
  ~RequestParser();

  // Removes the bytes that it has parsed from `input`, and leaves those of the next request. After
  // kIncomplete, append to `input` and call it again.
  Result parse(std::string& input);

  // After kIncomplete: true, once, if the client waits for 100 Continue before it sends the body.
  bool take_continue() { return std::exchange(expects_continue_, false); }
  size_t body_bytes() const { return request_.body.size(); }
  // After kComplete. Of the request's caller, only `authorization` is set.
  Request take_request() { return std::move(request_); }
  bool keep_alive() const { return keep_alive_; }
  // After kRefused. The connection must close, because the next request's start is unknown.
  const Response& refusal() const { return refusal_; }

 private:
  struct HeaderParser;  // hides Beast, which is slow to compile

  Result parse_header(std::string& input);
  void copy_header();
  Result check_header();
  Result parse_body(std::string_view& input);
  Result refuse(int status, std::string why);
  Result refuse_long_body();

  const Options& options_;
  std::unique_ptr<HeaderParser> header_;  // nullptr once the header is complete
  std::optional<ChunkedDecoder> chunks_;
  uint64_t content_length_ = 0;
  bool expects_continue_ = false;
  bool keep_alive_ = false;
  Request request_;
  Response refusal_;
};

}  // namespace barnabas::http
