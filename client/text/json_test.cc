#include "client/text/json.h"

#include <gtest/gtest.h>

namespace barnabas::client {
namespace {

TEST(JsonText, ReplacesEachInvalidByteAndEscapesControls) {
  EXPECT_EQ(json_text({{"k\xff", "\xe2\x82 \b\f\x7f"}}),
            "{\"k\xef\xbf\xbd\":\"\xef\xbf\xbd\xef\xbf\xbd \\u0008\\u000c\\u007f\"}");
}

TEST(JsonText, EscapesTheFirstAndLastControlButNotASpace) {
  EXPECT_EQ(json_string(std::string_view("\0\x1f ", 3)), "\"\\u0000\\u001f \"");
}

TEST(JsonText, KeepsTheFormatOfNumbers) {
  EXPECT_EQ(json_text(Json::array(
                {seconds_or_null(1500), seconds_or_null(-1), number_or_null(INT64_MAX)})),
            "[1.500,null,9223372036854775807]");
}

TEST(JsonText, PackingChangesNothing) {
  const Json row{{"z", Json::array()}, {"a", Json::object()}, {"s", seconds_or_null(0)}};
  EXPECT_EQ(json_text(Json::array({packed(row), row})),
            R"([{"z":[],"a":{},"s":0.000},{"z":[],"a":{},"s":0.000}])");
}

}  // namespace
}  // namespace barnabas::client
