"""What Helm renders from the chart, without a server."""

import json
import os
import re
import shutil
import subprocess
import tomllib

import pytest
import yaml

from charts import CHART, released_chart
from page_testing import ROOT, blocks_of

pytestmark = pytest.mark.night("chart")

REQUIRED = {"image": "i", "clusterId": "9223372036854775807", "tls": {"secretName": "s"}}
ALL_PODS = {"listeners": {"replicas": 1}, "backup": {"claimName": "b"}}
NEWER_KEYS = {"service": {"compare": True}, "store": {"on_damage": "repair"}}
NEWER_VALUES = {"service": {"compare": True}, "store": {"onDamage": "repair"}}
RELOAD = {"tls": {"reload": True}}
# YAML, TOML or a shell would read each of these as something other than text.
TEXTS = ("on", "n", "null", "2026", "1e3", "a: b", "a #b", "[a]", "*a", "a\"b'c\\", "$(id) $$ `id`",
         "a\nkind: Secret", "a\n---\nkind: Secret", "a\u2028b: c")


class Refused(Exception):
    pass


@pytest.fixture
def helm(tmp_path):
    """Runs Helm.  Each dictionary among the arguments becomes a values file."""
    def run(*arguments):
        command = ["helm"]
        for number, argument in enumerate(arguments):
            if isinstance(argument, dict):
                (tmp_path / f"{number}.yaml").write_text(json.dumps(argument))
                argument = f"--values={number}.yaml"
            command.append(argument)
        done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True,
                              env={"PATH": os.environ["PATH"], "HOME": str(tmp_path)})
        if done.returncode != 0:
            raise Refused(done.stderr)
        return done.stdout

    return run


@pytest.fixture
def render(helm):
    """Returns the objects by kind and name."""
    def run(*arguments, name="a", chart=CHART):
        text = helm("template", name, chart, "--kube-version=1.27.0", REQUIRED, *arguments)
        return {f"{each['kind']}/{each['metadata']['name']}": each
                for each in yaml.safe_load_all(text) if each}

    return run


def pods_of(objects):
    """The templates of pods, by the key of their values."""
    return {"members": objects["StatefulSet/a"]["spec"]["template"],
            "listeners": objects["StatefulSet/a-listener"]["spec"]["template"],
            "backup": objects["CronJob/a-backup"]["spec"]["jobTemplate"]["spec"]["template"]}


def file_of(objects, name):
    return tomllib.loads(objects["ConfigMap/a"]["data"][name])


def claim_of(objects):
    return objects["StatefulSet/a"]["spec"]["volumeClaimTemplates"][0]["spec"]


def with_old_texts(text):
    """Values with that text wherever the chart of 0.3.0 allows any."""
    pods = {"podAnnotations": {text: text}, "nodeSelector": {text: text},
            "tolerations": [{"key": text}]}
    machines = pods | {"storageClassName": text, "spreadBy": text, "replicas": 3}
    return {"image": text, "imagePullSecrets": [{"name": text}], "tls": {"secretName": text},
            "roles": {"read": [text]}, "members": machines, "listeners": machines,
            "backup": {"claimName": text, "schedule": text}}


def with_new_texts(text):
    pods = {"podLabels": {text: text}, "podAnnotations": {text: text}, "priorityClassName": text,
            "nodeSelector": {text: text}, "tolerations": [{"key": text}],
            "topologySpreadConstraints": [{"topologyKey": text}],
            "env": [{"name": text, "value": text}]}
    labelled = {"enabled": True, "labels": {text: text}}
    peers = [{"podSelector": {"matchLabels": {text: text}}}]
    return {"members": pods, "listeners": pods, "backup": pods | {"secretName": text},
            "podMonitor": labelled, "prometheusRule": labelled,
            "networkPolicy": {"enabled": True, "clients": peers, "monitors": peers},
            "serviceAccount": {"create": True, "name": text, "annotations": {text: text}}}


def values_of_the_manual():
    page = (ROOT / "docs/operate/kubernetes.md").read_text()
    return [yaml.safe_load(block) for _, language, block in blocks_of(page) if language == "yaml"]


def selects(selector, labels):
    return (selector["matchLabels"].items() <= labels.items()
            and all(each["operator"] == "In" and labels.get(each["key"]) in each["values"]
                    for each in selector.get("matchExpressions", [])))


def comparable(objects):
    """As JSON, with parsed files and without their checksum."""
    data = objects["ConfigMap/a"]["data"]
    data |= {name: tomllib.loads(text) for name, text in data.items() if name.endswith(".toml")}
    for pod in pods_of(objects).values():
        pod["metadata"].get("annotations", {}).pop("checksum/config", None)
    return json.dumps(list(objects.values()))


