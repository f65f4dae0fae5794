"""Measures the client's CPU for an append, beside that of another checkout.

    python bench/appends.py ADDRESS OTHER_CHECKOUT [ROUNDS]

Run hatch_build.py in both checkouts first. Each gets a process, and they take turns. The figures
are medians, after one round of warm-up. The benchmark makes a store, and drops it.
"""

import asyncio
import os
import secrets
import statistics
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path

MESSAGE = {"sender": "ana", "text": "x" * 200}
APPENDS_OF_EACH = {1: 100, 64: 20}  # In a round, by the number of callers.


def check(ids: list[int]) -> None:
    if ids != list(range(ids[0], ids[0] + len(ids))):
        raise AssertionError(f"a caller got the ids {ids}")


def work(address: str, mode: str, callers: int) -> None:
    """Runs a round for each line of input, and prints its CPU and latency in microseconds."""
    import tideline.aio

    count = APPENDS_OF_EACH[callers]
    client, aio = tideline.Client(address), tideline.aio.Client(address)
    store = client.create_store(f"bench-{secrets.token_hex(4)}", {"name": str})
    aio_store = aio.store(store.name)
    rooms = [f"room-{caller}" for caller in range(callers)]

    def thread(room: str) -> None:
        check([store.append(room, MESSAGE).id for _ in range(count)])

    async def task(room: str) -> None:
        check([(await aio_store.append(room, MESSAGE)).id for _ in range(count)])

    async def tasks() -> None:
        await asyncio.gather(*map(task, rooms))

    with client, ThreadPoolExecutor(callers) as threads, asyncio.Runner() as loop:
        for _ in sys.stdin:
            cpu, wall = time.process_time(), time.perf_counter()
            if mode == "threads":
                list(threads.map(thread, rooms))
            else:
                loop.run(tasks())
            cpu, wall = time.process_time() - cpu, time.perf_counter() - wall
            print(cpu / count / callers * 1e6, wall / count * 1e6, flush=True)
        loop.run(aio.close())
        client.drop_store(store.name)


def start(checkout: Path, *arguments: str) -> subprocess.Popen[str]:
    return subprocess.Popen(
        [sys.executable, __file__, "--worker", *arguments],
        env={**os.environ, "PYTHONPATH": str((checkout / "client/python/src").resolve(True))},
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        text=True,
    )


def turn(worker: subprocess.Popen[str]) -> tuple[float, float]:
    print(file=worker.stdin, flush=True)
    assert worker.stdout is not None
    cpu, latency = map(float, worker.stdout.readline().split())
    return cpu, latency


def compare(address: str, other: str, rounds: str = "5") -> None:
    checkouts = Path(__file__).resolve().parents[3], Path(other)
    for mode in ("threads", "asyncio"):
        for callers in map(str, APPENDS_OF_EACH):
            with ExitStack() as ends:
                both = [ends.enter_context(start(it, address, mode, callers)) for it in checkouts]
                turns = [[turn(worker) for worker in both] for _ in range(int(rounds) + 1)][1:]
            for index, name in enumerate(["CPU", "latency"]):
                here, there = (statistics.median(it[n][index] for it in turns) for n in (0, 1))
                figures = f"{here:.0f} µs here, {there:.0f} µs there, ratio {here / there:.2f}"
                print(f"{mode}, {callers} in flight, {name}: {figures}", flush=True)


if __name__ == "__main__":
    match sys.argv[1:]:
        case ["--worker", address, mode, callers]:
            work(address, mode, int(callers))
        case [_, _] | [_, _, _]:
            compare(*sys.argv[1:])
        case _:
            sys.exit(__doc__)
