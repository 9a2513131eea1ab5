//! What follows from a region's name: its partition, and whether an account must enable it.

use drivers::{DriverError, ErrorKind};

/// The prefix of the regions and the domain of each partition but the commercial one.
const PARTITIONS: [(&str, &str); 7] = [
    ("cn-", "amazonaws.com.cn"),
    ("eu-isoe-", "cloud.adc-e.uk"),
    ("eusc-", "amazonaws.eu"),
    ("us-gov-", "amazonaws.com"),
    ("us-iso-", "c2s.ic.gov"),
    ("us-isob-", "sc2s.sgov.gov"),
    ("us-isof-", "csp.hci.ic.gov"),
];

/// The commercial regions that every account has. An account must enable those that opened after March 2019.
const ALWAYS_ENABLED: &str = "ap-northeast-1 ap-northeast-2 ap-northeast-3 ap-south-1 ap-southeast-1 ap-southeast-2 \
    ca-central-1 eu-central-1 eu-north-1 eu-west-1 eu-west-2 eu-west-3 sa-east-1 us-east-1 us-east-2 us-west-1 us-west-2";

fn other_partition(region: &str) -> Option<&'static str> {
    PARTITIONS.iter().find(|(prefix, _)| region.starts_with(prefix)).map(|(_, domain)| *domain)
}

pub(super) fn is_commercial(region: &str) -> bool {
    other_partition(region).is_none()
}

/// Returns the public URL of a service.
pub(super) fn url(service: &str, region: &str) -> String {
    format!("https://{service}.{region}.{}/", other_partition(region).unwrap_or("amazonaws.com"))
}

/// Returns the region whose pricing API is nearest. Only three have one.
pub(super) fn for_pricing(region: &str) -> &'static str {
    match region.split('-').next() {
        Some("ap") => "ap-south-1",
        Some("eu") => "eu-central-1",
        _ => "us-east-1",
    }
}

/// Adds a remedy if the region may be disabled. AWS then refuses valid credentials.
pub(super) fn with_opt_in_hint(region: &str, error: DriverError) -> DriverError {
    let is_opt_in = is_commercial(region) && !ALWAYS_ENABLED.split(' ').any(|it| it == region);
    let is_refusal =
        ["InvalidClientTokenId", "AuthFailure"].iter().any(|it| error.message.contains(it));
    if error.kind != ErrorKind::Auth || !is_refusal || !is_opt_in {
        return error;
    }
    let message =
        format!("{}, or enable {region} in the AWS console, under Account", error.message);
    DriverError::new(error.kind, message)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn url_and_opt_in_hint_follow_from_the_region() {
        for (region, domain, has_hint) in [
            ("eu-central-1", "amazonaws.com", false),
            ("af-south-1", "amazonaws.com", true),
            ("us-gov-west-1", "amazonaws.com", false),
            ("cn-north-1", "amazonaws.com.cn", false),
            ("eusc-de-east-1", "amazonaws.eu", false),
            ("us-isob-east-1", "sc2s.sgov.gov", false),
        ] {
            assert_eq!(url("sts", region), format!("https://sts.{region}.{domain}/"));
            let refusal = DriverError::new(ErrorKind::Auth, "InvalidClientTokenId");
            assert_eq!(with_opt_in_hint(region, refusal).message.contains("enable"), has_hint);
        }
    }
}
