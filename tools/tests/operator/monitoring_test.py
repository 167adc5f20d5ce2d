#!/usr/bin/env python3
"""The alerts and the dashboard of docs/monitoring: monitoring_test.py BIN

A real cluster is scraped while it is well and in its outages. What takes hours, or a broken disk,
is written into the series of the healthy one.
"""

import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

import yaml
from cluster_growing import FOUNDERS, Growing
from cluster_testing import DONE, PATIENCE, Authority, check, wait_until
from prometheus_testing import Story, labels_of, metrics_in, play, promtool, scrape, select

DOCS = pathlib.Path(__file__).resolve().parents[3] / "docs"
RULES = DOCS / "monitoring" / "alerts.yml"
MINUTE, HOUR, DAY = 60, 3600, 86400
LISTENER = 4
BACKUP = "holdfast_backup_last_success_seconds"
ONE = {"member": "1", "instance": "db1"}
TWO = {"member": "2", "instance": "db2"}
# What depends on the machine that runs this test, and on its load.
CALM = {
    "holdfast_disk_free_bytes": 1e11,
    "holdfast_disk_silent_seconds": 0,
    "holdfast_election_seconds_count": 1,
    "holdfast_listening_age_seconds": 0,
}


def back_up(cluster, programs, folder):
    """What the node exporter would read after a scheduled backup."""
    line = [DOCS.parent / "tools/package/scheduled-backup", "orders", folder, "1"]
    line += ["--config", cluster.client_config, "--deadline", f"{PATIENCE}s"]
    subprocess.run(line, env=os.environ | {"PATH": f"{programs}:{os.defpath}"}, check=True)
    series, value = (folder / "orders.prom").read_text().splitlines()[-1].split()
    return {series: float(value)}


def scrape_states(programs, folder):
    """By name: what Prometheus reads from three members with TLS and a machine without a vote."""
    tls = Authority(folder / "tls", "authority").table("member")
    more = "preference = [1, 2, 3]\n"
    cluster = Growing(programs, folder / "orders", [LISTENER], more, tls)
    addresses = {f"db{i}": f"127.0.0.1:{cluster.ports_of(i)[2]}" for i in FOUNDERS}
    addresses[f"db{LISTENER}"] = cluster.http[LISTENER]
    states = {}

    def call(*words, stdin=""):
        line = [f"{programs}/holdfast", *map(str, words), "--deadline", f"{PATIENCE}s"]
        line += ["--config", cluster.client_config]
        done = subprocess.run(line, input=stdin, capture_output=True, text=True)
        check(done.returncode == DONE, f"{words} is done", cluster, done)

    def reach(name, **sums):
        def is_reached():
            states[name] = scrape(addresses)
            found = dict.fromkeys(sums, 0)
            for series, value in states[name].items():
                if (metric := series.partition("{")[0].removeprefix("holdfast_")) in found:
                    found[metric] += value
            return found == sums

        wait_until(is_reached, f"the cluster is {name}: {sums}", cluster)

    try:
        cluster.start_all()
        cluster.start(LISTENER)
        call("append", "x")
        call("retention", "hold", "billing", "--from", 1)
        call("retention", "set", "--size", "1MiB", "--yes")
        call("append", stdin=3 * ("x" * 499_999 + "\n"))
        reach("held", link_up=6, coordinating=1, listening_depth=1, retention_held=1)
        call("retention", "set", "--size", "1GiB")
        reach("well", link_up=6, listening_depth=1, retention_held=0, log_bytes=1 + 3 * 499_999)
        states["well"].update(back_up(cluster, programs, folder))
        # These members run no service; the tests of services read the real metrics.
        own = select(states["well"], 'holdfast_incarnation{member="2"}')[0]
        states["well"][own.replace("incarnation", "service_ready")] = 1
        states["well"][own.replace("incarnation", "service_differs")] = 0
        cluster.kill(LISTENER)
        reach("listener down", link_up=6, listening_depth=0)
        cluster.start(LISTENER)
        reach("listener killed before", link_up=6, listening_depth=1)
        cluster.kill(3)
        reach("one down", link_up=2, coordinating=1, listening_depth=1)
        cluster.kill(2)
        reach("two down", link_up=0, coordinating=0, listening_depth=1)
        cluster.kill(1)
        reach("listener alone", listening_depth=0)
        states["all down"] = {}
        for member in FOUNDERS:
            with cluster.config(member).open("a") as file:
                file.write('\n[store]\nreserve = "1000000GiB"\n')
        cluster.start_all()
        reach("full", link_up=6, disk_low=3, appends_refused=1, listening_depth=1)
        check(cluster.call("append", "x").returncode != DONE, "appends are refused", cluster)
        for member in FOUNDERS:
            cluster.stop(member)
            text = cluster.config(member).read_text()
            cluster.config(member).write_text(text.partition("\n[store]\nreserve")[0])
        cluster.start_all()
        reach("stopped before", link_up=6, coordinating=1, listening_depth=1, disk_low=0)
        cluster.kill(2)
        shutil.rmtree(cluster.data(2))
        cluster.start(2)
        reach("recovered", link_up=6, coordinating=1, listening_depth=1, lag=0, incarnation=1)
        call("member", "add", cluster.addresses[LISTENER])
        reach("joined", link_up=12, coordinating=1, listening_depth=0, lag=0, members_changing=0)
    finally:
        cluster.kill_all()
    return states


