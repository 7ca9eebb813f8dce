"""The checker on written histories: each anomaly is found, and each legal history is clean."""

import itertools
import random
import re
import tracemalloc
from pathlib import Path

import final_state
import harness
import report
from checks.findings import ANOMALIES
from history import (
    ACCEPT_CONFIRMED,
    ACCEPT_SENT,
    ACK,
    ASSIGN,
    BATCH,
    CORRUPT,
    DEAD_LETTER,
    DELIVERED,
    DRAINED,
    FAIL,
    HELD,
    READ,
    RECEIVED,
    SEND,
    STABLE,
    TRIM_SENT,
    TXN_BEGIN,
    TXN_COMMIT_SENT,
    TXN_OFFSET,
    UNKNOWN,
    History,
    write_run,
)
from historycase import LAST, HistoryTest
from kafka.record.default_records import DefaultRecordBatch, DefaultRecordBatchBuilder
from kafka.record.util import calc_crc32c


class Records(HistoryTest):
    def test_an_acknowledged_record_that_is_missing_is_lost(self):
        self.send(1, offset=0)
        self.send(2, offset=1)
        self.fault()
        self.finish([1])
        steps = self.expect({"lost": 1}).examples["lost"].steps
        self.assertEqual([text for _, text in steps], [
            "producer sent record 0:2", "producer got an acknowledgement of record 0:2 at offset 1",
            "fault kill-leader: killed broker-1"])

    def test_a_trim_excuses_only_the_records_below_it(self):
        for value in (1, 2, 3):
            self.send(value, offset=value - 1)
        self.add("trimmer", TRIM_SENT, offset=1)
        self.finish([None, None, 3])
        self.assertIn("record 0:2", self.expect({"lost": 1}).examples["lost"].text)

    def test_acks_1_may_lose_a_record_and_reuse_its_offset(self):
        self.begin(durable=False)
        self.send(1, offset=0)
        self.send(2, offset=0)
        self.finish([2])
        self.assertEqual(self.expect({}).topics["t"].allowed_losses, 1)

    def test_acks_1_may_repeat_only_a_record_that_was_in_flight_during_a_fault(self):
        self.begin(durable=False, ordered=False, resends=True)
        self.send(1, None)
        self.fault()
        self.add("producer", ACK, 1, 0, detail=60_000_000)  # its latency
        self.send(2, offset=1)
        self.finish([1, 2, 1, 2])
        found = self.expect({"duplicated": 1})
        self.assertIn("record 0:2", found.examples["duplicated"].text)
        self.assertEqual(found.topics["t"].allowed_duplicates, 1)

    def test_a_consumed_record_must_survive_even_with_acks_1(self):
        self.begin(durable=False)
        self.send(1, UNKNOWN)
        self.add("consumer", READ, 1, 0)
        self.finish([])
        self.expect({"lost": 1})

    def test_an_unknown_outcome_may_be_stored_late_or_not_at_all(self):
        self.send(1, UNKNOWN)
        self.send(2, None)
        self.send(3, UNKNOWN)
        self.send(4, offset=0)
        self.finish([4, 1])
        self.assertEqual(self.expect({}).topics["t"].unknown, 3)

    def test_a_record_at_two_offsets_is_duplicated_unless_retries_allow_it(self):
        for unique in (True, False):
            self.begin(unique=unique)
            self.send(1, offset=1)
            self.finish([1, 1])
            self.expect({"duplicated": 1} if unique else {})

    def test_swapped_records_are_reordered_unless_retries_allow_it(self):
        for ordered in (True, False):
            self.begin(ordered=ordered)
            self.send(1, offset=1)
            self.send(2, offset=0)
            self.finish([2, 1])
            self.expect({"reordered": 1} if ordered else {})

    def test_two_producers_may_interleave(self):
        self.send(2 << 32, offset=0)
        self.send(1 << 32, offset=1)
        self.finish([2 << 32, 1 << 32])
        self.expect({})

    def test_unsent_rejected_corrupt_and_misrouted_records_are_phantoms(self):
        self.send(1, FAIL)
        self.add("producer", SEND, 2, partition=1)
        self.finish([7, 1, CORRUPT, 2])
        self.expect({"phantom": 4})

    def test_two_records_at_one_offset_conflict(self):
        self.send(1, offset=0)
        self.send(2, offset=0)
        self.finish([2])
        self.assertEqual(set(self.check().counts), {"offset conflict", "lost"})

    def test_a_consumer_must_not_skip(self):
        for value in range(3):
            self.send(value, offset=value)
        self.add("consumer", READ, 0, 0)
        self.add("consumer", READ, 2, 2)
        self.finish([0, 1, 2])
        self.expect({"skipped read": 1})

    def test_a_consumer_goes_backwards_only_after_a_rebalance(self):
        for rebalance in (True, False):
            self.begin()
            self.send(1, offset=0)
            self.add("consumer", READ, 1, 0)
            if rebalance:
                self.add("consumer", ASSIGN)
            self.add("consumer", READ, 1, 0)
            self.finish([1])
            self.expect({} if rebalance else {"repeated read": 1})

    def test_compaction_removes_only_records_with_a_later_one_of_their_key(self):
        for log, counts in [([None, 2, 3], {}), ([1, 2, None], {"lost": 1}), ([None, None, 3], {"lost": 1})]:
            self.begin(compacted=True)
            for value, key in [(1, 5), (2, 6), (3, 5)]:
                self.send(value, offset=value - 1, key=key)
            self.finish(log)
            self.expect(counts)

    def test_an_unfinished_final_read_proves_loss_only_where_it_read(self):
        for value in range(3):
            self.send(value, offset=value)
        self.finish([None, 1], end=False)
        self.expect({"lost": 1, "no progress": 1})

    def test_a_partly_written_last_operation_is_ignored(self):
        self.finish()
        self.check()
        with open(self.directory / "t.producer.ops", "ab") as file:
            file.write(bytes([ACK] * 13))
        self.expect({})

    def test_random_histories_are_clean_until_one_record_is_removed_or_doubled(self):
        for seed in range(30):
            rng, log, acked = random.Random(seed), [], []
            self.begin()
            for value in range(300):
                outcome = rng.choice([ACK, ACK, ACK, FAIL, UNKNOWN, None])
                self.send(value, outcome, len(log) if outcome == ACK else -1)
                acked += [len(log)] * (outcome == ACK)
                log += [value] * (outcome == ACK or outcome != FAIL and rng.random() < 0.5)
            if seed % 3 == 1:
                log[rng.choice(acked)] = None
            elif seed % 3 == 2:
                log.append(rng.choice(log))
            self.finish(log)
            with self.subTest(seed=seed):
                self.expect([{}, {"lost": 1}, {"duplicated": 1}][seed % 3])

    def test_memory_per_record_allows_10_million_records_in_1_gib(self):
        count = 20_000
        for value in range(count):
            self.send(value, offset=value, key=value)
            self.add("consumer", READ, value, value)
        self.finish(range(count))
        tracemalloc.start()
        self.addCleanup(tracemalloc.stop)
        self.expect({})
        self.assertLess(tracemalloc.get_traced_memory()[1] / count, (1 << 30) / 10_000_000)


