#include "broker/api/data/produce_rules.h"

#include "broker/api/brokers_only.h"
#include "broker/registry/service/service.h"
#include "metadata/settings/group_settings.h"
#include "metadata/settings/schema_settings.h"
#include "security/acl/acl_set.h"

namespace barnabas::api {
namespace {

// Without a node certificate a broker is a client with ClusterAction. The Write on the dead
// letter topic was checked when a group's settings named it, but a Deny still wins.
bool is_dead_letter(const Services& services, const Request& request, const acl::Access& access,
                    std::string_view topic) {
  if (access.unrestricted() || request.client_id != kPeerClientId) return false;
  const ConnectionFacts& from = *request.connection;
  const bool may_be_broker =
      is_broker_login(services.options, from) ||
      (from.protocol == SecurityProtocol::kPlaintext && services.options.brokers_use_plaintext);
  if (!may_be_broker || !access.allows(acl::Operation::kClusterAction, acl::Resource::kCluster)) {
    return false;
  }
  const acl::Action write{from.principal.name, from.peer.host, acl::Operation::kWrite,
                          acl::Resource::kTopic, topic};
  if (services.authorizer->acls()->match(write).deny != nullptr) return false;
  bool takes_letters = false;
  services.session.with_image([&](const metadata::Image& image) {
    takes_letters = metadata::check_dead_letter_topic(image, topic).ok();
  });
  return takes_letters;
}

}  // namespace

bool is_write_granted(const Services& services, const Request& request, const acl::Access& access,
                      std::string_view topic) {
  return is_dead_letter(services, request, access, topic);
}

std::string why_topic_is_closed(const Services& services, std::string_view topic) {
  if (topic == metadata::kSchemasTopic) return services.registry.why_schemas_topic_is_closed();
  return {};
}

}  // namespace barnabas::api
