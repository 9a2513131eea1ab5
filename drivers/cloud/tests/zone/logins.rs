//! Tests each way to log in to AWS, Azure and Google against a server on loopback whose tokens expire.

mod issuer;

use std::{
    sync::{Arc, Mutex},
    time::Duration,
};

use base64::{Engine, prelude::BASE64_URL_SAFE_NO_PAD};
use cloud::{Cloud, Credentials, Kind, Options};
use drivers::ErrorKind;
use serde_json::{Value, json};

use self::issuer::{Issuer, private_key};
use super::vendor_api::{GOOGLE_KEY, SUBSCRIPTION, VendorApi, aws_refusal, wanted};

const AWS_KEY: &str = "aws_access_key_id=AKIA1\naws_secret_access_key=s";
const ACCOUNT: &str = "rent@shop-2.iam.gserviceaccount.com";

enum Given {
    /// A credentials file. `TOKEN_FILE` in it stands for the path of the federated token.
    File(String),
    /// The node's role, with this profile.
    NodeRole(&'static str),
}

/// The credentials, the service whose token the API demands, and a part of a request that must be sent.
type Row = (Given, &'static str, &'static str);

fn credentials(kind: Kind, given: &Given, token_file: &str) -> Credentials {
    let credentials = match given {
        Given::File(text) => {
            cloud::read(kind, text.replace("TOKEN_FILE", token_file).as_bytes(), "")
        }
        Given::NodeRole(profile) => cloud::node_role(kind, profile),
    };
    credentials.unwrap()
}

fn jwt(number: u64) -> String {
    let parts = [json!({ "alg": "RS256" }), json!({ "jti": number }), json!("signature")];
    parts.map(|part| BASE64_URL_SAFE_NO_PAD.encode(part.to_string())).join(".")
}

/// Retries as a node does: a change is not sent if its login was slow.
async fn rent(cloud: &dyn Cloud, vm: u64) {
    let wanted = wanted(vm, "image");
    let mut created = cloud.create(&wanted).await;
    for _ in 0..3 {
        if created.as_ref().is_err_and(|error| error.message.contains("took too long")) {
            created = cloud.create(&wanted).await;
        }
    }
    created.unwrap();
}

/// Rents two machines at once, three times: with a first token, after that has expired, and while the second one
/// expires early.
async fn check(kind: Kind, (given, trusted, sent): Row) {
    let issuer = Arc::new(Mutex::new(Issuer { trusted, ..Issuer::default() }));
    let shared = issuer.clone();
    let api = VendorApi::start(move |request| shared.lock().unwrap().respond(request)).await;
    let token_file = tempfile::NamedTempFile::new().unwrap();
    let credentials = credentials(kind, &given, token_file.path().to_str().unwrap());
    let credentials = Credentials::from_bytes(&credentials.to_bytes()).unwrap();
    let subnets = (kind == Kind::Azure).then(|| "/subscriptions/s/subnets/a".to_owned());
    let options = Options { subnets: subnets.into_iter().collect(), ..Options::default() };
    let cloud = api.open(kind, &credentials, options);
    for (round, wait_s, expires_early) in [(1, 0, false), (2, 3601, false), (3, 0, true)] {
        tokio::time::pause();
        tokio::time::advance(Duration::from_secs(wait_s)).await;
        tokio::time::resume();
        std::fs::write(token_file.path(), jwt(round)).unwrap();
        issuer.lock().unwrap().federated_token = jwt(round);
        issuer.lock().unwrap().expires_at_next_launch = expires_early;
        tokio::join!(rent(&*cloud, 2 * round), rent(&*cloud, 2 * round + 1));
        let issuer = issuer.lock().unwrap();
        let logins = issuer.tokens.keys().filter(|token| token.starts_with(trusted)).count();
        let actual = (logins as u64, issuer.launches as u64, issuer.refusals > 0);
        assert_eq!(actual, (round, 2 * round, expires_early), "{sent}");
    }
    assert!(!api.requests(sent).is_empty(), "{sent}: {:#?}", api.requests(""));
}

#[tokio::test]
async fn aws_logins_are_renewed_while_machines_are_rented() {
    let role = |rest: &str| Given::File(format!("[default]\nrole_arn=arn:r\n{rest}"));
    let with_key = format!("external_id=e\nsource_profile=b\n[b]\n{AWS_KEY}");
    let chained = "source_profile=b\n[b]\nrole_arn=arn:b\nweb_identity_token_file=TOKEN_FILE";
    for row in [
        (role(&with_key), "role", "&RoleArn=arn%3Ar&RoleSessionName=novacron&ExternalId=e"),
        (role("credential_source=Ec2InstanceMetadata"), "role", "x-amz-security-token: metadata-"),
        (role("web_identity_token_file=TOKEN_FILE"), "federation", "&WebIdentityToken=ey"),
        (role(chained), "role", "x-amz-security-token: federation-"),
        (Given::NodeRole(""), "metadata", "/latest/meta-data/iam/security-credentials/node"),
        (Given::NodeRole("arn:other"), "role", "&RoleArn=arn%3Aother"),
    ] {
        check(Kind::Aws, row).await;
    }
}

#[tokio::test]
async fn google_logins_are_renewed_while_machines_are_rented() {
    let url =
        format!("https://iam.invalid/v1/projects/-/serviceAccounts/{ACCOUNT}:generateAccessToken");
    let external = |field: &str, value: &str| {
        let file = json!({
            "type": "external_account", "audience": "pool", "subject_token_type": "jwt", field: value,
            "token_url": "https://sts.invalid/v1/token", "credential_source": { "file": "TOKEN_FILE" },
        });
        Given::File(file.to_string())
    };
    let impersonated = |source: Value| {
        let file = json!({
            "type": "impersonated_service_account", "service_account_impersonation_url": url,
            "source_credentials": source, "delegates": ["between"],
        });
        Given::File(file.to_string())
    };
    let user = json!({
        "type": "authorized_user", "client_id": "c", "client_secret": "s", "refresh_token": "r",
    });
    for row in [
        (Given::File(GOOGLE_KEY.to_owned()), "oauth", "/projects/shop-1/zones/"),
        (external("project_id", "shop-3"), "federation", "token-exchange&audience=pool"),
        (external("service_account_impersonation_url", &url), "role", "/projects/shop-2/zones/"),
        (impersonated(serde_json::from_str(GOOGLE_KEY).unwrap()), "role", r#"["between"]"#),
        (impersonated(user), "role", "grant_type=refresh_token"),
        (Given::NodeRole(""), "metadata", "/projects/shop-1/zones/"),
        (Given::NodeRole(ACCOUNT), "role", "/projects/shop-2/zones/"),
    ] {
        check(Kind::Google, row).await;
    }
}

#[tokio::test]
async fn azure_logins_are_renewed_while_machines_are_rented() {
    let file = |fields: &str, pem: &str| {
        let ids = format!(r#""appId": "a", "tenant": "t", "subscription": "{SUBSCRIPTION}""#);
        Given::File(format!("{{{ids}, {fields}}}\n{pem}"))
    };
    let pem = private_key() + "\n" + include_str!("logins/certificate.txt");
    let identity = r#""useManagedIdentityExtension": true, "userAssignedIdentityID": "u""#;
    for row in [
        (file(r#""password": "s""#, ""), "oauth", "POST /t/oauth2/v2.0/token"),
        (file(r#""password": null"#, &pem), "oauth", "jwt-bearer&client_assertion=ey"),
        (file(r#""federatedTokenFile": "TOKEN_FILE""#, ""), "federation", "&client_assertion=ey"),
        (file(identity, ""), "metadata", "&client_id=u"),
        (
            Given::NodeRole(SUBSCRIPTION),
            "metadata",
            "resource=https%3A%2F%2Fmanagement.azure.com%2F",
        ),
    ] {
        check(Kind::Azure, row).await;
    }
}

#[tokio::test]
async fn metadata_service_is_no_fallback_and_its_redirects_are_not_followed() {
    let azure_key = r#"{"appId": "a", "tenant": "t", "password": "s"}"#;
    for (kind, key) in [(Kind::Aws, AWS_KEY), (Kind::Google, GOOGLE_KEY), (Kind::Azure, azure_key)]
    {
        for (given, status, expected, metadata_requests) in [
            (Given::File(key.to_owned()), 401, ErrorKind::Auth, 0),
            (Given::NodeRole(""), 404, ErrorKind::Auth, 1),
            (Given::NodeRole(""), 302, ErrorKind::Transient, 1),
        ] {
            let api = VendorApi::start(move |_| (status, String::new())).await;
            let cloud = api.open(kind, &credentials(kind, &given, ""), Options::default());
            let error = cloud.account().await.unwrap_err();
            let actual = (error.kind, api.requests("metadata").len(), api.requests("").len());
            assert_eq!(actual, (expected, metadata_requests, 1), "{kind:?}: {error}");
        }
    }
}

#[tokio::test]
async fn token_that_a_refusal_quotes_is_not_shown() {
    let token_file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(token_file.path(), jwt(1)).unwrap();
    let words = format!("No such audience in {}", jwt(1));
    let oauth = (400, json!({ "error": "invalid_grant", "error_description": words }).to_string());
    let google = r#"{"type": "external_account", "audience": "a", "subject_token_type": "jwt", "project_id": "p",
        "token_url": "https://sts.invalid/v1/token", "credential_source": {"file": "TOKEN_FILE"}}"#;
    let aws = "[default]\nrole_arn=arn:r\nweb_identity_token_file=TOKEN_FILE";
    let azure = r#"{"appId": "a", "tenant": "t", "federatedTokenFile": "TOKEN_FILE"}"#;
    for (kind, file, refusal) in [
        (Kind::Aws, aws, aws_refusal(400, "InvalidIdentityToken", &words)),
        (Kind::Google, google, oauth.clone()),
        (Kind::Azure, azure, oauth),
    ] {
        let api = VendorApi::start(move |_| refusal.clone()).await;
        let (given, path) = (Given::File(file.to_owned()), token_file.path().to_str().unwrap());
        let cloud = api.open(kind, &credentials(kind, &given, path), Options::default());
        let error = cloud.account().await.unwrap_err();
        assert_eq!(error.kind, ErrorKind::Auth, "{error}");
        assert!(error.message.contains("No such audience in (secret)"), "{error}");
    }
}
