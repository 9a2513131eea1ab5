"""Data go only on request: drift destroys nothing, and a replacement is checked, announced and can be undone."""

import json
import re
import shlex
import time
from base64 import b64decode, b64encode
from pathlib import Path

import pytest
from conftest import dev_cluster, get, novacron, run
from examples import KEY, SMALL, in_days, ref

IMAGE = {"image.os": {"name": "os"}}
VM = {**SMALL, "name": "db", "root_disk_mib": 16}
VOLUME = {"name": "data", "size_mib": 16, "vm": ref("vm.db", "id")}
REPLACE = {"on_image_change": "replace"}
EDITED = REPLACE | {"user_data": "#!/two"}
LATE = "${terraform_data.late.output}"


def fails(tofu, *arguments, **options):
    return " ".join(tofu(*arguments, code=1, **options).split())


def words(text):
    return " ".join(text.split())


def ids():
    return {noun: {row["id"] for row in get(f"{noun} list")} for noun in ("vm", "volume")}


# Each command that changes a VM or a volume, in an order in which all succeed.
COMMANDS = [
    "vm update db --vcpus 2 --label a=b --root-disk 32M --disk 32M",
    "vm rename db other",
    "vm rename other db",
    "vm schedule db 'mon-sun 0-24'",
    "vm stop db",
    "vm start db",
    "vm pause db",
    "vm resume db",
    "vm suspend db",
    "vm start db",
    "vm reboot db",
    "vm migrate db",
    "snapshot create db one",
    "vm rollback db one",
    "vm rebuild db --image next --user-data script",
    "vm rebuild wo --user-data script",
    "vm rebuild keys --user-data script",
    "vm rename gold silver",
    "vm move-disks wo --to shared",
    "vm move-disks keys --encrypt",
    "volume resize data 32M",
    "volume move data --encrypt",
    "volume move data --to shared",
    "volume rename data renamed",
    "vm detach db renamed",
    "volume delete renamed",
    "volume undelete renamed",
    "vm attach wo renamed",
    "project create blue",
    "vm stop wo",
    "vm move wo --to-project blue",
    "vm move wo -p blue --to-project default",
    "vm delete db",
    "vm undelete db",
    "image retire os",
]
# The others only read, create another object, destroy on purpose, or need a second cluster or a cloud.
OTHER_COMMANDS = {
    "vm": "create clone import adopt get list describe why logs console screen ssh exec cp usage top metrics forecast "
    "export migration-script activate purge help",
    "volume": "create get list purge help",
}


def test_no_command_makes_the_next_plan_destroy_a_disk(tofu):
    for noun, others in OTHER_COMMANDS.items():
        offered = set(re.findall(r"^  ([a-z-]+)  ", novacron(f"{noun} --help"), re.MULTILINE))
        tried = {line.split()[1] for line in COMMANDS if line.startswith(noun)}
        assert offered == tried | set(others.split())

    novacron("secret init")
    novacron("image create next")
    Path("script").write_text("#!/bin/sh\nby hand\n")
    tofu.apply(
        IMAGE
        | {
            "vm.db": {**VM, "user_data": "#!/one", "disks": [{"size_mib": 16}], "on_image_change": "rebuild"},
            "vm.wo": {**VM, "name": "wo", "user_data_wo": "#!/one", "encrypt": False},
            "vm.keys": {**VM, "name": "keys", "ssh_keys": [f"{KEY} one"]},
            "vm.gold": {**VM, "name": "gold"},
            "snapshot.one": {"name": "one", "vm": ref("vm.gold")},
            "vm.clone": {**VM, "name": "clone", "from": {"vm": ref("vm.gold"), "snapshot": ref("snapshot.one")}},
            "volume.data": VOLUME,
        }
    )
    before = ids()

    for line in COMMANDS:
        run("novacron", *shlex.split(line))
        actions = tofu.plan()
        # A deleted object is created again. Its data stay where they are.
        assert set(actions.values()) <= {"update", "create"}, f"{line}\n{tofu.text}"
        assert "is rebuilt" not in tofu.text, f"{line}\n{tofu.text}"

    assert "`image` of VM db was changed by others, and stays" in words(tofu.text)
    tofu("apply", "plan")
    assert tofu.plan() == {}, tofu.text
    assert ids() == before
    assert (get("vm get db")["spec"]["image"], get("volume get data")["encrypt"]) == ("next", True)
    tofu.destroy()


