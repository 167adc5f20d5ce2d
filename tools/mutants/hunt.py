"""Hunts many mutants together, so that all survivors share one pass over the seeds.

A seed is played with all remaining mutants on.  If it fails, the group is halved until single
mutants fail it.  Only that is a find: the seed fails with the mutant alone, and passes with none.
"""

import bisect
import concurrent.futures
import itertools
import threading
from collections.abc import Callable, Collection, Iterator, Sequence
from dataclasses import dataclass, field

from source_copy import Failed
from switched_runs import HANG, UNDECIDED, Ended

# Plays a seed with these mutants on, for at most so many processor seconds.
Play = Callable[[int, Collection[int], float], Ended]

EVERY_SEED = range(1, 10**9)
# Processor seconds.  A group is stopped early, since halving it is cheaper than waiting for it.
_GROUP_SECONDS = 2
_CONTROL_SECONDS = 900
# A mutant that has spoilt so many runs without being found is played alone from then on.
_SPOILT_MAX = 3
# The hunt gives a mutant up after so many failures of properties that its header does not name.
# A hang counts tenfold.
_OTHER_FAILURES_MAX = 30
# The default run fails if more than this share of its seeds is undecided.
_UNDECIDED_SHARE = 0.02
_UNDECIDED_MIN = 10
_BROKEN_SEEDS_MAX = 20


@dataclass(eq=False)
class Hunted:
    """A mutant, and what the hunt knows about it."""

    number: int
    caught_by: tuple[str, ...] = ()  # if empty, any failure finds it
    first_seed: int | None = None  # is tried before all others
    apart: set[int] = field(default_factory=set)  # the mutants that must be off while it is on
    patience: float = 1  # it hangs after these seconds and ten times those of a run without it
    found: tuple[int, str] | None = None  # the seed, and how it fails
    other_failures: list[tuple[int, str]] = field(default_factory=list)
    is_reached: bool = False
    passes: int = 0  # the seeds that ran its change, and passed
    undecided: int = 0
    spoilt: int = 0

    @property
    def is_open(self) -> bool:
        failures = sum(10 if how == HANG else 1 for _, how in self.other_failures)
        return not self.found and failures < _OTHER_FAILURES_MAX

    def miss_text(self, seeds: int) -> str:
        """Why it was not found in so many seeds."""
        if not self.other_failures:
            return f"not found in {seeds:,} seeds, of which {self.passes:,} ran its change"
        first = {how: seed for seed, how in sorted(self.other_failures, reverse=True)}
        return (f"caught by {', '.join(f'{how} (seed {first[how]})' for how in sorted(first))}, "
                f"not by {', '.join(self.caught_by)}")

    @property
    def suspicion(self) -> float:
        """A guess at the chance that it fails the next seed that runs its change."""
        return 0.25 / (1 + self.passes)


def _that_go_together(mutants: Sequence[Hunted]) -> list[Hunted]:
    group: dict[int, Hunted] = {}
    for mutant in mutants:
        if mutant.spoilt < _SPOILT_MAX and mutant.apart.isdisjoint(group):
            group[mutant.number] = mutant
    return list(group.values()) or [mutants[0]]


def _halves(group: Sequence[Hunted]) -> tuple[list[Hunted], list[Hunted]]:
    """Of equal suspicion, so that a mutant that no seed has run before is soon alone."""
    ordered = sorted(group, key=lambda mutant: mutant.passes)
    sums = list(itertools.accumulate(mutant.suspicion for mutant in ordered))
    middle = max(1, bisect.bisect_right(sums, sums[-1] / 2))
    return ordered[:middle], ordered[middle:]


