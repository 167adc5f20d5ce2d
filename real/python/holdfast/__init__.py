"""A client of the replicated log holdfast.  docs/program/python.md describes it."""

from ._client import Client
from ._config import Tls
from ._results import (Answer, ConfigError, Entry, Error, Key, OutcomeUnknown, Refused, Truncated,
                       Unavailable)

__all__ = ["Answer", "Client", "ConfigError", "Entry", "Error", "Key", "OutcomeUnknown", "Refused",
           "Tls", "Truncated", "Unavailable"]
