"""A small model of Compute Engine that follows Google's documentation: operations take time and may fail, a request id is
executed once, and a disk with autoDelete is deleted with its machine."""
import base64
import hashlib
import json
import re
import time
import uuid
from datetime import datetime, timezone

from description import Refused, invalid

PROJECT, EMAIL = "shop-1", "novacron@shop-1.iam.gserviceaccount.com"
REGIONS = {"europe-west3": "abc", "europe-west4": "a", "us-central1": "abcf"}
# CPUs, MiB, whether the CPUs are shared, and the letters of the zones that have no capacity for the type.
TYPES = {"e2-small": (2, 2048, True, ""), "e2-standard-2": (2, 8192, False, ""), "e2-standard-4": (4, 16384, False, ""),
         "n2d-standard-48": (48, 196608, False, "ab"), "n2d-standard-224": (224, 917504, False, ""),
         "t2a-standard-1": (1, 4096, False, "")}
ARM, ONLY_IN_A = {"t2a-standard-1"}, {"t2a-standard-1"}
# There are no spot machines of these types.
NEVER_SPOT = {"n2d-standard-224"}
PREEMPTED = "compute.instances.preempted"
IMAGES = {"debian-cloud": {"debian-12-bookworm-v20261201": ("debian-12", 10)}, PROJECT: {"mine": ("", 15)}}
CPUS_MAX = 200
# The largest page size, whatever the request asks for.
PAGE = 3
TAKES_SECONDS = 0.3

instances, disks, operations, requests = {}, {}, {}, {}


def now():
    return datetime.now(timezone.utc).isoformat(timespec="milliseconds").replace("+00:00", "Z")


def url(path):
    return f"https://www.googleapis.com/compute/v1/projects/{PROJECT}/{path}"


def number():
    return str(uuid.uuid4().int >> 66)


def settle():
    """Completes the operations that are due."""
    for operation in operations.values():
        if operation["status"] != "DONE" and time.monotonic() >= operation["until"]:
            operation["status"], operation["progress"], operation["endTime"] = "DONE", 100, now()
            error = operation["effect"]()
            if error:
                status, code, message = error
                operation["httpErrorStatusCode"], operation["httpErrorMessage"] = status, "REFUSED"
                operation["error"] = {"errors": [{"code": code, "message": message}]}


def begin(kind, zone, target, effect):
    name = f"operation-{number()}"
    operations[name] = {
        "kind": "compute#operation", "id": number(), "name": name, "zone": url(f"zones/{zone}"), "operationType": kind,
        "targetLink": url(f"zones/{zone}/{target}"), "status": "RUNNING", "progress": 0, "insertTime": now(), "startTime": now(),
        "user": EMAIL, "selfLink": url(f"zones/{zone}/operations/{name}"),
        "until": time.monotonic() + TAKES_SECONDS, "effect": effect}
    return operations[name]


def of_zone(zone):
    if zone[-2:-1] != "-" or zone[-1] not in REGIONS.get(zone[:-2], ""):
        raise Refused(404, "notFound", f"The resource 'projects/{PROJECT}/zones/{zone}' was not found")
    return zone


def of_type(text, zone):
    name = re.sub(f"^(.*/)?zones/{zone}/machineTypes/", "", text)
    if name not in TYPES or (name in ONLY_IN_A and zone[-1] != "a"):
        raise invalid(f"Invalid value for field 'resource.machineType': '{text}'. Machine type with name '{name}' does not exist "
                      f"in zone '{zone}'.")
    return name


def existing(zone, instance):
    if (zone, instance) not in instances:
        raise Refused(404, "notFound", f"The resource 'projects/{PROJECT}/zones/{zone}/instances/{instance}' was not found")
    return instances[zone, instance]


