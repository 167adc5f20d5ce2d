#!/usr/bin/env python3
"""What counts as a broken promise."""

import contextlib
import io
import pathlib
import tempfile
import unittest

from lists import Offer, broken, read, require_kept, write

THEN: Offer = {
    "log read": "", "log read --json": "takes no value", "log status .end": "integer | null",
    "wire.Ask": "message", "wire.Ask, field 2": "uint64", "wire.Ask, field 10": "string",
}


class Lists(unittest.TestCase):
    def check(self, changes: Offer, *problems: str) -> None:
        self.assertEqual(broken("0.1", THEN, THEN | changes), list(problems))

    def test_what_is_new_is_accepted(self) -> None:
        self.check({"log read --from": "takes a value", "log write": "",
                    "log write --to": "takes a value and must be given",
                    "wire.Ask, field 3": "bytes"})

    def test_what_is_gone(self) -> None:
        now = {thing: how for thing, how in THEN.items() if thing != "log read --json"}
        self.assertEqual(broken("0.1", THEN, now),
                         ["0.1 offered log read --json (takes no value); it is gone"])

    def test_what_is_different(self) -> None:
        self.check({"log read --json": "takes a value"},
                   "log read --json changed from takes no value to takes a value since 0.1")

    def test_null_depends_on_the_moment(self) -> None:
        self.check({"log status .end": "integer"})
        self.check({"log status .end": "null"})
        self.check({"log status .end": "string"},
                   "log status .end changed from integer | null to string since 0.1")

    def test_what_must_be_given_now(self) -> None:
        self.check({"log read --from": "takes a value and must be given"},
                   "log read --from must be given now; 0.1 did without")
        self.check({"wire.Ask, field 3": "required bytes"},
                   "wire.Ask, field 3 must be given now; 0.1 did without")

    def test_a_flag_may_become_optional(self) -> None:
        then = {"log read --from": "takes a value and must be given"}
        self.assertEqual(broken("0.1", then, {"log read --from": "takes a value"}), [])
        self.assertEqual(len(broken("0.1", then, {"log read --from": "takes none"})), 1)

    def test_files(self) -> None:
        with tempfile.TemporaryDirectory() as folder:
            file = pathlib.Path(folder, "things.txt")
            write(file, "0.1", "A note.", THEN)
            self.assertEqual(read(file), THEN)
            self.assertEqual(list(read(file))[-2:], ["wire.Ask, field 2", "wire.Ask, field 10"])

    def test_every_release_counts(self) -> None:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        printed = self.enterContext(contextlib.redirect_stdout(io.StringIO()))
        offers = {"0.1": {"log read": ""}, "0.2": {"log write": ""}}
        for version, offer in offers.items():
            (folder / version).mkdir()
            write(folder / version / "commands.txt", version, "A note.", offer)
        releases = sorted(folder.iterdir())
        require_kept({"commands": offers["0.1"] | offers["0.2"]}, releases)
        for left, message in (("0.1", "0.2 offered log write"), ("0.2", "0.1 offered log read")):
            with self.assertRaises(SystemExit):
                require_kept({"commands": offers[left]}, releases)
            self.assertIn(message, printed.getvalue())


if __name__ == "__main__":
    unittest.main()
