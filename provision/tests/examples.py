"""Resources that have every input between them.

A pair is an attribute's first and second value. Then the attribute is removed, unless it has a third value.
"""

from datetime import UTC, datetime, timedelta

SECRET = "hunter2"
IMAGE = "${novacron_image.os.name}"
SMALL = {"image": IMAGE, "vcpus": 1, "memory_mib": 64}
# An import of a group shows its hardware version, so a template without one would get an update that changes nothing.
MEMBER = {**SMALL, "hardware_version": 1}
KEY = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAI" + "A" * 43
DATA = f"#cloud-config\npassword: {SECRET}\n"


def in_days(days):
    return (datetime.now(UTC) + timedelta(days=days)).strftime("%Y-%m-%dT00:00:00.000Z")


def stays(first, second):
    return first, second, second


def ref(address, attribute="name"):
    return f"${{novacron_{address}.{attribute}}}"


VMS = {
    "image.os": {"name": "os", "origin": "made up"},
    "image.disk": {"name": "disk", "project": ref("project.red"), "disk": "disk.qcow2", "checksum": "SHA256SUMS"},
    "image.cd": {"name": "cd", "iso": "setup.iso", "os": "windows"},
    "image.copy": {"name": "copy", "from_vm": ref("vm.pinned")},
    "vm.web": {
        "name": stays("web", "front"),
        "image": IMAGE,
        "vcpus": stays(1, 2),
        "memory_mib": stays(64, 128),
        "root_disk_mib": (64, 128),
        "disks": stays([{"size_mib": 16}], [{"size_mib": 32}]),
        "nics": (
            [{"network": ref("network.shop"), "mac": "52:54:00:AA:BB:CC", "allowed": ["172.21.0.9/32"]}],
            [{"network": ref("network.shop"), "bandwidth_mbit": 100}, {"network": "nat"}],
            [{"network": ref("network.shop")}],
        ),
        "user_data_wo": DATA,
        "network_config_wo": "version: 2",
        "run_policy": ("always", "manual"),
        "deletion_protection": (False, True),
        "labels": ({"app": "web"}, {"app": "web", "tier": "gold"}),
        "failover": ("stay", "rebuild"),
        "failover_priority": (0, 80),
        "failover_after": ([], [ref("vm.pinned")]),
        "placement": ({"scoring": "spread"}, {"scoring": "pack", "prefer_apart_from": {"app": "web"}}),
        "cpu": ("x86-64-v2", "host"),
        "firmware": ("bios", "uefi"),
        "tpm": (True, False),
        "encrypt": True,
        "disk_bus": ("virtio", "sata"),
        "disk_limits": ({"iops": 500}, {"bandwidth_mib_per_second": 50}),
        "description": ("The shop", 'Ünïcode "text"'),
        "publish": (["8443:443/tcp", "8080:8080"], ["53/udp"]),
        "schedule": ({"times": "mon-sun 00:00-24:00"}, {"times": "mon-fri 07:00-20:00", "time_zone": "Europe/Berlin"}),
    },
    "vm.desk": {
        **SMALL,
        "name": "desk",
        "hardware_version": stays(1, 2),
        "machine_type": stays(None, "pc-q35-7.2"),
        "cdroms": (["none"], [ref("image.cd")]),
        "os": ("linux", "windows"),
        "time_zone": (None, "Europe/Berlin"),
        "unattend_wo": (None, f"<unattend>{SECRET}</unattend>", ""),
    },
    "vm.kernel": {**SMALL, "name": "kernel", "image": "linux", "cmdline_wo": ("quiet", f"password={SECRET}", "")},
    "vm.pinned": {
        **SMALL,
        "name": "pinned",
        "host": ("host-0001", None),
        "root_disk_mib": 16,
        "user_data_bytes_wo": "H4sIAAAAAAAAA1NW1E/KzNMvzuACAB2d+wQKAAAA",
    },
    "vm.moved": {
        **SMALL,
        "name": "moved",
        "root_disk_mib": 16,
        "pool": (None, "shared"),
        "power": ("stopped", "running"),
        "until": (in_days(3), in_days(5)),
    },
    "vm.rentable": {
        **SMALL,
        "name": "rentable",
        "project": ref("project.blue"),
        "rent": ({"price_max_micros_per_hour": 1000}, {"price_max_micros_per_hour": 2000, "shared_cpus": True}),
        "depends_on": ["novacron_mapped_image.os"],
    },
    "snapshot.one": {"name": "one", "vm": ref("vm.pinned", "id"), "must_freeze": False},
    "snapshot.warm": {"name": "warm", "vm": ref("vm.warm", "id"), "with_memory": True},
    "vm.warm": {**SMALL, "name": "warm", "failover_after": [ref("vm.kernel")], "start_delay_seconds": (1, 2)},
    "vm.clone": {
        **SMALL,
        "name": "clone",
        "root_disk_mib": 16,
        "from": {"vm": ref("vm.pinned"), "snapshot": ref("snapshot.one")},
    },
    "volume.data": {
        "name": "data",
        "size_mib": stays(16, 32),
        "pool": "shared",
        "vm": (ref("vm.moved", "id"), ref("vm.clone", "id")),
        "delete_with_vm": (False, True),
        "encrypt": True,
    },
    "volume.moved": {
        "name": stays("moved", "renamed"),
        "size_mib": 16,
        "pool": (None, "shared"),
        "vm": ref("vm.clone", "id"),
    },
    "vm_group.api": {
        "name": "api",
        "template": (
            {**SMALL, "user_data_wo": DATA},
            {**SMALL, "pool": "shared", "user_data_wo": DATA + "#"},
            {**MEMBER, "user_data_wo": ""},
        ),
        "min": (0, 1),
        "max": stays(2, 3),
        "target": ("cpu=90", "load=5"),
        "schedule": (["mon-fri 07:00-20:00=1"], ["sat 8-12=2"]),
        "time_zone": ("UTC", "Europe/Berlin"),
        "health_check": (None, "agent"),
        "grace_seconds": (60, 120),
        "drain_seconds": (10, 0),
    },
    "vm_group.spot": {
        "name": "spot",
        "project": ref("project.blue"),
        "template": {**MEMBER, "rent": {"price_max_micros_per_hour": 1000, "spot": True}},
        "max": 2,
        "not_spot": (0, 1),
    },
}