class _Seed:
    """The runs of one seed."""

    def __init__(self, play: Play, seed: int, tell: Callable[[Hunted], None]) -> None:
        self._play, self._seed, self._tell = play, seed, tell
        self._control: Ended | None = None
        self.seconds = 0.0  # of a run that no mutant has failed

    @property
    def control(self) -> Ended:
        """The run with all mutants off."""
        if not self._control:
            self._control = self._play(self._seed, (), _CONTROL_SECONDS)
            self.seconds = self._control.seconds
        return self._control

    @property
    def broken(self) -> str:
        """How the seed is known to fail without mutants."""
        failure = self._control.failure if self._control else ""
        return "" if failure == UNDECIDED else failure

    def _run(self, group: Sequence[Hunted], seconds: float) -> Ended:
        ended = self._play(self._seed, [mutant.number for mutant in group], seconds)
        for mutant in group:
            mutant.is_reached |= mutant.number in ended.reached
            mutant.passes += not ended.failure and mutant.number in ended.differs
        return ended

    @property
    def _group_seconds(self) -> float:
        return 0.25 + 3 * self.control.seconds

    def _failure(self, group: Sequence[Hunted]) -> Ended | None:
        if self.control.differs.isdisjoint(mutant.number for mutant in group):
            return None
        ended = self._run(group, self._group_seconds)
        return None if ended.failure in ("", self.control.failure) else ended

    def try_alone(self, mutant: Hunted) -> bool:
        """Whether it spoils the run: by a failure, or by making it undecided or slow."""
        if mutant.number not in self.control.differs or self.broken:
            return False
        ended = self._run([mutant], mutant.patience + 10 * self.control.seconds)
        how = "" if ended.failure == self.control.failure else ended.failure
        if not how and ended.seconds <= self._group_seconds:
            return False
        mutant.spoilt += 1
        if how == UNDECIDED:
            mutant.undecided += 1
            is_many = mutant.undecided >= max(_UNDECIDED_MIN, _UNDECIDED_SHARE * self._seed)
            how = "too many undecided seeds" if is_many else ""
        if how == HANG and "no_abort" in mutant.caught_by:
            how = "no_abort"  # as the simulator itself calls it, after a quarter of an hour
        if how and mutant.caught_by and how not in mutant.caught_by:
            mutant.other_failures.append((self._seed, how))
        elif how and (not mutant.found or self._seed < mutant.found[0]):
            mutant.found = self._seed, how
            self._tell(mutant)
        return True

    def _needed(self, group: list[Hunted], others: list[Hunted]) -> Hunted:
        """A mutant of the group that it needs to fail together with the others."""
        return group[bisect.bisect_left(range(1, len(group)), True,
                                        key=lambda n: bool(self._failure(group[:n] + others)))]

    def _sift(self, group: list[Hunted]) -> bool:
        """Whether the group spoils the run.  If so, tries its mutants alone."""
        group = [mutant for mutant in group if mutant.is_open]
        if len(group) <= 1:
            return any(map(self.try_alone, group))
        if sum(m.suspicion for m in group if m.number in self.control.differs) > 1:
            return any([self._sift(half) for half in _halves(group)])
        if ended := self._failure(group):
            self._explain(group, ended)
        return bool(ended)

    def _explain(self, group: list[Hunted], ended: Ended) -> None:
        """The group fails.  If neither half does, two mutants are kept apart from now on."""
        # A crash or a hang mostly follows the first run of its cause at once.
        if ended.failure in ("no_abort", HANG) and len(group) > 2:
            latest = [m for number in ended.latest for m in group if m.number == number][:1]
            if any(map(self.try_alone, latest)):
                self._sift([mutant for mutant in group if mutant not in latest])
                return
        left, right = _halves(group)
        if not any([self._sift(left), self._sift(right)]) and all(m.is_open for m in group):
            one = self._needed(left, right)
            other = self._needed(right, [one])
            one.apart.add(other.number)
            other.apart.add(one.number)

    def settle(self, mutants: Sequence[Hunted]) -> None:
        """Plays the seed with each of these mutants on, in as few runs as possible."""
        while (mutants := [mutant for mutant in mutants if mutant.is_open]) and not self.broken:
            group = _that_go_together(mutants)
            ended = self._run(group, _GROUP_SECONDS)
            reached, differs = ended.reached, ended.differs
            if not ended.failure:
                self.seconds = self.seconds or ended.seconds
            elif ended.failure != self.control.failure and not self.broken:
                reached, differs = reached | self.control.reached, differs | self.control.differs
                suspects = [mutant for mutant in group if mutant.number in differs]
                if len(suspects) > 1 and ended.failure != HANG:
                    self._explain(suspects, ended)
                else:
                    self._sift(suspects)
            # A mutant that is on may replace the block that holds the switch of another.
            hiding = differs.intersection(mutant.number for mutant in group)
            mutants = [mutant for mutant in mutants if mutant not in group
                       and (mutant.number in reached or mutant.apart & hiding)]


