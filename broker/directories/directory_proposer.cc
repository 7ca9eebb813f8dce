#include "broker/directories/directory_proposer.h"

namespace barnabas::directories {

void DirectoryProposer::out_of_service(const metadata::TopicPartition& id, const std::string& why) {
  // The replica of a vanished directory is not damaged, and must stay in the ELR (S47).
  if (absl::IsInternal(directory_.check_present())) return;
  MutexLock lock(mutex_);
  new_.try_emplace(id, why);
}

void DirectoryProposer::back_in_service(const metadata::TopicPartition& id) {
  MutexLock lock(mutex_);
  new_.erase(id);
  if (reported_.erase(id) > 0) session_.back_in_service(id);
}

void DirectoryProposer::update(const metadata::Image& image) {
  MutexLock lock(mutex_);
  for (const auto& [id, why] : std::exchange(new_, {})) {
    if (directory_.assigned(image, id) == nullptr) continue;
    reported_.insert(id);
    session_.out_of_service(id, why);
  }
  std::erase_if(reported_, [&](const metadata::TopicPartition& id) {
    const bool gone = directory_.assigned(image, id) == nullptr;
    if (gone) session_.back_in_service(id);
    return gone;
  });
}

}  // namespace barnabas::directories
