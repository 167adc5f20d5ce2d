"""The blocking client, and the one for asyncio.  Their calls are in _calls.py."""

import functools
from collections.abc import Callable, Coroutine, Iterable
from typing import Any, Concatenate, ParamSpec, Self

from . import _config
from ._arguments import require_number, seconds_of
from ._calls import Calls
from ._certificates import Certificates
from ._machines import Machines
from ._results import ConfigError
from ._stream import AsyncStream, Source, Stream
from ._waiting import Steps, T, run, run_async

P = ParamSpec("P")


class _Base:
    def __init__(self, addresses: str | Iterable[str], *, cluster: int | None = None,
                 tls: _config.Tls | None = None, follow_members: bool = True,
                 silence: float = 3.0) -> None:
        """Connects at the first call.  `addresses` are gRPC addresses of members or listeners.

        Without `cluster`, the client keeps to the cluster of the first machine that answers.
        Without `follow_members`, it calls only `addresses`, as behind a load balancer.  It leaves a
        machine that gives no sign of life for `silence` seconds.
        """
        given = [addresses] if isinstance(addresses, str) else list(addresses)
        if not given:
            raise ConfigError("the list of addresses is empty; name the grpc_address of a member")
        if cluster is not None:
            require_number("cluster", cluster, least=1)
        self._machines = Machines(
            [_config.checked_address(address, "addresses") for address in given], cluster,
            Certificates(tls) if tls else None, follow_members)
        self._calls = Calls(self._machines, min(seconds_of("silence", silence), 1e6))

    @classmethod
    def open(cls, config: _config.Path | None = None, *, follow_members: bool = True,
             silence: float = 3.0) -> Self:
        """Reads a client's TOML file, the only one in a folder, or that of $HOLDFAST_CONFIG."""
        found = _config.load(config)
        return cls(found.addresses, cluster=found.cluster, tls=found.tls,
                   follow_members=follow_members, silence=silence)

    @property
    def cluster(self) -> int | None:
        """The cluster's id, once it is known.  Store it with each position that you keep.

        It changes when a restored cluster takes this client over.
        """
        return self._machines.cluster

    def close(self) -> None:
        """Closes the connections.  Calls in progress end with an Error.  It never waits."""
        self._machines.close()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()


def _blocking(call: Callable[Concatenate[Calls, P], Steps[T]]
              ) -> Callable[Concatenate[_Base, P], T]:
    @functools.wraps(call)
    def method(self: _Base, /, *arguments: P.args, **options: P.kwargs) -> T:
        return run(call(self._calls, *arguments, **options))
    return method


def _blocking_stream(call: Callable[Concatenate[Calls, P], Steps[Source[T]]]
                     ) -> Callable[Concatenate[_Base, P], Stream[T]]:
    @functools.wraps(call)
    def method(self: _Base, /, *arguments: P.args, **options: P.kwargs) -> Stream[T]:
        return Stream(run(call(self._calls, *arguments, **options)))
    return method


def _awaited(call: Callable[Concatenate[Calls, P], Steps[T]]
             ) -> Callable[Concatenate[_Base, P], Coroutine[Any, Any, T]]:
    @functools.wraps(call)
    async def method(self: _Base, /, *arguments: P.args, **options: P.kwargs) -> T:
        return await run_async(call(self._calls, *arguments, **options))
    return method


def _awaited_stream(call: Callable[Concatenate[Calls, P], Steps[Source[T]]]
                    ) -> Callable[Concatenate[_Base, P], Coroutine[Any, Any, AsyncStream[T]]]:
    @functools.wraps(call)
    async def method(self: _Base, /, *arguments: P.args, **options: P.kwargs) -> AsyncStream[T]:
        return AsyncStream(await run_async(call(self._calls, *arguments, **options)))
    return method


class Client(_Base):
    """A client of one cluster.  Threads may share it.  Fork only before the first call.

    Each call goes from machine to machine until its time is over, and then raises Unavailable.
    `timeout` limits a whole call, `batch_timeout` each batch of a long one, and `outage_timeout`
    each outage during an endless one.  A refusal that no retry can change raises Refused.
    """

    append = _blocking(Calls.append)
    append_many = _blocking(Calls.append_many)
    read = _blocking_stream(Calls.read)
    tail = _blocking_stream(Calls.tail)
    truncate = _blocking(Calls.truncate)
    set_hold = _blocking(Calls.set_hold)
    release_hold = _blocking(Calls.release_hold)
    submit = _blocking(Calls.submit)
    submit_many = _blocking(Calls.submit_many)
    query = _blocking(Calls.query)
    watch = _blocking_stream(Calls.watch)
    dump = _blocking(Calls.dump)
    changes = _blocking_stream(Calls.changes)


class AsyncClient(_Base):
    """Has the calls of Client as coroutines.  A cancelled write may still take effect."""

    append = _awaited(Calls.append)
    append_many = _awaited(Calls.append_many)
    read = _awaited_stream(Calls.read)
    tail = _awaited_stream(Calls.tail)
    truncate = _awaited(Calls.truncate)
    set_hold = _awaited(Calls.set_hold)
    release_hold = _awaited(Calls.release_hold)
    submit = _awaited(Calls.submit)
    submit_many = _awaited(Calls.submit_many)
    query = _awaited(Calls.query)
    watch = _awaited_stream(Calls.watch)
    dump = _awaited(Calls.dump)
    changes = _awaited_stream(Calls.changes)

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *exception: object) -> None:
        self.close()