def get_image(project, image):
    if image not in IMAGES.get(project, {}):
        raise Refused(404, "notFound", f"The resource 'projects/{project}/global/images/{image}' was not found")
    family, gib = IMAGES[project][image]
    return {"kind": "compute#image", "id": number(), "name": image, "diskSizeGb": str(gib), "architecture": "X86_64",
            "status": "READY", **({"family": family} if family else {})}


def get_family(project, family):
    images = [name for name, (of, _) in IMAGES.get(project, {}).items() if of == family]
    return get_image(project, max(images, default=f"family/{family}"))


def used_cpus():
    return sum(TYPES[of["machineType"].split("/")[-1]][0] for of in instances.values() if of["status"] != "TERMINATED")


def make_disk(zone, name, of):
    wanted = of.get("initializeParams", {})
    source = re.fullmatch(r"(?:.*projects/([^/]+)/)?global/images/(family/)?([^/]+)", wanted.get("sourceImage", ""))
    if not source:
        raise invalid(f"Invalid value for field 'resource.disks[0].initializeParams.sourceImage': '{wanted.get('sourceImage')}'.")
    image = (get_family if source[2] else get_image)(source[1] or PROJECT, source[3])
    gib = int(wanted.get("diskSizeGb", image["diskSizeGb"]))
    if gib < int(image["diskSizeGb"]):
        raise invalid(f"Invalid value for field 'resource.disks[0].initializeParams.diskSizeGb': '{gib}'. Requested disk size "
                      f"cannot be smaller than the image size ({image['diskSizeGb']} GB)")
    check_labels(wanted.get("labels", {}))
    return {"kind": "compute#disk", "id": number(), "name": name, "zone": url(f"zones/{zone}"), "sizeGb": str(gib),
            "status": "READY",
            "type": wanted.get("diskType", url(f"zones/{zone}/diskTypes/pd-standard")), "labels": wanted.get("labels", {}),
            "users": [], "selfLink": url(f"zones/{zone}/disks/{name}")}


def check_labels(labels):
    for name, value in labels.items():
        if not re.fullmatch("[a-z][a-z0-9_-]{0,62}", name) or not re.fullmatch("[a-z0-9_-]{0,63}", value):
            raise invalid(f"Invalid value for field 'resource.labels': '{name}={value}'.")
    if len(labels) > 64:
        raise invalid("Invalid value for field 'resource.labels': too many.")


def fingerprint(labels):
    return base64.urlsafe_b64encode(hashlib.sha256(json.dumps(labels, sort_keys=True).encode()).digest()[:8]).decode()


def terms(wanted):
    """Returns a machine's scheduling options. Most of them are fixed for a spot machine."""
    if wanted.get("provisioningModel") != "SPOT":
        return {"provisioningModel": "STANDARD", "preemptible": False, "automaticRestart": True, **wanted}
    if wanted.get("automaticRestart") or wanted.get("onHostMaintenance") == "MIGRATE":
        raise invalid("Scheduling must have preemptible be false when automaticRestart is true.")
    fixed = {"preemptible": True, "automaticRestart": False, "onHostMaintenance": "TERMINATE"}
    return {"instanceTerminationAction": "STOP", **wanted, **fixed}


