//! Images.

mod deletion;
mod from_vm;

use std::path::Path;

use anyhow::{Context, Result, bail};
use clap::{Args, Subcommand};
use client::{
    Upload,
    v1::{self, images_client::ImagesClient},
};
use domain::{image::FileKind, name::Name};
use tonic::{Code, Status};

use super::project::Owner;
use crate::{
    Session, all_pages, call, change,
    confirm::Confirm,
    exit::Exit,
    output::{self, Column, at, column, number, showing, wide, yes_no},
    progress::TransferBar,
    source::{
        LocalFile, Source, canary,
        catalogue::{self, Mirrors, PublishedImage},
        checksum::{Algorithm, Checksum, file_name},
        download, is_url,
    },
    text::read_text,
};

/// Subcommands for images.
#[derive(Clone, Debug, Subcommand)]
pub enum ImageVerb {
    /// Add an image to the cluster.
    ///
    /// It is a distribution's cloud image by its well-known name, a disk, a CD, or a kernel with an initrd, from local files
    /// or URLs. A disk that is packed with gzip, xz or zstd is unpacked, and one of VMware, Hyper-V or VirtualBox is
    /// converted, with `qemu-img` on this machine. The cluster keeps copies on several nodes and sends them to the
    /// hosts that need them. An image without any file is for simulated hosts.
    #[command(after_help = "Examples:\n  novacron image create --from debian:13\n  \
        novacron image create debian --disk debian-12.qcow2\n  \
        novacron image create web --disk web.ova\n  \
        novacron image create win2025 --iso Server2025.iso --os windows\n  \
        novacron image create web-v2 --from-vm template\n  \
        novacron image create debian --disk https://example.org/debian-12.raw.xz --checksum https://example.org/SHA512SUMS\n  \
        novacron image create tiny --kernel vmlinuz --initrd initrd.cpio")]
    Create(Box<Create>),
    /// Show one image.
    Get {
        /// The name or id of the image.
        name: String,
        #[command(flatten)]
        owner: Owner,
    },
    /// List images.
    List {
        /// List only the images that this project can use.
        #[arg(short, long, value_name = "NAME")]
        project: Option<String>,
    },
    /// List the well-known images for `image create --from`, each with its SSH user.
    Catalogue(Mirrors),
    /// Delete an image that no VM uses.
    Delete {
        /// The name or id of the image.
        name: String,
        #[command(flatten)]
        owner: Owner,
        #[command(flatten)]
        confirm: Confirm,
    },
    /// Delete an image once nothing needs it.
    ///
    /// Until then its VMs, deleted VMs and VM groups keep working, but it cannot be chosen for new VMs. A copy of a VM
    /// stays for at least a day.
    Retire {
        /// The name or id of the image.
        name: String,
        #[command(flatten)]
        owner: Owner,
        #[command(flatten)]
        confirm: Confirm,
    },
    /// Put a retired image back into use.
    Undelete {
        /// The name or id of the retired image.
        image: String,
        #[command(flatten)]
        owner: Owner,
        /// A new name for it.
        #[arg(long, value_name = "NAME")]
        name: Option<String>,
    },
}

