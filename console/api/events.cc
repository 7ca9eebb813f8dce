// The cluster's recent events, and those after a cursor.

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>

#include <deque>
#include <map>

#include "client/text/json.h"
#include "client/text/message_json.h"
#include "console/api/routes.h"

namespace barnabas::console {
namespace {

constexpr int64_t kPastRaftEntries = 100;  // shown to a caller without a cursor
constexpr int kMaxEventPages = 20;         // of 1,000 events, in one call
constexpr size_t kMaxEventRows = 200;
// One failure can change thousands of leaders, which would hide its cause.
constexpr int kMaxSimilarEvents = 3;
// The ACLs, settings or topics of one request differ in what they say.
constexpr int kMaxSimilarChanges = 50;

int rows_for(const proto::Event& event, bool internal) {
  if (internal || event.type() == "partition_created") return 1;
  return event.has_partition() ? kMaxSimilarEvents : kMaxSimilarChanges;
}

// Keeps the newest events, and counts those that repeat a type within one Raft entry.
class EventRows {
 public:
  void add(const proto::Event& event) {
    if (std::exchange(index_, event.index()) != event.index()) {
      counts_.clear();
      while (rows_.size() > kMaxEventRows) rows_.pop_front();
    }
    // Internal topics are counted apart, so that they do not take the rows of users' topics.
    const bool internal = event.topic().starts_with("__");
    Count& count = counts_[{event.type(), internal}];
    if (++count.events > rows_for(event, internal)) {
      ++rows_[count.last_row].similar;
      return;
    }
    count.last_row = rows_.size();
    rows_.push_back({event});
  }

  Json json() const {
    std::vector<Json> rows;
    for (const Row& row : rows_) {
      rows.push_back(Json{{"event", client::message_json(row.event)}, {"similar", row.similar}});
    }
    return rows;
  }

 private:
  struct Row {
    proto::Event event;
    int similar = 0;
  };
  struct Count {
    int events = 0;
    size_t last_row = 0;
  };
  std::deque<Row> rows_;
  int64_t index_ = -1;
  std::map<std::pair<std::string, bool>, Count> counts_;  // of the entry `index_`
};

// ListEvents pages only forward. Its token is "RAFT_INDEX.POSITION" (controller/events).
client::Result<std::string> recent_token(client::AdminClient& controllers) {
  proto::AdminRequest request;
  request.mutable_list_events()->set_from_now(true);
  TRY_ASSIGN(const auto answer, controllers.call(std::move(request), "list events"));
  const std::string& token = answer.list_events().next_page_token();
  int64_t index = 0;
  if (!absl::SimpleAtoi(token.substr(0, token.find('.')), &index)) return token;
  return absl::StrCat(std::max<int64_t>(1, index - kPastRaftEntries), ".0");
}

}  // namespace

client::Result<std::string> list_events(Call& call) {
  const std::string cursor = call.params.text("cursor");
  TRY(call.params.result());
  TRY_ASSIGN(auto token,
             cursor.empty() ? recent_token(call.controllers) : client::Result<std::string>(cursor));
  EventRows rows;
  bool gap = false;
  bool more = true;
  for (int pages = 0; more && pages < kMaxEventPages; ++pages) {
    proto::AdminRequest request;
    request.mutable_list_events()->set_page_token(token);
    TRY_ASSIGN(const auto answer, call.controllers.call(std::move(request), "list events"));
    const proto::ListEventsAnswer& page = answer.list_events();
    for (const proto::Event& event : page.events()) rows.add(event);
    gap |= page.gap() && !cursor.empty();
    more = page.more();
    token = page.next_page_token();
  }
  return client::json_text({{"rows", rows.json()}, {"cursor", token}, {"gap", gap}});
}

}  // namespace barnabas::console
