//! The other clusters to which a project may send its VMs.
//!
//! A node calls them with the provider's credential, which may have more rights than the project. So the source checks
//! that the project there is offered, and the target admits VMs with the offers of the receiving project.

use super::{CLUSTER_KIND, Destination};
use crate::{
    Draft, State,
    id::ProviderId,
    limit,
    name::Name,
    project,
    rejected::{Reason, Rejected, Violation},
    standby::{Claim, Grantor, Standby},
    vm::{Reference, Vm},
};

/// Checks the target of a migration.
pub(crate) fn check_destination(
    draft: &Draft,
    project: &Name,
    to: &Destination,
) -> Result<(), Rejected> {
    check_provider(draft, project, to)?;
    let is_limited = project::is_project_scoped(draft);
    let unoffered = draft.state().unoffered_site(project, to.provider, &to.project);
    unoffered.filter(|_| is_limited).map_or(Ok(()), |site| Err(not_offered(project, &site)))
}

/// Checks the site or the witness of a standby. One that the standby already uses in this way needs no offer.
pub(crate) fn check_standby_site(
    draft: &Draft,
    project: &Name,
    to: &Destination,
) -> Result<(), Rejected> {
    let is_in_use = draft.state().standbys.get(project).is_some_and(|row| {
        let site = Some((to.provider, &to.project));
        let old = row.outbound.as_ref().map(|it| &it.to);
        row.grantor(Grantor::Witness) == site
            || old.is_some_and(|old| {
                Some((old.provider, &old.project)) == site
                    && (&old.networks, &old.pools) == (&to.networks, &to.pools)
            })
    });
    if is_in_use {
        check_provider(draft, project, to)
    } else {
        check_destination(draft, project, to)
    }
}

/// Checks the witness in a plan, whose lock this cluster would read for the receiving project.
pub(crate) fn check_planned_witness(
    state: &State,
    project: &Name,
    claim: Option<&Claim>,
) -> Result<(), Rejected> {
    let unoffered = |claim: Option<&Claim>| state.unoffered_witness(project, claim?);
    let old = state.standbys.get(project).and_then(|row| row.inbound.as_ref()?.plan.claim.as_ref());
    let new = unoffered(claim).filter(|site| unoffered(old).as_ref() != Some(site));
    new.map_or(Ok(()), |site| Err(not_offered(project, &site)))
}

fn check_provider(draft: &Draft, project: &Name, to: &Destination) -> Result<(), Rejected> {
    let (state, offers) = (draft.state(), project::offers_for_caller(draft, project)?);
    let provider = state.providers.get(&to.provider).filter(|provider| {
        provider.kind.as_str() == CLUSTER_KIND
            && offers.is_none_or(|offers| offers.providers.contains_key(&provider.name))
    });
    let provider = provider.ok_or_else(|| Rejected::not_found("cluster", to.provider))?;
    let name = &provider.name;
    if provider.is_on_hold(state) {
        let message = format!("provider {name} is on hold; see `novacron provider confirm`");
        return Err(Rejected::new(Reason::VmState, message));
    }
    let keep = Violation::check_range("remote.keep_seconds", to.keep_s, 0..=limit::KEEP_S_MAX);
    Rejected::check_violations(keep.into_iter().collect())
}

fn not_offered(project: &Name, site: &str) -> Rejected {
    let message = format!(
        "{site} is not offered to project {project}; an admin of the cluster can offer it with `novacron project update \
         {project} --rent {site}=VM,ALL`"
    );
    Rejected::new(Reason::VmState, message)
}

impl State {
    /// Returns `PROVIDER/PROJECT` if an offer of that provider does not include its project `there`.
    fn unoffered_site(&self, project: &Name, provider: ProviderId, there: &Name) -> Option<String> {
        let provider = self.providers.get(&provider)?;
        let is_offered = self.is_region_offered(project, provider, there.as_str());
        (!is_offered).then(|| format!("{}/{there}", provider.name))
    }

    fn unoffered_witness(&self, project: &Name, claim: &Claim) -> Option<String> {
        self.unoffered_site(project, self.witness_of(claim)?.id, &claim.project)
    }

    /// Names something that a standby uses, although it is not offered to its project: `muc/blue`, or `bridge br0`.
    #[must_use]
    pub fn unoffered_in_standby(&self, row: &Standby) -> Option<String> {
        let project = self.projects.get(&row.project)?;
        let (name, offers) = (&project.name, &project.offers);
        let pool = |it: &Name| (!offers.pools.contains(it)).then(|| format!("pool {it}"));
        let of_copy = |vm: &Vm| {
            let of_spec = vm.spec.references().find_map(|(_, reference)| match reference {
                Reference::Pool(it) => pool(it),
                Reference::Bridge(it) => {
                    (!offers.bridges.contains(it)).then(|| format!("bridge {it}"))
                }
                Reference::HostLabel(it, _) => {
                    (!offers.host_labels.contains(it)).then(|| format!("host label {it}"))
                }
                Reference::Image(_) | Reference::Host(_) | Reference::Provider(_) => None,
            });
            of_spec.or_else(|| self.volumes_of(vm.id).find_map(|it| pool(it.pool.as_ref()?)))
        };
        let site = row.outbound.as_ref().map(|it| (it.to.provider, &it.to.project));
        let mut sites = site.into_iter().chain(row.grantor(Grantor::Witness));
        let copies = self.vms_in(name).filter(|vm| vm.incoming().is_some_and(|it| it.is_standby));
        sites
            .find_map(|(provider, there)| self.unoffered_site(name, provider, there))
            .or_else(|| self.unoffered_witness(name, row.inbound.as_ref()?.plan.claim.as_ref()?))
            .or_else(|| copies.map(|vm| &**vm).find_map(of_copy))
    }
}
