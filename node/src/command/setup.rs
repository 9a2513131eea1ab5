//! Reads or generates the configuration for `init` and `join`.

use std::{
    io,
    net::{IpAddr, SocketAddr},
    path::{Path, PathBuf},
};

use anyhow::{Context, Result, bail, ensure};
use clap::ValueEnum;
use domain::name::Name;
use novacron::{
    config::{
        Config, VirtType, detect,
        draft::{Draft, Hypervisor},
        location,
    },
    data_directory, doctor, files, managed_tls,
};
use plumbing::{Durability, Replacement};

use super::{ConfigFile, service};

/// Options for a machine that has no configuration yet. Omitted values are detected.
#[derive(clap::Args)]
pub(super) struct MachineOptions {
    /// The name of this node and of its host. Default: the machine's host name.
    #[arg(long, value_name = "NAME", value_parser = Name::new, help_heading = NEW_MACHINE_HEADING)]
    node: Option<Name>,
    /// The IP address at which other nodes and clients reach this machine. Default: for `init` the address of the
    /// default route, for `join` the one that reaches the cluster.
    #[arg(long, value_name = "IP", help_heading = NEW_MACHINE_HEADING)]
    address: Option<IpAddr>,
    /// The port of the API. Nodes reach each other at the next port. Default: 7400.
    #[arg(long, value_name = "PORT", value_parser = clap::value_parser!(u16).range(1..65535), help_heading = NEW_MACHINE_HEADING)]
    port: Option<u16>,
    /// The driver that runs VMs on this machine. Default: libvirt if it and its driver are installed, else none.
    #[arg(long, value_name = "DRIVER", help_heading = NEW_MACHINE_HEADING)]
    driver: Option<Driver>,
}

/// The `--help` heading of these options.
pub(super) const NEW_MACHINE_HEADING: &str = "Options for a machine without a configuration file";

#[derive(Clone, Copy, ValueEnum)]
enum Driver {
    /// Real VMs, with libvirt and QEMU.
    Libvirt,
    /// Simulated VMs, to try things out.
    Simulator,
    /// No VMs: the node only votes and serves the API.
    None,
}

/// A machine that has a configuration and has passed the checks.
pub(super) struct MachineSetup {
    pub(super) config: Config,
    /// The configuration's path.
    pub(super) file: PathBuf,
    /// Whether this run generated the file.
    pub(super) is_new: bool,
    /// Whether the node is to run as a service.
    pub(super) is_service: bool,
    /// Why no hypervisor was detected, unless `--driver` was given.
    pub(super) no_host_reason: Option<String>,
}

/// How the machine's address is found when `--address` is not given.
pub(super) enum AddressSource<'a> {
    /// The address of the default route.
    DefaultRoute,
    /// The address that reaches this join token's cluster.
    RouteToCluster(&'a str),
}

impl MachineSetup {
    /// Reads the configuration, or generates and writes one, and checks that the machine can be a node.
    pub(super) async fn prepare(
        file: &ConfigFile,
        machine: &MachineOptions,
        cluster: Option<&Name>,
        source: AddressSource<'_>,
    ) -> Result<MachineSetup> {
        let existing = match &file.config {
            Some(file) if file.try_exists().unwrap_or(true) => Some(file.clone()),
            Some(_) => None,
            None => location::find().ok(),
        };
        let is_new = existing.is_none();
        let (config, file) = match existing {
            Some(file) => (read_config(&file, machine, cluster).await?, file),
            None => {
                let file = file.config.clone().unwrap_or_else(|| location::SYSTEM.into());
                (generate_config(&file, machine, cluster, source).await?, file)
            }
        };
        let is_service = config.is_drafted && is_service_config(&file).await;
        let lacks_host = machine.driver.is_none() && config.is_drafted && config.host.is_empty();
        let no_host_reason = lacks_host.then(|| detect::hypervisor().err()).flatten();
        Ok(MachineSetup { config, file, is_new, is_service, no_host_reason })
    }

    /// Removes the generated configuration after a failure, so that the next attempt starts over.
    pub(super) fn roll_back(&self) {
        let data = &self.config.node.data_directory;
        // Keep it if there is node data: running or resetting the node needs it.
        let is_node = files::is_set_up(data) || data.join("marker").exists();
        if self.is_new && !is_node {
            let _ = std::fs::remove_file(&self.file);
        }
    }

