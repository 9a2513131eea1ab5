//! Image files: uploaded to one node, replicated to others, and fetched by the hosts that need them. A node that has a
//! copy is a holder.
//!
//! A node stores a file as `images/<SHA-256>` in its directory. `upload` returns the holder, which the image's creation
//! then names. `Lab::start(nodes, hosts, 0)` runs a cluster in this process, with simulated hosts and no driver
//! failures.

use std::{
    io::{Read, Write},
    os::unix::fs::MetadataExt,
    path::{Path, PathBuf},
    process::Command,
};

use client::{Client, Code, Error, Upload, v1};
use domain::id::Digest;
use eventually::{LIMIT, eventually};
use http::Method;
use serde_json::json;
use v1::images_client::ImagesClient;

use crate::{
    compute::vm_changes::change,
    harness::{Lab, client, create_vm, get_vm, spec, wait_done},
    identity::isolation::project,
    transports::rest,
};

/// Writes a file of random bytes and returns its upload description.
fn file(directory: &Path, bytes: usize) -> Upload {
    let mut random = fastrand::Rng::new();
    let content: Vec<u8> = std::iter::repeat_with(|| random.u8(..)).take(bytes).collect();
    let path = directory.join(format!("file-{}", random.u64(..)));
    std::fs::write(&path, &content).unwrap();
    let sha256 = Digest::sha256(&content).to_string();
    Upload { path, sha256, size_bytes: bytes as u64 }
}

async fn create_image(
    client: &Client,
    name: &str,
    file: &Upload,
    holder: &str,
) -> Result<v1::Outcome, Error> {
    create_image_with(client, name, "raw", file, holder).await
}

pub(super) async fn create_image_with(
    client: &Client,
    name: &str,
    part: &str,
    file: &Upload,
    holder: &str,
) -> Result<v1::Outcome, Error> {
    let request = v1::CreateImageRequest {
        mutation: client.new_mutation().await.unwrap(),
        name: name.to_owned(),
        files: vec![v1::ImageFile {
            part: part.to_owned(),
            sha256: file.sha256.clone(),
            size_bytes: file.size_bytes,
        }],
        origin: "a test".to_owned(),
        holder: holder.to_owned(),
        ..Default::default()
    };
    let created = client.call(request, async |channel, request| {
        ImagesClient::new(channel).create_image(request).await
    });
    created.await
}

async fn image(client: &Client, name: &str) -> v1::Image {
    let request = v1::GetImageRequest { image: name.to_owned(), ..Default::default() };
    let call = client.call(request, async |channel, request| {
        ImagesClient::new(channel).get_image(request).await
    });
    call.await.unwrap()
}

async fn await_holders(client: &Client, name: &str, count: usize) -> Vec<String> {
    eventually(async || {
        let holders = image(client, name).await.holders;
        if holders.len() >= count {
            return Ok(holders);
        }
        Err(format!("only {holders:?} hold {name}"))
    })
    .await
}

