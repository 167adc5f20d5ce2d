"""Each command that takes a data directory, on each kind of directory that the manual speaks of.

A command cannot tell an older copy from the present directory, so "in use" stands for both.
"""

import json
import re
import shutil
import subprocess

from cluster_testing import DAMAGED, DONE, FOREIGN, PATIENCE, snapshot


def as_it_is(data):
    pass


def empty(data):
    shutil.rmtree(data)
    data.mkdir()


def damage(data):
    (manifest,) = data.glob("log/MANIFEST-*")
    manifest.write_bytes(manifest.read_bytes().replace(b"leveldb", b"LEVELDB"))


def edit_identity(old, new):
    def edit(data):
        file = data / "identity"
        file.write_text(re.sub(old, new, file.read_text()))
    return edit


def in_repair(data):
    (data / "log").rename(data / "log.damaged")


def contents(data):
    return {name: text for name, text in snapshot(data).items() if name != "lock"}


def test_a_command_that_refuses_or_only_reads_changes_nothing(cluster, tmp_path):
    def run(program, *arguments):
        return subprocess.run([cluster.programs / program, *arguments], text=True, timeout=PATIENCE,
                              capture_output=True, check=False)

    backup, config, data = tmp_path / "backup", cluster.config(1), cluster.data(1)
    assert cluster.call("append", f"--deadline={PATIENCE}s", "an entry").returncode == DONE
    assert cluster.call("backup", f"--deadline={PATIENCE}s", "--output", backup).returncode == DONE
    cluster.stop_all()
    old_cluster = data.rename(tmp_path / "old_cluster")
    survey = run("holdfast", "check-backup", backup, "--json")
    number = json.loads(survey.stdout)["restored_cluster"]
    config.write_text(re.sub(r"^id = \d{3,}", f"id = {number}", config.read_text(), flags=re.M))
    rescued = tmp_path / "rescued"
    commands = {
        "init": ("holdfast", "init", "--config", config),
        "restore": ("holdfast", "restore", "--config", config, "--input", backup,
                    "--never-started"),
        "check": ("holdfast", "check", data),
        "dump": ("holdfast", "dump", data),
        "rescue": ("holdfast", "rescue", "read", data, "--output", rescued),
        "start": ("holdfastd", "--config", config),
    }
    assert run(*commands["restore"]).returncode == DONE
    restored = data.rename(tmp_path / "restored")
    # The exit codes are in the order of `commands`.  None stands for a command that may write.
    kinds = {
        "empty": (restored, empty, (None, None, FOREIGN, FOREIGN, FOREIGN, None)),
        "in use": (restored, as_it_is, (FOREIGN, FOREIGN, DONE, DONE, DONE, None)),
        "damaged": (restored, damage, (DAMAGED, DAMAGED, DAMAGED, DAMAGED, DAMAGED, None)),
        "in repair": (restored, in_repair, (FOREIGN, FOREIGN, FOREIGN, FOREIGN, FOREIGN, None)),
        "of an earlier release": (restored, edit_identity(r"holdfast \d", "holdfast 3"),
                                  (FOREIGN, FOREIGN, DONE, DONE, DONE, None)),
        "of another member": (restored, edit_identity("member 1", "member 2"),
                              (FOREIGN, FOREIGN, DAMAGED, DAMAGED, None, FOREIGN)),
        "of another cluster": (old_cluster, as_it_is,
                               (FOREIGN, FOREIGN, DONE, DONE, DONE, FOREIGN)),
    }
    wrong = []
    for kind, (source, change, codes) in kinds.items():
        for (name, command), code in zip(commands.items(), codes, strict=True):
            if code is None:
                continue
            shutil.rmtree(data, ignore_errors=True)
            rescued.unlink(missing_ok=True)
            change(shutil.copytree(source, data))
            before = contents(data)
            done = run(*command)
            if done.returncode != code:
                wrong.append(f"{name}, {kind}: exit code {done.returncode}: {done.stderr}")
            if contents(data) != before:
                wrong.append(f"{name}, {kind}: the directory has changed")
    assert not wrong, "\n".join(wrong)
