// The group coordinator of a broker: the coordinator runtime with one Shard for each
// partition of __consumer_offsets that this broker leads.

#pragma once

#include <absl/functional/any_invocable.h>

#include "broker/coordinator/internal_topic.h"
#include "broker/coordinator/runtime.h"
#include "broker/group/image_catalog.h"
#include "broker/group/shard.h"
#include "common/executor.h"

// Compiled once, in coordinator.cc.
extern template class barnabas::coordinator::Runtime<barnabas::group::Shard>;

namespace barnabas::group {

using CoordinatorOptions = coordinator::RuntimeOptions<Options>;

class Coordinator : public coordinator::Runtime<Shard> {
 public:
  // `file`: the defaults from this broker's configuration file.
  Coordinator(const CoordinatorOptions& options, broker::ControllerSession& session,
              const partition::Partitions& partitions, const std::vector<Executor*>& loops,
              Random& random, const metadata::ConfigMap& file = {})
      : Coordinator(options, std::make_shared<ImageCatalog>(session, options.self, file), session,
                    partitions, loops, random) {}

  // As Runtime::image_changed(). Also tells the shards' catalog.
  void image_changed(const metadata::Image& image, const metadata::Delta& delta, bool registered);

  coordinator::InternalTopic& offsets_topic() { return internal_topic(); }
  const Catalog& catalog() const { return *catalog_; }
  // As ImageCatalog::offsets_renewed().
  void offsets_renewed(const Uuid& mirror, WallTime at) { catalog_->offsets_renewed(mirror, at); }

  // As ask(), but `done` gets the command's own type of response.
  template <class OneCommand, class Callback>
  void call(OneCommand command, Executor& from, Callback done) {
    ask(std::move(command), from, [done = std::move(done)](group::Result result) mutable {
      done(std::get<typename OneCommand::Answer>(std::move(result)));
    });
  }
  // Writes a transaction marker to a partition of __consumer_offsets, and commits or drops the
  // producer's pending offsets. The errors are a partition's. Thread-safe; `done` runs on `from`.
  void write_marker(int32_t index, const partition::MarkerArgs& args, Executor& from,
                    absl::AnyInvocable<void(kafka::ErrorCode)> done);

 private:
  Coordinator(const CoordinatorOptions& options, std::shared_ptr<ImageCatalog> catalog,
              broker::ControllerSession& session, const partition::Partitions& partitions,
              const std::vector<Executor*>& loops, Random& random);

  const std::shared_ptr<ImageCatalog> catalog_;
};

}  // namespace barnabas::group
