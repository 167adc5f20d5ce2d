"""The Python client without a cluster: its packages, its messages, and its errors for bad input.

Also the code that protoc generates for other languages.
"""

import codecs
import pathlib
import pickle
import re
import shutil
import subprocess
import sys

import pytest
from google.protobuf import descriptor_pb2

import holdfast
from both_clients_testing import KINDS
from holdfast import _messages
from holdfast._calls import Calls
from ports import free_ports

pytestmark = pytest.mark.night("python")

ROOT = pathlib.Path(__file__).resolve().parents[3]
PROTOC = ("protoc", "-I", ROOT / "real/endpoints/grpc", "holdfast.proto")
VERSION = re.search(r"project\(holdfast VERSION (\S+)", (ROOT / "CMakeLists.txt").read_text())[1]
SOURCES = {file.name for file in (ROOT / "real/python/holdfast").iterdir() if file.is_file()}


def run(*command, **options):
    done = subprocess.run(list(map(str, command)), capture_output=True, text=True, **options)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def check_installed(folder):
    assert {file.name for file in (folder / "holdfast").iterdir() if file.is_file()} == SOURCES
    program = ("import holdfast, importlib.metadata as known\n"
               "print(holdfast.__file__, holdfast.__version__, known.version('holdfast'))\n"
               "assert 'Apache' in str(known.metadata('holdfast').get_all('Classifier'))")
    printed = run(sys.executable, "-B", "-c", program, cwd=folder)
    assert printed.split() == [str(folder / "holdfast/__init__.py"), VERSION, VERSION]


def test_pip_installs_the_folder(tmp_path):
    # pip writes into the folder that it installs.
    source = shutil.copytree(ROOT / "real/python", tmp_path / "source")
    run(sys.executable, "-m", "pip", "install", "--no-index", "--no-build-isolation", "--no-deps",
        "--target", tmp_path / "site", source)
    check_installed(tmp_path / "site")
    (licence,) = (tmp_path / "site").glob("*.dist-info/**/LICENSE")
    assert licence.read_text() == (ROOT / "LICENSE").read_text()


def test_cmake_installs_it_and_makes_the_debian_package(tmp_path):
    """package_test.py checks that the real build makes it beside the other packages."""
    (tmp_path / "CMakeLists.txt").write_text(f"""
        cmake_minimum_required(VERSION 4.4)
        project(holdfast VERSION {VERSION} LANGUAGES NONE)
        set(CPACK_GENERATOR DEB)
        set(CPACK_DEB_COMPONENT_INSTALL ON)
        set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
        set(CPACK_PACKAGE_CONTACT "the holdfast project <holdfast@localhost>")
        include({ROOT}/tools/cmake/PythonPackage.cmake)
        include(CPack)
    """)
    run("cmake", "-G", "Ninja", "-S", tmp_path, "-B", tmp_path / "build")
    run("cmake", "--install", tmp_path / "build", "--prefix", tmp_path / "prefix")
    check_installed(tmp_path / "prefix/lib/python3/dist-packages")
    assert "Apache" in (tmp_path / "prefix/share/doc/python3-holdfast/copyright").read_text()
    run("cpack", cwd=tmp_path / "build")
    package = tmp_path / f"build/python3-holdfast_{VERSION}_all.deb"
    assert "python3-grpcio" in run("dpkg-deb", "-f", package, "Depends")
    run("dpkg-deb", "-x", package, tmp_path / "root")
    check_installed(tmp_path / "root/usr/lib/python3/dist-packages")


def test_messages_agree_with_the_proto_file(tmp_path):
    run(*PROTOC, f"--descriptor_set_out={tmp_path}/set")
    (real,) = descriptor_pb2.FileDescriptorSet.FromString((tmp_path / "set").read_bytes()).file
    ours = descriptor_pb2.FileDescriptorProto.FromString(
        _messages.CLASSES["Key"].DESCRIPTOR.file.serialized_pb)

    def fields_of(file):
        return {(message.name, field.name, field.number, field.label, field.proto3_optional,
                 *((field.TYPE_INT32, "") if field.type == field.TYPE_ENUM
                   else (field.type, field.type_name)))
                for message in file.message_type for field in message.field}

    assert fields_of(ours) and fields_of(ours) <= fields_of(real)
    levels = {value.name: value.number for enum in real.enum_type for value in enum.value}
    assert (levels["LINEARIZABLE"], levels["LOCAL"]) == (_messages.LINEARIZABLE, _messages.LOCAL)
    methods = {method.name: method for method in real.service[0].method}
    for name, response in _messages.RESPONSES.items():
        assert methods[name].input_type == f".{_messages.PACKAGE}.{name}Request"
        assert methods[name].output_type == f".{_messages.PACKAGE}.{response}"
        assert methods[name].server_streaming == (name in {*_messages.STREAMS, "AppendStream"})


def test_protoc_generates_go(tmp_path):
    run(*PROTOC, f"--go_out={tmp_path}", f"--go-grpc_out={tmp_path}")
    messages = (tmp_path / "holdfast/v1/holdfast.pb.go").read_text()
    assert "\npackage holdfastv1\n" in messages and "type WatchRequest struct" in messages
    assert "func NewLogClient(" in (tmp_path / "holdfast/v1/holdfast_grpc.pb.go").read_text()