class Alerts:
    """Stories that say all that fires: nothing before the trouble, and nothing else during it."""

    def __init__(self, states):
        self.states = states
        rules = yaml.safe_load(RULES.read_text())["groups"]
        self.rules = {rule["alert"]: rule for group in rules for rule in group["rules"]}
        self.stories = {}
        self.fired = set()

    def story(self, name, fires, after, state="well", quiet=0):
        """`fires`: pairs of alert and labels, `after` so many seconds; none after `quiet`."""
        step = max(15, after // 20)
        begin = 4 * step
        story = Story(self.states["well"], self.states[state], step, begin, begin + after)
        firing = 'sum without (alertstate, severity) (ALERTS{alertstate="firing"})'
        story.expect(firing, begin + quiet if quiet else begin - step, [])
        samples = []
        for alert, labels in fires:
            alert, labels = f"Holdfast{alert}", {"cluster": "orders", **labels}
            named = re.findall(r"\$labels\.(\w+)", self.rules[alert]["annotations"]["summary"])
            check(set(named) <= set(labels), f"{alert} has the labels of its summary: {named}")
            present = {name: value for name, value in labels.items() if value}
            samples.append(({"alertname": alert, **present}, 1))
            self.fired.add(alert)
        story.expect(firing, begin + after, samples)
        self.stories[name] = story
        return story


def real_outages(alerts):
    alerts.story("well", [], 2 * DAY)
    alerts.story("one down", [("MemberMissed", {"to": "3"})], 6 * MINUTE, "one down", 4 * MINUTE)
    stopped = [("NoCoordinator", {})]
    alerts.story("two down", stopped, MINUTE, "two down", quiet=15)
    alerts.story("all down", stopped, MINUTE, "all down", quiet=15)
    alerts.story("all down for hours", stopped, 12 * HOUR, "all down")
    alone = [("ListenerIsOld", {"member": "0", "instance": "db4"})]
    alerts.story("listener alone", stopped + alone, 15 * MINUTE, "listener alone")
    alerts.story("held", [("RetentionHeld", {})], 7 * HOUR, "held", quiet=5 * HOUR)
    full = alerts.states["full"]
    refusing = next(s for s in select(full, "holdfast_appends_refused") if full[s] == 1)
    coordinator = {name: labels_of(refusing)[name] for name in ONE}
    low = [("DiskLow", {"member": str(i), "instance": f"db{i}"}) for i in FOUNDERS]
    alerts.story("full", [("AppendsRefused", coordinator), *low], 30, "full")


def grows(per_second):
    return lambda time, value: value + per_second * time


def troubles_of_members(alerts):
    story = alerts.story(
        "no vote", [("MemberDoesNotVote", {**TWO, "status": "VOTING"})], 11 * MINUTE, quiet=540
    )
    story.change('holdfast_status{member="2",status="VOTING"}', 0)
    story = alerts.story("stuck", [("MembersChangeStuck", {})], 6 * MINUTE, quiet=4 * MINUTE)
    story.change("holdfast_members_changing", 1)
    story = alerts.story("a change goes on", [], 10 * MINUTE)
    story.change("holdfast_members_changing", 1)
    story.change("holdfast_members_version", lambda time, _: time // (3 * MINUTE))
    old = [("ListenerIsOld", {"member": "0", "instance": "db4"})]
    story = alerts.story("old listener", old, 6 * MINUTE, quiet=4 * MINUTE)
    story.change('holdfast_listening_age_seconds{member="0"}', grows(1))
    story = alerts.story("lags", [("MemberLags", TWO)], 8 * MINUTE, quiet=5 * MINUTE)
    story.change("holdfast_learned", grows(100))
    story.change('holdfast_learned{member="2"}', grows(0))
    story = alerts.story("slow", [("DoesNotCatchUp", TWO)], 20 * MINUTE, quiet=10 * MINUTE)
    story.change('holdfast_lag{member="2"}', 5000)
    story = alerts.story("elections", [("Elections", {})], HOUR, quiet=15 * MINUTE)
    story.change('holdfast_election_seconds_count{member="2",outcome="won"}', grows(1 / 300))
    story = alerts.story("versions", [("VersionsDiffer", {})], 30 * HOUR, quiet=20 * HOUR)
    (build,) = select(story.after, 'holdfast_build_info{member="2"}')
    story.change(build, None)
    story.add(build.replace('version="', 'version="9'), 1)


def comings_and_goings(alerts):
    listener = {"member": "0", "instance": "db4"}
    alerts.story("dead listener", [("ListenerGone", listener)], 80 * MINUTE, "listener down",
                 quiet=8 * MINUTE)
    retired = alerts.story("retired listener", [], 80 * MINUTE, "listener down")
    retired.change('up{instance="db4"}', lambda time, _: 0 if time < 5 * MINUTE else None)
    alerts.story("lost", [("DiskLost", TWO)], 2 * MINUTE, "recovered")
    # The newcomer has its id for a while before it votes.
    story = alerts.story("joined", [], 20 * MINUTE, "joined")
    for selector in ('holdfast_incarnation{member="4"}',
                     'holdfast_status{member="4",status="VOTING"}'):
        story.change(selector, lambda time, value: value if time > 2 * MINUTE else 0)
    story.change('holdfast_incarnation{member="2"}', 0)
    failure = 'holdfast_restart_after_failure_seconds{instance="%s"}'
    for name, state, who, fires in (("crashes", "listener killed before", listener, True),
                                    ("planned restarts", "stopped before", TWO, False)):
        story = alerts.story(name, [("MemberRestarts", who)] if fires else [], 10 * MINUTE, state,
                             quiet=3 * MINUTE)
        story.change('holdfast_uptime_seconds{instance="%s"}' % who["instance"],
                     lambda time, _: time % (2 * MINUTE))
        # The clock of promtool begins at 0, so a real time of a start becomes one of the story.
        story.change(failure % who["instance"], lambda time, value, begin=story.begin:
                     value and begin + time - time % (2 * MINUTE))


def troubles_of_disks(alerts):
    story = alerts.story("stalled", [("DiskStalled", TWO)], 30)
    story.change('holdfast_disk_silent_seconds{member="2"}', grows(1))
    story = alerts.story("fills up", [("DiskFillsUp", TWO)], 8 * HOUR, quiet=HOUR)
    free = 'holdfast_disk_free_bytes{member="2"}'
    story.change(free, lambda time, value: value * (1 - time / (20 * HOUR)))
    story = alerts.story("fills in a month", [], 8 * HOUR)
    story.change(free, lambda time, value: value * (1 - time / (30 * DAY)))
    story = alerts.story("slow disk", [("DiskSlow", {"member": "2"})], 12 * MINUTE, quiet=540)
    for series in select(story.after, 'holdfast_disk_seconds_bucket{lane="commit"}'):
        labels = labels_of(series)
        takes = 0.5 if labels["member"] == "2" else 0.1
        story.change(series, grows(10 if float(labels["le"]) >= takes else 0))
    found = 'holdfast_damage_found_seconds{member="2"}'
    for name, fires, hours in (("damage", [("DamageFound", TWO)], 23), ("old damage", [], 25)):
        story = alerts.story(name, fires, hours * HOUR)
        story.change(found, story.begin)
    story = alerts.story("no copy", [("PositionsLost", TWO)], 11 * MINUTE, quiet=9 * MINUTE)
    story.change('holdfast_lost_positions{member="2"}', 12)
    story = alerts.story("old scrub", [("ScrubOld", TWO)], 2 * HOUR, quiet=50 * MINUTE)
    story.change('holdfast_scrub_age_seconds{member="2"}', lambda time, _: 7 * DAY - HOUR + time)
    story = alerts.story("time in the future", [("LogTimeAhead", {})], 2 * MINUTE)
    story.change("holdfast_log_time_ahead_seconds", DAY)


def troubles_of_clients(alerts):
    story = alerts.story("stuck service", [("ServiceNotReady", TWO)], 6 * MINUTE, quiet=4 * MINUTE)
    story.change("holdfast_service_ready", 0)
    story = alerts.story("differing service", [("ServiceDiffers", TWO)], MINUTE)
    story.change("holdfast_service_differs", 1)
    appends = 'holdfast_request_seconds_count{member="1",kind="append",outcome="%s"}'
    for outcome in ("deadline", "unknown", "too_few_voters", "overloaded"):
        story = alerts.story(outcome, [("AppendsFail", {"member": "1"})], 7 * MINUTE, quiet=240)
        story.change(appends % outcome, grows(1))
    alerts.story("busy", [], 7 * MINUTE).change(appends % "ok", grows(1000))
    frames = 'holdfast_refused_frames_total{member="2",reason="%s"}'
    for reason in ("corrupt", "foreign"):
        story = alerts.story(reason, [("FramesRefused", {"member": "2", "reason": reason})], MINUTE)
        story.change(frames % reason, grows(0.1))
        story.change(frames % "stale", grows(1))
    story = alerts.story("strangers", [("Strangers", {"member": "2", "port": "clients"})], MINUTE)
    story.change('holdfast_refused_connections_total{member="2",port="clients"}', grows(1))


def troubles_of_certificates(alerts):
    expiry = 'holdfast_certificate_expiry_seconds{member="2"}'
    of_file = 'holdfast_certificate_file_expiry_seconds{member="2"}'
    named = {**TWO, "file": labels_of(select(alerts.states["well"], of_file)[0])["file"]}
    soon = [("CertificateExpires", named)]
    today = [*soon, ("CertificateExpiresToday", named)]
    # The clock of promtool begins at 0.
    for name, fires, at in (("expires", soon, 13 * DAY), ("expires today", today, 20 * HOUR)):
        story = alerts.story(name, fires, MINUTE)
        story.change(expiry, at)
        story.change(of_file, at)


def troubles_of_backups(alerts):
    old = [("BackupIsOld", {})]
    for name, fires, value in (
        ("backups fail", old, 0),
        ("the machine of the backups is gone", old, lambda time, _: None if time else 0),
        ("daily backups", [], lambda time, _: 8 * HOUR + time - time % DAY),
    ):
        alerts.story(name, fires, 40 * HOUR, quiet=20 * HOUR).change(BACKUP, value)


def check_exported(expressions, well):
    metrics = metrics_in(" ".join(expressions))
    for metric in metrics:
        select(well, metric)
    return metrics


def check_alerts(states, folder):
    promtool("check", "rules", "--lint-fatal", RULES)
    promtool("check", "config", "--lint-fatal", RULES.with_name("prometheus.yml"))
    alerts = Alerts(states)
    for name, rule in alerts.rules.items():
        check(rule["labels"]["severity"] in ("page", "ticket"), f"{name} has a severity")
        page, section = re.match(r"(\S+), ([^:;]+)", rule["annotations"]["runbook"]).groups()
        check(f"## {section}\n" in (DOCS / page).read_text(), f"{name}: {page} has '{section}'")
    metrics = check_exported((rule["expr"] for rule in alerts.rules.values()), states["well"])
    for tell in (real_outages, troubles_of_members, troubles_of_disks, troubles_of_clients):
        tell(alerts)
    comings_and_goings(alerts)
    troubles_of_certificates(alerts)
    troubles_of_backups(alerts)
    check(alerts.fired == set(alerts.rules), f"no case for {set(alerts.rules) - alerts.fired}")
    play(alerts.stories, folder, metrics, [RULES])
    print(f"{len(alerts.rules)} alerts in {len(alerts.stories)} cases")


def check_dashboard(states, folder):
    text = (DOCS / "monitoring" / "grafana.json").read_text()
    for variable, value in (("$cluster", "orders"), ("$member", ".*"), ("$__rate_interval", "1m")):
        text = text.replace(variable, value)
    board = json.loads(text)
    targets = [target for panel in board["panels"] for target in panel.get("targets", [])]
    expressions = [target["expr"] for target in targets + board["annotations"]["list"]]
    metrics = check_exported(expressions, states["well"])
    busy = Story(states["well"], states["well"], 15, 0, 2 * MINUTE)
    for metric in metrics:
        if metric.endswith(("_count", "_bucket")):
            busy.change(metric, lambda time, value: value * time)
    for expression in expressions:
        busy.expect(f"group({expression})", 2 * MINUTE, [({}, 1)])
    stories = {"every panel shows something": busy}

    answer, voting = board["panels"][:2]
    check(answer["gridPos"]["y"] == voting["gridPos"]["y"] == 0, "the answer is in the first row")
    shown = answer["fieldConfig"]["defaults"]["mappings"][0]["options"]
    value_of = {option["text"]: int(value) for value, option in shown.items()}
    for state, says, voters in (
        ("well", "Work", 3),
        ("held", "Work", 3),
        ("one down", "Work; one more failure stops them", 2),
        ("two down", "Stopped: no coordinator or no quorum", 1),
        ("listener alone", "Stopped: no coordinator or no quorum", 0),
        ("all down", "No member answers", 0),
        ("full", "Refused: disks are full", 3),
    ):
        stories[state] = story = Story(states["well"], states[state], 15, 15, 15)
        story.expect(answer["targets"][0]["expr"], 15, [({}, value_of[says])])
        story.expect(voting["targets"][0]["expr"], 15, [({}, voters)])
    play(stories, folder, metrics)
    print(f"{len(expressions)} queries of the dashboard, and its answer in {len(states)} states")


def main():
    with tempfile.TemporaryDirectory(prefix="holdfast-monitoring-") as folder:
        folder = pathlib.Path(folder)
        states = scrape_states(sys.argv[1], folder)
        for scraped in filter(None, states.values()):
            for metric, value in CALM.items():
                scraped.update(dict.fromkeys(select(scraped, metric), value))
        check_alerts(states, folder)
        check_dashboard(states, folder)


if __name__ == "__main__":
    main()