def insert(zone, body, query, **_):
    name, place = body["name"], (of_zone(zone), body["name"])
    machine = of_type(body.get("machineType", ""), zone)
    if place in instances:
        raise Refused(409, "alreadyExists", f"The resource 'projects/{PROJECT}/zones/{zone}/instances/{name}' already exists")
    if used_cpus() + TYPES[machine][0] > CPUS_MAX:
        raise Refused(403, "quotaExceeded", f"Quota 'CPUS' exceeded.  Limit: {CPUS_MAX}.0 in region {zone[:-2]}.")
    check_labels(body.get("labels", {}))
    boot = [disk for disk in body.get("disks", []) if disk.get("boot")]
    if len(boot) != 1 or not body.get("networkInterfaces"):
        raise invalid("Invalid value for field 'resource.disks': a boot disk and a network interface must be specified.")
    scheduling = terms(body.get("scheduling", {}))
    if scheduling["preemptible"] and machine in NEVER_SPOT:
        raise invalid(f"Invalid value for field 'resource.scheduling': machine type {machine} cannot be preemptible.")
    # Reuse an existing disk.
    disk = disks.get(place) or make_disk(zone, name, boot[0])
    outside = [{"kind": "compute#accessConfig", **of, "natIP": f"203.0.113.{len(instances) % 250 + 1}"}
               for of in body["networkInterfaces"][0].get("accessConfigs", [])]
    instance = {
        "kind": "compute#instance", "id": number(), "name": name, "zone": url(f"zones/{zone}"), "status": "PROVISIONING",
        "machineType": url(f"zones/{zone}/machineTypes/{machine}"), "labels": body.get("labels", {}),
        "labelFingerprint": fingerprint(body.get("labels", {})), "scheduling": scheduling, "deletionProtection": False,
        "metadata": {"kind": "compute#metadata", **body.get("metadata", {})}, "creationTimestamp": now(),
        "networkInterfaces": [{"kind": "compute#networkInterface", "name": "nic0", "network": url("global/networks/default"),
                               "networkIP": f"10.156.0.{len(instances) % 250 + 2}", "accessConfigs": outside}],
        "disks": [{"kind": "compute#attachedDisk", "boot": True, "autoDelete": boot[0].get("autoDelete", False),
                   "source": disk["selfLink"], "diskSizeGb": disk["sizeGb"], "type": "PERSISTENT", "mode": "READ_WRITE"}],
        "selfLink": url(f"zones/{zone}/instances/{name}")}
    instances[place], disks[place] = instance, disk
    disk["users"] = [instance["selfLink"]]

    def made():
        if instances.get(place) is not instance:
            return 409, "RESOURCE_NOT_FOUND", "The instance was deleted meanwhile."
        if zone[-1] not in TYPES[machine][3]:
            instance["status"] = "RUNNING"
            return None
        # The machine is deleted but its disk stays, as users have reported of the real service.
        del instances[place]
        disk["users"] = []
        return (503, "ZONE_RESOURCE_POOL_EXHAUSTED_WITH_DETAILS",
                f"The zone 'projects/{PROJECT}/zones/{zone}' does not have enough resources available to fulfill the request.")

    return begin("insert", zone, f"instances/{name}", made)


def turn(kind, between, after):
    """Returns the handler for an operation that changes a machine's status."""
    def change(zone, instance, **_):
        machine = existing(zone, instance)
        if machine["status"] != after:
            machine["status"] = between
        return begin(kind, zone, f"instances/{instance}", lambda: machine.update(status=after))
    return change


def reset(zone, instance, **_):
    if existing(zone, instance)["status"] != "RUNNING":
        raise Refused(400, "resourceNotReady", f"The resource 'projects/{PROJECT}/zones/{zone}/instances/{instance}' is not ready")
    return begin("reset", zone, f"instances/{instance}", lambda: None)


def delete(zone, instance, **_):
    machine, place = existing(zone, instance), (zone, instance)
    machine["status"] = "STOPPING"

    def gone():
        if not instances.pop(place, None):
            return
        if machine["disks"][0]["autoDelete"]:
            del disks[place]
        else:
            disks[place]["users"] = []

    return begin("delete", zone, f"instances/{instance}", gone)


def set_type(zone, instance, body, **_):
    machine, name = existing(zone, instance), of_type(body.get("machineType", ""), zone)
    if machine["status"] != "TERMINATED":
        raise invalid("Invalid resource usage: 'Instance must be stopped to change its machine type.'.")
    link = url(f"zones/{zone}/machineTypes/{name}")
    return begin("setMachineType", zone, f"instances/{instance}", lambda: machine.update(machineType=link))


