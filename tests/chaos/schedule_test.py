"""The fault schedule is repeatable, uses every fault, and stays within the fault model."""

import itertools
import unittest

import faults
import harness
import schedule

FAULTS = list(faults.load().values())


def first_rounds(seed):
    return list(itertools.islice(schedule.rounds(seed, FAULTS), 100))


class Schedule(unittest.TestCase):
    def test_the_seed_decides_the_schedule(self):
        self.assertEqual(first_rounds(1), first_rounds(1))
        self.assertNotEqual(first_rounds(1), first_rounds(2))

    def test_the_first_pass_has_every_fault_as_often_as_its_weight(self):
        expected = [fault.name for fault in FAULTS for _ in range(fault.weight)]
        for seed in range(20):
            names = [injection.fault.name for injections in first_rounds(seed) for injection in injections]
            self.assertCountEqual(names[:len(expected)], expected)

    def test_faults_occur_alone_and_overlapping(self):
        self.assertEqual({len(injections) for injections in first_rounds(1)}, {1, 2, 3})

    def test_a_round_has_one_storage_fault_at_most_and_removes_a_copy_only_first(self):
        for injections in itertools.chain.from_iterable(map(first_rounds, range(20))):
            chosen = [injection.fault for injection in injections]
            self.assertLessEqual(sum(fault.removes_copy or fault.needs == "disk" for fault in chosen), 1)
            self.assertFalse(any(fault.removes_copy for fault in chosen[1:]))


if __name__ == "__main__":
    harness.main()
