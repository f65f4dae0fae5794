"""The decorator of PEP 702, which Python has only from 3.13 on. It warns only in type checkers."""

from typing import TYPE_CHECKING

__all__ = ["deprecated"]

if TYPE_CHECKING:
    from typing_extensions import deprecated
else:

    def deprecated(message: str, /, *, category: None):
        def mark(function):
            function.__deprecated__ = message
            return function

        return mark