def set_labels(zone, instance, body, **_):
    machine, labels = existing(zone, instance), body.get("labels", {})
    check_labels(labels)
    if body.get("labelFingerprint") != machine["labelFingerprint"]:
        raise Refused(412, "conditionNotMet", "Labels fingerprint either invalid or resource labels have changed")
    new = {"labels": labels, "labelFingerprint": fingerprint(labels)}
    return begin("setLabels", zone, f"instances/{instance}", lambda: machine.update(new))


def simulate_maintenance(zone, instance, **_):
    """Preempts a spot machine. Like Google, it records that as a system operation that is done at once."""
    machine, target = existing(zone, instance), f"instances/{instance}"

    def taken():
        machine["status"] = "TERMINATED"

    if machine["scheduling"]["preemptible"]:
        machine["status"], name = "STOPPING", f"systemevent-{number()}"
        operations[name] = {
            "kind": "compute#operation", "id": number(), "name": name, "zone": url(f"zones/{zone}"), "operationType": PREEMPTED,
            "targetLink": url(f"zones/{zone}/{target}"), "targetId": machine["id"], "status": "DONE", "progress": 100,
            "statusMessage": "Instance was preempted.", "user": "system", "insertTime": now(), "startTime": now(), "endTime": now(),
            "selfLink": url(f"zones/{zone}/operations/{name}")}
        return begin("compute.instances.simulateMaintenanceEvent", zone, target, taken)
    return begin("compute.instances.simulateMaintenanceEvent", zone, target, lambda: None)


def spot_prices(region, body, **_):
    """Returns the price history of a spot machine. The current price is 0.3 cents per CPU."""
    wanted = body.get("instanceProperties", {})
    machine = wanted.get("machineType")
    if wanted.get("scheduling", {}).get("provisioningModel") != "SPOT" or machine not in TYPES or machine in NEVER_SPOT:
        raise invalid(f"Invalid value for field 'resource.instanceProperties': there are no spot prices of '{machine}'.")
    price = lambda month, next_month, nanos: {
        "interval": {"startTime": f"2026-{month}-01T08:00:00Z", "endTime": f"2026-{next_month}-01T08:00:00Z"},
        "listPrice": {"currencyCode": "USD", "units": "0", "nanos": nanos * TYPES[machine][0]}}
    return {"location": url(f"regions/{region}"), "machineType": machine,
            "priceHistory": [price("10", "11", 9_000_000), price("11", "12", 3_000_000)]}


def get_disk(zone, disk, **_):
    if (zone, disk) not in disks:
        raise Refused(404, "notFound", f"The resource 'projects/{PROJECT}/zones/{zone}/disks/{disk}' was not found")
    return disks[zone, disk]


def delete_disk(zone, disk, **_):
    if get_disk(zone, disk)["users"]:
        raise Refused(400, "resourceInUseByAnotherResource", f"The disk resource '{disk}' is already being used")
    return begin("delete", zone, f"disks/{disk}", lambda: disks.pop((zone, disk), None) and None)


def get_operation(zone, operation, **_):
    if operation not in operations:
        raise Refused(404, "notFound", f"The resource 'projects/{PROJECT}/zones/{zone}/operations/{operation}' was not found")
    return operations[operation]


def page(items, query, kind):
    """Returns a page of a list, with the token of the next. Deletions between requests move no item to another page."""
    place = lambda of: f"{of.get('zone', '')} {of['name']}"
    left = sorted((of for of in items if place(of) > query.get("pageToken", "")), key=place)
    size = min(int(query.get("maxResults", "500")), PAGE)
    rest = {"nextPageToken": place(left[size - 1])} if len(left) > size else {}
    return left[:size], {"kind": f"compute#{kind}", "id": f"projects/{PROJECT}", **rest}


def listed(items, kind):
    def answer(query, **names):
        part, rest = page(items(**names), query, kind)
        return {**rest, "items": part}
    return answer


