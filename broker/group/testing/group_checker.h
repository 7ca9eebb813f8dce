// Checks a shard's invariants while a test runs, using only the commands, the responses, and the
// records as they are appended and committed:
//
//   - a response that acknowledges an offset, an assignment or a deletion comes after the commit of
//     its record (S26);
//   - a read returns the last committed offset, so an offset goes back only by a commit;
//   - a generation has one leader, and generations only go up;
//   - once a member has learned of a generation, requests sent for older generations fail;
//   - each request gets one response, in time;
//   - a shard loaded from the appended records has the same state as this one.

#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "broker/group/state/group_records.h"
#include "broker/group/testing/group_world.h"

namespace barnabas::group {

class GroupChecker {
 public:
  // Watches `world`, which must outlive it. `patience`: the longest time that a join or sync may
  // take, delays of the log included.
  GroupChecker(GroupWorld& world, Duration patience);

  // Call before sending a command to the world, with the token that the command will get.
  void sent(Token token, const JoinCommand& command);
  void sent(Token token, const SyncCommand& command);
  void sent(Token token, const HeartbeatCommand& command);
  void sent(Token token, const CommitOffsetsCommand& command);
  void sent(Token token, const FetchOffsetsCommand& command);
  void sent(Token token, const DeleteOffsetsCommand& command);
  void sent(Token token, const DeleteGroupsCommand& command);

  // The coordinator has changed, so generations that were not stored are lost.
  void restarted() { ++life_; }
  // Call after each step. Checks that no join or sync is overdue.
  void look();
  // Call when all appends are committed, so that requests can only be waiting for other members.
  void check_when_committed();

  const std::vector<std::string>& violations() const { return violations_; }

 private:
  struct Generations {
    std::map<int32_t, std::string> leaders;
    int32_t newest = 0;
  };
  struct Sent {
    Instant at;
    bool may_wait = false;  // the request may wait for other members
    std::string group;
    int32_t generation = -1;
    int32_t newest_known = 0;  // the newest known generation when the request was sent
    std::string life;
    std::string member_id;
    std::optional<CommitOffsetsCommand> commit;
    std::optional<FetchOffsetsCommand> fetch;
    std::optional<DeleteOffsetsCommand> deletion;
  };

  void violated(std::string what) { violations_.push_back(std::move(what)); }
  Sent& note(Token token, const std::string& group);
  void on_answer(Token token, const Result& result);
  void on_logged(const LogRecord& record);
  void check_join(const Sent& sent, const JoinAnswer& answer);
  void check_sync(const Sent& sent, const SyncAnswer& answer);
  void check_generation(const Sent& sent, const char* what);
  void check_commit(const Sent& sent, const CommitOffsetsAnswer& answer);
  void check_fetch(const Sent& sent, const FetchOffsetsAnswer& answer);
  void check_deletion(const Sent& sent, const DeleteOffsetsAnswer& answer);
  // A key that changes on each restart or deletion of the group, when generations may repeat.
  std::string life_of(const std::string& group) const;

  using Place = std::tuple<std::string, std::string, int32_t>;

  GroupWorld& world_;
  const Duration patience_;
  std::map<Token, Sent> sent_;
  std::map<std::string, Generations> generations_;  // by life
  std::map<std::string, int> deletions_;            // by group
  int life_ = 0;
  // The committed log as plain maps.
  std::map<Place, std::optional<StoredOffset>> offsets_;
  std::map<Place, std::set<int64_t>> ever_committed_;
  std::map<std::string, std::map<int32_t, std::set<std::pair<std::string, std::string>>>>
      assignments_;
  std::vector<std::string> violations_;
};

}  // namespace barnabas::group
