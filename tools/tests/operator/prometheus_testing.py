"""What Prometheus would make of the metrics of real members, asked through promtool."""

import json
import os
import re
import subprocess
import urllib.request

import unpacked
from cluster_testing import check

unpacked.add_to_path()

_LABEL = re.compile(r'(\w+)="([^"]*)"')


def labels_of(series):
    return {"__name__": series.partition("{")[0], **dict(_LABEL.findall(series))}


def text_of(labels):
    return "{" + ",".join(f'{name}="{value}"' for name, value in labels.items()) + "}"


def metrics_in(expression):
    return set(re.findall(r"\b(?:holdfast|process)_\w+|\bup\b", expression))


def scrape(addresses):
    """Series to value, also of `up`; `addresses` are by the label `instance`."""
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    found = {}
    for instance, address in addresses.items():
        try:
            with opener.open(f"http://{address}/metrics", timeout=30) as answer:
                lines = answer.read().decode().splitlines()
        except OSError:
            lines = []
        found[f'up{{instance="{instance}"}}'] = float(bool(lines))
        for line in lines:
            if not line.startswith("#"):
                series, value = line.rsplit(" ", 1)
                found[series.replace("{", f'{{instance="{instance}",', 1)] = float(value)
    return found


def select(scraped, selector):
    """The series that have the name and the labels of `selector`; there must be one."""
    wanted = labels_of(selector)
    name = wanted["__name__"] + "{"
    found = [s for s in scraped if s.startswith(name) and wanted.items() <= labels_of(s).items()]
    check(found, f"a real member exports {selector}")
    return found


class Story:
    """A scrape every `step` seconds: of `before` until `begin`, and of `after` until `end`."""

    def __init__(self, before, after, step, begin, end):
        self.step, self.begin, self.end = step, begin, end
        self.before, self.after = before, after
        self.changes = {}
        self.questions = []

    def change(self, selector, value):
        """`value`: from `begin` on; a number, None for no series, or a function of the seconds
        since then and of the value that was scraped."""
        for series in select(self.after, selector):
            self.changes[series] = value

    def add(self, series, value):
        self.after = {**self.after, series: value}

    def expect(self, expression, at, samples):
        """`samples`: pairs of labels and value, all that the expression gives."""
        wanted = [{"labels": text_of(labels), "value": value} for labels, value in samples]
        self.questions.append({"expr": expression, "eval_time": f"{at}s", "exp_samples": wanted})

    def values(self, series):
        values, was = [], None
        for time in range(0, self.end + self.step, self.step):
            value = (self.before if time < self.begin else self.after).get(series)
            if time >= self.begin and series in self.changes:
                change = self.changes[series]
                value = change(time - self.begin, value) if callable(change) else change
            values.append(f"{value:f}" if value is not None else "_" if was is None else "stale")
            was = value
        return " ".join(values)

    def as_test(self, metrics, rules):
        named = [s for s in {**self.before, **self.after} if s.partition("{")[0] in metrics]
        test = {
            "interval": f"{self.step}s",
            "input_series": [{"series": s, "values": self.values(s)} for s in named],
            "promql_expr_test": self.questions,
        }
        return {"rule_files": rules, "evaluation_interval": f"{self.step}s", "tests": [test]}


def promtool(*arguments):
    # It makes and syncs a database for each case.
    environment = os.environ | ({"TMPDIR": "/dev/shm"} if os.access("/dev/shm", os.W_OK) else {})
    command = ["promtool", *map(str, arguments)]
    done = subprocess.run(command, capture_output=True, text=True, env=environment)
    check(done.returncode == 0, f"promtool agrees:\n{done.stdout}{done.stderr}")


def play(stories, folder, metrics, rules=()):
    """`stories` by name; only the series of `metrics` are given to promtool."""
    files = [folder / f"{name}.yml".replace(" ", "_") for name in stories]
    for file, story in zip(files, stories.values()):
        file.write_text(json.dumps(story.as_test(metrics, [str(path) for path in rules])))
    promtool("test", "rules", *files)
