#include "tests/simulation/mirror/mirroring.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include "metadata/settings/config_keys.h"
#include "tests/simulation/mirror/copies.h"

namespace barnabas::simulation {

proto::AdminRequest create_mirror_request(const Cluster& source) {
  proto::AdminRequest request;
  request.mutable_create_mirror()->set_name("m");
  request.mutable_create_mirror()->mutable_settings()->set_bootstrap(
      absl::StrJoin(source.bootstrap(), ",",
                    [](std::string* out, const Endpoint& at) { *out += to_string(at); }));
  return request;
}

void Mirroring::start() {
  ClusterOptions options;
  options.controllers = 1;
  options.directories = source_.options().directories;
  options.broker.offsets_partitions = 3;
  copy_ = std::make_unique<Cluster>(source_, options);
  copy_->start_all();
  admin_ = std::make_unique<AdminCalls>(*copy_, copy_->fork("operator"), findings_);
  restarts_ = std::make_unique<Restarts>(*copy_, std::chrono::seconds(8));
  restarts_->start();
  admin_->call(create_mirror_request(source_), [this](const proto::AdminAnswer& answer, bool) {
    if (answer.error().code() != 0)
      findings_.report("a mirror is created", answer.error().message());
  });
}

void Mirroring::finish() {
  if (restarts_ != nullptr) restarts_->heal();
}

template <class Each>
std::string Mirroring::first_of_copies(Each each) {
  if (copy_ == nullptr) return "";
  const metadata::Image* image = image_of(source_);
  if (image == nullptr || image_of(*copy_) == nullptr) return "no controller is active; ";
  for (const auto& [name, id] : image->topics_by_name()) {
    for (int32_t i = 0; i < std::ssize(image->topic(id)->partitions) && !name.starts_with("__");
         ++i) {
      const metadata::PartitionImage* first = state_of(*copy_, name, 0);
      if (first != nullptr && first->mirror->source_topic != id) continue;
      const metadata::PartitionImage* state = state_of(*copy_, name, i);
      if (state != nullptr && state->mirror->is_stopped()) continue;
      const auto source = leader_of(source_, name, i), copy = leader_of(*copy_, name, i);
      const std::string text =
          source == nullptr || copy == nullptr
              ? "it has no leader"
              : each(*source, *copy, metadata::topic_settings(*image, name).compacted);
      if (!text.empty()) return absl::StrCat("the mirror of ", name, "-", i, ": ", text, "; ");
    }
  }
  return "";
}

std::string Mirroring::unfinished() {
  return first_of_copies([](auto& source, auto& copy, bool) { return lag_of(source, copy); });
}

void Mirroring::judge() {
  const std::string difference = first_of_copies([this](auto& source, auto& copy, bool compacted) {
    ++compared_;
    return difference_of(source, copy, compacted);
  });
  if (!difference.empty()) findings_.report("S54 a copy equals its source, or stops", difference);
}

}  // namespace barnabas::simulation
