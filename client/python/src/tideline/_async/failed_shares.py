"""The shares of a worker whose handler has failed. All durations are in seconds."""

import time
from collections.abc import Callable, Mapping
from dataclasses import dataclass

from tideline._io_async import Task

_PAUSE_FIRST = 1.0
_PAUSE_MAX = 30.0


@dataclass(slots=True)
class _Trouble:
    singles: int = 0  # So many events are still read one by one.
    pause: float = _PAUSE_FIRST
    retry_at: float = 0
    late: Task[bytes] | None = None  # The call for one event. It gives the next position.


class FailedShares:
    """All keys are lease ids. A share that is in it is read one by one."""

    def __init__(self) -> None:
        self._troubles: dict[int, _Trouble] = {}

    def __contains__(self, lease_id: object) -> bool:
        return lease_id in self._troubles

    def failed(self, lease_id: int, events: int, call: Task[bytes]) -> None:
        """The call has failed, or is still running."""
        trouble = self._troubles.setdefault(lease_id, _Trouble())
        trouble.singles = max(trouble.singles, events)
        if events == 1:
            trouble.late, trouble.retry_at = call, time.monotonic() + trouble.pause
            trouble.pause = min(2 * trouble.pause, _PAUSE_MAX)

    def handled(self, lease_id: int) -> None:
        if trouble := self._troubles.get(lease_id):
            trouble.singles, trouble.pause = trouble.singles - 1, _PAUSE_FIRST
            if trouble.singles <= 0:
                del self._troubles[lease_id]

    def collect_late(self, succeeded: Callable[[int, bytes], None]) -> None:
        """Tells of the calls that have succeeded after all."""
        for lease_id, trouble in self._troubles.items():
            if trouble.late is not None and trouble.late.done():
                if not trouble.late.cancelled() and trouble.late.exception() is None:
                    succeeded(lease_id, trouble.late.result())
                trouble.late = None

    def readable(self, positions: Mapping[int, bytes]) -> dict[int, bytes]:
        """Those of a worker's shares that are to be read now. Forgets the ones that it has lost."""
        self._troubles = {key: it for key, it in self._troubles.items() if key in positions}
        now = time.monotonic()
        waiting = {key for key, it in self._troubles.items() if it.late or now < it.retry_at}
        return {key: at for key, at in positions.items() if key not in waiting}
