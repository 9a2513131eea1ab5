//! The direction among the areas of `domain`: each may use `engine` and those before it (docs/adr/0062). `released`, which
//! has the rules of older protocols, stands outside that order like `engine`.
//!
//! A use is a file that names a module of a later area: by a path, by a method that the module adds to a shared type, by
//! its table, or by its field in a variable `vm`.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
};

use novacron_conventions::{files_in, root};
use proc_macro2::{TokenStream, TokenTree};

const AREAS: [&str; 9] = [
    "values",
    "compute",
    "identity",
    "networking",
    "money",
    "protection",
    "sites",
    "automation",
    "monitoring",
];
const SHARED_TYPES: [&str; 7] =
    ["State", "Vm", "VmSpec", "Host", "Instance", "Operation", "Volume"];
/// A field with the name of a table is taken for that table if one of these methods follows.
const TABLE_METHODS: [&str; 4] = ["contains_key", "get", "keys", "values"];
/// The fields of `Vm` that later areas own, with their modules. A new feature has rows of its own instead.
const VM_FIELDS: [(&str, &str); 5] = [
    ("addresses", "network"),
    ("group", "vm_group"),
    ("remote", "remote"),
    ("restore", "restore"),
    ("schedule", "schedule"),
];

/// The uses against the direction: the file, the module, and the reason.
const EXCEPTIONS: &str = "
    values/sealed                   data_key       a secret must be sealed with the present key
    compute/admission               backup_policy  failover without a pool needs a policy for a replica
    compute/deleted_vm/retain       network        a deleted VM remembers its external address
    compute/deleted_vm/retain       restore        disks that a restore has not finished are not kept
    compute/deleted_vm/undelete     network        an undeleted VM gets its free addresses back
    compute/disk/desired            replica        the driver keeps the layers of checkpoints
    compute/disk/desired            restore        a restore changes the disks
    compute/disk/placement          replica        checkpoints are layers, which migrate with the VM
    compute/host/overcommit         cost           the old shares are billed before a host's capacity changes
    compute/host/power/refusal      replica        a host with a replica must not sleep
    compute/image/decide            vm_group       a template keeps its image from being deleted
    compute/image/retirement        vm_group       a template keeps its retired image
    compute/instance                network        a stored field's type
    compute/instance/placement      network        a host must be able to connect the NICs
    compute/node/decide             token          a node joins with a token
    compute/operation/cancel        restore        a restore has its own way back
    compute/operation/job           restore        a failed restore can be retried
    compute/operation/kind/backups  restore        the goal of the operation is the end of the restore
    compute/orphan                  remote         another cluster may have disks under the same id
    compute/orphan                  replica        a replica's copies of volumes are no orphans
    compute/project                 advice         a stored field's type
    compute/project/command         advice         a stored field's type
    compute/project/offers          credential     offers bind only callers with a role in one project
    compute/provider/currency       cost           a new currency converts all prices
    compute/rental/choice           advice         a machine under a commitment is preferred
    compute/rental/choice           cost           a machine must fit the budgets
    compute/snapshot/automatic      backup_policy  a policy says which snapshots are taken and kept
    compute/vm                      network        a stored field's type
    compute/vm                      remote         a stored field's type
    compute/vm                      restore        a stored field's type
    compute/vm                      schedule       a stored field's type
    compute/vm                      vm_group       a stored field's type
    compute/vm/affinity/crowding    vm_group       members are spread over hosts
    compute/vm/cancelled_start      restore        a restore that replaces the disks holds the start back
    compute/vm/decide/create        network        a new VM gets its addresses, or is refused
    compute/vm/decide/create        vm_group       a stored field's type
    compute/vm/decide/move_project  network        a moved VM gets addresses in its new project, or is refused
    compute/vm/evacuate             network        a named target must be able to connect the NICs
    compute/vm/failover             replica        a VM without a pool restarts from its replica
    compute/vm/guest                restore        a guest that ended for a restore has not crashed
    compute/vm/update               backup_policy  a VM with a replica cannot have volumes in pools
    compute/vm/update               cost           a later end must fit the budgets
    compute/vm/update               network        changed NICs get their addresses, or are refused
    compute/vm/update               replica        a replica may be the last copy of the disks
    identity/credential/only        vm_group       a credential can be limited to one group's load
    identity/data_key               backup_store   a new key seals the stores' secrets again
    identity/data_key               receiver       a new key seals the receivers' secrets again
    networking/network/decide       vm_group       a template keeps its network from being deleted
    networking/network/gate         remote         a passive copy must not reach the network of the VM that it copies
    networking/network/index        vm_group       groups have names and published ports
    networking/network/nat          vm_group       a conversion must not change members
    networking/network/rented       vm_group       only rented members of groups get traffic
    networking/network/replan       vm_group       a plan follows which members are serving
    networking/network/vm_group     vm_group       a group's name and ports lead to its serving members
    networking/network/why          vm_group       a connection can come through a group
    money/cost/charge               vm_group       a member reserves budget only for its paid time
    money/cost/hold                 vm_group       money is held for a group's minimum
    money/cost/room                 vm_group       a member reserves budget only for its paid time
    sites/remote/passive            vm_group       a VM that another site has taken over leaves its group