/// The options of `image create`.
#[derive(Args, Clone, Debug, Default)]
#[command(mut_arg(
    "project",
    Owner::help(
        "The only project that may use the image. Default: all projects or, with a project's credential, that project"
    )
))]
pub struct Create {
    /// The name of the image. Default: made from the well-known name.
    #[arg(required_unless_present = "from")]
    name: Option<String>,
    #[command(flatten)]
    owner: Owner,
    /// A well-known image, such as debian:13. It is downloaded from the distribution's server and verified with the
    /// checksum published there. `image catalogue` lists all. `canary` is the tiny built-in guest for canaries.
    #[arg(long, value_name = "NAME", conflicts_with_all = ["disk", "qcow2", "raw", "kernel", "initrd"])]
    from: Option<String>,
    #[command(flatten)]
    mirrors: Mirrors,
    /// A VM whose root disk becomes the image, which only the VM's project may then use. The disk passes through this
    /// machine.
    #[arg(long, value_name = "VM", conflicts_with_all = ["from", "disk", "qcow2", "raw", "kernel", "initrd", "ChecksumFlags"])]
    from_vm: Option<String>,
    /// A disk: qcow2, raw, vmdk, vhdx, vhd, vdi, or the disk in an .ova file. The format is found by content.
    #[arg(long, value_name = "FILE|URL", conflicts_with_all = ["qcow2", "raw", "kernel", "initrd"])]
    disk: Option<String>,
    /// A disk in qcow2 format.
    #[arg(long, value_name = "FILE|URL", conflicts_with_all = ["raw", "kernel", "initrd"])]
    qcow2: Option<String>,
    /// A disk in raw format.
    #[arg(long, value_name = "FILE|URL", conflicts_with_all = ["kernel", "initrd"])]
    raw: Option<String>,
    /// A Linux kernel.
    #[arg(long, value_name = "FILE|URL")]
    kernel: Option<String>,
    /// The initrd for the kernel.
    #[arg(long, value_name = "FILE|URL", requires = "kernel")]
    initrd: Option<String>,
    /// A CD or DVD, for `vm create --cdrom`.
    #[arg(long, value_name = "FILE|URL", conflicts_with_all = ["from", "from_vm", "disk", "qcow2", "raw", "kernel", "initrd"])]
    iso: Option<String>,
    /// The operating system on it, which `vm create` then assumes.
    #[arg(long, value_name = "FAMILY", value_parser = ["linux", "windows"], conflicts_with_all = ["from", "from_vm"])]
    os: Option<String>,
    #[command(flatten)]
    sums: ChecksumFlags,
}

/// The expected checksum of the disk or kernel, before it is unpacked.
#[derive(Args, Clone, Debug, Default)]
#[group(multiple = false)]
struct ChecksumFlags {
    /// The SHA-256 checksum of the disk or kernel, as it is published: before unpacking. Required for a URL without
    /// TLS.
    #[arg(long, value_name = "HEX", help_heading = "Checksum")]
    sha256: Option<String>,
    /// The same, with SHA-512.
    #[arg(long, value_name = "HEX", help_heading = "Checksum")]
    sha512: Option<String>,
    /// The same, as distributions publish it: a checksum, or a file or URL with a list of them, such as SHA256SUMS.
    #[arg(long, value_name = "SUM|FILE|URL", help_heading = "Checksum")]
    checksum: Option<String>,
}

/// Returns the columns for images. `origin` formats the ORIGIN cell.
fn columns(origin: fn(&serde_json::Value) -> String) -> [Column; 9] {
    [
        column("NAME", |row| at(row, "name")),
        column("VMS", |row| number(row, "vms")),
        column("SIZE", total_size),
        column("ORIGIN", origin),
        wide("HELD BY", |row| output::list(row, "holders")),
        wide("ID", |row| at(row, "id")),
        wide("PROJECT", |row| at(row, "project")),
        wide("DISK", |row| format!("{} MiB", number(row, "diskMib"))),
        wide("RETIRED", |row| yes_no(row, "retired")),
    ]
}

/// Returns the origin; for a well-known image only its name, without URL and checksum.
fn short_origin(row: &serde_json::Value) -> String {
    let origin = at(row, "origin");
    let name = origin.split_once(" http").map(|(name, _)| name);
    name.filter(|name| !name.contains([' ', '/'])).map_or(origin.clone(), str::to_owned)
}

/// Returns the total size of the files. JSON has 64-bit numbers as strings.
fn total_size(row: &serde_json::Value) -> String {
    let files = row["files"].as_array().into_iter().flatten();
    let bytes: u64 = files.filter_map(|file| at(file, "sizeBytes").parse::<u64>().ok()).sum();
    indicatif::BinaryBytes(bytes).to_string()
}

/// The error for a download that has neither TLS nor a checksum.
const UNVERIFIED: &str =
    "a download without TLS could be forged: use https, or a single file with its checksum";

