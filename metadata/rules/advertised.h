// The dynamic advertised.listeners setting. It overrides the address that clients get from the
// broker's file or from `auto`. It is stored on the broker's config resource, so it is committed
// like any other setting, is known to every broker and survives restarts.
//
//   PLAINTEXT://broker.lan:9093,OUTSIDE://kafka.example.com:19093
//   broker.lan:9093                                  if the broker has one listener
//
// Listeners that it omits are unchanged. Brokers reach each other at their registered addresses, so
// a wrong value affects only clients, and the same command can correct it.

#pragma once

#include <absl/status/statusor.h>

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "metadata/image.h"

namespace barnabas::metadata {

inline constexpr std::string_view kAdvertisedListeners = "advertised.listeners";

// Validates `text` and returns its stored form, in which every entry names its listener.
absl::StatusOr<std::string> checked_advertised(std::string_view text, const BrokerImage& broker);

// The broker's dynamic setting; nullptr if it has none.
const std::string* advertised_setting(const Image& image, BrokerId broker);
// Parses a setting that has passed checked_advertised(). `protocol` is left empty.
std::vector<ListenerAddress> read_advertised(std::string_view text);
// The address that the dynamic setting gives to clients of `listener`; nullopt if it has none.
std::optional<ListenerAddress> advertised_address(const Image& image, BrokerId broker,
                                                  std::string_view listener);

}  // namespace barnabas::metadata