@pytest.mark.parametrize("ignored", [["user_data_wo", "cmdline"], "all"])
def test_ignored_secrets_stay(tofu, ignored):
    Path("vmlinuz").write_bytes(b"\x7fELF" + bytes(4096))
    novacron("image create linux --kernel vmlinuz")
    vm = {**SMALL, "name": "db", "image": "linux", "user_data_wo": "#!/one", "cmdline": "a"}
    vm["lifecycle"] = {"ignore_changes": ignored}
    tofu.apply({"vm.db": vm})

    novacron("vm update db --cmdline b")
    assert tofu.plan({"vm.db": vm | {"user_data_wo": "#!/two"}}) == {}, tofu.text

    del vm["lifecycle"]
    tofu.apply({"vm.db": vm}, {"vm.db": "update"})
    spec = get("vm get db")["spec"]
    assert (spec["userData"], spec["cmdline"]) == ("#!/one", "a")

    del vm["cmdline"]
    tofu.apply({"vm.db": vm | {"cmdline_wo": "c"}}, {"vm.db": "update"})
    assert "`cmdline_wo` is absent or ignored, so VM db keeps it" in words(tofu.apply({"vm.db": vm}, {}))
    tofu.apply({"vm.db": vm | {"cmdline_wo": ""}}, {"vm.db": "update"})
    assert "cmdline" not in get("vm get db")["spec"]


def test_edits_change_in_place_what_the_cluster_can(tofu):
    def config(gold="gold", volume=None, **vm):
        return IMAGE | {
            "vm.db": {**VM, "ssh_keys": [f"{KEY} a", f"{KEY} b"], **vm},
            "volume.data": {**VOLUME, "pool": "shared", **(volume or {})},
            "vm.gold": {**VM, "name": gold},
            "snapshot.one": {"name": "one", "vm": ref("vm.gold")},
            "vm.clone": {**VM, "name": "clone", "from": {"vm": ref("vm.gold"), "snapshot": ref("snapshot.one")}},
        }

    novacron("secret init")
    tofu.apply(config(host="host-0001"))
    before = ids()

    tofu.apply(config(), {"vm.db": "update"})
    tofu.apply(config(ssh_keys=[f"{KEY} b", f"{KEY} a"]), {})
    tofu.apply(config(encrypt=True, volume={"encrypt": True}), {"vm.db": "update", "volume.data": "update"})
    tofu.apply(config(), {})
    renamed = "vm.gold", "snapshot.one", "vm.clone", "volume.data"
    tofu.apply(config("silver", {"name": "other"}), dict.fromkeys(renamed, "update"))

    volume = get("volume get other")
    assert (ids(), volume["pool"], volume["encrypt"]) == (before, "shared", True)
    assert get("vm get db")["spec"]["encrypt"]
    assert [row["name"] for row in get("snapshot list silver")] == ["one"]


@pytest.mark.parametrize("key", ["name", "id"])
def test_clone_outlives_its_origin(tofu, key):
    def config(gold):
        clone = {**VM, "name": "clone", "from": {"vm": ref("vm.gold", key), "snapshot": ref("snapshot.one")}}
        snapshot = {"name": "one", "vm": ref("vm.gold", key)}
        return IMAGE | {"vm.gold": {**VM, "name": gold}, "snapshot.one": snapshot, "vm.clone": clone}

    tofu.apply(config("gold"))
    clone = get("vm get clone")["id"]
    tofu.apply(config("silver"))
    novacron("vm delete silver")
    tofu.apply(config("silver"))
    tofu.apply(IMAGE | {"vm.clone": {**VM, "name": "clone"}})
    assert get("vm get clone")["id"] == clone


def test_changes_by_hand_destroy_no_other_vm(tofu):
    novacron("network create lan")
    novacron("image create next")
    group = {"name": "web", "min": 2, "max": 2, "drain_seconds": 0, "wait_for": "healthy", "template": SMALL}
    resources = IMAGE | {
        "vm.db": {**VM, "nics": [{"network": "lan"}], "until": in_days(2)},
        "vm.app": {**VM, "name": "app", "user_data": f"#!/bin/sh\n{ref('vm.db', 'dns_name')}"},
        "vm_group.web": group,
    }
    tofu.apply(IMAGE)
    assert "VM db is deleted at" in tofu.apply(resources)

    novacron("vm update db --until 5d")
    novacron("vm rename db other")
    novacron("vm-group update web --image next")
    text = words(tofu.apply(resources, {"vm.db": "update"}))
    assert "`template` of vm-group web was changed by others" in text
    assert "`until` of VM other was changed by others" in text

    tofu.plan(resources | {"vm_group.web": group | {"min": 1}})
    assert "VM group web shrinks from 2 to 1" in words(tofu.text)


