//! Tests of ID token validation and of the providers' variations.

use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use domain::{Revision, issuer::Issuer, name::Name};
use jsonwebtoken::{Algorithm, DecodingKey, crypto, jwk::Jwk};
use ring::{
    hmac,
    rand::SystemRandom,
    signature::{ECDSA_P256_SHA256_FIXED_SIGNING, EcdsaKeyPair, Ed25519KeyPair, KeyPair as _},
};
use serde_json::{Value, json};

use self::identity::{MockIssuer, SECRET};
use super::{
    Client, DeviceAuthorization, SignInFlows, SignInSecrets,
    configuration::{Configuration, REFETCH_AGE_MIN},
    signature,
    token::{Claims, ExpectedClaims, TokenError, verify_token},
};
use crate::clock::wall_ms;

#[path = "../../tests/api/identity_provider.rs"]
#[allow(dead_code, reason = "other tests use the rest of this module")]
mod identity;

/// An issuer's signing key.
enum Key {
    Ec(EcdsaKeyPair),
    Ed(Ed25519KeyPair),
}

fn ec() -> Key {
    let (random, algorithm) = (SystemRandom::new(), &ECDSA_P256_SHA256_FIXED_SIGNING);
    let pair = EcdsaKeyPair::generate_pkcs8(algorithm, &random).unwrap();
    Key::Ec(EcdsaKeyPair::from_pkcs8(algorithm, pair.as_ref(), &random).unwrap())
}

fn ed() -> Key {
    let pair = Ed25519KeyPair::generate_pkcs8(&SystemRandom::new()).unwrap();
    Key::Ed(Ed25519KeyPair::from_pkcs8(pair.as_ref()).unwrap())
}

impl Key {
    fn published(&self, id: &str) -> Jwk {
        let text = |bytes: &[u8]| URL_SAFE_NO_PAD.encode(bytes);
        let key = match self {
            Key::Ec(pair) => {
                let (x, y) = pair.public_key().as_ref()[1..].split_at(32);
                json!({"kid": id, "kty": "EC", "crv": "P-256", "x": text(x), "y": text(y)})
            }
            Key::Ed(pair) => {
                let x = text(pair.public_key().as_ref());
                json!({"kid": id, "kty": "OKP", "crv": "Ed25519", "x": x})
            }
        };
        serde_json::from_value(key).unwrap()
    }

    fn sign(&self, header: &Value, claims: &Value) -> String {
        let message = message(header, claims);
        let signature = match self {
            Key::Ec(pair) => {
                let signed = pair.sign(&SystemRandom::new(), message.as_bytes());
                URL_SAFE_NO_PAD.encode(signed.unwrap())
            }
            Key::Ed(pair) => URL_SAFE_NO_PAD.encode(pair.sign(message.as_bytes())),
        };
        format!("{message}.{signature}")
    }
}

fn message(header: &Value, claims: &Value) -> String {
    let [header, claims] = [header, claims].map(|it| URL_SAFE_NO_PAD.encode(it.to_string()));
    format!("{header}.{claims}")
}

/// Returns the claims of a valid token, with overrides.
fn claims(others: Value) -> Value {
    let now_s = wall_ms() / 1000;
    let mut claims = json!({
        "iss": "https://id.example", "aud": "novacron", "sub": "42", "nonce": "n",
        "iat": now_s, "exp": now_s + 300, "groups": ["team"],
    });
    for (name, value) in others.as_object().unwrap() {
        claims[name] = value.clone();
    }
    claims
}

/// Returns why a token is refused; empty if it is valid.
fn refusal(token: &str, keys: &[Jwk]) -> String {
    let expected =
        ExpectedClaims { issuer: "https://id.example", client_id: "novacron", nonce: Some("n") };
    match verify_token(token, keys, &expected) {
        Ok(claims) => {
            assert_eq!(claims.sub, "42");
            String::new()
        }
        Err(TokenError::UnknownKey) => "unknown key".to_owned(),
        Err(TokenError::Invalid(reason)) => reason,
    }
}

