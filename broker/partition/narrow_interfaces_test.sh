#!/bin/bash
# Outside broker/partition, only a feature's narrow interface may reach a replica's parts.
# Reads the tree itself, so it is run each time (tag "external").
set -euo pipefail
export LC_ALL=C
cd "$(dirname "$(realpath "${BASH_SOURCE[0]}")")/../.."

callers=$(grep -rlE --include='*.cc' --include='*.h' '(\.|->)locked\(\)' broker)
diff - <(grep -v '^broker/partition/' <<<"$callers" | sort) <<'FILES'
broker/directories/move_source.cc
broker/mirror/replica/mirror_target.cc
broker/scrub/repair_target.h
broker/tier/replica/tier_source.cc
FILES
