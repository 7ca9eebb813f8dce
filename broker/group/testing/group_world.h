// A test harness for one shard: virtual time, a log whose appends commit or fail on command, and
// the responses by token.
//
// It records a violation at once if the shard responds to a token that is not open, or responds
// twice.

#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/group/shard.h"
#include "common/random.h"

namespace barnabas::group {

// Encodes a consumer's subscription metadata.
std::string subscription(const std::vector<std::string>& topics, std::string_view user_data = "");

class GroupWorld {
 public:
  explicit GroupWorld(Options options = {}, uint64_t seed = 1);

  // ---- Time ----
  Now now() const;
  // Advances the clock, and fires each timer at its own deadline.
  void advance(Duration by);

  // ---- Commands: each returns its token ----
  Token join(JoinCommand command) { return send(std::move(command)); }
  Token sync(SyncCommand command) { return send(std::move(command)); }
  Token heartbeat(HeartbeatCommand command) { return send(std::move(command)); }
  Token leave(LeaveCommand command) { return send(std::move(command)); }
  Token commit_offsets(CommitOffsetsCommand command) { return send(std::move(command)); }
  Token fetch_offsets(FetchOffsetsCommand command) { return send(std::move(command)); }
  Token delete_offsets(DeleteOffsetsCommand command) { return send(std::move(command)); }
  Token delete_groups(DeleteGroupsCommand command) { return send(std::move(command)); }
  Token list_groups(ListGroupsCommand command) { return send(std::move(command)); }
  Token describe_group(DescribeGroupCommand command) { return send(std::move(command)); }
  Token send(Command command);
  void topic_deleted(const std::string& deleted);

  // Carries out the shard's effects, or effects that a test has made up.
  void carry_out(Effects effects);

  // ---- Responses ----
  bool answered(Token token) const { return answers_.count(token) != 0; }
  const std::map<Token, Result>& answers() const { return answers_; }
  const std::set<Token>& open() const { return open_; }
  // Records a violation and returns an empty response if the token has no response of this type.
  template <class Answer>
  Answer get(Token token) {
    const auto found = answers_.find(token);
    if (found == answers_.end() || !std::holds_alternative<Answer>(found->second)) {
      violations_.push_back("token " + std::to_string(token) + " has no such answer");
      return Answer();
    }
    return std::get<Answer>(found->second);
  }

  // Called for each response, and for each record once it is permanently in the log. A record comes
  // before the responses that waited for it.
  std::function<void(Token, const Result&)> on_answer;
  std::function<void(const LogRecord&)> on_logged;
  // Called for each record when it is appended.
  std::function<void(const LogRecord&)> on_appended;

  // ---- The log ----
  // False: the test commits or fails the appends itself.
  bool commits_at_once = true;
  const std::deque<Append>& uncommitted() const { return uncommitted_; }
  void commit_next();
  void commit_all();
  // Fails the oldest append. `kept`: it and all later appends reach the log anyway.
  void fail_next(kafka::ErrorCode error, bool kept = false);
  void resign();
  // Loads a new shard from the log, as after a failover or a restart.
  void restart();
  // Compacts the log to the last record of each key, then restarts.
  void restart_compacted();
  std::string stored_state() const { return shard_->stored_state(); }
  // The state of a new shard that replays all appended records, committed or not.
  std::string replayed_state() const;
  const std::vector<LogRecord>& log() const { return log_; }

  Shard& shard() { return *shard_; }
  const std::vector<RebalanceBegun>& rebalances() const { return rebalances_; }
  std::vector<std::string>& violations() { return violations_; }

  // ---- Shortcuts ----
  // A consumer's join: group "g", session 10 s, rebalance timeout 60 s, topic "t".
  static JoinCommand consumer(std::string client, std::string group = "g");
  // Gets a member id if one is required, and joins with it. The join may stay parked.
  Token enter(JoinCommand command);
  // Brings these consumers to a stable generation. Returns their ids in order. The leader assigns
  // each member its own id as bytes.
  std::vector<std::string> stable(const std::vector<JoinCommand>& members);
  // Syncs the members of these completed joins, assigning as stable() does. False: no leader.
  bool sync_all(const std::vector<Token>& joins, const std::string& group = "g");
  kafka::ErrorCode beat(const std::string& member_id, int32_t generation,
                        const std::string& group = "g");
  DescribeGroupAnswer describe(const std::string& group = "g");
  // Commits t-0 as a member or, with generation -1, as a non-member.
  Token commit_one(int64_t offset, int32_t generation = -1, const std::string& member_id = "",
                   const std::string& group = "g", const std::string& topic = "t");
  kafka::ErrorCode commit_error(Token token);
  // -1: nothing committed.
  int64_t committed_offset(const std::string& group = "g", const std::string& topic = "t",
                           int32_t partition = 0);

 private:
  void reload();
  void log(Append append);

  const Options options_;
  std::unique_ptr<Random> random_;
  std::unique_ptr<Shard> shard_;
  Instant steady_{std::chrono::seconds(1000)};
  WallTime wall_{std::chrono::milliseconds(1'700'000'000'000)};
  Token next_token_ = 1;
  std::set<Token> open_;
  std::map<Token, Result> answers_;
  std::deque<Append> uncommitted_;
  std::vector<LogRecord> log_;  // committed, or kept after a failure
  std::vector<RebalanceBegun> rebalances_;
  std::vector<std::string> violations_;
};

}  // namespace barnabas::group
