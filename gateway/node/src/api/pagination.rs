//! Pages of lists: `{data, total, next, freshness}`. To read the next page, a client passes `next` as `after`.

use super::App;
use spalla_api::{ApiError, PAGE_LEN_MAX, Page};
use spalla_shared::time::Timestamp;
use std::cmp::Ordering;
use std::fmt;
use std::str::FromStr;

const PAGE_LEN_DEFAULT: usize = 100;

/// The size of a page that a request asks for.
pub fn limit(requested: Option<usize>) -> usize {
    requested.unwrap_or(PAGE_LEN_DEFAULT).clamp(1, PAGE_LEN_MAX)
}

/// The first `count` items in the order of `compare`. Sorts only these: there can be 200,000.
pub fn first_sorted<T>(mut items: Vec<T>, count: usize, compare: impl Fn(&T, &T) -> Ordering) -> Vec<T> {
    if count < items.len() {
        items.select_nth_unstable_by(count, &compare);
        items.truncate(count);
    }
    items.sort_unstable_by(compare);
    items
}

/// The items after `after` in the order of their keys, at most `limit`, and the `after` of the next page.
pub fn cut<K: Ord + fmt::Display + FromStr, T>(
    mut items: Vec<(K, T)>,
    after: Option<&str>,
    limit: usize,
) -> Result<(Vec<T>, Option<String>), ApiError> {
    if let Some(after) = after {
        let invalid = |_| ApiError::invalid(format!("invalid `after` `{after}`; use `next` of the previous page"));
        let after: K = after.parse().map_err(invalid)?;
        items.retain(|(key, _)| *key > after);
    }
    let mut items = first_sorted(items, limit.saturating_add(1), |(one, _), (other, _)| one.cmp(other));
    let has_more = items.len() > limit;
    items.truncate(limit);
    let next = items.last().filter(|_| has_more).map(|(key, _)| key.to_string());
    Ok((items.into_iter().map(|(_, item)| item).collect(), next))
}

/// `data` is from the mesh group.
pub fn page<T>(app: &App, data: Vec<T>, total: usize, next: Option<String>) -> Page<T> {
    Page { data, total, totals: None, unreachable: None, without_sites: Vec::new(), next, freshness: app.group.state_freshness() }
}

/// For lists that are usually short: without a `limit`, the page has all items, in the order of their keys.
pub fn whole_by_default<T>(app: &App, items: Vec<(String, T)>, requested: Option<usize>, after: Option<&str>) -> Result<Page<T>, ApiError> {
    let total = items.len();
    let (data, next) = cut(items, after, requested.map_or(total, |_| limit(requested)))?;
    Ok(page(app, data, total, next))
}

/// The position of an item in a list that is ordered by time.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct TimeKey {
    pub at: Timestamp,
    pub id: String,
}

impl fmt::Display for TimeKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{},{}", self.at.millis(), self.id)
    }
}

impl FromStr for TimeKey {
    type Err = ();

    fn from_str(text: &str) -> Result<Self, ()> {
        let (at, id) = text.split_once(',').ok_or(())?;
        Ok(Self { at: Timestamp(at.parse().map_err(drop)?), id: id.into() })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_items_of_a_page_are_sorted() {
        const ITEMS: u64 = 100_000;
        // Each number once, in another order.
        let items: Vec<u64> = (0..ITEMS).map(|number| number * 7_919 % ITEMS).collect();
        let comparisons = std::cell::Cell::new(0);
        let compare = |a: &u64, b: &u64| {
            comparisons.set(comparisons.get() + 1);
            a.cmp(b)
        };
        assert_eq!(first_sorted(items, 100, compare), (0..100).collect::<Vec<u64>>());
        assert!(comparisons.get() < 6 * ITEMS, "{} comparisons", comparisons.get());
        assert_eq!(first_sorted(vec![3, 1, 2], 5, u64::cmp), [1, 2, 3]);
    }

    #[test]
    fn pages_contain_each_item_once_also_if_one_is_removed_in_between() {
        let key = |at, id: &str| TimeKey { at: Timestamp(at), id: id.into() };
        let mut items = vec![(key(2, "a"), 2), (key(1, "b,c"), 1), (key(3, "a"), 4), (key(2, "b"), 3)];
        let (page, next) = cut(items.clone(), None, 2).unwrap();
        assert_eq!((page, next.as_deref()), (vec![1, 2], Some("2,a")));
        items.remove(0);
        let (page, next) = cut(items.clone(), next.as_deref(), 2).unwrap();
        assert_eq!((page, next), (vec![3, 4], None));
        assert!(cut(items, Some("yesterday"), 2).is_err());
    }
}
