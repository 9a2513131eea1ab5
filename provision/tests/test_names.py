"""A new name, index or provider block destroys no data, in whichever order Terraform plans."""

import json

from conftest import get, novacron
from examples import ref
from test_data import IMAGE, VM, VOLUME, fails, ids, words
from test_side_effects import apply_in_place, snapshots

BLOCKS = {"provider": {"novacron": [{}, {"alias": "other"}]}}
OTHER = {"provider": "novacron.other"}
SNAPSHOT = {"name": "one", "vm": ref("vm.db", "id")}


def test_provider_blocks_share_their_plan(tofu):
    guarded = {
        "volume.a": {"name": "a", "size_mib": 16},
        "snapshot.a": SNAPSHOT,
        "firewall.a": {"name": "a", "ports": ["22"]},
        "backup_policy.a": {"name": "a", "labels": {"app": "none"}, "keep": {"last": 2}},
        "image.a": {"name": "a", "from_vm": ref("vm.db"), "depends_on": ["novacron_snapshot.a"]},
    }
    tofu.apply(IMAGE | {"vm.db": VM} | guarded, **BLOCKS)

    for provider in {}, OTHER:
        moved = {address.replace(".a", ".b"): fields | provider for address, fields in guarded.items()}
        del moved["image.b"]["depends_on"]
        tofu.write(IMAGE | {"vm.db": VM} | moved, **BLOCKS)
        assert fails(tofu, "plan").count("add a `moved` block") >= len(guarded)


def test_snapshot_of_another_provider_block_goes_only_alone(tofu):
    resources = IMAGE | {"vm.db": VM, "snapshot.one": SNAPSHOT | OTHER}
    tofu.apply(resources | {"snapshot.two": SNAPSHOT | OTHER | {"name": "two"}}, **BLOCKS)
    tofu.apply(resources, **BLOCKS)
    assert set(snapshots("db")) == {"one"}

    tofu.destroy()
    novacron("vm undelete db")
    assert set(snapshots("db")) == {"one"}


def test_resource_takes_no_name_that_another_gives_up(tofu):
    def config(*names):
        counted = {"count": len(names), "name": f"${{{json.dumps(names)}[count.index]}}"}
        return IMAGE | {"vm.db": VM | counted, "volume.data": {"size_mib": 16} | counted}

    tofu.apply(config("billing", "crm"))
    for names in ("crm", "wiki"), ("auth", "billing", "crm"), ("crm", "billing"):
        tofu.write(config(*names))
        assert fails(tofu, "plan").count("`for_each` keeps the addresses") >= 2
    apply_in_place(tofu, config("billing", "wiki"))


def test_undo_names_the_deleted_object(tofu):
    resources = IMAGE | {"vm.db": VM, "volume.db": VOLUME | {"name": "db"}}
    tofu.apply(resources)
    first = ids()
    text = words(tofu.apply(IMAGE))
    tofu.apply(resources)
    novacron("vm detach db db")

    for noun, (second,) in ids().items():
        novacron(f"{noun} delete db")
        tofu.plan()
        assert f"novacron {noun} undelete {second}" in words(tofu.text)

        (original,) = first[noun]
        assert f"`novacron {noun} undelete {original}`" in text
        assert "2 deleted objects have the name db" in novacron(f"{noun} undelete db --name last")
        assert "deleted objects" not in novacron(f"{noun} undelete {original}")


def test_deleted_store_is_a_loss(tmp_path):
    (tmp_path / "store").mkdir()
    store = {"url": str(tmp_path / "store"), "secret": {"password": "p"}}
    novacron("secret init")
    novacron("apply -f -", input=json.dumps({"kind": "store", "name": "nas", "spec": store}))
    for line in "image create os", "vm create db --image os --memory 64", "backup create db --store nas":
        novacron(line)
    assert "the backups in store nas" in novacron("store delete nas --yes")


def test_fewer_backups_are_a_loss():
    def policy(name, **spec):
        return json.dumps({"kind": "backup-policy", "name": name, "spec": spec})

    novacron("image create os")
    novacron("vm create db --image os --memory 64")
    novacron("backup-policy set year --snapshots --every 1h --keep-last 5")
    for manifest, loss in [
        (policy("year", paused=True), "gets no snapshots while backup policy year is paused"),
        (policy("a", every="1h", keep={"last": 5}, paused=True), "while backup policy a is paused"),
        (policy("a", every="1h", keep={"last": 1}), "changes from backup policy year to a"),
        (policy("a", every="30d", keep={"last": 5}), "a longer interval"),
    ]:
        assert loss in novacron("apply --no-losses -f -", input=manifest, code=1)
    novacron("apply --no-losses -f -", input=policy("a", every="1h", keep={"last": 9}))


def test_manifest_copies_its_own_new_vm():
    vm = {"kind": "vm", "name": "db", "spec": {"image": "os", "memory": "64M"}}
    image = {"kind": "image", "name": "gold", "project": "default", "spec": {"from_vm": "db"}}
    novacron("image create os")
    novacron("apply -f -", input=json.dumps([vm, image]))
    assert get("image get gold -p default")["name"] == "gold"
