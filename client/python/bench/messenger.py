"""Makes the calls of `tideline bench messenger --costs clients`.

The lab's `ClientProcess` describes the protocol. A third argument chooses threads or asyncio.
"""

import asyncio
import base64
import json
import sys
import time
from collections.abc import Iterable
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import tideline
import tideline.aio

Item = dict[str, Any]


def begin(chat: Any, call: str, item: Item) -> Any:
    """The result, or with asyncio what to await for it."""
    match call:
        case "send":
            return chat.send(item["conversation"], item["user"], {"text": item["text"]})
        case "mark":
            return chat.mark_read(item["conversation"], item["user"], item["id"])
        case "list":
            return chat.conversations(item["user"], from_inbox=True).page()
        case "search":
            return chat.search(item["user"], item["text"]).page()
        case _:
            position = base64.urlsafe_b64decode(item["position"] + "==")
            return chat.sync(item["user"], position, page_size=1000)


def answer(call: str, result: Any) -> list[str]:
    match call:
        case "send":
            return [str(result.id)]
        case "mark":
            return [str(result)]
        case "list":
            return [row.last.message["text"] for row in result.items]
        case "search":
            return [hit.item.message["text"] for hit in result.items]
        case _:
            return [event.entry.message["text"] for event in result.events]


class Turn:
    def __init__(self, job: dict[str, Any]) -> None:
        self.call: str = job["call"]
        self.callers = range(job["callers"])
        self.open: Iterable[tuple[int, Item]] = iter(list(enumerate(job["items"])))
        self.answers: list[list[str]] = [[]] * len(job["items"])
        self.seconds: list[float] = []

    def in_thread(self, chat: Any) -> None:
        for index, item in self.open:
            start = time.perf_counter()
            self.answers[index] = answer(self.call, begin(chat, self.call, item))
            self.seconds.append(time.perf_counter() - start)

    async def in_task(self, chat: Any) -> None:
        for index, item in self.open:
            start = time.perf_counter()
            self.answers[index] = answer(self.call, await begin(chat, self.call, item))
            self.seconds.append(time.perf_counter() - start)

    async def in_tasks(self, chat: Any) -> None:
        await asyncio.gather(*(self.in_task(chat) for _ in self.callers))


def main(addresses: str, prefix: str, mode: str) -> None:
    client, aio = tideline.Client(addresses, timeout=60), tideline.aio.Client(addresses, timeout=60)
    print("ready", flush=True)
    with client, ThreadPoolExecutor(1000) as threads, asyncio.Runner() as loop:
        for line in sys.stdin:
            turn = Turn(json.loads(line))
            before = time.process_time()
            if mode == "threads":
                list(threads.map(turn.in_thread, [client.messenger(prefix) for _ in turn.callers]))
            else:
                loop.run(turn.in_tasks(aio.messenger(prefix)))
            cpu_us, ms = (time.process_time() - before) * 1e6, sum(turn.seconds) * 1e3
            print(json.dumps({"cpu_us": cpu_us, "ms": ms, "answers": turn.answers}), flush=True)
        loop.run(aio.close())


if __name__ == "__main__":
    main(*sys.argv[1:])
