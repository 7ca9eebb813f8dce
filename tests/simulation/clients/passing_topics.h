// A program whose topics come and go: it creates one, writes to it, reads that back and deletes it,
// and the next one has one of a few names that were there before.
//
//   create -> write (by name) -> read (by id, and by the id of the namesake before) -> delete
//
// With offsets, a group also fetches its offset before the read, and commits one after it.
// With undeletes, the first deletion is undone, often under another name. The record and the offset
// must then be back (S70, S71).
//
// Who is asked to write to a name may not have heard yet that it is another topic's now, and what
// it takes may go with the old one. So a record has to be there only if all brokers knew the topic
// when it was sent.

#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "tests/simulation/checks/metadata/namesakes.h"
#include "tests/simulation/checks/metadata/topics_known.h"
#include "tests/simulation/clients/passing_offsets.h"
#include "tests/simulation/clients/producer.h"
#include "tests/simulation/clients/topic_admin.h"
#include "tests/simulation/cluster/admin_calls.h"
#include "tests/simulation/cluster/cluster.h"

namespace barnabas::simulation {

class PassingTopics {
 public:
  // On `loop`, which is killed before this is destroyed.
  PassingTopics(Cluster& cluster, SimExecutor& loop, std::unique_ptr<Random> random,
                Findings& findings, TopicsKnown& known, Producer::IsBehind is_behind);

  void start(bool with_offsets, bool with_undeletes);
  void slow_down() { pause_ = std::chrono::seconds(10); }
  // The one that is there is the last one.
  void finish() { finishing_ = true; }
  bool finished() const { return !busy_; }
  // Why not.
  std::string unfinished() const;

  uint64_t created() const { return created_; }
  uint64_t deleted() const { return deleted_; }
  // How many had a namesake before them and gave what was written to them.
  uint64_t told_apart() const { return told_apart_; }
  // How many gave their record after an undelete.
  uint64_t undeleted() const { return undeleted_; }

 private:
  struct Topic {
    std::string name;
    Uuid before;          // the id of the one that had this name; none: it is new
    Uuid id;              // none: an attempt without an answer has made it
    bool unsure = false;  // a namesake or a commit may come to be at any later time
    bool with_offsets = false;
    int32_t partition = 0;
    int64_t read = 0;              // the next offset to fetch
    std::string expected;          // the record that has to be there; empty: none yet
    LogIndex undeleted_at{0};      // 0: it was not undeleted
    Offset committed = kNoOffset;  // the group's offset before the deletion
  };

  std::unique_ptr<Client> new_client(const std::string& name);
  bool several_brokers_serve();
  void create();
  void created(Uuid id, bool unsure);
  bool everybody_knows_it();
  void write();
  void go_on();
  void fetch_offset();
  void read();
  void commit_offset();
  bool is_read(const kafka::FetchResponse& response);
  void erase();
  void gone();
  void call(proto::AdminRequest request, std::function<void(const proto::AdminAnswer&)> then);
  void delete_by_mistake();
  void undelete();
  void check_undeleted();
  bool may_have_lost_its_copies();
  Duration some_pause();

  Cluster& cluster_;
  SimExecutor& loop_;
  const std::unique_ptr<Random> random_;
  Findings& findings_;
  TopicsKnown& known_;
  Producer::IsBehind is_behind_;
  Namesakes namesakes_;
  const std::unique_ptr<Client> admin_client_;
  TopicAdmin admin_;
  PassingOffsets offsets_{*admin_client_};
  bool with_offsets_ = false;
  std::optional<AdminCalls> calls_;                  // only with undeletes
  Duration pause_ = std::chrono::milliseconds(400);  // between two, at most
  bool finishing_ = false;
  bool busy_ = false;
  Topic topic_;
  // Of this topic alone: a name that comes back is another topic, and knows no sequence.
  std::unique_ptr<Client> client_;
  std::unique_ptr<Producer> producer_;
  std::string last_read_ = "nothing";
  int next_name_ = 0;
  std::deque<Topic> gone_;  // whose names can be used again
  uint64_t written_ = 0;
  uint64_t created_ = 0;
  uint64_t deleted_ = 0;
  uint64_t told_apart_ = 0;
  uint64_t undeleted_ = 0;
};

}  // namespace barnabas::simulation