class Commits(HistoryTest):
    def setUp(self):
        self.begin(group=True)

    def test_an_overwritten_or_missing_offset_went_backwards(self):
        self.fetch(-1)
        self.commit(5)
        self.commit(9)
        self.fetch(9)
        self.fetch(5)
        self.fetch(-1)
        self.finish()
        self.expect({"commit went backwards": 2})

    def test_a_paused_coordinator_may_miss_only_the_commits_since_the_pause(self):
        self.commit(3)
        self.commit(5)
        paused = next(self.clock)
        self.commit(9)
        self.fetch(5)
        self.fetch(3)
        self.event("fault", name="pause-coordinator", text="paused", began=paused, confirmed=True, evidence="paused")
        self.finish()
        self.expect({"commit went backwards": 1})

    def test_a_fetch_that_overlaps_a_commit_may_return_either_offset(self):
        self.commit(5)
        began = next(self.clock)
        self.commit(9)
        self.fetch(5, began)
        self.fetch(9, began)
        self.finish()
        self.expect({})

    def test_an_unknown_commit_may_take_effect_late(self):
        self.commit(5, acked=False)
        self.commit(9)
        self.fetch(5)
        self.finish()
        self.expect({})

    def test_a_member_may_commit_a_lower_offset(self):
        self.commit(9)
        self.commit(5)
        self.fetch(5)
        self.finish()
        self.expect({})

    def test_an_offset_that_was_not_yet_committed_is_a_phantom(self):
        self.fetch(5)
        self.commit(5)
        self.finish()
        self.expect({"phantom commit": 1})


