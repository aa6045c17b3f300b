//! Queries to the history, their results in pages, and how results are read from the database.

use crate::database::schema::unsigned;
use rusqlite::{Connection, OptionalExtension, Row};
use serde::{Deserialize, Serialize};
use spalla_shared::id::{Actor, GroupId, InstanceId, SiteId};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;

/// Maximum number of rows in a page.
pub const PAGE_LEN_MAX: u32 = 1000;
/// Key of the pseudonym in the data of an erased audit record.
pub const ERASED_KEY: &str = "erased";

/// One page of a result. `next` is the cursor for the next query; `None` on the last page.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Page<Item, Cursor> {
    pub rows: Vec<Item>,
    pub next: Option<Cursor>,
}

/// All fields are optional filters. Newest first, unless `after_seq` is set: then oldest first, to follow the trail.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct AuditFilter {
    /// `mesh` if `None`.
    pub group: Option<GroupId>,
    pub actor: Option<String>,
    /// The whole action, or its first parts: `access` matches `access.granted`.
    pub action: Option<String>,
    /// Whole actions that count as `action`, too.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub action_aliases: Vec<String>,
    pub subject: Option<String>,
    /// Id of a person who did it, or who is named in the record.
    pub person: Option<String>,
    /// Id of a device that reported it, or that is named in the record.
    pub device: Option<String>,
    /// Only records that name a device at this site, or the site itself.
    pub site: Option<String>,
    /// Text in any part of the record, in any case and with any accents, or a name in any order and script.
    pub search: Option<String>,
    /// Of each list, one text must occur in the record, or in the question that it answers. Compared as `search` is.
    pub terms: Vec<Vec<String>>,
    pub from: Option<Timestamp>,
    /// Exclusive.
    pub until: Option<Timestamp>,
    pub before_seq: Option<u64>,
    pub after_seq: Option<u64>,
    /// 0 means 100. At most [`PAGE_LEN_MAX`].
    pub limit: u32,
    /// Leaves out the steps between what people and doors decide.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_brief: bool,
    /// Only records about this building, with its running instances.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub building: Option<(SiteId, Vec<InstanceId>)>,
    /// Only the records of a case: the ids of its instance, visit and pass.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub case: Vec<String>,
    /// Only `access.granted` and `access.denied` of gateways, `access.admitted` and `access.refused` of controllers, and openings by hand.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub decisions: Option<DecisionFilter>,
}

/// Selects decisions at doors. The time of a repeated one, and of one of a controller, is that of its event, not that of its record.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct DecisionFilter {
    pub is_granted: Option<bool>,
    /// Of the doors.
    pub sites: Option<Vec<spalla_shared::id::SiteId>>,
    pub holder: Option<String>,
    /// A badge, or the id of a credential.
    pub badge: Option<String>,
    /// The ids that a badge with a certain number can have.
    pub number_ids: Option<Vec<String>>,
    pub from: Option<Timestamp>,
    /// Exclusive.
    pub until: Option<Timestamp>,
    /// Leaves out the repetitions of what this group has decided since this time.
    pub without_copies: Option<(GroupId, Timestamp)>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct AuditRow {
    #[schema(value_type = String)]
    pub group: GroupId,
    pub seq: u64,
    /// Index of the log entry.
    pub index: u64,
    /// Unix milliseconds.
    #[schema(value_type = i64)]
    pub at: Timestamp,
    #[schema(value_type = String)]
    pub actor: Actor,
    pub action: String,
    pub subject: String,
    #[schema(value_type = Object)]
    pub data: Value,
    pub previous: String,
    pub hash: String,
}

/// All fields are optional filters. Sorted by start time, newest first.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct InstanceFilter {
    /// All groups if `None`.
    pub group: Option<GroupId>,
    /// `running`, `completed`, `faulted`, `cancelled`.
    pub status: Option<String>,
    /// Only instances that have ended.
    pub ended: bool,
    /// Any part of `namespace/name:version`.
    pub flow_part: Option<String>,
    /// `namespace/name`: any of these flows.
    pub flows: Option<std::collections::BTreeSet<String>>,
    pub namespace: Option<String>,
    /// Name of the flow.
    pub name: Option<String>,
    pub business_key: Option<String>,
    /// Any part of the business key, in the form of `search_text::compact`.
    pub key_part: Option<String>,
    /// Exclusive.
    pub started_before: Option<Timestamp>,
    pub before: Option<(Timestamp, InstanceId)>,
    pub visible: Option<VisibleInstances>,
    /// Matches nothing if the actor is no person.
    pub started_by_person: Option<Actor>,
    /// 0 means 100. At most [`PAGE_LEN_MAX`].
    pub limit: u32,
}

