//! Mail through Debian's Exim, which takes it only with a login, or unencrypted at a third port.

use std::{
    fs,
    net::TcpStream,
    os::unix::fs::PermissionsExt,
    process::{Child, Command},
};

use eventually::until;
use rcgen::{BasicConstraints, CertificateParams, IsCa, Issuer, KeyPair};
use tempfile::TempDir;

use super::doctor::free_address;
use crate::{harness::Lab, shell::Shell};

struct Exim {
    process: Child,
    directory: TempDir,
    starttls: String,
    tls: String,
    plain: String,
}

impl Drop for Exim {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

impl Exim {
    /// Starts the server, and writes its CA to the shell's `ca.pem`.
    async fn start(shell: &Shell) -> Exim {
        let directory = tempfile::tempdir().unwrap();
        // Exim runs as a user of its own.
        fs::set_permissions(&directory, fs::Permissions::from_mode(0o777)).unwrap();

        let ca_key = KeyPair::generate().unwrap();
        let mut ca = CertificateParams::default();
        ca.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        shell.write("ca.pem", &ca.self_signed(&ca_key).unwrap().pem());
        let key = KeyPair::generate().unwrap();
        let subject = CertificateParams::new(["127.0.0.1".to_owned()]).unwrap();
        let certificate = subject.signed_by(&key, &Issuer::new(ca, ca_key)).unwrap();
        fs::write(directory.path().join("server.pem"), certificate.pem() + &key.serialize_pem())
            .unwrap();

        let [starttls, tls, plain] = [(); 3].map(|()| free_address());
        let ports = [&starttls, &tls, &plain].map(|address| address.split_once(':').unwrap().1);
        let file = directory.path().join("exim.conf");
        fs::write(&file, configuration(&directory.path().display().to_string(), ports)).unwrap();

        let process =
            Command::new("/usr/sbin/exim4").arg("-C").arg(file).arg("-bdf").spawn().unwrap();
        until("Exim", async || TcpStream::connect(&plain).is_ok()).await;
        Exim { process, directory, starttls, tls, plain }
    }

    /// The mail that was delivered to a user, with long lines joined again.
    fn mailbox(&self, user: &str) -> String {
        let text = fs::read_to_string(self.directory.path().join(user)).unwrap_or_default();
        text.replace("=\n", "")
    }
}

fn configuration(directory: &str, [starttls, tls, plain]: [&str; 3]) -> String {
    format!(
        r"primary_hostname = mail.example.com
spool_directory = {directory}/spool
log_file_path = {directory}/%slog
pid_file_path = {directory}/pid
notifier_socket =
keep_environment =
deliver_drop_privilege = true
local_interfaces = 127.0.0.1
daemon_smtp_ports = {starttls} : {tls} : {plain}
tls_on_connect_ports = {tls}
tls_certificate = {directory}/server.pem
tls_advertise_hosts = ${{if eq{{$received_port}}{{{plain}}}{{}}{{*}}}}
acl_smtp_rcpt = recipient
begin acl
recipient:
  deny condition = ${{if !match{{$sender_helo_name}}{{[.]}}}}
       message = greet with a full name or an address
  deny !local_parts = ops : boss
       message = no such user
  accept authenticated = *
  accept condition = ${{if eq{{$received_port}}{{{plain}}}}}
begin routers
all:
  driver = accept
  local_parts = ops : boss
  transport = mailbox
begin transports
mailbox:
  driver = appendfile
  file = {directory}/$local_part_data
  user = Debian-exim
begin authenticators
plain:
  driver = plaintext
  public_name = PLAIN
  server_prompts = :
  server_condition = ${{if and{{{{eq{{$auth2}}{{novacron}}}}{{eq{{$auth3}}{{s3cret}}}}}}}}
"
    )
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "long: needs root, and a real mail server"]
async fn mail_server_delivers_alerts_and_its_refusals_have_remedies() {
    let lab = Lab::start(1, 1, 0).await;
    let shell = Shell::new(&lab);
    let exim = Exim::start(&shell).await;
    shell.write("password", "s3cret\n");
    shell.write("wrong", "guess\n");
    shell.ok("secret init");
    shell.ok(&format!(
        "receiver create ops --url smtp://{} --from novacron@example.com --to ops@example.com --user novacron --password-file password",
        exim.starttls
    ));

    let url = |scheme: &str, address: &str| {
        format!("--url {scheme}://{address} --password-file password")
    };
    for (change, code, result) in [
        ("--min-severity warning", 1, "give the receiver its CA"),
        ("--ca-file ca.pem", 0, "accepted by ops"),
        ("--password-file wrong", 1, "535"),
        (&url("smtp", &exim.plain), 1, "use smtp+plain://"),
        (&url("smtps", &exim.starttls), 1, "use smtp://"),
        (&url("smtp", &exim.tls), 1, "use smtps://"),
        (&url("smtps", &exim.tls), 0, "accepted by ops"),
        ("--to nobody@example.com", 1, "no such user"),
        ("--to nobody@example.com,ops@example.com", 1, "got it; not nobody@example.com: "),
        (
            &format!(
                "--url smtp+plain://{} --user= --to ops@example.com,boss@example.com",
                exim.plain
            ),
            0,
            "accepted",
        ),
    ] {
        shell.ok(&format!("receiver update ops {change}"));
        shell.check(&[("receiver test ops", code, result)]);
    }
    until("the test messages", async || {
        exim.mailbox("ops").matches("Subject: [dev] info: test").count() == 4
    })
    .await;

    // A line with a dot ends a mail, unless it is escaped.
    shell.ok(
        "alert-rule set no-vm vm-running --absent --severity critical --summary gone\n.\nreally",
    );
    until("the alert", async || {
        exim.mailbox("boss").contains("Subject: [dev] critical: no-vm for cluster dev")
    })
    .await;
    until("its whole text", async || exim.mailbox("boss").contains("really")).await;
    shell.ok("alert-rule delete no-vm");
    until("its end", async || exim.mailbox("boss").contains("Subject: [dev] resolved: no-vm"))
        .await;
    lab.cluster.stop().await;
}
