//! Generates `TASKS` from the `mod` lines in `src/task.rs`. A macro could declare the modules too, but rustfmt would
//! skip their files.

use std::{env, error::Error, fs, path::Path};

fn main() -> Result<(), Box<dyn Error>> {
    println!("cargo:rerun-if-changed=src/task.rs");
    let list = fs::read_to_string("src/task.rs")?;
    let mut area = "";
    let tasks = list.lines().filter_map(|line| {
        area = line.strip_prefix("mod ").map_or(area, |rest| rest.trim_end_matches([' ', '{']));
        let module = line.trim().strip_prefix("pub(super) mod ")?.strip_suffix(';')?;
        let words = module.split('_').map(|word| word[..1].to_uppercase() + &word[1..]);
        Some(format!("TaskEntry::of::<{area}::{module}::{}>(),", words.collect::<String>()))
    });
    let array = format!("[{}]", tasks.collect::<String>());
    Ok(fs::write(Path::new(&env::var("OUT_DIR")?).join("tasks.rs"), array)?)
}
