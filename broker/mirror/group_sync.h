// Copies the offsets of the source's groups that this broker coordinates (S60). One round:
//
//   the source's brokers --> their groups --> the groups' offsets --> the source's topic ids again
//     --> the ranges of the copies, and the source's end if an offset lies beyond them
//     --> compare and commit, group by group
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>

#include "broker/group/state/commands.h"
#include "broker/mirror/context.h"
#include "broker/mirror/core/group_offsets.h"
#include "broker/mirror/rounds.h"
#include "common/task_scope.h"

namespace barnabas::mirror {

class GroupSync {
 public:
  // Named limits, for each broker.
  static constexpr size_t kMaxGroups = 20'000;
  static constexpr int kMaxReportedGroups = 10;
  static constexpr int kMaxTopicNotes = 1000;  // of each kind

  explicit GroupSync(Context& context);

  // Begins a round if one is due.
  void tick();
  const proto::MirrorReport::Offsets& report() const { return report_; }  // of the last round

 private:
  using Place = std::pair<std::string, int32_t>;  // the source's topic, and the partition

  struct Group {
    bool is_share = false;
    bool has_members = false;  // in the source
    std::map<Place, group::FetchedOffset> offsets = {};
  };
  enum class Bound { kStart, kEnd, kSourceEnd };
  // A mirrored partition that some group has an offset in.
  struct Copy {
    metadata::TopicPartition id;
    CopiedRange range;
    std::optional<Endpoint> source_leader = {};
    LeaderEpoch source_epoch = kNoLeaderEpoch;
    Offset source_end = kNoOffset;  // known only if an offset lies beyond the range

    Offset& at(Bound bound) {
      if (bound == Bound::kSourceEnd) return source_end;
      return bound == Bound::kStart ? range.start : range.end;
    }
  };

  // Each stage begins its calls, and the next one begins when all have ended.
  void next_stage();
  void call_ended();
  // Wraps the callback of a call, which may come after this object is gone.
  template <class Done>
  auto awaited(Done done) {
    ++open_calls_;
    return tasks_.guard([this, done = std::move(done)](auto&&... result) mutable {
      done(std::forward<decltype(result)>(result)...);
      call_ended();
    });
  }
  // For a problem that may concern any topic.
  void fail(const std::string& problem);
  // For one that keeps only this topic from being promoted.
  void fail(const Uuid& topic, const std::string& problem);

  // group_sync.cc: the source.
  void find_groups();
  void list_groups(const Endpoint& broker);
  bool is_coordinated_here(const std::string& group);
  void fetch_offsets(const Endpoint& broker, const std::string& group);
  void fetch_share_offsets(const Endpoint& broker, const std::string& group);
  void add_offset(const std::string& group, std::string_view topic, group::FetchedOffset offset,
                  int16_t error_code);
  void check_topics();

  // group_sync_local.cc: this cluster.
  void find_ends(const SourceView& view);
  void find_source_ends();
  void ask_leader(const Endpoint& leader, const std::map<Place, LeaderEpoch>& partitions,
                  Bound bound);
  void commit_groups();
  void commit(const std::string& name, const Group& group);
  void commit_changes(const std::string& name, const group::FetchOffsetsAnswer& local);
  void commit_share(const std::string& name, const Group& group);
  // `topics`: those that the error concerns.
  void count(const std::string& name, kafka::ErrorCode error, const std::set<Uuid>& topics);
  std::set<Uuid> topics_of(const Group& group) const;
  void finish();

  Context& context_;
  Connections peers_;
  Rounds rounds_;
  proto::MirrorReport::Offsets report_;

  // Of the round under way.
  proto::MirrorReport::Offsets next_;
  std::optional<metadata::MirrorSelection> selection_;
  WallTime began_{};
  int64_t renew_before_ms_ = 0;
  std::map<std::string, Group> groups_;
  std::map<std::string, Uuid> topic_ids_;  // of the copies, by the source's name
  std::map<Place, Copy> copies_;
  std::set<Uuid> capped_, failed_;
  size_t open_calls_ = 0;
  size_t stage_ = 0;
  TaskScope tasks_{context_.loop};
};

}  // namespace barnabas::mirror