";

/// A source file without its comments.
struct Source {
    /// Its path in `domain/src`, without the extension.
    path: String,
    syntax: syn::File,
    /// Its identifiers and punctuation marks, with brackets as tokens of their own.
    tokens: Vec<String>,
}

impl Source {
    fn area(&self) -> &str {
        self.path.split('/').next().unwrap()
    }

    fn module(&self) -> &str {
        self.path.split('/').nth(1).unwrap_or_default()
    }

    /// The names that follow these tokens.
    fn after<'a>(&'a self, before: &'a [&str]) -> impl Iterator<Item = &'a str> {
        let windows = self.tokens.windows(before.len() + 1);
        windows.filter(move |it| it[..before.len()] == *before).map(|it| it[before.len()].as_str())
    }

    /// The modules that its paths from `crate` begin with.
    fn imports(&self) -> Vec<&str> {
        let mut found = Vec::new();
        for at in (0..self.tokens.len()).filter(|at| self.tokens[*at] == "crate") {
            let (mut depth, mut previous) = (0, "crate");
            for token in self.tokens[at + 1..].iter().filter(|it| *it != ":") {
                depth += i32::from(token == "{") - i32::from(token == "}");
                if depth <= 1 && ["crate", "{", ","].contains(&previous) {
                    found.push(token.as_str());
                }
                previous = token;
                if depth <= 0 {
                    break;
                }
            }
        }
        found
    }

    /// The methods that it adds to shared types for other modules.
    fn shared_methods(&self) -> impl Iterator<Item = String> {
        let blocks = self.syntax.items.iter().filter_map(|item| {
            let syn::Item::Impl(block) = item else { return None };
            let syn::Type::Path(of) = &*block.self_ty else { return None };
            SHARED_TYPES.iter().any(|it| of.path.is_ident(it)).then_some(&block.items)
        });
        blocks.flatten().filter_map(|item| {
            let syn::ImplItem::Fn(method) = item else { return None };
            (!matches!(method.vis, syn::Visibility::Inherited))
                .then(|| method.sig.ident.to_string())
        })
    }
}

fn flatten(stream: TokenStream, tokens: &mut Vec<String>) {
    for tree in stream {
        let TokenTree::Group(group) = tree else {
            tokens.push(tree.to_string());
            continue;
        };
        let is_brace = group.delimiter() == proc_macro2::Delimiter::Brace;
        tokens.push(if is_brace { "{" } else { "(" }.to_owned());
        flatten(group.stream(), tokens);
        tokens.push(if is_brace { "}" } else { ")" }.to_owned());
    }
}