class Transactions(HistoryTest):
    """Each transaction has two records, and commits the number after them as its offset."""

    def setUp(self):
        self.begin(transactional=True)

    def transaction(self, first, commit_sent=True, acked_at=None, offset_after=None):
        self.add("producer", TXN_BEGIN, first, detail=2)
        for value in (first, first + 1):
            self.send(value, outcome=None)
        if commit_sent:
            self.add("producer", TXN_COMMIT_SENT, first)
        for number in range(0 if acked_at is None else 2):
            self.add("producer", ACK, first + number, acked_at + number)
        if offset_after is not None:
            self.add("producer", TXN_OFFSET, offset=offset_after)

    def test_commits_aborts_and_either_outcome_of_an_unanswered_commit_are_clean(self):
        self.transaction(0, commit_sent=False, offset_after=-1)
        self.transaction(2, acked_at=0, offset_after=4)
        self.transaction(4, offset_after=4)
        self.transaction(6, offset_after=8)
        self.add("settler", STABLE, 9, 5)
        self.add("settler", STABLE, 9, 9)
        self.finish([2, 3, None, 6, 7])
        self.expect({})

    def test_a_record_of_an_aborted_transaction_is_an_aborted_read(self):
        self.transaction(0, commit_sent=False)
        self.finish([0, 1])
        self.expect({"aborted read": 2})

    def test_a_read_before_the_commit_is_an_aborted_read(self):
        self.transaction(0, commit_sent=False)
        self.add("consumer", READ, 0, 0)
        self.add("producer", TXN_COMMIT_SENT, 0)
        self.finish([0, 1])
        self.assertIn("still open", self.expect({"aborted read": 1}).examples["aborted read"].text)

    def test_half_of_a_transaction_is_a_partial_commit(self):
        self.transaction(0)
        self.finish([0])
        self.expect({"partial commit": 1})

    def test_an_acknowledged_commit_that_is_missing_is_lost(self):
        self.transaction(0, acked_at=0)
        self.finish()
        self.expect({"lost": 2})

    def test_an_offset_without_its_records_is_apart_from_its_output(self):
        self.transaction(0, offset_after=2)
        self.finish()
        self.expect({"offset apart from output": 1})

    def test_records_without_their_offset_are_apart_from_it(self):
        self.transaction(0, acked_at=0, offset_after=2)
        self.transaction(2, acked_at=3, offset_after=2)
        self.finish([0, 1, None, 2, 3])
        self.expect({"offset apart from output": 1})

    def test_a_paused_coordinator_may_miss_only_the_transactions_since_the_pause(self):
        self.transaction(0, acked_at=0, offset_after=2)
        self.transaction(2, acked_at=3, offset_after=4)
        self.transaction(4, commit_sent=False, offset_after=4)
        paused = next(self.clock)
        self.transaction(6, acked_at=6, offset_after=4)
        self.transaction(8, acked_at=9, offset_after=2)
        self.transaction(10, commit_sent=False, offset_after=12)
        self.event("fault", name="pause-coordinator", text="paused", began=paused, confirmed=True, evidence="paused")
        self.finish([0, 1, None, 2, 3, None, 6, 7, None, 8, 9])
        self.expect({"offset apart from output": 2})

    def test_a_last_stable_offset_below_the_high_watermark_is_stuck(self):
        self.transaction(0, offset_after=2)
        self.add("settler", STABLE, 9, 1)
        self.finish([0])
        self.expect({"stuck last stable offset": 1})


