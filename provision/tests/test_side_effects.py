"""Only the user's order destroys data. A changed value, other objects and a resource's new address do not."""

import json
from base64 import b64decode, b64encode
from hashlib import sha256
from pathlib import Path

from conftest import get, novacron, run
from examples import KEY, SMALL, ref
from test_data import EDITED, IMAGE, REPLACE, VM, fails, ids, words


def snapshots(vm):
    return {row["name"]: row["createdAt"] for row in get(f"snapshot list {vm}")}


def edit_private(edit):
    state = json.loads(Path("terraform.tfstate").read_text())
    for resource in state["resources"]:
        (instance,) = resource["instances"]
        private = edit(json.loads(b64decode(instance["private"])))
        instance["private"] = b64encode(json.dumps(private).encode()).decode()
    Path("terraform.tfstate").write_text(json.dumps(state))


def apply_in_place(tofu, resources, **blocks):
    """Applies resources, and checks that no VM or volume is replaced. Returns the plan's text."""
    before = ids()
    text = tofu.apply(resources, **blocks)
    assert ids() == before, text
    return words(text)


def test_changed_value_replaces_nothing_unless_it_is_told_to(tofu):
    def config(vm=None, volume=None):
        return IMAGE | {"vm.db": VM | (vm or {}), "vm.app": VM | {"name": "app"}, "volume.data": data | (volume or {})}

    data = {"name": "data", "size_mib": 16, "encrypt": True}
    for line in "secret init", "project create shop":
        novacron(line)
    tofu.apply(config({"ssh_keys": [f"{KEY} one"]}))
    before = ids()

    colleague = config({"ssh_keys": [f"{KEY} one", f"{KEY} two"]})
    kept = {"ssh_keys": [f"{KEY} one"]}
    for resources, cause in [
        (colleague, "VM db would be replaced for its `ssh_keys`"),
        (config(kept | REPLACE | {"project": "shop"}), "VM db would be replaced for its `project`"),
        (config(kept, {"encrypt": False}), "volume data would be replaced for its `encrypt`"),
    ]:
        tofu.write(resources)
        assert cause in fails(tofu, "apply", "-auto-approve")
        assert ids() == before

    # The replacement of another VM is no permission.
    tofu.write(colleague)
    assert "VM db would be replaced" in fails(tofu, "apply", "-auto-approve", "-replace=novacron_vm.app")
    assert get("vm get db")["id"] in before["vm"]

    tofu("apply", "-auto-approve", "-replace=novacron_vm.db")
    assert f"{KEY} two" in get("vm get db")["spec"]["userData"]
    assert tofu.plan() == {}, tofu.text


def test_loss_stops_the_apply_unless_it_is_accepted(tofu):
    def config(app):
        vm = VM | {"nics": [{"network": ref("network.lan")}], "labels": {"app": app}}
        firewall = {"name": "pg", "to": {"app": "db"}, "ports": ["5432"]}
        return IMAGE | {"network.lan": {"name": "lan"}, "firewall.pg": firewall, "vm.db": vm}

    tofu.apply(config("db"))
    tofu.write(config("postgres"))
    assert "VM db loses its last firewall" in fails(tofu, "apply", "-auto-approve")
    assert get("vm get db")["spec"]["labels"]["app"] == "db"

    tofu.apply(config("postgres"), provider={"novacron": {"accept_losses": ["firewall"]}})
    tofu.apply(config("db"))
    tofu.destroy()


def test_unknown_values_destroy_nothing(tofu):
    def set_late(**values):
        values = {"project": "default", "image": "os", "data": "#!/one", "name": "one", "encrypt": True} | values
        Path("late.tf.json").write_text(json.dumps({"resource": {"terraform_data": {"late": {"input": values}}}}))

    def late(name):
        return f"${{terraform_data.late.output.{name}}}"

    for line in "secret init", "image create os", "image create next", "project create shop":
        novacron(line)
    resources = {
        "vm.db": VM | {"image": late("image"), "user_data_wo": late("data")},
        "volume.data": {"name": "data", "size_mib": 16, "project": late("project"), "encrypt": late("encrypt")},
        "snapshot.one": {"name": late("name"), "vm": ref("vm.db")},
    }
    set_late()
    tofu.apply(resources)
    taken = snapshots("db")

    before = ids()

    for values in {"other": 1}, {}:
        set_late(**values)
        apply_in_place(tofu, resources)
        assert (ids(), snapshots("db")) == (before, taken)

    set_late(project="shop", image="next", data="#!/two", encrypt=False)
    assert fails(tofu, "apply", "-auto-approve").count("Error: ") == 2
    assert (ids(), snapshots("db")) == (before, taken)