/// For each node, whether it has an intact copy of the file.
fn intact_copies(directory: &Path, file: &Upload) -> Vec<bool> {
    let is_intact = |node: &PathBuf| {
        std::fs::read(node.join("images").join(&file.sha256))
            .is_ok_and(|content| Digest::sha256(&content).to_string() == file.sha256)
    };
    (1..=3).map(|node| directory.join(format!("n{node}"))).map(|node| is_intact(&node)).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn an_image_survives_its_first_holder_and_reaches_every_host() {
    let mut lab = Lab::start(3, 3, 0).await;
    lab.await_voters(3).await;
    let directory = tempfile::tempdir().unwrap();
    // Just over 3 MiB, so the disk size is rounded up to 4.
    let file = file(directory.path(), (3 << 20) + 17);
    let admin = lab.client();
    let one = novacron::dev::Access {
        endpoints: lab.cluster.access.endpoints[..1].to_vec(),
        ..lab.cluster.access.clone()
    };

    let mut sent = 0;
    let holder =
        client(&one).upload(std::slice::from_ref(&file), |more| sent += more).await.unwrap();
    assert!(sent <= file.size_bytes);
    // A second upload finds the file already there.
    assert_eq!(client(&one).upload(std::slice::from_ref(&file), |_| ()).await.unwrap(), holder);
    create_image(&admin, "disk", &file, &holder).await.unwrap();
    // The disk size was read from the file, whichever node handled the request.
    assert_eq!(image(&admin, "disk").await.disk_mib, 4);
    let two = await_holders(&admin, "disk", 2).await;
    assert!(two.contains(&holder), "{two:?}");

    // The first holder stops, and the remaining hosts still get the file.
    lab.cluster.stop_node(0).await;
    let survivors = lab.cluster.daemons.iter().flatten();
    let hosts: Vec<String> = survivors
        .flat_map(|daemon| {
            let (view, node) = (daemon.store.view(), daemon.store.node());
            let rows = view.state.hosts.values().filter(|host| host.node == node);
            rows.map(|host| host.name.to_string()).collect::<Vec<_>>()
        })
        .collect();
    for host in hosts {
        let on = v1::VmSpec { image: "disk".to_owned(), host: host.clone(), ..spec() };
        let outcome = create_vm(&admin, &format!("on-{host}"), on).await.unwrap();
        assert_eq!(wait_done(&admin, &outcome).await.status, "done", "on {host}");
        assert_eq!(get_vm(&admin, &format!("on-{host}")).await.unwrap().phase, "running");
    }
    assert_eq!(await_holders(&admin, "disk", 3).await.len(), 3);
    assert_eq!(intact_copies(lab.directory(), &file), [true; 3]);
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn rebuild_changes_the_vm_only_when_its_host_has_the_image() {
    let lab = Lab::start(2, 2, 0).await;
    lab.await_voters(2).await;
    let (admin, directory) = (lab.client(), tempfile::tempdir().unwrap());
    let [old, new] = [(); 2].map(|()| file(directory.path(), 100_000));
    let holder = admin.upload(std::slice::from_ref(&old), |_| ()).await.unwrap();
    create_image(&admin, "old", &old, &holder).await.unwrap();
    let holder = admin.upload(std::slice::from_ref(&new), |_| ()).await.unwrap();
    let stored = lab.directory().join(&holder).join("images").join(&new.sha256);
    // The only copy is damaged, so the other node cannot fetch it.
    std::fs::copy(&old.path, &stored).unwrap();
    create_image(&admin, "new", &new, &holder).await.unwrap();
    let state = lab.cluster.daemons[0].as_ref().unwrap().store.view().state.clone();
    let host = state.hosts.values().find(|host| state.nodes[&host.node].name.as_str() != holder);
    let on = v1::VmSpec { image: "old".to_owned(), host: host.unwrap().name.to_string(), ..spec() };
    wait_done(&admin, &create_vm(&admin, "web", on).await.unwrap()).await;
    change(&lab, Method::PUT, "/v1/settings/operation-retries", json!({"value": "0"})).await;

    let rebuild = async || {
        let path = "/v1/projects/default/vms/web:rebuild";
        let (_, outcome) = rest(&lab, Method::POST, path, Some(json!({"image": "new"}))).await;
        let ended = admin.wait(outcome["operation"].as_str().unwrap(), LIMIT, |_| ()).await;
        let vm = get_vm(&admin, "web").await.unwrap();
        assert_eq!((vm.phase.as_str(), vm.message.as_str()), ("running", ""));
        (ended.unwrap(), vm.spec.unwrap().image)
    };
    let (ended, image) = rebuild().await;
    assert_eq!((ended.status.as_str(), image.as_str()), ("rolled_back", "old"));
    assert!(ended.message.contains("image new cannot be fetched"), "{}", ended.message);
    std::fs::copy(&new.path, &stored).unwrap();
    change(&lab, Method::PUT, "/v1/settings/operation-retries", json!({"value": "10"})).await;
    let (ended, image) = rebuild().await;
    assert_eq!((ended.status.as_str(), image.as_str()), ("done", "new"), "{}", ended.message);
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn upload_that_differs_from_its_description_is_refused() {
    let lab = Lab::start(1, 1, 0).await;
    let directory = tempfile::tempdir().unwrap();
    let file = file(directory.path(), 100_000);
    let admin = lab.client();
    let (viewer, _) = lab.client_as("viewer", "looks").await;
    // Wrong descriptions of the same file. `longer` and `shorter` say how the file compares with the declared size.
    let other = Upload { sha256: "0".repeat(64), ..file.clone() };
    let longer = Upload { size_bytes: file.size_bytes - 1, ..file.clone() };
    let shorter = Upload { size_bytes: file.size_bytes + 1, ..file.clone() };
    let over_size_limit = Upload { size_bytes: 1 << 50, ..file.clone() };
    let too_large = Upload { size_bytes: 1 << 40, ..file.clone() };
    let bad_digest = Upload { sha256: "../../etc/passwd".to_owned(), ..file.clone() };
    // The caller, the upload, the error code, and a part of the message.
    let table = [
        (&admin, &other, Code::InvalidArgument, "SHA-256"),
        (&admin, &longer, Code::InvalidArgument, "longer"),
        (&admin, &shorter, Code::InvalidArgument, "too early"),
        (&admin, &over_size_limit, Code::InvalidArgument, "size_bytes"),
        (&admin, &too_large, Code::ResourceExhausted, "disk"),
        (&admin, &bad_digest, Code::InvalidArgument, "sha256"),
        (&viewer, &file, Code::PermissionDenied, ""),
    ];
    for (caller, upload, code, expected_text) in table {
        let error = caller.upload(std::slice::from_ref(upload), |_| ()).await.unwrap_err();
        assert_eq!(error.code(), Some(code), "{error}");
        assert!(error.to_string().contains(expected_text), "{error}");
    }
    let left = std::fs::read_dir(lab.directory().join("n1/images")).unwrap().count();
    assert_eq!(left, 0, "a refused upload left a file behind");
    // No holder, an unknown node, and a node without the file.
    for holder in ["", "nobody", "n1"] {
        let error = create_image(&admin, "unheld", &file, holder).await.unwrap_err();
        assert_eq!(error.code(), Some(Code::InvalidArgument), "{error}");
        assert!(error.to_string().contains("holder"), "{error}");
    }
    // The file is intact, but not of the declared format.
    let holder = admin.upload(std::slice::from_ref(&file), |_| ()).await.unwrap();
    let error = create_image_with(&admin, "other", "qcow2", &file, &holder).await.unwrap_err();
    assert_eq!(error.code(), Some(Code::InvalidArgument), "{error}");
    assert!(error.to_string().contains("the qcow2 is not a qcow2 disk"), "{error}");
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn checksum_alone_gives_no_access_to_a_file_of_another_project() {
    let lab = Lab::start(3, 3, 0).await;
    let directory = tempfile::tempdir().unwrap();
    let (file, other, shared) = (
        file(directory.path(), 9_000),
        file(directory.path(), 9_000),
        file(directory.path(), 9_000),
    );
    let admin = lab.client();
    project(&admin, "red").await;
    project(&admin, "blue").await;
    let client_at = |node: usize, bearer: &str| {
        client(&novacron::dev::Access {
            endpoints: vec![lab.cluster.access.endpoints[node].clone()],
            bearer: bearer.to_owned(),
            ..lab.cluster.access.clone()
        })
    };
    let (_, blue) = lab.client_in("blue", "operator", "blue").await;
    let (_, red) = lab.client_in("red", "operator", "red").await;
    let (_, colleague) = lab.client_in("red", "operator", "colleague").await;
    let blue = client_at(0, &blue);
    let holder = blue.upload(std::slice::from_ref(&file), |_| ()).await.unwrap();
    create_image(&blue, "disk", &file, &holder).await.unwrap();
    let copy = lab.directory().join("n1/images").join(&file.sha256);
    let inode = std::fs::metadata(&copy).unwrap().ino();

    // The response is the same from the holder and from a node that has to ask the holder.
    let assert_refused = async |bearer: &str| {
        for node in [0, 1] {
            let error =
                create_image(&client_at(node, bearer), "disk", &file, &holder).await.unwrap_err();
            assert_eq!(error.code(), Some(Code::InvalidArgument), "{error}");
            assert!(error.to_string().contains("does not hold"), "{error}");
        }
    };
    assert_refused(&red).await;
    // Red declares the checksum of blue's file, but sends other bytes.
    let guess = Upload { path: other.path.clone(), ..file.clone() };
    let error = client_at(0, &red).upload(std::slice::from_ref(&guess), |_| ()).await.unwrap_err();
    assert!(error.to_string().contains("SHA-256"), "{error}");
    assert_refused(&red).await;
    // A caller that uploaded the file may use it. So may its whole project, once that has an image with the file.
    assert_eq!(
        client_at(0, &red).upload(std::slice::from_ref(&file), |_| ()).await.unwrap(),
        holder
    );
    assert_eq!(std::fs::metadata(&copy).unwrap().ino(), inode, "the backing file was replaced");
    assert_refused(&colleague).await;
    create_image(&client_at(1, &red), "disk", &file, &holder).await.unwrap();
    create_image(&client_at(1, &colleague), "again", &file, &holder).await.unwrap();
    // Every project may use the files of cluster-wide images.
    let holder = admin.upload(std::slice::from_ref(&shared), |_| ()).await.unwrap();
    create_image(&admin, "shared", &shared, &holder).await.unwrap();
    create_image(&client_at(1, &red), "own", &shared, &holder).await.unwrap();
    lab.cluster.stop().await;
}

/// Serves `content` for every request, and returns the URL.
fn serve_file(content: Vec<u8>) -> String {
    let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap();
    std::thread::spawn(move || {
        for mut stream in listener.incoming().flatten() {
            let mut request = [0; 4_096];
            let _ = stream.read(&mut request);
            let head = format!("HTTP/1.1 200 OK\r\ncontent-length: {}\r\n\r\n", content.len());
            let _ = stream.write_all(head.as_bytes()).and_then(|()| stream.write_all(&content));
        }
    });
    format!("http://{address}/disk.raw")
}

#[tokio::test(flavor = "multi_thread")]
async fn image_create_accepts_files_and_urls() {
    let lab = Lab::start(1, 1, 0).await;
    let directory = tempfile::tempdir().unwrap();
    let file = file(directory.path(), 300_000);
    let url = serve_file(std::fs::read(&file.path).unwrap());
    let access = directory.path().join("access.json");
    std::fs::write(&access, serde_json::to_vec(&lab.cluster.access).unwrap()).unwrap();
    let folder = directory.path().to_str().unwrap();
    let path = file.path.to_str().unwrap();
    let name = file.path.file_name().unwrap().to_str().unwrap();
    let (right, wrong) = (file.sha256.as_str(), "0".repeat(64));
    let write = |name: &str, content: &[u8]| {
        std::fs::write(directory.path().join(name), content).unwrap();
        format!("{folder}/{name}")
    };
    // A raw disk of 5 MiB, recognizable by its boot signature.
    let mut disk = vec![0; 5 << 20];
    disk[510..512].copy_from_slice(b"\x55\xaa");
    let compressed = zstd::encode_all(disk.as_slice(), 1).unwrap();
    let compressed_sum = Digest::sha256(&compressed).to_string();
    let compressed = write("disk.raw.zst", &compressed);
    let qcow2 = format!("{folder}/disk.qcow2");
    let created = Command::new("qemu-img").args(["create", "-qf", "qcow2", &qcow2, "48M"]).status();
    assert!(created.unwrap().success());
    let header = std::fs::read(&qcow2).unwrap();
    let mirror = serve_file(header.clone());
    let mirror = mirror.strip_suffix("/disk.raw").unwrap();
    let header_sum = Digest::sha256(&header).to_string();
    let vmdk = write("disk.vmdk", b"KDMV and more");
    let sums = write("SHA256SUMS", format!("{wrong}  other\n{right}  {name}\n").as_bytes());
    // The arguments of `image create`, and a part of the error; empty for success. The rows run in order.
    let table: &[(&[&str], &str)] = &[
        (&["one", "--raw", path], ""),
        (&["two", "--raw", &url, "--sha256", right], ""),
        (&["three", "--raw", &url], "without TLS"),
        (&["three", "--raw", &url, "--sha256", &wrong], "SHA-256"),
        (&["three", "--raw", "/nowhere"], "/nowhere"),
        (&["three", "--raw", "https://127.0.0.1:1/x"], "cannot download"),
        (&["one", "--raw", path], "exists already"),
        (&["summed", "--raw", path, "--checksum", &sums], ""),
        (&["packed", "--disk", &compressed, "--checksum", &compressed_sum], ""),
        (&["header", "--disk", &qcow2], ""),
        (&["--from", "debian:13", "--mirror", mirror, "--sha256", &header_sum], ""),
        (&["--from", "debian:13", "--mirror", mirror], "exists already"),
        (
            &["three", "--from", "debian:13", "--mirror", mirror],
            "SHA512SUMS is not a list of checksums",
        ),
        (&["three", "--from", "debain"], "the nearest are debian:13"),
        (&["three", "--disk", path], "if it is a raw disk"),
        (&["three", "--qcow2", path], "is not a qcow2 disk"),
        (&["three", "--raw", &qcow2], "import it as qcow2"),
        (&["three", "--disk", &vmdk], "has a header that cannot be read"),
        // Checksum errors are reported before the file is opened.
        (&["three", "--raw", "/nowhere", "--sha512", right], "is a SHA-256, not a SHA-512"),
        (&["three", "--raw", "/nowhere", "--checksum", &right[1..]], "has 63 digits"),
        (&["three", "--raw", "/nowhere", "--checksum", &sums], "no checksum of nowhere"),
        (&["three", "--raw", path, "--checksum", "http://127.0.0.1:1/SUMS"], "without TLS"),
    ];
    for (arguments, expected_error) in table {
        let output = Command::new(env!("CARGO_BIN_EXE_novacron"))
            .args(["image", "create"])
            .args(*arguments)
            .env("NOVACRON_ACCESS", &access)
            .env("XDG_CONFIG_HOME", lab.directory())
            .output()
            .unwrap();
        let stderr = String::from_utf8_lossy(&output.stderr);
        assert_eq!(output.status.success(), expected_error.is_empty(), "{arguments:?}: {stderr}");
        assert!(stderr.contains(expected_error), "{arguments:?}: {stderr}");
    }
    assert!(intact_copies(lab.directory(), &file)[0]);
    // The image, its detected format, and its disk size.
    for (name, part, disk_mib) in [("one", "raw", 1), ("packed", "raw", 5), ("header", "qcow2", 48)]
    {
        let image = image(&lab.client(), name).await;
        assert_eq!((image.files[0].part.as_str(), image.disk_mib), (part, disk_mib), "{name}");
    }
    let origin = image(&lab.client(), "debian-13").await.origin;
    assert!(origin.starts_with(&format!("debian:13 {mirror}/trixie/")), "{origin}");
    assert!(origin.ends_with(&format!(" sha256:{header_sum}")), "{origin}");
    lab.cluster.stop().await;
}
