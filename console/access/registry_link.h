// One user's way to the schema registry, with the schemas that it has fetched, or the reason why
// there is none. Not thread-safe.

#pragma once

#include <chrono>
#include <optional>

#include "client/registry/connect.h"
#include "client/registry/record_codec.h"
#include "client/registry/topic_schemas.h"

namespace barnabas::console {

// After this, the brokers are asked again, and a revoked ACL also applies to cached schemas.
inline constexpr std::chrono::seconds kRegistryLinkLifetime{60};
inline constexpr std::chrono::seconds kMissingRegistryLifetime{10};
inline constexpr size_t kSessionSchemaBytes = 1 << 20;

class RegistryLink {
 public:
  RegistryLink(client::Result<client::RegistryClient> connected, Instant now)
      : registry_(std::move(connected)),
        expires_(now + (registry_.has_value() ? kRegistryLinkLifetime : kMissingRegistryLifetime)) {
    if (!registry_) return;
    topics_.emplace(registry_.value(), decoder_.emplace(registry_.value(), kSessionSchemaBytes));
  }
  RegistryLink(const RegistryLink&) = delete;
  RegistryLink& operator=(const RegistryLink&) = delete;

  bool has_expired(Instant now) const { return now >= expires_; }
  // The three functions below may be used only if this succeeds.
  client::Result<void> check() const {
    return registry_.transform([](const auto&) {});
  }
  client::RegistryClient& registry() { return registry_.value(); }
  client::SchemaDecoder& decoder() { return *decoder_; }
  client::TopicSchemas& topics() { return *topics_; }

 private:
  client::Result<client::RegistryClient> registry_;
  const Instant expires_;
  std::optional<client::SchemaDecoder> decoder_;
  std::optional<client::TopicSchemas> topics_;
};

}  // namespace barnabas::console
