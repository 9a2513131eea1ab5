//! The files of OpenStack's config drive, from which cloudbase-init sets Windows up. It reads logins and networks only
//! there, so they are translated from cloud-init's formats.

use std::net::IpAddr;

use ipnet::IpNet;
use serde_json::{Map, Value, json};
use serde_saphyr::DuplicateKeyPolicy;

/// The keys of a NIC that cloudbase-init can follow.
const NIC_KEYS: &str =
    "match set-name optional dhcp4 dhcp6 addresses gateway4 gateway6 routes nameservers mtu";

/// Parses YAML. As in cloud-init, the last of two equal keys counts.
#[must_use]
pub fn load(text: &str) -> Option<Value> {
    let options = serde_saphyr::options! { duplicate_keys: DuplicateKeyPolicy::LastWins };
    serde_saphyr::from_str_with_options(text, options).ok()
}

/// Returns `meta_data.json`, with the SSH keys and the password from a cloud-config.
#[must_use]
pub fn meta_data(id: &str, name: &str, user_data: &str) -> Value {
    let config = Some(user_data).filter(|it| it.starts_with("#cloud-config"));
    let config: Value = config.and_then(load).unwrap_or_default();
    let mut meta = json!({ "uuid": id, "name": name, "hostname": name });

    let keys = (0..).zip(list(&config["ssh_authorized_keys"]));
    let keys: Map<_, _> =
        keys.map(|(number, key)| (format!("key-{number}"), key.clone())).collect();
    if !keys.is_empty() {
        meta["public_keys"] = keys.into();
    }

    // YAML reads a password of digits as a number.
    match &config["password"] {
        Value::String(password) => meta["admin_pass"] = password.clone().into(),
        Value::Number(password) => meta["admin_pass"] = password.to_string().into(),
        Value::Null | Value::Bool(_) | Value::Array(_) | Value::Object(_) => {}
    }
    meta
}

/// Returns `network_data.json` for a network configuration of version 2. A NIC without `match.macaddress` gets the next
/// of `macs`, in the order of the NICs' names.
///
/// # Errors
/// If Windows could not follow all of it.
pub fn network_data(config: &str, macs: &[String]) -> Result<Value, String> {
    let config = load(config).ok_or("it is not YAML")?;
    let config = config.get("network").unwrap_or(&config);
    if config["version"] != 2 {
        return Err("Windows needs `version: 2`".to_owned());
    }
    ensure_known(config, "version renderer ethernets")?;

    let mut links = Vec::new();
    let mut networks = Vec::new();
    for (position, (id, nic)) in config["ethernets"].as_object().into_iter().flatten().enumerate() {
        ensure_known(nic, NIC_KEYS)?;
        ensure_known(&nic["match"], "macaddress")?;
        ensure_known(&nic["nameservers"], "addresses")?;

        let mac = nic["match"]["macaddress"].as_str().or(macs.get(position).map(String::as_str));
        let mac = mac.ok_or_else(|| format!("the VM has no NIC for {id}"))?;
        let name = nic["set-name"].as_str().unwrap_or(id);
        links.push(
            json!({ "id": name, "type": "phy", "ethernet_mac_address": mac, "mtu": nic["mtu"] }),
        );

        for address in list(&nic["addresses"]) {
            networks.push(network(
                name,
                nic,
                parse(address, "an address with its prefix length")?,
            )?);
        }
    }
    Ok(json!({ "links": links, "networks": networks, "services": [] }))
}

fn network(link: &str, nic: &Value, address: IpNet) -> Result<Value, String> {
    let is_ipv4 = address.addr().is_ipv4();
    let is_same_family = |it: &IpAddr| it.is_ipv4() == is_ipv4;
    let everything = Value::from(if is_ipv4 { "0.0.0.0/0" } else { "::/0" });

    let gateways = ["gateway4", "gateway6"].into_iter().filter_map(|key| nic.get(key));
    let gateways: Vec<_> = gateways.map(|via| json!({ "to": "default", "via": via })).collect();

    let mut routes = Vec::new();
    for route in gateways.iter().chain(list(&nic["routes"])) {
        ensure_known(route, "to via")?;
        let to: IpNet =
            parse(if route["to"] == "default" { &everything } else { &route["to"] }, "a prefix")?;
        let via: IpAddr = parse(&route["via"], "the address of a router")?;
        if is_same_family(&via) {
            routes.push(json!({ "network": to.network().to_string(), "netmask": to.netmask().to_string(), "gateway": via }));
        }
    }

    let servers =
        list(&nic["nameservers"]["addresses"]).map(|it| parse(it, "the address of a DNS server"));
    let servers = servers.collect::<Result<Vec<IpAddr>, _>>()?.into_iter().filter(is_same_family);
    let services: Vec<_> = servers.map(|it| json!({ "type": "dns", "address": it })).collect();

    Ok(json!({
        "id": format!("{link}-{}", address.addr()),
        "link": link,
        "type": if is_ipv4 { "ipv4" } else { "ipv6" },
        "ip_address": address.addr(),
        "netmask": address.netmask(),
        "routes": routes,
        "services": services,
    }))
}

fn list(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().into_iter().flatten()
}

fn parse<T: std::str::FromStr>(value: &Value, expected: &str) -> Result<T, String> {
    value
        .as_str()
        .and_then(|it| it.parse().ok())
        .ok_or_else(|| format!("{value} is not {expected}"))
}

fn ensure_known(object: &Value, known: &str) -> Result<(), String> {
    let mut keys = object.as_object().into_iter().flat_map(Map::keys);
    match keys.find(|key| known.split(' ').all(|it| it != *key)) {
        Some(key) => Err(format!("Windows cannot follow `{key}`; remove it")),
        None => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn logins_come_from_a_cloud_config() {
        let config =
            "#cloud-config\npassword: 1\npassword: 1234\nssh_authorized_keys: [ssh-ed25519 AAAA]\n";
        let meta = meta_data("7", "ad", config);
        assert_eq!(
            (&meta["public_keys"], &meta["admin_pass"]),
            (&json!({ "key-0": "ssh-ed25519 AAAA" }), &json!("1234"))
        );

        let script = "#ps1\npassword: 1234";
        assert_eq!(
            meta_data("7", "ad", script),
            json!({ "uuid": "7", "name": "ad", "hostname": "ad" })
        );
    }

    #[test]
    fn network_config_is_translated_or_refused() {
        let translate = |nics: &str| {
            network_data(
                &format!("version: 2\nethernets: {{{nics}}}"),
                &["62:00:00:00:00:01".to_owned()],
            )
        };

        let data =
            translate("lan: {addresses: [192.0.2.7/24], routes: [{to: default, via: 192.0.2.1}]}")
                .unwrap();
        assert_eq!(data["links"][0]["ethernet_mac_address"], "62:00:00:00:00:01");
        assert_eq!(data["networks"][0]["netmask"], "255.255.255.0");
        assert_eq!(
            data["networks"][0]["routes"],
            json!([{ "network": "0.0.0.0", "netmask": "0.0.0.0", "gateway": "192.0.2.1" }])
        );

        for (nics, expected) in [
            ("a: {addresses: [192.0.2.7]}", "is not an address with its prefix length"),
            ("a: {nameservers: {search: [lan]}}", "cannot follow `search`"),
            ("a: {dhcp4: true}, b: {dhcp4: true}", "no NIC for b"),
        ] {
            assert!(translate(nics).unwrap_err().contains(expected), "{nics}");
        }
    }
}
