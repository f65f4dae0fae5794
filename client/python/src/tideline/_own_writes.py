"""The recent sends and read marks of each user."""

from __future__ import annotations

import threading
import time
from collections import OrderedDict
from typing import NamedTuple

from tideline import _forks
from tideline._values import Name, encode_id
from tideline.v1.inbox_pb2 import OwnWrite

_LIFE = 10  # In seconds. It outlasts a delivery, also across a change of leaders.
_CONVERSATIONS_MAX = 100  # Of one user; the server's limit.
_USERS_MAX = 50_000


class _Written(NamedTuple):
    sent: int
    read: int
    until: float


class OwnWrites:
    """Lists, badges and feeds name them, and so show them before their delivery. Thread-safe."""

    def __init__(self) -> None:
        # By store and user, and then by conversation. In both, the oldest write is first.
        self._users = OrderedDict[tuple[str, str], OrderedDict[str, _Written]]()
        self._locks: dict[_forks.Process, threading.Lock] = {}

    def _lock(self) -> threading.Lock:
        """Guards the users. Each process has its own: a thread of the parent may have held it."""
        return self._locks.setdefault(_forks.process(), threading.Lock())

    def note(
        self, store: str, conversation: Name, user: Name, *, sent: int = 0, read: int = 0
    ) -> None:
        with self._lock():
            now = time.monotonic()
            own = self._users.pop((store, str(user)), None) or OrderedDict()
            if before := own.pop(str(conversation), None):
                sent, read = max(sent, before.sent), max(read, before.read)
            own[str(conversation)] = _Written(sent, read, now + _LIFE)
            while len(own) > _CONVERSATIONS_MAX or next(iter(own.values())).until < now:
                own.popitem(last=False)
            self._users[store, str(user)] = own
            while len(self._users) > _USERS_MAX or self._first_user_until() < now:
                self._users.popitem(last=False)

    def _first_user_until(self) -> float:
        return next(reversed(next(iter(self._users.values())).values())).until

    def of(self, store: str, user: Name) -> list[OwnWrite]:
        with self._lock():
            own = list(self._users.get((store, str(user)), OrderedDict()).items())
        now = time.monotonic()
        return [
            OwnWrite(timeline=encode_id(name), sent_sequence_id=sent, read_sequence_id=read)
            for name, (sent, read, until) in own
            if until >= now
        ]
