"""The provider in daily use."""

import json
import os
import signal
import subprocess
import time
from pathlib import Path

import pytest
from conftest import TERRAFORM, get, novacron
from examples import DATA, KEY, SECRET, SMALL, ref

IMAGE = {"image.os": {"name": "os"}}
NIC = {"network": ref("network.shop")}


def shop(**web):
    """A VM, and resources that depend on it."""
    return IMAGE | {
        "network.shop": {"name": "shop"},
        "vm.web": {**SMALL, "name": "web", "nics": [NIC], "user_data_wo": DATA, **web},
        "vm.worker": {**SMALL, "name": "worker", "user_data": f"#!/bin/sh\n{ref('vm.web', 'nic_addresses[0].ipv4')}"},
        "volume.data": {"name": "data", "size_mib": 16, "vm": ref("vm.web", "id")},
    }


def test_changes_touch_only_their_resource(tofu, cluster, monkeypatch):
    monkeypatch.setenv("TF_LOG", "trace")
    monkeypatch.setenv("TF_LOG_PATH", "log")
    tofu.apply(shop())
    monkeypatch.delenv("TF_LOG")
    web = get("vm get web")
    assert web["spec"]["labels"] == {"managed-by": "terraform"}
    novacron("vm migrate web")
    assert tofu.plan() == {}

    viewer = json.loads(cluster.read_text()) | {
        "bearer": get("credential create viewer --cluster --role viewer")["bearer"]
    }
    Path("viewer.json").write_text(json.dumps(viewer))
    assert tofu.plan(shop(), provider={"novacron": {"access": "viewer.json"}}) == {}, tofu.text

    novacron("vm update web --label tier=tin")
    tofu.apply(shop(), {"vm.web": "update"})
    assert get("vm get web")["spec"]["labels"] == {"managed-by": "terraform"}
    tofu.apply(shop(nics=[NIC | {"bandwidth_mbit": 10}, NIC]), {"vm.web": "update"})
    tofu.apply(shop(nics=[NIC | {"bandwidth_mbit": 10}]), {"vm.web": "update"})
    text = tofu.apply(shop(name="front", memory_mib=128), {"vm.web": "update"})
    assert "VM front needs a restart" in text
    assert (get("vm get front")["id"], get("vm get front")["restartNeeded"]) == (web["id"], True)
    tofu.apply(shop(memory_mib=192, restart=True, wait_for="agent"), {"vm.web": "update"})
    assert "restartNeeded" not in get("vm get web")

    novacron("vm delete worker --now")
    tofu.apply(shop(), {"vm.web": "update", "vm.worker": "create"})
    tofu.forget("vm.web")
    tofu("import", "novacron_vm.web", "default/web")
    assert tofu.plan() == {}, tofu.text
    assert SECRET not in Path("terraform.tfstate").read_text() + Path("log").read_text()
    tofu.destroy()


def test_new_image_or_user_data_replace_rebuild_or_are_ignored(tofu):
    def config(data, image="os", **more):
        vm = {**SMALL, "name": "db", "root_disk_mib": 16, "image": ref(f"image.{image}"), "user_data_wo": data, **more}
        return IMAGE | {"image.next": {"name": "next"}, "vm.db": vm}

    tofu.apply(config("#!/one"))
    first = get("vm get db")
    for edited in config("#!/two"), config("#!/one", "next"), config(None, ssh_keys=[f"{KEY} one"]):
        tofu.write(edited)
        assert "Set `on_image_change`" in " ".join(tofu("plan", code=1).split())
    assert tofu.plan(config("#!/two", on_image_change="replace")) == {"vm.db": "delete-create"}
    assert "VM db is replaced, and loses its disks" in tofu.text
    tofu.apply(config("#!/two", "next", on_image_change="ignore"))
    assert get("vm get db")["spec"] == first["spec"]
    assert "VM db is rebuilt" in tofu.apply(config("#!/two", "next", on_image_change="rebuild"), {"vm.db": "update"})
    vm = get("vm get db")
    assert (vm["id"], vm["spec"]["image"], vm["spec"]["userData"]) == (first["id"], "next", "#!/two")
    tofu.apply(config(None, "next", ssh_keys=[f"{KEY} one"], on_image_change="replace"), {"vm.db": "delete-create"})
    assert f'- "{KEY} one"' in get("vm get db")["spec"]["userData"]
    tofu.write(config(None, "next", ssh_keys=[f"{KEY} one"], root_disk_mib=8))
    assert "`root_disk_mib` can only grow" in tofu("plan", code=1)
    tofu.write(IMAGE)
    tofu.destroy()


