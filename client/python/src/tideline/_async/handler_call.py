"""One call of a worker's handler. All durations are in seconds."""

import time

from tideline._io_async import Task, wait_any
from tideline.changes import ChangePage


class HandlerCall:
    """It counts as failed when the worker's patience is over, and may still succeed after that."""

    def __init__(
        self,
        lease_id: int,
        page: ChangePage,
        task: Task[None],
        patience: float,
    ) -> None:
        self.lease_id = lease_id
        self.page = page
        self._patience = patience
        self._deadline = time.monotonic() + patience
        self._task = task

    async def wait(self) -> None:
        """Returns when the call has ended, or the patience is over."""
        await wait_any([self._task], self._patience)

    def is_running(self) -> bool:
        return not self._task.done()

    def has_succeeded(self) -> bool:
        return self.error() is None

    def is_decided(self) -> bool:
        """Whether the call has ended, or the patience is over."""
        return self._task.done() or time.monotonic() >= self._deadline

    def error(self) -> BaseException | None:
        """Why a decided call counts as failed; None if it has succeeded."""
        if not self._task.done():
            return TimeoutError(f"the handler has not returned within {self._patience} seconds")
        if self._task.cancelled():
            return RuntimeError("the handler was cancelled")
        return self._task.exception()
