"""A verdict of the simulator names what the run has left out."""

import json


def test_the_judges_that_are_off_are_named(simulator):
    def named(*arguments):
        said = simulator(*arguments).stdout
        return said.partition("judges that are off in profile beyond: ")[2].partition("\n")[0]

    beyond = ("--scenario", "duel", "--profile", "beyond")
    off = named("replay", 1, *beyond).split(", ")
    assert "durability" in off and "validity" not in off
    assert named("run", *beyond[1:], "--seed", 1, "--json", "run.json").split(", ") == off
    assert json.loads((simulator.folder / "run.json").read_text())["judges_off"] == off
    simulator("sweep", *beyond, "--seed", 1, "--seeds", 1, "--shard", "0/1", "--out", "sweep")
    assert named("merge", "sweep").split(", ") == off
    assert not named("replay", 1, "--scenario", "duel")


def test_a_setting_that_leaves_out_runs_is_named(simulator):
    def said(setting):
        return simulator("run", "--seed", 1, "--seeds", 1, "--set", setting).stdout

    assert "are left out unless they draw nodes=3" in said("nodes=3")
    assert "left out" not in said("store=memory")
