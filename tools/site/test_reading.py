"""Reads and searches the site of the whole manual in Chromium."""

import functools
import http.server
import pathlib
import re
import subprocess
import threading

import pytest

# Installing MkDocs and Graphviz takes too long for each run of CI.
pytestmark = pytest.mark.night("site")

DESKTOP, PHONE = 1280, 390
RESULT = ".md-search-result__link"


@pytest.fixture(scope="module")
def folder(tmp_path_factory):
    site = tmp_path_factory.mktemp("site")
    subprocess.run(["/usr/bin/python3", "-m", "mkdocs", "build", "--site-dir", site,
                    "--config-file", pathlib.Path(__file__).with_name("mkdocs.yml")], check=True)
    return site


@pytest.fixture(scope="module")
def origin(folder):
    files = functools.partial(http.server.SimpleHTTPRequestHandler, directory=folder)
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), files) as server:
        threading.Thread(target=server.serve_forever).start()
        yield f"http://127.0.0.1:{server.server_port}"
        server.shutdown()


@pytest.fixture(scope="module")
def driver():
    import browser  # Only here, so that pytest can list the tests without Selenium.

    with browser.start() as started:
        yield started


def visit(driver, url, width=DESKTOP):
    driver.execute_cdp_cmd("Emulation.setDeviceMetricsOverride",
                           {"width": width, "height": 720, "deviceScaleFactor": 1, "mobile": False})
    driver.get(url)


def until(driver, script, *arguments):
    from selenium.webdriver.support.wait import WebDriverWait

    WebDriverWait(driver, 60, 0.1).until(lambda _: driver.execute_script(script, *arguments),
                                         f"{script} with {arguments}")


def first_result(driver, page):
    """Waits until the first result of the search is visible, and is on that page."""
    until(driver, """const first = document.querySelector(arguments[0]);
        return first?.pathname === "/" + arguments[1] &&
            document.querySelector(".md-search__output").getAnimations().length === 0 &&
            first.checkVisibility({opacityProperty: true})""", RESULT, page)
    return driver.find_element("css selector", RESULT)


def search(driver, query):
    box = driver.find_element("name", "query")
    box.clear()
    box.send_keys(query)


def pages_with(folder, pattern):
    found = [page.relative_to(folder) for page in sorted(folder.rglob("*.html"))
             if re.search(pattern, page.read_text())]
    assert found
    return found


@pytest.mark.parametrize("query, page", [
    ("testing servers", "test/servers.html"),
    ("restoring backups", "operate/disasters.html"),
    ("How do I restore a backup?", "operate/disasters.html"),
    ("holdfast_log_bytes", "reference/metrics.html"),
], ids=["servers", "backups", "question", "metric"])
def test_the_first_result_is_the_page_on_the_topic(driver, origin, query, page):
    visit(driver, origin)
    search(driver, query)
    first_result(driver, page)


def test_a_flag_is_found_as_it_is_typed(driver, origin, folder):
    visit(driver, f"{origin}/?q=--break-at")
    until(driver, "return document.querySelector(arguments[0])", RESULT)
    found = {link.get_property("pathname") for link in driver.find_elements("css selector", RESULT)}
    assert found == {f"/{page}" for page in pages_with(folder, "--break-at")}


@pytest.mark.parametrize("reload", [False, True], ids=["kept", "loaded_again"])
def test_back_from_a_result_shows_the_last_search(driver, origin, reload):
    visit(driver, f"{origin}/?q=testing+servers")
    first_result(driver, "test/servers.html")
    search(driver, "restoring backups")
    first_result(driver, "operate/disasters.html").click()
    until(driver, "return location.pathname === '/operate/disasters.html'")
    driver.back()
    # A browser may keep the page that it left, or load it again.
    if reload:
        driver.refresh()
    first_result(driver, "operate/disasters.html")
    assert driver.find_element("name", "query").get_property("value") == "restoring backups"


def test_diagrams_and_pictures_are_readable_on_a_phone(driver, origin, folder):
    for page in pages_with(folder, 'class="diagram"|<img'):
        visit(driver, f"{origin}/{page}", PHONE)
        assert driver.execute_script("""
            const all = (selector) => [...document.querySelectorAll(selector)];
            const pixels = (text) =>
                parseFloat(getComputedStyle(text).fontSize) * text.getScreenCTM().a;
            const isCut = (box) => (box.scrollLeft = 1e4,
                box.firstElementChild.getBoundingClientRect().right > innerWidth);
            return {small: all(".diagram text").map(pixels).filter((size) => size < 11),
                    shrunk: all("article img").filter((img) => img.width < img.naturalWidth).length,
                    cut: all(".diagram, p:has(> img)").filter(isCut).length,
                    fits: document.documentElement.scrollWidth <= innerWidth};
        """) == {"small": [], "shrunk": 0, "cut": 0, "fits": True}, page


def test_a_wide_table_shows_that_it_scrolls(driver, origin):
    visit(driver, f"{origin}/reference/configuration.html", PHONE)
    table = driver.execute_script("""
        const box = [...document.querySelectorAll(".md-typeset__scrollwrap")]
            .find((box) => box.scrollWidth > box.clientWidth + 50);
        box.firstElementChild.style.opacity = 0;
        return box;""")
    # The content is invisible, so only the mark at the edge can differ.
    at_start = table.screenshot_as_png
    driver.execute_script("arguments[0].scrollLeft = 1e4", table)
    assert table.screenshot_as_png != at_start


def test_nothing_is_requested_from_another_origin(driver, origin, folder):
    # The pages that the browser does not open below name no other host either.
    for page in folder.rglob("*.html"):
        assert not re.search(r'<(?!a )[^>]*\b(src|href)="(\w+:)?//', page.read_text()), page
    driver.get_log("browser")
    for page in ["index.html", *pages_with(folder, "<img")[:1],
                 *pages_with(folder, 'class="diagram"')[:1]]:
        visit(driver, f"{origin}/{page}?q=testing+servers")
        first_result(driver, "test/servers.html")
        # This list also has the requests that failed.
        requested = driver.execute_script(
            "return performance.getEntriesByType('resource').map((entry) => entry.name)")
        assert f"{origin}/search/search_index.json" in requested
        assert [url for url in requested if not url.startswith(f"{origin}/")] == []
    assert driver.get_log("browser") == []


def test_the_pages_can_be_read_from_a_plain_folder(driver, folder):
    visit(driver, (folder / "index.html").as_uri(), PHONE)
    assert not driver.find_element("css selector", "header [for=__search]").is_displayed()
    driver.find_element("css selector", "article a[href='start/concepts.html']").click()
    assert driver.find_element("css selector", ".diagram").is_displayed()
