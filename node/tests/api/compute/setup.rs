//! Every failure to join a cluster reports its cause.
//!
//! A join token holds a secret, the addresses of nodes and the hash of the cluster's certificate authority.
//! `Lab::start(1, 1, 0)` is the in-process cluster `dev`, with the node `n1` and the host `host-0001`. Each joining
//! machine (`a`, `b`) is a directory, and is never started.

use client::v1::{self, tokens_client::TokensClient};
use domain::name::Name;
use novacron::{
    api::JoinSecret,
    node_setup::{NodeSetup, finish, join},
};

use crate::harness::Lab;

#[tokio::test(flavor = "multi_thread")]
async fn a_failed_join_names_its_cause() {
    let lab = Lab::start(1, 1, 0).await;
    let client = lab.client();
    let directory = tempfile::tempdir().unwrap();
    // Creates a token for this node name, or for any if it is empty.
    let token = async |node: &str, ttl_seconds: u32| {
        let mutation = client.new_mutation().await.unwrap();
        let request = v1::CreateTokenRequest { mutation, node: node.to_owned(), ttl_seconds };
        let created = client.call(request, async |channel, request| {
            TokensClient::new(channel).create_token(request).await
        });
        created.await.unwrap().token
    };
    let join_with = async |host: &str, name: &str, token: &str| {
        let setup = NodeSetup {
            directory: &directory.path().join(name),
            name: Name::new(name).unwrap(),
            peer_address: "127.0.0.1:1",
            api_address: "127.0.0.1:2",
            hosts: vec![Name::new(host).unwrap()],
        };
        join(&setup, token, None).await.map_err(|error| format!("{error:#}"))
    };
    let join_as = async |name: &str, token: &str| join_with("h9", name, token).await;
    let check = |result: Result<Name, String>, expected: &str| {
        let error = result.unwrap_err();
        assert!(error.contains(expected), "{expected:?} is missing in {error:?}");
    };

    check(join_as("a", "nonsense").await, "this is not a join token");
    // An expired token. The error suggests comparing the clocks.
    let short = token("", 1).await;
    tokio::time::sleep(std::time::Duration::from_millis(1_100)).await;
    check(join_as("a", &short).await, "expired");
    check(join_as("a", &short).await, "compare the clocks of both machines");
    // A token for another node name.
    check(join_as("a", &token("b", 60).await).await, "for a node named b, not a");
    // A token that the cluster does not know.
    let mut unknown = JoinSecret::parse(&token("", 60).await).unwrap();
    unknown.secret = "another".to_owned();
    check(join_as("a", &unknown.to_string()).await, "does not know the join token");
    // A token of another cluster.
    let mut other = JoinSecret::parse(&token("", 60).await).unwrap();
    other.ca_pin = domain::id::Digest::sha256(b"another authority");
    check(join_as("a", &other.to_string()).await, "belongs to another cluster");
    // No node responds.
    let mut unreachable = JoinSecret::parse(&token("", 60).await).unwrap();
    unreachable.addresses = vec!["127.0.0.1:9".to_owned()];
    check(join_as("a", &unreachable.to_string()).await, "no node of the cluster could be reached");

    let good = token("", 60).await;
    // The host's name is taken. This does not use up the token.
    let taken = join_with("host-0001", "a", &good).await;
    check(taken, "a host named host-0001 exists already, driven by n1");

    // The token works for one machine. That machine may retry, but another is refused.
    assert_eq!(join_as("a", &good).await.unwrap().as_str(), "dev");
    assert_eq!(join_as("a", &good).await.unwrap().as_str(), "dev");
    finish(&directory.path().join("a")).unwrap();
    check(join_as("a", &good).await, "is set up already");
    check(join_as("b", &good).await, "used by another machine");
    lab.cluster.stop().await;
}