def test_same_content_and_options_of_the_creation_change_nothing(tofu, tmp_path):
    def config(flag, **data):
        store = {"name": "one", "url": str(tmp_path / "store"), "secret_wo": {"password": "p"}, "existing": flag}
        snapshot = {"name": "one", "vm": ref("vm.db"), "must_freeze": flag}
        return IMAGE | {"vm.db": VM | data, "snapshot.one": snapshot, "store.one": store}

    novacron("secret init")
    (tmp_path / "store").mkdir()
    tofu.apply(config(None, user_data="#!/one"))
    for data in {"user_data_bytes": b64encode(b"#!/one").decode()}, {"user_data_wo": "#!/one"}:
        tofu.apply(config(True, **data), {"vm.db": "update"})
        assert "Warning" not in tofu.text


def test_snapshots_and_clones_outlive_edits(tofu):
    def config(name, image="os"):
        clone = VM | {"name": "clone", "from": {"vm": ref("vm.db"), "snapshot": ref("snapshot.a")}}
        clone |= {"on_image_change": "ignore", "lifecycle": {"ignore_changes": ["from"]}}
        return {
            "image.os": {"name": image},
            "vm.db": VM | {"on_image_change": "ignore"},
            "snapshot.a": {"name": name, "vm": ref("vm.db")},
            "vm.clone": clone,
        }

    tofu.apply(config("one") | {"snapshot.b": {"name": "spare", "vm": ref("vm.db")}})
    taken = snapshots("db")
    tofu("apply", "-auto-approve", "-replace=novacron_snapshot.b")
    assert snapshots("db")["spare"] != taken["spare"]
    assert "snapshot db/spare is deleted for good" in apply_in_place(tofu, config("one"))
    assert set(snapshots("db")) == {"one"}

    apply_in_place(tofu, config("two", "next"))
    tofu.destroy()
    novacron("vm undelete db")
    assert set(snapshots("db")) == {"one", "two"}


def test_new_address_or_project_name_fails_the_plan(tofu):
    def counted(*names):
        return {"vm.db": vm | {"count": len(names), "name": f"${{{json.dumps(names)}[count.index]}}"}}

    vm = VM | {"project": ref("project.shop")}
    volume = {"name": "data", "size_mib": 16}
    base = IMAGE | {"project.shop": {"name": "shop"}} | counted("a", "b")
    tofu.apply(base | {"volume.data": volume})

    each = {"vm.db": vm | {"for_each": {"a": 1, "b": 1}, "name": "${each.key}"}}
    for edit, message in [
        ({"volume.other": volume}, "volume data would be destroyed"),
        (each, "VM a would be destroyed"),
        (counted("b"), "VM b would be destroyed"),
        ({"project.shop": {"name": "store"}}, "add the new project as another resource"),
    ]:
        tofu.write(base | edit)
        assert message in fails(tofu, "plan")

    moved = [{"from": "novacron_volume.data", "to": "novacron_volume.other"}]
    tofu.apply(base | {"volume.other": volume}, {}, moved=moved)


def test_image_is_kept_unless_its_successor_can_exist(tofu):
    def config(name, disk):
        return {"image.os": {"name": name, "disk": disk}, "vm.db": VM | REPLACE}

    for size in "1M", "2M":
        run("qemu-img", "create", "-f", "qcow2", f"{size}.qcow2", size)
    tofu.apply(config("os", "1M.qcow2"))

    tofu.write(config("next", "none.qcow2"))
    assert "the file of its successor is missing" in fails(tofu, "plan")
    other = {"image.next": {"name": "next", "disk": "none.qcow2"}, "vm.db": VM | REPLACE | {"image": ref("image.next")}}
    tofu.write(config("os", "1M.qcow2") | other)
    assert "VM db would be deleted" in fails(tofu, "plan")

    tofu.write(config("os", "2M.qcow2"))
    assert "give the image a new name" in fails(tofu, "plan")

    tofu.write(config("os", "1M.qcow2") | {"vm.db": VM | {"lifecycle": {"create_before_destroy": True}}})
    before = ids()
    assert "give the new one another name" in fails(tofu, "apply", "-auto-approve", "-replace=novacron_vm.db")
    assert ids() == before


