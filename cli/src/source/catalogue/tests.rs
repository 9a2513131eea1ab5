use std::{
    collections::{HashMap, VecDeque},
    io::{Read, Write},
    net::TcpListener,
};

use sha2::Digest;

use super::*;

const FOLDER: &str = "/trixie/latest";

fn mirrors(mirrors: &[&str]) -> Mirrors {
    Mirrors { mirrors: mirrors.iter().map(|mirror| (*mirror).to_owned()).collect() }
}

/// An empty qcow2 disk of 48 MiB; each build has other bytes. Its four clusters hold the header, the table of
/// reference counts, the counts, and the L1 table.
fn disk(build: u8) -> Vec<u8> {
    const CLUSTER: usize = 4096;
    let mut disk = vec![0; 4 * CLUSTER];
    let mut put =
        |offset: usize, bytes: &[u8]| disk[offset..][..bytes.len()].copy_from_slice(bytes);
    let start_of = |cluster: usize| ((cluster * CLUSTER) as u64).to_be_bytes();

    put(0, b"QFI\xfb\0\0\0\x02");
    put(20, &CLUSTER.ilog2().to_be_bytes());
    put(24, &(48_u64 << 20).to_be_bytes());
    put(36, &24_u32.to_be_bytes());
    put(40, &start_of(3));
    put(48, &start_of(1));
    put(56, &1_u32.to_be_bytes());
    put(500, &[build]);

    put(CLUSTER, &start_of(2));
    put(2 * CLUSTER, &[0, 1].repeat(4));
    disk
}

fn sha512(content: &[u8]) -> String {
    hex::encode(sha2::Sha512::digest(content))
}

/// Debian's SHA512SUMS of a build.
fn sums(build: u8) -> Vec<u8> {
    let (other, right) = ("0".repeat(128), sha512(&disk(build)));
    let name = "debian-13-generic-amd64";
    format!("{other}  {name}.raw\n{right}  {name}.qcow2\n").into_bytes()
}

/// Starts a local HTTP server. Each path serves its contents in turn, and repeats the last. A content that is a URL
/// becomes a redirect.
fn serve(contents: Vec<(String, Vec<Vec<u8>>)>) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap();
    let mut contents: HashMap<String, VecDeque<Vec<u8>>> =
        contents.into_iter().map(|(path, contents)| (path, contents.into())).collect();
    std::thread::spawn(move || {
        for mut stream in listener.incoming().flatten() {
            let mut request = [0; 4_096];
            let count = stream.read(&mut request).unwrap_or(0);
            let request = String::from_utf8_lossy(&request[..count]).into_owned();
            let path = request.split(' ').nth(1).unwrap_or_default();
            let content = contents.get_mut(path).and_then(|contents| match contents.len() {
                0 | 1 => contents.front().cloned(),
                _ => contents.pop_front(),
            });
            let status = if content.is_some() { "200 OK" } else { "404 Not Found" };
            let content = content.unwrap_or_default();
            let status = match content.strip_prefix(b"http://") {
                Some(to) => {
                    format!("302 Found\r\nlocation: http://{}", String::from_utf8_lossy(to))
                }
                None => status.to_owned(),
            };
            let head = format!(
                "HTTP/1.1 {status}\r\ncontent-length: {}\r\nconnection: close\r\n\r\n",
                content.len()
            );
            let _ = stream.write_all(head.as_bytes()).and_then(|()| stream.write_all(&content));
        }
    });
    format!("http://{address}")
}

#[tokio::test]
async fn downloads_are_verified_with_the_published_checksum() {
    let page = b"<!doctype html><title>Log in</title>".to_vec();
    let (page_sum, old, new) = (sha512(&page), sha512(&disk(1)), sha512(&disk(2)));
    let (old, new) = (old.as_str(), new.as_str());
    // Checksum lists, disks, the given checksum, and the expected build or words of the error.
    type Row<'a> = (Vec<Vec<u8>>, Vec<Vec<u8>>, Option<&'a str>, Result<u8, Vec<&'a str>>);
    let table: Vec<Row<'_>> = vec![
        (vec![sums(1)], vec![disk(1)], None, Ok(1)),
        // A new build is published between the two downloads.
        (vec![sums(1), sums(2)], vec![disk(2)], None, Ok(2)),
        (vec![sums(2)], vec![disk(1), disk(2)], None, Ok(2)),
        (vec![sums(2)], vec![disk(1)], None, Err(vec![old, new, "SHA512SUMS", "try again later"])),
        (vec![], vec![disk(1)], None, Err(vec!["no published checksum", "404", "--checksum"])),
        (vec![page.clone()], vec![disk(1)], None, Err(vec!["SHA512SUMS has no checksum in it"])),
        (vec![sums(1)], vec![], None, Err(vec!["qcow2", "404"])),
        // A redirect to a checksum list without TLS is not followed.
        (vec![b"http://mirror.invalid/a".to_vec()], vec![disk(1)], None, Err(vec!["without TLS"])),
        // A given checksum needs no list, and a mismatch is not retried.
        (vec![], vec![disk(1)], Some(old), Ok(1)),
        (vec![sums(1)], vec![disk(1), disk(2)], Some(new), Err(vec![old, new])),
        (vec![], vec![page.clone()], Some(&page_sum), Err(vec!["is a web page"])),
    ];
    for (number, (lists, disks, given, expected)) in table.into_iter().enumerate() {
        let server = serve(vec![
            (format!("{FOLDER}/SHA512SUMS"), lists),
            (format!("{FOLDER}/debian-13-generic-amd64.qcow2"), disks),
        ]);
        let image = find("debian:13", &mirrors(&[&server])).unwrap();
        let given = given.map(|sum| Checksum::find_in(sum, "").unwrap());
        match (image.fetch(given).await, expected) {
            (Ok((local, origin)), Ok(build)) => {
                let url = format!("{server}{FOLDER}/debian-13-generic-amd64.qcow2");
                let sum = sha512(&disk(build));
                assert_eq!(origin, format!("debian:13 {url} sha512:{sum}"), "row {number}");
                assert_eq!(std::fs::read(&local.upload.path).unwrap(), disk(build));
            }
            (Err(error), Err(words)) => {
                let message = format!("{error:#}");
                assert!(words.iter().all(|word| message.contains(word)), "row {number}: {message}");
            }
            (got, _) => panic!("row {number}: {:?}", got.map(|(_, origin)| origin)),
        }
    }
}