def test_successor_inherits_encryption_or_the_plan_warns(tofu):
    novacron("secret init")
    tofu.apply(IMAGE | {"vm.db": VM})
    novacron("vm move-disks db --encrypt")
    tofu.write(IMAGE | {"vm.db": VM | {"encrypt": False}})
    assert "would be replaced for its `encrypt`" in fails(tofu, "plan")
    tofu.apply(IMAGE | {"vm.db": VM | EDITED}, {"vm.db": "delete-create"})
    assert get("vm get db")["spec"]["encrypt"]

    assert tofu.plan(IMAGE | {"vm.db": VM | REPLACE | {"name": "other"}}) == {"vm.db": "delete-create"}
    assert "The successor of VM db lacks `encrypt = true`" in words(tofu.text)


def test_volume_that_the_file_keeps_is_not_deleted_with_its_vm(tofu):
    tofu.apply(IMAGE | {"vm.db": VM, "volume.data": VOLUME | {"delete_with_vm": True}})
    replaced = IMAGE | {"vm.db": VM | EDITED, "volume.data": VOLUME}
    tofu.write(replaced)
    assert "volume data would be deleted with VM db" in fails(tofu, "apply", "-auto-approve")

    before = ids()["volume"]
    tofu.apply(IMAGE | {"vm.db": VM, "volume.data": VOLUME})
    tofu.apply(replaced)
    assert ids()["volume"] == before


def test_protection_fails_the_plan(tofu):
    resources = IMAGE | {"vm.db": {**VM, "deletion_protection": True}, "volume.data": VOLUME}
    tofu.apply(resources)
    before = ids()

    assert "VM db is protected" in fails(tofu, "destroy", "-auto-approve")
    assert "VM db is protected" in fails(tofu, "plan", "-replace=novacron_vm.db")
    tofu.write({address: value for address, value in resources.items() if address != "volume.data"})
    assert "volume data cannot be deleted" in fails(tofu, "apply", "-auto-approve")
    assert (ids(), get("volume get data")["state"]) == (before, "attached")


@pytest.mark.parametrize(
    ("edit", "message"),
    [
        ({"image": "tniy"}, "tniy"),
        ({"user_data": "#!/two", "placement": {"host_labels": {"disk": "sdd"}}}, "no host of 3"),
        ({"user_data": "#!/two", "firmware": "efi"}, "firmware"),
        ({"user_data": "#!/two", "devices": {"gpu": 1}}, "gpu"),
        ({"user_data": "#!/two", "network_config": LATE, "nics": [{"network": "nope"}]}, "nope"),
    ],
)
def test_replacement_is_checked_before_anything_is_deleted(tofu, edit, message):
    tofu.apply(IMAGE | {"vm.db": VM})
    before = ids()

    tofu.write(IMAGE | {"vm.db": VM | REPLACE | edit})
    Path("late.tf").write_text('resource "terraform_data" "late" { input = "#!/late" }')
    error = fails(tofu, "apply", "-auto-approve")
    assert re.search(f"VM db would be deleted, and its successor (refused|could not run): .*{message}", error), error
    assert ids() == before


