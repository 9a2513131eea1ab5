//! A simulated cloud whose machines are QEMU processes. Each boots an image through its boot loader, and gets its user
//! data as a cloud-init seed. They run in the network namespace of the cluster's first host, or outside the cluster.

mod line;

use std::{
    collections::BTreeMap,
    net::{SocketAddr, TcpListener},
    path::{Path, PathBuf},
    process::{Child, Command},
    sync::{Arc, Mutex, atomic::AtomicBool},
    time::Duration,
};

use axum::{Router, body::Bytes, http::StatusCode, routing::post};
use cloud::{Change, MachineRequest, Simulated, State};
use drivers::health::SIMULATED_FAILURE;
use novacron_lab::{Cluster, Place};
use tokio::task::JoinSet;

/// The port of the API on each host's loopback address, the only one at which a provider may lack TLS.
const API_PORT: u16 = 18_080;

pub(crate) struct QemuCloud {
    pub(crate) api: Simulated,
    /// Whether the cloud's firewall lets tunnels in.
    pub(crate) is_port_open: Arc<AtomicBool>,
    place: Place,
    /// Whether a line leads to each machine's public address, and its console is served as it is.
    is_outside: bool,
    lines: Mutex<JoinSet<()>>,
    image: PathBuf,
    directory: tempfile::TempDir,
    /// Part of its machines' MAC addresses and ports.
    number: u16,
    running: Mutex<BTreeMap<String, Qemu>>,
}

struct Qemu(Child);

impl Drop for Qemu {
    fn drop(&mut self) {
        _ = self.0.kill();
        _ = self.0.wait();
    }
}

impl QemuCloud {
    /// Starts the cloud, and adds it to the cluster as the provider `name`.
    pub(crate) fn start(
        cluster: &Cluster,
        number: u16,
        name: &str,
        image: &Path,
    ) -> Arc<QemuCloud> {
        let listener = cluster.listen_on_host(0).unwrap();
        QemuCloud::start_at(cluster, Some(0), vec![listener], number, name, image)
    }

    /// Like `start`, for a cloud that every host reaches, and that outlives each.
    pub(crate) fn start_outside(cluster: &Cluster, name: &str, image: &Path) -> Arc<QemuCloud> {
        cluster.route_outside("198.19.0.0/24").unwrap();
        QemuCloud::start_at(
            cluster,
            None,
            cluster.listen_on_all_hosts(API_PORT).unwrap(),
            1,
            name,
            image,
        )
    }

    fn start_at(
        cluster: &Cluster,
        node: Option<usize>,
        listeners: Vec<TcpListener>,
        number: u16,
        name: &str,
        image: &Path,
    ) -> Arc<QemuCloud> {
        let (api, directory) = (Simulated::new(name, name), tempfile::tempdir().unwrap());
        let mut prices = api.prices();
        prices.tariff.image_disk_mib = 1_024;
        api.set_prices(prices);
        api.start_log(|| 0);
        let (image, running, credentials) =
            (image.to_owned(), Mutex::default(), directory.path().join("credentials"));
        let cloud = Arc::new(QemuCloud {
            api,
            is_port_open: Arc::default(),
            place: cluster.place(node).unwrap(),
            is_outside: node.is_none(),
            lines: Mutex::default(),
            image,
            directory,
            number,
            running,
        });

        let endpoint = format!("http://{}/keeps-keys", listeners[0].local_addr().unwrap());
        for listener in listeners {
            listener.set_nonblocking(true).unwrap();
            let server = cloud.clone();
            let router = Router::new()
                .fallback(post(move |body: Bytes| async move { server.respond(&body).await }));
            tokio::spawn(async {
                axum::serve(tokio::net::TcpListener::from_std(listener).unwrap(), router).await
            });
        }

        let runner = cloud.clone();
        tokio::spawn(async move {
            loop {
                runner.reconcile();
                tokio::time::sleep(Duration::from_millis(100)).await;
            }
        });
        std::fs::write(&credentials, "any").unwrap();
        let access = format!("--credentials {} --endpoint {endpoint}", credentials.display());
        let create = format!(
            "provider create {name} --kind simulator --region {name} {access} --vcpus-max 8 --price-max 1.00/h"
        );
        cluster.novacron(0, &create.split(' ').collect::<Vec<_>>()).unwrap();
        cloud
    }

