"""What no test can provoke cheaply, as the sources say it: log lines, messages on the wire and on
the disk, exit codes.  All folders are searched, so that a file may move."""

import functools
import os
import pathlib
import re
import subprocess
import tempfile
from collections.abc import Iterable, Iterator

from google.protobuf.descriptor_pb2 import (  # type: ignore[import]
    DescriptorProto, EnumDescriptorProto, FieldDescriptorProto as Field, FileDescriptorProto,
    FileDescriptorSet)

from lists import Offer

LOG_NOTE = """Lines of a member's log (event=NAME), with fields and levels, and events of traces.
Read from the sources, because most lines appear only with a broken disk or a stranger.
sources.py recognises journal.say(Level::kInfo, "event", {{"field", ...}}); extend it if calls
look different."""
PROTO_NOTE = """Messages of gRPC, of connections, and of files, by protoc.
Names count where clients are generated from them; elsewhere numbers and types do."""
CODES_NOTE = """Numbers that the programs exit with, as the sources have them.
exit_codes.txt has command lines that end so."""

# Enumerations whose names people and programs read: in metrics, logs, JSON, failures of gRPC.
_SPOKEN = {"ErrorKind": "failure", "Status": "member status", "Level": "log level"}


@functools.cache
def _files(root: pathlib.Path, suffixes: tuple[str, ...]) -> tuple[pathlib.Path, ...]:
    """Without builds, hidden folders, and what is kept beside this file."""
    found = []
    for folder, folders, names in os.walk(root):
        folders[:] = [name for name in folders
                      if name not in ("build", "promises") and not name.startswith(".")]
        found += [pathlib.Path(folder, name) for name in names if name.endswith(suffixes)]
    return tuple(sorted(found))


def _code(root: pathlib.Path) -> Iterator[str]:
    """Every source but tests, with strings that stand in pieces joined."""
    for path in _files(root, (".cc", ".h")):
        if not re.search(r"_(test|fuzz|bench)\.", path.name):
            yield re.sub(r'"\s*\n\s*"', "", path.read_text(encoding="utf-8"))


def _arguments(text: str, begin: int) -> list[str]:
    """Of the call whose bracket opens before `begin`."""
    depth, at, parts = 0, begin, [""]
    for token in re.finditer(r'"(?:\\.|[^"\\])*"|.', text[begin:], re.S):
        word = token[0]
        depth += (word in "([{") - (word in ")]}") if len(word) == 1 else 0
        if depth < 0:
            break
        if word == "," and depth == 0:
            parts.append("")
        else:
            parts[-1] += word
        at += len(word)
    return parts


def _said(code: str, offer: Offer) -> None:
    """Every call of the journal."""
    for call in re.finditer(r"\bsay\(", code):
        arguments = _arguments(code, call.end())
        if len(arguments) < 3:
            continue
        levels = re.findall(r"Level::k(\w+)", arguments[0])
        events = re.findall(r'"(\w+)"', arguments[1])
        for number, event in enumerate(events):
            # In `low ? kError : kInfo, low ? "disk_low" : "disk_well"` one belongs to one.
            chosen = [levels[number]] if len(levels) == len(events) else levels
            known = offer.get(f"event={event}", "").split(" | ")
            all_levels = {*map(str.lower, chosen), *known} - {""}
            offer[f"event={event}"] = " | ".join(sorted(all_levels))
            for field in re.findall(r'\{\s*"(\w+)"\s*,', arguments[2]):
                offer[f"event={event} {field}="] = ""


