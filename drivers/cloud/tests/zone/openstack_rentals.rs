//! Whole rentals at OpenStack: the zone driver and the real driver, against a mock that keeps its resources.

use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex, MutexGuard},
    time::Duration,
};

use axum::{
    Router,
    http::{HeaderMap, Method, StatusCode, Uri},
};
use cloud::{Credentials, Kind, Options, RentedRegion, ZoneDriver};
use domain::{instance::ObservedState, rental::Rental};
use drivers::{Driver, DriverError, ErrorKind, ExpectedMachine, LaunchSpec, Market};
use futures_util::future;
use serde_json::{Value, json};
use tokio::net::{TcpListener, TcpStream};
use tokio_rustls::TlsAcceptor;

use super::node::{ZONE, driver_with_lease, launch_spec};

#[derive(Default)]
struct World {
    url: String,
    /// By collection, such as `servers`, the oldest first.
    resources: BTreeMap<String, Vec<Value>>,
    created_count: usize,
    /// Tokens are the numbers of their logins.
    logins: usize,
    /// Tokens up to this one are refused.
    revoked: usize,
    /// Whether each new server revokes all tokens.
    revokes: bool,
    /// Whether tokens need renewal as soon as they are issued.
    has_short_tokens: bool,
    /// The status and message for the next request for a server. With 500 the server is created nevertheless.
    refusal: Option<(u16, &'static str)>,
    /// Whether neutron refuses to delete ports.
    keeps_ports: bool,
}

impl World {
    fn all(&mut self, collection: &str) -> &mut Vec<Value> {
        self.resources.entry(collection.to_owned()).or_default()
    }

    fn log_in(&mut self) -> Value {
        self.logins += 1;
        let endpoints = json!([{ "interface": "public", "region_id": "north", "url": self.url }]);
        let services = ["compute", "network", "image", "volumev3"];
        let catalog = services.map(|kind| json!({ "type": kind, "endpoints": endpoints }));
        let begin = "2026-12-21T05:00:00Z";
        let end = if self.has_short_tokens { begin } else { "2026-12-21T06:00:00Z" };
        json!({ "token": { "issued_at": begin, "expires_at": end, "project": { "id": "7" }, "catalog": catalog } })
    }

    fn create(&mut self, collection: &str, body: &Value) -> (u16, Value) {
        let (singular, is_server) = (collection.trim_end_matches('s'), collection == "servers");
        let refusal = self.refusal.take_if(|_| is_server);
        let mut new = body[singular].clone();
        self.created_count += 1;
        new["id"] = self.created_count.to_string().into();
        if is_server {
            new["status"] = "ACTIVE".into();
            new["OS-EXT-AZ:availability_zone"] = ZONE.into();
            self.revoked = if self.revokes { self.logins } else { 0 };
        }
        if refusal.is_none_or(|(status, _)| status == 500) {
            self.all(collection).push(new.clone());
        }
        let error = |(status, text)| (status, json!({ "error": { "message": text } }));
        refusal.map_or((201, json!({ singular: new })), error)
    }

