#include "broker/group/coordinator.h"

#include <utility>
#include <vector>

template class barnabas::coordinator::Runtime<barnabas::group::Shard>;

namespace barnabas::group {
namespace {

CoordinatorOptions with_catalog(CoordinatorOptions options, std::shared_ptr<Catalog> catalog) {
  options.runner.shard.catalog = std::move(catalog);
  return options;
}

}  // namespace

Coordinator::Coordinator(const CoordinatorOptions& options, std::shared_ptr<ImageCatalog> catalog,
                         broker::ControllerSession& session,
                         const partition::Partitions& partitions,
                         const std::vector<Executor*>& loops, Random& random)
    : Runtime(with_catalog(options, catalog), session, partitions, loops, random),
      catalog_(std::move(catalog)) {}

void Coordinator::image_changed(const metadata::Image& image, const metadata::Delta& delta,
                                bool registered) {
  catalog_->image_changed(image, delta);
  Runtime::image_changed(image, delta, registered);
}

void Coordinator::write_marker(int32_t index, const partition::MarkerArgs& args, Executor& from,
                               absl::AnyInvocable<void(kafka::ErrorCode)> done) {
  using kafka::ErrorCode;
  ask_partition(index, MarkerCommand{args}, from,
                [done = std::move(done)](const Result& result) mutable {
                  const ErrorCode error = std::get<MarkerAnswer>(result).error;
                  const bool inactive = error == ErrorCode::kNotCoordinator ||
                                        error == ErrorCode::kCoordinatorNotAvailable ||
                                        error == ErrorCode::kCoordinatorLoadInProgress;
                  done(inactive ? ErrorCode::kNotLeaderOrFollower : error);
                });
}

}  // namespace barnabas::group