def log_events(root: pathlib.Path) -> Offer:
    offer: Offer = {}
    names: dict[str, str] = {}
    fields: dict[str, list[str]] = {}
    for code in _code(root):
        _said(code, offer)
        # X(kElected, 21, "elected")
        for kind, number, name in re.findall(r'\bX\((k\w+), (\d+), "(\w+)"\)', code):
            names[kind] = name
            offer[f"traced event {name}"] = f"number {number}"
        # {EventKind::kElected, {{{"ballot"}, {"end"}}}}
        for kind, words in re.findall(r"\{EventKind::(k\w+),\s*\{\{(.*?)\}\}\}", code, re.S):
            fields[kind] = re.findall(r'"(\w+)"', words)
        for kind, name in re.findall(r'case (\w+)::k\w+:\s*return "([^"]*)"', code):
            if kind == "Level" and re.search("(Outlook|HealthSummary)::Level", code):
                offer[f"level of a cluster {name}"] = ""
            elif kind in _SPOKEN:
                offer[f"{_SPOKEN[kind]} {name}"] = ""
    for kind, words in fields.items():
        offer[f"event={names[kind]}"] = "info"
        offer |= {f"event={names[kind]} {word}=": "" for word in words}
    return offer


def exit_codes(root: pathlib.Path) -> Offer:
    offer: Offer = {}
    for code in _code(root):
        for body in re.findall(r"enum class ExitCode[^{]*\{(.*?)\}", code, re.S):
            for name, number in re.findall(r"(k\w+) = (\d+)", body):
                offer[f"ExitCode::{name}"] = number
        # kExitBySignal is no exit code: a signal's number is added to it.
        for number in re.findall(r"\bint kExit(?!BySignal)\w+ = (\d+);", code):
            offer[f"holdfast-sim exits with {number}"] = ""
    return offer


def _descriptors(root: pathlib.Path) -> Iterator[FileDescriptorProto]:
    for file in _files(root, (".proto",)):
        with tempfile.NamedTemporaryFile() as out:
            subprocess.run(["protoc", f"--descriptor_set_out={out.name}", f"-I{file.parent}",
                            f"-I{root}", str(file)], check=True)
            yield from FileDescriptorSet.FromString(out.read()).file


def _type_of(field: Field) -> str:
    kind = Field.Type.Name(field.type)[len("TYPE_"):].lower()
    label = Field.Label.Name(field.label)[len("LABEL_"):].lower()
    # What proto3 calls optional when nobody wrote so is not worth a word.
    label = "" if label == "optional" and not field.proto3_optional else f"{label} "
    return f"{label}{kind}{' ' + field.type_name[1:] if field.type_name else ''}"


def _enumerators(package: str, enums: Iterable[EnumDescriptorProto]) -> Offer:
    return {f"{package}.{enum.name}.{value.name}": f"enumerator {value.number}"
            for enum in enums for value in enum.value}


def _messages(package: str, messages: Iterable[DescriptorProto]) -> Offer:
    offer: Offer = {}
    for message in messages:
        name = f"{package}.{message.name}"
        offer[name] = "message"
        for field in message.field:
            offer[f"{name}.{field.name}"] = f"field {field.number}, {_type_of(field)}"
        offer |= _enumerators(name, message.enum_type)
        offer |= _messages(name, message.nested_type)
    return offer


def _without_names(offer: Offer) -> Offer:
    """Of messages that only programs of ours write and read, by the numbers of their fields."""
    numbered: Offer = {}
    for thing, how in offer.items():
        if not (field := re.match(r"(?:field|enumerator) \d+", how)):
            numbered[thing] = how
        else:
            numbered[f"{thing.rpartition('.')[0]}, {field[0]}"] = how[field.end():].lstrip(", ")
    return numbered


def protocols(root: pathlib.Path) -> Offer:
    offer: Offer = {}
    for file in _descriptors(root):
        # Others' formats are not ours to promise.
        if not file.package.startswith("holdfast"):
            continue
        found = _enumerators(file.package, file.enum_type)
        found |= _messages(file.package, file.message_type)
        for service in file.service:
            for method in service.method:
                asked = f"{'stream ' if method.client_streaming else ''}{method.input_type[1:]}"
                told = f"{'stream ' if method.server_streaming else ''}{method.output_type[1:]}"
                found[f"{file.package}.{service.name}.{method.name}"] = f"method, {asked} to {told}"
        offer |= found if file.service else _without_names(found)
    return offer
