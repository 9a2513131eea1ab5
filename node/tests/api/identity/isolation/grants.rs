//! Grants. The project `blue` has the VM `blue` with the label `team=shop`, and the VM `xenon` without it.

use eventually::LIMIT;
use novacron::dev::Access;

use super::*;
use crate::{harness::client, shell::Shell};

const ALL_ACTIONS: &str = "power,console,exec,snapshot,backup,restore";

async fn start() -> (Lab, Shell) {
    let lab = Lab::start_with_networks(2, 2).await;
    let shell = Shell::new(&lab);
    populate_project(&lab, OWN_PROJECT).await;
    shell.ok("vm update blue -p blue --label team=shop");
    (lab, shell)
}

#[tokio::test(flavor = "multi_thread")]
async fn no_call_reveals_vms_that_a_grant_does_not_select() {
    let (lab, shell) = start().await;
    let [_, image, _, credential] = populate_project(&lab, "green").await;
    let admin = lab.client();
    let spec = v1::VmSpec {
        image: OWN_PROJECT.to_owned(),
        user_data: "#cloud-config".to_owned(),
        ..spec()
    };
    let hidden = ok(
        &admin,
        "CreateVm",
        json!({"project": OWN_PROJECT, "name": OTHER_PROJECT, "spec": spec}),
    )
    .await;
    let [vm, operation] =
        ["object", "operation"].map(|field| hidden[field].as_str().unwrap().to_owned());
    shell.ok(&format!("operation wait {operation}"));
    shell.ok("snapshot create xenon xenon -p blue");
    let ids = [vm, image, operation, credential];
    let pairs = [
        [OTHER_PROJECT, UNUSED_NAME].map(|name| Target::named(OWN_PROJECT, name)),
        [ids.clone(), [(); 4].map(|()| uuid::Uuid::new_v4().to_string())]
            .map(|objects| Target { project: OWN_PROJECT, objects }),
    ];
    let secrets: Vec<&str> = ids.iter().map(String::as_str).chain([OTHER_PROJECT]).collect();
    let methods: Vec<_> = methods().into_iter().filter(|method| method.name() != "Watch").collect();
    for (name, project) in [("anywhere", "-"), ("inside", OWN_PROJECT)] {
        let request = json!({"name": name, "project": project, "only": ALL_ACTIONS, "labels": {"team": "shop"}});
        let bearer =
            ok(&admin, "CreateCredential", request).await["bearer"].as_str().unwrap().to_owned();
        let client = client(&Access { bearer: bearer.clone(), ..lab.cluster.access.clone() });
        let caller = Caller { role: name.to_owned(), client, bearer };
        for method in &methods {
            for pair in &pairs {
                caller.assert_hidden(&lab, method, pair, &secrets).await;
            }
            // Nothing is masked here, so a list that has the hidden VM fails.
            let replies =
                caller.responses(&lab, method, &Target::named(OWN_PROJECT, OWN_PROJECT)).await;
            let text = format!("{replies:?}");
            assert!(!secrets.iter().any(|it| text.contains(it)), "{}: {text}", method.name());
            let rule = proto::Method::named(&format!(
                "{}/{}",
                method.parent_service().name(),
                method.name()
            ))
            .unwrap();
            let is_closed = rule.action.is_none() && matches!(rule.needs, proto::Needs::Role(..));
            assert!(!is_closed || text.contains("limited to"), "{}: {text}", method.name());
        }
        for call in ["ListEvents", "ListOperations"] {
            let text = ok(&caller.client, call, json!({})).await.to_string();
            assert!(
                text.contains("blue") && !secrets.iter().any(|it| text.contains(it)),
                "{call}: {text}"
            );
        }
        let (status, _) =
            rest_as(&lab, &caller.bearer, Method::GET, "/v1/prometheus/sd?of=vms", None).await;
        assert_eq!(status, 403);
        if project != "-" {
            let since_revision = admin.new_mutation().await.unwrap().unwrap().since_revision;
            for line in ["vm delete xenon -p blue --now", "vm delete blue -p blue --now"] {
                shell.ok(line);
            }
            let mut watch =
                caller.client.watch(v1::WatchRequest { since_revision, ..Default::default() });
            loop {
                let event = tokio::time::timeout(LIMIT, watch.next()).await.unwrap().unwrap();
                assert!(!secrets.iter().any(|it| format!("{event:?}").contains(it)), "{event:?}");
                if event.changes.iter().any(|change| change.kind == "vm" && change.deleted) {
                    break;
                }
            }
        }
    }
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn grant_allows_its_actions_on_its_vms() {
    let (lab, shell) = start().await;
    shell.check(&[
        ("vm create other -p blue --image blue --memory 64", 0, ""),
        ("credential create x --cluster --only power,fly", 2, "only: must be"),
        ("credential create x --only load:blue -p blue -l a=b", 2, "labels: need a list"),
        ("credential create help --only Power,console -l team=shop -p blue --access-out help.json", 0, ""),
        ("credential list -o wide", 0, "team=shop"),
        ("credential can help vm reboot blue -p blue", 0, "yes: it has power,console for the VMs with team=shop"),
        ("credential can help vm reboot other -p blue", 6, "no: the credential sees only VMs with team=shop"),
        ("credential can help vm exec blue -p blue", 6, "no: this needs the action exec"),
        ("credential can help Hosts/DrainHost -p blue", 6, "no: this needs a role without a grant"),
        ("credential can admin vm delete blue/other", 0, "yes: it has the role admin in the cluster"),
        ("--access help.json vm reboot blue", 0, "rebooted"),
        ("--access help.json vm logs blue", 0, ""),
        ("--access help.json vm get blue", 0, "running"),
        ("--access help.json vm stop -l labels.team=shop", 0, "stopped"),
        ("--access help.json vm start blue", 0, "started"),
        ("--access help.json vm stop other", 4, "no VM other"),
        ("--access help.json vm update blue --label team=x", 6, "limited to power,console"),
        ("--access help.json snapshot create blue one", 6, "the action snapshot"),
        ("vm update blue -p blue --label team=mail", 0, ""),
        ("--access help.json vm stop blue", 4, "no VM blue"),
        ("credential create all --cluster --only power --access-out all.json", 0, ""),
        // Figures that a grant hides are not shown as zero.
        ("--access all.json cluster status -o csv", 0, "NAME,API"),
        ("--access all.json project get blue", 0, "blue  -    -"),
    ]);
    lab.cluster.stop().await;
}
