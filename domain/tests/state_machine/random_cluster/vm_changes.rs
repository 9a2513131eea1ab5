//! Commands that rename and rebuild VMs, and change the CPU overcommit and the bridges of hosts.

use novacron_domain::{
    envelope::Command,
    host::HostCommand,
    image::ImageCommand,
    setting::{Key, SettingCommand},
    vm::VmCommand,
};

use super::{LabelledCommand, RandomCluster, TICK};
use crate::world::name;

impl RandomCluster {
    pub(super) fn vm_change(&mut self) -> LabelledCommand {
        let (operation, host) = (self.new_id(1), self.random_host());
        let Some(vm) = self.vm().map(|vm| vm.id) else { return TICK };
        let image = name(&format!("empty{}", self.rng.below(2)));
        let (label, command) = match self.rng.below(8) {
            0 => {
                let name = name(&format!("renamed{}", self.rng.below(3)));
                ("rename", Command::Vm(VmCommand::Rename { vm, name }))
            }
            1 => {
                let value = if self.rng.one_in(2) { 100 } else { 400 };
                let set = SettingCommand::Set { key: Key::CpuOvercommitPercent, value };
                ("overcommit", Command::Setting(set))
            }
            2 => {
                let Some(fence) = self.state().hosts.get(&host).map(|it| it.fence) else {
                    return TICK;
                };
                let bridges = self.rng.one_in(2).then(|| [name("br0").into()].into());
                ("bridges", Command::Host(HostCommand::Bridges { host, fence, bridges }))
            }
            // The cluster's own image is a kernel, so only VMs of these images can be rebuilt.
            _ if self.state().image_named(&image).is_none() => {
                let create = ImageCommand::Create {
                    image: self.new_id(2),
                    name: image,
                    project: None,
                    files: Vec::new(),
                    disk_mib: 0,
                    origin: String::new(),
                    holder: None,
                    os: Default::default(),
                };
                ("create image", Command::Image(create))
            }
            _ => {
                let (image, user_data, etag) = (Some(image), None, None);
                let rebuild = VmCommand::Rebuild { vm, image, user_data, etag, operation };
                ("rebuild", Command::Vm(rebuild))
            }
        };
        (label, Some(command))
    }
}
