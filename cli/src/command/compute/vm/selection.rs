//! How a command chooses its VMs: by name, or with a selector.

use std::collections::BTreeSet;

use anyhow::{Result, bail, ensure};
use clap::Args;
use client::v1;

use super::{Project, filter::from_selector, list, read};
use crate::{Session, exit::Exit, selector};

/// The project that stands for all.
pub(super) const ALL_PROJECTS: &str = "-";

/// The options with which every command on VMs selects several.
#[derive(Clone, Debug, Args)]
pub struct Selecting {
    /// Instead of naming a VM, select all that match a filter, such as `labels.tier=gold,phase=running`.
    #[arg(short = 'l', long, value_name = "FILTER")]
    selector: Option<String>,
    /// With --selector: select in all projects.
    #[arg(short = 'A', long)]
    all_projects: bool,
    #[command(flatten)]
    project: Project,
}

/// The VMs of a command that has no other arguments.
#[derive(Clone, Debug, Args)]
pub struct Selection {
    /// Names or ids of VMs.
    #[arg(value_name = "VM", conflicts_with = "selector")]
    names: Vec<String>,
    #[command(flatten)]
    selecting: Selecting,
}

/// A VM that a command changes.
#[derive(Clone, Debug)]
pub(crate) struct Target {
    pub(crate) project: String,
    /// For requests. It is the id if the VM was looked up, since another one may get its name meanwhile.
    pub(crate) vm: String,
    pub(crate) name: String,
    /// For messages. It has the project if the command covers several.
    pub(crate) label: String,
}

impl Selecting {
    pub(crate) const fn has_selector(&self) -> bool {
        self.selector.is_some()
    }

    /// Returns the command's project, or [`ALL_PROJECTS`].
    pub(super) fn project(&self, session: &Session) -> Result<String> {
        if !self.all_projects {
            return Ok(self.project.resolve(session));
        }

        let text = r#"-A needs a selector; `-l 'name:""'` selects all VMs"#;
        ensure!(self.has_selector(), Exit::Usage(text.to_owned()));
        let text = "-A conflicts with --project and NOVACRON_PROJECT; leave one of them out";
        ensure!(!self.project.is_chosen(), Exit::Usage(text.to_owned()));
        Ok(ALL_PROJECTS.to_owned())
    }

    /// Returns the VMs of a command whose first argument is a VM. With a selector, that one is left out of `arguments`.
    pub(crate) async fn take_targets(
        &self,
        session: &Session,
        arguments: &mut Vec<String>,
    ) -> Result<Vec<Target>> {
        let count = usize::from(!self.has_selector()).min(arguments.len());
        let names = arguments.drain(..count).collect();
        Selection { names, selecting: self.clone() }.targets(session).await
    }

    /// Returns the named VM, or else the selected ones.
    pub(crate) async fn targets(
        &self,
        session: &Session,
        name: Option<String>,
    ) -> Result<Vec<Target>> {
        self.take_targets(session, &mut Vec::from_iter(name)).await
    }
}

impl Selection {
    pub(crate) const fn is_one_name(&self) -> bool {
        self.names.len() == 1
    }

    pub(super) fn project(&self, session: &Session) -> Result<String> {
        if self.names.is_empty() && !self.selecting.has_selector() {
            bail!("name at least one VM, or select VMs with --selector");
        }
        self.selecting.project(session)
    }

    /// Returns each name once, in the given order.
    fn unique_names(&self) -> impl Iterator<Item = &String> {
        let mut seen = BTreeSet::new();
        self.names.iter().filter(move |name| seen.insert(*name))
    }

    /// Fetches the VMs. Fails if one is missing.
    pub(super) async fn vms(&self, session: &Session, omit_secrets: bool) -> Result<Vec<v1::Vm>> {
        let project = self.project(session)?;
        let Some(text) = &self.selecting.selector else {
            let mut vms = Vec::new();
            for name in self.unique_names() {
                vms.push(read(session, &project, name, omit_secrets).await?);
            }
            return Ok(vms);
        };

        let filter = from_selector(selector::parse_for_change(text)?);
        let page = v1::Page { filter, page_size: 1000, ..Default::default() };
        let vms = list(session, &project, page, omit_secrets).await?;
        ensure!(!vms.is_empty(), Exit::NotFound("no VM matches the filter".to_owned()));
        Ok(vms)
    }

    pub(super) fn targets_of(&self, vms: &[v1::Vm]) -> Vec<Target> {
        let target = |vm: &v1::Vm| Target {
            project: vm.project.clone(),
            vm: vm.id.clone(),
            name: vm.name.clone(),
            label: match self.selecting.all_projects {
                true => format!("{}/{}", vm.project, vm.name),
                false => vm.name.clone(),
            },
        };
        vms.iter().map(target).collect()
    }

    /// Returns the VMs to change. Names are not looked up, so a wrong one fails only its own change.
    pub(crate) async fn targets(&self, session: &Session) -> Result<Vec<Target>> {
        if self.selecting.has_selector() {
            return Ok(self.targets_of(&self.vms(session, true).await?));
        }

        let project = self.project(session)?;
        let target = |name: &String| Target {
            project: project.clone(),
            vm: name.clone(),
            name: name.clone(),
            label: name.clone(),
        };
        Ok(self.unique_names().map(target).collect())
    }
}