    /// Writes the cluster's name, known only after a join or restore, into a generated configuration.
    pub(super) fn set_cluster_name(&self, name: &Name) -> Result<()> {
        let before = &self.config.cluster.name;
        if !self.config.is_drafted || before.get_ref() == name.as_str() {
            return Ok(());
        }
        let write = || {
            let mut text = cli::read_text(&self.file)?;
            text.replace_range(before.span(), &format!("\"{name}\""));
            // The node is a member by now, so write atomically: a full disk must leave the old text.
            write_atomically(&self.file, 0o644, &text)
        };
        write().with_context(|| format!("cannot write {}", self.file.display()))
    }

    /// Returns the command that starts the node by hand.
    pub(super) fn run_command(&self) -> String {
        if location::find().is_ok_and(|found| found == self.file) {
            return "novacron run".to_owned();
        }
        format!("novacron run --config {}", self.file.display())
    }

    /// Whether the configuration is the machine's own, so that its node owns the machine's access file too.
    pub(super) fn is_system(&self) -> bool {
        self.file == Path::new(location::SYSTEM)
    }

    /// Prints a summary of the configuration, if it was generated.
    pub(super) fn print_summary(&self) {
        let Config { node, host, is_drafted, .. } = &self.config;
        if !is_drafted {
            return;
        }
        let vm_support = match host.first() {
            None => "runs no VMs",
            Some(host) if host.driver.get_ref() == "simulator" => "simulates VMs",
            Some(host) => match host.virt_type {
                VirtType::Kvm => "runs VMs with libvirt",
                VirtType::Qemu => "runs VMs with libvirt, slowly because /dev/kvm is missing",
            },
        };
        println!(
            "This machine is node {} at {}. It {vm_support}.",
            node.name.get_ref(),
            node.api_address.get_ref()
        );
        println!("Its configuration file is {}.", self.file.display());
        if let Some(reason) = &self.no_host_reason {
            println!(
                "It runs no VMs because {reason}. Install what is missing, then remove the \"# \""
            );
            println!("before [[host]] in that file and restart the node.");
        }
    }
}

/// Reads an existing configuration. The machine is checked only if it is not set up yet.
async fn read_config(
    file: &Path,
    machine: &MachineOptions,
    cluster: Option<&Name>,
) -> Result<Config> {
    let config = Config::read_for_setup(file)?;
    let other_name = cluster.is_some_and(|name| name.as_str() != config.cluster.name.get_ref());
    if let Some(option) = machine.contradicting_option(&config).or(other_name.then_some("--name")) {
        bail!("{} contradicts {option}; edit the file instead", file.display());
    }
    if !files::is_set_up(&config.node.data_directory) {
        check_machine(&config, "").await?;
    }
    Ok(config)
}

/// Generates, checks and writes a configuration.
async fn generate_config(
    file: &Path,
    machine: &MachineOptions,
    cluster: Option<&Name>,
    source: AddressSource<'_>,
) -> Result<Config> {
    let text = machine.draft(file, cluster, source).await?.text().map_err(anyhow::Error::msg)?;
    let config = Config::parse(&text)?;
    check_machine(&config, "\nYou can set the address, port and driver with options: see --help")
        .await?;
    create_parent(file)?;
    // World-readable, because it holds no secret.
    write_atomically(file, 0o644, &text)
        .with_context(|| format!("cannot write {}; run this command as root", file.display()))?;
    Ok(config)
}

/// Whether systemd starts the node with this configuration.
async fn is_service_config(file: &Path) -> bool {
    file == Path::new(location::SYSTEM) && service::is_installed().await
}

impl MachineOptions {
    /// Returns these options for a machine that runs no VMs, unless `--driver` says otherwise.
    pub(super) fn without_host(self) -> MachineOptions {
        MachineOptions { driver: self.driver.or(Some(Driver::None)), ..self }
    }