def test_replacement_is_announced_and_can_be_undone(tofu):
    def config(image):
        return {
            "image.os": {"name": image},
            "vm.db": VM | REPLACE,
            "vm.re": {**VM, "name": "re", "on_image_change": "rebuild"},
            "volume.data": VOLUME,
            "volume.logs": VOLUME | {"name": "logs"},
        }

    tofu.apply(config("january"))
    old, host = get("vm get db")["id"], get("volume get data")["host"]
    novacron(f"host cordon {host}")
    actions = {"image.os": "delete-create", "vm.db": "delete-create", "vm.re": "update", "volume.data": "update"}
    assert tofu.plan(config("february")) == actions | {"volume.logs": "update"}
    for warning in "VM db is replaced", "volume data is detached from VM db", f"undelete {old}", "VM re is rebuilt":
        assert warning in words(tofu.text)

    # The successor lands on another host than its volume.
    tofu("apply", "-auto-approve", "-target=novacron_vm.db")
    novacron(f"host uncordon {host}")
    assert f"VM db migrates to host {host}" in words(tofu.apply(config("february")))
    assert (get("volume get data")["vm"], get("vm get re")["spec"]["image"]) == ("db", "february")

    novacron("vm undelete db --name old")
    assert get("vm get old")["id"] == old

    tofu.apply({address: value for address, value in config("february").items() if address != "volume.data"})
    novacron("volume undelete data")


def test_restored_vm_is_followed(tofu, tmp_path, monkeypatch):
    novacron("secret init")
    (tmp_path / "store").mkdir()
    store = {"name": "one", "url": str(tmp_path / "store"), "secret_wo": {"password": "p"}}
    tofu.apply(IMAGE | {"vm.db": {**VM, "host": "host-0001"}, "store.one": store})
    novacron("backup create db --store one")
    novacron("vm delete db --now")
    novacron(f"backup restore {get('backup list')[0]['id']} --name db --network")

    assert set(tofu.plan().values()) <= {"update"}, tofu.text
    assert "VM db was restored or migrated" in tofu.text
    monkeypatch.setenv("NOVACRON_ACCEPT_LOSSES", "backups")
    tofu.destroy()
    assert get("vm list") == []


def test_reboots_and_rollouts_are_announced(tofu):
    def config(vcpus, **vm):
        template = {**SMALL, "vcpus": vcpus}
        group = {"name": "web", "min": 1, "max": 1, "drain_seconds": 0, "wait_for": "healthy", "template": template}
        return IMAGE | {"vm.db": {**VM, "vcpus": vcpus, **vm}, "vm_group.web": group}

    tofu.apply(config(2))
    text = words(tofu.apply(config(1)))
    assert "VM db needs a restart" in text
    assert "VM group web replaces its VMs (1)" in text

    assert "VM db is restarted" in tofu.apply(config(1, restart=True), {"vm.db": "update"})
    assert "restartNeeded" not in get("vm get db")
    assert "restarted" not in tofu.apply(config(1, restart=True, description="notes"), {"vm.db": "update"})


def test_planned_values_are_true(tofu):
    def config(networks, other):
        Path("late.tf").write_text(f'resource "terraform_data" "late" {{ input = ["#!/one", {other}] }}')
        late = {**VM, "name": "late", "on_image_change": "rebuild", "user_data": "${terraform_data.late.output[0]}"}
        return IMAGE | {"vm.db": {**VM, "nics": [{"network": name} for name in networks]}, "vm.late": late}

    for name in "lan", "dmz":
        novacron(f"network create {name}")
    for other, networks in enumerate([["lan", "dmz"], ["dmz", "dmz"], ["dmz", "lan", "dmz"], ["dmz", "lan"]]):
        tofu.write(config(networks, other))
        tofu("apply", "-auto-approve")
        (state,) = [
            row for row in json.loads(Path("terraform.tfstate").read_text())["resources"] if row["name"] == "db"
        ]
        planned = [nic["ipv4"] for nic in state["instances"][0]["attributes"]["nic_addresses"]]
        assert planned == [nic["ipv4"] for nic in get("vm get db")["nicAddresses"]]
    assert get("snapshot list late") == []