    fn respond(&mut self, method: &str, path: &str, token: usize, body: &Value) -> (u16, Value) {
        let path: Vec<&str> = path.split('/').skip(2).collect();
        match (method, &path[..]) {
            ("POST", ["auth", "tokens"]) => (201, self.log_in()),
            _ if token <= self.revoked => (401, Value::Null),
            ("POST", ["servers", _, "action"]) if body.get("unshelve").is_some() => {
                self.all("servers")[0]["status"] = "ACTIVE".into();
                (202, Value::Null)
            }
            ("DELETE", ["ports", _]) if self.keeps_ports => (400, Value::Null),
            ("POST", [_, _, _]) => (409, json!({ "error": { "message": "is not ready" } })),
            ("POST", [collection]) => self.create(collection, body),
            ("GET", [collection] | [collection, "detail"]) => {
                let newest_first: Vec<_> = self.all(collection).iter().rev().cloned().collect();
                (200, json!({ collection.replace('-', "_"): newest_first }))
            }
            (_, [collection, id]) => {
                let all = self.all(collection);
                let Some(at) = all.iter().position(|it| it["id"] == *id) else {
                    return (404, json!({ "error": { "message": "not found" } }));
                };
                let found = if method == "DELETE" { all.remove(at) } else { all[at].clone() };
                (200, json!({ collection.trim_end_matches('s'): found }))
            }
            _ => (400, json!({ "error": { "message": format!("unexpected: {method} {path:?}") } })),
        }
    }
}

struct Mock(Arc<Mutex<World>>);

impl Mock {
    async fn start() -> Mock {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let resources = serde_json::from_value(json!({
            "flavors": [{ "id": "f", "name": "small-1", "vcpus": 1, "ram": 512, "disk": 10 }],
            "networks": [{ "id": "n", "name": "back" }, { "id": "x", "name": "outside" }],
            "subnets": [{ "id": "s", "name": "second", "network_id": "n" }],
            "security-groups": [{ "id": "g", "name": "web" }],
            "servers": [], "ports": [], "floatingips": [],
        }));
        let url = format!("http://{}", listener.local_addr().unwrap());
        let world = World { url, resources: resources.unwrap(), ..World::default() };
        let world = Arc::new(Mutex::new(world));
        let shared = world.clone();
        let handle = move |method: Method, uri: Uri, headers: HeaderMap, body: String| {
            let token = headers.get("x-auth-token").map(|it| it.to_str().unwrap().parse().unwrap());
            let (mut world, body) =
                (shared.lock().unwrap(), serde_json::from_str(&body).unwrap_or_default());
            let (status, reply) =
                world.respond(method.as_str(), uri.path(), token.unwrap_or(0), &body);
            let head = [("x-subject-token", world.logins.to_string())];
            std::future::ready((StatusCode::from_u16(status).unwrap(), head, reply.to_string()))
        };
        tokio::spawn(async move { axum::serve(listener, Router::new().fallback(handle)).await });
        Mock(world)
    }

    fn world(&self) -> MutexGuard<'_, World> {
        self.0.lock().unwrap()
    }

    /// Creates a driver with an empty cache, as when another node takes over the zone.
    fn driver(&self, options: &Options) -> ZoneDriver {
        let (credentials, url) = (Credentials::default(), self.world().url.clone());
        let cloud = cloud::open(Kind::OpenStack, &credentials, &url, "north", options).unwrap();
        driver_with_lease(ZONE, &Arc::new(RentedRegion::new(cloud)), 20)
    }

    /// Returns a field of each resource of a collection.
    fn fields(&self, collection: &str, field: &str) -> Value {
        self.world().all(collection).iter().map(|it| it[field].clone()).collect()
    }
}

/// Repeats an attempt that sent nothing, because its login or lookups were slow.
async fn rent(driver: &ZoneDriver, launch: &LaunchSpec) -> Result<(), DriverError> {
    for _ in 0..50 {
        match driver.prepare(launch).await {
            Err(error) if error.message.contains("retrying") || error.kind == ErrorKind::Auth => {
                tokio::time::sleep(Duration::from_millis(100)).await;
            }
            done => return done,
        }
    }
    driver.prepare(launch).await
}

#[tokio::test]
async fn login_is_renewed_while_machines_are_rented() {
    // Tokens expire, or Keystone revokes them.
    for (has_short_tokens, revokes) in [(true, false), (false, true)] {
        let mock = Mock::start().await;
        mock.world().has_short_tokens = has_short_tokens;
        mock.world().revokes = revokes;
        let (node, orders) =
            (mock.driver(&Options::default()), [1, 2, 3].map(|vm| launch_spec(vm, 2, 1)));
        future::try_join_all(orders.iter().map(|order| rent(&node, order))).await.unwrap();
        let mut world = mock.world();
        assert_eq!(world.all("servers").len(), orders.len());
        assert!(world.logins > orders.len(), "{} logins", world.logins);
    }
}

#[tokio::test]
async fn newer_image_between_two_attempts_rents_nothing_more() {
    let image =
        |id: &str| json!({ "id": id, "name": format!("debian-{id}"), "visibility": "public" });
    let with_filter = |launch: LaunchSpec| {
        let rental = Rental::clone(launch.rental.as_ref().unwrap());
        let rental = Rental { image: "newest:name=debian-*".to_owned(), ..rental };
        LaunchSpec { rental: Some(Arc::new(rental)), ..launch }
    };
    let mock = Mock::start().await;
    mock.world().all("images").extend([image("april"), image("may")]);
    mock.world().refusal = Some((500, "the response is lost"));
    let error = rent(&mock.driver(&Options::default()), &with_filter(launch_spec(1, 2, 1))).await;
    assert_eq!(error.unwrap_err().kind, ErrorKind::Ambiguous);

    mock.world().all("images").push(image("june"));
    let successor = mock.driver(&Options::default());
    rent(&successor, &with_filter(launch_spec(1, 2, 3))).await.unwrap();
    rent(&successor, &with_filter(launch_spec(2, 4, 3))).await.unwrap();
    assert_eq!(mock.fields("servers", "imageRef"), json!(["may", "june"]));
}

