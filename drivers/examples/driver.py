#!/usr/bin/env python3
"""A driver for NovaCron in Python. docs/reference/drivers.md explains it; drivers/examples/run installs what it needs, and runs it.

A guest is a shell that waits for orders, so all that a VM takes is one process and some files:

    owner.json          whose the disks are
    records/VM.json     the highest fence, and all else that must outlive a crash
    instances/VM/       disks, console, and `monitor`, through which the guest is told what to do
    orphans/VM.FENCE/   the same of a VM that had to go, kept for people
"""
import argparse
import contextlib
import json
import os
import shutil
import signal
import subprocess
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import grpc
import driver_pb2 as pb
import driver_pb2_grpc as rpc

MARK = "novacron-example-guest"
GUEST = """
echo "$2 has booted with $3 MiB"
while read -r order; do
    echo "$2 was told: $order"
    if [ "$order" = shutdown ]; then echo '"shutdown"' >ended; exit; fi
done
"""


class Refusal(Exception):
    """A failure: its kind, by which the node knows what to do, and what people read."""


def keep(path, value):
    """Writes a file of which a power cut leaves the old content or the new one."""
    new = path.with_suffix(".new")
    with open(new, "w") as file:
        json.dump(value, file)
        file.flush()
        os.fsync(file.fileno())
    os.replace(new, path)
    directory = os.open(path.parent, os.O_RDONLY)
    os.fsync(directory)
    os.close(directory)


def guests():
    """The guests that run, by their directories: the pid, and what is seen. A file of ours could not tell: guests end, and the
    machine reboots, also while no driver runs."""
    found = {}
    for process in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):  # It may have just ended.
            words = (process / "cmdline").read_bytes().split(b"\0")
            if words[3:4] == [MARK.encode()]:
                state = (process / "stat").read_text().rpartition(")")[2].split()[0]
                found[Path(os.fsdecode(words[4]))] = int(process.name), "paused" if state == "T" else "running"
    return found


