#include "common/http/request_parser.h"

#include <absl/strings/str_cat.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <vector>

#include "common/random.h"

namespace barnabas::http {
namespace {

constexpr char kChunkedPut[] = "PUT / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n";

Options small_limits() {
  return {
      .max_header_bytes = 512, .max_body_bytes = 64, .all_methods = true, .chunked_bodies = true};
}

struct ParsedStream {
  std::vector<Request> requests;
  int refusal = 0;
  size_t most_buffered = 0;
};

// Parses `bytes` as a connection does, in pieces of 1 to `max_piece` bytes.
ParsedStream parse_stream(std::string_view bytes, size_t max_piece, Random& random) {
  const Options options = small_limits();
  std::optional<RequestParser> parser(std::in_place, options);
  ParsedStream stream;
  std::string input;
  while (!bytes.empty()) {
    const std::string_view piece = bytes.substr(0, 1 + random.below(max_piece));
    bytes.remove_prefix(piece.size());
    input += piece;
    while (!input.empty()) {
      const RequestParser::Result result = parser->parse(input);
      if (result == RequestParser::Result::kIncomplete) break;
      if (result == RequestParser::Result::kRefused) {
        stream.refusal = parser->refusal().status;
        return stream;
      }
      stream.requests.push_back(parser->take_request());
      parser.emplace(options);
    }
    stream.most_buffered = std::max(stream.most_buffered, input.size());
  }
  return stream;
}

// However the bytes are split. Status 0 means that one request is accepted.
void expect_status(const std::string& bytes, int status) {
  const auto random = seeded_random(1);
  for (const size_t max_piece : {1, 2, 3, 7, 50, 1 << 20}) {
    const ParsedStream stream = parse_stream(bytes, max_piece, *random);
    EXPECT_EQ(stream.refusal, status) << bytes << " in pieces of " << max_piece;
    EXPECT_EQ(stream.requests.size(), status == 0 ? 1u : 0u) << bytes;
    EXPECT_LT(stream.most_buffered, small_limits().max_header_bytes);
  }
}

// Rich in the bytes that delimit something.
std::string awkward_bytes(Random& random, size_t max_size) {
  constexpr std::string_view kDelimiters = "\r\n/%?#+;:0 ";
  std::string bytes(random.below(max_size + 1), '\0');
  for (char& c : bytes) {
    c = random.chance(60) ? kDelimiters[random.below(kDelimiters.size())]
                          : static_cast<char>(random.next());
  }
  return bytes;
}

Request random_request(Random& random) {
  constexpr const char* kMethods[] = {"GET", "HEAD", "POST", "PUT", "DELETE", "PATCH", "OTHER"};
  Request request;
  request.method = kMethods[random.below(std::size(kMethods))];
  request.segments.resize(1 + random.below(4));
  for (std::string& segment : request.segments) segment = awkward_bytes(random, 6);
  request.body = awkward_bytes(random, small_limits().max_body_bytes);
  return request;
}

std::string encode_request(const Request& request, Random& random) {
  std::string out = request.method + " ";
  for (const std::string& segment : request.segments) {
    out += '/';
    for (const char c : segment) {
      absl::StrAppend(&out, "%", absl::Hex(static_cast<uint8_t>(c), absl::kZeroPad2));
    }
  }
  out += " HTTP/1.1\r\nHost: x\r\n";
  if (random.chance(40)) {
    return absl::StrCat(out, "Content-Length: ", request.body.size(), "\r\n\r\n", request.body);
  }
  out += "Transfer-Encoding: Chunked\r\n\r\n";
  for (size_t at = 0; at < request.body.size();) {
    const std::string chunk = request.body.substr(at, 1 + random.below(30));
    absl::StrAppend(&out, random.chance(20) ? "00" : "", absl::Hex(chunk.size()),
                    random.chance(20) ? ";a=\"b\"" : "", "\r\n", chunk, "\r\n");
    at += chunk.size();
  }
  return absl::StrCat(out, "0\r\n", random.chance(30) ? "Host: trailer\r\n" : "", "\r\n");
}

void expect_same_requests(const std::vector<Request>& got, const std::vector<Request>& wanted) {
  ASSERT_EQ(got.size(), wanted.size());
  for (size_t i = 0; i < got.size(); ++i) {
    EXPECT_EQ(got[i].method, wanted[i].method);
    EXPECT_EQ(got[i].segments, wanted[i].segments);
    EXPECT_EQ(got[i].body, wanted[i].body);
  }
}

TEST(HttpParser, PipelinedRequestsRoundTripHoweverTheyAreSplit) {
  for (uint64_t seed = 0; seed < 500; ++seed) {
    SCOPED_TRACE(seed);
    const auto random = seeded_random(seed);
    std::vector<Request> sent(1 + random->below(4));
    std::string bytes;
    for (Request& request : sent) {
      request = random_request(*random);
      bytes += encode_request(request, *random);
    }
    const ParsedStream stream = parse_stream(bytes, size_t{1} << random->below(11), *random);
    EXPECT_EQ(stream.refusal, 0);
    expect_same_requests(stream.requests, sent);
    for (const Request& request : stream.requests) EXPECT_EQ(request.header("host"), "x");
  }
}

TEST(HttpParser, ATruncatedRequestIsNeitherAcceptedNorRefused) {
  for (uint64_t seed = 0; seed < 500; ++seed) {
    const auto random = seeded_random(seed);
    std::string bytes = encode_request(random_request(*random), *random);
    bytes.resize(bytes.size() - 1 - random->below(random->chance(50) ? 6 : bytes.size()));
    const ParsedStream stream = parse_stream(bytes, 40, *random);
    EXPECT_TRUE(stream.refusal == 0 && stream.requests.empty()) << "seed " << seed;
  }
}

TEST(HttpParser, SplittingDoesNotChangeWhichDamagedRequestsAreAccepted) {
  int refused = 0;
  for (uint64_t seed = 0; seed < 2000; ++seed) {
    SCOPED_TRACE(seed);
    const auto random = seeded_random(seed);
    std::string bytes = encode_request(random_request(*random), *random);
    bytes += encode_request(random_request(*random), *random);
    const size_t at = random->below(bytes.size());
    const size_t removed = random->below(3);
    bytes.replace(at, removed, awkward_bytes(*random, 2));
    const ParsedStream whole = parse_stream(bytes, 1 << 20, *random);
    expect_same_requests(parse_stream(bytes, 1 + random->below(9), *random).requests,
                         whole.requests);
    refused += whole.refusal != 0;
  }
  EXPECT_GT(refused, 500);
  EXPECT_LT(refused, 1900);
}

TEST(HttpParser, AmbiguousLengthsAreRefused) {
  for (const char* fields : {
           "Content-Length: 5\r\nTransfer-Encoding: chunked",
           "Transfer-Encoding: chunked\r\nContent-Length: 5",
           "Transfer-Encoding: identity\r\nContent-Length: 5",
           "Transfer-Encoding:\r\nContent-Length: 5",
           "Content-Length: 5\r\nContent-Length: 5",
           "Content-Length: 5\r\nContent-Length: 4",
           "Content-Length: 5, 5",
           "Content-Length: +5",
           "Content-Length : 5",
           "Transfer-Encoding: chunked\r\nTransfer-Encoding: chunked",
           "Transfer-Encoding: chunked, gzip",
           "Transfer-Encoding: gzip",
       }) {
    expect_status(absl::StrCat("PUT / HTTP/1.1\r\n", fields, "\r\n\r\n0\r\n\r\n"), 400);
  }
  expect_status("PUT / HTTP/1.0\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n", 400);
  expect_status("PUT / HTTP/1.1\r\nTransfer-Encoding: gzip, chunked\r\n\r\n0\r\n\r\n", 501);
}

TEST(HttpParser, ABareLineFeedIsRefusedOnEveryLine) {
  const std::string bytes = absl::StrCat(kChunkedPut, "1;a=b\r\nx\r\n0\r\nA: b\r\n\r\n");
  expect_status(bytes, 0);
  for (size_t at = 0; at < bytes.size(); ++at) {
    if (bytes[at] == '\r') expect_status(std::string(bytes).erase(at, 1), 400);
  }
}

TEST(HttpParser, MalformedChunksAreRefused) {
  for (const char* body : {"\r\n", "x\r\n", "-1\r\n", "+1\r\n", "0x1\r\n", " 1\r\n", "1 \r\n",
                           "10000000000000001\r\n", "1;a=\"\n\"\r\n", "1;a\rb\r\n", "1\r\nxy",
                           "0\r\nGET / HTTP/1.1\r\n", "0\r\n: b\r\n", "0\r\n a: b\r\n"}) {
    expect_status(absl::StrCat(kChunkedPut, body), 400);
  }
}

TEST(HttpParser, AChunkOverTheBodyLimitIsRefusedBeforeItsData) {
  const std::string full = absl::StrCat(kChunkedPut, "40\r\n", std::string(64, 'x'), "\r\n");
  expect_status(full + "0\r\n\r\n", 0);
  expect_status(full + "1\r\n", 413);
  expect_status(full + "ffffffffffffffff\r\n", 413);
  expect_status(absl::StrCat(kChunkedPut, "41\r\n"), 413);
}

TEST(HttpParser, ExtensionsAndTrailersShareOneLimit) {
  const std::string filler(300, 'a');
  const std::string first = absl::StrCat(kChunkedPut, "1;", filler, "\r\nx\r\n");
  expect_status(first + "0\r\n\r\n", 0);
  expect_status(absl::StrCat(first, "1;", filler, "\r\n"), 431);
  expect_status(absl::StrCat(first, "0\r\nA: ", filler), 431);
  std::string trailers = absl::StrCat(kChunkedPut, "0\r\n");
  for (int i = 0; i < 200; ++i) trailers += "a:\r\n";
  expect_status(trailers, 431);
}

TEST(HttpParser, TheHeaderLimitCountsEveryField) {
  // Beast consumes fields this short as they arrive.
  std::string fields = "GET / HTTP/1.1\r\n";
  for (int i = 0; i < 123; ++i) fields += "a:\r\n";
  ASSERT_EQ(fields.size(), 508u);
  expect_status(std::string(fields).insert(5, "xx") + "\r\n", 0);
  expect_status(std::string(fields).insert(5, "xxx") + "\r\n", 431);
}

TEST(HttpParser, OnlyAnHttp11ClientThatWaitsGetsContinue) {
  const Options options = small_limits();
  for (const auto& [version, body, wanted] :
       {std::tuple("1.1", "", true), std::tuple("1.0", "", false), std::tuple("1.1", "x", false)}) {
    RequestParser parser(options);
    std::string input = absl::StrCat("PUT / HTTP/", version,
                                     "\r\nExpect: 100-Continue\r\nContent-Length: 2\r\n\r\n", body);
    EXPECT_EQ(parser.parse(input), RequestParser::Result::kIncomplete);
    EXPECT_EQ(parser.take_continue(), wanted);
    EXPECT_FALSE(parser.take_continue());
  }
}

TEST(HttpParser, APathIsSplitBeforeItIsDecodedOnce) {
  using Segments = std::vector<std::string>;
  EXPECT_EQ(parse_target("/a%2Fb/%252F/c+d/%zz?x=/y").segments,
            (Segments{"a/b", "%2F", "c+d", "%zz"}));
  EXPECT_EQ(parse_target("/").segments, Segments{""});
  EXPECT_EQ(parse_target("//a/").segments, (Segments{"", "a", ""}));
  EXPECT_EQ(parse_target("*").segments, Segments{});
  EXPECT_EQ(parse_target("%2Fa").segments, Segments{});
}

}  // namespace
}  // namespace barnabas::http
