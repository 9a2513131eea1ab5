"""Tests on clusters of real processes. lab/tests/lab/automation/provision.rs starts them, and injects the faults."""

import json
import os
import re
import shutil
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from conftest import ROOT, get, novacron, run
from examples import SMALL, ref
from novacron import Client

pytestmark = pytest.mark.skipif("TEST_CLUSTER_ACCESS" not in os.environ, reason="`make long NAME=provision` runs it")


def test_leader_is_killed(tofu, cluster):
    nodes = get("cluster status")["nodes"]
    leader = [node["apiAddress"] for node in nodes if node["role"] == "leader"]
    Path("leader.json").write_text(json.dumps(json.loads(cluster.read_text()) | {"endpoints": leader}))
    client = Client("leader.json")
    events = client.watch(["vm"], since_revision=client.list_vms().revision)

    def watch():
        revisions, vms = [], set()
        for event in events:
            revisions.append(int(event["revision"]))
            vms |= {change["object"] for change in event["changes"] if change["verb"] == "created"}
            if len(vms) == 100:
                return revisions

    watched = ThreadPoolExecutor().submit(watch)
    tofu.write(
        {
            "image.os": {"name": "os"},
            "vm.many": {**SMALL, "count": 100, "name": "many-${count.index}"},
            "volume.ten": {"count": 10, "name": "ten-${count.index}", "size_mib": 8, "vm": ref("vm.many[0]", "id")},
        }
    )
    tofu("apply", "-auto-approve", "-parallelism=50")
    assert len(get("vm list")) == 100
    assert [volume["vm"] for volume in get("volume list")] == ["many-0"] * 10
    assert tofu.plan() == {}
    revisions = watched.result(60)
    assert revisions == sorted(set(revisions))


def test_example_with_real_guests(tofu, monkeypatch):
    shutil.copytree(ROOT / "example", ".", dirs_exist_ok=True)
    Path("main.tf.json").unlink()
    novacron("secret init")
    variables = {"image": "python", "memory_mib": "256", "backup_password": "hunter2"}
    for name, value in (variables | {"backup_url": os.environ["TEST_BACKUP_URL"]}).items():
        monkeypatch.setenv(f"TF_VAR_{name}", value)
    assert 'database = "db.default.internal"' in tofu("apply", "-auto-approve")
    assert tofu.plan() == {}

    monkeypatch.setenv("ANSIBLE_PYTHON_INTERPRETER", "/usr/bin/python3")
    for changed in "1", "0":
        assert re.findall(r"changed=(\d)", run("ansible-playbook", "-i", "novacron.yml", "site.yml")) == [changed] * 2
    web = get("vm list --group web")[0]["name"]
    assert novacron(f"vm exec {web} -- cat /etc/shop.conf") == "database = db.default.internal:5432\n"
    tofu.destroy()


def test_both_connections_reach_a_real_guest(tofu, monkeypatch):
    guest = {"image": "python", "vcpus": 1, "memory_mib": 256, "cmdline": "g.dhcp=1 g.tick=0", "wait_for": "ssh"}
    tofu.apply({"vm.db": {**guest, "name": "db", "nics": [{"network": "nat"}]}})
    monkeypatch.setenv("ANSIBLE_PYTHON_INTERPRETER", "/usr/bin/python3")
    monkeypatch.setenv("ANSIBLE_SSH_ARGS", "-F none -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null")
    # The test guest has no SFTP server.
    monkeypatch.setenv("ANSIBLE_SSH_TRANSFER_METHOD", "piped")
    tasks = [
        {"ping": {}},
        {"copy": {"src": "sent", "dest": "/tmp/it"}},
        {"fetch": {"src": "/tmp/it", "dest": "back", "flat": True}},
    ]
    Path("play.json").write_text(
        json.dumps([{"hosts": "db", "gather_facts": False, "remote_user": "root", "tasks": tasks}])
    )
    for connection in "agent", "ssh":
        Path(f"{connection}.novacron.yml").write_text(
            f"plugin: novacron.cluster.vms\nfilter: ''\nconnection: {connection}"
        )
        Path("sent").write_bytes(os.urandom(200_000))
        run("ansible-playbook", "-i", f"{connection}.novacron.yml", "play.json")
        assert Path("back").read_bytes() == Path("sent").read_bytes()
    assert "FAILED" in run("ansible", "-i", "agent.novacron.yml", "db", "-m", "raw", "-a", "false", code=2)
    novacron("vm stop db --force")
    for connection in "agent", "ssh":
        assert "UNREACHABLE" in run("ansible", "-i", f"{connection}.novacron.yml", "db", "-m", "ping", code=4)
    tofu.destroy()