def test_every_value_stays_text(render):
    def rendered(text):
        return comparable(render(with_old_texts(text), with_new_texts(text)))

    plain = rendered("PLAIN")
    for text in TEXTS:
        assert json.loads(rendered(text)) == json.loads(plain.replace('"PLAIN"', json.dumps(text)))


def test_no_end_of_a_line_leaves_the_configuration(render):
    for end in ("\x85", "\u2028"):
        objects = render({"roles": {"read": [f"a{end}  b: c"]},
                          "extraConfig": f"[settings]\r\nd = 'e{end}  f: g'"})
        assert objects["ConfigMap/a"]["data"].keys() == render()["ConfigMap/a"]["data"].keys()
        file = file_of(objects, "member.toml")
        assert (file["roles"]["read"], file["settings"]) == ([f"a{end}  b: c"],
                                                             {"d": f"e{end}  f: g"})


def test_a_release_may_have_the_name_of_a_truth_value(render):
    def mentions(name):
        objects = render(ALL_PODS, {"grpc": True, "serviceAccount": {"create": True}},
                         *values_of_the_manual(), name=name)
        return json.dumps(list(objects.values())).count(f'"{name}"')

    assert mentions("on") == mentions("plain")


def test_numbers_in_annotations_keep_their_digits(render):
    given = {"a": 10000000, "b": 12345678, "c": 0.5, "d": True, "e": 0}
    objects = render({"members": {"podAnnotations": given}}, "--set=members.podAnnotations.n=1")
    found = objects["StatefulSet/a"]["spec"]["template"]["metadata"]["annotations"]
    del found["checksum/config"]
    assert found == {"a": "10000000", "b": "12345678", "c": "0.5", "d": "true", "e": "0", "n": "1"}


def test_the_class_of_storage_may_be_none(render):
    assert claim_of(render({"members": {"storageClassName": "-"}}))["storageClassName"] == ""
    assert "storageClassName" not in claim_of(render())


def test_each_kind_of_pod_gets_its_own_values(render):
    def values(kind):
        return {"priorityClassName": kind, "nodeSelector": {"pool": kind},
                "tolerations": [{"key": kind}], "podLabels": {"team": kind},
                "podAnnotations": {"note": kind}, "env": [{"name": "KIND", "value": kind}],
                "topologySpreadConstraints": [{"maxSkew": 1}, {"labelSelector": {"a": kind}}]}

    plain = pods_of(render(ALL_PODS))
    objects = render(ALL_PODS, {kind: values(kind) for kind in plain}, {"imagePullPolicy": "Never"})
    for kind, pod in pods_of(objects).items():
        spec, given, own = pod["spec"], values(kind), plain[kind]["metadata"]["labels"]
        for key in ("priorityClassName", "nodeSelector", "tolerations"):
            assert spec[key] == given[key]
        assert spec["topologySpreadConstraints"] == [
            {"maxSkew": 1, "labelSelector": {"matchLabels": own}}, {"labelSelector": {"a": kind}}]
        assert pod["metadata"]["labels"] == own | {"team": kind}
        assert pod["metadata"]["annotations"]["note"] == kind
        assert spec["containers"][0]["env"] == given["env"]
        assert spec["containers"][0]["imagePullPolicy"] == "Never"
    # An upgrade cannot change a selector.
    assert "team" not in objects["StatefulSet/a"]["spec"]["selector"]["matchLabels"]


def test_service_account(render):
    for account, used, made in (({}, None, []), ({"name": "b"}, "b", []),
                                ({"create": True}, "a", ["ServiceAccount/a"]),
                                ({"create": True, "name": "b"}, "b", ["ServiceAccount/b"])):
        objects = render(ALL_PODS, {"serviceAccount": account})
        assert [name for name in objects if name.startswith("ServiceAccount/")] == made
        for pod in pods_of(objects).values():
            assert pod["spec"].get("serviceAccountName") == used
            assert pod["spec"]["automountServiceAccountToken"] is False


def test_the_monitor_finds_members_and_listeners(render):
    objects = render(ALL_PODS, *values_of_the_manual())
    monitor, pods = objects["PodMonitor/a"], pods_of(objects)
    assert monitor["metadata"]["labels"]["release"] == "prometheus"
    assert [kind for kind, pod in pods.items() if selects(
        monitor["spec"]["selector"], pod["metadata"]["labels"])] == ["members", "listeners"]
    (endpoint,) = monitor["spec"]["podMetricsEndpoints"]
    ports = pods["members"]["spec"]["containers"][0]["ports"]
    assert {"name": endpoint["port"], "containerPort": 7201} in ports
    assert {each["targetLabel"]: each["sourceLabels"] for each in endpoint["relabelings"]} == {
        "instance": ["__meta_kubernetes_pod_name"]}


