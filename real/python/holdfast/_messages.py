"""The messages of holdfast.proto, with the fields that this client uses.

The classes are built at import, because generated code needs protoc for the installation, and works
only with some versions of protobuf.  A test compares this table with holdfast.proto.
"""

from collections.abc import Mapping
from typing import Any

from google.protobuf import descriptor_pb2, descriptor_pool, message_factory

PACKAGE = "holdfast.v1"
# The values of the enum ReadLevel, which has the encoding of an int32.
LINEARIZABLE, LOCAL = 1, 2

FIELDS: dict[str, dict[int, str]] = {
    "Key": {1: "uint64 client", 2: "uint64 sequence"},
    "AppendRequest": {1: "bytes entry", 2: "Key key", 3: "optional uint64 after"},
    "AppendResponse": {1: "uint64 position"},
    "AppendStreamRequest": {1: "repeated AppendRequest entries", 3: "uint64 last_sequence"},
    "AppendResult": {1: "uint64 position", 2: "Failure failure"},
    "AppendStreamResponse": {1: "repeated AppendResult results"},
    "SubmitRequest": {1: "bytes command", 2: "Key key", 3: "optional uint64 after"},
    "SubmitResponse": {1: "uint64 position", 3: "bytes answer"},
    "QueryRequest": {1: "bytes question", 2: "bool stale"},
    "QueryResponse": {1: "uint64 position", 2: "uint64 cluster", 3: "bytes answer"},
    "WatchRequest": {1: "bytes question", 2: "QueryResponse previous"},
    "ChangesRequest": {1: "uint64 from"},
    "DumpRequest": {},
    "Event": {1: "uint64 position", 2: "bytes event"},
    "EventPage": {1: "repeated Event events", 2: "uint64 next"},
    "ReadRequest": {1: "optional uint64 from", 2: "optional uint64 to", 3: "int32 level",
                    5: "optional uint64 since_ms", 6: "bool accept_gap"},
    "TailRequest": {1: "optional uint64 from", 2: "optional uint64 since_ms",
                    3: "bool accept_gap"},
    "Entry": {1: "uint64 position", 2: "bytes entry", 3: "Key key", 4: "uint64 time_ms"},
    "Page": {1: "repeated Entry entries", 2: "uint64 next"},
    "TruncateRequest": {1: "uint64 to"},
    "TruncateResponse": {},
    "HoldRequest": {1: "string name", 2: "optional uint64 from"},
    "HoldResponse": {},
    "CatchUpRequest": {},
    "CatchUpResponse": {1: "optional uint64 upto"},
    "StatusRequest": {},
    "StatusResponse": {6: "optional uint64 learned", 13: "uint64 cluster", 15: "bool out_of_touch",
                       16: "ServiceStatus service", 18: "repeated uint64 earlier_ids"},
    "ServiceStatus": {2: "bool ready"},
    "MembersRequest": {},
    "ListedMember": {1: "uint32 id", 4: "string grpc_address"},
    "MembersResponse": {1: "uint64 version", 2: "repeated ListedMember members",
                        3: "repeated ListedMember goal"},
    "Failure": {1: "string kind", 2: "string text", 3: "optional uint64 position",
                5: "string coordinator_address", 6: "optional uint64 begin", 7: "bool too_old"},
}

# The response of each method.  Its request has the method's name with "Request".
RESPONSES = {
    "Append": "AppendResponse", "Submit": "SubmitResponse", "Query": "QueryResponse",
    "CatchUp": "CatchUpResponse", "Status": "StatusResponse", "Members": "MembersResponse",
    "Truncate": "TruncateResponse", "Hold": "HoldResponse", "AppendStream": "AppendStreamResponse",
    "Read": "Page", "Tail": "Page", "Watch": "QueryResponse", "Changes": "EventPage",
    "Dump": "EventPage",
}
# AppendStream gets one request here, and so has one response.
STREAMS = {"Read", "Tail", "Watch", "Changes", "Dump"}


def _describe(message: Any, number: int, declaration: str) -> None:
    *label, kind, name = declaration.split()
    field = message.field.add(name=name, number=number)
    field.label = field.LABEL_REPEATED if label == ["repeated"] else field.LABEL_OPTIONAL
    if kind in FIELDS:
        field.type, field.type_name = field.TYPE_MESSAGE, f".{PACKAGE}.{kind}"
    else:
        field.type = getattr(field, f"TYPE_{kind.upper()}")
    if label == ["optional"]:
        field.proto3_optional, field.oneof_index = True, len(message.oneof_decl)
        message.oneof_decl.add(name=f"_{name}")


def _classes() -> dict[str, Any]:
    file = descriptor_pb2.FileDescriptorProto(name="holdfast.proto", package=PACKAGE,
                                              syntax="proto3")
    for name, fields in FIELDS.items():
        message = file.message_type.add(name=name)
        for number, declaration in fields.items():
            _describe(message, number, declaration)
    # With a pool of its own, a program can also import modules generated from holdfast.proto.
    pool = descriptor_pool.DescriptorPool()
    pool.AddSerializedFile(file.SerializeToString())
    # Versions of protobuf before 4.22 have only the second function, and recent ones the first.
    factory: Any = message_factory
    class_of = getattr(factory, "GetMessageClass", None) or factory.MessageFactory().GetPrototype
    return {name: class_of(pool.FindMessageTypeByName(f"{PACKAGE}.{name}")) for name in FIELDS}


CLASSES = _classes()


def request_of(method: str, fields: Mapping[str, object]) -> Any:
    """Returns a request in which the fields with the value None are absent."""
    return CLASSES[f"{method}Request"](**fields)
