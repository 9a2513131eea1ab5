"""The inventory of a cluster's VMs."""

from __future__ import annotations

import json
import re
import shlex
import subprocess
from typing import Any

from ansible.errors import AnsibleParserError
from ansible.plugins.inventory import BaseInventoryPlugin, Constructable

DOCUMENTATION = """
name: vms
short_description: The VMs of a NovaCron cluster
description:
  - Lists the VMs once with the command line, which finds the cluster. The file's name must end with C(novacron.yml).
  - A VM outside the project C(default) is named C(NAME.PROJECT).
  - Its variable C(novacron) has its fields, without secrets.
  - Its groups are C(project_NAME), C(host_NAME), C(group_NAME) and C(label_KEY_VALUE).
extends_documentation_fragment: [constructed]
options:
  plugin:
    description: Marks the file as one for this plugin.
    required: true
    choices: [novacron.cluster.vms]
  filter:
    description: A filter, as for C(novacron vm list -l).
    type: str
    default: phase=running
  connection:
    description: How tasks reach the guests. Neither way needs a route to them.
    type: str
    choices: [ssh, agent]
    default: ssh
"""


class InventoryModule(BaseInventoryPlugin, Constructable):
    NAME = "novacron.cluster.vms"

    def verify_file(self, path: str) -> bool:
        return bool(super().verify_file(path)) and path.endswith(("novacron.yml", "novacron.yaml"))

    def parse(self, inventory: Any, loader: Any, path: str, cache: bool = True) -> None:
        super().parse(inventory, loader, path, cache)
        self._read_config_data(path)
        command = ["novacron", "vm", "list", "-A", "--omit-secrets", "-o", "json"]
        try:
            listed = subprocess.run(
                [*command, f"--selector={self.get_option('filter')}"], capture_output=True, check=False
            )
        except OSError as error:
            raise AnsibleParserError(f"cannot run novacron: {error}") from error
        if listed.returncode:
            raise AnsibleParserError(listed.stderr.decode(errors="replace").strip())
        for vm in json.loads(listed.stdout):
            self.add_vm(vm)

    def add_vm(self, vm: dict[str, Any]) -> None:
        name = vm["name"] if vm["project"] == "default" else f"{vm['name']}.{vm['project']}"
        variables = {"novacron": as_text(vm), "novacron_vm": vm["id"], "novacron_project": vm["project"]}
        if self.get_option("connection") == "agent":
            variables["ansible_connection"] = "novacron.cluster.agent"
        else:
            # `vm ssh` stores the guest's host key under this name.
            variables["ansible_host"] = f"{vm['id']}.novacron"
            proxy = f"ProxyCommand=novacron vm ssh --stdio --project {vm['project']} {vm['id']}"
            variables["ansible_ssh_common_args"] = f"-o {shlex.quote(proxy)}"
        self.inventory.add_host(name)
        for key, value in variables.items():
            self.inventory.set_variable(name, key, value)
        groups = [f"{key}_{vm[key]}" for key in ("project", "host", "group") if vm.get(key)]
        groups += [f"label_{key}_{value}" for key, value in vm["spec"].get("labels", {}).items()]
        for group in groups:
            self.inventory.add_child(self.inventory.add_group(re.sub(r"[^A-Za-z0-9]", "_", group)), name)
        strict = self.get_option("strict")
        self._set_composite_vars(self.get_option("compose"), variables, name, strict)
        self._add_host_to_composed_groups(self.get_option("groups"), variables, name, strict)
        self._add_host_to_keyed_groups(self.get_option("keyed_groups"), variables, name, strict)


def as_text(value: Any) -> Any:
    """Keeps Ansible from evaluating the templates in users' labels and notes. Since 2.19 it does not anyway."""
    from ansible.release import __version__

    if tuple(map(int, __version__.split(".")[:2])) >= (2, 19):
        return value
    from ansible.utils.unsafe_proxy import wrap_var

    return wrap_var(value)
