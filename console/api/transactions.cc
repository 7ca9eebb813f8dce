// The list of transactional ids, open transactions first.

#include "client/operations/transactions.h"

#include <algorithm>

#include "console/api/paging.h"
#include "console/api/routes.h"

namespace barnabas::console {

client::Result<std::string> list_transactions(Call& call) {
  Paging paging(call.params);
  const bool only_open = call.params.flag("open");
  TRY(call.params.result());
  client::TransactionPort& port = call.brokers.transactions();
  TRY_ASSIGN(auto listed, call.reachable.list_transactions());
  const auto is_open = [](const client::TransactionListing& listing) {
    return client::TransactionView{.state = listing.state}.is_open();
  };
  std::erase_if(listed, [&](const client::TransactionListing& listing) {
    return !paging.matches(listing.id) || (only_open && !is_open(listing));
  });
  std::ranges::stable_partition(listed, is_open);
  const auto page = paging.select(listed);
  std::set<std::string> ids;
  for (const client::TransactionListing& listing : page) ids.insert(listing.id);
  TRY_ASSIGN(auto described, port.describe(ids));
  std::vector<Json> rows;
  for (const client::TransactionListing& listing : page) {
    const client::TransactionView& view = described[listing.id];
    rows.push_back(Json{{"id", listing.id},
                        {"state", view.code == ErrorCode::kNone ? view.state : listing.state},
                        {"producer_id", listing.producer_id},
                        {"coordinator", listing.coordinator},
                        {"partitions", view.partitions.size()},
                        {"open_ms", client::number_or_null(client::open_ms(view, call.now_ms))},
                        {"timeout_ms", client::number_or_null(view.timeout_ms)}});
  }
  return paging.json(rows, {{"missing", call.reachable.missing()}});
}

}  // namespace barnabas::console
