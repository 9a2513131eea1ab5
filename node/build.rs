//! Embeds the dashboard, `web/dist`, in the program, and chooses how it is linked. The dashboard's built files are
//! committed, so this build needs no Node.js.

use std::{
    env,
    error::Error,
    fmt::Write as _,
    fs,
    hash::{DefaultHasher, Hasher as _},
    io::Write as _,
    path::{Path, PathBuf},
};

use flate2::{Compression, write::GzEncoder};

fn main() -> Result<(), Box<dyn Error>> {
    // Tests start the program thousands of times. Unoptimised, it would first relocate 700,000 addresses each time.
    if env::var("PROFILE")? == "debug" {
        println!("cargo:rustc-link-arg=-no-pie");
    }

    let dist = Path::new(&env::var("CARGO_MANIFEST_DIR")?).join("../web/dist");
    let out = PathBuf::from(env::var("OUT_DIR")?);
    println!("cargo:rerun-if-changed={}", dist.display());
    let mut files = Vec::new();
    find(&dist, &mut files)?;
    files.sort();
    let mut table = "&[".to_owned();
    for (number, file) in files.iter().enumerate() {
        let content = fs::read(file)?;
        let mut hasher = DefaultHasher::new();
        hasher.write(&content);
        let mut packed = GzEncoder::new(Vec::new(), Compression::best());
        packed.write_all(&content)?;
        let packed_to = out.join(format!("{number}.gz"));
        fs::write(&packed_to, packed.finish()?)?;
        let path = file.strip_prefix(&dist)?.to_str().ok_or("a file's name is not UTF-8")?;
        let etag = format!("W/\"{:016x}\"", hasher.finish());
        writeln!(
            table,
            "File {{ path: {path:?}, etag: {etag:?}, packed: include_bytes!({packed_to:?}) }},"
        )?;
    }
    fs::write(out.join("pages.rs"), table + "]")?;
    Ok(())
}

fn find(directory: &Path, files: &mut Vec<PathBuf>) -> Result<(), Box<dyn Error>> {
    for entry in fs::read_dir(directory)? {
        let path = entry?.path();
        if path.is_dir() { find(&path, files)? } else { files.push(path) }
    }
    Ok(())
}
