// The list of transactional ids, open transactions first.

#include "client/operations/transactions.h"

#include <algorithm>

#include "console/api/paging.h"
#include "console/api/routes.h"

namespace barnabas::console {

client::Result<std::string> list_transactions(Call& call) {
  Paging paging(call.params);
  const bool only_open = call.params.flag("open");
  if (call.params.problem()) return *call.params.problem();
  client::TransactionPort& port = call.brokers.transactions();
  auto listed = call.reachable.list_transactions();
  if (!listed.ok()) return listed.problem();
  const auto is_open = [](const client::TransactionListing& listing) {
    return client::TransactionView{.state = listing.state}.is_open();
  };
  std::erase_if(listed.value(), [&](const client::TransactionListing& listing) {
    return !paging.matches(listing.id) || (only_open && !is_open(listing));
  });
  std::ranges::stable_partition(listed.value(), is_open);
  const auto page = paging.select(listed.value());
  std::set<std::string> ids;
  for (const client::TransactionListing& listing : page) ids.insert(listing.id);
  auto described = port.describe(ids);
  if (!described.ok()) return described.problem();
  std::vector<Json> rows;
  for (const client::TransactionListing& listing : page) {
    const client::TransactionView& view = described.value()[listing.id];
    rows.push_back(Json{{"id", listing.id},
                        {"state", view.code == 0 ? view.state : listing.state},
                        {"producer_id", listing.producer_id},
                        {"coordinator", listing.coordinator},
                        {"partitions", view.partitions.size()},
                        {"open_ms", client::number_or_null(client::open_ms(view, call.now_ms))},
                        {"timeout_ms", client::number_or_null(view.timeout_ms)}});
  }
  return paging.json(rows, {{"missing", call.reachable.missing()}});
}

}  // namespace barnabas::console
