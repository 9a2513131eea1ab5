"""The Python client."""

import json
import shutil
import sys
from concurrent.futures import ThreadPoolExecutor
from itertools import islice
from pathlib import Path

import novacron
import pytest
from conftest import ROOT, run

SPEC = {"image": "os", "vcpus": 1, "memoryMib": 64}


def test_client_changes_lists_waits_and_watches():
    client = novacron.Client()
    client.create_image(name="os")
    before = client.list_vms()
    assert before == []
    for name in "abc":
        assert client.wait(client.create_vm(name=name, spec=SPEC))["status"] == "done"
    assert [vm["name"] for vm in client.list_vms(page={"pageSize": 2, "filter": "phase=running"})] == list("abc")
    (event,) = islice(client.watch(["vm"], since_revision=before.revision), 1)
    assert event["changes"][0]["name"] == "a"

    def attach(name):
        client.create_volume(name=name, size_mib=16)
        client.wait(client.attach_volume(volume=name, vm="a"))

    list(ThreadPoolExecutor().map(attach, ["x", "y", "z"]))
    assert {volume["vm"] for volume in client.list_volumes()} == {"a"}

    with pytest.raises(novacron.Refused) as refused:
        client.get_vm(vm="no such/vm")
    assert refused.value.reason == "NOT_FOUND"
    with pytest.raises(novacron.Refused) as refused:
        client.create_vm(name="d", spec={**SPEC, "vcpus": 0})
    assert list(refused.value.violations) == ["spec.vcpus"]
    with pytest.raises(novacron.Failed, match="memory"):
        client.wait(client.create_vm(name="huge", spec={**SPEC, "memoryMib": 2**21}), timeout=2)
    assert client.delete_vm(vm="b", now=True)["kind"] == "vm"


def test_access_files_are_read_as_people_save_them(cluster):
    access = json.loads(cluster.read_text())
    for encoding in "utf-8-sig", "utf-16":
        Path("a.json").write_text(json.dumps(access | {"endpoints": ["127.0.0.1:1", *access["endpoints"]]}), encoding)
        assert novacron.Client("a.json").get_project()["name"] == "default"
    Path("a.json").write_text(json.dumps(access | {"endpoints": ["127.0.0.1:1"]}))
    with pytest.raises(novacron.Unreachable):
        novacron.Client("a.json", timeout=0.5)
    Path("a.json").write_text("{}")
    with pytest.raises(novacron.Error, match="is not an access file"):
        novacron.Client("a.json")


def test_wheel_works_outside_the_checkout():
    shutil.copytree(ROOT / "python", "source")
    run("pip", "wheel", "--no-build-isolation", "--no-index", "./source")
    shutil.rmtree("source")
    run(sys.executable, "-m", "venv", "--without-pip", "fresh")
    run("pip", "--python", "fresh/bin/python", "install", "--no-index", *map(str, Path().glob("*.whl")))
    Path("use.py").write_text("import novacron\nprint(novacron.Client().list_hosts()[0]['name'].upper())\n")
    assert run("fresh/bin/python", "use.py") == "HOST-0001\n"
    Path("use.py").write_text("import novacron\nnovacron.Client().create_vm(spec={'memory': 1})\n")
    assert 'expected "VmSpec' in run("mypy", "--python-executable", "fresh/bin/python", "use.py", code=1)
