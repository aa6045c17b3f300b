//! The file for an inspector: what was measured and by which rule, gaps, excursions, the proof for each day, and every minute.

use super::{period_of, read_courses, read_excursions, read_records, require_monitor};
use crate::api::App;
use axum::http::header;
use spalla_api::ApiError;
use spalla_api::content::Raw;
use spalla_api::devices::monitors::{ExcursionRow, ExportMonitorReadings, SeriesName};
use spalla_engine::core::local_time;
use spalla_history::readings::{Course, DayProof, day_text};
use spalla_shared::audit::AuditAction;
use spalla_shared::csv_text::push_csv;
use spalla_shared::resource::Monitor;
use spalla_shared::time::Timestamp;
use spalla_shared::time::signed::MINUTE_MS;
use spalla_shared::time_zone::TimeZoneRules;
use spalla_shared::value::Value;
use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::Arc;

/// What a `readings.sealed` record says.
struct AuditedSeal {
    day: String,
    gateway: String,
    hash: String,
    seq: u64,
}

struct Export {
    monitor: Monitor,
    building: String,
    zone_name: String,
    zone: Arc<TimeZoneRules>,
    created_at: Timestamp,
    period: Range<i64>,
    names: Vec<SeriesName>,
    courses: Vec<Course>,
    excursions: Vec<ExcursionRow>,
    seals: Vec<AuditedSeal>,
}

pub(super) async fn export(app: App, ExportMonitorReadings { site, name, query }: ExportMonitorReadings) -> Result<Raw, ApiError> {
    let monitor = require_monitor(&app, &site, &name)?;
    if monitor.kept_series().is_empty() {
        return Err(ApiError::invalid(format!("monitor `{}` keeps no readings; give it `keep: {{ days: 730 }}`", monitor.name)));
    }
    let site = monitor.site();
    let period = period_of(&app, &query)?;
    let (names, courses) = read_courses(&app, &monitor, &period).await?;
    // Without the trail of the building, the file would show no excursions.
    app.loaded_group(&spalla_shared::id::GroupId::of_site(&site))?;
    let excursions = read_excursions(&app, &monitor, &period).await?;
    let records = read_records(&app, &site, AuditAction::ReadingsSealed, None, &period).await?;
    let seals = records.iter().map(|record| {
        let text = |name: &str| record.fields().get(name).and_then(Value::as_str).unwrap_or_default().to_owned();
        AuditedSeal { day: record.subject.clone(), gateway: text("gateway"), hash: text("sha256"), seq: record.seq }
    });
    let (building, zone) = {
        let mesh = app.group.state().read();
        (mesh.site_title(site.as_str()).to_owned(), local_time::of_site(&mesh, &site))
    };
    let export = Export {
        monitor,
        building,
        zone_name: zone.name.to_string(),
        zone: zone.rules,
        created_at: app.group.time_of_day().now,
        period,
        names,
        courses,
        excursions,
        seals: seals.collect(),
    };
    let file = app.monitors.with_readings(move |readings| Ok(export.write(&readings.prove(&site, &export.courses)?))).await;
    let file = file.map_err(ApiError::internal)?;
    let disposition = format!("attachment; filename=\"{}.csv\"", name.replace(|letter: char| !letter.is_ascii_alphanumeric(), "-"));
    Ok(Raw::new(([(header::CONTENT_TYPE, "text/csv; charset=utf-8".to_owned()), (header::CONTENT_DISPOSITION, disposition)], file)))
}

impl Export {
    fn write(&self, proofs: &[DayProof]) -> String {
        // With this mark, Excel reads the file as UTF-8.
        let mut file = String::from('\u{feff}');
        self.write_head(&mut file);
        self.write_gaps_and_excursions(&mut file);
        self.write_proofs(&mut file, proofs);
        self.write_minutes(&mut file);
        file
    }

    fn write_head(&self, file: &mut String) {
        let rows = self.monitor.when.iter().map(|row| format!("{} {} {}", row.series(), row.is.as_str(), row.value.to_text()));
        let condition = format!("{}, for {} seconds", rows.collect::<Vec<_>>().join(" and "), self.monitor.lasts_ms() / 1_000);
        for (name, text) in [
            ("Monitor", self.monitor.shown_title()),
            ("Building", &self.building),
            ("Time zone", &self.zone_name),
            ("From", &self.minute_text(self.period.start)),
            ("Until", &self.minute_text(self.period.end)),
            ("Created", &self.time_text(self.created_at)),
            ("Condition at that time", &condition),
            ("Method", "The last current reading of each minute. True is 1, false is 0. A minute without one is a gap."),
        ] {
            push_csv(file, &[name, text]);
        }
        begin_table(file, &["Device", "Title", "Property", "Unit", "Readings", "Minutes without a reading", "Lowest", "Highest"]);
        for (name, course) in self.names.iter().zip(&self.courses) {
            let all = course.slices(u32::MAX).pop().unwrap_or_default();
            let (low, high) = all.range.map(|(low, high)| (number_text(low), number_text(high))).unwrap_or_default();
            let unit = name.unit.as_deref().unwrap_or_default();
            let readings = all.readings.to_string();
            let missing = all.missing.to_string();
            push_csv(file, &[name.device.as_str(), &name.device_title, &name.property, unit, &readings, &missing, &low, &high]);
        }
    }

