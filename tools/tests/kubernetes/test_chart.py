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

REQUIRED = {"image": "i", "clusterId": "9223372036854775807", "tls": {"secretName": "s"},
            "roles": {"read": ["a"]}}
ALL_PODS = {"listeners": {"replicas": 1}, "backup": {"claimName": "b", "secretName": "own"}}
CLEAR = {"tls": {"enabled": False}, "roles": None}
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


def with_texts(text):
    """Values with that text wherever the chart allows any."""
    pods = {"podLabels": {text: text}, "podAnnotations": {text: text}, "priorityClassName": text,
            "nodeSelector": {text: text}, "tolerations": [{"key": text}],
            "topologySpreadConstraints": [{"topologyKey": text}],
            "env": [{"name": text, "value": text}]}
    machines = pods | {"storageClassName": text, "spreadBy": text, "replicas": 3}
    labelled = {"enabled": True, "labels": {text: text}}
    peers = [{"podSelector": {"matchLabels": {text: text}}}]
    return {"image": text, "imagePullSecrets": [{"name": text}], "roles": {"read": [text]},
            "members": machines, "listeners": machines,
            "backup": pods | {"claimName": text, "schedule": text, "secretName": "own"},
            "podMonitor": labelled, "prometheusRule": labelled, "tls": {"secretName": text},
            "networkPolicy": {"clients": peers, "monitors": peers},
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
    data["roles"] = json.loads(data["roles"])
    for pod in pods_of(objects).values():
        pod["metadata"].get("annotations", {}).pop("checksum/config", None)
    return json.dumps(list(objects.values()))


def test_every_value_stays_text(render):
    def rendered(text):
        return comparable(render(with_texts(text)))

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
    assert open_ports() == own | dict.fromkeys(("other", "shop", "monitor"), {7101})
    assert open_ports({"networkPolicy": {"clients": []}}) == own
    assert open_ports(*values_of_the_manual()) == own | {"shop": {7101}, "monitor": {7201}}
    assert open_ports(*values_of_the_manual(), {"grpc": True})["shop"] == {7101, 7301}


def test_backups_have_a_key_of_their_own(render):
    def secrets(*values):
        return {kind: [volume["secret"]["secretName"] for volume in pod["spec"]["volumes"]
                       if "secret" in volume]
                for kind, pod in pods_of(render(ALL_PODS, *values)).items()}

    assert secrets() == {"members": ["s"], "listeners": ["s"], "backup": ["own"]}
    for values, says in (({"backup": {"secretName": ""}}, "set backup.secretName"),
                         ({"backup": {"secretName": "s"}}, "names the members' secret"),
                         (CLEAR | {"networkPolicy": {"clients": []}}, "needs tls.enabled")):
        with pytest.raises(Refused, match=says):
            secrets(values)


def command_of(objects):
    return objects["StatefulSet/a"]["spec"]["template"]["spec"]["containers"][0]["command"]


def test_arguments_reach_the_program_unchanged(render):
    given = command_of(render({"args": list(TEXTS)}))[-len(TEXTS):]
    # This is what a kubelet does with each word.
    assert tuple(re.sub(r"\$(\$)|\$\(.*?\)", r"\1", word) for word in given) == TEXTS


def test_the_member_accepts_its_files(render, programs, tmp_path):
    subprocess.run([programs / "holdfast", "new-cluster", "--name", "c", "--tls", "db1"],
                   cwd=tmp_path, check=True)
    for name, source in (("tls.crt", "member1/c.pem"), ("tls.key", "member1/c.key"),
                         ("ca.crt", "authorities/members.pem"),
                         ("clients.crt", "authorities/clients.pem")):
        shutil.copy(tmp_path / "c" / source, tmp_path / name)
    for values in ({}, CLEAR | {"networkPolicy": {"enabled": False}}):
        data = render(values, {"grpc": True, "extraConfig": "[store]"})["ConfigMap/a"]["data"]
        for kind, host in (("member", "a-0"), ("listener", "a-listener-0")):
            text = re.sub("/var/lib/holdfast|/etc/holdfast-tls", str(tmp_path),
                          data[f"{kind}.toml"])
            (tmp_path / "a.toml").write_text(text.replace("default.svc.cluster.local", "localhost"))
            subprocess.run([programs / "holdfastd", "--check", "--config", tmp_path / "a.toml"],
                           env={"HOSTNAME": host}, check=True)


def test_pods_reload_their_secret(render):
    member = ["holdfastd", "--config", "/etc/holdfast/holdfast.toml"]
    assert command_of(render()) == ["bash", "/etc/holdfast/start.sh", "/etc/holdfast-tls", *member]
    assert command_of(render({"tls": {"reload": False}})) == member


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
            ({"extraConfig": "append = []"}, "must begin with a table"),
            ({"members": {"storage": "10"}}, "counts in bytes"),
            ({"roles": None}, "set roles"),
            (CLEAR, "list the clients in networkPolicy.clients"),
            ({"podMonitor": {"enabled": True}}, "networkPolicy.monitors"),
            ({"service": {"compare": False}}, "remove service.compare"),
            ({"store": {"onDamage": "stop"}}, "remove store.onDamage"),
            ({"store": {"reserve": "1GiB"}}, "into extraConfig"),
            ({"extraConfig": "[tunables] window = 9\n"}, "new line after"),
            ('--namespace=a"', "namespace's name")):
        with pytest.raises(Refused, match=says):
            render(values)


def test_an_upgrade_from_the_chart_of_0_4_0(render, tmp_path):
    if not (released := released_chart(tmp_path)):
        pytest.skip("this clone lacks the commit of release 0.4.0")
    # The manual of that release sets these.
    values = {"tls": {"reload": True}, "store": {"onDamage": "repair"},
              "service": {"compare": True}}
    old, new = (render(ALL_PODS, values, chart=chart) for chart in (released, CHART))
    assert new == render(ALL_PODS) and new.keys() == old.keys() | {"NetworkPolicy/a"}
    assert new["ConfigMap/a"]["data"]["fixed"] == old["ConfigMap/a"]["data"]["fixed"]
    # Kubernetes lets an upgrade change little else.
    for name in ("StatefulSet/a", "StatefulSet/a-listener"):
        assert old[name]["spec"] | {"template": None} == new[name]["spec"] | {"template": None}

    # `helm upgrade --reuse-values` would keep the unsafe defaults of that chart.
    reused = shutil.copytree(CHART, tmp_path / "reused")
    shutil.copy(released / "values.yaml", reused)
    with pytest.raises(Refused, match="--reset-then-reuse-values"):
        render(chart=reused)
