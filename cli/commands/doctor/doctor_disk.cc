#include "cli/commands/doctor/doctor_disk.h"

#include <absl/strings/str_cat.h>

#include "cli/output/output.h"
#include "kafka/extensions/disk_health.h"
#include "kafka/messages/describe_log_dirs.h"

namespace barnabas::cli {

std::vector<Advice> advise_disk(client::Connection& broker, int32_t node,
                                client::Deadline deadline) {
  using Request = kafka::DescribeLogDirsRequest;
  constexpr int16_t kFirstWithTags = 2;
  const auto version = broker.version_of(Request::kApiKey, {kFirstWithTags, Request::kMaxVersion});
  if (!version.ok()) return {};
  Request request;
  request.topics.emplace();  // none; null would mean all
  request.unknown_tags.add({kafka::kSlowDiskTag, {}});
  request.unknown_tags.add({kafka::kDamagedFilesTag, {}});
  const auto received = broker.call_as<kafka::DescribeLogDirsResponse>(request, *version, deadline);
  if (!received.ok()) return {};
  const kafka::UnknownTags& fields = received->body.unknown_tags;
  std::vector<Advice> out;
  if (const int64_t took = kafka::disk_value(fields, kafka::kSlowDiskTag); took > 0) {
    out.push_back({absl::StrCat("the disk of broker ", node, " is slow: a sync took ", took, " ms"),
                   "the device is overloaded or failing, or the volume has reached its IOPS limit",
                   "run iostat -x and dmesg on that host; raise the limit or move log.dirs to a "
                   "faster disk"});
  }
  if (const int64_t files = kafka::disk_value(fields, kafka::kDamagedFilesTag); files > 0) {
    out.push_back(
        {absl::StrCat("broker ", node, " has found ",
                      counted(files, "damaged file", "damaged files"), " since its start"),
         "the device may be failing. The broker has replaced them, but after a power cut "
         "a damaged journal can cost records that have no other replica",
         "the broker's log names the files; check the device with dmesg and smartctl"});
  }
  return out;
}

}  // namespace barnabas::cli
