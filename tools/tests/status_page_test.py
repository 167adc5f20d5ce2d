#!/usr/bin/env python3
"""Takes a cluster through the states that an operator may find it in, and reads the status page
in Chromium and `holdfast status` in each: status_page_test.py BIN [FOLDER]

With FOLDER, it leaves screenshots of each state there: desktop, phone, dark and terminal."""

import base64
import html
import json
import pathlib
import re
import shlex
import signal
import subprocess
import sys
import tempfile
import urllib.error
import urllib.request

import browser
from cluster import free_ports
from cluster_growing import Growing
from cluster_testing import (
    ALL,
    DONE,
    NO_ANSWER,
    PATIENCE,
    REFUSED,
    await_members,
    check,
    votes,
    wait_until,
)
from links import Links

PHONE, DESKTOP = 390, 1200
# The page must find it in the metrics, where quotes are escaped.
NAME = 'orders "EU"'
LISTENER, NEWCOMER = 4, 5
# Well above kFarBehind of protocol/client/survey.h.
BACKLOG = 30000
COLOURS = {"31": "#ff7070", "32": "#6fd796", "33": "#f2c25c"}


def set_screen(driver, width, dark=False):
    driver.execute_cdp_cmd(
        "Emulation.setDeviceMetricsOverride",
        {"width": width, "height": 200, "deviceScaleFactor": 1, "mobile": False},
    )
    scheme = {"name": "prefers-color-scheme", "value": "dark" if dark else "light"}
    driver.execute_cdp_cmd("Emulation.setEmulatedMedia", {"features": [scheme]})


def photograph(driver, file, width, dark=False):
    set_screen(driver, width, dark)
    height = driver.execute_script("return document.documentElement.scrollHeight")
    clip = {"x": 0, "y": 0, "width": width, "height": height, "scale": 1}
    taken = driver.execute_cdp_cmd(
        "Page.captureScreenshot", {"clip": clip, "captureBeyondViewport": True}
    )
    file.write_bytes(base64.b64decode(taken["data"]))


def on_terminal(command):
    """What it prints where a person reads it."""
    return subprocess.run(
        ["script", "-qc", shlex.join(map(str, command)), "/dev/null"],
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        timeout=PATIENCE,
    ).stdout


def photograph_terminal(driver, file, command):
    shown = on_terminal(command)
    markup = re.sub(
        r"\033\[1;(\d+)m", lambda m: f'<b style="color:{COLOURS[m[1]]}">', html.escape(shown)
    ).replace("\033[0m", "</b>")
    page = driver.current_window_handle
    driver.switch_to.new_window("tab")
    driver.execute_script(
        "document.body.style = 'background:#111;color:#ddd'; document.body.innerHTML = arguments[0]",
        f'<pre style="font:14px/1.3 monospace;width:80ch">$ holdfast status\n{markup}</pre>',
    )
    photograph(driver, file, 700)
    driver.close()
    driver.switch_to.window(page)


class Operator:
    """Looks at the page of one member, and at `holdfast status`."""

    def __init__(self, cluster, driver, pictures):
        self.cluster, self.driver, self.pictures = cluster, driver, pictures
        self.member = None

    def open(self, member):
        self.member = member
        self.driver.get(f"http://127.0.0.1:{self.cluster.ports_of(member)[2]}/")

    def get(self, path):
        url = f"http://127.0.0.1:{self.cluster.ports_of(self.member)[2]}{path}"
        try:
            with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url) as answer:
                return answer.read().decode()
        except urllib.error.HTTPError as error:
            return error.read().decode()

    def text(self, name):
        script = "return document.getElementById(arguments[0]).textContent"
        return self.driver.execute_script(script, name)

    def card(self, member):
        """Its state, and its facts by name."""
        cards = self.driver.execute_script(
            """return [...document.querySelectorAll('#members .card')].map(card => [
                card.querySelector('h3').textContent, card.querySelector('.state').textContent,
                [...card.querySelectorAll('dt')].map(dt => [dt.textContent, dt.nextSibling.textContent])])"""
        )
        found = {name: {"state": state, **dict(facts)} for name, state, facts in cards}
        return found.get(f"Member {member}", {})

    def until(self, condition, what):
        wait_until(condition, what, self.cluster)

    def reads(self, name, words):
        self.until(lambda: words in self.text(name), f"the page has '{words}' in #{name}")

    def finds(self, answer, level, code=DONE, notice=""):
        """Every view begins with that answer; `notice` is a pattern for what follows it."""

        def on_page():
            mood = self.driver.execute_script("return document.getElementById('answer').className")
            return (self.text("answer"), mood) == (answer, level) and re.search(
                notice, self.text("notices")
            )

        def in_status():
            shown = self.cluster.call("status", "--deadline", "5s")
            widest = max(map(len, shown.stdout.splitlines()))
            check(widest <= 80, "status fits into 80 columns", result=shown)
            words = " ".join(shown.stdout.split())
            return (
                words.startswith(answer) and shown.returncode == code and re.search(notice, words)
            )

        def in_json():
            fields = list(json.loads(self.get("/status.json")).items())
            return fields[1] == ("answer", answer)

        self.until(on_page, f"the page says '{answer}' and '{notice}'")
        self.until(in_status, f"status says '{answer}' and '{notice}', and exits with {code}")
        self.until(in_json, f"/status.json begins with '{answer}'")
        self.until(lambda: self.get("/readyz?verbose").startswith(answer), "and so does /readyz")
        fits = "return document.documentElement.scrollWidth <= innerWidth"
        check(self.driver.execute_script(fits), "the page fits on a phone")

    def photographs(self, state):
        if self.pictures is None:
            return
        photograph(self.driver, self.pictures / f"{state}-desktop.png", DESKTOP)
        photograph(self.driver, self.pictures / f"{state}-dark.png", DESKTOP, dark=True)
        photograph(self.driver, self.pictures / f"{state}-phone.png", PHONE)
        status = [
            self.cluster.programs / "holdfast",
            "status",
            "--config",
            self.cluster.client_config,
        ]
        photograph_terminal(self.driver, self.pictures / f"{state}-status.png", status)
        set_screen(self.driver, PHONE)


