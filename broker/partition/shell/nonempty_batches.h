// Consumers do not get batches without records, which clients handle badly: librdkafka assumes its
// limits are too small, kafkajs repeats the fetch, and kafka-go gives up at two in a row. If
// nothing else follows, they get the last empty batch, so that they reach the end.

#pragma once

#include "common/buffer.h"
#include "common/ids.h"

namespace barnabas::partition {

// The batches with records at or after `from`. Copies only if they are not contiguous.
Buffer with_records(const Buffer& bytes, Offset from);
// For `bytes` that have no such batch. Advances `from` past them.
Buffer last_empty_batch(const Buffer& bytes, Offset& from);

}  // namespace barnabas::partition
