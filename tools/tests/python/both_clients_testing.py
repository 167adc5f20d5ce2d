"""Gives AsyncClient the calls of the blocking client, so that one test serves both."""

import asyncio
import functools
import inspect
import threading

import holdfast


@functools.cache
def _loop():
    """All clients share one event loop, so a call that blocked it would stop the others."""
    loop = asyncio.new_event_loop()
    threading.Thread(target=loop.run_forever, daemon=True).start()
    return loop


def _wait_for(coroutine):
    return asyncio.run_coroutine_threadsafe(coroutine, _loop()).result()


class _OnLoop:
    def __init__(self, inner):
        self._inner = inner

    def __getattr__(self, name):
        found = getattr(self._inner, name)
        if not inspect.iscoroutinefunction(found):
            return found

        def call(*arguments, **options):
            result = _wait_for(found(*arguments, **options))
            return _StreamOnLoop(result) if isinstance(result, holdfast.AsyncStream) else result

        return call

    def __enter__(self):
        return self

    def __exit__(self, *exception):
        self.close()


class _StreamOnLoop(_OnLoop):
    def __iter__(self):
        return self

    def __next__(self):
        try:
            return _wait_for(anext(self._inner))
        except StopAsyncIteration:
            raise StopIteration from None


class ClientOnLoop(_OnLoop):
    def __init__(self, *arguments, **options):
        super().__init__(holdfast.AsyncClient(*arguments, **options))

    @staticmethod
    def open(*arguments, **options):
        return _OnLoop(holdfast.AsyncClient.open(*arguments, **options))


KINDS = {"blocking": holdfast.Client, "asyncio": ClientOnLoop}