def all_well(cluster, operator):
    operator.open(min(set(ALL) - {await_members(cluster)}))
    operator.finds("Appends work.", "well", notice="^$|Appends work. member status")
    check(operator.driver.title == f"{NAME} - holdfast", f"the title: {operator.driver.title}")
    check(operator.get("/readyz") == "ready\n", "probes get one word", cluster)

    def is_plotted():
        cluster.call("bench", "--yes", "--rate", 200, "--time", "1s", "--warm-up", "0s")
        lines = "return [...document.querySelectorAll('path')].map(p => p.getAttribute('d') ?? '')"
        return (
            " ms" in operator.text("p99")
            and re.search(r"at most [1-9]", operator.text("rate"))
            and all(operator.driver.execute_script(lines))
        )

    operator.until(is_plotted, "a follower's page has lines for the rate and the time of appends")
    version = subprocess.check_output([cluster.programs / "holdfastd", "--version"], text=True)
    wanted = {"behind by": "0", "version": version.split()[1], "certificate": "none"}
    operator.until(
        lambda: all(wanted.items() <= operator.card(member).items() for member in ALL)
        and sorted(operator.card(m)["state"] for m in ALL) == ["coordinates", "votes", "votes"],
        "all vote and have learned the entries",
    )
    operator.photographs("1-all-well")


def members_down(cluster, operator):
    # From here on as through a tunnel, which leads to one member only.
    tunnel = """const direct = fetch; fetch = (url, options) =>
        url.startsWith("http:") ? Promise.reject(new Error()) : direct(url, options);"""
    operator.driver.execute_cdp_cmd("Page.addScriptToEvaluateOnNewDocument", {"source": tunnel})
    operator.driver.get("about:blank")
    second, third = (member for member in ALL if member != operator.member)
    cluster.kill(third)
    # The page is opened after the fact.
    operator.open(operator.member)
    operator.finds("Appends work; one more failure stops them.", "at_risk")
    operator.reads("next", f"Start member {third}")
    operator.reads("events", f"The connection to member {third} was lost.")
    operator.until(
        lambda: operator.card(third)["state"] == "does not answer"
        and operator.card(third)["last seen"].endswith(" ago"),
        "the card says since when",
    )
    operator.photographs("2-one-down")
    cluster.kill(second)
    operator.finds(
        "Appends do not work: 1 of 3 members votes, and 2 are needed.", "stopped", NO_ANSWER
    )
    operator.reads("events", f"The connection to member {second} was lost.")
    operator.photographs("3-no-quorum")
    cluster.kill(operator.member)
    operator.reads("answer", "This member no longer answers.")


def disks_full(cluster, operator):
    files = {member: cluster.config(member).read_text() for member in ALL}
    for member, text in files.items():
        cluster.config(member).write_text(text + '\n[store]\nreserve = "900000GiB"\n')
    cluster.start_all()
    operator.finds(
        "Appends are refused: the disks of members 1, 2 and 3 are nearly full.", "refused", REFUSED
    )
    operator.reads("events", f"The disk of member {operator.member} is nearly full.")
    operator.photographs("4-disk-full")
    cluster.kill_all()
    for member, text in files.items():
        cluster.config(member).write_text(text)
    cluster.start_all()
    wait_until(lambda: votes(cluster), "all members vote", cluster)


