"""A coordinator that stops passes its role to each member at most once, and then ends."""

import re

import pytest

PLAN = """holdfast-plan 1
option seed {seed}
option nodes {nodes}
option quorum {quorum}
option length 3s
option restart_min 3s
option restart_max 3s
scenario name clients
scenario store memory
scenario log.elector 1
scenario log.preferred 1
scenario service.on 1
"""
SEEDS = range(1, 5)


@pytest.fixture
def stop(simulator):
    """Stops members at the given milliseconds after second 2, when member 1 coordinates.

    Returns the hand-overs (from, to) and the elected members of the next half second.
    """
    def play(seed, members, stops, faults=""):
        nodes = members + 1  # The last node runs the clients.
        (simulator.folder / "stops.plan").write_text(
            PLAN.format(seed=seed, nodes=nodes, quorum=nodes // 2 + 1) + faults
            + "".join(f"operation stop at={2000 + at}ms node={member} arg=1\n"
                      for member, at in stops.items()))
        trace = simulator("replay", "stops.plan", "--trace", "--no-frames").stdout
        event = r"^ +2\.[0-4]\d+s +(\d) +"
        handed = re.findall(event + r"handed_over +#\d+ to member (\d)", trace, re.M)
        elected = re.findall(event + "elected ", trace, re.M)
        return [(int(giver), int(taker)) for giver, taker in handed], list(map(int, elected))
    return play


# The seed decides which member answers a new coordinator first.
@pytest.mark.parametrize("members", [3, 5])
def test_two_that_stop_leave_the_role_to_a_third(stop, members):
    for seed in SEEDS:
        handed, elected = stop(seed, members, {1: 0, 2: 15})
        assert len(handed) == len(set(handed)), seed
        assert elected[0] == 2 and elected[-1] > 2, seed


@pytest.mark.parametrize("members", [3, 5])
def test_all_stop(stop, members):
    for seed in SEEDS:
        handed, _ = stop(seed, members, {1: 0} | dict.fromkeys(range(2, members + 1), 15))
        assert len(handed) == len(set(handed)) >= 2, seed


def test_a_member_that_is_short_of_space_gives_the_role_back_only_once(stop):
    handed, _ = stop(1, 3, {1: 0, 2: 15}, "fault disk_full at=1s for=2s target=3 n=1000000\n")
    assert (3, 1) in handed
    assert len(handed) == len(set(handed))


def test_two_stop_while_the_third_is_down(stop):
    handed, _ = stop(1, 3, {3: -1000, 1: 0, 2: 15})
    assert handed == [(1, 2), (2, 1)]
