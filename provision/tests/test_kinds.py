"""Every kind through its whole life, with every input."""

import hashlib
import json
import threading
from contextlib import ExitStack
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

import examples
import pytest
from conftest import TERRAFORM, dev_cluster, get, novacron, run

# Only the provider reads these, and test_terraform.py tests them.
LOCAL = {"timeouts", "ssh_keys", "on_image_change", "restart", "wait_for"}
KEYS = {
    "snapshot": "project/vm/name",
    "mapped_image": "provider_name/region/image",
    "commitment": "provider_name/region/family",
    "member": "project/issuer/user/group",
    "standby": "project",
    **dict.fromkeys(
        ["vm", "vm_group", "volume", "network", "firewall", "address", "image", "credential"], "project/name"
    ),
}


class Discovery(BaseHTTPRequestHandler):
    def log_message(self, *_):
        pass

    def do_GET(self):
        url = f"http://127.0.0.1:{self.server.server_port}"
        endpoints = {name: f"{url}/{name}" for name in ("authorization_endpoint", "token_endpoint", "jwks_uri")}
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps({"issuer": url, "keys": [], **endpoints}).encode())


@pytest.fixture
def resources(tmp_path):
    """The examples, with the servers and files that they need."""
    novacron("secret init")
    Path("vmlinuz").write_bytes(b"\x7fELF" + bytes(4096))
    novacron("image create linux --kernel vmlinuz")
    run("qemu-img", "create", "-f", "qcow2", "disk.qcow2", "1M")
    Path("SHA256SUMS").write_text(f"{hashlib.sha256(Path('disk.qcow2').read_bytes()).hexdigest()}  disk.qcow2\n")
    Path("setup.iso").write_bytes(bytes(32_769) + b"CD001" + bytes(2042))
    for name in "one", "two":
        (tmp_path / "stores" / name).mkdir(parents=True)
    (tmp_path / "stores" / "link").symlink_to("one")
    with ExitStack() as stack:
        issuer = stack.enter_context(HTTPServer(("127.0.0.1", 0), Discovery))
        threading.Thread(target=issuer.serve_forever, daemon=True).start()
        peers = {name: stack.enter_context(dev_cluster(tmp_path / name)) for name in ("muc", "ham")}
        at_muc = f"--access {peers['muc']}"
        novacron(f"secret init {at_muc}")
        limits = "--vcpus-max 4 --price-max 1/h"
        novacron(f"provider create ham --kind novacron --credentials {peers['ham']} {limits} {at_muc}")
        others = examples.others(f"http://127.0.0.1:{issuer.server_port}", peers, tmp_path / "stores")
        yield examples.VMS | examples.NETWORKS | others


def stage(resources, number):
    def value(given):
        return (*given, None)[number] if isinstance(given, tuple) else given

    chosen = {address: {name: value(it) for name, it in fields.items()} for address, fields in resources.items()}
    return {address: {k: v for k, v in fields.items() if v is not None} for address, fields in chosen.items()}


def check_coverage(schemas, resources):
    for kind, schema in schemas.items():
        kind = kind.removeprefix("novacron_")
        own = [it for address, it in resources.items() if address.startswith(f"{kind}.")]
        for name, attribute in schema["block"]["attributes"].items():
            is_input = attribute.get("optional") or attribute.get("required")
            if not is_input or name in LOCAL | examples.NEED_OTHER_SERVERS.get(kind, set()) or name.endswith("_wo"):
                continue
            values = [it[key] for it in own for key in (name, f"{name}_wo") if key in it]
            description = attribute.get("description", "")
            is_fixed = "needs a new object" in description or "only to the creation" in description
            assert values or (is_fixed and name == "project"), f"no example sets {kind}.{name}"
            assert is_fixed or any(isinstance(it, tuple) for it in values), f"no example changes {kind}.{name}"


def test_every_kind_is_created_changed_imported_and_destroyed(tofu, resources, monkeypatch):
    schemas = json.loads(run(TERRAFORM, "providers", "schema", "-json"))["provider_schemas"]
    check_coverage(schemas["localhost/novacron/novacron"]["resource_schemas"], resources)
    rules = get("alert-rule list")

    # The last stage takes every limit away.
    monkeypatch.setenv("NOVACRON_ACCEPT_LOSSES", "all")
    first, second, last = (stage(resources, number) for number in range(3))

    tofu.apply(first, dict.fromkeys(first, "create"))
    tofu.apply(second, {address: "update" for address in first if first[address] != second[address]})
    assert examples.SECRET not in Path("terraform.tfstate").read_text()
    assert examples.SECRET in get("vm get front")["spec"]["userData"]
    assert set(tofu.plan(last).values()) == {"update"}, tofu.text
    tofu.apply(last)
    assert get("vm get front")["spec"]["runPolicy"] == "on_failure"

    state = json.loads(Path("terraform.tfstate").read_text())["resources"]
    state = {f"{it['type'].removeprefix('novacron_')}.{it['name']}": it["instances"][0]["attributes"] for it in state}
    keys = {it: {key: state[it][key] for key in KEYS.get(it.split(".")[0], "name").split("/")} for it in last}
    imports = [{"to": f"novacron_{it}", "id": "/".join(value or "" for value in keys[it].values())} for it in last]
    tofu.forget(*last)
    # An import cannot read secrets and the options of a creation. Their updates change nothing.
    secrets = {"secret_wo", "credentials_wo", "url_wo"}
    unreadable = secrets | {"from", "from_vm", "disk", "iso", "ttl_seconds", "with_memory"}
    data = keys | {"host.one": {"name": "host-0001"}, "pool.shared": {"name": "shared"}}
    data = {address: {k: v for k, v in key.items() if v} for address, key in data.items()}
    updates = {address: "update" for address in last if unreadable & set(last[address])}
    # Nor can it tell how the file spells the whole cluster, or that it leaves a default out of a template.
    updates |= {address: "update" for address in last if last[address].get("project") == "-" or "vm_group" in address}
    tofu.apply(last, updates, data=data, **{"import": imports})
    assert examples.SECRET not in Path("terraform.tfstate").read_text()

    tofu.write(last)
    tofu.destroy()
    novacron("image delete linux")
    for noun in "vm", "volume", "vm-group", "firewall":
        assert get(f"{noun} list -A") == []
    assert [get(f"{noun} list") for noun in ("store", "provider", "issuer", "receiver")] == [[]] * 4
    # The deleted VMs still need the first, and the copy of a VM stays for a day.
    assert [(image["name"], image["retired"]) for image in get("image list")] == [("os", True), ("copy", True)]
    assert get("alert-rule list") == rules
