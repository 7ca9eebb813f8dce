"""The way back's mapping of positions between a log and its copy, on seeded logs with many identical records."""

import collections
import os
import random
import sys
import unittest

import harness

sys.path.insert(0, os.path.join(harness.ROOT, "examples", "migration"))

from positions import (  # noqa: E402
    Began,
    Content,
    Record,
    first_missing,
    resume_offset,
    shared_end,
    translate,
    uncopied_offsets,
)

SEEDS = 3000


class Log:
    def __init__(self, records=(), end=0):
        self.held, self.start, self.end = list(records), 0, end

    def append(self, content):
        self.held.append(Record(self.end, content))
        self.end += 1

    def records(self, offset):
        return (record for record in self.held if record.offset >= offset)

    def contents(self, offset=0):
        return [record.content for record in self.records(offset)]

    def offset_at(self, timestamp):
        return next((record.offset for record in self.held if record.content.timestamp >= timestamp), self.end)

    def trim(self, offset):
        self.held, self.start = list(self.records(offset)), offset

    def compact(self, end):
        latest = {record.content.key: record for record in self.held if record.offset < end}
        self.held = [record for record in self.held if record.offset >= end or latest[record.content.key] is record]


class Clusters:
    """`source` has the history that `target` has at the same offsets, and then the records in `new`."""

    def __init__(self, seed):
        self.random, self.source = random.Random(seed), Log()
        self.kinds, self.clock, self.jitter = self.random.choice((1, 2, 50)), 10, self.random.choice((0, 0, 3))
        self.write(self.random.choice((0, 1, 20)))
        self.target = Log(self.source.held, self.source.end)
        self.cutover = self.source.end
        self.source.end += 1  # The promotion's marker.
        self.write(self.random.randrange(25))
        self.new = list(self.source.records(self.cutover))

    def write(self, count):
        for _ in range(count):
            self.clock += self.random.random() < 0.2
            self.source.append(Content(self.clock + self.random.randint(0, self.jitter),
                                       b"%d" % self.random.randrange(self.kinds), b"value"))
            self.source.end += self.random.choice((0, 0, 0, 1, 9))  # Markers and aborted records.

    def copy(self, records):
        for record in records:
            self.target.append(record.content)

    def position_after(self, count):
        return self.new[count - 1].offset + 1 if count else self.cutover


