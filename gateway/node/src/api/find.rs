//! One search in several lists. It has no rule of its own about who sees what: it calls the code of each list, if the declaration of that
//! list admits the caller.

use super::access::{badges, visits};
use super::{App, Routes, devices, people, registers};
use crate::auth::Principal;
use spalla_api::access::badges::ListBadges;
use spalla_api::access::visits::list::{ListVisits, VisitQuery};
use spalla_api::access::visits::rows::VisitRow;
use spalla_api::devices::list::{DeviceQuery, DeviceRow, ListDevices};
use spalla_api::find::{Find, MatchTotals, Matches, MatchingEntry, TEXT_LEN_MAX};
use spalla_api::names::Search;
use spalla_api::people::list::{ListPeople, PersonQuery, PersonRow};
use spalla_api::{ApiError, Page, Read};
use spalla_broker::blocking;

const LIMIT_DEFAULT: usize = 5;
const LIMIT_MAX: usize = 50;
/// Rows of a list among which the best are chosen. A text that matches more says too little for a ranking.
const CANDIDATES_MAX: usize = 500;
/// Ends the period in which visits are searched. Leaving out the past keeps the time of a search the same after years.
const LAST_DAY: &str = "2200-01-01";

pub fn routes() -> Routes {
    Routes::default().serve(find)
}

/// The matches in one list.
struct Best<T> {
    rows: Vec<T>,
    total: usize,
}

impl<T> Best<T> {
    fn none() -> Self {
        Self { rows: Vec::new(), total: 0 }
    }

    fn first(mut rows: Vec<T>, total: usize, limit: usize) -> Self {
        rows.truncate(limit);
        Self { rows, total }
    }
}

async fn find(app: App, principal: Principal, Find { query }: Find) -> Result<Read<Matches>, ApiError> {
    let text = query.text.trim();
    if text.is_empty() || text.len() > TEXT_LEN_MAX {
        return Err(ApiError::invalid(format!("`text` must have 1 to {TEXT_LEN_MAX} bytes")));
    }
    let limit = query.limit.unwrap_or(LIMIT_DEFAULT).clamp(1, LIMIT_MAX);
    let (people, visits, entries, devices) = tokio::try_join!(
        find_people(&app, &principal, text, limit),
        find_visits(&app, &principal, text, limit),
        find_entries(app.clone(), principal.clone(), text.to_owned(), limit),
        find_devices(&app, &principal, text, limit),
    )?;
    let badges = if principal.may_call::<ListBadges>(&app) { badges::find_by_number(&app, text) } else { Vec::new() };
    let totals = MatchTotals { people: people.total, visits: visits.total, entries: entries.total, devices: devices.total };
    Ok(app.read(Matches {
        people: people.rows,
        badges,
        visits: visits.rows,
        entries: entries.data,
        devices: devices.rows,
        totals,
        without_sites: entries.without_sites,
    }))
}

async fn find_visits(app: &App, principal: &Principal, text: &str, limit: usize) -> Result<Best<VisitRow>, ApiError> {
    if !principal.may_call::<ListVisits>(app) {
        return Ok(Best::none());
    }
    let query = VisitQuery {
        search: Some(text.to_owned()),
        day: Some(visits::input::TODAY.to_owned()),
        last_day: Some(LAST_DAY.to_owned()),
        limit: Some(limit),
        ..VisitQuery::default()
    };
    let page = visits::list::list(app.clone(), principal.clone(), ListVisits { query }).await?;
    Ok(Best::first(page.data, page.total, limit))
}

async fn find_people(app: &App, principal: &Principal, text: &str, limit: usize) -> Result<Best<PersonRow>, ApiError> {
    if !principal.may_call::<ListPeople>(app) {
        return Ok(Best::none());
    }
    let query = PersonQuery { search: Some(text.to_owned()), limit: Some(CANDIDATES_MAX), ..PersonQuery::default() };
    let mut page = people::list::list(app.clone(), principal.clone(), ListPeople { query }).await?;
    let search = Search::new(text);
    // Of the names that begin with the text, the shortest is the closest to it.
    page.data.sort_by_cached_key(|person| (person.has_left, !search.begins(&person.name), person.name.chars().count()));
    Ok(Best::first(page.data, page.total, limit))
}

async fn find_entries(app: App, principal: Principal, text: String, limit: usize) -> Result<Page<MatchingEntry>, ApiError> {
    blocking::spawn(move || registers::find_entries(&app, &principal, &text, limit)).await.map_err(ApiError::internal)?
}

async fn find_devices(app: &App, principal: &Principal, text: &str, limit: usize) -> Result<Best<DeviceRow>, ApiError> {
    if !principal.may_call::<ListDevices>(app) {
        return Ok(Best::none());
    }
    let query = DeviceQuery { search: Some(text.to_owned()), limit: Some(CANDIDATES_MAX), ..DeviceQuery::default() };
    let mut page = devices::list::list(app.clone(), principal.clone(), ListDevices { query }).await?;
    let search = Search::new(text);
    page.data.sort_by_cached_key(|device| (!device.is_door, !search.begins(&device.title), device.title.chars().count()));
    Ok(Best::first(page.data, page.total, limit))
}
