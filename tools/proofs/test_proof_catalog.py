"""The proofs of this project: their slices, and that their keys miss no code."""

import dataclasses
import json
import re
import shutil
import subprocess

import pytest

import proof_catalog
from build_graph import BuildGraph
from proof_catalog import LARGE, PROOFS, ROOT, Catalog, certificates
from proof_keys import Checkout
from proof_record import Record, Row


def slices(proof, record):
    return list(PROOFS[proof](Catalog(Checkout(ROOT), record, "release", 1), proof))


@pytest.fixture
def record(tmp_path):
    return Record(tmp_path / "record")


@pytest.fixture
def built(programs):
    """The checkout with the build under test, and the name of its preset."""
    checkout, graph = Checkout(ROOT), BuildGraph(ROOT, programs.parent)
    checkout.graph = lambda _: graph
    return checkout, programs.parent.name


def passed(record, piece, version):
    record.add(Row(piece.proof, piece.name, version, *"-" * 7))


def said(*command, **options):
    return subprocess.run(command, capture_output=True, text=True, check=True, **options).stdout


@pytest.mark.parametrize("proof, count", [("swarm", 100_000), ("wipes", 200_000)])
def test_slices_cover_each_seed_once(record, proof, count):
    covered = []
    for piece in slices(proof, record):
        first, size = (int(piece.command[piece.command.index(flag) + 1])
                       for flag in ("--seed", "--seeds"))
        covered += range(first, first + size)
    assert covered == list(range(1, count + 1))


def test_each_release_has_slices(record):
    folders = {path.name for path in (ROOT / "scenarios/releases").glob("[0-9]*")}
    assert {piece.command[2] for piece in slices("upgrades", record)} == folders


def test_each_certificate_is_one_slice(record):
    files = sorted(path.name for path in certificates.FOLDER.glob("*.json"))
    only = [piece.command[-2] for piece in slices("certificates", record) + slices(LARGE, record)]
    assert sorted(name for text in only for name in files if text in name) == files


def test_large_certificates_and_shrunk_mutants_take_turns(record):
    for piece in (large := slices(LARGE, record)) + large[:1]:
        passed(record, piece, "0.0.0")
    assert slices(LARGE, record) == large[1:] + large[:1]
    for piece in (shrunk := slices("shrunk-mutants", record)):
        passed(record, piece, proof_catalog.version_of(ROOT))
    assert len(shrunk) == 20 and slices("shrunk-mutants", record) == shrunk
    for piece in shrunk:
        passed(record, piece, "0.0.0")
    assert not set(slices("shrunk-mutants", record)) & set(shrunk)


def test_the_first_seed_is_no_part_of_a_mutant_but_its_files_are(record, tmp_path):
    mutant = proof_catalog.mutants.load(proof_catalog.Tree(ROOT))[0]
    for path in mutant.files:
        (tmp_path / path).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(ROOT / path, tmp_path / path)

    def data(line):
        changed = dataclasses.replace(mutant, text=line + mutant.text)
        return Catalog(Checkout(tmp_path), record, "release", 1)._mutant("mutants", changed).data

    assert (before := data("")) == data("First-seed: 7\n") != data("Flags: --set nodes=5\n")
    with (tmp_path / mutant.files[0]).open("a") as out:
        out.write("int more;\n")
    assert data("") != before


def test_a_certificate_is_not_written_over_with_another_ending(tmp_path, monkeypatch):
    monkeypatch.setattr(certificates, "FOLDER", tmp_path)

    def write(ending, states):
        found = {"ending": ending, "states": states, "command": "explore boot"}
        monkeypatch.setattr(certificates, "explore", lambda *_: found)
        certificates.write("program", [("boot", "elect=1")], None)

    write("exhausted", 5)
    write("exhausted", 6)
    with pytest.raises(SystemExit, match="violation, not exhausted"):
        write("violation", 7)
    assert json.loads(certificates.path_of("boot", "elect=1").read_text())["states"] == 6


def test_a_key_has_every_file_that_the_compiler_read(built):
    checkout, preset = built
    graph, code = checkout.graph(preset), proof_catalog.Code(preset, ("holdfast-sim",))
    objects = [path.removeprefix(f"{graph.folder}/") for path in graph.made_for(code.targets)
               if path.endswith(".o")]
    listed = re.findall(r"^    (.+)", said("ninja", "-t", "deps", *objects, cwd=graph.folder), re.M)
    paths = {(ROOT / graph.folder / path).resolve() for path in set(listed)}
    read = {str(path) for path in paths
            if path.is_relative_to(ROOT) and not path.is_relative_to(graph.folder)}
    assert str(ROOT / "real/wire/framing.h") in read
    assert read - checkout.inputs(code).files == set()


def test_a_key_has_no_file_that_only_a_built_checkout_has(built):
    """A step may make a file without naming it as an output; protoc does so with headers."""
    checkout, preset = built
    files = checkout.inputs(proof_catalog.Code(preset, ("holdfast-upgrades", "holdfastd"))).files
    assert [path for path in files if path.endswith((".pb.h", ".pb.cc"))] == []


def test_searches_do_not_depend_on_the_sources_of_the_service(built):
    checkout, preset = built
    files = checkout.inputs(proof_catalog.code_of_searches(preset)).files
    assert str(ROOT / "protocol/paxos/coordinator.cc") in files
    assert str(ROOT / "protocol/server/server.cc") not in files


@pytest.mark.parametrize("code_of, command, other", [
    (proof_catalog.code_of_seeds, "run --seed 1 --seeds 20", "explore running --budget append=1"),
    (proof_catalog.code_of_searches, "explore running --budget elect=1,crash=1 --liveness "
     "--json certificate.json", "run --seed 1 --no-shrink"),
], ids=["seeds", "searches"])
def test_a_proof_runs_without_the_code_that_its_key_leaves_out(
        built, programs, tmp_path, code_of, command, other):
    checkout, preset = built
    objects = [path for path in checkout.left_out(code_of(preset)) if path.endswith(".o")]
    names = set(re.findall(r"^\w+ T (\S+)", said("nm", *objects), re.M))
    program = tmp_path / "holdfast-sim"
    shutil.copy(programs / "holdfast-sim", program)
    section = re.search(r" \.text +\w+ +(\w+) +\w+ +(\w+)", said("objdump", "-h", program))
    with program.open("r+b") as out:
        for address, name in re.findall(r"^(\w+) T (\S+)", said("nm", program), re.M):
            if name in names:
                out.seek(int(address, 16) - int(section[1], 16) + int(section[2], 16))
                out.write(b"\xff" * 4)  # no instruction on x86-64 or ARM
    said(program, *command.split(), cwd=tmp_path)
    assert subprocess.run([program, *other.split()], cwd=tmp_path, capture_output=True).returncode