#[tokio::test]
async fn unreachable_mirror_is_named() {
    // Bound but not listening, so connections are refused and no other test gets the port.
    let socket = tokio::net::TcpSocket::new_v4().unwrap();
    socket.bind(([127, 0, 0, 1], 0).into()).unwrap();
    let address = socket.local_addr().unwrap();
    let image = find("debian:13", &mirrors(&[&format!("http://{address}")])).unwrap();
    let error = image.fetch(None).await.map(drop).unwrap_err().to_string();
    assert!(error.starts_with(&format!("cannot reach {address};")), "{error}");
}

#[test]
fn names_are_found_in_common_spellings() {
    let table = [
        ("debian:13", Ok("debian:13")),
        ("Debian 12", Ok("debian:12")),
        ("debian/bookworm", Ok("debian:12")),
        ("debian", Ok("debian:13")),
        ("ubuntu-24.04", Ok("ubuntu:24.04")),
        ("opensuse/leap/16.0", Ok("opensuse:16.0")),
        ("arch:latest", Ok("arch")),
        ("debain:13", Err("debian:13")),
        ("debian:14", Err("debian:1")),
        ("rockylinux:9", Err("rocky:9")),
        ("noble", Err("ubuntu:24.04")),
        ("", Err("image catalogue")),
        ("https://host/debian.qcow2", Err("with --disk")),
        ("Cargo.toml", Err("with --disk")),
    ];
    for (name, expected) in table {
        match (find(name, &Mirrors::default()), expected) {
            (Ok(found), Ok(expected)) => assert_eq!(found.name, expected, "{name}"),
            (Err(error), Err(word)) => assert!(error.to_string().contains(word), "{name}: {error}"),
            (found, _) => panic!("{name}: {found:?}"),
        }
    }
}

#[test]
fn mirrors_replace_the_default_servers() {
    let own = "https://cloud.debian.org/images/cloud";
    let table: &[(&[&str], Result<&str, &str>)] = &[
        (&[], Ok(own)),
        (&[""], Ok(own)),
        (&["https://mirror/cloud/"], Ok("https://mirror/cloud")),
        (&["debian=https://mirror/cloud"], Ok("https://mirror/cloud")),
        (&[" Debian = http://mirror/a=b "], Ok("http://mirror/a=b")),
        (&["ubuntu=https://mirror/ubuntu"], Ok(own)),
        (&["ubuntu=https://mirror/ubuntu", "debian=https://other"], Ok("https://other")),
        (&["debain=https://mirror"], Err("no distribution \"debain\"")),
        (&["debian=mirror/cloud"], Err("has no URL")),
    ];
    for (given, expected) in table {
        match (find("debian:13", &mirrors(given)), expected) {
            (Ok(found), Ok(expected)) => assert_eq!(found.base, *expected, "{given:?}"),
            (Err(error), Err(word)) => assert!(error.to_string().contains(word), "{error}"),
            (found, _) => panic!("{given:?}: {found:?}"),
        }
    }
}

#[tokio::test]
async fn mirror_without_tls_is_refused() {
    let table = [
        ("https://mirror", false),
        ("http://mirror", true),
        ("http://10.0.0.1:80", true),
        ("http://127.0.0.1.example.org", true),
        ("http://127.0.0.1:8080", false),
        ("http://[::1]:8080", false),
        ("http://localhost", false),
    ];
    for (url, expected) in table {
        assert_eq!(is_insecure(url), expected, "{url}");
    }
    // It is refused before any request.
    let image = find("debian:13", &mirrors(&["http://mirror.invalid"])).unwrap();
    let refused = image.fetch(None).await.map(|(_, origin)| origin).unwrap_err();
    assert!(refused.to_string().contains("without TLS"), "{refused}");
}

#[test]
fn catalogue_entries_are_valid_and_documented() {
    let written = include_str!("../../../../docs/vms/images.md");
    let images = all_images(&Mirrors::default()).unwrap();
    let mut page = "| name | SSH user | URL |\n|---|---|---|\n".to_owned();
    for image in &images {
        let user = if image.user.is_empty() { "-".to_owned() } else { format!("`{}`", image.user) };
        page.push_str(&format!("| `{}` | {user} | {} |\n", image.name, image.url()));
        assert!(domain::name::Name::new(&image.default_name()).is_ok(), "{image:?}");
        assert!(image.url().starts_with("https://"), "{image:?}");
        let server = format!("| `{}` | {} |\n", image.distribution(), image.base);
        assert!(written.contains(&server), "docs/vms/images.md needs this line: {server}");
        assert!(!image.sums_url()[8..].contains("//"), "{image:?}");
        assert_eq!(images.iter().filter(|other| other.name == image.name).count(), 1, "{image:?}");
    }
    assert!(written.contains(&page), "docs/vms/images.md needs this table:\n{page}");
}
