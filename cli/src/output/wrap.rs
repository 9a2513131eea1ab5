//! Fits tables with prose into a terminal. Names, addresses and other words are never split.

use comfy_table::{ColumnConstraint, Table, Width};

/// A column with a cell of this many words is prose.
const WORDS_MIN: usize = 5;
/// Prose is hard to read in fewer characters. A table that would need less stays too wide.
const WIDTH_MIN: usize = 20;
/// The space after each column.
const PADDING: usize = 2;

/// Narrows the columns of prose, the widest first, until the table fits into `width`.
pub(super) fn prose(table: &mut Table, width: u16) {
    let mut widths: Vec<usize> =
        table.column_max_content_widths().into_iter().map(usize::from).collect();
    let least: Vec<usize> = (widths.iter().enumerate())
        .map(|(index, full)| least_width(table, index).map_or(*full, |least| least.min(*full)))
        .collect();
    // The last column's padding is trimmed.
    let total = widths.iter().map(|width| width + PADDING).sum::<usize>().saturating_sub(PADDING);
    for _ in usize::from(width)..total {
        let narrowable = widths.iter_mut().zip(&least).filter(|(width, least)| **width > **least);
        let Some((widest, _)) = narrowable.max_by_key(|(width, _)| **width) else { break };
        *widest -= 1;
    }
    let fixed = |width: usize| Width::Fixed(u16::try_from(width + PADDING).unwrap_or(u16::MAX));
    table.set_constraints(widths.into_iter().map(fixed).map(ColumnConstraint::Absolute));
}

/// Returns the least width of a column; `None` if it is not prose.
fn least_width(table: &Table, index: usize) -> Option<usize> {
    let texts: Vec<_> = table.column_cells_iter(index).flatten().map(|it| it.content()).collect();
    let longest =
        texts.iter().flat_map(|text| text.split_whitespace()).map(|it| it.chars().count());
    let is_prose = texts.iter().any(|text| text.split_whitespace().count() >= WORDS_MIN);
    is_prose.then(|| longest.fold(WIDTH_MIN, usize::max))
}
