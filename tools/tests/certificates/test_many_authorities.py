"""Reading a file of authorities does not compare all pairs of its certificates."""

import resource
import subprocess


def processor_time(*command):
    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    subprocess.run(command, check=True)
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    return after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime


def test_time_of_a_check(programs, tmp_path):
    subprocess.run([programs / "holdfast", "new-cluster", "--name", "t", "--tls", "--data",
                    tmp_path, "--output", tmp_path / "files", "127.0.0.1"], check=True)
    member = tmp_path / "files/member1"
    authority = (member / "t-clients.pem").read_text()
    times = []
    for count in (100, 1500):
        (member / "t-clients.pem").write_text(authority * count)
        times.append(processor_time(programs / "holdfastd", "--check", "--config", member))
    assert times[1] < 35 * times[0]
