#include "tests/simulation/tier/tiering.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <utility>
#include <vector>

#include "kafka/records/batch.h"
#include "metadata/tiered_store.h"
#include "tests/simulation/clients/trimmer.h"
#include "tests/simulation/clients/workload.h"
#include "tests/simulation/transactions/transactional_program.h"

namespace barnabas::simulation {
namespace {

constexpr char kTierNode[] = "tier clients";

// These topics stay tiered, and no drawn fault takes a committed record from all their replicas.
bool survives_lost_objects(const std::string& topic) {
  return topic == Workload::topic_name(0) || topic == Workload::topic_name(1) ||
         topic == Trimmer::kTopic || topic == TransactionStage::kLogTopic;
}

}  // namespace

Tiering::Tiering(Cluster& cluster, Findings& findings, TierReaders::IsBehind is_behind,
                 std::function<bool()> files_are_damaged)
    : cluster_(cluster),
      findings_(findings),
      is_behind_(std::move(is_behind)),
      files_are_damaged_(std::move(files_are_damaged)),
      random_(cluster.fork("store outages")),
      ledger_(cluster, findings, files_are_damaged_),
      between_outages_(cluster.options().tier.between_outages) {}

Tiering::~Tiering() {
  if (loop_ != nullptr) cluster_.simulation().kill(kTierNode);
}

void Tiering::start() {
  const TierOptions& options = cluster_.options().tier;
  if (!options.enabled) return;
  loop_ = &cluster_.simulation().start_node(kTierNode);
  readers_ =
      std::make_unique<TierReaders>(cluster_, *loop_, ledger_, findings_, is_behind_,
                                    [this] { return store_is_damaged_ || files_are_damaged_(); });
  if (options.switch_every > Duration(0)) {
    switcher_ = std::make_unique<TierSwitcher>(cluster_, *loop_, options.switch_every, findings_);
  }
  if (between_outages_ > Duration(0)) plan_outage();
  if (options.lost_objects_percent + options.lost_markers_percent + options.lost_manifests_percent >
      0) {
    ledger_.on_upload = std::bind_front(&Tiering::draw_loss, this);
  }
}

// A loss between a broker's last check and its deletion is beyond the fault model. So an object is
// lost before the brokers hear of its commit.
std::optional<TierLedger::Loss> Tiering::draw_loss(const TierLedger::Partition& known,
                                                   const tier::Manifest& manifest, int first_new) {
  if (!survives_lost_objects(known.topic)) return std::nullopt;
  const TierOptions& options = cluster_.options().tier;
  SharedObjects::Objects& objects = cluster_.objects().objects();
  if (random_->chance(options.lost_markers_percent)) {
    cluster_.note("the store loses its marker");
    objects.erase("owners/" + metadata::owner_of_tier_key(manifest.key())->text() + ".id");
  }
  if (options.lost_manifests_percent > 0 && random_->chance(options.lost_manifests_percent)) {
    cluster_.note("the store loses " + manifest.key());
    objects.erase(manifest.key());
    expect_damage();  // a new leader cannot read the tier until it has rebuilt the manifest
    return TierLedger::Loss{manifest.key(), Offset{manifest.objects(first_new).first()},
                            known.state.end};
  }
  if (!random_->chance(options.lost_objects_percent)) return std::nullopt;
  const auto choices = static_cast<uint64_t>(manifest.objects_size() - first_new);
  const proto::TierObject& object =
      manifest.objects(first_new + static_cast<int>(random_->below(choices)));
  TierLedger::Loss loss{tier::key_of(manifest, object), Offset{object.first()},
                        Offset{object.end()}};
  const auto stored = objects.find(loss.key);
  if (stored == objects.end()) return std::nullopt;  // the ledger has reported it
  if (random_->chance(50)) {
    cluster_.note("the store loses " + loss.key);
    objects.erase(stored);
    return loss;
  }
  cluster_.note("the store damages the last batch of " + loss.key);
  loss.first =
      kafka::BatchView::parse(known.batches.lower_bound(advance(loss.end, int64_t{-1}))->second)
          ->base_offset();
  stored->second[flipped_[loss.key] = object.record_bytes() - 1] ^= 1;
  return loss;
}

void Tiering::fill_store(Duration length) {
  cluster_.note(absl::StrCat("the store is full for ", length.count() / 1000, " ms"));
  cluster_.objects().faults().capacity = cluster_.objects().used_bytes();
  loop_->after(length, [this] { cluster_.objects().faults().capacity = SIZE_MAX; });
}

void Tiering::plan_outage() {
  const auto up_to = [this](Duration most) {
    return Duration(1 + random_->below(static_cast<uint64_t>(most.count())));
  };
  const Duration length = up_to(cluster_.options().tier.outage_max);
  loop_->after(up_to(2 * between_outages_), [this, length] {
    if (healed_) return;
    if (random_->chance(cluster_.options().tier.full_percent)) {
      fill_store(length);
      return plan_outage();
    }
    std::vector<std::string> brokers = cluster_.broker_names();
    if (random_->chance(50)) brokers = {brokers[random_->below(brokers.size())]};
    cluster_.note(absl::StrCat("store outage for ", absl::StrJoin(brokers, " "), ", ",
                               length.count() / 1000, " ms"));
    for (const std::string& broker : brokers) {
      cluster_.objects().cut_off(broker);
      loop_->after(length, [this, broker] { cluster_.objects().restore(broker); });
    }
    plan_outage();
  });
}

void Tiering::slow_down() {
  between_outages_ *= 20;
  ledger_.on_upload = nullptr;
  if (readers_ != nullptr) readers_->slow_down();
  if (switcher_ != nullptr) switcher_->slow_down();
}

void Tiering::heal() {
  healed_ = true;
  cluster_.objects().heal();
  ledger_.on_upload = nullptr;
  // Only a read finds damage, and local retention may never ask for one.
  SharedObjects::Objects& objects = cluster_.objects().objects();
  for (const auto& [key, position] : std::exchange(flipped_, {})) {
    if (objects.contains(key)) objects[key][position] ^= 1;
  }
  ledger_.forget_damage();
}

void Tiering::finish() {
  heal();
  if (readers_ != nullptr) readers_->finish();
  if (switcher_ != nullptr) switcher_->finish();
}

// Every segment that ends at or below the last stable offset is due.
std::string Tiering::upload_lag(const TierLedger::Partition& known) {
  const std::string name = absl::StrCat(known.topic, "-", known.id.index.value());
  for (const std::string& broker : cluster_.broker_names()) {
    broker::Broker* const process = cluster_.broker(broker);
    const auto replica = process == nullptr ? nullptr : process->partitions().find(known.id);
    if (replica == nullptr || !replica->view().leading) continue;
    const std::string directory = absl::StrCat("/broker/", name, "/");
    for (const std::string& file : cluster_.log_files(broker)) {
      if (!file.starts_with(directory)) continue;
      const Offset base{std::stoll(file.substr(directory.size()))};
      if (base <= known.state.end || base > replica->view().last_stable_offset) continue;
      return absl::StrCat(name, " is uploaded up to ", known.state.end.value(), " of ",
                          base.value(), " on ", broker, "; ");
    }
    return "";
  }
  return name + " has no leader; ";
}

std::string Tiering::unfinished() {
  if (loop_ == nullptr) return "";
  if (switcher_ != nullptr && !switcher_->finished()) return "tiering is being switched; ";
  if (cluster_.objects().late_writes() > 0) return "writes to the store are under way; ";
  ControllerProcess* const active = cluster_.active_controller();
  if (active == nullptr || !active->controller().committed_image().tiered_store().deleted.empty()) {
    return "the folders of deleted tiers are being emptied; ";
  }
  for (const auto& [folder, known] : ledger_.partitions()) {
    if (std::string lag = upload_lag(known); !lag.empty()) return lag;
    if (known.loss.has_value()) return known.loss->key + " is not uploaded again; ";
  }
  return ledger_.garbage();
}

}  // namespace barnabas::simulation