    /// The simulator's driver reads a machine's health from its console. Here it is that of the real SSH server.
    async fn respond(&self, body: &[u8]) -> (StatusCode, Vec<u8>) {
        let call: serde_json::Value = serde_json::from_slice(body).unwrap();
        if let Some(id) = call["ConsoleLog"].as_str() {
            if self.is_outside {
                return (StatusCode::OK, serde_json::to_vec(self.console(id).as_bytes()).unwrap());
            }
            let mut probe = tokio::process::Command::from(self.place.command("bash"));
            probe.args(["-c", &format!("read -t 2 </dev/tcp/127.0.0.1/{}", self.ssh_port(id))]);
            let text =
                if probe.output().await.unwrap().status.success() { "" } else { SIMULATED_FAILURE };
            return (StatusCode::OK, serde_json::to_vec(text.as_bytes()).unwrap());
        }
        let (status, body) = self.api.reply(body).await;
        (StatusCode::from_u16(status).unwrap(), body)
    }

    /// The port on the host's loopback address that leads to a machine's port 22.
    pub(crate) fn ssh_port(&self, id: &str) -> u16 {
        20_000 + 100 * self.number + id.trim_start_matches("m-").parse::<u16>().unwrap()
    }

    pub(crate) fn console(&self, id: &str) -> String {
        String::from_utf8_lossy(
            &std::fs::read(self.directory.path().join(id).join("console")).unwrap_or_default(),
        )
        .into()
    }

    /// Whether a machine's process has ended for a reboot. A reboot starts a new process, since a reset has hung.
    fn has_rebooted(&self, id: &str) -> bool {
        let console = self.console(id);
        let last = console.lines().next_back().unwrap_or_default();
        last.contains("reboot: machine restart") || last.contains("sysrq: Resetting")
    }

    /// Makes the processes match the machines' states, and reports the machines that have powered off.
    fn reconcile(&self) {
        let mut running = self.running.lock().unwrap();
        for (id, _) in running.extract_if(.., |_, qemu| qemu.0.try_wait().unwrap().is_some()) {
            if !self.has_rebooted(&id) {
                self.api.set_state(&id, State::Stopped);
            }
        }
        let machines = self.api.billed_machines();
        let is_on =
            |id: &String| machines.iter().any(|it| it.id == *id && it.state == State::Running);
        running.retain(|id, _| is_on(id));
        for entry in self.api.log() {
            if let Change::Created { id, request, .. } = entry.change
                && is_on(&id)
            {
                running.entry(id).or_insert_with_key(|id| self.boot(id, &request));
            }
        }
    }

    fn boot(&self, id: &str, request: &MachineRequest) -> Qemu {
        let (directory, port) = (self.directory.path().join(id), self.ssh_port(id));
        // The guest gets the address that the cloud lists.
        let address =
            self.api.billed_machines().iter().find(|it| it.id == id).unwrap().addresses[0];
        if std::fs::create_dir(&directory).is_ok() {
            if self.is_outside {
                let public = SocketAddr::new(address, domain::network::TUNNEL_PORT);
                let inner = SocketAddr::from(([127, 0, 0, 1], port));
                let line =
                    line::relay(self.place.clone(), public, inner, self.is_port_open.clone());
                self.lines.lock().unwrap().spawn(line);
            }
            std::fs::write(directory.join("user-data"), &request.user_data).unwrap();
            std::fs::write(directory.join("meta-data"), format!("instance-id: {port}\n")).unwrap();
            let script = "qemu-img create -q -f qcow2 -F qcow2 -b $0 disk $1M && /sbin/mkfs.vfat -n CIDATA -C seed 1024 >/dev/null && mcopy -i seed *-data ::";
            let mut create = Command::new("sh");
            create.args(["-c", script]).arg(&self.image).arg(request.disk_mib.to_string());
            assert!(create.current_dir(&directory).status().unwrap().success());
        }
        let (directory, [high, low]) = (directory.display(), port.to_be_bytes());
        let network =
            format!("net=198.19.0.0/24,host=198.19.0.254,dns=198.19.0.253,dhcpstart={address}");
        let arguments = format!(
            "-accel tcg -machine q35 -cpu Westmere -m 512 -display none -no-reboot \
             -chardev file,id=log,append=on,path={directory}/console -serial chardev:log \
             -drive file={directory}/disk,if=virtio,discard=unmap -drive file={directory}/seed,if=virtio,format=raw,readonly=on \
             -nic user,model=virtio-net-pci,ipv6=off,{network},mac=52:54:01:00:{high:02x}:{low:02x},hostfwd=tcp:127.0.0.1:{port}-:22,hostfwd=udp:127.0.0.1:{port}-:4792"
        );
        Qemu(self.place.command("qemu-system-x86_64").args(arguments.split(' ')).spawn().unwrap())
    }
}