def test_the_rules_are_those_of_the_manual_also_in_a_packed_chart(helm, render, tmp_path):
    alerts = yaml.safe_load((ROOT / "docs/monitoring/alerts.yml").read_text())
    helm("package", CHART)
    for chart in (CHART, next(tmp_path.glob("holdfast-*.tgz"))):
        assert render(*values_of_the_manual(), chart=chart)["PrometheusRule/a"]["spec"] == alerts


def test_the_network_policy_admits_only_those_that_it_names(render):
    def open_ports(*values):
        objects = render(ALL_PODS, *values)
        policy = objects["NetworkPolicy/a"]["spec"]
        callers = {kind: {"podSelector": pod["metadata"]["labels"]}
                   for kind, pod in pods_of(objects).items()}
        assert policy["policyTypes"] == ["Ingress"]
        assert all(selects(policy["podSelector"], callers[kind]["podSelector"])
                   for kind in ("members", "listeners"))
        other = callers["members"]["podSelector"] | {"app.kubernetes.io/instance": "b"}
        callers |= {"other": {"podSelector": other}, "shop": {"podSelector": {"app": "shop"}},
                    "monitor": {"namespaceSelector": {"kubernetes.io/metadata.name": "monitoring"}}}

        def admits(rule, caller):
            return not rule.get("from") or any(
                all(selects(selector, caller.get(key, {})) for key, selector in peer.items())
                for peer in rule["from"])

        found = {name: {port["port"] for rule in policy["ingress"] if admits(rule, caller)
                        for port in rule["ports"]} for name, caller in callers.items()}
        return {name: ports for name, ports in found.items() if ports}

    own = {"members": {7001, 7101, 7201}, "listeners": {7001, 7101, 7201}, "backup": {7101}}
    assert open_ports({"networkPolicy": {"enabled": True}}) == own
    assert open_ports(*values_of_the_manual()) == own | {"shop": {7101}, "monitor": {7201}}
    assert open_ports(*values_of_the_manual(), {"grpc": True})["shop"] == {7101, 7301}


def test_backups_may_have_a_key_of_their_own(render):
    def secrets(*values):
        return {kind: [volume["secret"]["secretName"] for volume in pod["spec"]["volumes"]
                       if "secret" in volume]
                for kind, pod in pods_of(render(ALL_PODS, *values)).items()}

    own = {"backup": {"secretName": "own"}}
    assert secrets() == {"members": ["s"], "listeners": ["s"], "backup": ["s"]}
    assert secrets(own) == {"members": ["s"], "listeners": ["s"], "backup": ["own"]}
    with pytest.raises(Refused, match="needs tls.enabled"):
        secrets(own, {"tls": {"enabled": False}})


def command_of(objects):
    return objects["StatefulSet/a"]["spec"]["template"]["spec"]["containers"][0]["command"]


def test_arguments_reach_the_program_unchanged(render):
    given = command_of(render({"args": list(TEXTS)}))[-len(TEXTS):]
    # This is what a kubelet does with each word.
    assert tuple(re.sub(r"\$(\$)|\$\(.*?\)", r"\1", word) for word in given) == TEXTS


def test_newer_keys_are_only_in_the_newer_file(render):
    objects = render(NEWER_VALUES)
    for kind in ("member", "listener"):
        plain = file_of(objects, f"{kind}.toml")
        assert plain.keys() == {"cluster", "members", "tls", "member", "listen"}
        assert file_of(objects, f"{kind}-newer.toml") == plain | NEWER_KEYS


def test_the_member_knows_every_key(render, programs, tmp_path):
    objects = render({"tls": {"enabled": False}, "grpc": True, "extraConfig": "[store]"},
                     NEWER_VALUES)
    text = objects["ConfigMap/a"]["data"]["member-newer.toml"]
    (tmp_path / "a.toml").write_text(text.replace("/var/lib/holdfast", str(tmp_path)).replace(
        "default.svc.cluster.local", "localhost"))
    subprocess.run([programs / "holdfastd", "--check", "--config", tmp_path / "a.toml"],
                   env={"HOSTNAME": "a-0"}, check=True)


def test_newer_keys_join_the_tables_of_extra_config(render):
    for text in ('[store]\nreserve = "1GiB"', '[store]\non_damage = "stop"\n[service]',
                 "[service]", '[log]\r\nlevel = "info"\r\n [ "service" ] # it\'s\r\n[tunables]\r\n',
                 "[service]\ncompare = false", "[service]\n#compare = false\n[settings]\ncompare=1",
                 '[settings]\na = """\n[service]\n"""\nb = \'\'\'\n[service]\n\'\'\'',
                 '[settings]\na = "\'\'\'" # """\n[service]\n# """ \'\'\''):
        objects = render({"extraConfig": text}, NEWER_VALUES)
        plain = file_of(objects, "member.toml")
        assert file_of(objects, "member-newer.toml") == plain | {
            table: keys | plain.get(table, {}) for table, keys in NEWER_KEYS.items()}, text