    fn write_gaps_and_excursions(&self, file: &mut String) {
        begin_table(file, &["Gap of", "Property", "From", "Until", "Minutes"]);
        for (name, course) in self.names.iter().zip(&self.courses) {
            for gap in course.gaps() {
                let from = self.minute_text(gap.start);
                let until = self.minute_text(gap.end);
                let minutes = (gap.end - gap.start).to_string();
                push_csv(file, &[name.device.as_str(), &name.property, &from, &until, &minutes]);
            }
        }
        begin_table(file, &["Excursion in the audit trail", "From", "Until"]);
        for excursion in &self.excursions {
            let until = excursion.until.map_or_else(|| "open".into(), |until| self.time_text(until.0));
            push_csv(file, &[&excursion.cause, &self.time_text(excursion.from.0), &until]);
        }
    }

    fn write_proofs(&self, file: &mut String, proofs: &[DayProof]) {
        begin_table(file, &["Day (UTC)", "Recorded by gateway", "SHA-256", "Audit record", "Check"]);
        for proof in proofs {
            let day = day_text(proof.day);
            let gateway = proof.gateway.to_string();
            let (record, check) = check_day(proof, self.seals.iter().filter(|seal| seal.day == day && seal.gateway == gateway).collect());
            let record = record.map(|seq| seq.to_string()).unwrap_or_default();
            push_csv(file, &[&day, &gateway, proof.hash.as_deref().unwrap_or_default(), &record, check]);
        }
        for day in self.courses.iter().flat_map(Course::open_days).collect::<BTreeSet<_>>() {
            push_csv(file, &[&day_text(day), "", "", "", "not sealed yet"]);
        }
    }

    fn write_minutes(&self, file: &mut String) {
        let titles = self.names.iter().map(|name| match &name.unit {
            Some(unit) => format!("{} {} ({unit})", name.device, name.property),
            None => format!("{} {}", name.device, name.property),
        });
        begin_table(file, &["Time".to_owned()].into_iter().chain(titles).collect::<Vec<_>>());
        let mut columns: Vec<_> = self.courses.iter().map(Course::minutes).collect();
        for minute in self.period.clone() {
            // No cell has text of a user, and half a million rows are smaller without quotes.
            file.push_str(&self.minute_text(minute));
            for column in &mut columns {
                file.push(',');
                file.push_str(&column.next().and_then(|(_, value)| value).map_or_else(|| "gap".into(), number_text));
            }
            file.push_str("\r\n");
        }
    }

    fn minute_text(&self, minute: i64) -> String {
        self.time_text(Timestamp(minute * MINUTE_MS))
    }

    /// With the offset, because an hour occurs twice when the clocks are set back.
    fn time_text(&self, at: Timestamp) -> String {
        let wall = Timestamp(self.zone.to_wall(at).0);
        let offset = (wall.millis() - at.millis()) / MINUTE_MS;
        let local: String = wall.to_rfc3339().chars().take("2027-01-05T15:00:00".len()).collect();
        format!("{local}{}{:02}:{:02}", if offset < 0 { '-' } else { '+' }, offset.abs() / 60, offset.abs() % 60)
    }
}

/// The number of the audit record, and the verdict. `seals`: the records about this day of this recording.
fn check_day(proof: &DayProof, seals: Vec<&AuditedSeal>) -> (Option<u64>, &'static str) {
    let matching = seals.iter().find(|seal| Some(&seal.hash) == proof.hash.as_ref());
    let is_resealed = seals.iter().any(|seal| Some(&seal.hash) != proof.hash.as_ref());
    match matching {
        _ if !proof.is_intact => (None, "FAILED: readings differ from their hash, or have been deleted"),
        Some(seal) if is_resealed => (Some(seal.seq), "verified; the audit trail also has another hash for this day"),
        Some(seal) => (Some(seal.seq), "verified"),
        None if seals.is_empty() => (None, "matches its hash, but the audit trail of this gateway has no record of it"),
        None => (seals.first().map(|seal| seal.seq), "FAILED: the audit trail has another hash"),
    }
}

fn begin_table(file: &mut String, titles: &[impl AsRef<str>]) {
    file.push_str("\r\n");
    push_csv(file, titles);
}

fn number_text(thousandths: i64) -> String {
    (thousandths as f64 / 1_000.0).to_string()
}

#[cfg(test)]
mod tests {
    use super::*;
    use spalla_shared::id::NodeId;

    #[test]
    fn a_day_is_verified_only_if_its_readings_and_the_audit_trail_agree() {
        for (is_intact, audited, expected) in [
            (true, &["a"][..], "verified"),
            (true, &["a", "b"], "verified; the audit trail also has another hash for this day"),
            (true, &["b"], "FAILED: the audit trail has another hash"),
            (true, &[], "matches its hash, but the audit trail of this gateway has no record of it"),
            (false, &["a"], "FAILED: readings differ from their hash, or have been deleted"),
        ] {
            let seal = |hash: &&str| AuditedSeal { day: String::new(), gateway: String::new(), hash: (*hash).into(), seq: 1 };
            let (seals, proof) =
                (audited.iter().map(seal).collect::<Vec<_>>(), DayProof { day: 0, gateway: NodeId(1), hash: Some("a".into()), is_intact });
            assert_eq!(check_day(&proof, seals.iter().collect()).1, expected);
        }
    }
}