class Shares(HistoryTest):
    def verdict(self, *steps):
        """The anomalies after these operations on one record."""
        self.begin(shared=True)
        self.send(5, offset=0)
        for kind in steps:
            self.add("member", kind, 5, 0)
        self.finish([5])
        self.add("member", ACCEPT_CONFIRMED, LAST, LAST)
        self.add("settler", DRAINED, offset=1)
        return dict(self.check().counts)

    def test_legal_endings_are_clean(self):
        for steps in ([ACCEPT_SENT, ACCEPT_CONFIRMED], [ACCEPT_SENT], [DEAD_LETTER, DEAD_LETTER],
                      [ACCEPT_SENT, DELIVERED, DEAD_LETTER], [ACCEPT_SENT, DELIVERED, ACCEPT_SENT, ACCEPT_CONFIRMED]):
            self.assertEqual(self.verdict(DELIVERED, *steps), {}, steps)

    def test_a_record_must_be_accepted_or_a_dead_letter(self):
        self.assertEqual([self.verdict(), self.verdict(DELIVERED)], [{"unfinished record": 1}] * 2)

    def test_a_confirmed_accept_is_final(self):
        for kind in (DELIVERED, DEAD_LETTER, ACCEPT_CONFIRMED):
            self.assertEqual(self.verdict(DELIVERED, ACCEPT_SENT, ACCEPT_CONFIRMED, kind), {"returned after accept": 1})


class KeyOrder(HistoryTest):
    """A step is a member, an operation and an offset."""

    @staticmethod
    def gets(member, offset):
        return [(member, DELIVERED, offset), (member, RECEIVED, offset)]

    @staticmethod
    def accepts(member, offset):
        return [(member, HELD, offset), (member, ACCEPT_SENT, offset), (member, ACCEPT_CONFIRMED, offset)]

    def verdict(self, steps, keys=(7, 7), key_ordered=True):
        self.begin(shared=True, key_ordered=key_ordered)
        values = [100 + offset for offset in range(len(keys))]
        for offset, key in enumerate(keys):
            self.send(values[offset], offset=offset, key=key)
        for member, kind, offset in steps:
            self.add(member, kind, values[offset], offset)
        self.finish(values)
        self.add("a", ACCEPT_CONFIRMED, LAST, LAST)
        self.add("settler", DRAINED, offset=0)
        return dict(self.check().counts)

    def test_legal_histories_are_clean(self):
        gets, accepts = self.gets, self.accepts
        for name, steps in {
            "in order": gets("a", 0) + accepts("a", 0) + gets("b", 1),
            "a retry": gets("a", 0) + gets("b", 0) + accepts("b", 0) + gets("a", 1),
            "a waiting fetch": [("b", DELIVERED, 1), *gets("a", 0), *accepts("a", 0), ("b", RECEIVED, 1)],
            "a late confirmation": gets("a", 0) + accepts("a", 0)[:2] + gets("b", 1) + accepts("a", 0)[2:],
            "a lost confirmation": [*gets("a", 0), ("a", ACCEPT_SENT, 0), *gets("b", 1)],
            "a lost accept": [*gets("a", 0), ("a", ACCEPT_SENT, 0), *gets("b", 0), *accepts("b", 0), *gets("b", 1)],
            "an expired lock": [*gets("a", 0), *gets("b", 0), *accepts("b", 0), *gets("b", 1), ("a", ACCEPT_SENT, 0)],
            "a late response": [("a", DELIVERED, 0), *gets("b", 0), *accepts("b", 0), *gets("b", 1),
                                ("a", RECEIVED, 0)],
            "only lost responses": [*gets("b", 1), ("settler", DEAD_LETTER, 0)],
        }.items():
            self.assertEqual(self.verdict(steps), {}, name)

    def test_a_record_must_wait_for_the_earlier_one(self):
        gets, accepts = self.gets, self.accepts
        for name, steps in {
            "reversed": gets("a", 1) + gets("a", 0),
            "two members at once": gets("a", 0) + gets("b", 1) + accepts("a", 0),
            "one poll": [("a", DELIVERED, 0), *gets("a", 1), ("a", RECEIVED, 0), *accepts("a", 0)],
            "before a retry": gets("a", 0) + gets("a", 1) + gets("b", 0),
            "before a reject": [*gets("a", 0), *gets("b", 1), ("a", HELD, 0)],
            "an accept that a new leader forgot": [*gets("a", 0), ("a", ACCEPT_SENT, 0), *gets("b", 1), *gets("a", 0)],
            "only its first delivery is early": gets("b", 1) + gets("a", 0) + accepts("a", 0) + gets("b", 1),
        }.items():
            self.assertEqual(self.verdict(steps), {"out of key order": 1}, name)
            self.assertEqual(self.verdict(steps, keys=(7, 8)), {}, name)
            self.assertEqual(self.verdict(steps, key_ordered=False), {}, name)

    def test_every_earlier_record_of_the_key_counts(self):
        self.assertEqual(self.verdict(self.gets("a", 3) + self.gets("a", 0), keys=(7, 8, 7, 7)),
                         {"out of key order": 1})


