#!/usr/bin/env python3
"""What counts as a broken promise."""

import contextlib
import io
import pathlib
import tempfile
import unittest

from lists import Offer, broken, read, require_kept, write, write_new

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


class OnlyWhatIsNew(unittest.TestCase):
    def setUp(self) -> None:
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.printed = self.enterContext(contextlib.redirect_stdout(io.StringIO()))
        self.gather("0.1", THEN)

    def gather(self, version: str, offer: Offer) -> pathlib.Path:
        file = self.root / version / "commands.txt"
        file.parent.mkdir(exist_ok=True)
        earlier = [folder for folder in self.root.iterdir() if folder.name < version]
        write_new(file, "A note.", offer, earlier)
        return file

    def test_lines_of_any_earlier_release_are_left_out(self) -> None:
        self.gather("0.2", THEN | {"log write": ""})
        new = {"log tail": "", "log status .end": "integer"}
        self.assertEqual(read(self.gather("0.3", THEN | {"log write": ""} | new)), new)

    def test_an_empty_list_has_no_file(self) -> None:
        self.assertTrue(self.gather("0.2", THEN | {"log write": ""}).exists())
        self.assertFalse(self.gather("0.2", THEN).exists())

    def test_old_and_new_promises_are_checked(self) -> None:
        now = THEN | {"log write": "", "log write --to": "takes a value and must be given"}
        self.gather("0.2", now)
        releases = sorted(self.root.iterdir())
        require_kept({"commands": now}, releases)
        changed = [{thing: now[thing] for thing in now if thing != gone} for gone in now]
        changed += [now | {f"{command} --at": "takes a value and must be given"}
                    for command in ("log read", "log write")]
        for offer in changed:
            with self.subTest(offer), self.assertRaises(SystemExit):
                require_kept({"commands": offer}, releases)


if __name__ == "__main__":
    unittest.main()