NETWORKS = {
    "network.shop": {
        "name": "shop",
        "routed": (["172.21.0.0/16", "172.20.0.0/16"], ["172.21.0.0/16"], ["172.21.0.0/16"]),
    },
    "network.tools": {
        "name": "tools",
        "routed": (None, ["172.22.0.0/16"]),
        "joined": ([], [{"name": ref("network.shop")}]),
    },
    "network.inner": {"name": "inner", "private": True, "prefix": "10.9.0.0/24", "ipv6": "fd00:1::/64"},
    "network.vlan": {"name": "vlan", "vlan": {"bridge": "br0", "id": 20}},
    "firewall.web": {
        "name": "web",
        "to": ({"app": "web"}, {"tier": "gold"}),
        "from": ({"labels": {"app": "db"}}, {}),
        "from_prefixes": (["192.0.2.8/32", "10.0.0.0/8"], ["10.0.0.0/8"]),
        "ports": (["443/tcp", "22"], ["icmp"]),
    },
    "address_pool.office": {
        "name": "office",
        "first": stays("192.0.2.10", "192.0.2.9"),
        "last": stays("192.0.2.20", "192.0.2.30"),
        "quotas": stays({"default": 2}, {"default": 4}),
    },
    "address.www": {
        "name": "www",
        "pool": ref("address_pool.office"),
        "ip": "192.0.2.12",
        "vm": (None, ref("vm.web", "id")),
    },
}

OFFER = {"provider": ref("provider.cloud"), "vm_price_max_micros_per_hour": 9000, "price_max_micros_per_hour": 90000}
SELECTOR = {"project": (None, ref("project.red")), "labels": ({"app": "none"}, {"app": "other"})}


