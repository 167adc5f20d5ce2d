"""Checks the arguments of calls, before anything is sent."""

from collections.abc import Iterable

from ._results import Key


def bytes_of(name: str, value: object) -> bytes:
    if not isinstance(value, (bytes, bytearray, memoryview)):
        raise TypeError(f"`{name}` must be bytes, not {type(value).__name__}; encode it first")
    return bytes(value)


def list_of_bytes(name: str, values: Iterable[object]) -> list[bytes]:
    if isinstance(values, (bytes, bytearray, memoryview, str)):
        raise TypeError(f"`{name}` must be a list of bytes, not {type(values).__name__}")
    return [value if type(value) is bytes else bytes_of(f"{name}[{index}]", value)
            for index, value in enumerate(values)]


def require_number(name: str, value: object, least: int = 0) -> None:
    if isinstance(value, bool) or not isinstance(value, int) or not least <= value < 1 << 64:
        raise ValueError(f"`{name}` must be a whole number from {least} to 2^64-1, not {value!r}")


def seconds_of(name: str, value: object) -> float:
    if not isinstance(value, (int, float)) or not value > 0:
        raise ValueError(f"`{name}` must be a number of seconds above 0, not {value!r}")
    return value


def checked_key(key: Key) -> Key:
    key = Key(*key)
    require_number("key.client", key.client)
    require_number("key.sequence", key.sequence)
    if not any(key):
        raise ValueError("Key(0, 0) means no key, so a retry could write twice; use another key, "
                         "or leave `key` out")
    return key


def checked_keys(keys: Iterable[Key] | None, count: int) -> list[Key] | None:
    if keys is None:
        return None
    checked = [checked_key(key) for key in keys]
    if not len(checked) == len(set(checked)) == count:
        raise ValueError(f"`keys` must have {count} different keys, one for each write, and has "
                         f"{len(checked)} keys, of which {len(set(checked))} differ")
    return checked


def start_of(start: int | None, since_ms: int | None, accept_gap: bool) -> dict[str, int | None]:
    """Returns the fields of a ReadRequest or a TailRequest."""
    if accept_gap and since_ms is None:
        raise ValueError("`accept_gap` needs `since_ms`; after Truncated, read from its `begin`")
    if start is not None and since_ms is not None:
        raise ValueError("both `start` and `since_ms` are given; pass only one of them")
    for name, value in (("start", start), ("since_ms", since_ms)):
        if value is not None:
            require_number(name, value)
    return {"from": start, "since_ms": since_ms, "accept_gap": accept_gap}
