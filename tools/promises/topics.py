"""What is asked of a release, by topic; each topic makes one list or several."""

import pathlib
from collections.abc import Callable
from typing import NamedTuple

import behaviour
import changed
import commands
import configuration
import executables
import format3
import format4
import libraries
import python_client
import running
import service
import simulator
import sources
from lists import Offer

# By the name of a list: what to know of it when reading it.
NOTES = {
    "changed_exit_codes": changed.NOTE,
    "changed_files": changed.NOTE,
    "changed_http": changed.NOTE,
    "changed_json": changed.NOTE,
    "changed_metrics": changed.NOTE,
    "commands": commands.NOTE,
    "configuration": configuration.NOTE,
    "exec_commands": executables.NOTE,
    "exec_exit_codes": executables.NOTE,
    "exec_reports": executables.NOTE,
    "exit_codes": behaviour.NOTE,
    "format3_exit_codes": format3.NOTE,
    "format3_files": format3.NOTE,
    "format3_json": format3.NOTE,
    "format4_exit_codes": format4.NOTE,
    "format4_files": format4.NOTE,
    "format4_json": format4.NOTE,
    "http": running.NOTE,
    "json": running.NOTE,
    "library_commands": libraries.COMMANDS_NOTE,
    "library_exit_codes": libraries.CODES_NOTE,
    "library_files": libraries.FILES_NOTE,
    "library_reports": libraries.REPORTS_NOTE,
    "log_events": sources.LOG_NOTE,
    "metrics": running.NOTE,
    "numbers": sources.CODES_NOTE,
    "protocols": sources.PROTO_NOTE,
    "python": python_client.NOTE,
    "service_exit_codes": service.NOTE,
    "service_json": service.NOTE,
    "service_metrics": service.NOTE,
    "simulator": simulator.NAMES_NOTE,
    "simulator_reports": simulator.REPORTS_NOTE,
}


class Build(NamedTuple):
    """What is asked: a folder of programs, and the sources that they were built from."""
    programs: pathlib.Path
    root: pathlib.Path


# A build, and what earlier releases offered, if only that is of interest; the lists by name.
Ask = Callable[[Build, dict[str, Offer] | None], dict[str, Offer]]


def _sources(build: Build, _then: dict[str, Offer] | None) -> dict[str, Offer]:
    return {"log_events": sources.log_events(build.root),
            "protocols": sources.protocols(build.root), "numbers": sources.exit_codes(build.root)}


TOPICS: dict[str, Ask] = {
    "changed": lambda build, _: changed.ask(build.programs),
    "commands": lambda build, _: {"commands": commands.ask(build.programs, build.root)},
    "configuration": lambda build, then: {"configuration": configuration.ask(
        build.programs, then["configuration"] if then else None)},
    "exec": lambda build, _: executables.ask(build.programs),
    "exit_codes": lambda build, _: {"exit_codes": behaviour.ask(build.programs)},
    "format3": lambda build, _: format3.ask(build.programs),
    "format4": lambda build, _: format4.ask(build.programs),
    "python": lambda build, _: {"python": python_client.ask(build.root)},
    "running": lambda build, _: running.ask(build.programs),
    "simulator": lambda build, _: simulator.ask(build.programs),
    "sources": _sources,
}