#[tokio::test]
async fn port_address_and_volume_end_with_the_rental_and_the_users_network_stays() {
    let mock = Mock::start().await;
    let before = mock.world().resources.clone();
    let node = mock.driver(&Options {
        subnets: vec!["second".to_owned()],
        security_groups: vec!["web".to_owned()],
        floating_network: Some("outside".to_owned()),
        ..Options::default()
    });
    mock.world().refusal = Some((403, "Quota exceeded for cores"));
    assert_eq!(rent(&node, &launch_spec(1, 2, 1)).await.unwrap_err().kind, ErrorKind::Quota);
    assert_eq!(mock.world().resources, before);

    let order = launch_spec(2, 2, 1);
    rent(&node, &order).await.unwrap();
    let port = mock.fields("ports", "id")[0].clone();
    for (collection, field, expected) in [
        ("servers", "networks", json!([{ "port": port }])),
        ("ports", "fixed_ips", json!([{ "subnet_id": "s" }])),
        ("ports", "security_groups", json!(["g"])),
        ("floatingips", "floating_network_id", json!("x")),
        ("floatingips", "port_id", port),
    ] {
        assert_eq!(mock.fields(collection, field), json!([expected]), "{collection} {field}");
    }
    // nova deletes neither volume: the first by mistake, the second because a user attached it.
    mock.world().all("servers")[0]["os-extended-volumes:volumes_attached"] =
        json!([{ "id": "root", "delete_on_termination": true }, { "id": "data" }]);
    let volumes = ["root", "data"].map(|id| json!({ "id": id, "status": "available" }));
    mock.world().all("volumes").extend(volumes);
    node.release(order.vm, order.fence).await.unwrap();
    assert_eq!(mock.fields("volumes", "id"), json!(["data"]));
    mock.world().resources.remove("volumes");
    assert_eq!(mock.world().resources, before);
}

#[tokio::test]
async fn port_and_address_end_with_a_server_that_is_deleted_at_the_cloud() {
    let options = Options {
        subnets: vec!["second".to_owned()],
        floating_network: Some("outside".to_owned()),
        ..Options::default()
    };
    // Columns: whether another node takes over, whether nova still shows the server.
    for case @ (is_taken_over, is_shown) in [(false, true), (true, true), (true, false)] {
        let (mock, order) = (Mock::start().await, launch_spec(1, 2, 1));
        let mut node = mock.driver(&options);
        rent(&node, &order).await.unwrap();
        assert_eq!(mock.world().all("floatingips").len(), 1);
        let id = mock.fields("servers", "id")[0].as_str().map(str::to_owned);
        if is_shown {
            mock.world().all("servers")[0]["status"] = "SOFT_DELETED".into();
            mock.world().all("ports")[0]["device_id"] = json!(id);
        } else {
            mock.world().all("servers").clear();
        }
        if is_taken_over {
            node = mock.driver(&options);
            node.expect_machines([(order.vm, ExpectedMachine { since: order.fence, id })].into());
        }
        if !is_shown {
            assert_eq!(node.observe(order.vm).await.unwrap_err().kind, ErrorKind::Ambiguous);
            tokio::time::pause();
            tokio::time::advance(Duration::from_secs(61)).await;
            tokio::time::resume();
        }
        // The cluster forgets the key once it learns that the machine is absent.
        mock.world().keeps_ports = true;
        assert_eq!(node.observe(order.vm).await.unwrap_err().kind, ErrorKind::Transient);
        assert!(node.observe_all().await.unwrap().errors.contains_key(&order.vm), "{case:?}");
        mock.world().keeps_ports = false;
        assert_eq!(node.observe(order.vm).await.unwrap().observed, ObservedState::Absent);
        for collection in ["ports", "floatingips"] {
            assert_eq!(mock.fields(collection, "id"), json!([]), "{collection} {case:?}");
        }
    }
}

