"""A cluster for each test, and the tools that use it."""

import json
import os
import subprocess
import sys
from contextlib import contextmanager
from pathlib import Path

import pytest

ROOT = Path(__file__).parent.parent
sys.path.insert(0, str(ROOT / "python"))
TERRAFORM = os.environ.get("TERRAFORM", "tofu")


def run(*command, code=0, **options):
    """Returns a command's output, and then its errors. `code=None` accepts any exit code."""
    options.setdefault("input", "")
    done = subprocess.run(command, capture_output=True, text=True, timeout=600, **options)
    assert code in (None, done.returncode), f"{command}: exit code {done.returncode}\n{done.stdout}{done.stderr}"
    return done.stdout + done.stderr


def novacron(line, **options):
    return run("novacron", *line.split(), **options)


def get(line):
    """Returns the JSON that a command prints."""
    return json.JSONDecoder().raw_decode(novacron(f"{line} -o json"))[0]


@contextmanager
def dev_cluster(directory):
    """Runs `novacron dev`, and yields its access file."""
    command = ["novacron", "dev", "--nodes", "1", "--hosts", "3", "--directory", directory]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as process:
        try:
            assert any("Ctrl-C" in line for line in process.stdout)
            yield directory / "access.json"
        finally:
            process.terminate()


@pytest.fixture
def environment(tmp_path, monkeypatch):
    """Points all tools away from the user's files."""
    for name in list(os.environ):
        if name.startswith(
            ("NOVACRON_PROJECT", "NOVACRON_ACCEPT", "NOVACRON_CONTEXT", "TF_", "ANSIBLE_", "XDG_", "SSH_AUTH")
        ):
            monkeypatch.delenv(name)
    (tmp_path / "collections").mkdir()
    (tmp_path / "collections" / "ansible_collections").symlink_to(ROOT / "ansible")
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.setenv("CHECKPOINT_DISABLE", "1")
    monkeypatch.setenv("LC_ALL", "C.UTF-8")
    monkeypatch.setenv("ANSIBLE_COLLECTIONS_PATH", str(tmp_path / "collections"))


@pytest.fixture(autouse=True)
def cluster(environment, tmp_path, monkeypatch):
    """Points all tools at a test cluster. Rust tests start it for some files."""
    if given := os.environ.get("TEST_CLUSTER_ACCESS"):
        monkeypatch.setenv("NOVACRON_ACCESS", given)
        yield Path(given)
        return
    with dev_cluster(tmp_path / "cluster") as access:
        monkeypatch.setenv("NOVACRON_ACCESS", str(access))
        yield access


class Terraform:
    """A configuration in the working directory. Resources are `{"vm.web": attributes}`."""

    def __init__(self):
        novacron("terraform install")
        self.write({})
        self("init")

    def __call__(self, *arguments, **options):
        return run(TERRAFORM, arguments[0], "-no-color", *arguments[1:], **options)

    def write(self, resources, data=None, **blocks):
        providers = {"required_providers": {"novacron": {"source": "localhost/novacron/novacron"}}}
        config = {"terraform": providers, **blocks}
        for block, objects in ("resource", resources), ("data", data or {}):
            for address, attributes in objects.items():
                kind, name = address.split(".")
                config.setdefault(block, {}).setdefault(f"novacron_{kind}", {})[name] = attributes
        Path("main.tf.json").write_text(json.dumps(config, indent=1))

    def plan(self, resources=None, *arguments, **blocks):
        """Returns the action for each resource that changes. `self.text` is the printed plan."""
        if resources is not None:
            self.write(resources, **blocks)
        self.text = self("plan", "-out=plan", *arguments)
        changes = json.loads(self("show", "-json", "plan")).get("resource_changes", [])
        actions = {it["address"].removeprefix("novacron_"): "-".join(it["change"]["actions"]) for it in changes}
        return {address: action for address, action in actions.items() if action != "no-op"}

    def apply(self, resources, expected=None, **blocks):
        """Applies resources, and checks that the next plan is empty. Returns the first plan's text."""
        actions, text = self.plan(resources, **blocks), self.text
        assert expected in (None, actions), text
        self("apply", "plan")
        assert self.plan() == {}, self.text
        return text

    def forget(self, *addresses):
        run(TERRAFORM, "state", "rm", *(f"novacron_{it}" for it in addresses))

    def destroy(self):
        self("destroy", "-auto-approve")


@pytest.fixture
def tofu():
    return Terraform()
