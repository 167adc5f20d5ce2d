"""The iterators that read(), tail(), watch() and changes() return."""

import collections
import contextlib
import math
import time
from collections.abc import Generator
from typing import Generic, Self

from ._arguments import seconds_of
from ._call import Call
from ._results import Error
from ._waiting import Steps, T, Wait, run, run_async

# The logic of a stream also yields the items that it has received.
Yielding = Generator[Wait | list[T], None, None]


class Source(Generic[T]):
    """Runs the logic of a stream while its reader waits, and leaves it suspended in between."""

    def __init__(self, call: Call, logic: Yielding[T]) -> None:
        self.ready: collections.deque[T] = collections.deque()
        self.is_closed = False
        self._call = call
        self._logic = logic
        self._left_at = time.monotonic()
        self._was_waiting = False
        # Why the logic cannot go on.  It would otherwise look like the stream's regular end.
        self._error: Error | None = None

    def fill(self, timeout: float) -> Steps[None]:
        """Returns when an item is ready, the stream has ended, or the time is over."""
        end = time.monotonic() + timeout
        self._call.extend(time.monotonic() - self._left_at, was_waiting=self._was_waiting)
        try:
            while not self.ready and not self.is_closed:
                if self._error:
                    raise self._error
                if wait := self._advance():
                    if time.monotonic() >= end:
                        return
                    yield Wait(wait.bell, min(wait.until, end))
        finally:
            self._left_at = time.monotonic()
            self._was_waiting = not self.ready

    def _advance(self) -> Wait | None:
        """Runs the logic until it must wait, has items, or ends."""
        try:
            step = next(self._logic, None)
            if isinstance(step, Wait):
                return step
            if step is None:
                self.close()
            else:
                self.ready.extend(step)
            return None
        except BaseException as error:
            # Another thread may be closing the generator at this moment.
            if isinstance(error, ValueError) and self.is_closed:
                return None
            self._error = error if isinstance(error, Error) else Error(
                f"this stream was interrupted by {type(error).__name__}, and cannot go on; open a "
                "new one after the last item that you have got")
            raise
        finally:
            if self.is_closed:
                self.close()

    def poll(self, timeout: float) -> Steps[T | None]:
        yield from self.fill(0 if timeout == 0 else seconds_of("timeout", timeout))
        if self.is_closed:
            raise Error("this stream has ended, or is closed; open a new one")
        return self.ready.popleft() if self.ready else None

    def close(self) -> None:
        self.is_closed = True
        # If the generator is running, _advance() closes it afterwards.
        with contextlib.suppress(ValueError):
            self._logic.close()
        self._call.bell.ring()


class _Closable(Generic[T]):
    def __init__(self, source: Source[T]) -> None:
        self._source = source

    def close(self) -> None:
        """Ends the stream, and so the loop of its reader.  Any thread or task may call it."""
        self._source.close()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()


class Stream(_Closable[T]):
    """An iterator for one reader at a time."""

    def __iter__(self) -> Self:
        return self

    def __next__(self) -> T:
        source = self._source
        if not source.ready:
            run(source.fill(math.inf))
        if source.is_closed:
            raise StopIteration
        return source.ready.popleft()

    def poll(self, timeout: float) -> T | None:
        """Returns the next item, or None after `timeout` seconds.  Raises Error after the end."""
        return run(self._source.poll(timeout))


class AsyncStream(_Closable[T]):
    """An iterator for one task at a time.  It loses nothing if that task is cancelled."""

    def __aiter__(self) -> Self:
        return self

    async def __anext__(self) -> T:
        source = self._source
        if not source.ready:
            await run_async(source.fill(math.inf))
        if source.is_closed:
            raise StopAsyncIteration
        return source.ready.popleft()

    async def poll(self, timeout: float) -> T | None:
        """Returns the next item, or None after `timeout` seconds.  Raises Error after the end."""
        return await run_async(self._source.poll(timeout))
