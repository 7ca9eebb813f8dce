// The parts of a TcpLink that only connections beyond the limits use (connection_reserve.h).

#include "common/net/received_bytes.h"
#include "common/net/tcp_link.h"

namespace barnabas {

bool TcpLink::require_broker(SharedLimit exceeded) {
  if (state_ != State::kOpen || !ticket_.move_to_reserve(socket_.get(), exceeded)) return false;
  watch_candidate();
  return true;
}

bool TcpLink::admit_broker() {
  if (!ticket_.confirm()) return false;
  candidate_timer_.cancel();
  return true;
}

void TcpLink::watch_candidate() {
  candidate_timer_.after(ConnectionReserve::kMaxSilence, [this] {
    if (received_bytes(socket_.get()) == 0) return finish(Close::kTimeout);
    candidate_timer_.after(ConnectionReserve::kMaxProofTime, [this] { finish(Close::kTimeout); });
  });
}

}  // namespace barnabas