class Cluster(HistoryTest):
    def test_replicas_must_be_equal_below_the_end(self):
        diverged = {"diverged replicas": 1}
        for third, counts in [([(0, 7), (1, 8)], {}), ([(0, 7), (1, 8), (LAST + 1, 9)], {}),
                              ([(0, 7), (1, 9)], diverged), ([(0, 7)], diverged), ([(1, 8)], diverged)]:
            self.begin()
            self.finish()
            for number, batches in enumerate([[(0, 7), (1, 8)], [(0, 7), (1, 8)], third]):
                for offset, checksum in batches:
                    self.add(f"replica-{number}", BATCH, checksum, offset)
            self.expect(counts)

    def test_compacted_replicas_must_have_the_same_committed_record_for_each_key(self):
        def log(*steps):
            batches = []
            for offset, producer, key, value in steps:
                builder = DefaultRecordBatchBuilder(2, 0, producer >= 0, producer, -1 if producer < 0 else 0,
                                                    -1 if producer < 0 else 0, 1000)
                builder.append(0, 0, key, value, [])
                batch = builder.build()
                batch[:8] = offset.to_bytes(8)
                if key in (abort, commit):
                    batch[22] |= DefaultRecordBatch.CONTROL_MASK
                    batch[17:21] = calc_crc32c(batch[21:]).to_bytes(4)
                batches.append(DefaultRecordBatch(batch))
            return final_state.latest_records(batches)

        abort, commit = bytes(4), (1).to_bytes(4)
        whole = log((0, -1, b"a", b"1"), (1, 7, b"a", b"2"), (2, 7, commit, b""), (3, 7, b"a", b"3"),
                    (4, 7, abort, b""), (5, -1, b"b", b"4"), (6, -1, b"b", None))
        for other, counts in [(log((1, -1, b"a", b"2")), {}), (log((3, -1, b"a", b"3")), {"diverged replicas": 1})]:
            self.begin()
            self.finish()
            self.event("compacted replicas", partition="t-0", replicas={"broker-1": whole, "broker-2": other})
            self.expect(counts)

    def test_a_recreated_topic_has_no_record_and_no_offset(self):
        self.finish()
        for end, committed in [(0, -1001), (1, -1001), (0, 1)]:
            self.event("final recreated", topic="a", end=end, committed=committed)
        self.expect({"outlived its topic": 2})

    def test_an_undeleted_topic_has_its_record_and_its_offset(self):
        self.finish()
        for end, committed in [(1, 1), (0, 1), (1, -1001)]:
            self.event("final undeleted", topic="a", end=end, committed=committed)
        self.expect({"incomplete undelete": 2})

    def test_a_topic_is_in_its_acknowledged_state_or_in_an_unknown_one(self):
        lost = {"lost metadata change": 1}
        for states, counts in [({"a": 2}, {}), ({"a": 3}, {}), ({"a": 1}, lost), ({}, lost), ({"a": 2, "b": 1}, lost)]:
            self.begin()
            self.finish()
            self.change(1)
            self.change(2)
            self.change(3, acked=False)
            self.event("final topics", states=states)
            self.expect(counts)

    def test_every_broker_has_the_acknowledged_value_of_a_key(self):
        self.finish()
        self.change("1", kind="setting")
        self.change("2", kind="setting")
        for broker, states in enumerate([{"a": "2"}, {"a": "1"}, {}]):
            self.event("final settings", broker=broker, states=states)
        self.expect({"lost metadata change": 2})

    def test_topic_changes_do_not_count_as_progress_of_keys_and_log_levels(self):
        self.change("1", kind="setting")
        self.change("DEBUG", kind="level")
        self.finish()
        self.change(1)
        self.expect({"no progress": 2})

    def test_each_acknowledged_input_is_in_the_output_once(self):
        for log, counts in [([1, None, 2], {}), ([1], {"lost": 1}), ([1, 2, None, 2], {"duplicated": 1})]:
            self.begin(transactional=True, copied=True)
            self.send(1)
            self.send(2)
            self.finish(log)
            self.expect(counts)

    def test_a_deleted_topic_must_not_return(self):
        self.finish()
        self.change(1)
        self.change(None)
        self.event("final topics", states={"a": 1})
        self.expect({"lost metadata change": 1})

    def test_only_an_unexplained_exit_is_an_anomaly(self):
        self.event("exit", process="broker-1", status=1, expected=True, log="")
        self.event("exit", process="broker-2", status=-6, expected=False, log="Check failed")
        self.finish()
        self.assertIn("broker-2", self.expect({"unexpected exit": 1}).examples["unexpected exit"].text)

    def test_progress_must_come_after_the_last_fault(self):
        self.change(1)
        self.finish()
        self.event("healed")
        self.expect({"no progress": 2})  # the topic and the admin client

    def test_a_cluster_that_stays_unhealthy_made_no_progress(self):
        self.event("stuck", text="not healthy", detail="")
        self.finish()
        self.expect({"no progress": 1})

    def test_every_anomaly_has_a_violating_history(self):
        tests = "".join(path.read_text() for path in Path(__file__).parent.glob("checker*_test.py"))
        self.assertEqual([name for name in ANOMALIES if not re.search(f'[{{ ]"{name}"[:,] ', tests)], [])


