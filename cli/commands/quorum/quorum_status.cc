// barnabas quorum status.

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "cli/commands/quorum/quorum_change.h"
#include "cli/commands/quorum/quorum_verbs.h"
#include "cli/commands/table.h"
#include "cli/output/duration.h"
#include "cli/output/table.h"
#include "client/health/health.h"
#include "client/text/message_json.h"

namespace barnabas::cli {
namespace {

std::string contact_text(int64_t since_ms) {
  if (since_ms < 0) return "never";
  return text_of(Milliseconds(since_ms)) + " ago";
}

// The leader among two voters of one id is the one whose log is the newest: its own.
std::string role_of(const proto::VoterView& member, const proto::DescribeQuorumAnswer& quorum) {
  if (member.kind() == "learner" || member.kind() == "observer") return member.kind();
  if (member.id() != quorum.leader()) return "follower";
  const bool itself = quorum.answered_by() != quorum.leader() || member.since_contact_ms() == 0;
  return itself ? "leader" : "follower";
}

bool shares_ids(const proto::DescribeQuorumAnswer& quorum) {
  std::set<int32_t> ids;
  for (const auto* members : {&quorum.voters(), &quorum.learners(), &quorum.observers()}) {
    for (const proto::VoterView& member : *members) {
      if (!ids.insert(member.id()).second) return true;
    }
  }
  return false;
}

// A note on the member's state, or the next step for it.
std::string note_on(const proto::VoterView& member, const proto::DescribeQuorumAnswer& quorum) {
  if (quorum.has_transfer_to() && quorum.transfer_to() == member.id()) return "is to lead";
  if (member.kind() == "observer") {
    const bool came_back = std::ranges::count(voter_ids(quorum), member.id()) != 0;
    return absl::StrCat("does not vote: barnabas quorum ", came_back ? "replace " : "add ",
                        member.id());
  }
  if (member.snapshotting()) return "receives a snapshot";
  return member.kind() == "learner" ? "is catching up" : "";
}

}  // namespace

int quorum_status(AdminClient& client, const Output& output) {
  ASSIGN_OR_FAIL(output, const proto::DescribeQuorumAnswer quorum, client::describe_quorum(client));
  if (output.data()) {
    output.print_data(client::message_json(quorum), "voters");
    return 0;
  }
  const bool by_leader = quorum.answered_by() == quorum.leader();
  output.out << "cluster " << (quorum.cluster_id().empty() ? "not formed" : quorum.cluster_id())
             << "   leader " << (quorum.leader() < 0 ? "none" : absl::StrCat(quorum.leader()))
             << "   term " << quorum.term() << "   committed " << quorum.commit() << "   log "
             << quorum.first() << " to " << quorum.last() << "   snapshot " << quorum.snapshot()
             << '\n';
  if (!quorum.trouble().empty()) {
    output.out << output.painted(quorum.trouble(), kRed) << '\n';
  }
  if (!quorum.doing().empty()) output.out << output.painted(quorum.doing(), kYellow) << '\n';
  Table table({{"id", Align::kRight},
               {"role"},
               {"address"},
               {"directory"},
               {"match", Align::kRight},
               {"lag", Align::kRight},
               {"last contact", Align::kRight},
               {"note"}});
  const bool directories = output.wide() || shares_ids(quorum);
  for (const auto* members : {&quorum.voters(), &quorum.learners(), &quorum.observers()}) {
    for (const proto::VoterView& member : *members) {
      const std::string role = role_of(member, quorum);
      const bool leads = role == "leader";
      const bool fed = role != "observer";
      table.add({absl::StrCat(member.id()), role, member.endpoint(),
                 directories ? directory_text(member.directory()) : "",
                 by_leader && fed ? absl::StrCat(member.match()) : "",
                 by_leader && fed ? absl::StrCat(member.lag()) : "",
                 leads || !by_leader ? "" : contact_text(member.since_contact_ms()),
                 note_on(member, quorum)});
    }
  }
  output.print(table);
  if (!by_leader) {
    output.note(absl::StrCat("reported by controller ", quorum.answered_by(), " (", quorum.role(),
                             "), which does not know the other controllers' progress"));
  }
  return 0;
}

void define_quorum_status(Command& command) {
  command.watchable = true;
  command.run = [](const Context& context) {
    return quorum_status(context.client, context.output);
  };
}

}  // namespace barnabas::cli
