//! Networks, firewalls and external addresses, through the CLI.
//!
//! `Shell` runs the real CLI as an admin. Exit codes: 1 refused, 2 invalid input, 3 a connection would not pass, 4 not
//! found, 5 name taken.

use crate::{harness::Lab, shell::Shell};

const PAGE: &str = include_str!("../../../../docs/vms/networks.md");

#[tokio::test(flavor = "multi_thread")]
async fn networks_are_managed_with_commands_and_manifests() {
    let lab = Lab::start_with_networks(1, 2).await;
    lab.create_image("debian-13").await;
    lab.create_image("tiny").await;
    let shell = Shell::new(&lab);
    type_walk_through(&shell);

    let shell = shell.accepting("firewall,scope");
    networks(&shell);
    firewalls(&shell);
    nics_and_ports(&shell);
    addresses(&shell);
    conversion(&shell);
    manifests(&shell);
    deletions(&shell);
    lab.cluster.stop().await;
}

/// Leaves the network `lab`, the VMs `web` and `db`, and the firewall `postgres`. Simulated guests have no SSH.
fn type_walk_through(shell: &Shell) {
    let lines: Vec<&str> = PAGE.split("\n## ").nth(1).unwrap().lines().collect();
    for pair in lines.windows(2) {
        let Some(line) = pair[0].strip_prefix("$ novacron ") else { continue };
        let answer = if line.starts_with("network why") { pair[1] } else { "" };
        if !line.starts_with("vm ssh") {
            shell.check(&[(line, if answer.starts_with("NO") { 3 } else { 0 }, answer)]);
        }
    }
}

fn networks(shell: &Shell) {
    shell.check(&[
        ("network create shop --prefix 10.1.0.0/24", 0, "get addresses in 10.1.0.0/24 and fd"),
        ("network create shop", 5, "shop"),
        ("network create other --prefix 10.1.0.0/25", 2, "overlaps"),
        ("network create other --prefix 10.2.0.1/24", 2, "without host bits"),
        ("network create other --vlan 20", 2, "--on <BRIDGE>"),
        ("network create office --vlan 20 --on br0", 0, "network office created"),
        ("network create copy --private --prefix 10.1.0.0/24", 0, ""),
        ("network list", 0, "20 on br0"),
        ("network list -o name", 0, "copy\nlab\noffice\nshop\n"),
        ("network get lab", 0, "\nweb  running  host-000"),
        ("network get lab -o json", 0, "\"kind\": \"routed\""),
        ("network get lba", 4, "in project default"),
        ("network list -p rde", 4, "there is no project rde"),
        ("network update shop", 2, "--routed"),
        ("network update shop --routed 10.2.0.0/16", 0, "network shop updated"),
        ("network update shop --routed 10.3.0.0/16", 0, ""),
        ("network get shop", 0, "10.2.0.0/16,10.3.0.0/16"),
        ("network update shop --remove-routed 10.3.0.0/24", 2, "has no routed prefix"),
        ("network update shop --remove-routed 10.3.0.0/16", 0, ""),
        ("project create red", 0, ""),
        ("network create tools -p red", 0, ""),
        ("vm create api -p red --image tiny --nic tools", 0, ""),
        ("network why red/api web:443", 3, "NO: api and web have no network in common"),
        ("network join lab red/tools", 0, "networks lab and red/tools joined"),
        ("network why red/api web:443", 0, "YES: "),
        ("network list -A -o csv --columns name,joined", 0, "tools,default/lab"),
        ("network join lab copy", 2, "cannot be joined"),
        ("network leave lab tools", 0, "is not joined to tools"),
        ("network leave lab red/tools", 0, "separated"),
        ("network why web db:1-9", 2, "name one port"),
        ("network why web 10.1.0.2:80", 2, "name the server's VM"),
        ("network why wbe db", 4, "wbe"),
        ("network why web db:22 -o json", 3, "\"answer\": \"no\""),
        ("network why 192.0.2.7 web:443", 0, "YES: "),
        ("event list -l network=shop --columns kind,name,event -o csv", 0, "network,shop,set"),
        ("host get host-0001", 0, "198.18.0.1:4790"),
        ("setting set network-encryption no", 2, "use on or off"),
        ("setting set network-encryption off", 0, ""),
        ("network get lab --columns mtu", 0, "1450"),
    ]);
}