def test_unchanged_file_leaves_the_safeguards_of_others(tofu):
    policy = {"name": "hourly", "labels": {"app": "none"}, "keep": {"last": 2}}
    tofu.apply(IMAGE | {"vm.db": VM, "backup_policy.hourly": policy})
    novacron("vm update db --deletion-protection true")
    stronger = {"kind": "backup-policy", "name": "hourly", "spec": {"keep": {"last": 5}, "paused": True}}
    novacron("apply -f -", input=json.dumps([stronger]))
    assert tofu.plan() == {}, tofu.text

    edited = IMAGE | {"vm.db": VM | {"description": "a"}, "backup_policy.hourly": policy | {"every_seconds": 7200}}
    assert "`deletion_protection` of VM db was changed by others" in words(tofu.apply(edited))
    assert get("vm get db")["spec"]["deletionProtection"]
    assert [(row["keep"], row["paused"]) for row in get("backup-policy list")] == [({"last": 5}, True)]

    for days in 1, 2:
        tofu.apply(edited | {"backup_policy.hourly": policy | {"keep": {"last": 2, "days": days}}})
        assert get("backup-policy list")[0]["keep"] == {"last": 5, "days": days}


def test_new_names_and_namesakes_lose_no_copy_of_a_disk(tofu):
    def config(vm, image):
        return IMAGE | {"vm.db": VM | {"name": vm}, "image.gold": {"name": image, "from_vm": ref("vm.db")}}

    each = {"for_each": "${toset([novacron_vm.db.name])}", "depends_on": ["novacron_image.gold"]}
    snapshot = {"snapshot.one": each | {"vm": "${each.key}", "name": "one"}}
    tofu.apply(config("db", "gold") | snapshot)
    tofu.write(config("main", "gold") | snapshot)
    assert "add a `moved` block" in fails(tofu, "plan")

    novacron("snapshot delete db one")
    novacron("snapshot create db one")
    assert "taken again by others" in tofu.apply(config("db", "golden"))
    assert set(snapshots("db")) == {"one"}
    assert {row["name"] for row in get("image list")} == {"os", "gold", "golden"}


def test_schedule_of_others_stays(tofu):
    tofu.apply(IMAGE | {"vm_group.web": {"name": "web", "min": 0, "max": 1, "template": SMALL}})

    run("novacron", "vm-group", "update", "web", "--schedule", "mon-sun 0-24=1")
    assert tofu.plan() == {}, tofu.text


def test_plan_names_what_goes_with_a_replaced_vm(tofu):
    volume = {"name": "data", "size_mib": 16, "vm": ref("vm.db", "id"), "delete_with_vm": True}
    resources = IMAGE | {"vm.db": VM, "volume.data": volume, "snapshot.one": {"name": "one", "vm": ref("vm.db")}}
    tofu.apply(resources)

    actions = tofu.plan(resources | {"vm.db": VM | EDITED})
    assert actions == {"vm.db": "delete-create", "volume.data": "delete-create"}
    assert "snapshot db/one is deleted with its VM" in tofu.text
    tofu("apply", "plan")
    novacron("volume undelete data --name old")


def test_import_with_other_values_replaces_nothing(tofu):
    novacron("image create old")
    novacron("vm create db --image old --memory 64")
    resources = IMAGE | {"vm.db": SMALL | {"name": "db", "user_data": "#!/one", "hardware_version": 2}}

    imported = {"import": [{"to": "novacron_vm.db", "id": "db"}]}
    tofu.write(resources, **imported)
    assert "Set `on_image_change`" in fails(tofu, "plan")

    resources["vm.db"]["on_image_change"] = "ignore"
    text = apply_in_place(tofu, resources, **imported)
    assert "VM db lacks the label managed-by=terraform" in text
    assert get("vm get db")["spec"]["labels"] == {"managed-by": "terraform"}


def test_text_that_another_release_made_of_ssh_keys_replaces_nothing(tofu):
    tofu.apply(IMAGE | {"vm.db": VM | {"ssh_keys": [f"{KEY} one"]}})
    edit_private(lambda private: private | {"secrets": {"user_data": "the digest of another text"}})
    assert tofu.plan() == {}, tofu.text


def test_value_that_a_release_has_withheld_finds_its_object(tofu):
    novacron("project create shop")
    resources = {"volume.data": {"name": "data", "size_mib": 16, "project": "default"}}
    tofu.apply(resources)

    state = Path("terraform.tfstate")
    state.write_text(state.read_text().replace('"default"', '"shop"'))
    edit_private(lambda private: private | {"version": 1, "withheld": {"project": "default"}})
    assert tofu.plan() == {}, tofu.text


def test_digests_keep_the_form_that_released_states_have(tofu):
    def check_digest(private):
        if "user_data" in private["secrets"]:
            digest = sha256((private["salt"] + '"#!/one"').encode()).hexdigest()[:32]
            assert private["secrets"]["user_data"] == digest
            checked.append(digest)
        return private

    checked = []
    tofu.apply(IMAGE | {"vm.db": VM | {"user_data_wo": "#!/one"}})
    edit_private(check_digest)
    assert len(checked) == 1
