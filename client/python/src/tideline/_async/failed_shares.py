"""The shares of a worker whose handler has failed. All durations are in seconds."""

import time
from collections.abc import Mapping
from dataclasses import dataclass, field

from tideline._async.handler_call import HandlerCall

_PAUSE_MAX = 30
# A call that never returns keeps its thread or task, so the pause grows further with such calls.
_HANGING_PAUSE_MAX = 600


@dataclass(slots=True)
class _Trouble:
    """What a share knows of the event at its position."""

    singles: int = 0  # So many events are still read one by one, this one included.
    failures: int = 0
    failed_at: float = 0
    # Whether a call has outlasted the patience. The worker waits for no further one then.
    has_hung: bool = False
    # The calls that count as failed, but may still succeed.
    late: list[HandlerCall] = field(default_factory=list)
    # The call that runs beside the worker, and is not decided yet.
    retry: HandlerCall | None = None

    def decided(self) -> HandlerCall | None:
        self.late = [call for call in self.late if call.is_running() or call.has_succeeded()]
        retry = self.retry if self.retry and self.retry.is_decided() else None
        return next((call for call in self.late if call.has_succeeded()), retry)

    def is_waiting(self) -> bool:
        pause = max(
            _doubled(self.failures, _PAUSE_MAX), _doubled(len(self.late), _HANGING_PAUSE_MAX)
        )
        return self.retry is not None or time.monotonic() < self.failed_at + pause


def _doubled(count: int, most: int) -> int:
    """0, 1, 2, 4 and so on, for a count of 0, 1, 2, 3."""
    return min((1 << count) // 2, most)


class FailedShares:
    """All keys are lease ids. A share that is in it is read one by one."""

    def __init__(self) -> None:
        self._troubles: dict[int, _Trouble] = {}

    def __contains__(self, lease_id: object) -> bool:
        return lease_id in self._troubles

    def failed(self, call: HandlerCall) -> None:
        """The call has raised, or is still running."""
        trouble = self._troubles.setdefault(call.lease_id, _Trouble())
        events = len(call.page.events)
        trouble.singles, trouble.retry = max(trouble.singles, events), None
        if events == 1:
            trouble.failures, trouble.failed_at = trouble.failures + 1, time.monotonic()
            trouble.has_hung |= call.is_running()
            trouble.late.append(call)

    def handled(self, lease_id: int) -> None:
        """Forgets the calls for the share's old position, so that none takes it back there."""
        trouble = self._troubles.pop(lease_id, None)
        if trouble and trouble.singles > 1:
            self._troubles[lease_id] = _Trouble(trouble.singles - 1)

    def has_hung(self, lease_id: int) -> bool:
        """Whether the handler has hung on the share's next event."""
        return lease_id in self._troubles and self._troubles[lease_id].has_hung

    def retrying(self, call: HandlerCall) -> None:
        """Notes a call for an event on which the handler has hung."""
        self._troubles[call.lease_id].retry = call

    def is_retrying(self) -> bool:
        return any(trouble.retry for trouble in self._troubles.values())

    def decided(self) -> list[HandlerCall]:
        """For each share at most one: a late call that has succeeded, or else its decided retry."""
        return [call for trouble in self._troubles.values() if (call := trouble.decided())]

    def readable(self, positions: Mapping[int, bytes]) -> dict[int, bytes]:
        """Those of a worker's shares that are to be read now. Forgets the ones that it has lost."""
        self._troubles = {key: it for key, it in self._troubles.items() if key in positions}
        waiting = {key for key, it in self._troubles.items() if it.is_waiting()}
        return {key: at for key, at in positions.items() if key not in waiting}
