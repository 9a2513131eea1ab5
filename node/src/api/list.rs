//! Pagination of lists.

mod cursor;

pub(super) use cursor::CallerCursors;
pub(crate) use cursor::Cursors;

use std::cmp::Ordering;

use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use domain::{id::Digest, name::Name};
use proto::{convert::invalid, field::Order, v1};
use serde::Serialize;
use tonic::Status;

use self::cursor::{ID_SEPARATOR, SortedKeys};
use super::{
    Api, auth, errors,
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

impl Api {
    /// The cursors of the current caller.
    pub(super) fn cursors(&self) -> Result<CallerCursors, Status> {
        Ok(self.cursors.of(auth::caller()?.principal))
    }
}

/// A checked request for a page.
struct Query {
    filter: Filter,
    order: Option<Order>,
    /// A token is valid only for the list that has this digest.
    list_digest: Digest,
    /// The key of the previous page's last row.
    after: Option<String>,
    size: usize,
}

impl Query {
    fn parse(page: Option<v1::Page>, message: &str, scope: &str) -> Result<Query, Status> {
        let page = page.unwrap_or_default();
        let filter = Filter::parse(&page.filter, message).map_err(errors::rejected)?;
        if page.strict {
            filter.check_values("page.filter").map_err(errors::rejected)?;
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
        Ok(Query { filter, order, list_digest, after, size: usize::try_from(size).unwrap_or(1) })
    }

    fn token(&self, after: Option<&str>) -> String {
        after.map_or_else(String::new, |key| write_token(key, self.list_digest))
    }

    /// Builds a row, and returns it with its key in `order`. `None` if it fails the filter or was on an earlier page.
    fn sort_key<T: Serialize>(&self, order: &Order, lazy: LazyRow<T>) -> Option<(String, T)> {
        let row = Some((lazy.row)()).filter(|row| self.filter.matches(row))?;
        let key = format!("{}\0{}", order.key(&row), lazy.key);

        let is_later = |after: &String| if order.descending { key < *after } else { key > *after };
        self.after.as_ref().is_none_or(is_later).then_some((key, row))
    }

    fn read<'a, T: Serialize, R: Iterator<Item = LazyRow<'a, T>>>(
        &self,
        rows: impl FnOnce(Option<&str>) -> R,
    ) -> (Vec<T>, String) {
        let after = self.after.as_deref();
        let (found, more_after) = match &self.order {
            None => {
                let rest = rows(after).skip_while(|lazy| after.is_some_and(|at| *lazy.key <= *at));
                first_page(rest, self.size, |row| self.filter.matches(row))
            }
            Some(order) => sorted_page(
                rows(None).filter_map(|lazy| self.sort_key(order, lazy)),
                self.size,
                order,
            ),
        };
        (found, self.token(more_after.as_deref()))
    }
}

/// Returns one page and the token of the next. `rows` yields the rows from a key on, in key order; it may yield earlier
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
    Ok(Query::parse(page, message, scope)?.read(rows))
}

/// Like [`page_after`], for a list that can have very many pages. If it is sorted and no row is deleted or renamed, only
/// the first, the second and the last page read all rows. The others look theirs up, in the order that the second found.
pub(super) fn page_of_many<'a, T: Serialize, R: Iterator<Item = LazyRow<'a, T>>>(
    cursors: &CallerCursors,
    page: Option<v1::Page>,
    (message, scope): (&str, &str),
    rows: impl Fn(Option<&str>) -> R,
) -> Result<(Vec<T>, String), Status> {
    let kept = page.as_ref().and_then(|page| cursors.take(&page.page_token));
    let query = Query::parse(page, message, scope)?;
    // Most callers want only the first page, and need no cursor.
    let (Some(order), Some(_)) = (&query.order, &query.after) else {
        return Ok(query.read(rows));
    };
    let find_row =
        |key: &str| rows(Some(key)).find(|lazy| *lazy.key >= *key).filter(|lazy| lazy.key == key);

    // The last page sorts again to find new rows at the end. So does one that misses a row, which may have a new name.
    let kept = kept.filter(|keys| {
        keys.len() > query.size
            && keys.row_keys().take(query.size).all(|key| find_row(key).is_some())
    });
    let mut keys = kept.unwrap_or_else(|| {
        let mut keys = SortedKeys::new(order.descending, query.size + 1);
        for lazy in rows(None) {
            let row_key_bytes = lazy.key.len();
            if let Some((key, _)) = query.sort_key(order, lazy) {
                keys.insert(key, row_key_bytes);
            }
        }
        keys
    });

    let mut found = Vec::with_capacity(query.size);
    for lazy in keys.row_keys().take(query.size).filter_map(find_row) {
        found.extend(Some((lazy.row)()).filter(|row| query.filter.matches(row)));
    }

    let last = (0..query.size).map_while(|_| keys.pop_next()).last();
    let token = query.token(last.as_deref().filter(|_| keys.has_more()));
    Ok((found, cursors.keep(token, keys)))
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

/// Like [`first_page`], for rows with their keys in a custom order.
fn sorted_page<T>(
    rows: impl Iterator<Item = (String, T)>,
    size: usize,
    order: &Order,
) -> (Vec<T>, Option<String>) {
    // Both are in the page's order. One extra key shows that more rows follow.
    let (mut keys, mut found) = (Vec::new(), Vec::new());
    for (key, row) in rows {
        let index = insert_in_order(&mut keys, key, order);
        keys.truncate(size + 1);
        if index < size {
            // An insertion moves all later rows, so they are boxed.
            found.insert(index, Box::new(row));
            found.truncate(size);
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
        let message = "is damaged, or belongs to another list; send it with the filter, order and \
                       project it came with, or start again without a token";
        invalid("page.page_token", message)
    };
    let position = token.split_once(ID_SEPARATOR).map_or(token, |(position, _)| position);
    let bytes = URL_SAFE_NO_PAD.decode(position).map_err(|_| invalid_token())?;
    let (checksum, after) = bytes.split_first_chunk::<8>().ok_or_else(invalid_token)?;
    if Digest::of(&[list_digest.as_bytes(), after]).as_bytes()[..8] != checksum[..] {
        return Err(invalid_token());
    }
    String::from_utf8(after.to_vec()).map(Some).map_err(|_| invalid_token())
}

#[cfg(test)]
mod tests;