def listener_behind(cluster, operator):
    """A new machine learns a long log through slow links."""
    patient = ("--deadline", f"{PATIENCE}s")
    done = cluster.call(
        "append", "--in-flight", 1000, *patient, stdin=f"{'x' * 100}\n" * BACKLOG, timeout=300
    )
    check(done.returncode == DONE, "the log grows", cluster, done)
    ports = {(LISTENER, member): port for member, port in zip(ALL, free_ports(len(ALL)))}
    links = Links(ports, {member: cluster.ports_of(member)[0] for member in ALL})
    links.slow(ports, 0.3)
    text = cluster.config(LISTENER).read_text()
    for (_, member), port in ports.items():
        text = text.replace(f'"{cluster.addresses[member]}"', f'"127.0.0.1:{port}"')
    cluster.config(LISTENER).write_text(text)
    try:
        cluster.start(LISTENER)
        behind = rf"Listener {cluster.addresses[LISTENER]} is \d+ positions behind \(it has \d+%"
        operator.finds("Appends work.", "well", notice=behind)
        operator.reads("listeners", "positions behind")
        operator.photographs("5-listener-behind")
        operator.until(
            lambda: re.search(r"catching_up.* of=\d+ percent=", cluster.log(LISTENER).read_text()),
            "its log says how far it is",
        )
        catchup = [cluster.programs / "holdfast", "catchup", "--config", cluster.client_config]
        catchup += ["--at", cluster.clients[LISTENER], "--deadline", "3s"]
        operator.until(
            lambda: re.search(r"catch-up of .*: position \d+ of \d+, \d+%", on_terminal(catchup)),
            "and so does catchup",
        )
        links.mend(ports)
        operator.reads("listeners", "is 0 behind")
        check("Listener" not in operator.text("notices"), "the notice is gone", cluster)
        operator.until(lambda: "caught_up" in cluster.log(LISTENER).read_text(), "it says so")
        cluster.kill(LISTENER)
        operator.finds("Appends work.", "well", notice="has learned from no machine for")
        done = cluster.call("listeners", "kick", cluster.addresses[LISTENER])
        check(done.returncode == DONE, "the listener is forgotten", cluster, done)
    finally:
        links.close()


def change_under_way(cluster, operator):
    """First it waits for a newcomer; then another one is stuck halfway, since a member is down."""
    done = cluster.call("upgrade", "--finish")
    check(done.returncode == DONE, "the upgrade is finished", cluster, done)
    newcomer = cluster.addresses[NEWCOMER]
    add = [cluster.programs / "holdfast", "member", "add", newcomer, "--deadline", "10m"]
    adding = subprocess.Popen([*add, "--config", cluster.client_config], stderr=subprocess.DEVNULL)
    try:
        operator.finds("Appends work.", "well", notice=f"members waits: {newcomer} cannot be")
        cluster.start(NEWCOMER)
        check(adding.wait(PATIENCE) == DONE, "the newcomer joins", cluster)
    finally:
        adding.kill()
    joined = cluster.id_of(NEWCOMER)
    operator.reads("events", f"Member {joined} joined.")
    operator.until(lambda: not operator.text("notices"), "the notice is gone")

    down, leaver = (member for member in ALL if member != operator.member)
    cluster.kill(down)

    def has_begun():
        cluster.member("remove", leaver, joined, "--two", deadline="1s")
        return "changing" in json.loads(cluster.call("status", "--json").stdout)["change"]

    operator.until(has_begun, "the change begins")
    waits = f"The members are changing to .*, but that waits: .* not voting: member {down}"
    operator.finds("Appends work; one more failure stops them.", "at_risk", notice=waits)
    operator.reads("events", "A change of the members began.")
    operator.photographs("6-change-under-way")


def removed(cluster, operator):
    """The change is completed, and the page is that of a machine that has left."""
    down, leaver = (member for member in ALL if member != operator.member)
    operator.open(leaver)
    cluster.start(down)
    operator.reads("notices", "This machine was removed from the members.")
    operator.reads("time", "seen from this listener")
    for member in set(ALL) - {leaver}:
        operator.until(
            lambda member=member: cluster.call("hand-over", "--to", member).returncode == DONE,
            "the coordinator changes",
        )
        operator.reads("p99", f"member {member}, which coordinates")
    check("began to recover" not in operator.text("events"), "it does not recover", cluster)


def main():
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("FAILED: told to stop"))
    pictures = pathlib.Path(sys.argv[2]) if len(sys.argv) > 2 else None
    if pictures:
        pictures.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(prefix="holdfast-page-") as folder:
        cluster = Growing(sys.argv[1], pathlib.Path(folder) / "orders", (LISTENER, NEWCOMER))
        for config in cluster.folder.glob("*.toml"):
            config.write_text(config.read_text().replace('name = "orders"', f"name = '{NAME}'"))
        driver = browser.start(width=PHONE)
        try:
            cluster.start_all()
            operator = Operator(cluster, driver, pictures)
            for state in (all_well, members_down, disks_full, listener_behind, change_under_way):
                state(cluster, operator)
            removed(cluster, operator)
        finally:
            driver.quit()
            cluster.kill_all()
    print("the status page: passed")


if __name__ == "__main__":
    main()
