"""A run does no more than its plan or its question has shown: no other object, no other project, no further loss."""

import json
import os
import pty
import select
import subprocess
from pathlib import Path

from conftest import get, novacron
from examples import ref
from test_data import EDITED, IMAGE, REPLACE, VM, VOLUME, fails, ids, words
from test_side_effects import apply_in_place, snapshots

CREATE = "vm create --image os --memory 64"
CREATE_FIRST = {"lifecycle": {"create_before_destroy": True}}


def confirm_after(line, *others):
    """Runs a command on a terminal, and answers yes after the other commands. Returns its exit code."""
    ours, theirs = pty.openpty()
    with subprocess.Popen(["novacron", *line.split()], stdin=theirs, stdout=theirs, stderr=theirs) as process:
        os.close(theirs)
        try:
            screen = b""
            while b"[y/N]" not in screen:
                assert select.select([ours], [], [], 300)[0], screen
                screen += os.read(ours, 4096)

            for other in others:
                novacron(other)
            os.write(ours, b"y\n")
            return process.wait(300)
        finally:
            process.kill()
            os.close(ours)


def test_answer_holds_only_for_what_was_shown():
    def swap(noun):
        return [f"{noun} rename {names}" for names in ("a old", "b a", "old b")]

    for line in "image create os", "image create spare", "volume create data --size 16M --delete-with-vm":
        novacron(line)
    for name in "a", "b":
        for line in f"{CREATE} {name}", f"snapshot create {name} one", f"volume create {name} --size 16M":
            novacron(line)
    Path("one.json").write_text(json.dumps({"kind": "snapshot", "name": "one", "spec": {"vm": "a"}}))
    before = ids()

    for line, others in [
        ("vm delete a --now", swap("vm")),
        ("snapshot delete a one", swap("vm")),
        ("snapshot delete a one", ["snapshot delete a one", "snapshot create a one"]),
        ("delete -f one.json", swap("vm")),
        ("volume delete a --now", swap("volume")),
        ("image delete spare", ["image delete spare", "image create spare"]),
        ("vm delete a --now", ["vm attach a data"]),
    ]:
        assert confirm_after(line, *others) != 0, line
    assert ids() == before
    assert set(snapshots("a")) == set(snapshots("b")) == {"one"}

    # A rebuild sends the id that it has looked up.
    assert confirm_after("vm rebuild a", *swap("vm")) == 0
    assert set(snapshots("a")) == {"one"} != set(snapshots("b"))

    assert confirm_after("vm delete a b", "vm update a --label x=y", "vm stop b") == 0
    assert confirm_after("vm purge a", f"{CREATE} a", "vm delete a") != 0


def test_successor_gets_no_other_project_unasked(tofu, monkeypatch):
    def config(credential, vm):
        limited = {"name": "ci", "only": "view", "labels": {"team": "a"}}
        return IMAGE | {"credential.ci": limited | credential, "vm.db": VM | vm}

    novacron("project create shop")
    shop = {"project": "shop"}
    tofu.apply(config(shop, shop))
    assert tofu.plan(config({}, {})) == {}
    assert "credential ci stays in its project" in tofu.text

    tofu.write(config({"ttl_seconds": 7200}, EDITED))
    text = fails(tofu, "plan")
    assert "would belong to the whole cluster" in text
    assert "would belong to project default" in text

    for labels, error in [({}, "`labels` is empty"), (None, "lacks the limit `labels.team")]:
        tofu.write(config(shop | {"labels": labels}, shop))
        assert error in fails(tofu, "plan")

    novacron("credential revoke ci -p shop")
    tofu.write(config({}, {}))
    assert "would belong to the whole cluster" in fails(tofu, "plan")
    assert "was revoked, and is granted again" in tofu.apply(config(shop, shop))
    tofu.write(config({"project": "-"}, shop))
    assert "`accept_losses`" in fails(tofu, "plan")
    monkeypatch.setenv("NOVACRON_ACCEPT_LOSSES", "scope")
    assert "has wider rights" in tofu.apply(config({"project": "-"}, shop))

    tofu.write({"image.other": {"name": "os"}})
    assert "there is no image shop/os" in fails(tofu, "import", "novacron_image.other", "shop/os")


def test_vm_takes_no_volume_along_that_the_plan_keeps(tofu):
    def config(vm, **others):
        volume = VOLUME | {"pool": "shared", "delete_with_vm": True, "vm": ref(vm, "id")}
        vms = {f"vm.{name}": VM | {"name": name} | fields for name, fields in others.items()}
        return IMAGE | vms | {"volume.data": volume}

    tofu.apply(config("vm.db", db={}, tmp={}))
    tofu.write(config("vm.tmp", tmp={}))
    assert "volume data would be deleted with VM db" in fails(tofu, "plan")

    for resources in config("vm.db", db={}), config("vm.db", db={}, tmp=EDITED):
        tofu.plan(resources)
        novacron("vm update tmp --add-disk 16M")
        before = ids()
        assert "the plan did not show the loss of volume" in fails(tofu, "apply", "plan")
        assert ids() == before

    novacron("vm detach db data")
    novacron("vm attach tmp data")
    assert "volume data would be deleted with VM tmp" in fails(tofu, "plan")


