// Certificates for tests: a CA with brokers and controllers 1 and 2, and the client alice.

#pragma once

#include <absl/strings/escaping.h>
#include <glog/logging.h>
#include <stdlib.h>

#include <filesystem>
#include <memory>
#include <string>

#include "common/tls/authority.h"
#include "common/tls/context.h"

namespace barnabas::tls {

// Made by keytool, with the store password "hunter2" and the key password "hunter3": a trusted
// certificate, and an EC key for CN=jks.
inline std::string test_java_key_store() {
  std::string bytes;
  CHECK(absl::Base64Unescape(
      "/u3+7QAAAAIAAAACAAAAAgACY2EAAAGitPYtawAFWC41MDkAAAF2MIIBcjCCARegAwIBAgIUYdt9u+qYDaMXh1g1GHMh"
      "ndZD1TUwCgYIKoZIzj0EAwIwDTELMAkGA1UEAwwCY2EwIBcNMjYxMjI3MDA0NjAxWhgPMjEyNjEyMDMwMDQ2MDFaMA0x"
      "CzAJBgNVBAMMAmNhMFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAECvVBcb33/cgXcDW0me0BWoczSgkscK6YM9dEMCpd"
      "pjB45u/71MPyxitILSYRUvCBE642ICtfR6usSZbRt2rgm6NTMFEwHQYDVR0OBBYEFFaP/fJurboQ4vRtbwjhaf9EM5NP"
      "MB8GA1UdIwQYMBaAFFaP/fJurboQ4vRtbwjhaf9EM5NPMA8GA1UdEwEB/wQFMAMBAf8wCgYIKoZIzj0EAwIDSQAwRgIh"
      "ALjxY+dr2x7G6cSohtzS3+oGXcxx3nEGoMH43GFF6MvtAiEA+Ab1DyvLhANSK+79BKaH4fvE/Lr888y5dWFRqUTB9hIA"
      "AAABAARub2RlAAABorT2KfAAAAB/MH0wDgYKKwYBBAEqAhEBAQUABGs63nBrDvB0jK6jc2+jB/DJDCTzat76IxPK8Z0i"
      "9UFwJ0WIUkmyEUiMtlsxv0VShk/4dx41mb6QINz02QXDrgB0qtGX+Cm2WGRhJs4r1mZ3W8qlrAArmFvtshXiiN/8ZPLN"
      "P8b5WmJ9t1pAvAAAAAEABVguNTA5AAABOTCCATUwgdugAwIBAgIINLLrw0kgfHowCgYIKoZIzj0EAwIwDjEMMAoGA1UE"
      "AxMDamtzMCAXDTI2MTIyNzAwNDYwMVoYDzIxMjYxMjAzMDA0NjAxWjAOMQwwCgYDVQQDEwNqa3MwWTATBgcqhkjOPQIB"
      "BggqhkjOPQMBBwNCAARhFaiuocPCqBGUopinAA/0z4jz6uEeVUYV0hZVuchQPenRyyLLMwnk23Gdsi08CAZFYQ5L2ipI"
      "jvJ2eKSmsS5PoyEwHzAdBgNVHQ4EFgQUYawDcFQZKNt0A/iR1wZRwvVcGyIwCgYIKoZIzj0EAwIDSQAwRgIhAL8Tl16H"
      "XUIxWsY5I2cRKED6MRYGKRLT2MGrUffHP0C7AiEAxibnAr9d+drRYQ9ugPVYVXwjIyHPuPHUeT4z0z6yK6ZCYDkz5Eii"
      "uGIrSiTUh7p8S9tv2g==",
      &bytes));
  return bytes;
}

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
