#include "common/http/request_parser.h"

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>

#include <boost/asio/buffer.hpp>
#include <boost/beast/http/empty_body.hpp>
#include <boost/beast/http/parser.hpp>

namespace barnabas::http {
namespace {

namespace beast_http = boost::beast::http;

bool has_bare_line_feed(std::string_view bytes, size_t from) {
  for (size_t at = from; at < bytes.size(); ++at) {
    if (bytes[at] == '\n' && (at == 0 || bytes[at - 1] != '\r')) return true;
  }
  return false;
}

}  // namespace

struct RequestParser::HeaderParser {
  beast_http::request_parser<beast_http::empty_body> beast;
  size_t parsed = 0;   // bytes of the input that Beast has consumed
  size_t scanned = 0;  // bytes of the input that have no bare LF
};

RequestParser::RequestParser(const Options& options)
    : options_(options), header_(std::make_unique<HeaderParser>()) {
  header_->beast.header_limit(static_cast<uint32_t>(options_.max_header_bytes));
  header_->beast.body_limit(UINT64_MAX);  // check_header() applies the limit
}

RequestParser::~RequestParser() = default;

RequestParser::Result RequestParser::parse(std::string& input) {
  if (header_ != nullptr) {
    if (const Result result = parse_header(input); result != Result::kComplete) return result;
  }
  if (!input.empty()) expects_continue_ = false;  // the client did not wait
  std::string_view rest = input;
  const Result result = parse_body(rest);
  input.erase(0, input.size() - rest.size());
  return result;
}

RequestParser::Result RequestParser::parse_header(std::string& input) {
  // Beast's own limit does not count the fields that it consumed in earlier calls. So the header
  // stays in `input` until it is complete, and Beast sees only the bytes within the limit.
  const auto allowed = std::string_view(input).substr(0, options_.max_header_bytes);
  const std::string_view fresh = allowed.substr(header_->parsed);
  boost::system::error_code error;
  header_->parsed += header_->beast.put(boost::asio::buffer(fresh.data(), fresh.size()), error);
  if (error == beast_http::error::need_more) {
    // Beast may be waiting for CRLF CRLF, which a client that ends lines with LF never sends.
    if (has_bare_line_feed(allowed, std::exchange(header_->scanned, allowed.size()))) {
      error = beast_http::error::bad_line_ending;
    } else if (allowed.size() == options_.max_header_bytes) {
      error = beast_http::error::header_limit;
    } else {
      return Result::kIncomplete;
    }
  }
  if (error == beast_http::error::header_limit) {
    return refuse(431,
                  absl::StrCat("the header is longer than ", options_.max_header_bytes, " bytes"));
  }
  if (error) return refuse(400, absl::StrCat("malformed HTTP request: ", error.message()));

  input.erase(0, header_->parsed);
  copy_header();
  const Result result = check_header();
  header_.reset();
  return result;
}

void RequestParser::copy_header() {
  const auto& message = header_->beast.get();
  request_ = parse_target(message.target());
  request_.method = std::string(message.method_string());
  request_.is_post = request_.method == "POST";
  for (const auto& field : message) {
    std::string& value = request_.headers[absl::AsciiStrToLower(std::string(field.name_string()))];
    if (!value.empty()) value += ", ";
    value += std::string_view(field.value());
  }
  request_.caller.authorization = std::string(message[beast_http::field::authorization]);
  keep_alive_ = message.keep_alive();
  content_length_ = header_->beast.content_length().value_or(0);
  // An HTTP/1.0 client would take the interim response for the final one.
  expects_continue_ =
      message.version() >= 11 && absl::EqualsIgnoreCase(request_.header("expect"), "100-continue");
}

RequestParser::Result RequestParser::check_header() {
  const bool chunked = header_->beast.chunked();
  // Beast refuses lengths that differ, and a length beside "chunked". It accepts equal lengths, and
  // takes a request with any other coding to have no body.
  if (absl::StrContains(request_.header("content-length"), ',')) {
    return refuse(400, "Content-Length is repeated");
  }
  if (!chunked && request_.headers.contains("transfer-encoding")) {
    return refuse(400, "Transfer-Encoding does not end with chunked");
  }

  const bool takes_bodies = options_.max_body_bytes > 0;
  const bool may_have_body = takes_bodies && (options_.all_methods || request_.is_post);
  if (!may_have_body && (chunked || content_length_ > 0)) {
    return refuse(413, "this port does not accept a request body");
  }
  if (chunked && !options_.chunked_bodies) return refuse(411, "a body needs a Content-Length");
  if (content_length_ > options_.max_body_bytes) return refuse_long_body();
  if (!options_.all_methods && !may_have_body && request_.method != "GET" &&
      request_.method != "HEAD") {
    refuse(405, takes_bodies ? "only GET, HEAD and POST are supported"
                             : "only GET and HEAD are supported");
    refusal_.headers.emplace_back("Allow", takes_bodies ? "GET, HEAD, POST" : "GET, HEAD");
    return Result::kRefused;
  }
  if (!chunked) return Result::kComplete;

  const auto& message = header_->beast.get();
  if (message.version() < 11) return refuse(400, "HTTP/1.0 has no Transfer-Encoding");
  if (message.count(beast_http::field::transfer_encoding) > 1 ||
      !absl::EqualsIgnoreCase(request_.header("transfer-encoding"), "chunked")) {
    return refuse(501, "the only supported Transfer-Encoding is chunked");
  }
  chunks_.emplace(options_.max_body_bytes, options_.max_header_bytes);
  return Result::kComplete;
}

RequestParser::Result RequestParser::parse_body(std::string_view& input) {
  if (!chunks_.has_value()) {
    const std::string_view data = input.substr(0, content_length_ - request_.body.size());
    request_.body += data;
    input.remove_prefix(data.size());
    return request_.body.size() == content_length_ ? Result::kComplete : Result::kIncomplete;
  }
  switch (chunks_->decode(input, request_.body)) {
    case ChunkedDecoder::Result::kIncomplete:
      return Result::kIncomplete;
    case ChunkedDecoder::Result::kComplete:
      return Result::kComplete;
    case ChunkedDecoder::Result::kBodyTooLong:
      return refuse_long_body();
    case ChunkedDecoder::Result::kMetadataTooLong:
      return refuse(431, absl::StrCat("the chunk extensions and trailers are longer than ",
                                      options_.max_header_bytes, " bytes"));
    case ChunkedDecoder::Result::kMalformed:
      break;
  }
  return refuse(400, "the chunked body is malformed");
}

RequestParser::Result RequestParser::refuse(int status, std::string why) {
  refusal_ = {.status = status, .body = std::move(why) + "\n"};
  return Result::kRefused;
}

RequestParser::Result RequestParser::refuse_long_body() {
  return refuse(413, absl::StrCat("the body is longer than ", options_.max_body_bytes, " bytes"));
}

}  // namespace barnabas::http
