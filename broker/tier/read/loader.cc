#include "broker/tier/read/loader.h"

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <utility>

#include "common/probe.h"
#include "common/status.h"

namespace barnabas::tier {
namespace {

constexpr size_t kParsedFooterFactor = 3;  // a parsed footer is about this much larger
// An error that may pass makes an object a suspect only if it occurs this often in a row.
constexpr int kFailuresOfSuspect = 3;
constexpr size_t kMaxFailedPieces = 8;  // that are remembered of one partition

template <class T>
PieceCache::Piece as_piece(absl::StatusOr<T> loaded) {
  RETURN_IF_ERROR(loaded.status());
  return std::make_shared<const T>(*std::move(loaded));
}

// S45: only a missing or damaged object is an error. Everything else may pass.
template <class T>
absl::StatusOr<std::shared_ptr<const T>> from_piece(const PieceCache::Piece& piece) {
  if (piece.ok()) return std::static_pointer_cast<const T>(*piece);
  if (absl::IsDataLoss(piece.status())) return piece.status();
  return absl::UnavailableError(piece.status().message());
}

auto footer_load(const Loader::Place& place) {
  return [key = place.key, entry = place.entry](Store& store) {
    return as_piece(read_footer(store, key, entry));
  };
}

auto block_load(const Loader::Place& place, const Loader::FooterPtr& footer, int index) {
  return [key = place.key, footer, index](Store& store) {
    return as_piece(read_block(store, key, *footer, index));
  };
}

}  // namespace

void Loader::start(Load load, absl::AnyInvocable<void(PieceCache::Piece)> done) {
  const auto result = std::make_shared<PieceCache::Piece>();
  parts_.run(
      [store = parts_.store, load = std::move(load), result]() mutable { *result = load(*store); },
      tasks_.guard([done = std::move(done), result]() mutable { done(std::move(*result)); }));
}

// ---- Manifests ----

absl::StatusOr<ManifestPtr> Loader::manifest(const TopicPartition& id, const TierState& state) {
  static const ManifestPtr& none = *new ManifestPtr(std::make_shared<Manifest>());
  if (state.manifest.empty()) return none;
  if (parts_.store == nullptr) return absl::UnavailableError("this broker has no object store");
  absl::StatusOr<ManifestPtr> known;
  {
    MutexLock lock(mutex_);
    HeldManifest& held = manifests_[id][state.manifest];
    known = held.manifest;
    if (known.ok() || held.loading) return known;
    if (parts_.loop.now() < held.retry_at) {
      to_retry_.insert(id);
      return known;
    }
    held.loading = true;
  }
  start([key = state.manifest, size = static_cast<uint64_t>(state.manifest_bytes)](
            Store& store) { return as_piece(read_manifest(store, key, size)); },
        [this, id, key = state.manifest](PieceCache::Piece piece) {
          manifest_loaded(id, key, std::move(piece));
        });
  return known;
}

void Loader::manifest_loaded(const TopicPartition& id, const std::string& key,
                             PieceCache::Piece piece) {
  {
    MutexLock lock(mutex_);
    const auto known = manifests_.find(id);
    if (known != manifests_.end() && known->second.contains(key)) {
      known->second[key] = {from_piece<Manifest>(piece), /*loading=*/false,
                            parts_.loop.now() + PieceCache::kRetryAfter};
    }
  }
  parts_.wake(id);
}

void Loader::add_manifest(const TopicPartition& id, ManifestPtr manifest) {
  MutexLock lock(mutex_);
  HeldManifest& held = manifests_[id][manifest->key()];
  held.manifest = std::move(manifest);
}

void Loader::keep_only(const TopicPartition& id, const TierState& state) {
  MutexLock lock(mutex_);
  if (const auto known = manifests_.find(id); known != manifests_.end()) {
    std::erase_if(known->second, [&](const auto& held) { return held.first != state.manifest; });
  }
}

void Loader::forget(const TopicPartition& id) {
  MutexLock lock(mutex_);
  manifests_.erase(id);
  failures_.erase(id);
}

// ---- Footers and blocks ----

PieceCache::Piece Loader::piece(const Place& place, int index, size_t bytes, bool ahead,
                                absl::FunctionRef<Load()> load) {
  PieceCache::Key key{place.key, index};
  {
    MutexLock lock(mutex_);
    const Instant now = parts_.loop.now();
    if (ahead) {
      if (pieces_.contains(key) || !without_room_.empty()) return pieces_.peek(key);
    } else if (std::optional<PieceCache::Piece> known = pieces_.use(key, now)) {
      if (!known->ok()) to_retry_.insert(place.id);
      return *std::move(known);
    }
    if (parts_.store == nullptr || !pieces_.begin_load(key, bytes, ahead, now)) {
      if (!ahead) without_room_.insert(place.id);
      return absl::UnavailableError("the cache is in use");
    }
  }
  start(load(), [this, id = place.id, key = std::move(key)](PieceCache::Piece piece) {
    piece_loaded(id, key, std::move(piece));
  });
  return absl::UnavailableError(kBeingRead);
}

void Loader::piece_loaded(const TopicPartition& id, const PieceCache::Key& key,
                          PieceCache::Piece piece) {
  {
    MutexLock lock(mutex_);
    if (piece.ok()) {
      if (const auto known = failures_.find(id); known != failures_.end()) known->second.erase(key);
    } else if (manifests_.contains(id)) {
      const bool is_damage = absl::IsDataLoss(piece.status());
      if (is_damage) reached("tier: a read found damage");
      std::map<PieceCache::Key, int>& failed = failures_[id];
      if (!failed.contains(key) && failed.size() == kMaxFailedPieces) failed.erase(failed.begin());
      failed[key] += is_damage ? kFailuresOfSuspect : 1;
    }
    pieces_.end_load(key, std::move(piece), parts_.loop.now());
  }
  parts_.wake(id);
}

absl::StatusOr<Loader::FooterPtr> Loader::footer(const Place& place) {
  return from_piece<proto::TierFooter>(piece(place, PieceCache::kFooter,
                                             place.entry.footer_size() * kParsedFooterFactor,
                                             /*ahead=*/false, [&] { return footer_load(place); }));
}

Loader::FooterPtr Loader::footer_ahead(const Place& place) {
  return from_piece<proto::TierFooter>(piece(place, PieceCache::kFooter,
                                             place.entry.footer_size() * kParsedFooterFactor,
                                             /*ahead=*/true, [&] { return footer_load(place); }))
      .value_or(nullptr);
}

absl::StatusOr<Loader::BlockPtr> Loader::block(const Place& place, const FooterPtr& footer,
                                               int index) {
  return from_piece<std::string>(piece(place, index, footer->blocks(index).size(), /*ahead=*/false,
                                       [&] { return block_load(place, footer, index); }));
}

void Loader::block_ahead(const Place& place, const FooterPtr& footer, int index) {
  piece(place, index, footer->blocks(index).size(), /*ahead=*/true, [&] {
    return block_load(place, footer, index);
  }).IgnoreError();
}

void Loader::release(const Place& place, int index) {
  MutexLock lock(mutex_);
  pieces_.release({place.key, index});
  if (without_room_.empty()) return;
  tasks_.post([this] { wake_waiting(); });
}

void Loader::wake_waiting() {
  std::set<TopicPartition> waiting;
  {
    MutexLock lock(mutex_);
    waiting.swap(without_room_);
  }
  for (const TopicPartition& id : waiting) parts_.wake(id);
}

void Loader::tick() {
  {
    MutexLock lock(mutex_);
    pieces_.drop_idle(parts_.loop.now());
    without_room_.merge(std::exchange(to_retry_, {}));
  }
  wake_waiting();
}

size_t Loader::cached_bytes() const {
  MutexLock lock(mutex_);
  return pieces_.bytes();
}

std::vector<std::string> Loader::take_suspects(const TopicPartition& id) {
  std::vector<std::string> keys;
  MutexLock lock(mutex_);
  const auto known = failures_.find(id);
  if (known == failures_.end()) return keys;
  std::erase_if(known->second, [&](const auto& failed) {
    if (failed.second >= kFailuresOfSuspect) keys.push_back(failed.first.first);
    return failed.second >= kFailuresOfSuspect;
  });
  return keys;
}

std::map<TopicPartition, std::string> Loader::damage() const {
  std::map<TopicPartition, std::string> out;
  MutexLock lock(mutex_);
  for (const auto& [id, manifests] : manifests_) {
    for (const auto& [key, held] : manifests) {
      const absl::Status& status = held.manifest.status();
      if (absl::IsDataLoss(status)) out[id] = std::string(status.message());
    }
  }
  return out;
}

}  // namespace barnabas::tier
