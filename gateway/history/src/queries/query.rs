//! What the queries of all tables share: conditions, counts and pages.

use super::rows::Page;
use rusqlite::types::Value as Sql;
use rusqlite::{Connection, params_from_iter};

/// Rows that are counted at most, so that the length of a list with years of history does not delay its first page.
pub const COUNT_MAX: usize = 100_000;

/// SQL conditions joined by AND, with their values.
#[derive(Clone, Default)]
pub struct Where {
    pub text: Vec<&'static str>,
    pub values: Vec<Sql>,
}

impl Where {
    pub fn and(&mut self, condition: &'static str, value: Option<impl Into<Sql>>) {
        if let Some(value) = value {
            self.text.push(condition);
            self.values.push(value.into());
        }
    }
    pub fn sql(&self) -> String {
        if self.text.is_empty() { String::new() } else { format!("WHERE {}", self.text.join(" AND ")) }
    }
}

pub fn count(connection: &Connection, sql: &str, conditions: Where) -> rusqlite::Result<usize> {
    let count: i64 = connection.prepare_cached(sql)?.query_row(params_from_iter(conditions.values), |row| row.get(0))?;
    Ok(usize::try_from(count).unwrap_or_default())
}

/// The query returns one row more than the limit if there is a next page.
pub fn page<R, C>(mut rows: Vec<R>, limit: u32, cursor: impl Fn(&R) -> C) -> Page<R, C> {
    let limit = limit as usize;
    let more = rows.len() > limit;
    rows.truncate(limit);
    let next = if more { rows.last().map(cursor) } else { None };
    Page { rows, next }
}
