//! `host label`: sets and removes labels of hosts.

use std::slice;

use anyhow::{Result, ensure};
use clap::Args;
use client::v1::{self, hosts_client::HostsClient};
use domain::{host::COUNTRY_LABEL, territory::country_code, vm::agreement_last_day};
use jiff::{Timestamp, civil::Date, tz::Offset};

use super::selection;
use crate::{Exit, Session, change, spec::change_labels};

/// The options of `host label`.
#[derive(Args, Clone, Debug)]
pub struct LabelFlags {
    /// The name or id of the host. Leave it out with --selector.
    name: String,
    /// `KEY=VALUE`, a tag, or `KEY-` to remove one.
    #[arg(required_unless_present = "selector")]
    labels: Vec<String>,
    #[arg(short = 'l', long, help = selection::HELP)]
    pub(crate) selector: Option<String>,
}

/// Labels that always stand for agreements. Any other label may do so too.
const AGREEMENTS: [&str; 2] = ["hipaa", "soc2"];

pub(super) async fn run(session: &Session, flags: LabelFlags) -> Result<()> {
    let LabelFlags { name, mut labels, selector } = flags;
    if selector.is_some() {
        // Without a host, the first argument is a label too.
        labels.insert(0, name.clone());
    }
    let (remove, to_set): (Vec<_>, Vec<_>) =
        labels.into_iter().partition(|label| label.ends_with('-') && !label.contains('='));
    for tag in to_set.iter().filter(|label| !label.contains('=')) {
        let text =
            format!("{tag} is a host; select several hosts with -l, or write {tag}=true for a tag");
        ensure!(selection::named(session, slice::from_ref(tag)).await.is_err(), Exit::Usage(text));
    }

    let mut change = v1::LabelHostRequest::default();
    change_labels(&to_set, &mut change.set)?;
    change.remove = remove.iter().map(|label| label.trim_end_matches('-').to_owned()).collect();
    let hosts = match selector {
        Some(selector) => {
            selection::matching(session, &selector).await?.into_iter().map(|it| it.name).collect()
        }
        None => vec![name],
    };
    for host in hosts {
        let what = format!("labels of host {host} changed");
        session.track("host", &[("name", &host)]).await;
        let request = v1::LabelHostRequest { mutation: None, host, ..change.clone() };
        let outcome = change!(session, HostsClient, label_host, request).await?;
        session.finish(&what, Some(outcome)).await?;
    }
    let today = Offset::UTC.to_datetime(Timestamp::now()).date();
    for warning in change.set.iter().filter_map(|(key, value)| warning(key, value, today)) {
        eprintln!("warning: {warning}");
    }
    Ok(())
}

/// Returns why a label will not satisfy the placement rule that it seems to be meant for.
fn warning(key: &str, value: &str, today: Date) -> Option<String> {
    if key == COUNTRY_LABEL {
        return country_code(value).is_none().then(|| {
            format!("{value:?} is not a country code such as DE or GB, so VMs with --where do not run on such a host")
        });
    }
    let reason = match agreement_last_day(value) {
        Some(date) if date < today => "has passed",
        None if AGREEMENTS.contains(&key) => "is not a date such as 2027-12-31",
        Some(_) | None => return None,
    };
    Some(format!("{value:?} {reason}, so VMs with --attested {key} do not run on such a host"))
}

#[cfg(test)]
mod tests {
    #[test]
    fn labels_that_satisfy_no_rule_get_a_warning() {
        for (key, value, expected) in [
            ("country", "de", None),
            ("country", "UK", Some("not a country code")),
            ("country", "Germany", Some("--where")),
            ("hipaa", "2026-12-26", None),
            ("hipaa", "2026-12-25", Some("has passed")),
            ("c5", "2026-12-25", Some("--attested c5")),
            ("soc2", "yes", Some("is not a date")),
            ("soc2", "2027-02-30", Some("is not a date")),
            ("rack", "a", None),
        ] {
            let found = super::warning(key, value, jiff::civil::date(2026, 12, 26));
            assert_eq!(found.is_some(), expected.is_some(), "{key}={value}: {found:?}");
            let found = found.unwrap_or_default();
            assert!(found.contains(expected.unwrap_or_default()), "{found}");
        }
    }
}