#[test]
fn token_is_accepted_only_with_valid_claims() {
    let (ec, ed) = (ec(), ed());
    let keys = [ec.published("ec"), ed.published("ed")];
    let now_s = wall_ms() / 1000;
    for (others, expected) in [
        (json!({}), ""),
        (json!({"aud": ["other", "novacron"], "azp": "novacron"}), ""),
        (json!({"iat": now_s - 300, "exp": now_s - 30}), ""),
        (json!({"iss": "https://id.example/"}), "another issuer"),
        (json!({"iss": null}), "Missing required claim: iss"),
        (json!({"aud": "other"}), "another client"),
        (json!({"aud": null}), "Missing required claim: aud"),
        (json!({"azp": "other"}), "another client"),
        (json!({"nonce": "m"}), "another sign-in"),
        (json!({"nonce": null}), "another sign-in"),
        (json!({"exp": now_s - 120}), "has expired"),
        (json!({"exp": null}), "Missing required claim: exp"),
        (json!({"nbf": now_s + 120}), "not valid yet"),
        (json!({"iat": now_s + 120}), "not issued just now"),
        (json!({"iat": now_s - 900}), "not issued just now"),
        (json!({"iat": u64::MAX}), "not issued just now"),
        (json!({"sub": null}), "cannot be read"),
    ] {
        for (key, header) in
            [(&ec, json!({"alg": "ES256", "kid": "ec"})), (&ed, json!({"alg": "EdDSA"}))]
        {
            let found = refusal(&key.sign(&header, &claims(others.clone())), &keys);
            assert!(found.contains(expected), "{others} {header}: {found}");
            assert_eq!(found.is_empty(), expected.is_empty(), "{others} {header}: {found}");
        }
    }
}

#[test]
fn token_must_be_signed_by_a_published_key() {
    let (ec, other, ed) = (ec(), ec(), ed());
    let keys = [ec.published("ec"), ed.published("ed")];
    let header = |alg: &str, kid: &str| json!({"alg": alg, "kid": kid});
    let claims = claims(json!({}));
    let signed = ec.sign(&header("ES256", "ec"), &claims);
    let (head, signature) = signed.rsplit_once('.').unwrap();
    let (head, _) = head.split_once('.').unwrap();
    let edited = json!({"iss": "https://id.example", "sub": "1"}).to_string();
    let edited = format!("{head}.{}.{signature}", URL_SAFE_NO_PAD.encode(edited));
    // Algorithm confusion: the public key used as an HMAC secret.
    let shared = |header: Value| {
        let Key::Ec(pair) = &ec else { panic!("it is one") };
        let message = message(&header, &claims);
        let key = hmac::Key::new(hmac::HMAC_SHA256, pair.public_key().as_ref());
        let tag = hmac::sign(&key, message.as_bytes());
        format!("{message}.{}", URL_SAFE_NO_PAD.encode(tag))
    };
    for (token, expected) in [
        (signed.clone(), ""),
        (edited, "wrong signature"),
        (other.sign(&header("ES256", "ec"), &claims), "wrong signature"),
        (other.sign(&header("ES256", "new"), &claims), "unknown key"),
        (other.sign(&json!({"alg": "ES256"}), &claims), "unknown key"),
        (ed.sign(&header("EdDSA", "ec"), &claims), "unknown key"),
        (shared(header("HS256", "ec")), "is not signed"),
        (shared(header("ES256", "ec")), "wrong signature"),
        (format!("{}.", message(&json!({"alg": "none"}), &claims)), "is not signed"),
        (format!("{}.", message(&header("ES256", "ec"), &claims)), "wrong signature"),
        ("a.b.c".to_owned(), "is not signed"),
        (String::new(), "is not signed"),
    ] {
        let found = refusal(&token, &keys);
        assert!(found.contains(expected), "{token}: {found}");
        assert_eq!(found.is_empty(), expected.is_empty(), "{token}: {found}");
    }
    assert_eq!(refusal(&signed, &[]), "unknown key");
}

#[test]
fn groups_are_read_from_plain_or_nested_claims() {
    let claims = json!({
        "groups": ["a", "b", 3], "one": "a", "none": {}, "realm_access": {"roles": ["c"]},
        "https://id.example/groups": ["d"],
    });
    for (claim, expected) in [
        ("groups", Some(vec!["a", "b"])),
        ("one", Some(vec!["a"])),
        ("none", Some(vec![])),
        ("realm_access.roles", Some(vec!["c"])),
        ("https://id.example/groups", Some(vec!["d"])),
        ("realm_access.groups", None),
        ("missing", None),
        ("", None),
    ] {
        let found = Claims::groups(claims.as_object().unwrap(), claim);
        let expected = expected.map(|groups| groups.into_iter().map(str::to_owned).collect());
        assert_eq!(found, expected, "{claim}");
    }
}

#[test]
fn verification_uri_and_url_are_both_accepted() {
    for (addresses, expected) in [
        (json!({"verification_uri": "a"}), Ok("a")),
        (json!({"verification_url": "b"}), Ok("b")),
        (json!({"verification_uri": "a", "verification_url": "b"}), Ok("a")),
        (json!({}), Err("missing field `verification_uri`")),
    ] {
        let mut fields = json!({"device_code": "d", "user_code": "u", "expires_in": 60});
        let fields = fields.as_object_mut().unwrap();
        fields.extend(addresses.as_object().unwrap().clone());
        match (DeviceAuthorization::read(fields.clone()), expected) {
            (Ok(device), expected) => assert_eq!(Ok(&*device.verification_uri), expected),
            (Err(reason), expected) => assert!(reason.contains(expected.unwrap_err()), "{reason}"),
        }
    }
}

