//! Costs, restricted to the caller's project.

use domain::rejected::Rejected;
use proto::{
    convert::cost::{CostQuery, costs},
    v1,
};

use super::CallerView;
use crate::api::change::not_found;

impl CallerView {
    /// The costs of a month. It may visit every VM.
    pub(in crate::api) fn costs(
        &self,
        message: &v1::ListCostsRequest,
    ) -> Result<v1::ListCostsResponse, Rejected> {
        let state = self.state();
        let project = match message.project.as_str() {
            "" => self.caller_project().cloned(),
            text => self.project_or_all(text)?,
        };
        let missing = project.clone().filter(|name| !state.projects.contains_key(name));
        let mut response = costs(state, &CostQuery::read(state, project, message)?);
        // Only cluster roles see the costs of deleted projects.
        if let Some(missing) = missing
            && (self.caller_project().is_some() || response.costs.is_empty())
        {
            return Err(not_found("project", missing.as_str()));
        }
        if self.caller_project().is_none() {
            let own = state.hosts.values().filter(|host| host.zone().is_none());
            let own = own.filter(|host| state.rented_host_of(host.node).is_none());
            let unpriced = own.filter(|host| !state.host_prices.contains_key(&host.id));
            response.unpriced_hosts = u32::try_from(unpriced.count()).unwrap_or(u32::MAX);
        }
        Ok(response)
    }
}
