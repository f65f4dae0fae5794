"""A checkpointer for LangGraph. It needs the extra `tideline-client[langgraph]`."""

import asyncio
from collections.abc import AsyncIterator, Iterator, Sequence
from datetime import datetime
from heapq import merge
from itertools import islice
from typing import Any, TypeAlias

from langchain_core.runnables import RunnableConfig
from langgraph.checkpoint.base import (
    WRITES_IDX_MAP,
    BaseCheckpointSaver,
    ChannelVersions,
    Checkpoint,
    CheckpointMetadata,
    CheckpointTuple,
    get_checkpoint_id,
    get_checkpoint_metadata,
)
from langgraph.checkpoint.serde.base import SerializerProtocol

from tideline import Client
from tideline._agents.checkpoints import Checkpoints, Loaded
from tideline._agents.threads import Threads, required_name

__all__ = ["TidelineSaver"]

_Names: TypeAlias = list[str]  # Within the class, `list` is a method.


class TidelineSaver(BaseCheckpointSaver[int]):
    """Stores each element of a list once, so a thread's size follows that of its messages.

    Values may have any size. The async methods run the blocking ones in asyncio's executor.
    """

    def __init__(
        self, client: Client, store: str = "checkpoints", *, serde: SerializerProtocol | None = None
    ) -> None:
        """The first call creates the store, or refuses one with a TTL or a cap.

        Elements are recognised by their bytes, so a `serde` that encrypts stores lists whole.
        """
        super().__init__(serde=serde)
        self._threads = Threads(client, store)

    def get_tuple(self, config: RunnableConfig) -> CheckpointTuple | None:
        thread, namespace = _address(config)
        loaded = self._of(thread).get(namespace, get_checkpoint_id(config))
        return None if loaded is None else _tuple(loaded)

    def list(
        self,
        config: RunnableConfig | None,
        *,
        filter: dict[str, Any] | None = None,  # noqa: A002 (LangGraph's name)
        before: RunnableConfig | None = None,
        limit: int | None = None,
    ) -> Iterator[CheckpointTuple]:
        """The newest first. Without a `thread_id`, it reads all threads of the store."""
        given = (config or {}).get("configurable", {})
        only, end = given.get("checkpoint_id"), get_checkpoint_id(before) if before else None

        def wanted(checkpoint: str) -> bool:
            return (not only or checkpoint == only) and (not end or checkpoint < end)

        histories = [
            self._of(thread).history(given.get("checkpoint_ns"), wanted, filter or {})
            for thread in ([given["thread_id"]] if "thread_id" in given else self._threads.names())
        ]
        merged = merge(*histories, key=lambda loaded: loaded.checkpoint["id"], reverse=True)
        yield from map(_tuple, islice(merged, None if limit is None else max(limit, 0)))

    def put(
        self,
        config: RunnableConfig,
        checkpoint: Checkpoint,
        metadata: CheckpointMetadata,
        new_versions: ChannelVersions,
    ) -> RunnableConfig:
        thread, namespace = _address(config)
        parent = get_checkpoint_id(config) or ""
        metadata = get_checkpoint_metadata(config, metadata)
        self._of(thread).put(namespace, parent, checkpoint, metadata, new_versions)
        return _config(thread, namespace, checkpoint["id"])

    def put_writes(
        self,
        config: RunnableConfig,
        writes: Sequence[tuple[str, Any]],
        task_id: str,
        task_path: str = "",
    ) -> None:
        thread, namespace = _address(config)
        checkpoint = required_name(get_checkpoint_id(config), "checkpoint_id")
        indexed = [
            (WRITES_IDX_MAP.get(channel, index), channel, value)
            for index, (channel, value) in enumerate(writes)
        ]
        self._of(thread).put_writes(namespace, checkpoint, task_id, task_path, indexed)

    def get_delta_channel_history(
        self, *, config: RunnableConfig, channels: Sequence[str]
    ) -> dict[str, Any]:
        """Reads the thread once, where the inherited method would search it for each ancestor."""
        thread, namespace = _address(config)
        return self._of(thread).deltas(namespace, get_checkpoint_id(config), channels)

    def delete_thread(self, thread_id: str) -> None:
        """Stop the thread's graph first. A step that it saves meanwhile may lose its values."""
        self._threads.delete(required_name(thread_id, "thread_id"))

    def delete_idle_threads(self, before: datetime) -> _Names:
        """Deletes the threads that were last written before this time, and returns their ids."""
        return self._threads.delete_idle(before)

    def delete_for_runs(self, run_ids: Sequence[str]) -> None:
        """Reads all threads of the store. A later DeltaChannel may need what it deletes."""
        runs = {str(run) for run in _several(run_ids, "run_ids")}
        for thread in self._threads.names() if runs else ():
            self._of(thread).delete_runs(runs)

    def copy_thread(self, source_thread_id: str, target_thread_id: str) -> None:
        """It is not atomic. After an error, repeat it."""
        self._of(source_thread_id).copy_to(self._of(target_thread_id))

    def prune(self, thread_ids: Sequence[str], *, strategy: str = "keep_latest") -> None:
        """Keeps each namespace's latest checkpoint, or with the strategy "delete" nothing.

        The ancestors that a DeltaChannel needs stay. A graph may go on meanwhile, but not fork.
        """
        if strategy not in ("keep_latest", "delete"):
            raise ValueError(f'strategy is {strategy!r}; it must be "keep_latest" or "delete"')
        for thread in _several(thread_ids, "thread_ids"):
            if strategy == "delete":
                self.delete_thread(thread)
            else:
                self._of(thread).keep_latest()

    async def aget_tuple(self, config: RunnableConfig) -> CheckpointTuple | None:
        return await asyncio.to_thread(self.get_tuple, config)

    async def alist(
        self,
        config: RunnableConfig | None,
        *,
        filter: dict[str, Any] | None = None,  # noqa: A002 (LangGraph's name)
        before: RunnableConfig | None = None,
        limit: int | None = None,
    ) -> AsyncIterator[CheckpointTuple]:
        found = self.list(config, filter=filter, before=before, limit=limit)
        while (each := await asyncio.to_thread(lambda: next(found, None))) is not None:
            yield each

    async def aput(
        self,
        config: RunnableConfig,
        checkpoint: Checkpoint,
        metadata: CheckpointMetadata,
        new_versions: ChannelVersions,
    ) -> RunnableConfig:
        return await asyncio.to_thread(self.put, config, checkpoint, metadata, new_versions)

    async def aput_writes(
        self,
        config: RunnableConfig,
        writes: Sequence[tuple[str, Any]],
        task_id: str,
        task_path: str = "",
    ) -> None:
        await asyncio.to_thread(self.put_writes, config, writes, task_id, task_path)

    async def aget_delta_channel_history(
        self, *, config: RunnableConfig, channels: Sequence[str]
    ) -> dict[str, Any]:
        return await asyncio.to_thread(
            self.get_delta_channel_history, config=config, channels=channels
        )

    async def adelete_thread(self, thread_id: str) -> None:
        await asyncio.to_thread(self.delete_thread, thread_id)

    async def adelete_idle_threads(self, before: datetime) -> _Names:
        return await asyncio.to_thread(self.delete_idle_threads, before)

    async def adelete_for_runs(self, run_ids: Sequence[str]) -> None:
        await asyncio.to_thread(self.delete_for_runs, run_ids)

    async def acopy_thread(self, source_thread_id: str, target_thread_id: str) -> None:
        await asyncio.to_thread(self.copy_thread, source_thread_id, target_thread_id)

    async def aprune(self, thread_ids: Sequence[str], *, strategy: str = "keep_latest") -> None:
        await asyncio.to_thread(self.prune, thread_ids, strategy=strategy)

    def _of(self, thread_id: object) -> Checkpoints:
        thread = required_name(thread_id, "thread_id")
        return Checkpoints(self._threads.store, thread, self.serde)


def _address(config: RunnableConfig) -> tuple[str, str]:
    given = config.get("configurable", {})
    return required_name(given.get("thread_id"), "thread_id"), given.get("checkpoint_ns") or ""


def _several(names: Sequence[str], field: str) -> Sequence[str]:
    if isinstance(names, str):
        raise TypeError(f"{field} is the string {names!r}; pass a list")
    return names


def _config(thread: str, namespace: str, checkpoint: str) -> RunnableConfig:
    address = {"thread_id": thread, "checkpoint_ns": namespace, "checkpoint_id": checkpoint}
    return {"configurable": address}


def _tuple(loaded: Loaded) -> CheckpointTuple:
    thread, namespace = loaded.thread, loaded.namespace
    return CheckpointTuple(
        config=_config(thread, namespace, loaded.checkpoint["id"]),
        checkpoint=loaded.checkpoint,
        metadata=loaded.metadata,
        parent_config=_config(thread, namespace, loaded.parent) if loaded.parent else None,
        pending_writes=loaded.writes,
    )