def test_generated_configuration_of_an_import_changes_nothing(tofu):
    Path("data").write_text(DATA)
    novacron("image create old")
    novacron("vm create old --image old --memory 64 --user-data data --label a=b")
    actions = tofu.plan({}, "-generate-config-out=old.tf", **{"import": [{"to": "novacron_vm.old", "id": "old"}]})
    assert actions == {}, tofu.text
    tofu("apply", "plan")
    Path("old.tf").write_text(Path("old.tf").read_text().replace('a = "b"', 'a = "c"'))
    tofu.apply({}, {"vm.old": "update"})
    assert get("vm get old")["spec"]["userData"] == DATA
    assert SECRET not in Path("terraform.tfstate").read_text() + Path("old.tf").read_text()
    tofu.destroy()


@pytest.mark.parametrize(
    ("resources", "message"),
    [
        (
            {"firewall.a": {"name": "a", "from_prefixes": []}},
            "`from_prefixes` is empty, which would accept every source",
        ),
        ({"firewall.a": {"name": "a", "ports": []}}, "`ports` is empty"),
        ({"volume.a": {"name": "a", "size_mib": -1}}, "`size_mib`: a number is negative"),
        ({"volume.a": {"name": "a", "size_mib": 1, "timeouts": {"create": "soon"}}}, "`timeouts.create`: use a time"),
        ({"vm.a": {**SMALL, "name": "a", "user_data": "a", "user_data_wo": "b"}}, "conflicts with `user_data_wo`"),
        ({"vm.a": {**SMALL, "name": "a", "power": "on"}}, "`power`: use running, paused or stopped"),
        ({"vm.a": {**SMALL, "name": "a", "placement": {"scoring": "pack", "country": ["DE"]}}}, "no key `country`"),
        ({"vm.a": {**SMALL, "name": "a", "nics": [{"network": "nat", "adress": "x"}]}}, "`nics[0]` has no key"),
        ({"vm.a": {**SMALL, "name": "a", "nics": {"network": "nat"}}}, "`nics` must be a list"),
        (
            {"vm_group.a": {"name": "a", "max": 1, "template": SMALL | {"rent": {"spott": True}}}},
            "`template.rent` has no",
        ),
        ({"backup_policy.a": {"name": "a", "keep": {"last": 1, "day": 30}}}, "`keep` has no key `day`"),
        ({"credential.a": {"name": "a", "role": "admin", "project": ""}}, "`project` is empty"),
        ({"credential.a": {"name": "a", "role": "admin"}}, "`-` for the whole cluster"),
        ({"territory.a": {"name": "eu", "countries": ["DE"]}}, "import it"),
        ({"volume.a": {"name": "A A", "size_mib": 1}}, "name: "),
        (
            {"vm.a": {**SMALL, "name": "a", "host": "host-0001", "memory_mib": 2**21, "timeouts": {"create": "3s"}}},
            "memory",
        ),
    ],
)
def test_mistakes_are_named(tofu, resources, message):
    tofu.write(IMAGE | resources)
    assert message in " ".join(tofu("apply", "-auto-approve", code=1).split())
    tofu.write(IMAGE)
    tofu.destroy()


def test_interrupted_apply_creates_nothing_twice(tofu):
    for host in "123":
        novacron(f"host cordon host-000{host}")
    tofu.write(IMAGE | {"vm.many": {**SMALL, "count": 12, "name": "many-${count.index}"}})
    command = [TERRAFORM, "apply", "-auto-approve", "-no-color"]
    with subprocess.Popen(command, stdout=subprocess.DEVNULL, start_new_session=True) as process:
        deadline = time.monotonic() + 60
        while len(get("vm list")) < 10 and time.monotonic() < deadline:
            time.sleep(0.2)
        os.killpg(process.pid, signal.SIGINT)
        assert process.wait(15) != 0
    begun = {vm["id"] for vm in get("vm list")}
    for host in "123":
        novacron(f"host uncordon host-000{host}")
    assert list(tofu.plan().values()) == ["create"] * (12 - len(begun)) != []
    tofu("apply", "plan")
    assert begun < {vm["id"] for vm in get("vm list")}
    tofu.destroy()


def test_lock_file_survives_an_upgrade(tofu):
    """Lock files have the checksum of this script, so no release may change it."""
    (plugin,) = Path(".terraform.d/plugins/localhost/novacron/novacron/1.0.0").glob("*/*")
    assert plugin.read_text() == "#!/bin/sh\nexec novacron terraform serve\n"
    novacron("terraform install")
    assert tofu.plan(IMAGE) == {"image.os": "create"}
