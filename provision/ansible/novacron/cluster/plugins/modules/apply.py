"""The module that applies or deletes the objects of a manifest."""

from __future__ import annotations

import json
import re
from typing import Any

from ansible.module_utils.basic import AnsibleModule

DOCUMENTATION = """
module: apply
short_description: Creates, changes or deletes objects of a NovaCron cluster
description:
  - Calls the command line, which finds the cluster. It supports check mode and diff mode.
  - Losses, reboots, rollouts and fields that cannot be compared are warnings, also in check mode.
options:
  objects:
    description: The documents of a manifest. Set C(no_log) on a task whose documents have secrets.
    type: list
    elements: dict
    required: true
  state:
    description: Whether the objects should exist.
    type: str
    choices: [present, absent]
    default: present
  power:
    description: The power state of the VMs among them. Without it, that stays as it is. The VMs of a group always run.
    type: str
    choices: [running, stopped]
  project:
    description: The project of objects that name none.
    type: str
  accept_losses:
    description: The losses that the task may have although they cannot be undone, such as C(firewall) or C(backups).
    type: list
    elements: str
    default: []
  timeout:
    description: The longest wait for each operation, as for C(--timeout).
    type: str
"""

EXAMPLES = """
- novacron.cluster.apply:
    objects:
      - {kind: vm, name: web, spec: {image: debian-13, memory: 1G, nics: [nat]}}
    power: running
"""

RETURN = """
changes:
  description: The objects that change, each with its C(kind), C(name), C(project) and C(action).
  returned: success
  type: list
outcomes:
  description: The output of C(novacron apply -o json). That of a new credential has its C(bearer), so set C(no_log).
  returned: success
  type: list
"""

Row = dict[str, Any]
NOT_FOUND = 4


def normalize(name: object) -> str:
    return re.sub(r"[\W_]", "", str(name)).lower()


def field(document: object, name: str) -> Any:
    """Returns a field, whose name a manifest may write in any case."""
    fields = document.items() if isinstance(document, dict) else ()
    return next((value for key, value in fields if normalize(key) == name), None)


