//! How buildings are used, for reports: counted per hour when events are stored. The counts contain no names, so they outlive the events.

use super::sql::Connection;
use super::value::{Result, Row, Value, values};
use super::{Store, VISIBLE};
use serde::Serialize;
use spalla_api::records::figures::Figure;
use spalla_shared::time::Timestamp;
use spalla_shared::time::signed::HOUR_MS;
use std::collections::BTreeMap;

/// How long the counts are kept.
const HOURS_KEPT: i64 = 5 * 366 * 24;
/// Most rows of one statement.
const ROWS_MAX: usize = 64;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Usage {
    /// Visitors who arrived.
    pub visits: i64,
    /// The passages of the reports of gateways.
    pub entries: i64,
    /// People whom a door has refused.
    pub refusals: i64,
    pub alarms: i64,
    /// Alarms that a person has acknowledged.
    pub answers: i64,
    /// Time from the alarms until then, all together, milliseconds.
    pub answer_ms: i64,
    /// Most people inside at the same time.
    pub people: i64,
}

/// By mesh, building and hour since 1970.
pub type Hours = BTreeMap<(i64, i64, i64), Usage>;

/// The usage of one building, or of a mesh where no building is named.
#[derive(Clone, Debug, Serialize)]
pub struct BuildingUsage {
    pub organisation: String,
    pub mesh: String,
    pub site: Option<String>,
    pub building: i64,
    #[serde(flatten)]
    pub usage: Usage,
}

impl Usage {
    pub fn add(&mut self, other: &Self) {
        self.visits += other.visits;
        self.entries += other.entries;
        self.refusals += other.refusals;
        self.alarms += other.alarms;
        self.answers += other.answers;
        self.answer_ms += other.answer_ms;
        self.people = self.people.max(other.people);
    }

    pub fn one(figure: Figure) -> Self {
        match figure {
            Figure::Visitors => Self { visits: 1, ..Self::default() },
            Figure::Passages => Self { entries: 1, ..Self::default() },
            Figure::Refusals => Self { refusals: 1, ..Self::default() },
            Figure::Alarms => Self { alarms: 1, ..Self::default() },
        }
    }

    pub fn answer(raised_at: Timestamp, answered_at: Timestamp) -> Self {
        Self { answers: 1, answer_ms: (answered_at.0 - raised_at.0).max(0), ..Self::default() }
    }

    /// The columns from `first` on.
    fn read(row: &Row, first: usize) -> Self {
        let [visits, entries, refusals, alarms, answers, answer_ms, people] = std::array::from_fn(|column| row.number(first + column));
        Self { visits, entries, refusals, alarms, answers, answer_ms, people }
    }
}

pub fn write(connection: &mut Connection, hours: &Hours) -> Result<()> {
    let rows: Vec<_> = hours.iter().filter(|(_, usage)| **usage != Usage::default()).collect();
    for rows in rows.chunks(ROWS_MAX) {
        let values: Vec<Value> = rows
            .iter()
            .flat_map(|((mesh, building, hour), usage)| {
                let Usage { visits, entries, refusals, alarms, answers, answer_ms, people } = **usage;
                values![*mesh, *building, *hour, visits, entries, refusals, alarms, answers, answer_ms, people]
            })
            .collect();
        let sql = format!(
            "INSERT INTO usage (mesh, building, hour, visits, entries, refusals, alarms, answers, answer_ms, people) VALUES {} \
             ON CONFLICT (mesh, building, hour) DO UPDATE SET visits = usage.visits + excluded.visits, entries = usage.entries + excluded.entries, \
             refusals = usage.refusals + excluded.refusals, alarms = usage.alarms + excluded.alarms, answers = usage.answers + excluded.answers, \
             answer_ms = usage.answer_ms + excluded.answer_ms, \
             people = CASE WHEN usage.people > excluded.people THEN usage.people ELSE excluded.people END",
            super::write::rows(rows.len(), 10)
        );
        connection.execute(&sql, &values)?;
    }
    Ok(())
}

impl Store {
    /// Usage of each building that the operator may see, from the hour `from` until before `until` (since 1970).
    pub async fn usage_by_building(&self, operator: &str, from: i64, until: i64) -> Result<Vec<BuildingUsage>> {
        let values = values![operator, from, until];
        let sql = format!(
            "SELECT organisation, name, site, building, {SUMS}, max(people) FROM usage JOIN meshes ON meshes.id = usage.mesh \
             LEFT JOIN buildings ON buildings.id = usage.building WHERE {VISIBLE} AND hour >= $2 AND hour < $3 \
             GROUP BY organisation, name, site, building ORDER BY organisation, name, site"
        );
        let building = |row: &Row| BuildingUsage {
            organisation: row.text(0),
            mesh: row.text(1),
            site: row.optional_text(2).map(str::to_owned),
            building: row.number(3),
            usage: Usage::read(row, 4),
        };
        self.read(move |connection| Ok(connection.query(&sql, &values)?.iter().map(building).collect())).await
    }

    /// Usage of one building, or of all that the operator may see, by hour since 1970.
    pub async fn usage_by_hour(&self, operator: &str, building: Option<i64>, from: i64, until: i64) -> Result<Vec<(i64, Usage)>> {
        let values = values![operator, from, until, building.unwrap_or(-1)];
        let sql = format!(
            "SELECT hour, {SUMS}, CAST(sum(people) AS BIGINT) FROM usage JOIN meshes ON meshes.id = usage.mesh \
             WHERE {VISIBLE} AND hour >= $2 AND hour < $3 AND ($4 = -1 OR building = $4) GROUP BY hour ORDER BY hour"
        );
        let hour = |row: &Row| (row.number(0), Usage::read(row, 1));
        self.read(move |connection| Ok(connection.query(&sql, &values)?.iter().map(hour).collect())).await
    }

    pub async fn delete_old_usage(&self, now: Timestamp) -> Result<()> {
        let oldest = now.0 / HOUR_MS - HOURS_KEPT;
        self.change(move |connection| connection.execute("DELETE FROM usage WHERE hour < $1", &values![oldest]).map(drop)).await
    }
}

/// PostgreSQL returns sums of large numbers as a type with fractions.
const SUMS: &str = "CAST(sum(visits) AS BIGINT), CAST(sum(entries) AS BIGINT), CAST(sum(refusals) AS BIGINT), CAST(sum(alarms) AS BIGINT), \
    CAST(sum(answers) AS BIGINT), CAST(sum(answer_ms) AS BIGINT)";
