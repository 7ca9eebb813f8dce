#include "console/api/produced_field.h"

#include <absl/strings/str_cat.h>

#include <algorithm>

namespace barnabas::console {
namespace {

client::Result<std::string> encode_field(RegistryLink& link, const std::string& topic,
                                         const ProducedHeaders& headers, const ProducedField& field,
                                         std::string_view json, std::vector<std::string>& notes) {
  const std::string part = client::part_name(field.part);
  const std::string header(client::schema_header_name(field.part));
  if (std::ranges::count(headers, header, &ProducedHeaders::value_type::first) > 0) {
    return client::Problem{client::ExitCode::kUsage, "encode the " + part,
                           absl::StrCat("the header ", header, " would override its schema id"), "",
                           "remove the header"};
  }
  TRY(link.check());
  TRY_ASSIGN(
      const client::SchemaEncoder encoder,
      client::encoder_for_topic(link.registry(), topic, field.part, field.schema, field.message));
  auto encoded = encoder.encode(json);
  if (!encoded.ok()) {
    return client::Problem{client::ExitCode::kUsage,
                           absl::StrCat("encode the ", part, " with ", encoder.name()),
                           std::string(encoded.status().message()), "", ""};
  }
  notes.push_back(absl::StrCat("the ", part, " was encoded with ", encoder.name()));
  const auto frame = client::read_frame(field.part, *encoded, std::nullopt);
  if (frame.has_value() && encoder.parsed().type() == schema::SchemaType::kProtobuf) {
    const auto message = encoder.parsed().record_name(frame->payload);
    if (message.ok()) absl::StrAppend(&notes.back(), " as the message ", *message);
  }
  if (const std::string cause = encoder.parsed().unenforceable_part(); !cause.empty()) {
    notes.push_back(absl::StrCat("warning: the ", part, " was not fully checked: ", cause));
  }
  return *std::move(encoded);
}

// A record with a valid schema id, such as a copy, passes. `subject` has encoded the bytes, or is
// empty.
client::Result<void> check_bytes(RegistryLink& link, const std::string& topic,
                                 const ProducedHeaders& headers, client::RecordPart part,
                                 std::string_view bytes, const std::string& subject) {
  if (subject == client::topic_subject(topic, part)) return {};
  const std::string name = client::part_name(part);
  const std::string way_out = "choose to send the " + name + " unchecked";
  const auto unknown = [&](const std::string& why) {
    return client::Problem{client::ExitCode::kPrecondition,
                           "check the " + name + " against the topic's schema", why, "",
                           "try again, or " + way_out};
  };
  if (const auto linked = link.check(); !linked) {
    if (client::is_no_registry(linked.error())) return {};
    return unknown(linked.error().came_back);
  }
  link.topics().forget();
  const auto latest = link.topics().latest(topic, part);
  if (!latest) return unknown(latest.error().came_back);
  const std::optional<client::SchemaVersion>& version = latest.value();
  if (!version.has_value() || version->subject == subject) return {};
  const auto frame = client::find_frame(part, bytes, headers);
  const client::SchemaFit fit = frame.has_value()
                                    ? link.topics().check(topic, *frame)
                                    : client::SchemaFit{.misfit = "it has no schema id"};
  if (!fit.unchecked.empty()) return unknown(fit.unchecked);
  if (fit.misfit.empty()) return {};
  return client::Problem{
      client::ExitCode::kPrecondition, "produce to topic " + topic,
      absl::StrCat("the ", name, " does not fit ", version->subject, ": ", fit.misfit), "",
      "encode it with the schema, or " + way_out + ", which can stop the topic's consumers"};
}

}  // namespace

client::Result<void> apply_schema(const std::function<RegistryLink&()>& registry,
                                  const std::string& topic, const ProducedHeaders& headers,
                                  ProducedField& field, std::vector<std::string>& notes) {
  if (!field.bytes.has_value()) return {};
  if (!field.schema.subject.empty()) {
    TRY_ASSIGN(field.bytes, encode_field(registry(), topic, headers, field, *field.bytes, notes));
  }
  if (field.is_unchecked) return {};
  return check_bytes(registry(), topic, headers, field.part, *field.bytes, field.schema.subject);
}

}  // namespace barnabas::console
