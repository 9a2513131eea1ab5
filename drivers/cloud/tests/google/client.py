"""Runs Google's client, google-cloud-compute, against the mock.

client.py URL KEY use ZONE            makes all of the driver's calls, and fails unless the mock behaves as documented
client.py URL KEY read ZONE NAME      prints a machine
client.py URL KEY gone ZONE NAME      checks that a machine's disk is deleted
client.py URL KEY preempt ZONE NAME   preempts a machine
client.py URL KEY copy ZONE NAME      creates a machine with the labels of a NovaCron machine"""
import sys
import time
import uuid

from google.api_core import exceptions
from google.auth.transport import requests
from google.cloud import compute_v1 as compute
from google.oauth2 import credentials as oauth2, service_account

url, key, task, zone, *name = sys.argv[1:]
account = service_account.Credentials.from_service_account_file(key, scopes=["https://www.googleapis.com/auth/compute"])
account.refresh(requests.Request())
# By itself the client would sign each request with the key.
credentials, project = oauth2.Credentials(account.token), account.project_id


def client(of):
    return of(credentials=credentials, client_options={"api_endpoint": url})


machines, disks, operations = client(compute.InstancesClient), client(compute.DisksClient), client(compute.ZoneOperationsClient)


def done(operation):
    """Polls an operation until it ends. The client's own polling ignores the endpoint and would contact Google."""
    for _ in range(100):
        seen = operations.get(project=project, zone=zone, operation=operation.name)
        if seen.status == compute.Operation.Status.DONE:
            if seen.error.errors:
                raise exceptions.from_http_status(seen.http_error_status_code, seen.error.errors[0].code)
            return
        time.sleep(0.1)
    raise AssertionError(f"{operation.name} does not end")


def refused(error, call, **request):
    try:
        done(call(**request))
    except error:
        return
    raise AssertionError(f"{request} was not refused with {error}")


def order(name, machine_type, **more):
    start = compute.AttachedDiskInitializeParams(source_image="projects/debian-cloud/global/images/family/debian-12")
    return compute.Instance(
        name=name, machine_type=f"zones/{zone}/machineTypes/{machine_type}", **{"labels": {"made-by": "client"}, **more},
        disks=[compute.AttachedDisk(boot=True, auto_delete=True, initialize_params=start)],
        network_interfaces=[compute.NetworkInterface(network="global/networks/default")])


def use():
    here, it = {"project": project, "zone": zone}, {"project": project, "zone": zone, "instance": "client-1"}
    zones = [of.name for of in client(compute.ZonesClient).list(project=project)]
    types = [of.name for of in client(compute.MachineTypesClient).list(**here)]
    assert zone in zones and "e2-small" in types, (zones, types)
    image = client(compute.ImagesClient).get_from_family(project="debian-cloud", family="debian-12")
    wanted = order("client-1", "e2-small")
    request = compute.InsertInstanceRequest(**here, instance_resource=wanted, request_id=str(uuid.uuid4()))
    made, again = machines.insert(request=request), machines.insert(request=request)
    assert made.name == again.name
    done(made)
    refused(exceptions.Conflict, machines.insert, **here, instance_resource=wanted)
    refused(exceptions.BadRequest, machines.insert, **here, instance_resource=order("client-2", "none"))
    refused(exceptions.BadRequest, machines.insert, **here, instance_resource=order("Client 2", "e2-small"))
    # The zone is full, which only the operation reports.
    refused(exceptions.ServiceUnavailable, machines.insert, **here, instance_resource=order("client-2", "n2d-standard-48"))
    machine = machines.get(**it)
    assert machine.status == "RUNNING" and machine.disks[0].disk_size_gb == image.disk_size_gb, machine
    everywhere = machines.aggregated_list(project=project)
    assert "client-1" in [of.name for _, scope in everywhere for of in scope.instances]
    assert machines.get_serial_port_output(**it).contents
    smaller = compute.InstancesSetMachineTypeRequest(machine_type=f"zones/{zone}/machineTypes/e2-standard-2")
    refused(exceptions.BadRequest, machines.set_machine_type, **it, instances_set_machine_type_request_resource=smaller)
    done(machines.reset(**it))
    done(machines.stop(**it))
    done(machines.set_machine_type(**it, instances_set_machine_type_request_resource=smaller))
    done(machines.start(**it))
    assert machines.get(**it).machine_type.endswith("/e2-standard-2")
    done(machines.delete(**it))
    refused(exceptions.NotFound, machines.delete, **it)
    left = [of.name for _, scope in disks.aggregated_list(project=project) for of in scope.disks]
    assert "client-1" not in left and "client-2" in left, left
    done(disks.delete(**here, disk="client-2"))
    use_spot(here)


def use_spot(here):
    advice = client(compute.AdviceClient)
    spot = compute.CapacityHistoryRequestInstancePropertiesScheduling(provisioning_model="SPOT")

    def prices(machine_type):
        of = compute.CapacityHistoryRequestInstanceProperties(machine_type=machine_type, scheduling=spot)
        wanted = compute.CapacityHistoryRequest(types=["PRICE"], instance_properties=of)
        return advice.capacity_history(project=project, region=zone[:-2], capacity_history_request_resource=wanted).price_history

    assert prices("e2-small")[-1].list_price.nanos == 6_000_000
    try:
        raise AssertionError(prices("n2d-standard-224"))
    except exceptions.BadRequest:
        pass
    wanted = order("client-3", "e2-small", scheduling=compute.Scheduling(provisioning_model="SPOT"))
    done(machines.insert(**here, instance_resource=wanted))
    preempt("client-3")
    of_type = compute.AggregatedListGlobalOperationsRequest(
        project=project, filter='operationType = "compute.instances.preempted"')
    everywhere = client(compute.GlobalOperationsClient).aggregated_list(request=of_type)
    taken = [of.target_link for _, scope in everywhere for of in scope.operations]
    assert any(link.endswith(f"/zones/{zone}/instances/client-3") for link in taken), taken
    done(machines.delete(**here, instance="client-3"))


def preempt(called):
    """Simulates a preemption, as Google's documentation recommends."""
    done(machines.simulate_maintenance_event(project=project, zone=zone, instance=called))
    assert machines.get(project=project, zone=zone, instance=called).status == "TERMINATED"


def copy():
    """As "Create similar" does: the labels are those of another machine."""
    labels = {"novacron-cluster": str(uuid.uuid4()), "novacron-vm": str(uuid.uuid4()), "novacron-fence": "7"}
    done(machines.insert(project=project, zone=zone, instance_resource=order(name[0], "e2-small", labels=labels)))


def read():
    machine = machines.get(project=project, zone=zone, instance=name[0])
    disk = disks.get(project=project, zone=zone, disk=name[0])
    print(machine.status, machine.machine_type.split("/")[-1], *(f"{of.key}={of.value}" for of in machine.metadata.items))
    print(disk.size_gb, disk.type_.split("/")[-1], machine.disks[0].auto_delete)
    for labels in machine.labels, disk.labels:
        print(*sorted(f"{label}={value}" for label, value in labels.items()))


def gone():
    """Waits up to 10 s until the machine's disk is deleted."""
    for _ in range(100):
        try:
            disks.get(project=project, zone=zone, disk=name[0])
        except exceptions.NotFound:
            return
        time.sleep(0.1)
    raise AssertionError(f"disk {name[0]} is still there")


{"use": use, "read": read, "gone": gone, "copy": copy, "preempt": lambda: preempt(name[0])}[task]()
