//! Tests with OVF files as VMware and VirtualBox write them.

use super::*;

const VMWARE: &str = r#"<?xml version="1.0" encoding="UTF-8"?>
<Envelope xmlns="http://schemas.dmtf.org/ovf/envelope/1" xmlns:ovf="http://schemas.dmtf.org/ovf/envelope/1"
    xmlns:rasd="http://schemas.dmtf.org/wbem/wscim/1/cim-schema/2/CIM_ResourceAllocationSettingData"
    xmlns:vmw="http://www.vmware.com/schema/ovf">
  <References>
    <File ovf:href="My%20Web-disk1.vmdk" ovf:id="file1" ovf:size="131584"/>
    <File ovf:href="My%20Web-file1.nvram" ovf:id="file2" ovf:size="8684"/>
  </References>
  <DiskSection>
    <Info>Virtual disk information</Info>
    <Disk ovf:capacity="16" ovf:capacityAllocationUnits="byte * 2^30" ovf:diskId="vmdisk1" ovf:fileRef="file1"/>
    <Disk ovf:capacity="4" ovf:capacityAllocationUnits="byte * 2^30" ovf:diskId="vmdisk2"/>
  </DiskSection>
  <DeploymentOptionSection>
    <Configuration ovf:id="small"/>
    <Configuration ovf:id="large" ovf:default="true"/>
  </DeploymentOptionSection>
  <VirtualSystem ovf:id="My Web">
    <Info>A virtual machine</Info>
    <Name>My Web</Name>
    <VirtualHardwareSection>
      <Item ovf:configuration="small">
        <rasd:ElementName>1 virtual CPU</rasd:ElementName><rasd:InstanceID>1</rasd:InstanceID>
        <rasd:ResourceType>3</rasd:ResourceType><rasd:VirtualQuantity>1</rasd:VirtualQuantity>
      </Item>
      <Item ovf:configuration="medium large">
        <rasd:ElementName>2 virtual CPUs</rasd:ElementName><rasd:InstanceID>1</rasd:InstanceID>
        <rasd:ResourceType>3</rasd:ResourceType><rasd:VirtualQuantity>2</rasd:VirtualQuantity>
      </Item>
      <Item>
        <rasd:AllocationUnits>byte * 2^20</rasd:AllocationUnits><rasd:ElementName>4096MB of memory</rasd:ElementName>
        <rasd:ResourceType>4</rasd:ResourceType><rasd:VirtualQuantity>4096</rasd:VirtualQuantity>
      </Item>
      <Item>
        <rasd:ElementName>SCSI controller 0</rasd:ElementName><rasd:InstanceID>3</rasd:InstanceID>
        <rasd:ResourceType>6</rasd:ResourceType>
      </Item>
      <Item>
        <rasd:ElementName>Hard disk 1</rasd:ElementName><rasd:HostResource>ovf:/disk/vmdisk1</rasd:HostResource>
        <rasd:Parent>3</rasd:Parent><rasd:ResourceType>17</rasd:ResourceType>
      </Item>
      <Item>
        <rasd:ElementName>Hard disk 2</rasd:ElementName><rasd:HostResource>ovf:/disk/vmdisk2</rasd:HostResource>
        <rasd:Parent>3</rasd:Parent><rasd:ResourceType>17</rasd:ResourceType>
      </Item>
      <Item>
        <rasd:Connection>VM Network</rasd:Connection><rasd:ElementName>Network adapter 1</rasd:ElementName>
        <rasd:ResourceSubType>VmxNet3</rasd:ResourceSubType><rasd:ResourceType>10</rasd:ResourceType>
      </Item>
      <Item ovf:required="false">
        <rasd:ElementName>Video card</rasd:ElementName><rasd:ResourceType>24</rasd:ResourceType>
      </Item>
      <vmw:Config ovf:required="false" vmw:key="firmware" vmw:value="efi"/>
      <vmw:Config ovf:required="false" vmw:key="bootOptions.efiSecureBootEnabled" vmw:value="true"/>
    </VirtualHardwareSection>
  </VirtualSystem>
</Envelope>"#;

