"""How one piece of logic serves both the blocking client and the one for asyncio.

The logic never waits itself.  It is a generator, which yields a Wait and is resumed later.  run()
and run_async() do the waiting.
"""

import asyncio
import contextlib
import queue
import time
from collections.abc import Callable, Generator
from typing import NamedTuple, TypeVar

T = TypeVar("T")
# A queue refuses a very long timeout.
_WAIT_MAX = 3600.0


class Bell:
    """Wakes one waiter.  Any thread may ring it, and so may a signal handler."""

    def __init__(self) -> None:
        self._rings: queue.SimpleQueue[None] = queue.SimpleQueue()
        self._wake_task: Callable[[], object] | None = None

    def ring(self) -> None:
        if self._rings.empty():
            self._rings.put(None)
        if wake := self._wake_task:
            # The event loop may be closed by now.
            with contextlib.suppress(RuntimeError):
                wake()

    def wait(self, seconds: float) -> None:
        with contextlib.suppress(queue.Empty):
            self._rings.get(timeout=seconds)

    async def wait_async(self, seconds: float) -> None:
        loop, woken = asyncio.get_running_loop(), asyncio.Event()
        timer = loop.call_later(seconds, woken.set)
        self._wake_task = lambda: loop.call_soon_threadsafe(woken.set)
        try:
            # Other tasks get their turn even if the bell has already rung.
            await (woken.wait() if self._rings.empty() else asyncio.sleep(0))
        finally:
            self._wake_task = None
            timer.cancel()
        self.wait(0)


class Wait(NamedTuple):
    """Asks to be resumed when the bell rings, or at a time of time.monotonic(), or earlier."""

    bell: Bell
    until: float

    def seconds(self) -> float:
        return min(max(0, self.until - time.monotonic()), _WAIT_MAX)


Steps = Generator[Wait, None, T]


def run(steps: Steps[T]) -> T:
    with contextlib.closing(steps):
        while True:
            try:
                wait = next(steps)
            except StopIteration as done:
                result: T = done.value
                return result
            wait.bell.wait(wait.seconds())


async def run_async(steps: Steps[T]) -> T:
    with contextlib.closing(steps):
        while True:
            try:
                wait = next(steps)
            except StopIteration as done:
                result: T = done.value
                return result
            await wait.bell.wait_async(wait.seconds())
