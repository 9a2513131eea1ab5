//! The standbys of a manifest. A standby has the name of its project.

use client::v1;
use domain::{
    remote::Destination,
    schedule::Schedule,
    standby::{Rules, Witness},
};
use serde_json::{Map, Value, json};

use super::object::{Object, Spec, typed};

pub(crate) const KIND: &str = "standby";

/// Returns the whole spec as the cluster shows it, with its defaults.
pub(super) fn read(fields: Map<String, Value>, _: &str) -> Result<Spec, String> {
    let mut spec: v1::StandbySpec = typed(fields, &json!({}))?;
    if spec.to.is_empty() {
        return Err("has no `to`; add the standby site, as in `to: muc`".to_owned());
    }
    for (seconds, default) in [
        (&mut spec.rpo_seconds, Rules::DEFAULT_RPO_S),
        (&mut spec.rto_seconds, Rules::DEFAULT_RTO_S),
        (&mut spec.timeout_seconds, Rules::DEFAULT_TIMEOUT_S),
    ] {
        *seconds = if *seconds == 0 { default } else { *seconds };
    }
    if !spec.witness.is_empty() && spec.lease_seconds == 0 {
        spec.lease_seconds = Witness::DEFAULT_TTL_S;
    }
    spec.remote.get_or_insert_default().keep_seconds.get_or_insert(Destination::DEFAULT_KEEP_S);
    (spec.rehearsals, spec.time_zone) = match spec.rehearsals.as_str() {
        "" => Default::default(),
        times => {
            let schedule = Schedule::parse(times, &spec.time_zone, super::now_ms())?;
            (schedule.to_string(), schedule.time_zone)
        }
    };
    Ok(Spec::Standby(Box::new(spec)))
}

/// Returns the document of a standby. `None` if this cluster only receives its copies.
pub(crate) fn object(standby: &v1::Standby) -> Option<Object> {
    let (name, project) = (standby.project.clone(), standby.project.clone());
    let spec = Spec::Standby(Box::new(standby.outbound.as_ref()?.spec.clone()?));
    Some(Object { kind: KIND, name, project, spec })
}
