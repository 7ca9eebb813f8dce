// The ports of `barnabas dev`: the requested ones if they are free, or else other free ones.

#pragma once

#include <cstdint>

#include "common/net/socket_address.h"

namespace barnabas::cli {

// The first of `count` ports from `from` on that is taken; 0: all are free on loopback.
uint16_t first_busy_port(uint16_t from, int count);
// The first of `count` ports in a row that are free, from `from` on; 0: there are none.
uint16_t free_ports_from(uint16_t from, int count);

// Twenty consecutive free ports, below the kernel's ephemeral range. While `lock` lives, no other
// `barnabas dev` of this user takes them, even before they are bound.
struct PortBlock {
  uint16_t first = 0;  // 0: there is none
  Fd lock;
};
// Skips the block that begins at `taken`, which has no lock if /tmp is not writable.
PortBlock reserve_ports(uint16_t taken);

}  // namespace barnabas::cli
