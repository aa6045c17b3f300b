//! The preview of a list of visits: each row passes the checks of a single invitation.

use super::booking;
use super::import_row::{self, COLUMNS, WITHOUT_HEADER};
use super::input::refusal;
use crate::api::{App, Routes};
use crate::auth::Principal;
use crate::lists;
use jiff::tz::TimeZone;
use serde::Deserialize;
use spalla_api::access::visits::booking::{NewVisit, RefusedField};
use spalla_api::access::visits::import::{ListedVisit, ListedVisitProblem, PreviewVisitList, VisitListPreview};
use spalla_api::lists::{Row, Sheet};
use spalla_api::{ApiError, Data};
use spalla_broker::blocking;
use spalla_engine::state::visit::{Booking, Visitor};
use spalla_engine::visits::recognition;
use spalla_shared::id::SiteId;
use spalla_shared::names::identity;
use spalla_systems::workbook::{ListOptions, MomentReader};

/// Rows of a list, including those that are registered already.
const ROWS_MAX: usize = 1_000;
/// Bytes in all cells: the response repeats them.
const TEXT_LEN_MAX: usize = 512 * 1024;

pub fn routes() -> Routes {
    Routes::default().serve(serve)
}

async fn serve(app: App, principal: Principal, request: PreviewVisitList) -> Result<Data<VisitListPreview>, ApiError> {
    let read = blocking::spawn(move || preview(&app, &principal, request)).await;
    Ok(Data { data: read.map_err(ApiError::internal)?? })
}

fn preview(app: &App, principal: &Principal, PreviewVisitList { query, body }: PreviewVisitList) -> Result<VisitListPreview, ApiError> {
    let site = query.site.as_ref().map_or_else(|| app.config.site.clone(), SiteId::new);
    let mesh = app.group.state().read();
    booking::may_receive(app, principal, &mesh, &site)?;
    let kinds = booking::reception(&mesh, &site, None)?.kinds(&mesh);
    let zone = crate::visits::building_view(&mesh, &site, "").time_zone;
    let (sheet, encoding) = (query.sheet.as_deref(), query.encoding.as_deref());
    let options = ListOptions { without_header: &WITHOUT_HEADER, sheet, encoding, ..ListOptions::default() };
    let mut sheet = lists::read_upload(body.0, &COLUMNS, options, (ROWS_MAX, TEXT_LEN_MAX))?;
    import_row::restore_typed_times(&mut sheet);
    import_row::name_columns_of_kinds(&mut sheet, &kinds);
    let zone = TimeZone::get(&zone).unwrap_or(TimeZone::UTC);
    let today =
        jiff::Timestamp::from_millisecond(app.group.time_of_day().now.millis()).unwrap_or_default().to_zoned_datetime(zone.clone()).date();
    let reader = MomentReader { zone, today: Some(today), month_first: query.month_first };
    let (missing, mut rows, mut earlier) = (import_row::missing_columns(&sheet), Vec::new(), Vec::new());
    let chosen = if missing.is_empty() { lists::chosen_rows(&sheet, query.read_marked) } else { None };
    for source in chosen.unwrap_or_default() {
        let Some(row) = sheet.row(source) else { continue };
        let name = import_row::visitor(&row).name;
        let mut listed = ListedVisit {
            number: row.number,
            cells: source.cells.clone(),
            name,
            visit: None,
            host_name: None,
            kind_title: None,
            problem: None,
        };
        let checked = import_row::kind(&row, &kinds).and_then(|kind| {
            let values = kind.map(|kind| lists::typed_values(source, &lists::fields_of_columns(&sheet, &kind.fields)));
            let visit = NewVisit { values, ..import_row::visit(&row, &reader, kind)? };
            listed.kind_title = kind.map(|kind| kind.label().to_owned());
            let (_, booking, _) = booking::check(app, principal, &site, &visit)?;
            if is_new(app, &booking, &earlier)? {
                let host = booking.host.as_deref().unwrap_or_default();
                listed.host_name = Some(mesh.person_name(host));
                listed.visit = Some(NewVisit { site: Some(site.to_string()), host: Some(host.into()), ..visit });
                earlier.push(booking);
            }
            Ok(())
        });
        rows.push(ListedVisit { problem: checked.err().map(|error| problem(&sheet, &row, error)), ..listed });
    }
    let headings = sheet.columns.iter().map(|column| column.heading.clone()).collect();
    Ok(VisitListPreview { headings, missing, remarks: sheet.all_remarks(), rows, other_sheets: sheet.other_sheets })
}

/// False if just this visit is registered. A list never changes a visit, so one that differs is refused.
fn is_new(app: &App, booking: &Booking, earlier: &[Booking]) -> Result<bool, ApiError> {
    let Booking { visitor, host, terms, .. } = booking;
    let overlaps = |other: &&Booking| other.host == *host && other.terms.from < terms.until && terms.from < other.terms.until;
    let rules = app.group.state().read().rules();
    let name = identity(&visitor.name);
    let is_same = |other: &Visitor| identity(&other.name) == name && !recognition::are_two_people(rules, other, visitor);
    if earlier.iter().filter(overlaps).any(|other| is_same(&other.visitor)) {
        return Err(refusal("name", "listed-twice", "an earlier row has this visitor at this time; remove one of them"));
    }
    // A building that is cut off keeps its new visits itself.
    let group = if booking.site.as_ref() == Some(&app.config.site) { app.reachable_group() } else { app.group.clone() };
    let state = group.state().read();
    // A list that is imported again must not invite twice because an address was corrected.
    let named = Booking { visitor: Visitor { email: None, phone: None, ..visitor.clone() }, visit_kind: None, ..booking.clone() };
    let mut open = recognition::open_visits_of(&state, booking).chain(recognition::open_visits_of(&state, &named));
    let found = open.find(|(_, known)| known.host == *host && known.from < Some(terms.until) && Some(terms.from) < known.until);
    let Some((id, known)) = found else { return Ok(true) };
    let is_kept = |new: &Option<std::sync::Arc<str>>, old| new.is_none() || new == old;
    let old = known.terms_with(&known.journey.as_deref().cloned().unwrap_or_default());
    let details = [
        (&terms.room, &old.room),
        (&terms.plate, &old.plate),
        (&visitor.email, &known.visitor.email),
        (&visitor.phone, &known.visitor.phone),
    ];
    let old_kind = known.journey.as_ref().and_then(|journey| journey.visit_kind.as_ref());
    let keeps_kind = booking.visit_kind.as_ref().is_none_or(|kind| old_kind == Some(kind) && old.values == terms.values);
    if (old.from, old.until) == (terms.from, terms.until) && keeps_kind && details.into_iter().all(|(new, old)| is_kept(new, old)) {
        return Ok(false);
    }
    Err(refusal("name", "already-invited", format!("already invited for this time, with other details; change that visit ({id}) instead")))
}

fn problem(sheet: &Sheet, row: &Row, error: ApiError) -> ListedVisitProblem {
    // The message about a field of a kind names it, and says more than a reason.
    let Some(RefusedField { field, reason }) = RefusedField::deserialize(&error.details).ok().filter(|_| error.details["fields"].is_null())
    else {
        return ListedVisitProblem { message: error.message, ..ListedVisitProblem::default() };
    };
    let message = error.message.trim_start_matches(&format!("`{field}`: ")).to_owned();
    ListedVisitProblem { column: sheet.heading(&field).map(Into::into), value: row.line(&field), reason: Some(reason), message }
}