fn firewalls(shell: &Shell) {
    let rule = "firewall get postgres -o csv --no-headers --columns to,from,ports";
    shell.check(&[
        ("firewall get postgres", 0, "Protected VMs: db\nAccepted VMs: web\n"),
        ("firewall create open --to app=db", 2, "--from <SOURCE>|--port <PORT>"),
        ("firewall create x --to db --port 1", 2, "use KEY=VALUE"),
        ("firewall create x --from web", 2, "use a label such as app=web"),
        ("firewall create x --from app=a --from app=b", 2, "create a firewall for each"),
        ("firewall create x --from any --from app=a", 2, "`any` alone"),
        ("firewall create x --port ssh", 2, "write 443, 53/udp"),
        ("firewall create typo --to app=bd --port 22", 0, "Protected VMs: none"),
        ("firewall update postgres --port 5432,icmp", 0, ""),
        (rule, 0, "app=db,app=web,\"5432,icmp\""),
        ("firewall update postgres --from project --from 192.0.2.0/24 --port all", 0, ""),
        (rule, 0, "app=db,\"project,192.0.2.0/24\",all"),
        ("firewall update postgres --from any --port 5432", 0, ""),
        (rule, 0, "app=db,any,5432"),
        ("vm get db", 0, "db.default.internal  postgres"),
    ]);
}

fn nics_and_ports(shell: &Shell) {
    let nic = "--nic shop,address=10.1.0.5,allow=10.2.1.0/24,bandwidth=1gbit";
    shell.check(&[
        ("vm create x --image tiny --nic lba", 2, "`novacron network create lba`"),
        ("vm create x --image tiny --nic lab,ip=10.1.0.5", 2, "use address, mac"),
        ("vm create x --image tiny --nic none --nic lab", 2, "`--nic none` excludes"),
        ("vm create x --image tiny --nic lab --publish 443", 2, "a VM or a VM group uses port 443"),
        ("vm create x --image tiny --publish 90-80", 2, "not a range"),
        ("vm create x --image tiny --publish 80:", 2, "8443:443"),
        (&format!("vm create lb --image tiny {nic} --publish 8053:53/udp"), 0, ""),
        ("vm list -l name=lb --columns addresses,published -o csv", 0, "\"10.1.0.5,fd"),
        (&format!("vm update lb {nic} --publish 8053:53/udp"), 0, "VM lb unchanged"),
        ("vm clone lb lb2", 0, "does not get the published ports of VM lb"),
        ("vm get lb2 -o manifest", 0, "- network: shop\n    bandwidthMbit: 1000\n"),
        ("vm update lb --publish none --nic shop", 0, "VM lb updated"),
        ("vm update lb2 --publish 8053:53/udp", 0, ""),
        ("vm stop lb", 0, ""),
        ("vm get lb", 0, "10.1.0.5"),
        ("vm ssh lb", 1, "novacron vm start lb"),
    ]);
}

fn addresses(shell: &Shell) {
    shell.check(&[
        ("address create www --pool office", 4, "there is no address pool office"),
        ("address pool set office --quota red=1", 2, "add --range"),
        ("address pool set office --range 192.0.2.0/24", 2, "192.0.2.100-192.0.2.119"),
        ("address pool set office --range 192.0.2.10-192.0.2.19 --quota red=1", 0, ""),
        ("address pool set office --quota default=2 --quota red-", 0, ""),
        ("address create www --pool office --vm web", 0, "192.0.2.10 leads to VM web"),
        ("address pool list -o csv", 0, "office,192.0.2.10-192.0.2.19,1,default=2\n"),
        ("address create mail --pool office --ip 192.0.2.15 -o json", 0, "\"192.0.2.15\""),
        ("address update mail --vm web", 2, "has address www already"),
        ("address update mail", 2, "--no-vm"),
        ("address update www --no-vm", 0, "192.0.2.10 leads to no VM"),
        ("address update mail --vm web", 0, ""),
        ("vm get web", 0, "192.0.2.15"),
        ("address pool delete office", 1, "delete it first"),
    ]);
}