def others(issuer, peer_access, stores):
    """The resources of the cluster as a whole."""
    return {
        "project.red": {
            "name": "red",
            "quota": ({"vms": 0}, {"vcpus": 8, "memory_mib": 4096}),
            "offers": ({"pools": ["shared"], "ports": "443, 80"}, {"bridges": ["br1", "br0"], "ports": "none"}),
            "budget": ({"budget_micros": 0}, {"budget_micros": 5000000}),
            "cost_label": ("team", "app"),
            "requires_encryption": (False, True),
            "description": ("one", "two"),
            "advice": ({"mode": "off"}, {"mode": "apply", "window": "sat 02:00-05:00"}),
        },
        "project.blue": {
            "name": "blue",
            "isolated": (True, False),
            "offers": {"providers": [OFFER]},
            "device_quota": ({"kinds": {"gpu": 1}}, {"kinds": {"gpu": 2}}),
            "disk_limits": ({"iops": 5000}, {"bandwidth_mib_per_second": 500}),
        },
        "project.green": {
            "name": "green",
            "offers": {"providers": [{**OFFER, "provider": ref(f"provider.{it}")} for it in ("muc", "ham")]},
        },
        "setting.grace": {"name": "stop-grace-ms", "value": stays(20000, 40000)},
        "credential.ci": {"name": "ci", "role": "viewer", "project": ref("project.red"), "ttl_seconds": 3600},
        "credential.load": {"name": "load", "project": "default", "only": f"load:{ref('vm_group.api')}"},
        "credential.help": {"name": "help", "project": "-", "only": "power,console", "labels": {"team": "shop"}},
        "territory.dach": {"name": "dach", "countries": stays(["de", "at"], ["CH", "DE"])},
        "location.office": {
            "name": "office",
            "at": ("50.10,8.70", "48.1,11.6"),
            "address": ("127.0.0.1:1", "127.0.0.1:2"),
            "ms": ({"host-0001": 5}, {"host-0002": 7}),
        },
        "alert_rule.down": {
            **SELECTOR,
            "name": "web-down",
            "signal": stays("vm-down", "vm-running"),
            "test": ("above", "below", "above"),
            "value": (0, 1),
            "for_ms": (1000, 2000),
            "severity": ("info", "critical"),
            "summary": ("one", "two"),
        },
        "alert_rule.slow": {
            "name": "slow",
            "value": 100,
            "signal": "sync-ms",
            "test": "rises",
            "within_ms": stays(60000, 600000),
        },
        "silence.quiet": {
            "name": "quiet",
            "rule": (None, ref("alert_rule.down")),
            "project": SELECTOR["project"],
            "of": ("web", "db"),
            "until": stays(in_days(2).replace(".000Z", "+01:00"), in_days(3)),
            "reason": stays("one", "two"),
        },
        "migration_policy.slow": {
            **SELECTOR,
            "name": "slow",
            "bandwidth_mib_per_second": (50, 60),
            "downtime_ms": (0, 500),
            "never_slow_down": (False, True),
            "connections": (2, 4),
            "rounds_max": (10, 30),
            "stalled_downtime_ms": (1000, 2000),
            "deadline_ms": (60000, 90000),
            "deadline_ms_per_gib": (0, 1000),
            "when_silent": ("stay", "return"),
        },
        "store.one": {
            "name": "one",
            "url": stays(f"{stores}/one", f"{stores}/link"),
            "secret_wo": {"password": SECRET},
            "existing": False,
            "append_only": (False, True),
            "labels": ({"country": "DE", "a": "b"}, {"country": "AT"}),
            "cluster_backups": (True, False),
            "max_uploads": (1, 2),
        },
        "store.two": {
            "name": "two",
            "url": f"{stores}/two",
            "secret_wo": {"password": SECRET},
            "cluster_backups": False,
        },
        "backup_policy.nightly": {
            **SELECTOR,
            "name": "nightly",
            "store": (None, ref("store.one")),
            "copy_to": (None, ref("store.two")),
            "every_seconds": (3600, 7200),
            "hours": ("22-6", "sat 2-5"),
            "time_zone": ("", "Europe/Berlin"),
            "keep": ({"last": 3}, {"days": 2}),
            "skip_disks": (None, ["root", "disk-0"]),
            "bandwidth_mib_per_second": (None, 10),
            "must_freeze": (False, True),
            "max_age_seconds": (90000, 900000),
            "test_every_seconds": (None, 604800),
            "test_console_text": (None, "up"),
            "test_timeout_seconds": (None, 60),
            "paused": (False, True),
            "keep_deleted_seconds": (None, 1728000),
        },
        "backup_policy.stored": {"name": "stored", "labels": {"app": "none"}, "store": ref("store.two")},
        "backup_policy.mirror": {"name": "mirror", "labels": {"app": "mirror"}, "replica": stays(False, True)},
        "provider.cloud": {
            "name": "cloud",
            "kind": "simulator",
            "regions": stays(["sim-1"], ["sim-2", "sim-1"]),
            "credentials_wo": stays("b25l", "dHdv"),
            "vcpus_max": stays(4, 8),
            "price_max_micros_per_hour": stays(1000000, 2000000),
            "price_percent": (-10, 5),
            "budget": ({"budget_micros": 1000000}, {"budget_micros": 2000000}),
        },
        **{
            f"provider.{name}": {
                "name": name,
                "kind": "novacron",
                "credentials_wo": f'${{filebase64("{access}")}}',
                "vcpus_max": 4,
                "price_max_micros_per_hour": 1000000,
            }
            for name, access in peer_access.items()
        },
        "mapped_image.os": {
            "provider_name": ref("provider.cloud"),
            "region": "sim-1",
            "image": IMAGE,
            "called": stays("a", "b"),
        },
        "commitment.large": {
            "provider_name": ref("provider.cloud"),
            "region": "sim-1",
            "family": "large",
            "vcpus": stays(2, 4),
            "until": stays(in_days(30), in_days(60)),
        },
        "standby.green": {
            "project": ref("project.green"),
            "to": stays("muc", "muc/default"),
            "remote": ({"keep_seconds": 3600}, {"pools": {"shared": ""}}),
            "bandwidth_mib_per_second": (10, 20),
            "rpo_seconds": (300, 600),
            "rto_seconds": (600, 900),
            "check": ("agent", "tcp:22"),
            "checks": ({"db": "agent"}, {"db": "tcp:5432"}),
            "timeout_seconds": (60, 120),
            "rehearsals": ("sun 03:00-05:00", "sat 3-5"),
            "time_zone": ("UTC", "Europe/Berlin"),
            "witness": (None, "ham"),
            "lease_seconds": (None, 120),
        },
        "pool.fast": {
            "name": "fast",
            "location": "/mnt/fast",
            "only_hosts": (["host-0001"], ["host-0002", "host-0001"]),
        },
        # Nothing listens at these ports.
        "receiver.mail": {
            "name": "mail",
            "kind": "mail",
            "url_wo": stays("smtp://127.0.0.1:1", "smtps://127.0.0.1:2"),
            "from": stays("one@example.com", "two@example.com"),
            "to": stays(["a@example.com"], ["b@example.com", "a@example.com"]),
            "user": stays("one", "two"),
            "password_wo": stays(SECRET, SECRET + "!"),
            "min_severity": ("warning", "critical"),
        },
        "receiver.hook": {
            "name": "hook",
            "kind": "webhook",
            "url_wo": f"http://127.0.0.1:1/{SECRET}",
            "bearer_token_wo": (SECRET, SECRET + "!", ""),
        },
        "issuer.idp": {
            "name": "idp",
            "url": issuer,
            "client_id": stays("one", "two"),
            "client_secret_wo": (SECRET, SECRET + "!", ""),
            "groups_claim": ("roles", "teams"),
            "scopes": ("email", ""),
        },
        "member.ops": {
            "issuer": ref("issuer.idp"),
            "group": "ops/night",
            "project": "-",
            "role": stays("viewer", "admin"),
        },
        "member.help": {
            "issuer": ref("issuer.idp"),
            "group": "help",
            "project": "-",
            "role": "operator",
            "only": stays("power", "power,console"),
            "labels": stays({"team": "shop"}, {"team": "mail"}),
        },
        "member.one": {"issuer": ref("issuer.idp"), "user": "u-1", "project": ref("project.red"), "role": "viewer"},
    }


# The inputs that need the API of a real cloud, a download from a distribution, or a host with devices.
NEED_OTHER_SERVERS = {
    "image": {"from"},
    "provider": {"endpoint", "options", "profile", "proxy_password", "node_role"},
    "receiver": {"ca_pem"},
    # Another password must be added to the repository first. The other two need S3.
    "store": {"secret", "object_lock", "as_of"},
    "vm": {"devices"},
}
