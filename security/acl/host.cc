#include "security/acl/host.h"

#include <arpa/inet.h>

#include <array>
#include <charconv>
#include <cstring>
#include <optional>

#include "security/acl/acl.h"

namespace barnabas::acl {
namespace {

constexpr unsigned kAddressBits = 128;
constexpr unsigned kMappedPrefixBits = 96;  // IPv4 addresses are kept as ::ffff:a.b.c.d

struct Network {
  std::array<uint8_t, kAddressBits / 8> bytes{};
  unsigned bits = kAddressBits;
};

std::optional<Network> parse_network(std::string_view text) {
  const size_t slash = text.find('/');
  const std::string_view address = text.substr(0, slash);
  std::array<char, INET6_ADDRSTRLEN> terminated{};
  if (address.size() >= terminated.size() || address.find('\0') != std::string_view::npos) {
    return std::nullopt;
  }
  address.copy(terminated.data(), address.size());
  Network out;
  unsigned skipped = 0;
  if (inet_pton(AF_INET, terminated.data(), &out.bytes[kMappedPrefixBits / 8]) == 1) {
    out.bytes[10] = out.bytes[11] = 0xff;
    skipped = kMappedPrefixBits;
  } else if (inet_pton(AF_INET6, terminated.data(), out.bytes.data()) != 1) {
    return std::nullopt;
  }
  if (slash == std::string_view::npos) return out;
  const char* const end = text.data() + text.size();
  const auto [last, error] = std::from_chars(text.data() + slash + 1, end, out.bits);
  if (error != std::errc() || last != end || out.bits > kAddressBits - skipped) return std::nullopt;
  out.bits += skipped;
  return out;
}

}  // namespace

bool host_matches(std::string_view acl_host, std::string_view address) {
  if (acl_host == kWildcard || acl_host == address) return true;
  // An IPv4 address has one spelling.
  if (acl_host.find_first_of(":/") == std::string_view::npos) return false;
  const std::optional<Network> network = parse_network(acl_host);
  const std::optional<Network> client = parse_network(address.substr(0, address.find('%')));
  if (!network.has_value() || !client.has_value()) return false;
  const unsigned whole = network->bits / 8;
  const unsigned rest = network->bits % 8;
  if (std::memcmp(network->bytes.data(), client->bytes.data(), whole) != 0) return false;
  return rest == 0 || ((network->bytes[whole] ^ client->bytes[whole]) >> (8 - rest)) == 0;
}

bool can_match_an_address(std::string_view acl_host) {
  return acl_host == kWildcard || parse_network(acl_host).has_value();
}

}  // namespace barnabas::acl
