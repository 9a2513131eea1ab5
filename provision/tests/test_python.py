"""The Python client."""

import json
import shutil
import sys
from concurrent.futures import ThreadPoolExecutor
from itertools import islice
from pathlib import Path
from types import NoneType
from typing import get_args, get_type_hints, is_typeddict

import novacron
import pytest
from conftest import ROOT, run
from novacron.client import result_type
from novacron.messages import typed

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


def test_responses_have_the_zeros_that_their_types_promise():
    client = novacron.Client()
    outcome = client.create_image(name="zero")
    client.wait(client.create_vm(name="zero", spec={**SPEC, "image": "zero"}))
    (listed,) = client.list_vms(page={"filter": "name=zero"})
    (event,) = islice(client.watch(["vm"], since_revision=int(outcome["revision"])), 1)

    for vm in client.get_vm(vm="zero"), listed, event["changes"][0]["vm"]:
        assert vm["restartNeeded"] is False and vm["rental"] is None
        assert vm["spec"]["failoverAfter"] == [] and vm["spec"]["rootDiskMib"] == 0
        # What the cluster has left out is not sent back to it.
        assert "restartNeeded" not in vm
        with pytest.raises(KeyError):
            vm["typo"]

    listed["spec"]["labels"]["tier"] = "gold"
    client.update_vm(vm="zero", spec=listed["spec"])
    assert client.get_vm(vm="zero")["spec"]["labels"] == {"tier": "gold"}
    client.wait(client.delete_vm(vm="zero", now=True))


def test_every_field_of_every_message_can_be_read():
    for message_type in filter(is_typeddict, vars(novacron.api).values()):
        message = typed(message_type, {})
        for name, annotation in get_type_hints(message_type).items():
            assert (message[name] is None) == (NoneType in get_args(annotation)) and not message[name]
    assert all(result_type(method) for method in novacron.api.METHODS)


def test_project_holds_for_every_kind_and_a_wider_scope_must_be_accepted():
    client = novacron.Client(project="shop")
    client.create_project(name="shop")
    client.create_credential(name="narrow", role="viewer")
    client.create_credential(name="wide", role="viewer", project="-")
    owners = {row["name"]: row["project"] for row in client.list_credentials()}
    assert (owners["narrow"], owners["wide"]) == ("shop", "")
    with pytest.raises(novacron.Refused, match="whole cluster"):
        novacron.Client().create_credential(name="unset", role="viewer")
    with pytest.raises(novacron.Error, match="project is empty"):
        novacron.Client(project="")
    with pytest.raises(novacron.Error, match="`labels` is empty"):
        client.create_credential(name="wide", only="power", labels={})
    with pytest.raises(novacron.Error, match="`fromPrefixes` is empty"):
        client.create_firewall(name="wide", spec={"fromPrefixes": [], "ports": ["22"]})

    rule = {"signal": "vm-down", "test": "above"}
    client.set_alert_rule(alert_rule="down", rule=rule)
    with pytest.raises(novacron.Refused, match="not only to all VMs in project shop"):
        novacron.Client().set_alert_rule(alert_rule="down", rule=rule)
    novacron.Client(accept_losses=["scope"]).set_alert_rule(alert_rule="down", rule=rule)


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
    Path("use.py").write_text("import novacron\nprint(novacron.Client().get_vm(vm='a')['rental']['machine'])\n")
    assert '"Rental | None"' in run("mypy", "--python-executable", "fresh/bin/python", "use.py", code=1)
