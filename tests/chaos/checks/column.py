"""A map from integers to integers that takes a few bytes per entry when the keys are mostly consecutive."""

from array import array
from collections.abc import Iterator

PAGE_BITS = 10
PAGE_MASK = (1 << PAGE_BITS) - 1
ABSENT = -1


class Column:
    def __init__(self, typecode: str = "q") -> None:
        self.empty = array(typecode, [ABSENT]) * (1 << PAGE_BITS)
        self.pages: dict[int, array[int]] = {}

    def get(self, key: int) -> int:
        return self.pages.get(key >> PAGE_BITS, self.empty)[key & PAGE_MASK]

    def set(self, key: int, value: int) -> None:
        page = self.pages.get(key >> PAGE_BITS)
        if page is None:
            page = self.pages[key >> PAGE_BITS] = self.empty[:]
        page[key & PAGE_MASK] = value

    def items(self) -> Iterator[tuple[int, int]]:
        """In the order of the keys."""
        for number in sorted(self.pages):
            for key, value in enumerate(self.pages[number], number << PAGE_BITS):
                if value != ABSENT:
                    yield key, value
