#include "tests/simulation/cluster/processes.h"

#include <utility>

#include "common/status.h"
#include "controller/server/hand_over.h"
#include "metadata/feature_levels.h"
#include "security/sasl/node_login.h"
#include "tests/simulation/cluster/security.h"

namespace barnabas::simulation {
namespace {

std::unique_ptr<sasl::Authenticator> make_authenticator(sasl::ServerSettings settings,
                                                        Executor& loop) {
  if (settings.listeners.empty()) return nullptr;
  return std::make_unique<sasl::Authenticator>(
      std::move(settings), sasl::Authenticator::Seams{loop, loop, nullptr, no_audit_log()});
}

}  // namespace

ControllerProcess::ControllerProcess(SimNetwork& network, SimExecutor& loop,
                                     std::unique_ptr<Random> random, Exited exited)
    : loop_(loop),
      transport_(network, loop.name()),
      random_(std::move(random)),
      exited_(std::move(exited)) {}

ControllerProcess::~ControllerProcess() {
  listening_.reset();
  listening_for_operators_.reset();
  // The node calls the controller, which is its state machine, until it is gone.
  node_.reset();
  controller_.reset();
}

void ControllerProcess::stop() {
  if (std::exchange(stopping_, true)) return;
  controller::hand_over(*node_, loop_, [this] { exited_(absl::OkStatus()); });
}

absl::StatusOr<std::unique_ptr<ControllerProcess>> ControllerProcess::start(
    Settings settings, SimNetwork& network, SimExecutor& loop, storage::Disk& disk,
    storage::MetadataStore& store, std::unique_ptr<Random> random, Exited exited) {
  std::unique_ptr<ControllerProcess> process(
      new ControllerProcess(network, loop, std::move(random), std::move(exited)));
  ASSIGN_OR_RETURN(
      process->directory_,
      storage::DataDirectory::open(disk, "/controller", settings.id.value(), *process->random_));

  controller::Options options;
  process->conditions_ = options.conditions;
  options.self = settings.id;
  options.endpoints = settings.quorum;
  options.brokers = settings.brokers;
  options.limits = settings.limits;
  options.broker_defaults = settings.broker_defaults;
  process->authorizer_ = acl::Authorizer::make(settings.authorizer, no_audit_log());
  options.authorizer = process->authorizer_.get();
  Transport* transport = &process->transport_;
  if (settings.secure) {
    process->authenticator_ = make_authenticator(login_settings("CONTROLLER"), loop);
    options.authenticator = process->authenticator_.get();
    process->login_transport_ = std::make_unique<sasl::NodeLoginTransport>(
        *transport,
        sasl::NodeLoginOptions{node_login(), options.conditions, options.authenticator});
    transport = process->login_transport_.get();
  }
  process->controller_ = std::make_unique<controller::Controller>(
      std::move(options), loop, process->transport_, *process->random_, store);
  process->controller_->on_fatal(
      [p = process.get()](absl::Status why) { p->exited_(std::move(why)); });
  RETURN_IF_ERROR(process->controller_->load());

  raft::Options quorum;
  quorum.min_level = metadata::kOldestMetadataVersion;
  quorum.max_level = metadata::kNewestMetadataVersion;
  quorum.self = settings.id;
  for (const auto& [id, endpoint] : settings.quorum) quorum.peers.push_back({id, Uuid(), endpoint});
  quorum.directory = process->directory_->path();
  quorum.directory_id = process->directory_->identity().directory_id;
  quorum.snapshot_after_bytes = settings.snapshot_after_bytes;
  ASSIGN_OR_RETURN(process->node_,
                   raft::Node::start(std::move(quorum), disk, *transport, loop, *process->random_,
                                     process->controller_->machine()));
  process->node_->on_fatal([p = process.get()](absl::Status why) { p->exited_(std::move(why)); });
  process->controller_->attach(*process->node_);

  ASSIGN_OR_RETURN(process->listening_,
                   transport->listen(settings.quorum.at(settings.id),
                                     {Channel::kRaft, Channel::kRaftBulk, Channel::kController},
                                     {&loop}, [p = process.get()](Channel channel, LinkPtr link) {
                                       if (channel == Channel::kController) {
                                         p->controller_->accept(std::move(link));
                                       } else {
                                         p->node_->accept(channel, std::move(link));
                                       }
                                     }));
  process->admin_ = std::make_unique<AdminService>(
      *process->controller_, settings.secure ? kOperator : kAnonymousPrincipal);
  ASSIGN_OR_RETURN(
      process->listening_for_operators_,
      process->transport_.listen(
          admin_endpoint(settings.quorum.at(settings.id)), {Channel::kController}, {&loop},
          [p = process.get()](Channel, LinkPtr link) { p->admin_->accept(std::move(link)); }));
  return process;
}

BrokerProcess::BrokerProcess(SimNetwork& network, SimExecutor& loop,
                             const storage::MemoryDisk& disk, std::unique_ptr<Random> random,
                             Exited exited)
    : transport_(network, loop.name()),
      random_(std::move(random)),
      exited_(std::move(exited)),
      reader_(loop, disk) {}

absl::StatusOr<std::unique_ptr<BrokerProcess>> BrokerProcess::start(
    broker::BrokerConfig config, SimNetwork& network, SimExecutor& loop,
    const std::vector<storage::MemoryDisk*>& disks, SharedObjects* objects,
    std::unique_ptr<Random> random, Exited exited) {
  std::unique_ptr<BrokerProcess> process(
      new BrokerProcess(network, loop, *disks[0], std::move(random), std::move(exited)));
  std::vector<directories::DiskSeams> disk_seams;
  disk_seams.reserve(disks.size());
  for (storage::MemoryDisk* disk : disks) {
    disk_seams.push_back({*disk, loop, &loop, &process->files_.emplace_back(loop, *disk),
                          &process->upkeep_.emplace_back(loop, *disk)});
  }
  broker::BrokerEvents events;
  events.ended = [p = process.get()](absl::Status why) { p->exited_(std::move(why)); };
  broker::BrokerSeams seams{process->transport_, *process->random_, loop, {&loop}, disk_seams};
  seams.read_loops = {&process->reader_};
  process->conditions_ = seams.conditions;
  seams.worker_loops = {&loop};
  if (objects != nullptr) {
    process->objects_ = objects->connect(loop.name());
    seams.tier.objects = process->objects_.get();
    const auto add_threads = [&](int count, std::vector<Executor*>& to) {
      while (count-- > 0) to.push_back(&process->store_threads_.emplace_back(loop, *objects));
    };
    add_threads(config.tier.copier_threads, seams.tier.copy_loops);
    add_threads(config.tier.reader_threads, seams.tier.read_loops);
  }
  seams.memory = std::make_shared<MemoryBudget>(size_t{1} << 30, kBrokerUserBytes);
  process->authorizer_ = acl::Authorizer::make(config.authorizer, no_audit_log());
  seams.authorizer = process->authorizer_.get();
  process->authenticator_ = make_authenticator(config.sasl, loop);
  seams.authenticator = process->authenticator_.get();
  ASSIGN_OR_RETURN(process->broker_,
                   broker::Broker::start(std::move(config), std::move(seams), std::move(events),
                                         /*reachable_host=*/"localhost"));
  return process;
}

}  // namespace barnabas::simulation
