#include "cli/commands/doctor/doctor_slow_disk.h"

#include <absl/strings/str_cat.h>

#include "kafka/extensions/slow_disk.h"
#include "kafka/messages/describe_log_dirs.h"

namespace barnabas::cli {

std::optional<Advice> advise_slow_disk(client::Connection& broker, int32_t node,
                                       client::Deadline deadline) {
  using Request = kafka::DescribeLogDirsRequest;
  constexpr int16_t kFirstWithTags = 2;
  const auto version = broker.version_of(Request::kApiKey, {kFirstWithTags, Request::kMaxVersion});
  if (!version.ok()) return std::nullopt;
  Request request;
  request.topics.emplace();  // none; null would mean all
  request.unknown_tags.add({kafka::kSlowDiskTag, {}});
  const auto received = broker.call_as<kafka::DescribeLogDirsResponse>(request, *version, deadline);
  const int64_t took = received.ok() ? kafka::slow_sync_ms(received->body.unknown_tags) : 0;
  if (took <= 0) return std::nullopt;
  return Advice{
      absl::StrCat("the disk of broker ", node, " is slow: a sync took ", took, " ms"),
      "the device is overloaded or failing, or the volume has reached its IOPS limit",
      "run iostat -x and dmesg on that host; raise the limit or move log.dirs to a faster disk"};
}

}  // namespace barnabas::cli
