"""Uses the page of a run in Chromium, and compares it with what the terminal prints."""

import re
import subprocess

import pytest

from page_testing import ROOT

pytestmark = pytest.mark.night("tools")

# A line of a timeline in the terminal: its mark, time, machine, name and words.
LINE = re.compile(r"^ *?([ *>+]) +(\d+\.\d{6}s) +([\d>-]+)  (.{20}) (.*)$", re.M)
# Redis syncs its file once a second, so it loses a write if the power fails soon after.
LOST_WRITE = """holdfast-plan 1
option seed 2
option nodes 2
option length 1s
scenario name redis
operation ask at=100ms node=2 call=append key=c arg=1
fault crash_lost at=500ms for=100ms target=1
"""
MARKUP = "<img src=x onerror=alert(1)>"


class Page:
    def __init__(self, driver):
        self.driver = driver
        self.run = driver.execute_script

    def open(self, url):
        self.driver.get("about:blank")
        self.driver.get(url)
        self.until("return document.body.dataset.loadMs")

    def until(self, script, *arguments):
        from selenium.webdriver.support.wait import WebDriverWait

        WebDriverWait(self.driver, 60, 0.05).until(lambda _: self.run(script, *arguments), script)

    def settle(self):
        self.driver.execute_async_script(
            "requestAnimationFrame(() => requestAnimationFrame(arguments[0]))")

    def find(self, selector):
        return self.driver.find_element("css selector", selector)

    def texts(self, selector):
        return self.run("return [...document.querySelectorAll(arguments[0])]"
                        ".map((each) => each.textContent)", selector)

    def click(self, selector):
        self.find(selector).click()
        self.settle()

    def button(self, within, text):
        return self.find(within).find_element("xpath", f".//button[.='{text}']")

    def press(self, keys):
        self.driver.switch_to.active_element.send_keys(keys)
        self.settle()

    def type(self, selector, text):
        self.find(selector).click()
        self.run("document.activeElement.select()")
        self.press(text)

    def lines(self):
        """Returns the lines that pass the filter, with the columns of LINE."""
        return [tuple(line) for line in self.run("""
            return [...picture.filter.rows].map((row) => {
              const [mark, time, who, name, event, words] =
                [...picture.panels.listRow(row, 0, -1).children].map((cell) => cell.textContent);
              return [mark || " ", time, who, name, `${event} ${words}`.trim()];
            })""")]

    def labels(self):
        return self.run("return picture.lanes.labelled.map((label) => label.text)")

    def cursor(self):
        return self.run("return picture.selected")


def lines_of(printed):
    return [(mark, time, who, name.strip(), words.strip())
            for mark, time, who, name, words in LINE.findall(printed)]


@pytest.fixture(scope="module")
def driver():
    import browser  # Only here, so that pytest can list the tests without Selenium.

    with browser.start() as started:
        yield started


@pytest.fixture
def page(driver):
    yield Page(driver)
    assert driver.get_log("browser") == []


@pytest.fixture(scope="module")
def draw(programs, tmp_path_factory):
    """Calls holdfast-sim with --html, and returns the page's address and what was printed."""
    def call(*arguments, exit_code=12):
        file = tmp_path_factory.mktemp("run") / "page.html"
        done = subprocess.run([programs / "holdfast-sim", *arguments, "--html", file],
                              cwd=file.parent, text=True, capture_output=True, check=False)
        assert done.returncode == exit_code, done.stdout + done.stderr
        return file.as_uri(), done.stdout

    return call


@pytest.fixture(scope="module")
def canary(draw):
    return draw("run", "canary")


@pytest.fixture(scope="module")
def seven(draw):
    return draw("replay", "7", "--trace", exit_code=0)


def test_the_address_holds_the_whole_view(page, seven):
    def view():
        return page.run("""const { view, position, selected } = picture;
            return [view.mode, Math.round(view.from), Math.round(view.to), position, selected,
                    ...[...document.querySelectorAll("input, select")].map(
                      (field) => field.type === "checkbox" ? field.checked : field.value)]""")

    page.open(seven[0])
    everything = page.lines()
    page.type("#filter-position", "3")
    page.type("#filter-text", "position")
    page.click("#filter-nodes .chip[data-value='1']")
    page.click(".chip[data-value='frame']")
    page.click("#list .row")
    page.type("#at-position", "2")
    page.click("#zoom-in")
    page.press("t++")
    lines, before = page.lines(), view()
    assert 0 < len(lines) < len(everything) and before[0] == "time"
    page.until("return location.hash === picture.link().join('')")

    page.open(page.driver.current_url)
    assert (page.lines(), view()) == (lines, before)

    page.run("location.hash = '#event=7&zoom=x&panel=y&hide-kinds=z'")
    page.until("return picture.model.event[picture.selected] === 7")
    assert page.lines() == everything