#[test]
fn client_secret_is_sent_as_the_provider_requires() {
    let (own, google) = ("https://id.example", "https://accounts.google.com");
    for (issuer, methods, in_form) in [
        (own, json!(null), false),
        (own, json!(["client_secret_post", "client_secret_basic"]), false),
        (own, json!(["client_secret_post"]), true),
        (google, json!(["client_secret_post", "client_secret_basic"]), true),
    ] {
        let configuration: Configuration = serde_json::from_value(json!({
            "issuer": issuer, "authorization_endpoint": "", "token_endpoint": "", "jwks_uri": "",
            "token_endpoint_auth_methods_supported": methods,
        }))
        .unwrap();
        assert_eq!(configuration.takes_secret_in_form(), in_form, "{issuer} {methods}");
    }
}

/// Signed with openssl, because ring cannot generate RSA keys.
#[test]
fn rs256_signatures_are_verified() {
    const MODULUS: &str = "xZKEoJ4U45CW9TzHtqtyx03mXb_GG-6M58OFSxLPKnJOmEeCJqP3xsxaIyNhJVRG9X88jGg6UbWpyGwj7nnCvkqqy_\
    3mN3VQcEddS6Yqea9Ja-FXavl4Oj8lD6FJN4uHXETtsoDnd4q2V1M2UOpU3Tm9X9HVJNtoqLRP44aPoP61gDCNzYEE\
    ajiC-15p_JXmU4m-PVM7WIgFOJdR0q7_24mKYfqAdaavpnC02PdrawGqtfpoji2XsPLEJ-3FupkZB7V2JlELlCRId2\
    ORZTJwFC2xqyA1N0KRgv7JlXwOJvhEOkGRr-akbQIoro7dsRFFnNb7CSFhDdYJVVpXAv_2-w";
    const SIGNATURE: &str = "HakLhHolCrmIystraFOYcQPrCmkRVghF2r408Cn6CkClN48RjmKFyLnNs8aAhbHS2Mg-sMDI5MNEUVTf9BP2GK1NMy\
    bOOZj45ZZ2wcjG0O6TuBI0zQtZCEjSMji7A1054xX31WukGR5WIhQSkF2U5TSrF0axS_dgzsacNb8-BNKquGOn-ItV\
    n4pmTyzc5Fo2wrmV_ECCD2x3z2mGjXWziDjQ1fnA5gsZ2QvJ55c5lquBq_TjOtFaiap4n2ehlqQgYIiLwywAbTYH-B\
    DaPhvCgh3eTT2B1lsYDy2LTdBidWIkWVY8Y2geH4Mt_nHcIJ_EIAB_f37hbPpEIvWsSyWC5w";
    signature::install();
    let key = DecodingKey::from_rsa_components(MODULUS, "AQAB").unwrap();
    for (message, algorithm, expected) in [
        ("a message", Algorithm::RS256, Some(true)),
        ("another", Algorithm::RS256, Some(false)),
        ("a message", Algorithm::RS512, None),
        ("a message", Algorithm::ES256, None),
    ] {
        let found = crypto::verify(SIGNATURE, message.as_bytes(), &key, algorithm);
        assert_eq!(found.ok(), expected, "{message} {algorithm:?}");
    }
}

#[tokio::test]
async fn unknown_key_causes_a_rate_limited_refetch() {
    let provider = MockIssuer::start().await;
    let issuer = Issuer {
        name: Name::new("corp").unwrap(),
        url: provider.url.clone(),
        client_id: "novacron".to_owned(),
        client_secret: None,
        groups_claim: "groups".to_owned(),
        scopes: "profile".to_owned(),
        revision: Revision::ZERO,
    };
    let client = Client { issuer: &issuer, secret: Some(SECRET.to_owned()) };
    let (sign_ins, redirect) = (SignInFlows::default(), "https://n1:7400/signed-in");
    let [state, nonce, verifier] = ["s", "n", "v"].map(str::to_owned);
    let secrets = SignInSecrets { state, nonce, verifier };
    let works = async || {
        let url = sign_ins.begin(&client, redirect, &secrets).await.unwrap();
        let back = provider.authorize(&url, json!({"sub": "7", "groups": []}));
        sign_ins.finish(&client, redirect, &secrets, back["code"].as_str().unwrap()).await.is_ok()
    };
    assert!(works().await);
    provider.replace_key();
    assert!(!works().await);
    tokio::time::pause();
    tokio::time::advance(REFETCH_AGE_MIN).await;
    tokio::time::resume();
    assert!(works().await && works().await);
    assert_eq!(provider.key_requests(), 2);
}
