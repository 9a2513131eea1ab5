//! Networks, firewalls and external addresses. A project sees its own, and the address pools that are offered to it.

use domain::{
    name::Name,
    network::{self, Address, AddressPool, Firewall, Network, ProjectKey, Question, Source},
    table::Table,
    vm::Vm,
};
use proto::{convert, v1};

use super::CallerView;
use crate::api::errors::Refused;

impl CallerView {
    /// Reads the key of a new object from a request's `project` and `name`.
    pub(in crate::api) fn new_key(&self, project: &str, name: &str) -> Result<ProjectKey, Refused> {
        Ok((self.project(project)?, convert::name("name", name)?))
    }

    fn find_in<'a, R: domain::Registered<Key = ProjectKey>>(
        &self,
        table: &'a Table<R>,
        project: &str,
        text: &str,
    ) -> Result<&'a R, Refused> {
        let project = self.project(project)?;
        let found = Name::new(text).ok().and_then(|name| table.get(&(project.clone(), name)));
        found.map(|row| &**row).ok_or_else(|| self.not_found_in(&project, R::KIND, text))
    }

    /// The visible rows of one project or of all, ordered by project and name.
    fn rows_in<'a, R: domain::Registered<Key = ProjectKey>>(
        &'a self,
        table: &'a Table<R>,
        project: Option<Name>,
    ) -> impl Iterator<Item = &'a R> {
        let is_wanted = move |row: &R| project.is_none() || row.project() == project.as_ref();
        table.values().map(|row| &**row).filter(move |row| self.sees_row(*row) && is_wanted(row))
    }

    pub(in crate::api) fn network(&self, project: &str, name: &str) -> Result<&Network, Refused> {
        self.find_in(&self.state().networks, project, name)
    }

    pub(in crate::api) fn networks(&self, project: Option<Name>) -> impl Iterator<Item = &Network> {
        self.rows_in(&self.state().networks, project)
    }

    pub(in crate::api) fn show_network(&self, row: &Network) -> v1::Network {
        convert::network::network(self.state(), row)
    }

    pub(in crate::api) fn firewall(&self, project: &str, name: &str) -> Result<&Firewall, Refused> {
        self.find_in(&self.state().firewalls, project, name)
    }

    pub(in crate::api) fn firewalls(
        &self,
        project: Option<Name>,
    ) -> impl Iterator<Item = &Firewall> {
        self.rows_in(&self.state().firewalls, project)
    }

    pub(in crate::api) fn show_firewall(&self, row: &Firewall) -> v1::Firewall {
        convert::network::firewall(self.state(), row)
    }

    pub(in crate::api) fn address(&self, project: &str, name: &str) -> Result<&Address, Refused> {
        self.find_in(&self.state().addresses, project, name)
    }

    pub(in crate::api) fn addresses(
        &self,
        project: Option<Name>,
    ) -> impl Iterator<Item = &Address> {
        self.rows_in(&self.state().addresses, project)
    }

    pub(in crate::api) fn show_address(&self, row: &Address) -> v1::Address {
        convert::network::address(self.state(), row)
    }

    /// The visible address pools, ordered by name.
    pub(in crate::api) fn address_pools(&self) -> impl Iterator<Item = &AddressPool> {
        let rows = self.state().address_pools.values().map(|row| &**row);
        rows.filter(|row| self.caller_project().is_none_or(|own| row.quotas.contains_key(own)))
    }

    pub(in crate::api) fn show_address_pool(&self, row: &AddressPool) -> v1::AddressPool {
        convert::network::pool(self.state(), row, self.caller_project())
    }

    /// Previews the conversion of a project's `nat`. The names of other projects need a cluster role.
    pub(in crate::api) fn nat_conversion(
        &self,
        project: &str,
    ) -> Result<v1::NatConversion, Refused> {
        let (state, project) = (self.state(), self.project(project)?);
        let preview = network::conversion(state, &project)?;
        let separated = preview.separated_projects.iter().filter(|it| self.sees_project(it));
        Ok(v1::NatConversion {
            separated_projects: separated.map(ToString::to_string).collect(),
            nat_spans_hosts: state.projects.get(&project).is_some_and(|it| it.nat_spans_hosts),
            ..convert::network::conversion(state, &preview)
        })
    }

    /// Explains a connection between VMs that the caller may see. The names of hosts need a cluster role.
    pub(in crate::api) fn explain_connection(
        &self,
        message: &v1::ExplainConnectionRequest,
    ) -> Result<v1::ConnectionExplanation, Refused> {
        let from_project = match message.from_project.as_str() {
            "" => &message.project,
            other => other,
        };
        let from = match message.from.parse() {
            Ok(address) => Source::Outside(address),
            Err(_) if message.from.is_empty() => {
                return Err(
                    convert::invalid("from", "is missing; name a VM or an IP address").into()
                );
            }
            Err(_) => Source::Vm(self.vm(from_project, &message.from)?.id),
        };
        let (port, ipv6) = (convert::network::read_port(&message.port)?, message.ipv6);
        let (state, names_hosts) = (self.state(), self.caller_project().is_none());
        // As in DNS, a group comes before a VM of the same name.
        let explanation = if let Ok(to) = self.vm_group(&message.project, &message.vm) {
            network::why_group(state, &Question { from, to, port, ipv6, names_hosts })
        } else {
            let to = self.vm(&message.project, &message.vm)?.id;
            network::why(state, &Question { from, to, port, ipv6, names_hosts })
        };
        Ok(convert::network::explanation(explanation?))
    }

    /// Whether the VM has NICs, and all are on private networks, which its host does not reach.
    pub(in crate::api) fn has_only_private_nics(&self, vm: &Vm) -> bool {
        let networks =
            vm.addresses.iter().filter_map(|it| self.state().network_numbered(it.network));
        let private = networks.filter(|network| network.private).count();
        private > 0 && private == vm.spec.nics.len()
    }
}