class Positions(unittest.TestCase):
    def for_each_seed(self, case):
        for seed in range(SEEDS):
            try:
                case(Clusters(seed))
            except AssertionError as error:
                raise AssertionError(f"seed {seed}") from error

    def test_the_copy_resumes_after_the_targets_last_record_whatever_the_worker_has_stored(self):
        def case(pair):
            copied = pair.random.randint(0, len(pair.new))
            pair.copy(pair.new[:copied])
            for stored in (None, pair.position_after(pair.random.randint(0, copied))):
                position = resume_offset(pair.source, pair.target, stored)
                self.assertEqual(list(pair.source.records(position)), pair.new[copied:])

        self.for_each_seed(case)

    def test_records_that_the_target_has_lost_are_copied_again(self):
        def case(pair):
            kept = pair.random.randint(0, len(pair.new))
            pair.copy(pair.new[:kept])
            position = resume_offset(pair.source, pair.target, pair.position_after(len(pair.new)))
            # A lost record that equals the target's last looks like compaction.
            if pair.target.contents()[-1:] != pair.source.contents()[-1:]:
                self.assertEqual(list(pair.source.records(position)), pair.new[kept:])

        self.for_each_seed(case)

    def test_a_rejected_record_is_not_skipped_although_later_ones_were_accepted(self):
        def case(pair):
            stored = pair.position_after(flushed := pair.random.randint(0, len(pair.new)))
            rejected = pair.source.end
            pair.source.append(Content(pair.clock, b"key", b"rejected"))
            pair.write(pair.random.randrange(5))
            pair.copy(record for record in pair.source.records(pair.cutover) if record.offset != rejected)
            position = resume_offset(pair.source, pair.target, stored)
            self.assertLessEqual(position, rejected)
            self.assertGreaterEqual(position, pair.new[flushed - 1].offset if flushed else 0)

        self.for_each_seed(case)

    def test_compaction_of_the_target_brings_no_history_back(self):
        def case(pair):
            pair.target.compact(pair.target.end)
            position = resume_offset(pair.source, pair.target, None)
            self.assertEqual(list(pair.source.records(position)), pair.new)

        self.for_each_seed(case)

    def test_late_writes_to_the_target_hide_no_new_record(self):
        def case(pair):
            for _ in range(pair.random.randrange(30)):
                pair.target.append(Content(pair.clock, b"0", b"late"))
            self.assertEqual(list(pair.source.records(shared_end(pair.source, pair.target))), pair.new)

        self.for_each_seed(case)

    def test_a_gap_in_the_copy_is_found_until_it_is_copied_again(self):
        def case(pair):
            began = pair.random.choice((Began(), Began(pair.cutover, pair.target.end)))
            lost = pair.source.end
            pair.source.append(Content(pair.clock, b"key", b"lost"))
            pair.write(pair.random.randrange(5))
            pair.target.append(Content(pair.clock, b"other", b"late"))
            pair.copy(record for record in pair.source.records(pair.cutover) if record.offset != lost)
            if compacted := pair.random.random() < 0.5:
                pair.target.compact(pair.random.randint(0, pair.target.end))
            self.assertEqual(first_missing(pair.source, pair.target, began, compacted), lost)
            pair.copy(pair.source.records(lost))
            self.assertIsNone(first_missing(pair.source, pair.target, began, compacted))

        self.for_each_seed(case)

    def test_retention_leaves_no_gap_in_a_complete_copy(self):
        def case(pair):
            began = Began(pair.cutover, pair.target.end)
            pair.copy(pair.new)
            for log in (pair.source, pair.target):
                log.trim(pair.random.randint(0, log.end))
            self.assertIsNone(first_missing(pair.source, pair.target, began, False))

        self.for_each_seed(case)

    def test_records_that_were_deleted_before_their_copy_are_counted(self):
        for skipped in (0, 4):
            source, target = Log(), Log()
            for offset in range(20):
                source.append(content := Content(offset, None, b"value"))
                if not 6 <= offset < 6 + skipped:
                    target.append(content)
            source.trim(10)
            self.assertEqual(uncopied_offsets(source, target, Began(2, 2)), skipped)

    def test_a_group_continues_with_its_first_unread_record(self):
        def case(pair):
            pair.copy(pair.new)
            offset = pair.random.randint(0, pair.source.end)
            translated, exact = translate(pair.source, pair.target, offset, None)
            self.assertTrue(exact)
            self.assertEqual(pair.target.contents(translated), pair.source.contents(offset))

        self.for_each_seed(case)

    def test_a_group_skips_nothing_after_compaction_and_retention(self):
        def case(pair):
            offset = pair.random.randint(0, pair.source.end)
            read = len(pair.source.held) - len(pair.source.contents(offset))
            pair.copy(pair.new)
            unread = set(pair.target.held[read:])
            for log in (pair.source, pair.target):
                if pair.random.random() < 0.3:
                    log.trim(pair.random.randint(0, log.end))
            pair.target.compact(pair.random.randint(0, pair.target.end))
            translated, exact = translate(pair.source, pair.target, offset, None)
            wanted = collections.Counter(record.content for record in pair.target.held if record in unread)
            self.assertLessEqual(wanted, collections.Counter(pair.target.contents(translated)))
            if exact:
                self.assertEqual(pair.target.contents(translated), pair.source.contents(offset))

        self.for_each_seed(case)


if __name__ == "__main__":
    harness.main()
