"""What the package for Python exports."""

import importlib
import inspect
import pathlib
import sys
from typing import Any

from lists import Offer

NOTE = """Classes of the package `holdfast`, their public members, and the parameters of calls with
their defaults.  A parameter that has a number may also be given by position."""


def _parameters(name: str, call: Any) -> Offer:
    offer = {name: ""}
    parameters = [each for each in inspect.signature(call).parameters.values()
                  if each.name != "self"]
    for number, each in enumerate(parameters, 1):
        how = "by name" if each.kind == each.KEYWORD_ONLY else f"parameter {number}"
        if each.default is each.empty:
            how += " and must be given"
        else:
            offer[f"{name}, {each.name}, default"] = repr(each.default)
        offer[f"{name}, {each.name}"] = how
    return offer


def _of_exception(kind: type[Exception]) -> Offer:
    """Users catch these and read their attributes, but do not make them."""
    count = len(inspect.getfullargspec(kind.__init__).args) - 1
    return ({f"{kind.__name__}.{attribute}": "" for attribute in vars(kind(*[None] * count))}
            | {f"{kind.__name__} derives from {base.__name__}": "" for base in kind.__mro__[1:]
               if issubclass(base, Exception)})


def ask(root: pathlib.Path) -> Offer:
    sys.path.insert(0, str(root / "tools" / "python"))
    package = importlib.import_module("holdfast")
    offer: Offer = {}
    for name in package.__all__:
        kind = getattr(package, name)
        if issubclass(kind, Exception):
            offer |= _of_exception(kind)
            continue
        offer |= _parameters(name, kind)
        for member in vars(kind):
            if member.startswith("_") and member != "__enter__":
                continue
            value, full = getattr(kind, member), f"{name}.{member}"
            offer |= _parameters(full, value) if callable(value) else {full: ""}
    return offer
