//! The guests for a lab's real hosts.

use std::{
    path::{Path, PathBuf},
    process::Command,
};

use anyhow::{Context, Result, ensure};
use domain::limit::IMAGE_COPIES;
use eventually::Wait;

use crate::cluster::Cluster;

/// The files of the tiny guest. It prints `GUEST-UP` on its console once it has booted, and takes further instructions
/// from its kernel command line.
#[derive(Clone, Debug)]
pub struct Guest {
    /// The path of the kernel.
    pub kernel: PathBuf,
    /// The path of the initrd.
    pub initrd: PathBuf,
    /// A bootable disk with both. It exists only if syslinux and mtools are installed.
    pub disk: PathBuf,
}

impl Guest {
    /// Builds the guest beside the directory of the binaries, unless `scripts/install-dependencies` has done so.
    ///
    /// # Errors
    /// If the build fails. It needs Debian's packages.
    pub fn build(programs: &Path) -> Result<Guest> {
        let out = programs.with_file_name("guest");
        let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("guest/build");

        // Tests in other processes may need the guest at the same time.
        let lock = std::fs::File::open(&script)?;
        lock.lock()?;
        let output = Command::new(script).arg(&out).output().context("cannot build the guest")?;
        let stderr = String::from_utf8_lossy(&output.stderr);
        ensure!(
            output.status.success(),
            "cannot build the guest; run scripts/install-dependencies: {stderr}"
        );
        let kernels = [out.join("vmlinux"), out.join("vmlinuz")];
        let kernel = kernels.into_iter().find(|path| path.exists()).context("it has no kernel")?;
        Ok(Guest { kernel, initrd: out.join("initrd.cpio"), disk: out.join("disk.raw") })
    }

    /// Creates an image from the kernel and initrd, and waits until it is replicated. Until then, losing one node would
    /// lose the image.
    ///
    /// # Errors
    /// If `novacron` fails, or the copies are missing after a minute.
    pub fn import(&self, cluster: &Cluster, image: &str) -> Result<()> {
        let (kernel, initrd) = (self.kernel.to_string_lossy(), self.initrd.to_string_lossy());
        let files = ["--kernel", &*kernel, "--initrd", &*initrd];
        cluster.novacron(0, &[&["image", "create", image], files.as_slice()].concat())?;
        let copies = cluster.near_nodes().min(IMAGE_COPIES);
        let wait = Wait::start();
        loop {
            let shown = cluster.novacron(0, &["image", "get", image, "-o", "json"])?;
            let shown: serde_json::Value = serde_json::from_str(&shown)?;
            let holders = shown["holders"].as_array().map_or(0, Vec::len);
            if holders >= copies {
                return Ok(());
            }
            wait.try_block(format!("{image} has {holders} of {copies} copies"))?;
        }
    }
}

/// Returns a kernel that only waits for the timer interrupt, 18 times a second. Its guest runs as soon as it is loaded,
/// and puts almost no load on this machine.
///
/// It has a Linux boot header. A loader first runs the setup code in real mode, where the firmware's interrupts still
/// work, and this kernel never leaves that mode.
#[must_use]
pub fn idle_kernel() -> Vec<u8> {
    const SECTOR: usize = 512;
    /// The header field with the number of real-mode sectors after the first sector.
    const SETUP_SECTORS: usize = 0x1f1;
    const CODE: usize = 0x23c;
    // The boot sector, one setup sector, and one in place of the kernel.
    let mut kernel = vec![0; 3 * SECTOR];
    let mut put = |at: usize, bytes: &[u8]| kernel[at..at + bytes.len()].copy_from_slice(bytes);
    put(SETUP_SECTORS, &[1]);
    put(SECTOR - 2, &[0x55, 0xaa]);
    // jmp CODE, then the rest of the header: the signature, version 2.3, and the flag LOADED_HIGH.
    put(SECTOR, &[0xeb, 0x3a]);
    put(SECTOR + 2, b"HdrS\x03\x02");
    put(0x211, &[1]);
    // sti; hlt; jmp back to hlt.
    put(CODE, &[0xfb, 0xf4, 0xeb, 0xfd]);
    kernel
}
