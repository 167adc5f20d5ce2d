"""The status page of a member that has died leads to the pages of the other members."""

from cluster_testing import wait_until


def test_the_page_of_a_killed_member_links_to_the_others(cluster):
    import browser  # Only here, so that pytest can list the tests without Selenium.

    pages = {member: f"http://127.0.0.1:{cluster.ports_of(member)[2]}/" for member in (1, 2, 3)}
    with browser.start(width=390) as driver:
        def reads(words):
            wait_until(lambda: words in driver.find_element("tag name", "body").text,
                       f"the page says '{words}'", cluster)

        driver.get(pages[1])
        reads("seen from member 1")
        assert driver.find_element("id", "pages").text == ""
        cluster.kill(1)
        reads("This member no longer answers.")
        links = driver.find_elements("css selector", "#pages a")
        assert [link.text for link in links] == [pages[2], pages[3]]
        links[0].click()
        reads("seen from member 2")

        # Members on machines of their own have addresses that a cluster on loopback cannot have.
        assert driver.execute_script("""return arguments[0].map((http_address) => element("li", "",
            ...pageOf({member: 2, http_address, client_address: "b.example:7100"})).textContent)
        """, ["0.0.0.0:7200", "[::]:7200", "127.0.0.1:7200", None]) == [
            "Member 2: http://b.example:7200/",
            "Member 2: http://b.example:7200/",
            "Member 2: http://127.0.0.1:7200/ (only in a browser on b.example)",
            "Member 2 has no page."]