impl ChecksumFlags {
    /// Returns the expected checksum of the file `from`, if the user gave one.
    async fn read(&self, from: &str) -> Result<Option<Checksum>> {
        let (flag, given, kind) = match (&self.sha256, &self.sha512, &self.checksum) {
            (Some(given), ..) => ("--sha256", given, Some(Algorithm::Sha256)),
            (_, Some(given), _) => ("--sha512", given, Some(Algorithm::Sha512)),
            (.., Some(given)) => ("--checksum", given, None),
            (None, None, None) => return Ok(None),
        };
        let text = match kind {
            None if given.starts_with("http://") => bail!("{flag}: {UNVERIFIED}"),
            None if is_url(given) => download::text(given).await?,
            None if Path::new(given).is_file() => {
                read_text(Path::new(given)).with_context(|| format!("cannot read {given}"))?
            }
            _ => given.clone(),
        };
        let sum = Checksum::find_in(&text, file_name(from));
        let sum = sum.map_err(|reason| anyhow::anyhow!("{flag}: {given} {reason}"))?;
        if let Some(kind) = kind.filter(|kind| *kind != sum.algorithm) {
            bail!("{flag}: {given} is a {}, not a {}", sum.algorithm.as_str(), kind.as_str());
        }
        Ok(Some(sum))
    }
}

/// Refuses an invalid or taken name before anything is downloaded or unpacked.
pub(crate) async fn ensure_name_free(
    session: &Session,
    project: &str,
    name: &str,
) -> Result<(), client::Error> {
    let refused =
        |code, reason: String| client::Error::Refused(Box::new(Status::new(code, reason)));
    Name::new(name).map_err(|reason| refused(Code::InvalidArgument, format!("name: {reason}")))?;
    let is_in_project = !project.is_empty() || session.own_project.is_some();
    let request = v1::GetImageRequest {
        image: name.to_owned(),
        project: project.to_owned(),
        freshness: None,
    };
    match call!(session, ImagesClient, get_image, request).await {
        // A project's image may have the same name as a cluster-wide one.
        Ok(found) if found.project.is_empty() && is_in_project => Ok(()),
        // The cluster decides by the content.
        Ok(found) if found.retired => Ok(()),
        Ok(_) => Err(refused(
            Code::AlreadyExists,
            format!("image {name} exists already; choose another name"),
        )),
        Err(error) if error.code() == Some(Code::NotFound) => Ok(()),
        Err(error) => Err(error),
    }
}

/// Fetches and checks an image's files. Returns them with the image's origin.
async fn fetch_files(
    sources: Vec<Source>,
    sums: &ChecksumFlags,
) -> Result<(Vec<LocalFile>, String)> {
    let origin = match sources.first() {
        Some(first) => first.from.clone(),
        None => "no bytes: for simulated hosts".to_owned(),
    };
    let mut sum = sums.read(&origin).await?;
    let unverified = sources.iter().any(|source| source.from.starts_with("http://"));
    if unverified && (sum.is_none() || sources.len() > 1) {
        bail!(UNVERIFIED);
    }
    let mut files = Vec::new();
    for source in sources {
        files.push(source.fetch(sum.take()).await?);
    }
    Ok((files, origin))
}

/// Creates the image of a manifest or of Terraform.
pub(crate) async fn create_described(
    session: &Session,
    image: &provision::Values,
) -> Result<v1::Outcome> {
    let text = |name| Some(provision::text(image, name).to_owned()).filter(|it| !it.is_empty());
    let [name, from, disk, from_vm, iso, os] =
        ["name", "from", "disk", "from_vm", "iso", "os"].map(text);
    if [&from, &disk, &from_vm, &iso].into_iter().flatten().count() != 1 {
        return Err(Exit::Usage(
            "an image needs exactly one of `from`, `disk`, `iso` and `from_vm`".to_owned(),
        )
        .into());
    }
    let owner = Owner { project: text("project").unwrap_or_default() };
    let (mirrors, sums) = (
        Mirrors::of_environment(),
        ChecksumFlags { checksum: text("checksum"), ..Default::default() },
    );
    let options =
        Create { name, owner, from, mirrors, from_vm, disk, iso, os, sums, ..Default::default() };
    Ok(create(session, options).await?.1)
}

