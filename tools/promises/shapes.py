"""What a program that reads JSON relies on: the fields, and the types of their values."""

import json
from typing import Any

from lists import Offer

_TYPES = {bool: "boolean", int: "integer", float: "number", str: "string", type(None): "null"}
# Whether these arrays have elements depends on when a member last stored what it knows of others.
_MAY_BE_EMPTY = (".list.known", ".metadata.marks", ".metadata.watermarks")


class _Shape:
    """Of one output; gathers what is seen of it."""

    def __init__(self, output: str, counts: tuple[str, ...], offer: Offer) -> None:
        self.output, self.counts, self.offer = output, counts, offer

    def add(self, field: str, kind: str) -> None:
        thing = f"{self.output} {field}".strip()
        self.offer[thing] = " | ".join(sorted({kind, *self.offer.get(thing, kind).split(" | ")}))

    def walk(self, value: Any, field: str = "") -> None:
        name = field.rsplit(".", 1)[-1]
        if isinstance(value, dict):
            self.add(field, "object")
            for key, inner in value.items():
                # Keys that are names of other things: each is as the next.
                self.walk(inner, f"{field}.{'*' if name in self.counts else key}")
        elif isinstance(value, list):
            self.add(field, "array")
            for inner in [] if field.endswith(_MAY_BE_EMPTY) else value:
                self.walk(inner, f"{field}[]")
        else:
            self.add(field, f'"{value}"' if name == "schema" else _TYPES[type(value)])


def shape_of(output: str, text: str, into: Offer, counts: tuple[str, ...] = ()) -> None:
    """Of one object, or of one a line; added to what was seen of that output before.

    The fields `counts` hold values by names that are no fields."""
    try:
        values = [json.loads(text)]
    except json.JSONDecodeError:
        values = [json.loads(line) for line in text.splitlines()]
    shape = _Shape(output, counts, into)
    for value in values:
        shape.walk(value)
