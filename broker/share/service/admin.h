// Implements StateAdmin over the links of the calling loop.

#pragma once

#include <functional>
#include <memory>
#include <utility>

#include "broker/share/service/links.h"
#include "broker/share/state_admin.h"

namespace barnabas::share {

class Admin final : public StateAdmin {
 public:
  using LinksOf = std::function<std::shared_ptr<Links>(const Executor&)>;

  explicit Admin(LinksOf links_of) : links_of_(std::move(links_of)) {}

  void initialize(std::string group, std::vector<metadata::TopicPartition> partitions,
                  Executor& loop, Done done) override;
  void reset(std::string group, std::vector<NewStart> starts, Executor& loop, Done done) override;
  void erase(std::string group, std::vector<metadata::TopicPartition> partitions, Executor& loop,
             Done done) override;
  void summarize(std::string group, std::vector<metadata::TopicPartition> partitions,
                 Executor& loop, Summarized done) override;

 private:
  const LinksOf links_of_;
};

}  // namespace barnabas::share
