"""The fault schedule is repeatable, uses every fault, and stays within the fault model."""

import itertools
import unittest

import faults
import harness
import schedule
from faults.gray import EVERY_LINK, LINKS

ALL = list(faults.load().values())
FAULTS = [fault for fault in ALL if not fault.gray]
GRAY = [fault for fault in ALL if fault.gray]


def first_rounds(seed, chosen=FAULTS):
    return list(itertools.islice(schedule.rounds(seed, chosen), 200))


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

    def test_all_faults_are_the_same_rounds_with_a_few_gray_ones_between_them(self):
        mixed = first_rounds(1, ALL)
        gray = [injections for injections in mixed if any(injection.fault.gray for injection in injections)]
        others = [injections for injections in mixed if injections not in gray]
        self.assertEqual(others, first_rounds(1)[:len(others)])
        self.assertEqual(gray, first_rounds(1, GRAY)[:len(gray)])
        self.assertEqual({injection.fault.name for (injection,) in gray}, {fault.name for fault in GRAY})
        self.assertGreater(len(others), 10 * len(gray))

    def test_one_pass_over_every_link_cuts_each_pair_of_six_nodes_one_way_the_other_way_and_both(self):
        self.assertEqual(len({injection.fault for (injection,) in first_rounds(1, EVERY_LINK)[:45]}), 45)
        self.assertEqual({(one, other) for one, other, both_ways in LINKS if not both_ways},
                         set(itertools.permutations(range(6), 2)))
        self.assertEqual({(one, other) for one, other, both_ways in LINKS if both_ways},
                         set(itertools.combinations(range(6), 2)))


if __name__ == "__main__":
    harness.main()
