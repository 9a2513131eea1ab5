//! Generates `TASKS` from the `mod` lines in `src/tasks.rs`. A macro could declare the modules too, but rustfmt would
//! skip their files.

use std::{env, error::Error, fs, path::Path};

fn main() -> Result<(), Box<dyn Error>> {
    println!("cargo:rerun-if-changed=src/tasks.rs");
    let list = fs::read_to_string("src/tasks.rs")?;
    let modules =
        list.lines().filter_map(|line| line.trim().strip_prefix("mod ")?.strip_suffix(';'));
    let tasks = modules.map(|module| {
        let words = module.split('_').map(|word| word[..1].to_uppercase() + &word[1..]);
        format!("TaskEntry::of::<{module}::{}>(),", words.collect::<String>())
    });
    let array = format!("[{}]", tasks.collect::<String>());
    Ok(fs::write(Path::new(&env::var("OUT_DIR")?).join("tasks.rs"), array)?)
}