/// A VM that may be rented is on its host's NAT, and stays there when it no longer may.
fn conversion(shell: &Shell) {
    shell.check(&[
        ("network convert lab", 2, "possible values: nat"),
        ("network convert nat -p red", 0, "spans hosts already"),
        ("vm create old -p red --image tiny --rent 1/h", 0, ""),
        ("network convert nat -p red --dry-run", 0, "it may run on a rented machine"),
        ("vm update old -p red --rent none", 0, ""),
    ]);
    let declined = shell.on_terminal("network convert nat -p red", "n\n");
    let parts = ["must restart", "the hosts' own services", "[y/N]", "nothing was changed"];
    assert!(parts.iter().all(|part| declined.out.contains(part)), "{}", declined.out);
    shell.check(&[
        ("network convert nat -p red", 0, "novacron vm reboot -p red old"),
        ("vm reboot old -p red", 0, ""),
        ("network get nat -p red", 0, "\nold  running"),
    ]);
}

fn manifests(shell: &Shell) {
    // Each object comes before those that it needs.
    let file = "\
- {kind: address, name: ip, spec: {pool: office, vm: app}}
- {kind: vm, name: app, spec: {image: tiny, nics: [front], labels: {app: a}, publish: [80]}}
- {kind: firewall, name: http, spec: {to: {app: a}, from: {}, ports: [80/tcp, 443]}}
- {kind: network, name: front, spec: {prefix: 10.5.0.0/24, joined: [blue/back]}}
- {kind: network, name: back}
";
    shell.write("site.yaml", file);
    shell.write("moved.yaml", &file.replace("10.5.0.0", "10.6.0.0").replace("443", "444"));
    shell.write("open.yaml", &file.replace("from: {}, ", "").replace("blue/back", ""));
    shell.write("lost.yaml", &file.replace("blue/back", "side"));
    shell.write("half.yaml", &file.replace("name: back", "name: back, spec: {joined: []}"));
    shell.check(&[
        ("project create blue", 0, ""),
        ("apply -f lost.yaml -p blue", 2, "network front: there is no network side"),
        ("plan -f half.yaml -p blue", 1, "`joined` of network back lacks front"),
        ("plan -f site.yaml -p blue -o csv --columns kind,name,action", 0, "vm,app,create"),
        ("network get back -p blue", 4, ""),
        ("apply -f site.yaml -p blue", 0, "http created\nnetworks front and back joined\nVM app"),
        ("address get ip -p blue -o csv --columns vm", 0, "app"),
        ("apply -f moved.yaml -p blue", 2, "`prefix` cannot change"),
    ]);
    let export = |noun| shell.ok(&format!("{noun} list -A -o manifest")).out;
    shell.write("all.yaml", &["address", "firewall", "network", "vm"].map(export).join("---\n"));
    for line in ["apply -f site.yaml -p blue", "apply -f all.yaml"] {
        let again = shell.ok(line).err;
        assert!(again.lines().count() >= 5, "{line}: {again}");
        assert!(again.lines().all(|line| line.ends_with(": unchanged")), "{line}: {again}");
    }
    shell.check(&[
        ("plan -f open.yaml -p blue", 0, "from {} → \"any\""),
        ("apply -f open.yaml -p blue", 0, "networks front and back separated"),
        ("firewall get http -p blue -o csv --columns from", 0, "any"),
    ]);
}

fn deletions(shell: &Shell) {
    shell.check(&[("network delete lab", 1, "has a NIC on network lab")]);
    for (object, question) in [
        ("network delete copy", "Delete network copy of project default? [y/N]"),
        ("firewall delete postgres", "Protected VMs: db"),
        ("address delete mail", "192.0.2.15 leads to VM web"),
    ] {
        let declined = shell.on_terminal(object, "n\n");
        assert!(declined.code == Some(1) && declined.out.contains(question), "{}", declined.out);
        shell.check(&[(object, 0, " deleted"), (object, 4, "there is no ")]);
    }
}