def everywhere(what, table, field):
    """Returns the handler for a list across all zones. It supports only equality filters on `field`."""
    def answer(query, **_):
        conditions = query.get("filter", "")
        wanted = re.findall(rf'\(?({field}) = "([^"]*)"\)?', conditions)
        if " ".join(f'({name} = "{value}")' for name, value in wanted) not in (conditions, f"({conditions})"):
            raise invalid(f"Invalid value for field 'filter': '{conditions}'.")
        text = lambda of, name: of["labels"].get(name[7:]) if name.startswith("labels.") else of[name]
        found = [of for of in table.values() if all(text(of, name) == value for name, value in wanted)]
        part, rest = page(found, query, f"{what[:-1]}AggregatedList")
        scopes = {}
        for zone in zones():
            here = [of for of in part if of["zone"] == zone["selfLink"]]
            warning = {"code": "NO_RESULTS_ON_PAGE", "message": "There are no results for this scope on this page."}
            scopes[f"zones/{zone['name']}"] = {what: here} if here else {"warning": warning}
        return {**rest, "items": scopes}
    return answer


def zones(**_):
    return [{"kind": "compute#zone", "id": "1", "name": f"{region}-{letter}", "status": "UP", "region": url(f"regions/{region}"),
             "selfLink": url(f"zones/{region}-{letter}")} for region, letters in REGIONS.items() for letter in letters]


def machine_types(zone, **_):
    return [{"kind": "compute#machineType", "id": "1", "name": name, "guestCpus": cpus, "memoryMb": mib, "isSharedCpu": shared,
             "architecture": "ARM64" if name in ARM else "X86_64", "zone": zone}
            for name, (cpus, mib, shared, _) in TYPES.items() if name not in ONLY_IN_A or of_zone(zone)[-1] == "a"]


def console(zone, instance, query, **_):
    text, start = f"{existing(zone, instance)['name']} login: ", int(query.get("start", "0"))
    return {"kind": "compute#serialPortOutput", "contents": text[start:], "start": str(start), "next": str(len(text))}


ANSWERS = {
    "zones.list": listed(zones, "zoneList"),
    "machineTypes.list": listed(machine_types, "machineTypeList"),
    "images.get": lambda project, image, **_: get_image(project, image),
    "images.getFromFamily": lambda project, family, **_: get_family(project, family),
    "instances.list": listed(lambda zone, **_: [of for (at, _), of in instances.items() if at == zone], "instanceList"),
    "instances.aggregatedList": everywhere("instances", instances, r"labels\.[\w-]+"),
    "instances.get": lambda zone, instance, **_: existing(zone, instance),
    "instances.getSerialPortOutput": console,
    "instances.insert": insert,
    "instances.start": turn("start", "STAGING", "RUNNING"),
    "instances.stop": turn("stop", "STOPPING", "TERMINATED"),
    "instances.reset": reset,
    "instances.setLabels": set_labels,
    "instances.setMachineType": set_type,
    "instances.simulateMaintenanceEvent": simulate_maintenance,
    "instances.delete": delete,
    "disks.aggregatedList": everywhere("disks", disks, r"labels\.[\w-]+"),
    "disks.get": get_disk,
    "disks.delete": delete_disk,
    "zoneOperations.get": get_operation,
    "globalOperations.aggregatedList": everywhere("operations", operations, "operationType"),
    "advice.capacityHistory": spot_prices,
}


def act(method, names, query, body):
    """Executes a request that has passed the schema checks."""
    known = ANSWERS.get(method["id"].removeprefix("compute."))
    if not known:
        raise Refused(501, "notImplemented", f"{method['id']} is not in this mock")
    if method["httpMethod"] == "GET" or "requestId" not in query:
        return known(query=query, body=body, **names)
    if uuid.UUID(query["requestId"]).int == 0:
        raise Refused(400, "invalid", "Invalid value for field 'requestId': must not be zero.")
    if query["requestId"] not in requests:
        requests[query["requestId"]] = known(query=query, body=body, **names)
    return requests[query["requestId"]]
