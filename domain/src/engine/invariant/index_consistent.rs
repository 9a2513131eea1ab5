//! The secondary indexes match the rows: reloading a state from its own records gives the same state.

use crate::{State, state::Loader};

pub(super) fn check(state: &State) -> Result<(), String> {
    let mut loader = Loader::default();
    for record in state.records() {
        loader.push(record).map_err(|error| error.to_string())?;
    }
    let reloaded = loader.finish().map_err(|error| error.to_string())?;
    if reloaded == *state { Ok(()) } else { Err(difference(state, &reloaded)) }
}

/// Names the first part that differs, for the reader of a failed test.
fn difference(state: &State, reloaded: &State) -> String {
    let text = |state: &State| format!("{:#?}\n{state:#?}", state.indexes);
    let (state, reloaded) = (text(state), text(reloaded));
    let same = state.lines().zip(reloaded.lines()).take_while(|(a, b)| a == b).count();
    // Fields of the state are indented by one level, and their contents by more.
    let name =
        |line: &str| line.strip_prefix("    ")?.split_once(':').map(|(name, _)| name.to_owned());
    let is_part = |name: &String| !name.starts_with(' ');
    let part = state.lines().take(same + 1).filter_map(name).filter(is_part).last();
    format!("loading the records again gives a different state: {}", part.unwrap_or_default())
}