const VIRTUALBOX: &str = r#"<?xml version="1.0"?>
<Envelope ovf:version="2.0" xmlns="http://schemas.dmtf.org/ovf/envelope/2" xmlns:ovf="http://schemas.dmtf.org/ovf/envelope/2"
    xmlns:rasd="urn:rasd" xmlns:epasd="urn:epasd" xmlns:sasd="urn:sasd" xmlns:vbox="http://www.virtualbox.org/ovf/machine">
  <References>
    <File ovf:id="file1" ovf:href="db-disk001.vmdk"/><File ovf:id="file2" ovf:href="db-disk002.vmdk"/>
  </References>
  <DiskSection>
    <Disk ovf:capacity="8589934592" ovf:diskId="vmdisk1" ovf:fileRef="file1"/>
    <Disk ovf:capacity="8589934592" ovf:diskId="vmdisk2" ovf:fileRef="file2"/>
  </DiskSection>
  <VirtualSystem ovf:id="db">
    <VirtualHardwareSection>
      <Item><rasd:Caption>1 virtual CPU</rasd:Caption><rasd:ResourceType>3</rasd:ResourceType>
        <rasd:VirtualQuantity>1</rasd:VirtualQuantity></Item>
      <Item><rasd:AllocationUnits>MegaBytes</rasd:AllocationUnits><rasd:Caption>1024 MB of memory</rasd:Caption>
        <rasd:ResourceType>4</rasd:ResourceType><rasd:VirtualQuantity>1024</rasd:VirtualQuantity></Item>
      <Item><rasd:Caption>sataController0</rasd:Caption><rasd:InstanceID>5</rasd:InstanceID>
        <rasd:ResourceSubType>AHCI</rasd:ResourceSubType><rasd:ResourceType>20</rasd:ResourceType></Item>
      <StorageItem><sasd:Caption>disk1</sasd:Caption><sasd:HostResource>/disk/vmdisk1</sasd:HostResource>
        <sasd:Parent>5</sasd:Parent><sasd:ResourceType>17</sasd:ResourceType></StorageItem>
      <EthernetPortItem><epasd:Caption>Ethernet adapter on 'NAT'</epasd:Caption><epasd:Connection>NAT</epasd:Connection>
        <epasd:ResourceType>10</epasd:ResourceType></EthernetPortItem>
      <StorageItem><sasd:Caption>disk2</sasd:Caption><sasd:HostResource>/disk/vmdisk2</sasd:HostResource>
        <sasd:Parent>5</sasd:Parent><sasd:ResourceType>17</sasd:ResourceType></StorageItem>
    </VirtualHardwareSection>
    <vbox:Machine><Hardware><TrustedPlatformModule type="v2_0"/><Firmware type="EFI"/></Hardware></vbox:Machine>
  </VirtualSystem>
</Envelope>"#;

#[test]
fn exported_files_become_specs_and_disks() {
    type Case =
        (&'static str, &'static str, (u32, u32), &'static [&'static str], &'static [&'static str]);
    let table: [Case; 2] = [
        (
            VMWARE,
            "my-web",
            (2, 4096),
            &["My Web-disk1.vmdk"],
            &["Hard disk 2", "Network adapter 1", "Video card"],
        ),
        (VIRTUALBOX, "db", (1, 1024), &["db-disk001.vmdk", "db-disk002.vmdk"], &[]),
    ];
    for (text, name, size, disks, skipped) in table {
        let machine = read(text).unwrap();
        assert_eq!(machine.name, name);
        assert_eq!((machine.spec.vcpus, machine.spec.memory_mib), size, "{name}");
        assert_eq!(machine.spec.nics.len(), 1, "{name}");
        let spec = &machine.spec;
        let devices =
            if name == "db" { ("uefi", true, "sata") } else { ("uefi-secure", false, "") };
        assert_eq!((spec.firmware.as_str(), spec.tpm, spec.disk_bus.as_str()), devices);
        let places: Vec<&str> = machine.disks.iter().map(|disk| disk.location.as_str()).collect();
        assert_eq!(places, disks);
        let found = machine.settings.iter().filter(|setting| !setting.taken_over);
        assert_eq!(
            found.map(|setting| setting.key.as_str()).collect::<Vec<_>>(),
            skipped,
            "{name}"
        );
    }
}

#[test]
fn only_ide_and_sata_disks_become_sata_disks() {
    for (subtype, bus) in [
        ("AHCI", "sata"),
        ("vmware.sata.ahci", "sata"),
        ("VirtioSCSI", ""),
        ("vmware.nvme.controller", ""),
    ] {
        assert_eq!(read(&VIRTUALBOX.replace("AHCI", subtype)).unwrap().spec.disk_bus, bus);
    }
    let same_names = VIRTUALBOX.replace("1 virtual CPU", "disk1");
    assert_eq!(read(&same_names).unwrap().spec.disk_bus, "sata");
}

#[test]
fn invalid_files_are_refused() {
    let end = VMWARE.find("<VirtualSystem").unwrap();
    let twice = VMWARE.replace("</Envelope>", &VMWARE[end..]);
    let table = [
        ("<domain type='kvm'><name>web</name></domain>", "describes no VM"),
        ("<VirtualBox><Machine/></VirtualBox>", "VBoxManage export"),
        ("<Envelope>", "is not well-formed XML"),
        (&twice, "describes 2 VMs"),
        (
            &VMWARE.replace("fileRef=\"file1\"", "fileRef=\"file9\""),
            "has Hard disk 1 without a file",
        ),
        (&VMWARE.replace("disk/vmdisk1", "disk/other"), "has Hard disk 1 without a disk"),
        (&VMWARE.replace("byte * 2^20", "pages"), "which is not a known unit"),
        (&VMWARE.replace(">4096<", ">much<"), "which is not a number"),
        (&VMWARE.replace("medium large", "medium"), "does not say how many CPUs"),
    ];
    for (text, expected) in table {
        let error = read(text).unwrap_err();
        assert!(error.contains(expected), "{error}, not {expected}");
    }
}

#[test]
fn memory_units_are_converted_to_mib() {
    let table = [
        (4096, "byte * 2^20", Some(4096)),
        (2, "byte*2^30", Some(2048)),
        (2, "GigaBytes", Some(2048)),
        (512, "", Some(512)),
        (1_073_741_824, "byte", Some(1024)),
        (u64::MAX, "byte * 2^20", None),
        (1, "byte * 2^99", None),
        (1, "furlong", None),
    ];
    for (quantity, unit, expected) in table {
        assert_eq!(mib(quantity, unit), expected, "{quantity} {unit}");
    }
}