class Schemas(HistoryTest):
    def setUp(self):
        super().setUp()
        self.finish()
        self.event("schema acked", id=1, text="a")

    def test_a_schema_may_be_registered_again_and_a_record_may_have_no_outcome(self):
        self.event("schema acked", id=1, text="a")
        self.event("schema read", id=1, text="a", url="broker")
        self.event("record accepted", key="valid-1", valid=True)
        self.event("record refused", key="invalid-1", valid=False)
        self.event("final validated", keys=["valid-1", "valid-1", "valid-2"])
        self.expect({})

    def test_ids_and_schemas_correspond_one_to_one(self):
        self.event("schema acked", id=1, text="b")
        self.event("schema acked", id=2, text="a")
        self.event("schema read", id=1, text="c", url="broker")
        self.expect({"schema id conflict": 3})

    def test_an_acknowledged_id_must_resolve(self):
        self.event("schema read", id=1, text=None, url="broker")
        self.expect({"lost schema": 1})

    def test_exactly_the_valid_records_are_stored(self):
        self.event("record accepted", key="valid-1", valid=True)
        self.event("record refused", key="valid-2", valid=True)
        self.event("record accepted", key="invalid-1", valid=False)
        self.event("final validated", keys=["invalid-1", "invalid-2"])
        self.expect({"wrong validation": 3, "lost": 1})


class GrayRounds(HistoryTest):
    def test_a_lasting_outage_and_a_needless_demotion_are_anomalies(self):
        self.event("lasting outage", text="gray-leader-cut: no progress in t")
        self.event("needless demotion", text="gray-overload: broker-1")
        self.finish()
        self.expect({"lasting outage": 1, "needless demotion": 1})


class Report(HistoryTest):
    def verdict(self):
        return report.verdict(History(self.directory), self.check())

    def test_a_run_is_clean_only_if_a_fault_took_effect(self):
        self.fault(confirmed=False)
        self.finish()
        self.assertEqual(self.verdict()[0], 2)
        self.fault()
        self.assertEqual(self.verdict(), (
            0, "CLEAN: 0 anomalies; 1 records acknowledged, 1 faults injected, 1 unconfirmed, 0 skipped"))
        self.send(5, offset=5)
        self.assertEqual(self.verdict()[0], 1)

    def test_the_page_escapes_text_and_loads_nothing(self):
        text = '<script src="x">&'
        write_run(self.directory, {"t": self.guarantee}, command=text)
        self.fault(name=text, text=text)
        self.event("skipped", name=text, reason=text)
        self.event("exit", process=text, status=1, expected=False, log=text)
        self.finish()
        page = report.render(History(self.directory), self.check())
        self.assertIn("&lt;script src=&quot;x&quot;&gt;&amp;", page)
        self.assertNotRegex(page, r'<script|<link|<img|src="|url\(')

    def test_the_write_gap_of_a_fault_is_the_time_between_two_acknowledgements(self):
        self.send(1, offset=0)
        self.fault()
        self.clock = itertools.count(next(self.clock) + 2_500_000_000, 1000)
        self.send(2, offset=1)
        self.finish([1, 2])
        self.assertRegex(report.render(History(self.directory), self.check()), "kill-leader</td>.{0,50}>2.50 s<")


if __name__ == "__main__":
    harness.main()