def test_keys_work_after_a_click_on_a_chip(page, canary):
    from selenium.webdriver.common.keys import Keys

    page.open(canary[0])
    page.click("#filter-nodes .chip")
    before = page.cursor()
    page.press(Keys.ARROW_LEFT)
    assert page.cursor() < before
    page.press("?")
    assert page.find("#help").is_displayed()


def test_a_server_has_its_own_lanes_words_and_signs(page, draw, programs, tmp_path):
    runner = programs / "holdfast-sim-exec"
    if not runner.exists() or b"__asan_report_load" in runner.read_bytes():
        pytest.skip("this build cannot run executables")
    plan = tmp_path / "lost_write.plan"
    plan.write_text(LOST_WRITE)
    url, printed = draw("exec", ROOT / "tools/examples/servers/redis.toml", "replay", plan)
    page.open(url)

    assert page.texts("#labels b") == ["network", "server 1", "client 2", "calls by 2"]
    assert page.run("return [...new Set(picture.states.byNode.flat().map((s) => s.status))].sort()"
                    ) == ["down", "up"]
    assert "by client 2" in page.find("#failure").text
    assert "power lost" in page.labels()
    groups = dict(page.run("return picture.model.kinds.map((kind) => [kind.name, kind.group])"))
    own = [groups[name] for name in ("called", "prints", "write", "power lost")]
    assert own == ["client", "log", "system call", "crash"]
    signs = page.run("""return arguments[0].map((group) =>
        document.querySelector(`.chip[data-value='${group}'] canvas`).toDataURL())""", own)
    assert len(set(signs)) == len(own)
    told = lines_of(printed)
    assert told and set(told) <= set(page.lines()), "the page has each line, with its mark"

    page.click("#help-open")
    assert not re.search("member|quorum|VOTING", page.find("body").text)
    page.click("#help button")
    page.click("#failure button:nth-of-type(2)")
    assert re.search(r"called.*call \d+: get", page.find("#details").text, re.S)


def test_the_page_has_the_evidence_of_the_terminal(page, canary):
    url, printed = canary
    page.open(url)
    told = lines_of(printed)
    assert {"disk job begins", "disk job lost", "power lost"} <= {line[3] for line in told}
    rest = iter(line[1:] for line in page.lines())
    assert all(line[1:] in rest for line in told), "the lines are there, in the same order"
    assert "power lost" in page.labels()

    named = re.search(r"#\d+", page.run("return picture.model.failures[0].text"))[0]
    assert any(label.startswith(named + " ") for label in page.labels())
    page.button("#failure", named).click()
    page.settle()
    assert page.find("#details .what").text.startswith(named + " ")
    page.type("#filter-text", named)
    assert [(mark, words.split()[0]) for mark, *_, words in page.lines()] == [("*", named)]


def test_the_side_panel_loses_no_click_and_no_key(page, seven):
    from selenium.webdriver import ActionChains
    from selenium.webdriver.common.keys import Keys

    page.open(seven[0])
    page.run("picture.select(picture.model.eventRows.find((row) => "
             "picture.model.node[row] === 2 && picture.model.position[row] >= 0))")
    page.settle()
    page.type("#at-position", "3")
    # The page is drawn again between the press and the release, as with a real hand.
    ActionChains(page.driver).click_and_hold(page.button("#position", "only this position")
                                             ).perform()
    page.run("picture.redraw()")
    page.settle()
    ActionChains(page.driver).release().perform()
    assert page.find("#filter-position").get_property("value") == "3"

    page.click("#filter-clear")
    page.run("arguments[0].focus()", page.button("#details", "member 2 ▶"))
    for _ in range(5):
        before = page.cursor()
        page.press(Keys.ENTER)
        assert page.cursor() > before


def test_times_and_words_are_those_of_the_trace(page, seven):
    url, printed = seven
    page.open(url)
    traced = [tuple(line.split()) for line in re.findall(r"^ +\d+\.\d+s .*", printed, re.M)]
    assert [tuple(" ".join(line).split()) for line in page.lines()] == traced
    returns = [line for line in page.lines() if line[3] == "append_returned"]
    for words in ("append_returned", "append returned"):
        page.type("#filter-text", words)
        assert page.lines() == returns != []


def test_the_texts_of_a_run_and_of_an_address_stay_text(page, canary, tmp_path):
    html = open(canary[0].removeprefix("file://")).read()
    in_json = MARKUP.replace("<", "\\u003c")
    for field in ('"text":"', '"texts":["', '"kinds":[["'):
        assert field in html
        html = html.replace(field, field + in_json)
    (tmp_path / "page.html").write_text(html)
    page.open(f"{(tmp_path / 'page.html').as_uri()}#line=0&text={MARKUP}")
    assert MARKUP in page.find("#failure").text and MARKUP in page.find("#details").text
    assert page.find("#filter-text").get_property("value") == MARKUP
    assert page.run("return document.images.length") == 0
