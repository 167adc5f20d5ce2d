"""`holdfast dump` shows every field that log.proto gives to the metadata and to an action."""

import json
import pathlib
import subprocess

import pytest
from google.protobuf import descriptor_pb2, message_factory

import mesos_directory

SCHEMA = pathlib.Path(__file__).resolve().parents[3] / "protocol/codec/log.proto"


def member(number):
    return {"id": number, "first_life": 20 + number, "directory": 30 + number,
            **{kind: f"{kind}:{number}"
               for kind in ("address", "client_address", "http_address", "grpc_address")}}


# With this gap, the positions from 0 on are stored under the numbers from SHIFT on.
GAP, SHIFT = [100, 109], 10
LIST = {"version": 9, "founders": 41, "format": 3, "gaps": GAP, "member": [member(1), member(2)],
        "goal": [member(3)], "known": [{"member": 2, "incarnation": 43, "voted": 42}],
        "retention": {"changes": 4, "age_ms": 44, "bytes": 45,
                      "hold": [{"name": b"billing", "from": 46}]},
        "access": b"4:role4:read4:shop0:5:owner7:billing4:bank0:6:author5:roles4:root2:47"}
METADATA = {
    "status": "VOTING", "promised": 51, "cluster": 52, "log": 53, "config": 54, "member": 1,
    "incarnation": 55, "known": [{"member": 2, "incarnation": 57, "voted": 56}],
    "rounds_reserved": 58, "settled_ballot": 50, "settled_upto": 1, "list": LIST, "directory": 59,
    "upstreams": ["one:1", "two\x1b\n:2"], "confirmed_format": 3, "count": 60,
    "watermarks": [{"member": 2, "incarnation": 61, "promised": 62, "end": 63}],
    "boots": [{"nonce": 64, "opened_at": 5}], "founding": b"\x02\x01\xab\xcd\xef",
    "marks": [{"member": 2, "life": 65, "boot": 66, "count": 67}], "lost": [68, 69],
    "founder_number": 70}
VALUES = [
    {"type": "NOP", "nop": {"tombstone": True, "begin_at": SHIFT + 3}},
    {"type": "NOP", "nop": {"list": LIST}},
    # The checksum is XXH3-64 of no bytes.
    {"type": "APPEND", "append": {"bytes": b"", "checksum": 0x2D06800538D394C2, "client": 71,
                                  "sequence": 72, "time_ms": 73, "total_bytes": 74,
                                  "unsure_from": SHIFT + 1}},
    {"type": "TRUNCATE", "truncate": {"to": SHIFT + 1}}]
ACTIONS = [{"position": position, "promised": 51, "performed": 50, "learned": True, **value}
           for position, value in enumerate(VALUES, SHIFT)]
NEVER_WRITTEN = {"append.cksum"}
# What the dump shows in another form than the stored one.
SHOWN_AS = {
    "access": {"roles": [{"role": "read", "names": ["shop"]}],
               "owners": [{"hold": "billing", "name": "bank"}],
               "authors": [{"setting": "roles", "name": "root", "time_ms": 47}]},
    "founding": "0201abcdef", "name": "billing", "checksum": True, "to": 1,
    "gaps": [{"first": GAP[0], "last": GAP[1]}],
    "lost": [{"first": 68, "last": 69}]}


def shown(stored):
    if isinstance(stored, list):
        return [shown(each) for each in stored]
    if isinstance(stored, dict):
        return {name: SHOWN_AS.get(name, shown(value)) for name, value in stored.items()}
    return 0 if stored == b"" else stored


def missing(descriptor, samples, path=""):
    """The fields of the message, and of messages within it, that no sample sets."""
    for field in descriptor.fields:
        values = [sample[field.name] for sample in samples if field.name in sample]
        if not values:
            yield path + field.name
        elif field.message_type:
            inner = sum(values, []) if isinstance(values[0], list) else values
            yield from missing(field.message_type, inner, f"{path}{field.name}.")


@pytest.fixture
def record_type(tmp_path):
    subprocess.run(["protoc", f"-I{SCHEMA.parent}", f"-o{tmp_path}/schema", SCHEMA], check=True)
    files = descriptor_pb2.FileDescriptorSet.FromString((tmp_path / "schema").read_bytes()).file
    return message_factory.GetMessages(files)["holdfast.log.Record"]


@pytest.fixture
def dump(record_type, programs, tmp_path):
    records = [{"type": "METADATA", "metadata": METADATA},
               *({"type": "ACTION", "action": action} for action in ACTIONS)]
    mesos_directory.store(tmp_path / "log", [
        (b"%010d" % key, record_type(**record).SerializeToString())
        for key, record in zip([0, *range(SHIFT + 1, SHIFT + len(records))], records)])
    return lambda *flags: subprocess.run([programs / "holdfast", "dump", tmp_path / "log", *flags],
                                         text=True, capture_output=True, check=True).stdout


def test_the_samples_set_every_field_of_the_schema(record_type):
    fields = record_type.DESCRIPTOR.fields_by_name
    advice = "show the field in storage/inspect_report.cc, and set it in this file"
    assert not set(missing(fields["metadata"].message_type, [METADATA])), advice
    assert set(missing(fields["action"].message_type, ACTIONS)) == NEVER_WRITTEN, advice


def test_json_has_the_metadata(dump):
    assert json.loads(dump("--json"))["metadata"] == shown(METADATA)


def test_json_has_the_actions(dump):
    records = json.loads(dump("--json"))["records"]
    assert len(records) == len(ACTIONS)
    for record, action in zip(records, shown(ACTIONS)):
        action["position"] -= SHIFT
        value = action.pop(action["type"].lower())
        assert {**record, **record["value"]}.items() >= {**action, **value}.items()


def test_text_has_the_metadata(dump):
    def words(name, value):
        if isinstance(value, dict):
            return {word for item in value.items() for word in words(*item)}
        if isinstance(value, list):
            return {word for each in value for word in words(name, each)}
        return {f"{name}={json.dumps(value)}"}

    other_form = {'status="VOTING"': "status=VOTING", "config=54": f"config={54:016x}",
                  "settled_ballot=50": "ballot=50", "settled_upto=1": "upto=1"}
    wanted = {other_form.get(word, word) for word in words("", shown(METADATA))}
    assert not wanted - set(dump().split())
