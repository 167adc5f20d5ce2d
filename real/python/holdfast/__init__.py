"""A client of the replicated log holdfast.  docs/program/python.md describes it."""

from ._client import AsyncClient, Client
from ._config import Tls
from ._results import (Answer, ConfigError, Entry, Error, Event, EventPage, Incomplete, Key,
                       OutcomeUnknown, Refused, Truncated, Unavailable)
from ._stream import AsyncStream, Stream

__version__ = "0.5.0"

__all__ = ["Answer", "AsyncClient", "AsyncStream", "Client", "ConfigError", "Entry", "Error",
           "Event", "EventPage", "Incomplete", "Key", "OutcomeUnknown", "Refused", "Stream", "Tls",
           "Truncated", "Unavailable"]
