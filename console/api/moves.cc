// The list of replica moves, with their totals.

#include "client/text/message_json.h"
#include "console/api/paging.h"
#include "console/api/routes.h"

namespace barnabas::console {

client::Result<std::string> list_moves(Call& call) {
  Paging paging(call.params);
  TRY(call.params.result());
  proto::AdminRequest request;
  request.mutable_list_reassignments()->set_limit(static_cast<int32_t>(paging.rows_needed()));
  TRY_ASSIGN(auto answer, call.controllers.call(std::move(request), "list replica moves"));
  proto::ListReassignmentsAnswer& list = *answer.mutable_list_reassignments();
  const size_t first = paging.set_total(static_cast<size_t>(list.running() + list.queued()));
  std::vector<Json> rows;
  for (auto i = static_cast<int>(first); i < list.moves_size(); ++i) {
    rows.push_back(client::message_json(list.moves(i)));
  }
  list.clear_moves();
  return paging.json(rows, {{"totals", client::message_json(list)}});
}

}  // namespace barnabas::console
