// Lists, undeletes and purges deleted topics.

#pragma once

#include <optional>
#include <string>
#include <vector>

#include "client/admin_client.h"

namespace barnabas::client {

struct UndeleteOptions {
  std::string name;
  std::string new_name;  // empty: `name`
  std::string id;        // as text; empty: the topic of this name that was deleted last
  bool replace = false;  // an internal topic's namesake goes to the trash
};

struct PurgeOptions {
  std::vector<std::string> names;
  std::string id;  // as text; empty: all deleted topics with these names
};

Result<proto::ListDeletedTopicsAnswer> list_deleted_topics(AdminClient& client);
Result<proto::UndeleteTopicAnswer> undelete_topic(AdminClient& client,
                                                  const UndeleteOptions& options);
Result<proto::DeleteTopicsAnswer> purge_topics(AdminClient& client, const PurgeOptions& options);

// What the replacement of this internal topic loses, completing "this ...".
std::string replacement_loss(const std::string& name);
// Empty if every partition is back.
std::string undelete_warning(const proto::UndeleteTopicAnswer& topic);
Result<void> check_purged(const proto::DeletedTopic& topic);

}  // namespace barnabas::client
