"""Uses Microsoft's clients to validate the Azure mock, and to read back what the driver has created.

client.py URL             validates the mock: creates, changes and deletes a machine as Microsoft documents it
client.py URL ID          prints a machine and its attached resources
client.py URL GROUP       prints the disks, NICs and addresses in a resource group"""
import json
import re
import sys
import urllib.request

from azure.core.exceptions import HttpResponseError
from azure.core.pipeline.policies import SansIOHTTPPolicy
from azure.mgmt.compute import ComputeManagementClient
from azure.mgmt.network import NetworkManagementClient
from azure.mgmt.resource.resources import ResourceManagementClient
from azure.mgmt.resource.subscriptions import SubscriptionClient

URL = sys.argv[1]


class Credential:
    def get_token(self, *_scopes, **_more):
        raise NotImplementedError


class Authorization(SansIOHTTPPolicy):
    """The SDK's own policy sends a token only over TLS."""

    def on_request(self, request):
        request.http_request.headers["Authorization"] = "Bearer a-token"


def client(kind, *more):
    return kind(Credential(), *more, base_url=URL, credential_scopes=["x"], authentication_policy=Authorization(),
                polling_interval=0, retry_total=0)


subscription = next(iter(client(SubscriptionClient).subscriptions.list())).subscription_id
compute, network = client(ComputeManagementClient, subscription), client(NetworkManagementClient, subscription)
GROUP = "novacron"


def power(name):
    statuses = compute.virtual_machines.get(GROUP, name, expand="instanceView").instance_view.statuses
    return statuses[-1].code


def refused(code, call, *arguments, **more):
    try:
        call(*arguments, **more)
    except HttpResponseError as error:
        assert error.error.code == code, error
    else:
        sys.exit(f"not refused with {code}")


def wanted(subnet, size):
    address = {"name": "a", "sku": {"name": "Standard"}, "properties": {"deleteOption": "Delete", "publicIPAllocationMethod": "Static"}}
    card = {"name": "theirs", "properties": {"deleteOption": "Delete", "ipConfigurations": [
        {"name": "a", "properties": {"subnet": {"id": subnet}, "publicIPAddressConfiguration": address}}]}}
    image = {"publisher": "Debian", "offer": "debian-12", "sku": "12-gen2", "version": "latest"}
    return {"location": "northeurope", "tags": {"whose": "theirs"}, "zones": ["2"], "properties": {
        "hardwareProfile": {"vmSize": size},
        "storageProfile": {"imageReference": image, "osDisk": {"createOption": "FromImage", "deleteOption": "Delete"}},
        "osProfile": {"computerName": "theirs", "adminUsername": "ann", "adminPassword": "Pa55word!"},
        "networkProfile": {"networkApiVersion": "2022-11-01", "networkInterfaceConfigurations": [card]}}}


def names(items):
    return [item.name for item in items if "theirs" in item.name]


