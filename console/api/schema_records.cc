#include "console/api/schema_records.h"

#include "common/utf8.h"
#include "console/access/registry_link.h"

namespace barnabas::console {
namespace {

constexpr size_t kMaxSchemaErrorBytes = 500;

std::optional<client::FramedField> frame_of(const kafka::RecordView& record, bool is_key) {
  const std::optional<std::string_view>& bytes = is_key ? record.key : record.value;
  if (!bytes.has_value()) return std::nullopt;
  return client::find_frame(is_key ? client::RecordPart::kKey : client::RecordPart::kValue, *bytes,
                            record.headers());
}

}  // namespace

void SchemaRecords::decode(const kafka::RecordView& record, bool is_key, DecodedRecord& decoded) {
  const auto frame = frame_of(record, is_key);
  if (!frame.has_value()) return;
  RegistryLink& link = call_.registry();
  const auto linked = link.check();
  if (!linked && client::is_no_registry(linked.error())) return;
  auto json = linked.and_then([&] { return link.decoder().decode(topic_, *frame, deadline_); });
  SchemaUse& use = (is_key ? decoded.key_schema : decoded.value_schema).emplace();
  use.name = frame->guid.empty() ? std::to_string(frame->id) : frame->guid;
  if (json) {
    (is_key ? decoded.key : decoded.value) = std::move(json.value());
    return;
  }
  use.error = cut_utf8(json.error().came_back, kMaxSchemaErrorBytes);
  if (!is_key && note_.empty()) {
    note_ = "Some values could not be decoded, and are shown and searched as stored: " + use.error;
  }
}

void SchemaRecords::check(const kafka::RecordView& record, DecodedRecord& decoded) {
  for (const bool is_key : {true, false}) {
    std::optional<SchemaUse>& use = is_key ? decoded.key_schema : decoded.value_schema;
    const auto frame = use.has_value() ? frame_of(record, is_key) : std::nullopt;
    if (!frame.has_value()) continue;
    RegistryLink& link = call_.registry();
    const auto linked = link.check();
    const client::SchemaFit fit = linked.has_value()
                                      ? link.topics().check(topic_, *frame, deadline_)
                                      : client::SchemaFit{.unchecked = linked.error().came_back};
    use->misfit = cut_utf8(fit.misfit, kMaxSchemaErrorBytes);
    use->unchecked = cut_utf8(fit.unchecked, kMaxSchemaErrorBytes);
  }
}

}  // namespace barnabas::console
