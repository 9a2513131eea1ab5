"""Terraform states that 0.1.0 (commit 805f2c5b) and 0.2.0 (907d1eed) wrote, with configuration, lock file and cluster.

The files in `released/` never change. The configuration is the first stage of that release's `examples.py`; 0.1.0
adds a VM with a device. It leaves out what has a date or needs a file, a store or another cluster. Credentials last
100 years.

The cluster is a backup, because the certificates in a data directory expire. The state's secrets belong only to it.
"""

import json
import re
import shutil
import socket
import subprocess
import time
from pathlib import Path

import pytest
from conftest import TERRAFORM, novacron, run

RELEASED = Path(__file__).parent / "released"
PROTOCOLS = {"0.1.0": 7, "0.2.0": 8}
CONFIG = """
[cluster]
name = "dev"
timing = "relaxed"

[node]
name = "restored"
data_directory = "{directory}"
peer_address = "127.0.0.1:{peer_port}"
api_address = "127.0.0.1:{api_port}"
"""


@pytest.fixture(params=PROTOCOLS)
def release(request):
    return request.param


@pytest.fixture(autouse=True)
def cluster(release, environment, tmp_path, monkeypatch):
    """Restores the release's cluster on a node without hosts, and copies its files to the working directory."""
    shutil.copytree(RELEASED / release, tmp_path, dirs_exist_ok=True)
    with socket.create_server(("127.0.0.1", 0)) as peer, socket.create_server(("127.0.0.1", 0)) as api:
        ports = {"peer_port": peer.getsockname()[1], "api_port": api.getsockname()[1]}
    Path("cluster.toml").write_text(CONFIG.format(directory=tmp_path / "data", **ports))

    novacron("init --config cluster.toml --restore cluster.backup --access-out access.json")
    monkeypatch.setenv("NOVACRON_ACCESS", str(tmp_path / "access.json"))

    with subprocess.Popen(["novacron", "run", "--config", "cluster.toml"]) as node:
        try:
            wait_for_upgrade(node, PROTOCOLS[release])
            yield
        finally:
            node.terminate()


def wait_for_upgrade(node, released_protocol):
    """Waits until the node has raised the cluster's protocol to its own."""
    deadline = time.monotonic() + 300
    while True:
        status = novacron("cluster status -o json", code=None)
        protocol = re.search(r'"protocolVersion": (\d+)', status)
        if protocol and int(protocol[1]) > released_protocol:
            return

        assert node.poll() is None, "the node has exited"
        assert time.monotonic() < deadline, status
        time.sleep(0.2)


def test_lock_file_holds_and_the_plan_is_empty(release):
    # This fails if the plugin has another version or checksum.
    novacron("terraform install")
    run(TERRAFORM, "init", "-no-color", "-lockfile=readonly")

    # Any change gives exit code 2.
    run(TERRAFORM, "plan", "-no-color", "-detailed-exitcode", "-out=plan")

    planned = json.loads(run(TERRAFORM, "show", "-json", "plan"))["resource_changes"]
    recorded = json.loads((RELEASED / release / "terraform.tfstate").read_text())["resources"]
    assert len(planned) == len(recorded)
