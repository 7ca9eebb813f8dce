#include "tests/simulation/cluster/object_store.h"

#include <utility>

#include "common/status.h"

namespace barnabas::simulation {
namespace {

constexpr Duration kUsualJobDelay = std::chrono::milliseconds(2);

absl::Status store_error() { return absl::UnavailableError("injected fault"); }

}  // namespace

class SharedObjects::Connection final : public storage::ObjectStore {
 public:
  Connection(SharedObjects& shared, std::string broker)
      : shared_(shared), broker_(std::move(broker)) {}

  std::string url() const override { return "sim://store/"; }

 private:
  absl::Status put_object(const std::string& key, const storage::ObjectBody& body) override {
    std::string bytes(body.size, '\0');
    RETURN_IF_ERROR(body.read(0, absl::MakeSpan(bytes.data(), bytes.size())));
    return shared_.put(broker_, key, std::move(bytes));
  }
  absl::StatusOr<std::string> get_range(const std::string& key, uint64_t at, size_t size) override {
    if (shared_.fails(broker_)) return store_error();
    const auto found = shared_.objects_.find(key);
    if (found == shared_.objects_.end()) return absl::NotFoundError("no such object");
    return at < found->second.size() ? found->second.substr(at, size) : std::string();
  }
  absl::StatusOr<storage::ObjectPage> list_page(const std::string& folder,
                                                const std::string& token) override {
    if (shared_.fails(broker_)) return store_error();
    return shared_.page(folder, token);
  }
  absl::Status remove_objects(const std::vector<std::string>& keys) override {
    return shared_.remove(broker_, keys);
  }

  SharedObjects& shared_;
  const std::string broker_;
};

std::unique_ptr<storage::ObjectStore> SharedObjects::connect(const std::string& broker) {
  return std::make_unique<Connection>(*this, broker);
}

Duration SharedObjects::job_delay() {
  const bool slow = faults_.job_delay_max > Duration(0) && random_->chance(20);
  const Duration most = slow ? faults_.job_delay_max : kUsualJobDelay;
  return Duration(static_cast<int64_t>(random_->below(static_cast<uint64_t>(most.count()))));
}

void SharedObjects::restore(const std::string& broker) {
  if (const auto found = cut_off_.find(broker); found != cut_off_.end()) cut_off_.erase(found);
}

void SharedObjects::heal() {
  cut_off_.clear();
  faults_ = {.page_size = faults_.page_size};
}

size_t SharedObjects::used_bytes() const {
  size_t used = 0;
  for (const auto& [key, bytes] : objects_) used += bytes.size();
  return used;
}

bool SharedObjects::fails(const std::string& broker) {
  return cut_off_.contains(broker) || random_->below(1000) < faults_.errors_per_mille;
}

absl::Status SharedObjects::write(bool failed, Task effect) {
  const uint64_t fate = random_->below(100);
  if (!failed || fate < faults_.effective_percent) {
    effect();
  } else if (fate < faults_.effective_percent + faults_.late_percent) {
    // A broker's clock may run fast.
    const auto most = static_cast<uint64_t>(late_put_limit_.count()) * 9 / 10;
    ++late_writes_;
    simulation_.after(Duration(static_cast<int64_t>(random_->below(most))),
                      [this, effect = std::move(effect)]() mutable {
                        --late_writes_;
                        effect();
                      });
  }
  return failed ? store_error() : absl::OkStatus();
}

absl::Status SharedObjects::put(const std::string& broker, const std::string& key,
                                std::string bytes) {
  if (on_put != nullptr) on_put(broker, key, bytes);
  if (faults_.capacity != SIZE_MAX && used_bytes() + bytes.size() > faults_.capacity) {
    return absl::ResourceExhaustedError("the store is full");
  }
  return write(fails(broker) || random_->chance(faults_.put_errors_percent),
               [this, key, bytes = std::move(bytes)] {
                 objects_[key] = bytes;
                 written_at_[key] = simulation_.now();
               });
}

absl::Status SharedObjects::remove(const std::string& broker, std::vector<std::string> keys) {
  const bool failed = fails(broker);
  if (failed) std::erase_if(keys, [this](const std::string&) { return random_->chance(30); });
  return write(failed, [this, keys = std::move(keys)] {
    for (const std::string& key : keys) {
      if (objects_.erase(key) > 0 && on_remove != nullptr) on_remove(key);
      written_at_.erase(key);
    }
  });
}

// A token is the first key of its page.
storage::ObjectPage SharedObjects::page(const std::string& folder, const std::string& token) {
  storage::ObjectPage out;
  const size_t size = random_->below(faults_.page_size + 1);
  for (auto next = objects_.lower_bound(token.empty() ? folder : token);
       next != objects_.end() && next->first.starts_with(folder); ++next) {
    if (out.objects.size() == size) {
      out.next = next->first;
      break;
    }
    out.objects.push_back({next->first, next->second.size()});
    std::swap(out.objects.back(), out.objects[random_->below(out.objects.size())]);
  }
  return out;
}

}  // namespace barnabas::simulation
