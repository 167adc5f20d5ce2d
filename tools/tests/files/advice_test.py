#!/usr/bin/env python3
"""Commands go on by themselves, or advise what works when typed: advice_test.py BIN CASE"""

import re
import sys

from files_test import WAIT, Site
from page_testing import check, new_shell


def fill(site):
    site.must(f"yes {'x' * 16_383} | head -n 400 | holdfast append --in-flight 16 {WAIT}")


def forgotten_hold(site):
    site.begin()
    site.must(f"holdfast retention hold billing --from 1 {WAIT}")
    fill(site)
    check("billing" not in site.must("holdfast status"), "a harmless hold is no news")
    site.must(f"holdfast retention set --size 1MiB --yes {WAIT}")
    page = f"curl -s --noproxy '*' http://{site.address(201)}/cluster.json"
    for view in ("holdfast status --json", "holdfast doctor --json"):
        site.until(f"{view} | grep 'The hold billing .* above its limit'")
    site.until(f"{page} | grep 'A hold keeps .* above its limit'")
    site.must(f"holdfast retention set --size none {WAIT}")
    site.down(1, 2, 3)
    site.must(r"""sed -i '$a [store]\nreserve = "900000GiB"' t/member?/*.toml""")
    site.up(1, 2, 3)
    truncate = site.advice("holdfast status", "truncate").replace("POSITION", "100")
    site.until("holdfast append x 2>&1 | grep 'a hold .*`holdfast status`'")
    site.fails(f"{truncate} {WAIT}", 6, "billing")
    site.must(f"{site.advice('holdfast status', 'retention release')} {WAIT}")
    site.must(f"{truncate} {WAIT}")


def lost_id(site):
    site.begin()
    site.new(4, 5, 6)
    site.must(f"holdfast member add {' '.join(map(site.address, (4, 5, 6)))} {WAIT}")
    site.must(f"holdfast member remove 1 2 3 --yes {WAIT}")
    site.down(1, 2, 3)
    site.must("export HOLDFAST_CONFIG=t/member4")
    site.works(4, 5, 6)
    site.lose_disk(6)
    site.must(f"{site.advice('holdfast status', 'listeners reset')} {WAIT}")
    site.works(4, 5, 6)


def oversized_repeat(site):
    site.begin()
    # The member refuses the smaller line, and the client itself the larger one.
    for key, (in_flight, size) in enumerate([(n, s) for n in (1, 4) for s in (1, 1 << 20)], 1):
        (site.folder / "lines").write_text(f"first\n{'x' * ((1 << 20) + size)}\nlast\n")
        append = f"holdfast append --in-flight {in_flight} {WAIT}"
        said = site.fails(f"{append} --lines lines --key {key}:1 --after 0", 8, "at line 2")
        flags = re.search("shorten.* with (--key .*)", said)
        check(flags, f"the advice is to shorten the line: {said}")
        site.must(f"tail -n +2 lines | cut -c -4 | {append} {flags[1]}")
    site.must("holdfast read | cut -f 2 | sort | uniq -c", "4 first\n 4 last\n 4 xxxx")


def short_file(site):
    """The client knows only a follower."""
    site.write()
    site.found()
    site.works(1, 2, 3)
    site.must(f"holdfast hand-over --to 3 {WAIT}")
    text = (site.folder / "t/client/t-client.toml").read_text()
    (site.folder / "short.toml").write_text(text.partition("[[members]]\nid = 2")[0])
    for command in ("append", "append --in-flight 4", "truncate --to 1", "retention show",
                    "backup --output b", "hand-over --to 2", "upgrade --finish"):
        site.must(f"echo x | holdfast {command} --config short.toml {WAIT}")
    site.must("holdfast read | cut -f 2", "entry1\nx\nx")


def tail_without_quorum(site):
    site.begin()
    site.works(1, 2, 3)
    site.down(2, 3)
    site.must("holdfast tail >entries 2>tail.log & reader=$!")
    site.until("grep 'new entries may be late' tail.log")
    # This one ends later than the default deadline of the first.
    site.fails("holdfast tail --deadline 8s", 7, "no_quorum")
    site.must("kill -STOP $reader")
    site.up(2, 3)
    site.works(1, 2, 3)
    site.must("kill -CONT $reader")
    site.until("grep entry2 entries && grep 'no entry was skipped' tail.log")
    site.must("cut -f 2 entries", "entry2")


def slow_read(site):
    site.write()
    # So that no pin expires while the test waits.
    site.must(r"""sed -i '$a [tunables]\nelection_timeout = "2s"' t/member?/*.toml""")
    site.found()
    fill(site)
    site.must(f"mkfifo pipe; holdfast read {WAIT} >pipe 2>read.log & reader=$!")
    site.must("exec 7<pipe; read -u 7")
    site.must(f"holdfast retention set --size 1MiB --yes {WAIT}")
    # Retention takes the page that the reader has.
    site.until("grep retention_truncated ?.log")
    site.must(f"holdfast append later {WAIT}")
    # Most of the log is due now, but few bytes, so a second reader gets a pin too.
    site.must(f"exec 8< <(holdfast read {WAIT}); read -u 8")
    site.must("truncations=$(cat ?.log | grep -c retention_truncated)")
    site.must("wc -l <&7 && wait $reader", "399")
    site.until("test $(cat ?.log | grep -c retention_truncated) -gt $truncations")
    for _ in range(3):
        fill(site)
    # The log is far above its limit now, so a third reader does not delay retention.
    site.must(f"exec 7< <(holdfast read {WAIT}); read -u 7")
    site.must("tail -n 1 <&8 | cut -f 2 | cut -c -5", "later")
    site.until("holdfast retention show --json | grep '\"begin\": 15[0-9][0-9]'")


def listener_outage(site):
    site.begin()
    site.new(4)
    site.until(f"holdfast listeners | grep 'depth 1.*clients at {site.address(104)}'")
    site.until("holdfast listeners | grep 'member ., coordinates'")
    site.down(1, 2, 3)
    ready = f"curl -s --noproxy '*' http://{site.address(204)}/readyz"
    site.until(f"{ready} | grep 'without an upstream.*refused'")
    site.until("grep event=out_of_touch 4.log")
    site.up(1, 2, 3)
    site.until(f"{ready} | grep -x ready")


def members_port(site):
    site.begin("--tls --client audit:read")
    read = "holdfast read --config t/client-audit --at"
    site.until(f"{read} {site.address(1)} 2>&1 | grep 'is a client_address'")
    site.must(f"{read} {site.address(101)}")


if __name__ == "__main__":
    with new_shell(sys.argv[1]) as bash:
        globals()[sys.argv[2]](Site(bash))
