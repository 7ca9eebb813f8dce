// Certificates for tests: a CA with brokers and controllers 1 and 2, and the client alice.

#pragma once

#include <glog/logging.h>
#include <stdlib.h>

#include <filesystem>
#include <memory>
#include <string>

#include "common/tls/authority.h"
#include "common/tls/context.h"

namespace barnabas::tls {

class TestAuthority {
 public:
  TestAuthority() {
    const char* const parent = ::getenv("TEST_TMPDIR");
    plan.directory = std::string(parent == nullptr ? "/tmp" : parent) + "/tls-XXXXXX";
    CHECK(::mkdtemp(plan.directory.data()) != nullptr);
    plan.nodes = {{{Role::kBroker, 1}},
                  {{Role::kBroker, 2}},
                  {{Role::kController, 1}},
                  {{Role::kController, 2}}};
    plan.clients = {"alice"};
    CHECK(create_certificates(plan).ok());
  }
  ~TestAuthority() { std::filesystem::remove_all(plan.directory); }
  TestAuthority(const TestAuthority&) = delete;
  TestAuthority& operator=(const TestAuthority&) = delete;

  std::string path(const std::string& name) const { return plan.directory + "/" + name + ".pem"; }

  // `name` is "broker-1", "client-alice", or "" for no key store.
  TlsSettings settings(const std::string& name, ClientAuth auth = ClientAuth::kRequired) const {
    TlsSettings out;
    if (!name.empty()) out.keystore.location = path(name);
    out.truststore.location = path("ca");
    out.client_auth = auth;
    return out;
  }
  std::shared_ptr<Context> client(const std::string& name) const {
    return Context::create(settings(name)).value();
  }
  // Accepts and dials nodes of its own role.
  std::shared_ptr<Context> node(const std::string& name,
                                ClientAuth auth = ClientAuth::kRequired) const {
    const NodeName self = parse_node(name).value();
    return Context::create(
               settings(name, auth),
               {.name = name, .self = self, .accepts_nodes = self.role, .dials_nodes = self.role})
        .value();
  }

  CertificatePlan plan;
};

}  // namespace barnabas::tls
