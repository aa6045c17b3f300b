//! A site: a building with its time zone, address and floor plans.

use super::{Declaration, FileId};
use crate::card_format::CardFormats;
use crate::flow::Diagnostic;
use crate::id::DeviceId;
use crate::outside_text::{Edit, Texts};
use crate::time::Timestamp;
use crate::time_zone::{self, TimeZoneRules};
use serde::{Deserialize, Serialize};
use std::borrow::Cow;
use std::collections::BTreeMap;
use std::sync::Arc;

/// A building. Schedules, conditions, validity periods and device times without an offset use its time zone.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Site {
    /// The first part of the ids of its devices.
    pub name: Arc<str>,
    #[serde(default)]
    pub title: Arc<str>,
    /// IANA name.
    #[serde(default = "utc")]
    pub time_zone: Arc<str>,
    /// The postal address, in several lines. A declaration without it keeps the current one; an empty one removes it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub address: Option<Arc<str>>,
    /// The floor plans, lowest floor first. A declaration without them keeps the current ones.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub floors: Option<Vec<Floor>>,
    /// How its readers report cards, unless they declare their own. `None`: as lists of people have them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub card_format: Option<CardFormats>,
    /// The rules of the time zone. The gateway that declares the site adds them; files never contain them.
    #[serde(default)]
    pub rules: Arc<TimeZoneRules>,
    /// The name of the calendar that its schedules follow. A declaration without it keeps the current one; an empty one removes it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub holiday_calendar: Option<Arc<str>>,
}

impl Declaration for Site {
    fn schema() -> String {
        super::with_card_format(include_str!("site.json"))
    }

    fn resource_name(&self) -> Cow<'_, str> {
        Cow::Borrowed(&self.name)
    }

    fn check_rules(&self) -> Vec<Diagnostic> {
        let Err(unknown) = time_zone::resolve(&self.time_zone, Timestamp::default()) else { return Vec::new() };
        vec![Diagnostic::error("bad-value", "/time_zone", format!("there is no time zone `{}`", unknown.name)).suggest(unknown.hint)]
    }

    fn edit_outside_texts(&mut self, edit: Edit) {
        self.title.edit_texts(edit);
        self.address.edit_texts(edit);
    }
}

impl Site {
    /// Characters of an address: it must fit on a pass.
    pub const ADDRESS_LEN_MAX: usize = 500;

    /// A site with a time zone and nothing else.
    pub fn new(name: impl Into<Arc<str>>, time_zone: impl Into<Arc<str>>) -> Self {
        Self {
            name: name.into(),
            title: "".into(),
            time_zone: time_zone.into(),
            address: None,
            floors: None,
            card_format: None,
            rules: Arc::default(),
            holiday_calendar: None,
        }
    }

    /// The files with the pictures of its floors.
    pub fn files(&self) -> impl Iterator<Item = FileId> {
        self.floors.iter().flatten().filter_map(Floor::file)
    }

    /// The name of its holiday calendar, if it has one.
    pub fn calendar(&self) -> Option<&str> {
        self.holiday_calendar.as_deref().filter(|name| !name.is_empty())
    }

    /// The lines of the address that are not empty.
    pub fn address_lines(&self) -> impl Iterator<Item = &str> {
        self.address.as_deref().unwrap_or_default().lines().map(str::trim).filter(|line| !line.is_empty())
    }
}

/// The plan of a floor, with its doors.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Floor {
    pub title: Arc<str>,
    /// The text of an SVG drawing, or `data:image/png;base64,…` (also `jpeg` and `webp`), or the id of a file. The gateway that declares
    /// the site moves a large picture into a file.
    pub picture: Arc<str>,
    /// Where the doors are: percent from the left and from the top.
    #[serde(default)]
    pub places: BTreeMap<DeviceId, [f64; 2]>,
}

impl Floor {
    /// `None`: the picture is in the declaration.
    pub fn file(&self) -> Option<FileId> {
        FileId::parse(&self.picture)
    }
}

fn utc() -> Arc<str> {
    "UTC".into()
}