def test_protoc_generates_java(tmp_path):
    run(*PROTOC, f"--java_out={tmp_path}", f"--grpc-java_out={tmp_path}",
        f"--plugin=protoc-gen-grpc-java={shutil.which('grpc_java_plugin')}")
    # Users' programs have these names.
    files = {str(file.relative_to(tmp_path)): file for file in tmp_path.rglob("*.java")}
    assert set(files) == {"holdfast/v1/Holdfast.java", "holdfast/v1/LogGrpc.java"}
    assert "class WatchRequest " in files["holdfast/v1/Holdfast.java"].read_text()
    assert "LogBlockingStub newBlockingStub(" in files["holdfast/v1/LogGrpc.java"].read_text()


def test_mistakes_in_files_are_named(programs, tmp_path, monkeypatch):
    run(programs / "holdfast", "new-cluster", "--name", "c", "--tls", "--grpc-port", 7301,
        "--data", tmp_path / "data", "127.0.0.1", cwd=tmp_path)
    folder = tmp_path / "c/client"
    (file,) = folder.glob("*.toml")
    good = file.read_text()

    def is_refused(content, pattern):
        file.write_bytes(content if isinstance(content, bytes) else content.encode())
        with pytest.raises(holdfast.ConfigError, match=f"^{re.escape(str(folder))}.*{pattern}.*; "):
            holdfast.Client.open(folder)

    is_refused("", "cluster.id must be a whole number")
    is_refused(re.sub(r"id = (\d{4,})", r'id = "\1"', good), "cluster.id must be a whole number")
    is_refused(good + "[cluster", "not valid TOML")
    is_refused(codecs.BOM_UTF16_LE + good.encode("utf-16-le"), "not text in UTF-8")
    is_refused(re.sub("grpc_address.*", "", good), "has a grpc_address")
    is_refused("members = 3\n" + good.partition("[[members]]")[0], "has a grpc_address")
    is_refused(good.replace(":7301", ":73010"), "'127.0.0.1:73010' is not an address")
    is_refused(re.sub("\nkey =.*", "", good), "tls.key is missing")
    is_refused(good.replace("c-client.key", "gone.key"), "cannot read tls.key: No such file")
    is_refused(good.replace("c-client.key", "c-client.pem"), "tls.key has no private key")
    is_refused(good.replace("c-client.pem", "c-members.pem"), "does not belong to the certificate")
    (folder / "other.toml").touch()
    is_refused(good, "must have one .toml file, and has c-client.toml, other.toml")

    monkeypatch.delenv("HOLDFAST_CONFIG", raising=False)
    with pytest.raises(holdfast.ConfigError, match="set HOLDFAST_CONFIG"):
        holdfast.Client.open()
    monkeypatch.setenv("HOLDFAST_CONFIG", str(file))
    assert f"id = {holdfast.Client.open().cluster} " in good


def test_both_clients_have_the_same_calls():
    def calls_of(client):
        return {name: call.__wrapped__ for name, call in vars(client).items() if name[0] != "_"}

    assert calls_of(holdfast.Client) == calls_of(holdfast.AsyncClient) == {
        name: call for name, call in vars(Calls).items() if name[0] != "_"}


@pytest.mark.parametrize("kind", KINDS)
def test_mistakes_in_calls_are_named(kind):
    for addresses in ([], "db1", "http://db1:7301", ["db1:7301", 7302]):
        with pytest.raises(holdfast.ConfigError, match="address"):
            KINDS[kind](addresses)
    address = f"127.0.0.1:{free_ports(1)[0]}"
    client = KINDS[kind](address)
    for call, pattern in ((lambda: client.append("text"), "`data` must be bytes, not str"),
                          (lambda: client.append_many(b"one"), "must be a list of bytes"),
                          (lambda: client.append_many([b"", "two"]), r"`entries\[1\]` must be"),
                          (lambda: client.watch(b"", timeout=1), "argument 'timeout'")):
        with pytest.raises(TypeError, match=pattern):
            call()
    keys = [holdfast.Key(1, 1), holdfast.Key(1, 2)]
    for call, pattern in ((lambda: client.append(b"", after=1), "`after` needs `key`"),
                          (lambda: client.submit(b"", key=holdfast.Key(0, 0)), "means no key"),
                          (lambda: client.query(b"", timeout=0), "`timeout` must be"),
                          (lambda: client.read(1, accept_gap=True), "needs `since_ms`"),
                          (lambda: client.append_many([b""], keys=keys), "one for each write"),
                          (lambda: client.submit_many([b"", b""], keys=keys), "same `client`"),
                          (lambda: client.changes(0, outage_timeout=0), "`outage_timeout` must"),
                          (lambda: client.read(-1), "`start` must be"),
                          (lambda: client.tail(1, since_ms=1), "only one of them")):
        with pytest.raises(ValueError, match=pattern):
            call()
    # Nothing was sent, so the outcome of the append is known.
    for call in (lambda: client.append(b"", timeout=0.3),
                 lambda: client.append_many([b""] * 5000, batch_timeout=0.3),
                 lambda: client.tail(1, outage_timeout=0.3)):
        with pytest.raises(holdfast.Unavailable, match=f"(?s)holdfast status.*{address}: "):
            call()
    client.close()
    with pytest.raises(holdfast.Error, match="is closed"):
        client.append(b"")


def test_errors_can_pass_between_processes():
    for error in (holdfast.Refused("text", "too_large"), holdfast.Truncated("text", 7),
                  holdfast.OutcomeUnknown("text", holdfast.Key(1, 2), 3, False),
                  holdfast.Incomplete("text", [1, 2])):
        copy = pickle.loads(pickle.dumps(error))
        assert (type(copy), str(copy), vars(copy)) == (type(error), "text", vars(error))
