// The partitions of a simulated network. Reachability is directed, so one direction can be cut
// alone.

#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace barnabas {

class Reachability {
 public:
  bool reaches(const std::string& from, const std::string& to) const {
    if (from == to) return true;
    return isolated_.count(from) == 0 && isolated_.count(to) == 0 && cut_.count({from, to}) == 0 &&
           may_reach(from, to) && may_reach(to, from);
  }

  void cut_one_way(const std::string& from, const std::string& to) { cut_.insert({from, to}); }
  void cut(const std::string& a, const std::string& b) {
    cut_one_way(a, b);
    cut_one_way(b, a);
  }
  // Cuts every path between the two sides.
  void partition(const std::vector<std::string>& one, const std::vector<std::string>& other) {
    for (const std::string& a : one) {
      for (const std::string& b : other) cut(a, b);
    }
  }
  // Cuts the node off from all others, including those that start later.
  void isolate(const std::string& node) { isolated_.insert(node); }
  // Cuts the node off from all but `others`, including those that start later.
  void confine(const std::string& node, std::set<std::string> others) {
    confined_[node] = std::move(others);
  }

  void mend(const std::string& a, const std::string& b) {
    cut_.erase({a, b});
    cut_.erase({b, a});
    changed();
  }
  void rejoin(const std::string& node) {
    isolated_.erase(node);
    changed();
  }
  // After confine().
  void release(const std::string& node) {
    confined_.erase(node);
    changed();
  }
  void heal() {
    cut_.clear();
    isolated_.clear();
    confined_.clear();
    changed();
  }

  // Called when a path may have been restored.
  void on_mended(std::function<void()> heard) { heard_.push_back(std::move(heard)); }

 private:
  bool may_reach(const std::string& node, const std::string& other) const {
    const auto confined = confined_.find(node);
    return confined == confined_.end() || confined->second.count(other) != 0;
  }
  void changed() {
    for (const auto& heard : heard_) heard();
  }

  std::set<std::pair<std::string, std::string>> cut_;
  std::set<std::string> isolated_;
  std::map<std::string, std::set<std::string>> confined_;  // node -> whom it reaches
  std::vector<std::function<void()>> heard_;
};

}  // namespace barnabas