class Driver:
    def __init__(self, state):
        self.state = state
        self.records, self.instances, self.orphans = (state / name for name in ("records", "instances", "orphans"))
        for directory in (self.records, self.instances, self.orphans):
            directory.mkdir(exist_ok=True)

    # 1. What the host is.
    def Handshake(self, _):
        return pb.HandshakeResponse(protocol=5)

    def GetInventory(self, _):
        mark = self.state / "owner.json"
        return pb.Inventory(
            kind="example", cpu_millicores=os.cpu_count() * 1000, disk_mib=shutil.disk_usage(self.state).total >> 20,
            memory_mib=os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE") >> 20,
            boot=Path("/proc/sys/kernel/random/boot_id").read_text().strip(),
            owner=pb.Owner(**json.loads(mark.read_text())) if mark.exists() else None,
            lacks=["migrate", "console", "disks", "screen", "uefi", "tpm"])

    def Own(self, owner):
        keep(self.state / "owner.json", {"cluster": owner.cluster, "host": owner.host})

    GetCpus, GetPools = staticmethod(lambda _: pb.Cpus()), staticmethod(lambda _: pb.Pools())  # not known, and none

    # 2. What there is of its instances.
    def record(self, vm):
        path = self.records / f"{vm}.json"
        return json.loads(path.read_text()) if path.exists() else {"fence": 0, "removed": 0, "disks": 0, "instance": None}

    def look(self, vm, running):
        record, place = self.record(vm), self.instances / vm
        instance = record["instance"] or {}
        if place in running:
            body = running[place][1]
        elif instance:
            body = json.loads((place / "ended").read_text() or '"crashed"') if instance["starts"] else "ready"
        else:
            body = "absent"
        return pb.Observation(vm=vm, fence=record["fence"], body=body, **instance)

    def Observe(self, request):
        return self.look(request.vm, guests())

    def ObserveAll(self, _):
        running, seen = guests(), pb.Observations()
        for path in self.records.glob("*.json"):
            try:
                body = self.look(path.stem, running)
                if body.body != "absent":
                    seen.bodies.append(body)
            except (OSError, ValueError) as error:
                # What is in neither list is absent for certain, and may start on another host.
                seen.unseen.add(vm=path.stem, kind="transient", message=str(error))
        return seen

    def changes(self, _, context):
        """Names each VM of which something new is seen. The node then looks itself, so one too many does no harm."""
        before = {}
        while context.is_active():
            now = {seen.vm: seen for seen in self.ObserveAll(None).bodies}
            yield from (pb.Change(vm=vm) for vm in now if before.get(vm) != now[vm])
            before = now
            time.sleep(0.25)

    # 3. The life of an instance. Each call may come twice, late, or after a crash in the middle of the one before.
    def claim(self, request, makes=False, needs=True):
        """Refuses a lower fence: it is a former owner's. What was removed under a fence is not made again under it."""
        record = self.record(request.vm)
        if request.fence < record["fence"] or makes and request.fence <= record["removed"]:
            raise Refusal("fenced", f"fence {request.fence} is too old: {record['fence']} was seen")
        if request.fence > record["fence"]:
            self.save(request, record)
        if needs and not record["instance"]:
            raise Refusal("not_found", f"there is no instance {request.vm}")
        return record

    def save(self, request, record):
        record["fence"] = request.fence
        keep(self.records / f"{request.vm}.json", record)

    def make_disks(self, order, record):
        """Makes the disks that are missing, but no blank one in place of one that a guest has written to."""
        place = self.instances / order.vm
        disks = [(place / f"disk{number}", disk) for number, disk in enumerate(order.machine.disks)]
        for path, _ in disks[:record["disks"]]:
            if not path.exists():
                raise Refusal("permanent", f"{path} is missing: mount its file system")
        place.mkdir(exist_ok=True)
        for path, disk in disks:
            if not path.exists():
                shutil.copyfile(disk.image or os.devnull, place / "new")
                os.replace(place / "new", path)
            os.truncate(path, max(path.stat().st_size, disk.size_mib << 20))
        record["disks"] = max(record["disks"], len(disks))

    def Prepare(self, order):
        record = self.claim(order, makes=True, needs=False)
        if order.disks_made:
            record["disks"] = len(order.machine.disks)
        self.make_disks(order, record)
        record["instance"] = record["instance"] or {"generation": None, "starts": 0, "reboots": order.reboots}
        self.save(order, record)

    def Start(self, order):
        record, place = self.claim(order), self.instances / order.vm
        self.make_disks(order, record)
        if place in guests():
            return
        keep(place / "ended", "crashed")  # unless somebody says otherwise
        starts, reboots = record["instance"]["starts"] + 1, max(record["instance"]["reboots"], order.reboots)
        record["instance"] = {"generation": order.generation, "starts": starts, "reboots": reboots}
        self.save(order, record)
        if not (place / "monitor").exists():
            os.mkfifo(place / "monitor")
        # In a session of its own, and with both ends of its monitor, the guest outlives this process.
        with open(place / "monitor", "r+b", buffering=0) as monitor, open(place / "console", "ab") as console:
            guest = subprocess.Popen(["sh", "-c", GUEST, MARK, place, order.name, str(order.machine.memory_mib)], cwd=place,
                                     stdin=monitor, stdout=console, stderr=console, start_new_session=True)
        while place not in guests() and guest.poll() is None:
            time.sleep(0.01)  # A process has its name a moment after it has begun.
        (place / "pid").write_text(str(guest.pid))  # for people

    def tell(self, request, order):
        with open(self.instances / request.vm / "monitor", "r+b", buffering=0) as monitor:
            monitor.write(f"{order}\n".encode())

    def has_guest(self, request, number=0):  # The guest is sent this signal.
        pid, _ = guests().get(self.instances / request.vm, (None, None))
        if pid:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, number)
        return pid is not None

    def Shutdown(self, request):
        self.claim(request)
        self.tell(request, "shutdown")

    def Reboot(self, request):
        record = self.claim(request)
        record["instance"]["reboots"] += 1
        self.save(request, record)
        self.tell(request, "reboot")

    def Pause(self, request, number=signal.SIGSTOP):
        self.claim(request)
        if not self.has_guest(request, number):
            raise Refusal("conflict", "the guest does not run")

    def Resume(self, request):
        self.Pause(request, signal.SIGCONT)

    def Kill(self, request, needs=True):
        self.claim(request, needs=needs)
        if self.has_guest(request):
            keep(self.instances / request.vm / "ended", "killed")
        deadline = time.monotonic() + 30
        while self.has_guest(request, signal.SIGKILL):
            if time.monotonic() > deadline:
                raise Refusal("ambiguous", "the guest does not end")
            time.sleep(0.01)

    def Release(self, request):
        self.Kill(request, needs=False)
        if (self.instances / request.vm).exists():
            shutil.rmtree(self.instances / request.vm)
        self.save(request, {"removed": request.fence, "disks": 0, "instance": None})

    # 4. Disks that belong to no VM: only people delete what a guest has written to.
    def SetAside(self, aside):
        self.Kill(aside, needs=False)
        instance, place = self.record(aside.vm)["instance"], self.instances / aside.vm
        if instance and instance["starts"] and place.exists():
            keep(place / "orphan.json", {"project": aside.project, "name": aside.name, "why": aside.why,
                                         "since_wall_ms": int(time.time() * 1000)})
            os.replace(place, self.orphans / f"{aside.vm}.{aside.fence}")
        self.Release(aside)

    def ListOrphans(self, request):
        running = guests()
        found = {place: json.loads((place / "orphan.json").read_text()) for place in self.orphans.iterdir()}
        for place in self.instances.iterdir():
            if place.name not in request.placed:
                found[place] = {"running": place in running, "why": "its VM is not placed on this host"}
        size = {place: sum(file.stat().st_blocks * 512 for file in place.iterdir()) for place in found}
        return pb.Orphans(orphans=[pb.Orphan(id=place.name, vm=place.name.split(".")[0], size_bytes=size[place], **known)
                                   for place, known in found.items()])

    def DeleteOrphan(self, request):
        for place in self.orphans.iterdir():
            if place.name == request.id:
                shutil.rmtree(place)

    def GetConsoleLog(self, request):
        with open(self.instances / request.vm / "console", "rb") as console:
            console.seek(request.offset)
            data = console.read(request.bytes_max)
        return pb.ConsoleLog(data=data, next_offset=request.offset + len(data))


def call(method, turn):
    """Carries out one call at a time. Any exception but a refusal tells the node that the call may have had its effect."""
    def answer(request, context):
        try:
            with turn:
                return method(request) or pb.Done()
        except Refusal as refusal:
            context.set_trailing_metadata([("novacron-kind", refusal.args[0])])
            context.abort(grpc.StatusCode.UNKNOWN, refusal.args[1])
    return answer


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--socket", required=True)
    parser.add_argument("--state", required=True, type=Path)
    options, _ = parser.parse_known_args()  # A node passes the rest of its [[host]] too.
    os.umask(0o077)
    signal.signal(signal.SIGCHLD, signal.SIG_IGN)  # The kernel forgets guests that have ended.
    driver, turn, servicer = Driver(options.state), threading.Lock(), rpc.DriverServicer()
    for name in dir(driver):
        if name[0].isupper():
            setattr(servicer, name, call(getattr(driver, name), turn))
    servicer.Changes = driver.changes
    server = grpc.server(ThreadPoolExecutor(16))
    rpc.add_DriverServicer_to_server(servicer, server)
    server.add_insecure_port(f"unix:{options.socket}")
    server.start()
    server.wait_for_termination()


if __name__ == "__main__":
    main()
