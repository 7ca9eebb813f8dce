#include "tests/simulation/cluster/admin_service.h"

#include <utility>

#include "proto/admin.pb.h"

namespace barnabas::simulation {

struct AdminService::Call final : public LinkSink {
  Call(AdminService& service, uint64_t number, LinkPtr accepted)
      : owner(service), id(number), link(std::move(accepted)) {}

  void opened() override {}
  void frame(Buffer bytes) override {
    proto::AdminRequest request;
    if (!request.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return link->close();
    // Whoever asked may be gone by then.
    owner.controller_.call(
        request,
        [&service = owner, id = id](const proto::AdminAnswer& answer) {
          const auto found = service.calls_.find(id);
          if (found == service.calls_.end()) return;
          found->second->link->send({Buffer::own(answer.SerializeAsString())});
        },
        owner.caller_);
  }
  void closed(Close) override { owner.calls_.erase(id); }

  AdminService& owner;
  const uint64_t id;
  const LinkPtr link;
};

AdminService::AdminService(controller::Controller& controller, const char* principal)
    : controller_(controller) {
  caller_.principal.name = principal;
}

AdminService::~AdminService() = default;

void AdminService::accept(LinkPtr link) {
  const uint64_t id = ++last_;
  Call& call =
      *calls_.emplace(id, std::make_unique<Call>(*this, id, std::move(link))).first->second;
  call.link->start(call);
}

}  // namespace barnabas::simulation