/// The instances of some buildings, and those without a building that one actor has started.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct VisibleInstances {
    pub sites: std::collections::BTreeSet<SiteId>,
    pub started_by: Actor,
}

/// An instance in the history. The status `suspended` exists in the applied state only; here it is `running`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct InstanceRow {
    pub id: InstanceId,
    pub group: GroupId,
    pub namespace: String,
    pub name: String,
    pub version: String,
    pub business_key: Option<String>,
    pub status: String,
    pub started_at: Timestamp,
    pub started_by: Actor,
    pub input: Value,
    pub ended_at: Option<Timestamp>,
    pub output: Option<Value>,
    pub problem: Option<Value>,
    /// Index of the log entry that ended it.
    pub ended_index: Option<u64>,
    /// Of an ended instance of the mesh group. Read it with [`Self::building`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub site: Option<SiteId>,
}

impl InstanceRow {
    /// `None`: it belongs to the whole mesh.
    pub fn building(&self) -> Option<SiteId> {
        self.group.site().or_else(|| self.site.clone())
    }
}

/// One line of an instance's trace.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct TaskRow {
    pub index: u64,
    pub ordinal: u32,
    pub at: Timestamp,
    pub reference: String,
    pub name: String,
    pub what: String,
    pub data: Value,
}

/// A trace line and its instance, for a gateway that lacks it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct GapRow {
    pub instance: InstanceId,
    pub line: TaskRow,
}

/// A part of the missing history of entries `from..=to`. The page without `next` is the last one for these entries; otherwise `next` is
/// the cursor for the next request.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct GapPage {
    pub from: u64,
    pub to: u64,
    pub rows: Vec<GapRow>,
    pub instances: Vec<InstanceRow>,
    pub next: Option<(u64, u32)>,
}

/// The pseudonym in the data of an erased audit record.
pub fn erased_by(data: &Value) -> Option<&str> {
    data.get(ERASED_KEY).and_then(Value::as_str).filter(|_| data.get("data").is_some())
}

/// The effective number of rows per page.
pub fn page_len(limit: u32) -> u32 {
    if limit == 0 { 100 } else { limit.min(PAGE_LEN_MAX) }
}

pub const INSTANCE_COLUMNS: &str =
    "id, grp, namespace, name, version, business_key, status, started_at, started_by, input, ended_at, output, problem, ended_index, site";

pub fn find_instance(connection: &Connection, id: &InstanceId) -> rusqlite::Result<Option<InstanceRow>> {
    connection
        .prepare_cached(&format!("SELECT {INSTANCE_COLUMNS} FROM instances WHERE id = ?1"))?
        .query_row([id.as_str()], instance_row)
        .optional()
}

pub fn instance_row(row: &Row<'_>) -> rusqlite::Result<InstanceRow> {
    Ok(InstanceRow {
        id: InstanceId::new(row.get::<_, String>(0)?),
        group: GroupId::new(row.get::<_, String>(1)?),
        namespace: row.get(2)?,
        name: row.get(3)?,
        version: row.get(4)?,
        business_key: row.get(5)?,
        status: row.get(6)?,
        started_at: Timestamp(row.get(7)?),
        started_by: Actor::new(row.get::<_, String>(8)?),
        input: json(row, 9)?,
        ended_at: row.get::<_, Option<i64>>(10)?.map(Timestamp),
        output: optional_json(row, 11)?,
        problem: optional_json(row, 12)?,
        ended_index: row.get::<_, Option<i64>>(13)?.map(unsigned),
        site: row.get::<_, Option<String>>(14)?.map(SiteId::new),
    })
}

pub fn audit_row(row: &Row<'_>) -> rusqlite::Result<AuditRow> {
    Ok(AuditRow {
        group: GroupId::new(row.get::<_, String>(0)?),
        seq: unsigned(row.get(1)?),
        index: unsigned(row.get(2)?),
        at: Timestamp(row.get(3)?),
        actor: Actor::new(row.get::<_, String>(4)?),
        action: row.get(5)?,
        subject: row.get(6)?,
        data: json(row, 7)?,
        previous: row.get(8)?,
        hash: row.get(9)?,
    })
}

fn json(row: &Row<'_>, column: usize) -> rusqlite::Result<Value> {
    parse(column, row.get(column)?)
}

fn optional_json(row: &Row<'_>, column: usize) -> rusqlite::Result<Option<Value>> {
    row.get::<_, Option<String>>(column)?.map(|text| parse(column, text)).transpose()
}

fn parse(column: usize, text: String) -> rusqlite::Result<Value> {
    Value::from_json(&text).map_err(|error| rusqlite::Error::FromSqlConversionFailure(column, rusqlite::types::Type::Text, error.into()))
}