class Hunt:
    """`tell` gets each mutant when it is found, and again if a lower seed finds it too."""

    def __init__(self, play: Play, mutants: Sequence[Hunted],
                 tell: Callable[[Hunted], None]) -> None:
        self._play, self._mutants, self._tell = play, mutants, tell
        self._seconds: dict[int, float] = {}  # of each seed that is settled
        self._lock = threading.Lock()
        self.broken: dict[int, str] = {}  # the seeds that fail without mutants, and how

    def _note_if_broken(self, number: int, seed: _Seed) -> None:
        if seed.broken:
            self.broken[number] = seed.broken
        if len(self.broken) >= _BROKEN_SEEDS_MAX:
            raise Failed(f"the hunt has stopped, because {self.broken_text()}")

    def broken_text(self) -> str:
        return "; ".join(f"seed {seed} fails with all mutants off ({how})"
                         for seed, how in sorted(self.broken.items()))

    def last_seed(self, first: int) -> int:
        """All seeds from `first` to this one are settled."""
        return next(seed for seed in itertools.count(first) if seed not in self._seconds) - 1

    def cost(self, last: int) -> float:
        """The processor seconds of the seeds up to this one, if one process played them all.  The
        cheapest run stands for the start of a process."""
        with self._lock:
            start = min(filter(None, self._seconds.values()), default=0)
            return sum(max(0, each - start) for seed, each in self._seconds.items() if seed <= last)

    def _try_recorded(self, number: int) -> None:
        seed = _Seed(self._play, number, self._tell)
        for mutant in self._mutants:
            if mutant.first_seed == number:
                seed.try_alone(mutant)
        self._note_if_broken(number, seed)

    def _settle(self, number: int) -> None:
        seed = _Seed(self._play, number, self._tell)
        seed.settle(self._mutants)
        with self._lock:
            self._seconds[number] = seed.seconds
        self._note_if_broken(number, seed)

    def _work(self, step: Callable[[int], None], seeds: Iterator[int], jobs: int) -> None:
        """Does not wait for the runs of other threads if one fails; the caller ends them."""
        pool = concurrent.futures.ThreadPoolExecutor(jobs)
        running: set[concurrent.futures.Future[None]] = set()
        try:
            while running := running | {pool.submit(step, seed)
                                        for seed in itertools.islice(seeds, jobs - len(running))}:
                done, running = concurrent.futures.wait(running, return_when="FIRST_COMPLETED")
                for each in done:
                    each.result()
        finally:
            pool.shutdown(wait=False)

    def run(self, seeds: range, jobs: int, cost_max: float = float("inf")) -> None:
        """Ends early when all mutants are found, or when cost() has reached its limit."""
        recorded = {mutant.first_seed for mutant in self._mutants if mutant.first_seed is not None}
        self._work(self._try_recorded, iter(sorted(recorded)), jobs)

        def goes_on(seed: int) -> bool:
            return (any(mutant.is_open for mutant in self._mutants)
                    and (seed % 10 != 0 or self.cost(seed) < cost_max))

        self._work(self._settle, itertools.takewhile(goes_on, seeds), jobs)
