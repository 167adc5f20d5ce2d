"""The log directory of a Mesos replica, made byte by byte and without our code: LevelDB's files around the records of Mesos."""

import struct

BLOCK = 32 << 10
HEADER = 7
FULL = 1


def varint(number):
    out = bytearray()
    while number >= 128:
        out.append(128 | number & 127)
        number >>= 7
    return bytes(out) + bytes([number])


def text(content):
    return varint(len(content)) + content


def crc32c(content):
    crc = 0xFFFFFFFF
    for byte in content:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ (0x82F63B78 if crc & 1 else 0)
    return crc ^ 0xFFFFFFFF


def framed(record):
    """As LevelDB's logs hold it; one that fits into the first block."""
    assert HEADER + len(record) <= BLOCK
    crc = crc32c(bytes([FULL]) + record)
    masked = ((crc >> 15 | crc << 17) + 0xA282EAD8) & 0xFFFFFFFF
    return struct.pack("<IHB", masked, len(record), FULL) + record


# --- what Mesos writes (protocol/codec/mesos_log.proto)

def number(field, value):
    return varint(field << 3) + varint(value)


def part(field, content):
    return varint(field << 3 | 2) + text(content)


def metadata(promised):
    voting = 1
    return b"0" * 10, number(1, 3) + part(4, number(1, voting) + number(2, promised))


def learned(position, proposal, value):
    action = number(1, position) + number(2, proposal) + number(3, proposal) + number(4, 1) + value
    return b"%010d" % (position + 1), number(1, 2) + part(3, action)


NOP = number(5, 1) + part(6, b"")


def append(entry):
    return number(5, 2) + part(7, part(1, entry))


def make(folder, entries):
    """The replica has learned them all, the first at position 1: at 0 is the NOP of the first election."""
    promised = 1
    records = [metadata(promised), learned(0, promised, NOP)]
    records += [learned(position, promised, append(entry)) for position, entry in enumerate(entries, 1)]
    store(folder, records)


def store(folder, records):
    """Writes a LevelDB directory with these pairs of a key and a value."""
    puts = b"".join(b"\x01" + text(key) + text(value) for key, value in records)
    log_number, first_sequence = 3, 1
    # What the database consists of: whose order of keys, the log to read, the next free number, the last sequence.
    edit = (varint(1) + text(b"leveldb.BytewiseComparator") + varint(2) + varint(log_number) + varint(3)
            + varint(log_number + 1) + varint(4) + varint(0))
    folder.mkdir(parents=True)
    (folder / f"{log_number:06}.log").write_bytes(framed(struct.pack("<QI", first_sequence, len(records)) + puts))
    (folder / "MANIFEST-000002").write_bytes(framed(edit))
    (folder / "CURRENT").write_text("MANIFEST-000002\n")