fn sources() -> Vec<Source> {
    let folder = root().join("domain/src");
    let read = |file: std::path::PathBuf| {
        let (text, mut tokens) = (fs::read_to_string(&file).unwrap(), Vec::new());
        flatten(text.parse().unwrap(), &mut tokens);
        let path = file.strip_prefix(&folder).unwrap().with_extension("").display().to_string();
        Source { path, syntax: syn::parse_file(&text).unwrap(), tokens }
    };
    files_in(&folder, "rs").into_iter().map(read).collect()
}

/// Returns the module of each table.
fn tables(sources: &[Source]) -> BTreeMap<&str, &str> {
    let list = sources.iter().find(|it| it.path == "engine/resource").unwrap();
    // A line of the list is `vms: Vm(vm::Vm) = 1`.
    let lines = list.tokens.windows(10).filter(|it| it[1] == ":" && it[3] == "(" && it[9] == "=");
    lines.map(|it| (it[0].as_str(), it[4].as_str())).collect()
}

/// Returns the module of each method of a shared type. A name that several types have is left out.
fn methods(sources: &[Source]) -> BTreeMap<String, &str> {
    let mut counts = BTreeMap::<&str, u32>::new();
    for source in sources {
        let is_method = |it: &&[String]| it[0] == "fn" && it[2..].iter().any(|it| it == "self");
        for signature in source.tokens.windows(6).filter(is_method) {
            *counts.entry(&signature[1]).or_default() += 1;
        }
    }
    let all = sources.iter().flat_map(|it| it.shared_methods().map(|name| (name, it.module())));
    all.filter(|(name, _)| counts.get(name.as_str()) == Some(&1)).collect()
}

#[test]
fn areas_use_later_areas_only_with_a_listed_reason() {
    let sources = sources();
    let rank = |source: &Source| AREAS.iter().position(|area| *area == source.area());
    let ranks: BTreeMap<&str, usize> =
        sources.iter().filter_map(|it| Some((it.module(), rank(it)?))).collect();
    let (tables, methods, fields) =
        (tables(&sources), methods(&sources), BTreeMap::from(VM_FIELDS));
    let mut found = BTreeSet::new();
    for (source, own) in sources.iter().filter_map(|it| Some((it, rank(it)?))) {
        let calls = source.tokens.windows(3).filter(|it| it[0] == "." && it[2] == "(");
        let reads = source.tokens.windows(4).filter(|it| it[0] == "." && it[2] == ".");
        let rows =
            reads.filter(|it| TABLE_METHODS.contains(&it[3].as_str())).map(|it| it[1].as_str());
        let used = (source.imports().into_iter())
            .chain(calls.filter_map(|it| methods.get(&it[1]).copied()))
            .chain(rows.filter_map(|name| tables.get(name).copied()))
            .chain(source.after(&["vm", "."]).filter_map(|name| fields.get(name).copied()));
        let later = used.filter(|module| ranks.get(module).is_some_and(|rank| *rank > own));
        found.extend(later.map(|module| (source.path.as_str(), module)));
    }
    let lines = EXCEPTIONS.trim().lines().map(|line| line.split_whitespace().collect::<Vec<_>>());
    let listed: BTreeSet<_> = lines.filter(|it| it.len() > 2).map(|it| (it[0], it[1])).collect();
    let [new, gone] = [&found - &listed, &listed - &found];
    assert!(
        new.is_empty(),
        "use engine/conflicts.rs, engine/hooks.rs or an effect instead: {new:?}"
    );
    assert!(gone.is_empty(), "remove these exceptions: {gone:?}");
}

#[test]
fn every_module_is_in_an_area() {
    let areas: BTreeSet<_> = sources().iter().map(|it| it.area().to_owned()).collect();
    assert_eq!(
        areas,
        AREAS.iter().chain(&["engine", "lib", "released"]).map(|area| (*area).to_owned()).collect()
    );
}
