#include "broker/session/producer_id_requests.h"

#include <absl/strings/str_cat.h>

#include <string>

#include "broker/session/session_errors.h"

namespace barnabas::broker {

void ProducerIdRequests::add(ControllerSession::BlockDone done) {
  const uint64_t correlation = ++last_correlation_;
  Pending& request =
      pending_.emplace(correlation, Pending{std::move(done), Timer(loop_)}).first->second;
  request.timer.after(timeout_, [this, correlation] {
    finish(correlation, absl::DeadlineExceededError("the controller allocated no producer ids"));
  });
  send_(correlation);
}

void ProducerIdRequests::attached() {
  for (const auto& [correlation, request] : pending_) send_(correlation);
}

bool ProducerIdRequests::answered(const proto::AllocateProducerIdsAnswer& answer) {
  const kafka::ErrorCode error = error_of(answer.error());
  if (error == kafka::ErrorCode::kNotController) return false;
  if (error == kafka::ErrorCode::kNone && answer.count() > 0) {
    finish(answer.correlation(), ProducerIdBlock{ProducerId{answer.first()}, answer.count()});
  } else {
    finish(answer.correlation(),
           absl::UnavailableError(absl::StrCat("the controller refuses to allocate producer ids: ",
                                               std::string(kafka::error_name(error)), " ",
                                               answer.error().message())));
  }
  return true;
}

void ProducerIdRequests::finish(uint64_t correlation, absl::StatusOr<ProducerIdBlock> block) {
  auto request = pending_.extract(correlation);
  if (request.empty()) return;
  request.mapped().timer.cancel();
  request.mapped().done(std::move(block));
}

}  // namespace barnabas::broker
