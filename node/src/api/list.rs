//! Pagination of lists.

use std::cmp::Ordering;

use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use domain::{id::Digest, name::Name};
use proto::{convert::invalid, field::Order, v1};
use serde::Serialize;
use tonic::Status;

use super::{
    errors,
    filter::{Filter, parse_order},
};

const PAGE_DEFAULT: u32 = 100;
const PAGE_MAX: u32 = 1_000;

/// A row that is built on demand. Its key orders the list and goes into page tokens.
pub(super) struct LazyRow<'a, T> {
    pub(super) key: String,
    pub(super) row: Box<dyn FnOnce() -> T + 'a>,
}

impl<'a, T> LazyRow<'a, T> {
    pub(super) fn new(key: impl ToString, row: impl FnOnce() -> T + 'a) -> LazyRow<'a, T> {
        LazyRow { key: key.to_string(), row: Box::new(row) }
    }
}

/// Returns one page and the token of the next. `rows` yields the rows after a key, in key order; it may yield earlier
/// ones too.
///
/// `scope` holds the list's other parameters: a token is valid only for the same list. `message` is the rows' type name
/// in the API.
pub(super) fn page_after<'a, T: Serialize, R: Iterator<Item = LazyRow<'a, T>>>(
    page: Option<v1::Page>,
    message: &str,
    scope: &str,
    rows: impl FnOnce(Option<&str>) -> R,
) -> Result<(Vec<T>, String), Status> {
    let page = page.unwrap_or_default();
    let filter = Filter::parse(&page.filter, message).map_err(errors::rejected)?;
    if page.strict {
        filter.check_values().map_err(errors::rejected)?;
    }
    let order = parse_order(&page.order_by, message).map_err(errors::rejected)?;
    let list_digest = Digest::of(&[
        message.as_bytes(),
        scope.as_bytes(),
        page.filter.as_bytes(),
        page.order_by.as_bytes(),
    ]);
    let after = read_token(&page.page_token, list_digest).map_err(errors::rejected)?;
    let size = match page.page_size {
        0 => PAGE_DEFAULT,
        size => size.min(PAGE_MAX),
    };
    let size = usize::try_from(size).unwrap_or(1);
    let matches = |row: &T| filter.matches(row);
    let (found, more_after) = match order {
        None => {
            let rest = rows(after.as_deref())
                .skip_while(|lazy| after.as_ref().is_some_and(|at| lazy.key <= *at));
            first_page(rest, size, matches)
        }
        Some(order) => {
            let is_after_cursor = |key: &String| match &after {
                Some(after) if order.descending => key < after,
                Some(after) => key > after,
                None => true,
            };
            sorted_page(rows(None), size, &order, matches, is_after_cursor)
        }
    };
    Ok((found, more_after.map_or_else(String::new, |key| write_token(&key, list_digest))))
}

/// Returns the first matching rows in key order, and the last key if there are more. A page may have a megabyte, so
/// only the needed rows are built and the vector is preallocated.
fn first_page<'a, T>(
    rows: impl Iterator<Item = LazyRow<'a, T>>,
    size: usize,
    matches: impl Fn(&T) -> bool,
) -> (Vec<T>, Option<String>) {
    let (mut found, mut last) = (Vec::with_capacity(size), String::new());
    for lazy in rows {
        let row = (lazy.row)();
        if !matches(&row) {
            continue;
        }
        if found.len() == size {
            return (found, Some(last));
        }
        last = lazy.key;
        found.push(row);
    }
    (found, None)
}

/// Like [`first_page`], for a custom order. Skips the rows of earlier pages.
fn sorted_page<'a, T: Serialize>(
    rows: impl Iterator<Item = LazyRow<'a, T>>,
    size: usize,
    order: &Order,
    matches: impl Fn(&T) -> bool,
    is_after_cursor: impl Fn(&String) -> bool,
) -> (Vec<T>, Option<String>) {
    // Both are in the page's order. One extra key shows that more rows follow.
    let (mut keys, mut found) = (Vec::new(), Vec::new());
    for lazy in rows {
        let row = (lazy.row)();
        if !matches(&row) {
            continue;
        }
        let key = format!("{}\0{}", order.key(&row), lazy.key);
        if is_after_cursor(&key) {
            let index = insert_in_order(&mut keys, key, order);
            keys.truncate(size + 1);
            if index < size {
                // An insertion moves all later rows, so they are boxed.
                found.insert(index, Box::new(row));
                found.truncate(size);
            }
        }
    }
    let more_after = if keys.len() > size { Some(keys.swap_remove(size - 1)) } else { None };
    let mut page = Vec::with_capacity(found.len());
    for row in found {
        page.push(*row);
    }
    (page, more_after)
}

/// Returns the key's index. Sorting the rows instead would compile the algorithm once for each list.
fn insert_in_order(keys: &mut Vec<String>, key: String, order: &Order) -> usize {
    let index = keys.partition_point(|other| (*other > key) == order.descending);
    keys.insert(index, key);
    index
}

/// Like [`page_after`], for an iterator that cannot seek.
pub(super) fn page<'a, T: Serialize>(
    page: Option<v1::Page>,
    message: &str,
    scope: &str,
    rows: impl Iterator<Item = LazyRow<'a, T>>,
) -> Result<(Vec<T>, String), Status> {
    page_after(page, message, scope, |_| rows)
}

/// Returns the projects that a list has not finished, each with the name at which it continues. `after` is a row's key
/// that begins with its project and a name.
pub(super) fn remaining<'a>(
    projects: &[&'a Name],
    after: Option<&str>,
) -> Vec<(&'a Name, Option<Name>)> {
    let mut parts = after.unwrap_or_default().split('\0');
    let [last_project, last_name] = [(); 2].map(|()| parts.next().unwrap_or_default());
    let rest = projects.iter().filter_map(|project| match project.as_str().cmp(last_project) {
        Ordering::Less => None,
        Ordering::Equal => Some((*project, Name::new(last_name).ok())),
        Ordering::Greater => Some((*project, None)),
    });
    rest.collect()
}

fn write_token(after: &str, list_digest: Digest) -> String {
    let checksum = Digest::of(&[list_digest.as_bytes(), after.as_bytes()]);
    URL_SAFE_NO_PAD.encode([&checksum.as_bytes()[..8], after.as_bytes()].concat())
}

fn read_token(
    token: &str,
    list_digest: Digest,
) -> Result<Option<String>, domain::rejected::Rejected> {
    if token.is_empty() {
        return Ok(None);
    }
    let invalid_token = || {
        let message = "belongs to another list; send it with the filter, order and project it \
                       came with, or start again without a token";
        invalid("page.page_token", message)
    };
    let bytes = URL_SAFE_NO_PAD.decode(token).map_err(|_| invalid_token())?;
    let (checksum, after) = bytes.split_first_chunk::<8>().ok_or_else(invalid_token)?;
    if Digest::of(&[list_digest.as_bytes(), after]).as_bytes()[..8] != checksum[..] {
        return Err(invalid_token());
    }
    String::from_utf8(after.to_vec()).map(Some).map_err(|_| invalid_token())
}
