"""The checker on written copies of a mirror: each anomaly is found, and each legal copy is clean."""


import harness
from history import (
    TRIM_SENT,
    MirrorRecord,
    mirror_writer,
)
from historycase import HistoryTest


class Mirrors(HistoryTest):
    A, B, NEW_A, NO_A = ("a", False, "1"), ("b", False, "2"), ("a", False, "3"), ("a", True, "4")

    def mirrored(self, source, copy, counts, *, configs=(), starts=(0, 0), committed=None, fault=None, trim=0, **row):
        """A log has the records from offset 0, with None for a hole. `committed`: both logs as read_committed."""
        self.begin()
        if fault:
            self.fault(fault)
        if trim:
            self.add("trimmer", TRIM_SENT, offset=trim)
        self.finish()
        row = {"topic": "t", "partition": 0, "cause": "", "problem": "", "confirmed": True, **row}
        for side, log, stable, start in zip(("source", "copy"), (source, copy), committed or (source, copy), starts,
                                            strict=True):
            row[side] = None if log is None else {"start": start, "end": len(log)}
            for isolation, read in [] if log is None else [("read_uncommitted", log), ("read_committed", stable)]:
                row[side][isolation] = len(read)
                with mirror_writer(self.directory, row["topic"], 0, side, isolation) as add:
                    for offset, record in enumerate(read):
                        if record:
                            add(MirrorRecord(offset, *record))
        self.event("mirror state", partitions=[row], configs={row["topic"]: {
            "cleanup.policy": "delete", "delete.retention.ms": "86400000", "unclean.leader.election.enable": "false",
            **dict(configs)}})
        self.expect(counts)

    def test_both_sides_have_the_same_record_at_each_offset(self):
        log = [self.A, None, self.B]
        self.mirrored(log, log, {})
        for copy in ([self.NEW_A, None, self.B], [None, None, self.B], [self.A, self.B, self.B]):
            self.mirrored(log, copy, {"mirror differs": 2})
        self.mirrored(log, [None, None, self.B], {"mirror differs": 2}, starts=(0, 1))
        self.mirrored(log, [None, None, self.B], {}, starts=(0, 1), trim=1)

    def test_transactions_end_alike_on_both_sides(self):
        log, aborted = [self.A, self.B], [self.A, None]
        self.mirrored(log, log, {}, committed=(aborted, aborted))
        for committed in ((aborted, log), (log, aborted), (log, [self.A])):
            self.mirrored(log, log, {"mirror differs": 1}, committed=committed)

    def test_each_side_may_compact_but_the_latest_values_agree(self):
        compact = {"cleanup.policy": "compact"}
        self.mirrored([None, self.NEW_A], [self.A, self.NEW_A], {}, configs=compact)
        self.mirrored([None, None], [self.A, self.NO_A], {}, configs=compact)
        for source in ([None, self.NEW_A], [None, self.NO_A], [None, None]):
            self.mirrored(source, [self.A, None], {"mirror differs": 2}, configs=compact)

    def test_a_partition_catches_up_or_stops(self):
        log, behind = [self.A, self.B], {"mirror behind": 1}
        self.mirrored(log, [self.A], behind)
        self.mirrored([self.A], log, behind)
        self.mirrored(log, None, behind)
        self.mirrored(None, log, behind)
        self.mirrored([None, self.B], log, behind, starts=(1, 0))
        self.mirrored(log, log, behind, confirmed=False)
        self.mirrored(log, log, behind, problem="the source responds NOT_LEADER_OR_FOLLOWER")

    def test_a_stop_needs_a_cause_in_the_run(self):
        log, stopped = [self.A, self.B], {"mirror stopped": 1}
        for cause in ("source_recreated", "source_overtook", "source_truncated", "compaction_lag", "reverse_conflict"):
            self.mirrored(log, [self.A], stopped, cause=cause, fault="kill-leader")
        self.mirrored(None, log, {}, cause="source_recreated")
        self.mirrored(None, log, stopped, cause="source_truncated")
        self.mirrored([], log, {}, cause="source_recreated", topic="recreated-1")
        self.mirrored([None, None], [self.A], {}, cause="source_overtook", starts=(2, 0))
        self.mirrored([None, self.B], [self.A], stopped, cause="source_overtook", starts=(1, 0))
        self.mirrored([self.B], log, {}, cause="source_truncated", fault="lose-quorum")
        self.mirrored([self.B], log, {}, cause="source_truncated", configs={"unclean.leader.election.enable": "true"})
        for retention, counts in (("1", {}), ("86400000", stopped)):
            self.mirrored([None, self.NEW_A], [self.A], counts, cause="compaction_lag",
                          configs={"cleanup.policy": "compact", "delete.retention.ms": retention})

    def test_the_records_before_a_stop_are_compared(self):
        self.mirrored([self.A, self.B], [self.B], {"mirror differs": 2}, cause="compaction_lag",
                      configs={"cleanup.policy": "compact", "delete.retention.ms": "1"})

    def test_a_group_has_the_offset_of_the_source_within_the_copy(self):
        for source, copy, differences in ((5, 5, 0), (12, 9, 0), (5, 4, 1), (5, 6, 1), (5, None, 1), (12, 12, 1),
                                          (1, 1, 1), (1, 2, 0), (1, 3, 0), (1, 4, 1)):
            self.begin()
            self.finish()
            self.event("mirror offsets", offsets=[
                {"group": "g", "partition": "t-0", "source": source, "copy": copy, "starts": [2, 3], "end": 9}])
            self.expect({"mirror differs": differences} if differences else {})

    def test_a_promoted_partition_stores_each_new_record_once(self):
        self.finish()
        self.event("mirror written", topic="t", partition=0, sent=["a", "b"], stored=["b", "a"])
        self.expect({})
        self.event("mirror written", topic="t", partition=1, sent=["a", "b"], stored=["a", "a", "c"])
        self.expect({"duplicated": 1, "lost": 1, "phantom": 1})


if __name__ == "__main__":
    harness.main()
