use std::{cell::Cell, collections::BTreeMap};

use domain::principal::Principal;

use super::*;

/// The host of each VM, by its name.
type Table = BTreeMap<String, String>;

fn table(count: usize, padding: usize) -> Table {
    (0..count)
        .map(|n| (format!("vm{n:05}"), format!("h{}{}", n * 7 % 10, "x".repeat(padding))))
        .collect()
}

fn sorted(table: &Table) -> Vec<String> {
    let mut names = Vec::from_iter(table.keys().cloned());
    names.sort_by_key(|name| &table[name]);
    names
}

/// Reads a list in pages of ten rows.
struct Reader {
    cursors: CallerCursors,
    page: v1::Page,
    names: Vec<String>,
    /// The number of rows that were built.
    built: Cell<usize>,
}

impl Reader {
    fn new(cursors: &Cursors, order_by: &str) -> Reader {
        Reader {
            cursors: cursors.of(Principal::Founder),
            page: v1::Page { page_size: 10, order_by: order_by.to_owned(), ..Default::default() },
            names: Vec::new(),
            built: Cell::new(0),
        }
    }

    /// Reads this many pages, or up to the end.
    fn read(&mut self, table: &Table, pages: usize) {
        let built = &self.built;
        let rows = |from: Option<&str>| {
            table.range(from.unwrap_or_default().to_owned()..).map(|(name, host)| {
                LazyRow::new(name, move || {
                    built.set(built.get() + 1);
                    v1::Vm { name: name.clone(), host: host.clone(), ..Default::default() }
                })
            })
        };

        for _ in 0..pages {
            let page = Some(self.page.clone());
            let (vms, token) =
                page_of_many(&self.cursors, page, ("novacron.v1.Vm", ""), rows).unwrap();
            self.names.extend(vms.into_iter().map(|vm| vm.name));

            self.page.page_token = token;
            if self.page.page_token.is_empty() {
                return;
            }
        }
    }
}

/// Reads all pages, and lets `change` alter the table after the third. Returns the names, and the number of rows that
/// were built.
fn read_all(table: &mut Table, order_by: &str, change: fn(&mut Table)) -> (Vec<String>, usize) {
    let mut reader = Reader::new(&Cursors::default(), order_by);
    reader.read(table, 3);
    change(table);
    reader.read(table, usize::MAX);
    (reader.names, reader.built.get())
}

#[test]
fn sorted_list_builds_each_row_at_most_four_times() {
    for count in [100, 1_000] {
        let (names, built) = read_all(&mut table(count, 0), "host", |_| ());
        assert_eq!(names, sorted(&table(count, 0)));
        assert!(built <= 4 * count, "{built} of {count}");
    }
}

#[test]
fn keys_that_exceed_a_cursor_lose_no_row() {
    for padding in [0, 3_000, 30_000] {
        let mut table = table(205, padding);
        assert_eq!(read_all(&mut table, "host", |_| ()).0, sorted(&table));
        assert!(read_all(&mut table, "host desc", |_| ()).0.iter().rev().eq(&sorted(&table)));
    }
}

#[test]
fn later_pages_skip_deleted_rows_and_end_with_new_ones() {
    let mut table = table(100, 0);
    let (names, _) = read_all(&mut table, "host", |table| {
        table.remove("vm00005");
        table.insert("new".to_owned(), "z".to_owned());
    });
    assert_eq!(names, sorted(&table));
}

#[test]
fn later_pages_have_a_renamed_row() {
    let mut table = table(100, 0);
    let (names, _) = read_all(&mut table, "host", |table| {
        let host = table.remove("vm00005").unwrap();
        table.insert("renamed".to_owned(), host);
    });
    assert_eq!(names, sorted(&table));
}

#[test]
fn new_reader_does_not_get_the_order_of_an_earlier_one() {
    let cursors = Cursors::default();
    let mut table = table(100, 0);
    Reader::new(&cursors, "host").read(&table, 2);
    table.insert("new".to_owned(), "h5".to_owned());

    let mut reader = Reader::new(&cursors, "host");
    reader.read(&table, usize::MAX);
    assert_eq!(reader.names, sorted(&table));
}

#[test]
fn token_of_a_cursor_works_on_another_node() {
    let table = table(100, 0);
    let mut reader = Reader::new(&Cursors::default(), "host");
    reader.read(&table, 3);

    reader.cursors = Cursors::default().of(Principal::Founder);
    reader.read(&table, usize::MAX);
    assert_eq!(reader.names, sorted(&table));
}
