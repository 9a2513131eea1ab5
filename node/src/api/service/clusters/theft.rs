//! The list of everything that a node's disk opens and that only an admin can end. `domain::authority` ends the rest.

use domain::{State, data_key::Owner};

/// The instructions that apply to every cluster. The state does not know what the stolen machine's files had.
const FOR_EVERY_MACHINE: [&str; 4] = [
    "replace the secrets in its cluster.toml and in the files named there: of receivers, traces, fencing agents, \
     power programs and api.key",
    "end its access to shared storage, such as its Ceph key, its iSCSI login and its NFS exports",
    "replace the passwords and keys in the user data of all VMs, and on the disks and replicas that it had",
    "revoke each credential whose access file you had copied to it, and check `novacron audit list` since the theft",
];

/// Returns one instruction for each exposed thing.
pub(super) fn exposed(state: &State) -> Vec<String> {
    let mut instructions = Vec::new();
    for (owner, _) in state.secrets() {
        let remedy = match owner {
            Owner::Provider(_) => "Revoke it there, and run `novacron provider update`",
            Owner::Issuer(_) => "Revoke it there, and run `novacron issuer update`",
            Owner::Receiver(_) => "Revoke it there, and run `novacron receiver update`",
            Owner::Store(_) => "Revoke its login, and create a new store: its key never changes",
        };
        instructions
            .push(format!("replace the secret of {owner}: the thief can read it. {remedy}"));
    }

    if state.data_key().is_some() {
        let disks = "keep copies of encrypted disks from the thief, who can derive the keys of present and future ones";
        instructions.push(disks.to_owned());
    }
    if state.instances.values().any(|instance| instance.tunnel.is_some()) {
        let rented = "delete and recreate the rented VMs that are on a network: the thief can be root in their machines";
        instructions.push(rented.to_owned());
    }
    instructions.extend(FOR_EVERY_MACHINE.map(str::to_owned));

    // A thief who was quick has added one of these.
    let admins = state.credentials.values();
    let admins = admins.filter(|row| {
        row.is_cluster_admin() && row.is_valid(state.last_wall_ms) && !row.is_invitation()
    });
    let admins: Vec<&str> = admins.map(|row| row.name.as_str()).collect();
    let nodes: Vec<&str> = state.nodes.values().map(|node| node.name.as_str()).collect();
    instructions
        .push(format!("check that these admin credentials are yours: {}", admins.join(", ")));
    instructions.push(format!("check that you still have these nodes: {}", nodes.join(", ")));
    instructions
}
