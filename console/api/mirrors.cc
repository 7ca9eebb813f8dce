// The list of mirrors, and one mirror with its topics.

#include "client/operations/mirrors.h"

#include <algorithm>

#include "console/api/paging.h"
#include "console/api/routes.h"

namespace barnabas::console {

client::Result<std::string> list_mirrors(Call& call) {
  Paging paging(call.params);
  TRY(call.params.result());
  TRY_ASSIGN(auto mirrors,
             client::describe_mirrors(call.controllers, "", client::MirrorDetail::kSummary));
  std::erase_if(mirrors, [&](const auto& one) { return !paging.matches(one.name()); });
  std::vector<Json> rows;
  for (const proto::MirrorView& mirror : paging.select(mirrors)) {
    rows.push_back(client::mirror_json(mirror, client::MirrorDetail::kSummary));
  }
  return paging.json(rows);
}

client::Result<std::string> describe_mirror(Call& call) {
  Paging paging(call.params);
  const std::string name = call.params.required_text("mirror");
  TRY(call.params.result());
  TRY_ASSIGN(const auto found,
             client::describe_mirrors(call.controllers, name, client::MirrorDetail::kTopics));
  const proto::MirrorView& mirror = found.front();
  std::vector<const proto::MirroredTopic*> topics;
  for (const proto::MirroredTopic& topic : mirror.topics()) {
    if (paging.matches(topic.name())) topics.push_back(&topic);
  }
  std::ranges::stable_partition(topics,
                                [](const auto* one) { return one->progress().stopped() > 0; });
  std::vector<Json> rows;
  for (const proto::MirroredTopic* topic : paging.select(topics)) {
    rows.push_back(client::mirrored_topic_json(*topic, client::MirrorDetail::kTopics,
                                               mirror.state() == "paused"));
  }
  return paging.json(rows,
                     {{"mirror", client::mirror_json(mirror, client::MirrorDetail::kSummary)}});
}

}  // namespace barnabas::console