def test_rights_are_no_wider_than_written(tofu):
    novacron("project create shop")
    provider = {"provider": {"novacron": {"project": "shop"}}}
    resources = {
        "credential.ci": {"name": "ci", "role": "admin"},
        "network.a": {"name": "a"},
        "network.b": {"name": "b", "joined": [{"name": ref("network.a")}]},
    }
    tofu.apply(resources | {"credential.all": {"name": "all", "role": "viewer", "project": "-"}}, **provider)
    owners = {row["name"]: row.get("project") for row in get("credential list")}
    assert (owners["ci"], owners["all"]) == ("shop", None)
    tofu.apply(resources, **provider)

    del resources["network.b"]["joined"]
    tofu.apply(resources, {"network.b": "update"}, **provider)
    assert "joined" not in get("network get b -p shop")

    del resources["credential.ci"]["role"]
    tofu.write(resources, **provider)
    assert "role: use viewer, operator or admin" in fails(tofu, "plan")

    for resource, message in [
        ({"firewall.a": {"name": "a", "from_prefixes": [None]}}, "`from_prefixes[0]` is null"),
        ({"firewall.a": {"name": "a", "ports": [None]}}, "`ports[0]` is null, which would open all ports"),
        ({"firewall.a": {"name": "a", "from": {"labels": {"app": None}}}}, "`from.labels.app` is null"),
        ({"credential.a": {"name": "a", "only": "view", "labels": {"team": None}}}, "`labels.team` is null"),
        ({"vm.a": {**VM, "image": "os", "placement": {"countries": [None]}}}, "`placement.countries[0]` is null"),
    ]:
        tofu.write(resource)
        assert message in fails(tofu, "validate")


def test_expired_credential_is_renewed(tofu):
    tofu.write({"credential.ci": {"name": "ci", "role": "viewer", "project": "-", "ttl_seconds": 1}})
    tofu("apply", "-auto-approve")

    deadline = time.monotonic() + 300
    while tofu.plan() != {"credential.ci": "delete-create"}:
        assert time.monotonic() < deadline, tofu.text
    assert "credential ci has expired" in tofu.text
    tofu("apply", "plan")


def test_state_knows_its_cluster_and_its_version(tofu, tmp_path):
    firewall = {"firewall.ssh": {"name": "ssh", "ports": ["22"]}}
    tofu.apply(firewall)

    with dev_cluster(tmp_path / "other") as access:
        novacron(f"firewall create ssh --port 22 --access {access}")
        tofu.write(firewall, provider={"novacron": {"access": str(access)}})
        first, second = (
            get(f"cluster status --access {path}")["id"] for path in (tmp_path / "cluster/access.json", access)
        )
        for refresh in "true", "false":
            error = fails(tofu, "destroy", "-auto-approve", f"-refresh={refresh}")
            assert first in error
            assert second in error
        assert get(f"firewall list --access {access}") != []

        tofu.apply(firewall, {}, provider={"novacron": {"access": str(access), "former_clusters": [first]}})
        tofu.apply(firewall, {}, provider={"novacron": {"access": str(access)}})

        state = json.loads(Path("terraform.tfstate").read_text())
        instance = state["resources"][0]["instances"][0]
        private = json.loads(b64decode(instance["private"]))
        assert (instance["schema_version"], private["version"]) == (2, 2)
        instance["private"] = b64encode(json.dumps(private | {"version": 3}).encode()).decode()
        Path("terraform.tfstate").write_text(json.dumps(state))
        assert "the state has version 3" in fails(tofu, "plan")


def test_generated_configuration_of_a_store_is_valid(tofu, tmp_path):
    novacron("secret init")
    (tmp_path / "store").mkdir()
    tofu.apply({"store.one": {"name": "one", "url": str(tmp_path / "store"), "secret_wo": {"password": "p"}}})
    tofu.forget("store.one")

    tofu.plan({}, "-generate-config-out=one.tf", **{"import": [{"to": "novacron_store.one", "id": "one"}]})
    tofu("apply", "-auto-approve")
    assert tofu.plan() == {}, tofu.text


@pytest.mark.parametrize(
    ("resource", "message"),
    [
        ({"vm.a": {**VM, "os": "windows"}}, "VM db gets a BIOS and no TPM"),
        ({"vm.a": {**VM, "os": "windows", "wait_for": "agent"}}, "which Windows lacks"),
        ({"vm_group.a": {"name": "a", "max": 1, "template": SMALL}}, "vm-group a may have no VM"),
        ({"vm.a": {**VM, "image": "tniy"}}, "The cluster would refuse VM db now"),
        ({"firewall.a": {"name": "a", "to": {"app": "db"}}}, "opens all ports of VMs with app=db to every source"),
        ({"firewall.a": {"name": "a", "from": {"app": "web"}, "ports": ["22"]}}, "`from` has no key `app`"),
        ({"image.a": {"name": "a", "disk": "none.qcow2"}}, "The file of image a is missing"),
    ],
)
def test_plan_names_what_would_surprise(tofu, resource, message):
    tofu.write(IMAGE | resource)
    assert message in words(tofu("plan", code=None))
