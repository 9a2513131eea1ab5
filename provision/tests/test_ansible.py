"""The inventory and the module. test_lab.py has the connections, which need real guests."""

import json
import re
from pathlib import Path

from conftest import get, novacron, run

OBJECTS = [
    {"kind": "project", "name": "red"},
    {"kind": "image", "name": "os"},
    {"kind": "territory", "name": "dach", "spec": {"countries": ["de", "at"]}},
    {"kind": "backup-policy", "name": "hourly", "spec": {"every": "1h", "hours": "22-6", "labels": {"app": "none"}}},
    {"kind": "vm", "name": "web", "project": "red", "spec": {"image": "os", "labels": {"app": "web"}}},
    {"kind": "vm-group", "name": "idle", "spec": {"min": 0, "max": 1, "template": {"image": "os"}}},
    {"kind": "volume", "name": "data", "project": "red", "spec": {"size": "16M", "vm": "web"}},
]


def play(*options, code=0, **arguments):
    """Runs the module. Returns the number of changed tasks, and the output."""
    tasks = [{"novacron.cluster.apply": arguments}]
    Path("play.json").write_text(json.dumps([{"hosts": "localhost", "gather_facts": False, "tasks": tasks}]))
    text = run("ansible-playbook", "play.json", *options, code=code)
    return int(re.search(r"changed=(\d+)", text)[1]), text


def test_module_changes_once_and_never_in_check_mode():
    assert play("--check", objects=OBJECTS)[0] == 1
    assert get("image list") == []
    assert [play(objects=OBJECTS)[0] for _ in range(2)] == [1, 0]

    larger = [{"kind": "vm", "name": "web", "spec": {"memory": 512}}]
    larger += [
        {"kind": "vm-group", "name": "idle", "project": "default", "spec": {"template": {"userData": "#!hunter2"}}}
    ]
    changed, text = play("--check", "--diff", objects=larger, power="stopped", project="red")
    assert changed == 1 and '+    "memory_mib": "512"' in text and '+    "power": "stopped"' in text, text
    assert "(another secret)" in text and "hunter2" not in text
    assert "vm-group idle: `power: stopped` does not apply" in text
    assert get("vm get web -p red")["phase"] == "running"
    assert [play(objects=OBJECTS, power="stopped")[0] for _ in range(2)] == [1, 0]
    assert get("vm get web -p red")["phase"] == "stopped"

    credential = [{"kind": "credential", "name": "ci", "project": "-", "spec": {"role": "viewer"}}]
    assert '"bearer": "nct.' in play("-v", objects=credential)[1]
    firewall = {"kind": "firewall", "name": "open", "spec": {"from": {"app": "web"}, "ports": []}}
    assert "`ports` is empty" in play(objects=[firewall], code=2)[1]
    assert "no image none" in play(objects=[{"kind": "vm", "name": "db", "spec": {"image": "none"}}], code=2)[1]

    assert play("--check", objects=OBJECTS, state="absent")[0] == 1
    assert get("volume get data -p red")["vm"] == "web"
    assert [play(objects=OBJECTS, state="absent")[0] for _ in range(2)] == [1, 0]
    assert [project["name"] for project in get("project list")] == ["default"]


def test_module_warns_of_effects_and_hides_secrets():
    def vm(**spec):
        return {"kind": "vm", "name": "win", "spec": spec}

    def warnings(*options, **arguments):
        changed, text = play(*options, **arguments)
        return changed, "\n".join(line for line in text.splitlines() if line.startswith("[WARNING]"))

    image = {"kind": "image", "name": "setup"}
    volume = {"kind": "volume", "name": "logs", "spec": {"size": "16M", "vm": "win"}}
    windows = vm(image="setup", os="windows", unattend="<unattend>hunter1</unattend>", deletionProtection=True)
    play(objects=[image, windows, volume])

    text = play("--check", "--diff", objects=[vm(unattend="<unattend>hunter2</unattend>")])[1]
    assert '"unattend": "(another secret)"' in text and "hunter" not in text, text
    assert "VM win" in warnings("--check", objects=[vm(vcpus=2)])[1]
    credential = {"kind": "credential", "name": "wide", "spec": {"role": "admin"}}
    assert "`-` for the whole cluster" in play("--check", objects=[credential], code=2)[1]
    assert "--project is empty" in play("--check", objects=[credential], project="", code=2)[1]
    changed, text = warnings(objects=[{**image, "spec": {"disk": "new.qcow2"}}])
    assert changed == 0 and "not compared: `disk`" in text, text
    firewall = {"kind": "firewall", "name": "open", "spec": {"from": {"app": "web"}, "ports": [None]}}
    assert "`ports` is empty" in play(objects=[firewall], code=2)[1]

    for options in ["--check"], []:
        assert "nothing was deleted" in play(*options, objects=[vm(), volume], state="absent", code=2)[1]
    assert get("volume get logs")["vm"] == "win"
    novacron("vm update win --deletion-protection false")
    assert "volume logs" in warnings("--check", objects=[vm()], state="absent")[1]
    play(objects=[image, vm(), volume], state="absent")


def test_loss_fails_the_task_unless_it_is_accepted():
    for line in "image create os", "vm create db --image os --memory 64", "backup-policy set all --snapshots":
        novacron(line)

    policy = [{"kind": "backup-policy", "name": "all"}]
    assert "gets no more scheduled snapshots" in play(objects=policy, state="absent", code=2)[1]
    play(objects=policy, state="absent", accept_losses=["snapshots"])


def test_new_vm_that_should_be_stopped_never_starts():
    objects = [{"kind": "image", "name": "cold"}, {"kind": "vm", "name": "cold", "spec": {"image": "cold"}}]
    text = play("-v", objects=objects, power="stopped")[1]
    assert get("vm get cold")["power"] == "stopped"
    assert '"field": "power"' not in text, text
    play(objects=objects, state="absent")


def test_inventory_groups_vms_and_has_no_secrets():
    vm = {"image": "listed", "userData": "#!hunter2", "labels": {"app": "a.b"}, "description": "{{ 6 * 7 }}"}
    objects = [{"kind": "image", "name": "listed"}, {"kind": "vm", "name": "one", "spec": vm}]
    novacron("apply -f -", input=json.dumps(objects))
    Path("novacron.yml").write_text("plugin: novacron.cluster.vms\ngroups: {small: novacron.spec.vcpus == 1}\n")
    text = run("ansible-inventory", "-i", "novacron.yml", "--list")
    groups = {name for name, group in json.JSONDecoder().raw_decode(text)[0].items() if group.get("hosts") == ["one"]}
    host = get("vm get one")["host"].replace("-", "_")
    assert groups == {"project_default", f"host_{host}", "label_app_a_b", "small"}
    assert "hunter2" not in text
    assert "{{ 6 * 7 }}" in run("ansible", "-i", "novacron.yml", "one", "-m", "debug", "-a", "msg={{novacron.spec}}")
    novacron("delete -f -", input=json.dumps(objects))