def prove():
    locations = {it.name: it for it in client(SubscriptionClient).subscriptions.list_locations(subscription)}
    assert [it.logical_zone for it in locations["northeurope"].availability_zone_mappings] == ["1", "2", "3"]
    sizes = {it.name: it for it in compute.resource_skus.list(filter="location eq 'northeurope'")}
    assert {"vCPUs", "MemoryGB"} <= {it.name for it in sizes["Standard_D2as_v5"].capabilities}
    client(ResourceManagementClient, subscription).resource_groups.create_or_update(GROUP, {"location": "northeurope"})
    space = {"addressSpace": {"addressPrefixes": ["10.1.0.0/16"]}, "subnets": [{"name": "a", "properties": {"addressPrefix": "10.1.0.0/16"}}]}
    made = network.virtual_networks.begin_create_or_update(GROUP, "theirs", {"location": "northeurope", "properties": space}).result()
    subnet = f"{made.id}/subnets/a"

    machines = compute.virtual_machines
    body = wanted(subnet, "Standard_D2as_v5")
    machine = machines.begin_create_or_update(GROUP, "theirs", body).result()
    assert (machine.provisioning_state, machine.zones) == ("Succeeded", ["2"]), machine
    refused("PreconditionFailed", machines.begin_create_or_update, GROUP, "theirs", body, if_none_match="*")

    def raw(**more):
        """Returns bytes, which the SDK sends unchanged. It would correct any other body."""
        return json.dumps({**body, **more}).encode()

    refused("InvalidRequestContent", machines.begin_create_or_update, GROUP, "other", raw(size="large"))
    refused("InvalidParameter", machines.begin_create_or_update, GROUP, "other", raw(zones="2"))
    refused("InvalidParameter", machines.begin_create_or_update, GROUP, "other", b"{}")
    assert names(machines.list_by_location("northeurope")) == names(machines.list_all(status_only="true")) == ["theirs"]
    card, = network.network_interfaces.list(GROUP)
    assert card.virtual_machine.id == machine.id
    refused("NicInUse", network.network_interfaces.begin_delete, GROUP, card.name)
    machines.begin_deallocate(GROUP, "theirs").result()
    assert power("theirs") == "PowerState/deallocated"
    machines.begin_update(GROUP, "theirs", {"properties": {"hardwareProfile": {"vmSize": "Standard_E2as_v5"}}}).result()
    refused("PreconditionFailed", machines.begin_update, GROUP, "theirs", {"tags": {}}, if_match=machine.etag)
    now = machines.begin_update(GROUP, "theirs", {"tags": {"a": "b"}}, if_match=machines.get(GROUP, "theirs").etag).result()
    assert now.tags == {"a": "b"}, now
    machines.begin_start(GROUP, "theirs").result()
    machines.begin_restart(GROUP, "theirs").result()
    assert power("theirs") == "PowerState/running"
    assert machines.retrieve_boot_diagnostics_data(GROUP, "theirs").serial_console_log_blob_uri.startswith(URL)
    machines.begin_delete(GROUP, "theirs", force_deletion=True).result()
    assert not [*network.network_interfaces.list(GROUP), *network.public_ip_addresses.list(GROUP), *compute.disks.list_by_resource_group(GROUP)]

    # A failed creation leaves the NIC and the address behind.
    poller = machines.begin_create_or_update(GROUP, "theirs", wanted(subnet, "Standard_D96as_v5"))
    refused("AllocationFailed", poller.result)
    assert machines.get(GROUP, "theirs").provisioning_state == "Failed"
    machines.begin_delete(GROUP, "theirs").result()
    (card,), (address,) = network.network_interfaces.list(GROUP), network.public_ip_addresses.list(GROUP)
    refused("PublicIPAddressCannotBeDeleted", network.public_ip_addresses.begin_delete, GROUP, address.name)
    network.network_interfaces.begin_delete(GROUP, card.name).result()
    network.public_ip_addresses.begin_delete(GROUP, address.name).result()
    upload()


def upload():
    """A disk becomes an image once it is written and closed."""
    size = (20 << 20) + 512
    data = {"create_option": "Upload", "upload_size_bytes": size}
    disk = compute.disks.begin_create_or_update(GROUP, "theirs", {"location": "northeurope", "creation_data": data}).result()
    source = {"os_type": "Linux", "os_state": "Generalized", "managed_disk": {"id": disk.id}}
    image = {"location": "northeurope", "hyper_v_generation": "V2", "storage_profile": {"os_disk": source}}
    url = compute.disks.begin_grant_access(GROUP, "theirs", {"access": "Write", "duration_in_seconds": 60}).result().access_sas
    refused("OperationNotAllowed", compute.images.begin_create_or_update, GROUP, "theirs", image)
    refused("OperationNotAllowed", compute.disks.begin_delete, GROUP, "theirs")
    headers = {"x-ms-page-write": "update", "x-ms-range": f"bytes={size - 512}-{size - 1}"}
    page = urllib.request.Request(f"{url}&comp=page", b"conectix".ljust(512, b"\0"), headers, method="PUT")
    assert urllib.request.urlopen(page).status == 201
    compute.disks.begin_revoke_access(GROUP, "theirs").result()
    assert compute.images.begin_create_or_update(GROUP, "theirs", image).result().provisioning_state == "Succeeded"
    compute.disks.begin_delete(GROUP, "theirs").result()


def list_all(group):
    """Strips the random suffix that Azure adds to the names of NICs and addresses."""
    there = [*compute.disks.list_by_resource_group(group), *network.network_interfaces.list(group), *network.public_ip_addresses.list(group)]
    print(*sorted(re.sub("-[0-9a-f]{8}$", "", it.name) for it in there))


def tell(id):
    name = id.split("/")[-1]
    machine = compute.virtual_machines.get(GROUP, name)
    disk, = [it for it in compute.disks.list_by_resource_group(GROUP) if it.managed_by.lower() == id]
    card, = [it for it in network.network_interfaces.list(GROUP) if it.virtual_machine and it.virtual_machine.id.lower() == id]
    address = next(it for it in network.public_ip_addresses.list(GROUP) if it.id == card.ip_configurations[0].public_ip_address.id)
    system = machine.os_profile
    print(machine.hardware_profile.vm_size, machine.location, machine.zones[0], disk.disk_size_gb, address.sku.name)
    print(system.custom_data, system.linux_configuration.disable_password_authentication)
    for of in machine, disk, card, address:
        print(*sorted(f"{key}={value}" for key, value in of.tags.items()))


if len(sys.argv) < 3:
    prove()
elif sys.argv[2].startswith("/"):
    tell(sys.argv[2])
else:
    list_all(sys.argv[2])
