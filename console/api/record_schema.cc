// The subject version and the Protobuf message of a stored key or value. An edited copy keeps them.

#include <absl/strings/escaping.h>

#include <algorithm>

#include "client/registry/loader.h"
#include "client/registry/requests.h"
#include "console/access/registry_link.h"
#include "console/api/routes.h"
#include "schema/formats/formats.h"

namespace barnabas::console {
namespace {

// Prefers the topic's own subject, and a subject's newest version.
client::Result<client::SchemaVersion> version_of_frame(client::RegistryClient& registry,
                                                       const std::string& topic,
                                                       const client::FramedField& frame,
                                                       Instant deadline) {
  const std::string own = client::topic_subject(topic, frame.part);
  const std::string tried = "find the version of " + client::schema_label(frame);
  TRY_ASSIGN(auto subjects, frame.guid.empty()
                                ? client::subjects_of_id(registry, frame.id, own, topic)
                                : client::subjects_of_guid(registry, frame.guid));
  std::ranges::stable_partition(subjects, [&](const std::string& name) {
    return name == client::context_prefix(name) + own;
  });
  for (const std::string& subject : subjects) {
    TRY_ASSIGN(auto numbers,
               client::list_version_numbers(registry, subject, client::Deleted::kShow));
    std::ranges::reverse(numbers);
    for (const int32_t number : numbers) {
      if (registry.now() >= deadline) {
        return client::Problem{client::ExitCode::kTimedOut, tried, "the lookups timed out", "", ""};
      }
      TRY_ASSIGN(client::SchemaVersion version, client::get_version(registry, subject, number));
      if (frame.guid.empty() ? version.id == frame.id : version.guid == frame.guid) return version;
    }
  }
  return client::Problem{client::ExitCode::kNotFound, tried, "no subject has it", "", ""};
}

std::string base64_param(Params& params, const std::string& name) {
  std::string bytes;
  if (!absl::Base64Unescape(params.text(name, SIZE_MAX), &bytes)) {
    params.reject(name + " must be base64");
  }
  return bytes;
}

}  // namespace

// `start` has the first bytes of the key or value, and `header` the value of its schema id header.
client::Result<std::string> describe_record_schema(Call& call) {
  const std::string topic = call.params.required_text("topic");
  const client::RecordPart part = call.params.choice("part", {"value", "key"}) == 1
                                      ? client::RecordPart::kKey
                                      : client::RecordPart::kValue;
  const std::string start = base64_param(call.params, "start");
  const std::string header = base64_param(call.params, "header");
  std::optional<std::string_view> id_header;
  if (!header.empty()) id_header = header;
  const std::optional<client::FramedField> frame = client::read_frame(part, start, id_header);
  if (!frame.has_value()) call.params.reject("the bytes have no schema id");
  TRY(call.params.result());
  RegistryLink& link = call.registry();
  TRY(link.check());
  client::RegistryClient& registry = link.registry();
  TRY_ASSIGN(const client::SchemaVersion version,
             version_of_frame(registry, topic, *frame, registry.now() + call.timeout));
  std::string message;
  if (version.type == schema::SchemaType::kProtobuf) {
    TRY_ASSIGN(const auto loaded, client::load_schema(version, client::versions_of(registry)));
    std::string indexes(frame->indexes.value_or(frame->payload));
    if (indexes.empty()) indexes.push_back('\0');  // a header without indexes: the first message
    const auto name = loaded.parsed->record_name(indexes);
    if (!name.ok()) {
      return client::Problem{client::ExitCode::kUsage, "find the message in " + version.name(),
                             std::string(name.status().message()), "", ""};
    }
    message = *name;
  }
  return client::json_text(Json{{"subject", version.subject},
                                {"version", version.version},
                                {"type", schema::type_name(version.type)},
                                {"message", message}});
}

}  // namespace barnabas::console