def test_each_task_of_the_script_must_be_turned_on(render):
    def checksum(objects):
        return pods_of(objects)["members"]["metadata"]["annotations"]["checksum/config"]

    assert "/etc/holdfast-tls" in command_of(render(RELOAD))
    assert "/etc/holdfast-tls" not in command_of(render(NEWER_VALUES))
    objects = render(ALL_PODS)
    assert command_of(objects) == ["holdfastd", "--config", "/etc/holdfast/holdfast.toml"]
    assert file_of(objects, "member-newer.toml") == file_of(objects, "member.toml")
    assert checksum(objects) != checksum(render(ALL_PODS, NEWER_VALUES))


def test_empty_tables_mean_the_defaults(render):
    tables = ("backup", "listeners", "serviceAccount", "podMonitor", "prometheusRule",
              "networkPolicy", "service", "store")
    assert render(dict.fromkeys(tables)) == render()


def test_values_that_cannot_work_are_refused(render):
    for values, says in (
            ({"members": None}, "members"),
            ({"members": {"storage": "10GB"}}, "members.storage"),
            ({"members": {"storage": "1Gi}, a: {b: c"}}, "members.storage"),
            ({"listeners": {"replicas": 1, "storage": "10GiB"}}, "listeners.storage"),
            ({"members": {"podLabels": {"app.kubernetes.io/name": "b"}}}, "sets the label"),
            ({"members": {"podLabels": {"version": 1.10}}}, "version"),
            ({"members": {"env": [{"name": "A", "value": 1}]}}, "env"),
            ({"clusterId": "9223372036854775808"}, "below 2"),
            ({"extraConfig": "# a\nwindow = 9\n[log]"}, "must begin with a table"),
            ({"extraConfig": "read = []"}, "must begin with a table"),
            ({"extraConfig": "[tunables] window = 9\n"}, "new line after"),
            ('--namespace=a"', "namespace's name")):
        with pytest.raises(Refused, match=says):
            render(values)


def test_values_that_work_by_chance_cause_a_warning(render, tmp_path):
    # `helm template` prints no notes, so this copy has them in an object.
    chart = shutil.copytree(CHART, tmp_path / "chart")
    (chart / "templates/notes.yaml").write_text(
        'kind: Notes\nmetadata: {name: a}\n'
        'text: {{ include "holdfast/templates/NOTES.txt" . | quote }}\n')
    assert "Warning" not in render({"extraConfig": "#\n [log] # a"}, chart=chart)["Notes/a"]["text"]
    for values, says in (({"members": {"storage": "10"}}, "counts in bytes"),
                         ({"roles": {"read": ["a"]}, "extraConfig": "append = []"}, "to [roles]")):
        assert says in render(values, chart=chart)["Notes/a"]["text"]


def contains(new, old):
    if isinstance(old, dict):
        return all(key in new and contains(new[key], value) for key, value in old.items())
    if isinstance(old, list):
        return all(any(contains(each, item) for each in new) for item in old)
    return new == old


def test_values_of_0_3_0_keep_their_meaning(render, tmp_path):
    if not (released := released_chart(tmp_path)):
        pytest.skip("this clone lacks the commit of release 0.3.0")
    # `helm upgrade --reuse-values` gives the new templates the old defaults.
    reused = shutil.copytree(CHART, tmp_path / "reused")
    shutil.copy(released / "values.yaml", reused)
    for values in ({}, with_old_texts("plain"), {"tls": {"enabled": False}, "grpc": True},
                   {"stopped": True, "backup": {"fromListener": True}},
                   {"roles": {"read": ["a"]}, "extraConfig": 'append = ["b"]\n[log]\nlevel="info"'},
                   {"program": "ledger", "extraConfig": '[store]\nreserve = "1GiB"'}):
        old, new = (render(ALL_PODS, values, chart=chart) for chart in (released, CHART))
        assert render(ALL_PODS, values, chart=reused) == new
        assert new.keys() == old.keys() and command_of(new) == command_of(old)
        for name in ("StatefulSet/a", "StatefulSet/a-listener"):
            for field in old[name]["spec"].keys() | new[name]["spec"].keys():
                assert field == "template" or old[name]["spec"][field] == new[name]["spec"][field]
        # Only members use this key.
        data = old["ConfigMap/a"]["data"]
        data["backup.toml"] = re.sub("client_authority.*", "", data["backup.toml"])
        assert contains(json.loads(comparable(new)), json.loads(comparable(old))), values
