"""A connection through a VM's guest agent."""

from __future__ import annotations

import os
import subprocess

from ansible.errors import AnsibleConnectionFailure, AnsibleError
from ansible.plugins.connection import ConnectionBase

DOCUMENTATION = """
name: agent
short_description: Runs tasks as root through a VM's guest agent
description: Calls C(novacron vm exec) and C(novacron vm cp). The guest needs no network, SSH server or key.
options:
  vm:
    description: The VM's name or id.
    vars: [{name: inventory_hostname}, {name: novacron_vm}]
  project:
    description: The VM's project. Default is that of the command line.
    vars: [{name: novacron_project}]
  task_timeout:
    description: The longest time for one command or copy, as for C(--timeout).
    default: 1h
    vars: [{name: novacron_timeout}]
"""

# Ansible takes this code of ssh for an unreachable host too.
UNREACHABLE = 255


class Connection(ConnectionBase):
    transport = "novacron.cluster.agent"
    # The agent takes at most 96 KiB of input, and modules are larger.
    has_pipelining = False

    def _connect(self) -> Connection:
        self._connected = True
        return self

    def close(self) -> None:
        self._connected = False

    def novacron(self, verb: str, *arguments: str, data: bytes = b"") -> subprocess.CompletedProcess[bytes]:
        command = ["novacron", "vm", verb, f"--timeout={self.get_option('task_timeout')}"]
        if self.get_option("project"):
            command.append(f"--project={self.get_option('project')}")
        try:
            return subprocess.run([*command, *arguments], input=data, capture_output=True, check=False)
        except OSError as error:
            raise AnsibleError(f"cannot run novacron: {error}") from error

    def exec_command(self, cmd: str, in_data: bytes | None = None, sudoable: bool = True) -> tuple[int, bytes, bytes]:
        super().exec_command(cmd, in_data=in_data, sudoable=sudoable)
        options = [f"--failure-code={UNREACHABLE}", *(["--stdin"] if in_data else [])]
        done = self.novacron("exec", *options, self.get_option("vm"), "--", "sh", "-c", cmd, data=in_data or b"")
        if done.returncode == UNREACHABLE:
            raise AnsibleConnectionFailure(done.stderr.decode(errors="replace").strip())
        return done.returncode, done.stdout, done.stderr

    def copy(self, source: str, target: str) -> None:
        done = self.novacron("cp", "--", source, target)
        if done.returncode:
            raise AnsibleError(done.stderr.decode(errors="replace").strip())

    def put_file(self, in_path: str, out_path: str) -> None:
        super().put_file(in_path, out_path)
        self.copy(os.path.abspath(in_path), f"{self.get_option('vm')}:{out_path}")

    def fetch_file(self, in_path: str, out_path: str) -> None:
        super().fetch_file(in_path, out_path)
        self.copy(f"{self.get_option('vm')}:{in_path}", os.path.abspath(out_path))
