"""`holdfast read --json` gives each entry back as it is."""

import json

ENTRIES = [b"plain", b'{"a": "\\n"} \\', "Zürich \"東京\"".encode(), b"tab\t\x7f\xc2\x9b", b"\xff\0"]


def test_text_and_bytes_survive(cluster, tmp_path):
    lines = tmp_path / "lines"
    lines.write_bytes(b"\n".join(ENTRIES))
    assert cluster.call("append", "--lines", lines).returncode == 0
    rows = map(json.loads, cluster.call("read", "--json").stdout.rstrip("\n").split("\n"))
    assert [row["text"].encode() if "text" in row else bytes.fromhex(row["hex"])
            for row in rows] == ENTRIES