/// Returns the new image's name, and the outcome.
async fn create(session: &Session, options: Create) -> Result<(String, v1::Outcome)> {
    let Create {
        name,
        owner,
        from,
        from_vm,
        mirrors,
        disk,
        qcow2,
        raw,
        kernel,
        initrd,
        iso,
        os,
        sums,
    } = options;
    let (project, os) = (owner.project, os.unwrap_or_default());
    if from.as_deref() == Some(canary::NAME) {
        let name = name.unwrap_or_else(|| canary::NAME.to_owned());
        let origin = canary::ORIGIN.to_owned();
        let request =
            v1::CreateImageRequest { project, name: name.clone(), origin, ..Default::default() };
        return Ok((name, upload_and_create(session, request, &[canary::disk().await?]).await?));
    }

    let published = from.map(|from| catalogue::find(&from, &mirrors)).transpose()?;
    let name = name.or(published.as_ref().map(PublishedImage::default_name)).unwrap_or_default();
    if let Some(vm) = from_vm {
        return Ok((name.clone(), from_vm::create(session, &project, name, &vm).await?));
    }
    let sources = [
        (None, disk),
        (Some(FileKind::Qcow2), qcow2),
        (Some(FileKind::Raw), raw),
        (Some(FileKind::Kernel), kernel),
        (Some(FileKind::Initrd), initrd),
        (Some(FileKind::Iso), iso),
    ];
    let sources = sources.into_iter().filter_map(|(part, from)| Some(Source::new(part, from?)));
    let sources: Vec<Source> = sources.collect();
    if published.is_some() || !sources.is_empty() {
        ensure_name_free(session, &project, &name).await?;
    }
    let (files, origin) = match published {
        Some(image) => {
            let sum = sums.read(&image.url()).await?;
            let (disk, origin) = image.fetch(sum).await?;
            (vec![disk], origin)
        }
        None => fetch_files(sources, &sums).await?,
    };
    let request =
        v1::CreateImageRequest { project, name: name.clone(), origin, os, ..Default::default() };
    Ok((name, upload_and_create(session, request, &files).await?))
}

/// Uploads files and creates an image from them.
pub(crate) async fn upload_and_create(
    session: &Session,
    request: v1::CreateImageRequest,
    files: &[LocalFile],
) -> Result<v1::Outcome> {
    let request = upload(session, request, files).await?;
    change!(session, ImagesClient, create_image, request).await
}

/// Uploads files, and adds them to the request.
pub(crate) async fn upload(
    session: &Session,
    request: v1::CreateImageRequest,
    files: &[LocalFile],
) -> Result<v1::CreateImageRequest> {
    let holder = if files.is_empty() {
        String::new()
    } else {
        let uploads: Vec<Upload> = files.iter().map(|file| file.upload.clone()).collect();
        let bytes = uploads.iter().map(|upload| upload.size_bytes).sum();
        let transfer =
            TransferBar::start(&format!("uploading image {}", request.name), Some(bytes));
        session.client.upload(&uploads, |more| transfer.advance(more)).await?
    };
    let files = files.iter().map(|file| v1::ImageFile {
        part: file.part.as_str().to_owned(),
        sha256: file.upload.sha256.clone(),
        size_bytes: file.upload.size_bytes,
    });
    Ok(v1::CreateImageRequest { files: files.collect(), holder, ..request })
}

pub(crate) async fn run(session: &Session, verb: ImageVerb) -> Result<()> {
    match verb {
        ImageVerb::Create(options) => {
            let (name, outcome) = create(session, *options).await?;
            session.finish(&format!("image {name} created"), Some(outcome)).await
        }
        ImageVerb::Catalogue(mirrors) => catalogue::show(&session.output, &mirrors),
        ImageVerb::Get { name, owner } => {
            let project = owner.project;
            let request = v1::GetImageRequest { image: name, project, freshness: None };
            let image = call!(session, ImagesClient, get_image, request).await?;
            session
                .output
                .row(&image, &showing(&columns(|row| at(row, "origin")), "RETIRED", image.retired))
        }
        ImageVerb::List { project } => {
            let request = v1::ListImagesRequest::default();
            let (mut images, _) = all_pages!(session, ImagesClient, list_images, request, images);
            images.retain(|it| {
                it.project.is_empty() || project.as_ref().is_none_or(|own| *own == it.project)
            });
            let has_retired = images.iter().any(|image| image.retired);
            session.output.rows(&images, &showing(&columns(short_origin), "RETIRED", has_retired))
        }
        ImageVerb::Delete { name, owner, .. } => {
            deletion::delete(session, owner.project, name).await
        }
        ImageVerb::Retire { name, owner, .. } => {
            deletion::retire(session, owner.project, name).await
        }
        ImageVerb::Undelete { image, owner, name } => {
            deletion::undelete(session, owner.project, image, name).await
        }
    }
}
