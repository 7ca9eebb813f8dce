#include "controller/sessions/large_answers.h"

#include <absl/strings/str_cat.h>

#include <vector>

#include "controller/decide/rules/decided.h"

namespace barnabas::controller {
namespace {

void drop_error_texts(proto::AdminAnswer& answer) {
  std::vector<google::protobuf::Message*> todo = {&answer};
  while (!todo.empty()) {
    google::protobuf::Message* message = todo.back();
    todo.pop_back();
    if (auto* error = google::protobuf::DynamicCastToGenerated<proto::Error>(message)) {
      error->clear_message();
      continue;
    }
    const google::protobuf::Reflection& reflection = *message->GetReflection();
    std::vector<const google::protobuf::FieldDescriptor*> fields;
    reflection.ListFields(*message, &fields);
    for (const auto* field : fields) {
      if (field->message_type() == nullptr) continue;
      if (!field->is_repeated()) todo.push_back(reflection.MutableMessage(message, field));
      for (int i = 0; field->is_repeated() && i < reflection.FieldSize(*message, field); ++i) {
        todo.push_back(reflection.MutableRepeatedMessage(message, field, i));
      }
    }
  }
}

}  // namespace

void fit_answer(proto::AdminAnswer& answer, size_t max_bytes) {
  if (answer.ByteSizeLong() <= max_bytes) return;
  drop_error_texts(answer);
  if (answer.ByteSizeLong() <= max_bytes) return;
  answer.Clear();
  set_error(answer.mutable_error(), ErrorCode::kUnknownServerError,
            absl::StrCat("The response is larger than ", max_bytes,
                         " bytes. A change may have been made. Request less at a time."));
}

}  // namespace barnabas::controller
