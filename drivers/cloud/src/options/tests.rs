//! Only parses strings: no DNS lookups or connections.

use super::*;

fn parse(kind: Kind, options: &str) -> Result<Options, InputError> {
    let pairs = options.split(' ').filter_map(|option| option.split_once('='));
    let stored = pairs.map(|(key, value)| (key.to_owned(), value.to_owned())).collect();
    Options::parse(kind, &stored, "north", &Credentials::default())
}

#[test]
fn value_of_the_region_replaces_the_general_one() {
    let stored = "subnet=a north/subnet=b,c south/subnet=d south/network=e public-address=no \
                  endpoint.sts=https://sts.example/";
    let expected = Options {
        subnets: vec!["b".to_owned(), "c".to_owned()],
        public_address: false,
        endpoints: [("sts".to_owned(), "https://sts.example".to_owned())].into(),
        ..Options::default()
    };
    assert_eq!(parse(Kind::Aws, stored), Ok(expected));
}

#[test]
fn unsupported_and_invalid_options_are_refused_by_name() {
    for (kind, option, problem) in [
        (Kind::Hetzner, "subnet=a", "hetzner does not support it; it has network, "),
        (Kind::OpenStack, "endpoint.ec2=https://a", "openstack does not support it"),
        (Kind::Simulator, "network=a", "simulator has no options"),
        (Kind::OpenStack, "subnet=a,b", "one subnet"),
        (Kind::Hetzner, "public-address=maybe", "yes or no"),
        (Kind::Proxmox, "vlan=4095", "1 to 4094"),
        (Kind::Aws, "north/proxy=http://proxy.example", "all regions"),
        (Kind::Aws, "proxy=http://ann:hunter2@proxy.example", "--proxy-password-file"),
        (Kind::Aws, "proxy=ann:hunter2@proxy.example", "write it as http://"),
        (Kind::Aws, "endpoint.ec2=http://ec2.example", "clear text"),
        (Kind::Aws, "metadata-address=http://192.0.2.1", "link-local or loopback"),
        (Kind::Aws, "metadata-address=http://metadata.example", "link-local or loopback"),
    ] {
        let InputError(message) = parse(kind, option).unwrap_err();
        let (key, _) = option.split_once('=').unwrap();
        assert!(message.starts_with(&format!("option {key}: ")), "{message}");
        assert!(message.contains(problem) && !message.contains("hunter2"), "{message}");
    }
}
