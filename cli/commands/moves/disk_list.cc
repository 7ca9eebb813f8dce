// barnabas disk list.

#include <absl/strings/str_cat.h>

#include "cli/commands/moves/disk_moves.h"
#include "cli/commands/table.h"
#include "client/text/json.h"

namespace barnabas::cli {
namespace {

int64_t bytes_copied(const BrokerDisks& disks, const DiskMove& move) {
  return disks.find(move.to)->futures.at(move.replica);
}

Json disk_list_json(const std::vector<BrokerDisks>& brokers) {
  using client::number_or_null;
  Json rows = Json::array();
  Json moves = Json::array();
  for (const BrokerDisks& disks : brokers) {
    for (const LogDirectory& one : disks.directories) {
      rows.push_back({{"broker", disks.broker},
                      {"path", one.path},
                      {"state", state_of(one)},
                      {"total_bytes", number_or_null(one.total_bytes)},
                      {"free_bytes", number_or_null(one.free_bytes)},
                      {"replicas", number_or_null(one.online ? std::ssize(one.replicas) : -1)},
                      {"replica_bytes", number_or_null(one.online ? one.replica_bytes() : -1)}});
    }
    for (const DiskMove& move : moves_under_way(disks)) {
      moves.push_back(disk_move_json(move));
      moves.back()["bytes_copied"] = bytes_copied(disks, move);
    }
  }
  return {{"disks", std::move(rows)}, {"moves", std::move(moves)}};
}

void print_disks(const Output& output, const std::vector<BrokerDisks>& brokers) {
  Table table({{"broker", Align::kRight},
               {"state"},
               {"size", Align::kRight},
               {"free", Align::kRight},
               {"replicas", Align::kRight},
               {"data", Align::kRight},
               {"path"}});
  Table moves({{"broker", Align::kRight},
               {"moving"},
               {"size", Align::kRight},
               {"copied", Align::kRight},
               {"from"},
               {"to"}});
  const auto size = [&](int64_t bytes) { return bytes < 0 ? "-" : output.size(bytes); };
  bool is_moving = false;
  for (const BrokerDisks& disks : brokers) {
    const std::string broker = absl::StrCat(disks.broker);
    for (const LogDirectory& one : disks.directories) {
      if (output.quiet) output.out << broker << ' ' << escape_text(one.path) << '\n';
      table.add({broker, state_of(one), size(one.total_bytes), size(one.free_bytes),
                 one.online ? absl::StrCat(one.replicas.size()) : "-",
                 size(one.online ? one.replica_bytes() : -1), one.path});
    }
    for (const DiskMove& move : moves_under_way(disks)) {
      is_moving = true;
      moves.add({broker, replica_name(move.replica), size(move.bytes),
                 size(bytes_copied(disks, move)), move.from, move.to});
    }
  }
  if (output.quiet) return;
  output.print(table);
  if (is_moving) output.print(moves);
}

}  // namespace

void define_disk_list(Command& command) {
  auto& broker = command.store<std::optional<int32_t>>();
  command.option("broker", broker, "Broker ID (default: all running brokers)");
  command.watchable = true;
  command.run = [&](const Context& context) {
    ASSIGN_OR_FAIL(context.output, const auto brokers, describe_disks(context, broker));
    if (context.output.data()) {
      context.output.print_data(disk_list_json(brokers), "disks");
    } else {
      print_disks(context.output, brokers);
    }
    return 0;
  };
}

}  // namespace barnabas::cli
