//! How buildings were used in a period, for people, spreadsheets and other systems.

use super::period::Period;
use super::{App, Routes, Session};
use crate::endpoints::reports::{Grouping, Report, ReportLine, ReportQuery, ShowReport};
use crate::store::Usage;
use axum::http::header;
use jiff::Timestamp;
use jiff::civil::Date;
use spalla_api::content::Raw;
use spalla_api::{ApiError, Data};
use spalla_broker::blocking;
use spalla_shared::time::signed::HOUR_MS;
use spalla_systems::table_export::{Format, push_csv, workbook};
use std::collections::BTreeMap;

const COLUMNS: [&str; 9] = [
    "mesh",
    "building",
    "visits",
    "entries",
    "refused_entries",
    "alarms",
    "acknowledged_alarms",
    "minutes_until_acknowledged",
    "most_people_inside",
];

pub fn routes() -> Routes {
    Routes::default().serve(report)
}

async fn report(app: App, Session { operator, .. }: Session, ShowReport { query }: ShowReport) -> Result<Report, ApiError> {
    let ReportQuery { from, until, zone, by, building, format } = query;
    let period = Period::parse(&from, &until, &zone)?;
    let (from_hour, until_hour) = (period.start()?.0.div_euclid(HOUR_MS), period.end()?.0.div_euclid(HOUR_MS));
    let store = &app.control_plane.store;
    let lines: Vec<ReportLine> = match by {
        Grouping::Building => {
            let buildings = store.usage_by_building(&operator.name, from_hour, until_hour).await?;
            let line = |found: crate::store::BuildingUsage| {
                let building = found.site.is_some().then_some(found.building);
                ReportLine::new(format!("{}/{}", found.organisation, found.mesh), found.site.unwrap_or_default(), building, found.usage)
            };
            buildings.into_iter().map(line).collect()
        }
        Grouping::Day => {
            let hours = store.usage_by_hour(&operator.name, building, from_hour, until_hour).await?;
            let mut days: BTreeMap<Date, Usage> = BTreeMap::new();
            for (hour, usage) in hours {
                let Ok(start) = Timestamp::from_millisecond(hour.saturating_mul(HOUR_MS)) else { continue };
                // In zones with half hours, the first hour of a day begins on the day before.
                days.entry(start.to_zoned_datetime(period.zone.clone()).date().max(period.from)).or_default().add(&usage);
            }
            days.into_iter().map(|(day, usage)| ReportLine::new(String::new(), day.to_string(), None, usage)).collect()
        }
    };
    let name = format!("usage-{}-{}", period.from, period.until);
    file(&name, &format, lines).await
}

impl ReportLine {
    fn new(mesh: String, name: String, building: Option<i64>, usage: Usage) -> Self {
        let answer_minutes = (usage.answers > 0).then(|| (usage.answer_ms as f64 / usage.answers as f64 / 6_000.0).round() / 10.0);
        let Usage { visits, entries, refusals, alarms, answers, answer_ms, people } = usage;
        Self { mesh, name, building, visits, entries, refusals, alarms, answers, answer_ms, people, answer_minutes }
    }

    fn cells(&self) -> [String; 9] {
        let Self { visits, entries, refusals, alarms, answers, people, .. } = *self;
        let minutes = self.answer_minutes.map(|minutes| minutes.to_string()).unwrap_or_default();
        let [visits, entries, refusals, alarms, answers, people] =
            [visits, entries, refusals, alarms, answers, people].map(|count| count.to_string());
        [self.mesh.clone(), self.name.clone(), visits, entries, refusals, alarms, answers, minutes, people]
    }
}

async fn file(name: &str, format: &str, lines: Vec<ReportLine>) -> Result<Report, ApiError> {
    let format = match format {
        "" => Format::Json,
        format => Format::parse(format).ok_or_else(|| ApiError::invalid(format!("invalid `format` `{format}`; use csv, json or xlsx")))?,
    };
    let rows: Vec<[String; 9]> = lines.iter().map(ReportLine::cells).collect();
    let body = match format {
        Format::Json => return Ok(Report::Lines(Data { data: lines })),
        Format::Csv => {
            let mut out = String::new();
            push_csv(&mut out, &COLUMNS);
            rows.iter().for_each(|row| push_csv(&mut out, row));
            out.into_bytes()
        }
        Format::Xlsx => {
            let written = blocking::spawn(move || workbook("Usage", &COLUMNS, 2, &rows)).await;
            written.map_err(ApiError::internal)?.map_err(ApiError::internal)?
        }
    };
    let disposition = format!("attachment; filename=\"{name}.{}\"", format.extension());
    let headers = [(header::CONTENT_TYPE, format.content_type().to_owned()), (header::CONTENT_DISPOSITION, disposition)];
    Ok(Report::File(Raw::new((headers, body))))
}
