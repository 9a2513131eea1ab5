"""The result of a list."""

from typing import TypeVar

Row = TypeVar("Row")


class Rows(list[Row]):
    """The rows of all pages. A watch from `revision` misses no change to them."""

    revision: int = 0
