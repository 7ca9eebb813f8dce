// How consume prints a record: "%t %p %o %k %v %h %T %d %K %V %%", with \n and \t.

#pragma once

#include <librdkafka/rdkafka.h>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cli/output/output.h"

namespace barnabas::client {
struct ShareRecord;
}

namespace barnabas::cli {

struct RecordView {
  std::string_view topic;
  int32_t partition = 0;
  int64_t offset = 0;
  int64_t timestamp_ms = -1;
  std::optional<std::string_view> key;
  std::optional<std::string_view> value;
  // An absent value is one that is null.
  std::vector<std::pair<std::string_view, std::optional<std::string_view>>> headers = {};
  bool log_append_time = false;
  std::optional<int16_t> delivery_count = {};  // in a share group
  const Json* more_fields = nullptr;           // for record_json()
};

// The views borrow from the arguments.
RecordView record_view(std::string_view topic, const rd_kafka_message_t& message,
                       bool with_headers);
RecordView record_view(const client::ShareRecord& delivered);

// The character behind a backslash: n, t, r, 0 or a backslash.
std::optional<char> unescaped(char c);
// A text with such signs in it; what is none of them stays as it is.
std::string unescaped(std::string_view text);
// The first mistake in a layout as a sentence; empty if there is none.
std::string check_layout(std::string_view layout);
// `layout` has been checked. An absent key or value prints as nothing. `for_terminal` escapes the
// control characters of each field, except line feeds and tabs.
std::string laid_out(std::string_view layout, const RecordView& record, bool for_terminal = false);
// Sets `name` to text or null, or `name`_base64 if the bytes are not UTF-8.
void set_bytes(Json& object, const std::string& name, std::optional<std::string_view> bytes);
// Adds the key, the value and the headers.
void add_contents(Json& object, const RecordView& record);
std::string record_json(const RecordView& record);
// As data, or else by `layout`.
void print_record(const Output& output, std::string_view layout, const RecordView& record);

// "2026-11-20T14:00:05.250Z"; "-" for a time that is not known.
std::string date_text(int64_t ms);

}  // namespace barnabas::cli