class Task:
    def __init__(self, module: AnsibleModule) -> None:
        self.module = module
        self.program = module.get_bin_path("novacron", required=True)
        self.outcomes: list[Row] = []
        self.warnings: set[str] = set()

    def warn(self, message: str) -> None:
        if message not in self.warnings:
            self.warnings.add(message)
            self.module.warn(message)

    def warn_of_effects(self, rows: list[Row]) -> None:
        """Passes on the losses and warnings in the rows of a plan, or in outcomes."""
        for row in rows:
            for effect in [*row.get("losses", []), *row.get("warnings", [])]:
                self.warn(effect["message"])

    def run(self, *arguments: str, project: str | None = None, may_be_missing: bool = False) -> Any:
        """Runs a command in a project, by default the task's."""
        project = project or self.module.params["project"]
        return self.execute([*arguments, *([] if project is None else [f"--project={project}"])], may_be_missing)

    def execute(self, arguments: list[str], may_be_missing: bool = False) -> Any:
        """Runs a command with the objects as its input, and returns its JSON. Ends the task if it fails."""
        timeout = self.module.params["timeout"]
        command = [self.program, *arguments, "--output=json", *([f"--timeout={timeout}"] if timeout else [])]
        command += [f"--accept-loss={loss}" for loss in self.module.params["accept_losses"]]
        code, out, err = self.module.run_command(
            command, data=json.dumps(self.module.params["objects"]), expand_user_and_vars=False
        )

        for line in err.splitlines():
            if line.startswith("warning: "):
                self.warn(line.removeprefix("warning: "))

        if code == NOT_FOUND and may_be_missing:
            return None
        if code:
            rows = json.loads(out) if out.startswith("[") else []
            refusals = [f"{row['name']}: {row['message']}" for row in rows if row.get("action") == "refused"]
            errors = [json.loads(line)["message"] if line.startswith("{") else line for line in err.splitlines()]
            # After a usage error, the last line only points to `--help`.
            usage = [line for line in errors if line.startswith("error: ")]
            self.module.fail_json(msg="\n".join((usage or errors)[-1:] + refusals), rc=code)
        return json.loads(out)

    def of_kind(self, kind: str) -> list[Row]:
        return [it for it in self.module.params["objects"] if normalize(field(it, "kind")) == kind]

    def refuse_empty_lists(self) -> None:
        for firewall in self.of_kind("firewall"):
            for name in ("ports", "port", "fromprefixes"):
                if field(field(firewall, "spec"), name) == []:
                    problem = f"`{name}` is empty, which would let more in; add an entry or remove the field"
                    self.module.fail_json(msg=f"firewall {field(firewall, 'name')}: {problem}")

    def delete(self) -> list[Row]:
        rows = [{**row, "action": "delete"} for row in self.run("delete", "--file=-", "--dry-run")]
        if rows and not self.module.check_mode:
            self.run("delete", "--file=-")
        return rows

    def plan(self) -> list[Row]:
        """Returns the rows of the objects that would change."""
        rows = [{"kind": "vm", **row} for row in self.run("plan", "--file=-")]
        self.warn_of_effects(rows)

        for row in rows:
            row.pop("hosts", None)
            # A creation itself settles the doubts that the plan has about it.
            if row.get("message") and (row["action"] != "create" or self.module.check_mode):
                self.warn(f"{row['kind']} {row['name']}: {row['message']}")
            for change in row.get("changes", []):
                # A secret comes without its values.
                if "old" not in change and "new" not in change:
                    change.update(old="(secret)", new="(another secret)")
        return [row for row in rows if row["action"] != "unchanged"]

    def apply(self) -> list[Row]:
        self.refuse_empty_lists()
        rows = self.plan()

        if self.module.params["power"] == "stopped":
            for group in self.of_kind("vmgroup"):
                problem = "`power: stopped` does not apply, since a group replaces a stopped VM; lower its `min`"
                self.warn(f"vm-group {field(group, 'name')}: {problem}")

        if rows and not self.module.check_mode:
            stopped = ["--stopped"] if self.module.params["power"] == "stopped" else []
            applied = self.run("apply", "--file=-", *stopped)
            self.outcomes = applied if isinstance(applied, list) else [applied]
            self.warn_of_effects(self.outcomes)
        return rows + [row for vm in self.of_kind("vm") for row in self.switch(vm)]

    def switch(self, document: Row) -> list[Row]:
        """Gives a VM the desired power state."""
        power, name = self.module.params["power"], str(field(document, "name"))
        vm = power and self.run("vm", "get", name, project=field(document, "project"), may_be_missing=True)
        if not vm or vm.get("power") == power:
            return []

        verb = "stop" if power == "stopped" else "resume" if vm.get("power") == "paused" else "start"
        if self.module.check_mode:
            path = f"/v1/projects/{vm['project']}/vms/{vm['id']}:{verb}"
            self.warn_of_effects([self.execute(["api", path, '--json={"mutation": {"validateOnly": true}}'])])
        else:
            self.run("vm", verb, vm["id"], project=vm["project"])

        change = {"field": "power", "old": vm.get("power"), "new": power}
        return [{"kind": "vm", "name": name, "project": vm["project"], "action": "update", "changes": [change]}]


def diff(row: Row) -> Row:
    header = f"{row['kind']} {row['name']}"
    before, after = ({it["field"]: it.get(side) for it in row.get("changes", [])} for side in ("old", "new"))
    if row["action"] != "update":
        before, after = {"exists": row["action"] == "delete"}, {"exists": row["action"] == "create"}
    return {"before_header": header, "after_header": header, "before": before, "after": after}


def main() -> None:
    arguments = {
        "objects": {"type": "list", "elements": "dict", "required": True},
        "state": {"type": "str", "choices": ["present", "absent"], "default": "present"},
        "power": {"type": "str", "choices": ["running", "stopped"]},
        "project": {"type": "str"},
        "accept_losses": {"type": "list", "elements": "str", "default": []},
        "timeout": {"type": "str"},
    }
    module = AnsibleModule(argument_spec=arguments, supports_check_mode=True)
    task, rows = Task(module), []
    if module.params["objects"]:
        rows = task.delete() if module.params["state"] == "absent" else task.apply()
    module.exit_json(changed=bool(rows), changes=rows, outcomes=task.outcomes, diff=[diff(row) for row in rows])


if __name__ == "__main__":
    main()