/// Puts TLS in front of a mock. Returns the certificate of a new CA, which has signed that of the server.
async fn add_tls(mock: &Mock) -> String {
    let mut ca = rcgen::CertificateParams::default();
    ca.is_ca = rcgen::IsCa::Ca(rcgen::BasicConstraints::Unconstrained);
    let ca = rcgen::CertifiedIssuer::self_signed(ca, rcgen::KeyPair::generate().unwrap()).unwrap();
    let (key, names) = (rcgen::KeyPair::generate().unwrap(), ["127.0.0.1".to_owned()]);
    let certificate = rcgen::CertificateParams::new(names).unwrap().signed_by(&key, &ca).unwrap();
    let config = rustls::ServerConfig::builder_with_provider(plumbing::tls::provider())
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_no_client_auth()
        .with_single_cert(vec![certificate.into()], key.serialize_der().try_into().unwrap());
    let acceptor = TlsAcceptor::from(Arc::new(config.unwrap()));
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("https://{}", listener.local_addr().unwrap());
    let plain = std::mem::replace(&mut mock.world().url, url).replace("http://", "");
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            let Ok(mut front) = acceptor.accept(stream).await else { continue };
            let mut back = TcpStream::connect(&plain).await.unwrap();
            tokio::spawn(async move { tokio::io::copy_bidirectional(&mut front, &mut back).await });
        }
    });
    ca.pem()
}

#[tokio::test]
async fn cloud_with_its_own_ca_is_trusted_if_the_credentials_end_in_it() {
    let mock = Mock::start().await;
    let (own, other) = (add_tls(&mock).await, add_tls(&Mock::start().await).await);
    let url = mock.world().url.clone();
    let auth = format!("auth_url: '{url}', username: a, password: b, project_name: c");
    let yaml = format!("clouds: {{one: {{cacert: ca.pem, auth: {{{auth}}}}}}}\n");
    let openrc = format!("OS_AUTH_URL={url}\nOS_USERNAME=a\nOS_PASSWORD=b\nOS_PROJECT_NAME=c\n");
    for (file, is_trusted) in [
        (format!("{yaml}{own}"), true),
        (format!("{openrc}{other}{own}"), true),
        (format!("{yaml}{other}"), false),
        (yaml, false),
    ] {
        let read = cloud::read(Kind::OpenStack, file.as_bytes(), "").unwrap();
        let stored = Credentials::from_bytes(&read.to_bytes()).unwrap();
        let cloud = cloud::open(Kind::OpenStack, &stored, "", "north", &Options::default());
        let refusal = cloud.unwrap().machines().await.err();
        assert_eq!(refusal.is_none(), is_trusted, "{refusal:?} for {file}");
        assert!(refusal.is_none_or(|error| error.message.contains("append it")), "{file}");
    }
}

#[tokio::test]
async fn copy_of_a_server_is_foreign_and_a_renamed_server_is_still_found() {
    let (mock, order) = (Mock::start().await, launch_spec(1, 2, 1));
    rent(&mock.driver(&Options::default()), &order).await.unwrap();
    let mut copy = mock.world().all("servers")[0].clone();
    (copy["id"], copy["name"], copy["status"]) = ("copy".into(), "mine".into(), "SHUTOFF".into());
    mock.world().all("servers").push(copy);
    mock.driver(&Options::default()).observe_all().await.unwrap();
    assert_eq!(mock.fields("servers", "id"), json!(["1", "copy"]));

    mock.world().all("servers")[0]["name"] = "renamed".into();
    // The cluster may not have recorded the id yet.
    for (id, is_released) in [(None, false), (Some("1".to_owned()), true)] {
        let node = mock.driver(&Options::default());
        node.expect_machines([(order.vm, ExpectedMachine { since: order.fence, id })].into());
        assert_eq!(node.observe(order.vm).await.unwrap().observed, ObservedState::Running);
        if is_released {
            node.release(order.vm, order.fence).await.unwrap();
        }
    }
    assert_eq!(mock.fields("servers", "id"), json!(["copy"]));
}

#[tokio::test]
async fn shelved_server_is_unshelved() {
    let (mock, order) = (Mock::start().await, launch_spec(1, 2, 1));
    let node = mock.driver(&Options::default());
    rent(&node, &order).await.unwrap();
    mock.world().all("servers")[0]["status"] = "SHELVED_OFFLOADED".into();
    mock.world().all("servers")[0]["flavor"] = json!({ "original_name": "small-1" });
    node.start(&order).await.unwrap();
    assert_eq!(mock.fields("servers", "status"), json!(["ACTIVE"]));
}
