//! Three hosts with Debian guests are destroyed. Only the store, its password and the recovery key remain.

use std::time::Duration;

use eventually::Wait;

use super::*;

/// Without KVM, three guests boot for minutes, and their first backups take as long.
const TIMEOUT: Duration = Duration::from_secs(1_500);
const VMS: [&str; 3] = ["shop", "db", "mail"];

/// A second first boot would empty the file, and add a line to the log. Emulated guests are slow to find their disks.
const USER_DATA: &str = r#"#cloud-config
write_files: [{path: /srv/customers.csv, content: "id,name\n"}]
runcmd:
  - echo first boot >>/srv/setup.log
  - volume=$(ls /dev/disk/by-id/virtio-?*); mkfs.ext4 -q $volume; mkdir /data
  - echo "$volume /data ext4 x-systemd.device-timeout=900 0 2" >>/etc/fstab; mount /data; echo ready >/data/rows
"#;

const FACTS: &str = "test -e /run/cloud-init/result.json && hostname && findmnt /data && cat /data/rows /srv/* \
                     /etc/machine-id /etc/ssh/ssh_host_*.pub";
const ADDRESS: &str = "ip -4 -o address show scope global | grep -o 'inet [0-9.]*'";

impl Lab {
    /// Repeats a script in a guest until it succeeds.
    fn exec(&self, vm: &str, script: &str) -> String {
        let wait = Wait::start().within(TIMEOUT).every(Duration::from_secs(5));
        loop {
            match self.cluster.novacron(0, &["vm", "exec", vm, "--", "sh", "-c", script]) {
                Ok(output) => return output,
                Err(error) => {
                    if let Err(error) = wait.try_block(error) {
                        panic!("{error}\n{}", self.run(&format!("vm logs {vm}")));
                    }
                }
            }
        }
    }

    async fn with_networks() -> Lab {
        Lab::start_with(ClusterOptions { networks: true, ..options(Hosts::Real) }).await
    }

    /// Creates the VMs, one on each host, and backs them up. Their newest data is newer than the cluster's backup.
    async fn fill(&self, store: &Store) {
        let (image, user_data) = (std::env::var("DEBIAN_IMAGE").unwrap(), store.path("user-data"));
        std::fs::write(&user_data, USER_DATA).unwrap();
        self.run(&format!("image create debian --qcow2 {image}"));
        self.run("network create lan");
        for (vm, host) in VMS.iter().zip(1..) {
            let options = format!(
                "--memory 512 --nic lan --host h{host} --user-data {}",
                user_data.display()
            );
            self.run(&format!("vm create {vm} --image debian {options} --stopped"));
            self.run(&format!("volume create {vm}-data --size 64M"));
            self.run(&format!("vm attach {vm} {vm}-data"));
            self.run(&format!("vm start {vm}"));
        }
        VMS.iter().for_each(|vm| drop(self.exec(vm, FACTS)));
        self.run(&format!("store create nas {}", store.arguments()));
        self.run("backup-policy set nightly --store nas");
        let wait = Wait::start().within(TIMEOUT).every(Duration::from_secs(10));
        while self.run("backup status -o csv --no-headers --columns state") != "recent\n".repeat(3)
        {
            wait.pause(self.run("backup list")).await;
        }
        self.run("cluster backup --store nas");
        for vm in VMS {
            self.exec(vm, &format!("echo 1,{vm} | tee -a /srv/customers.csv /data/rows"));
            self.run(&format!("backup create {vm}"));
        }
    }

    /// Runs the commands of docs/protection/cluster-backup.md on machines without data.
    async fn restore_cluster(&mut self, store: &Store) {
        let fetched = store.path("fetched");
        self.run(&format!("node fetch-backup {} --out {}", store.arguments(), fetched.display()));
        for node in 0..3 {
            self.cluster.kill(node).unwrap();
            self.cluster.wipe_data(node).unwrap();
            // The lab's own cluster has marked the host.
            let owner = self.cluster.instance_directory(node, "../owner.json");
            std::fs::remove_file(owner).unwrap();
        }
        self.client = self.cluster.restore_backup(0, &fetched).await.unwrap();
        self.cluster.write_access(&self.cluster.access_of(0, "again.json").unwrap()).unwrap();
        self.run(&format!("secret unlock --recovery-key {}", store.path("key").display()));
        (1..=3).for_each(|host| drop(self.run(&format!("host confirm-dead h{host}"))));
        for node in 1..3 {
            let token = self.run(&format!("token create --node n{}", node + 1));
            self.cluster
                .novacron(node, &["join", token.trim().rsplit(' ').next().unwrap()])
                .unwrap();
            self.cluster.start_node(node).unwrap();
        }
        let look = async || self.run("host list -o csv --no-headers --columns status");
        until("the new hosts", look, |it| it.matches("ready").count() == 3).await;
        self.run("store confirm nas");
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "it boots for minutes, from an image that `make long NAME=worst-day` builds"]
async fn every_server_comes_back_as_it_was() {
    if !can_run("the loss of a whole cluster") {
        return;
    }
    let (lab, store) = (Lab::with_networks().await, Store::new());
    std::fs::write(store.path("key"), lab.run("secret rotate")).unwrap();
    lab.fill(&store).await;
    let seen = |lab: &Lab, vm| [FACTS, ADDRESS].map(|script| lab.exec(vm, script));
    let before = VMS.map(|vm| seen(&lab, vm));
    println!("{before:#?}");
    drop(lab);

    let mut lab = Lab::with_networks().await;
    lab.restore_cluster(&store).await;
    for vm in VMS {
        lab.run(&format!("vm delete {vm} --now"));
        lab.run(&format!("volume delete {vm}-data --now"));
        lab.run(&format!("backup restore {vm} --network"));
    }
    // Beside the original it gets other addresses, and nothing else changes.
    lab.run("backup restore db --network");
    assert_eq!(VMS.map(|vm| seen(&lab, vm)), before);
    let [facts, address] = seen(&lab, "db-restored");
    assert!(facts == before[1][0] && before.iter().all(|it| it[1] != address), "{facts}{address}");
}