    /// Returns the first option that contradicts the configuration.
    fn contradicting_option(&self, config: &Config) -> Option<&'static str> {
        let MachineOptions { node, address, port, driver } = self;
        let api = config.node.api_address.get_ref().parse::<SocketAddr>().ok();
        let configured_driver = config.host.first().map(|host| host.driver.get_ref().as_str());
        let is_driver = |driver: &Driver| match driver {
            Driver::Libvirt => configured_driver == Some("libvirt"),
            Driver::Simulator => configured_driver == Some("simulator"),
            Driver::None => configured_driver.is_none(),
        };
        [
            (
                node.as_ref().is_none_or(|node| node.as_str() == config.node.name.get_ref()),
                "--node",
            ),
            (address.is_none_or(|address| api.is_some_and(|api| api.ip() == address)), "--address"),
            (port.is_none_or(|port| api.is_some_and(|api| api.port() == port)), "--port"),
            (driver.as_ref().is_none_or(is_driver), "--driver"),
        ]
        .into_iter()
        .find_map(|(agrees, option)| (!agrees).then_some(option))
    }

    async fn draft(
        &self,
        file: &Path,
        cluster: Option<&Name>,
        source: AddressSource<'_>,
    ) -> Result<Draft> {
        let node = self.node.clone().map_or_else(detect::name, Ok).map_err(anyhow::Error::msg)?;
        let address = match (self.address, source) {
            (Some(address), _) => detect::check_address(address).map(|()| address),
            (None, AddressSource::DefaultRoute) => detect::address(),
            (None, AddressSource::RouteToCluster(token)) => {
                Ok(novacron::node_setup::local_address(token).await?)
            }
        };
        let address = address.map_err(anyhow::Error::msg)?;
        let mut hypervisor = match self.driver {
            Some(Driver::Libvirt) => detect::libvirt_host(),
            Some(Driver::Simulator) => Hypervisor::Simulator,
            Some(Driver::None) => Hypervisor::None,
            None => detect::hypervisor().unwrap_or(Hypervisor::None),
        };
        if let Hypervisor::Libvirt { guard, managed_tls, networks, .. } = &mut hypervisor
            && is_service_config(file).await
        {
            *guard = service::is_guard_installed().await;
            *networks = service::is_network_installed().await;
            *managed_tls = managed_tls::check_machine().await.is_ok();
        }
        let cluster = cluster.cloned().map_or_else(|| Name::new("novacron"), Ok)?;
        let port = self.port.unwrap_or(7400);
        Ok(Draft { cluster, node, address, port, hypervisor, memory_mib: detect::memory_mib() })
    }
}

/// Creates the data directory, and fails if a check prevents this machine from becoming a node.
async fn check_machine(config: &Config, hint: &str) -> Result<()> {
    data_directory::prepare(config).with_context(|| {
        format!("cannot create {}; run this command as root", config.node.data_directory.display())
    })?;
    let obstacles = doctor::setup_problems(config).await;
    let lines: Vec<String> =
        obstacles.iter().map(|it| format!("  {}\n    {}", it.found, it.remedy)).collect();
    ensure!(lines.is_empty(), "this machine cannot be a node yet:\n{}{hint}", lines.join("\n"));
    Ok(())
}

/// Writes a file atomically. A partial file would block the next attempt.
pub(super) fn write_atomically(path: &Path, mode: u32, text: &str) -> io::Result<()> {
    Replacement::new(path, Durability::Full).concurrent().mode(mode).write(text.as_bytes())
}

/// Creates a file's parent directories.
pub(super) fn create_parent(path: &Path) -> Result<()> {
    let parent = path.parent().unwrap_or(Path::new("/"));
    std::fs::create_dir_all(parent)
        .with_context(|| format!("cannot create {}; run this command as root", parent.display()))
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;

    #[derive(Parser)]
    struct Flags {
        #[command(flatten)]
        machine: MachineOptions,
    }

    fn draft() -> String {
        let name = |name: &str| Name::new(name).unwrap();
        let (cluster, node, address) = (name("novacron"), name("n1"), IpAddr::from([127, 0, 0, 1]));
        let hypervisor = Hypervisor::Simulator;
        Draft { cluster, node, address, port: 7400, hypervisor, memory_mib: 8_192 }.text().unwrap()
    }

    #[test]
    fn only_options_that_differ_from_the_configuration_contradict_it() {
        let config = Config::parse(&draft()).unwrap();
        for (flags, expected) in [
            ("", None),
            ("--node n1 --address 127.0.0.1 --port 7400 --driver simulator", None),
            ("--node n2", Some("--node")),
            ("--node n1 --address 127.0.0.2", Some("--address")),
            ("--port 7500", Some("--port")),
            ("--driver none", Some("--driver")),
        ] {
            let flags = Flags::parse_from(["x"].into_iter().chain(flags.split_whitespace()));
            assert_eq!(flags.machine.contradicting_option(&config), expected);
        }
    }

    #[test]
    fn cluster_name_is_written_into_a_generated_configuration() {
        let directory = tempfile::tempdir().unwrap();
        let file = directory.path().join("cluster.toml");
        write_atomically(&file, 0o644, &draft()).unwrap();
        let config = Config::read(&file).unwrap();
        let prepared =
            MachineSetup { config, file, is_new: true, is_service: false, no_host_reason: None };
        prepared.set_cluster_name(&Name::new("prod").unwrap()).unwrap();
        let text = std::fs::read_to_string(&prepared.file).unwrap();
        assert_eq!(text, draft().replace("name = \"novacron\"", "name = \"prod\""));
        assert_eq!(std::fs::read_dir(&directory).unwrap().count(), 1);
    }
}