def test_image_of_a_vm_can_be_undeleted(tofu):
    base = IMAGE | {"vm.db": VM}
    gold = {"name": "gold", "from_vm": "db", "depends_on": ["novacron_vm.db"]}
    tofu.apply(base | {"image.gold": gold})

    tofu.write(IMAGE | {"image.gold": gold | {"os": "windows", "depends_on": []}})
    assert "give the image a new name" in fails(tofu, "plan")
    assert "there is no VM db for its successor" in fails(tofu, "plan", "-replace=novacron_image.gold")

    image = get("image get gold -p default")["id"]
    assert f"`novacron image undelete {image}`" in words(tofu.apply(base))
    novacron("project create other")
    novacron(f"image undelete {image} -p other")
    novacron("vm create copy --image gold --memory 64")


def test_edit_replaces_a_vm_without_a_refresh(tofu):
    def config(data):
        app = VM | {"name": "app", "user_data": f"#!/{ref('vm.db', 'id')}", "on_image_change": "ignore"}
        return IMAGE | {"vm.db": VM | REPLACE | {"user_data": data}, "vm.app": app}

    tofu.apply(config("#!/one"))
    app = get("vm get app")["id"]
    tofu.write(config("#!/two"))
    tofu("apply", "-auto-approve", "-refresh=false")
    assert get("vm get db")["spec"]["userData"] == "#!/two"
    assert get("vm get app")["id"] == app


def test_copies_of_a_disk_stay_under_create_before_destroy(tofu):
    def config(name):
        snapshot = {"name": name, "vm": ref("vm.db", "id")}
        image = {"name": name, "from_vm": ref("vm.db"), "depends_on": ["novacron_snapshot.one"]}
        # The snapshot inherits the setting from the image.
        return IMAGE | {"vm.db": VM, "snapshot.one": snapshot, "image.gold": image | CREATE_FIRST}

    tofu.apply(config("jan"))
    tofu.plan(config("feb"))
    assert "deleted for good" not in tofu("apply", "plan")
    assert set(snapshots("db")) == {"jan", "feb"}
    assert {row["name"] for row in get("image list") if not row.get("retired")} == {"os", "jan", "feb"}

    tofu.apply(IMAGE | {"vm.db": VM})
    assert set(snapshots("db")) == {"jan"}


def test_vm_takes_only_the_shown_volumes_under_create_before_destroy(tofu):
    def config(name, data):
        return IMAGE | {"vm.db": VM | REPLACE | CREATE_FIRST | {"name": name, "user_data": data}}

    tofu.apply(config("a", "#!/one"))
    novacron("vm update a --add-disk 16M")
    tofu.apply(config("b", "#!/two"))

    tofu.plan(config("c", "#!/three"))
    novacron("vm update b --add-disk 16M")
    volumes = ids()["volume"]
    assert "the plan did not show the loss of volume" in fails(tofu, "apply", "plan")
    assert ids()["volume"] == volumes

    tofu.apply(config("c", "#!/three"))
    assert [row["name"] for row in get("vm list")] == ["c"]


def test_saved_plan_changes_only_its_fields(tofu):
    policy = {"name": "hourly", "labels": {"app": "none"}, "keep": {"last": 2}}
    tofu.apply({"backup_policy.hourly": policy})

    for edit, last, keep in [
        ({"every_seconds": 7200}, 5, {"last": 5}),
        ({"every_seconds": 7200, "keep": {"last": 2, "days": 1}}, 9, {"last": 9, "days": 1}),
    ]:
        tofu.plan({"backup_policy.hourly": policy | edit})
        stronger = {"kind": "backup-policy", "name": "hourly", "spec": {"keep": {"last": last}, "paused": True}}
        novacron("apply -f -", input=json.dumps([stronger]))
        tofu("apply", "plan")

        (row,) = get("backup-policy list")
        assert (row["keep"], row.get("paused"), row["everySeconds"]) == (keep, True, 7200)


def test_volume_that_may_move_between_replaced_vms_fails_the_plan(tofu):
    def config(owner, data):
        volume = VOLUME | {"pool": "shared", "delete_with_vm": True, "vm": ref(owner, "id")}
        vms = {f"vm.{name}": VM | REPLACE | {"name": name, "user_data": data} for name in ("a", "b")}
        return IMAGE | vms | {"volume.data": volume | {"depends_on": ["novacron_vm.a", "novacron_vm.b"]}}

    tofu.apply(config("vm.a", "#!/one"))
    tofu.write(config("vm.b", "#!/two"))
    assert "volume data would be deleted with VM a" in fails(tofu, "plan")

    apply_in_place(tofu, config("vm.b", "#!/one"))
    tofu("taint", "novacron_volume.data")
    tofu.apply(config("vm.b", "#!/two"))


def test_plan_warns_before_it_opens_a_firewall(tofu):
    firewall = {"name": "f", "from_prefixes": ["192.0.2.0/24", "198.51.100.0/24"], "ports": ["22", "5432"]}
    tofu.apply({"firewall.f": firewall})
    tofu.plan({"firewall.f": firewall | {"from_prefixes": ["192.0.2.0/24"], "ports": ["22"]}})
    assert "may accept more" not in tofu.text

    novacron("firewall update f --from 192.0.2.0/24 --port 22")
    tofu.plan({"firewall.f": firewall})
    for name in "from_prefixes", "ports":
        assert f"firewall f may accept more connections with the file's `{name}`" in words(tofu.text)
