//! A monitor: a condition over readings of the devices of one building, who is sent when it holds, and how long its readings are kept.

use super::Declaration;
use crate::flow::Diagnostic;
use crate::id::{DeviceId, RoleName, SiteId};
use crate::outside_text::{Edit, Texts, unmark};
use crate::time::{MINUTE_MS, parse_duration_ms};
use crate::value::Value;
use serde::{Deserialize, Serialize};
use std::borrow::Cow;
use std::collections::BTreeSet;
use std::fmt;
use std::sync::Arc;

const DURATION_MAX_MS: u64 = 7 * 24 * 60 * MINUTE_MS;
/// Long enough for devices to report again after a restart of their gateway.
const SILENT_AFTER_DEFAULT_MS: u64 = 15 * MINUTE_MS;
const AGAIN_AFTER_DEFAULT_MS: u64 = 30 * MINUTE_MS;
/// Comparisons of a monitor, and further readings that it keeps.
const ROWS_MAX: usize = 8;
const KEPT_DAYS_MAX: u32 = 3_660;
/// A longer text is a document and not a state. The limit also bounds what enters the log.
const TEXT_LEN_MAX: usize = 100;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Monitor {
    /// `site/name`, as the id of a device.
    pub name: Arc<str>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub title: Option<Arc<str>>,
    /// The condition holds while all of these do.
    pub when: Vec<Comparison>,
    /// How long it must hold. This and the next two are ISO 8601 durations.
    #[serde(default, rename = "for", skip_serializing_if = "Option::is_none")]
    pub lasts: Option<Arc<str>>,
    /// How long a reading may be unknown or stale.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub silent_after: Option<Arc<str>>,
    /// How long an excursion may go on while no one deals with it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub again_after: Option<Arc<str>>,
    /// Who is sent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub team: Option<RoleName>,
    /// Who judges afterwards what an excursion has affected, such as the goods of a cold store.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub review: Option<RoleName>,
    /// It raises nothing, but still keeps its readings.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub paused: bool,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub keep: Option<KeptReadings>,
}

/// One property of one device over time.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Series {
    pub device: DeviceId,
    pub property: Arc<str>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Comparison {
    pub device: DeviceId,
    pub property: Arc<str>,
    pub is: Operator,
    /// A number, a boolean or a text.
    pub value: Value,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Operator {
    Above,
    AtLeast,
    Below,
    AtMost,
    Equal,
    NotEqual,
}

/// The readings of the condition are kept, and those in `also`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct KeptReadings {
    pub days: u32,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub also: Vec<Series>,
}

impl Monitor {
    pub fn site_of(name: &str) -> SiteId {
        SiteId::new(name.split('/').next().unwrap_or_default())
    }

    pub fn site(&self) -> SiteId {
        Self::site_of(&self.name)
    }

    pub fn shown_title(&self) -> &str {
        self.title.as_deref().unwrap_or(&self.name)
    }

    pub fn lasts_ms(&self) -> u64 {
        self.lasts.as_deref().and_then(parse_duration_ms).unwrap_or(0)
    }

    pub fn silent_after_ms(&self) -> u64 {
        self.silent_after.as_deref().and_then(parse_duration_ms).unwrap_or(SILENT_AFTER_DEFAULT_MS)
    }

    pub fn again_after_ms(&self) -> u64 {
        self.again_after.as_deref().and_then(parse_duration_ms).unwrap_or(AGAIN_AFTER_DEFAULT_MS)
    }

    /// Every reading that it names, those of the condition first. One can occur twice.
    pub fn all_series(&self) -> impl Iterator<Item = Series> {
        self.when.iter().map(Comparison::series).chain(self.keep.iter().flat_map(|keep| keep.also.iter().cloned()))
    }

    /// Each once. Texts have no curve, so they are not kept.
    pub fn kept_series(&self) -> Vec<Series> {
        let Some(keep) = &self.keep else { return Vec::new() };
        let compared = self.when.iter().filter(|row| row.value.as_str().is_none()).map(Comparison::series);
        let mut seen = BTreeSet::new();
        compared.chain(keep.also.iter().cloned()).filter(|series| seen.insert(series.clone())).collect()
    }

    fn check_durations(&self) -> Vec<Diagnostic> {
        let durations =
            [("for", &self.lasts, 0), ("silent_after", &self.silent_after, 1_000), ("again_after", &self.again_after, MINUTE_MS)];
        let mut errors = Vec::new();
        for (key, text, min_ms) in durations {
            let Some(text) = text else { continue };
            if !parse_duration_ms(text).is_some_and(|millis| (min_ms..=DURATION_MAX_MS).contains(&millis)) {
                let message = format!("`{key}` must be a duration from {} seconds to 7 days", min_ms / 1_000);
                errors.push(Diagnostic::error("bad-value", format!("/{key}"), message).suggest("write `PT10M` for ten minutes"));
            }
        }
        errors
    }

    /// All rows must hold at once, so "above 8" with "below 2" for one reading would never send anybody.
    fn find_contradiction(&self) -> Option<&Comparison> {
        self.when.iter().find(|row| {
            let same: Vec<&Comparison> = self.when.iter().filter(|other| other.series() == row.series()).collect();
            let mut limits: Vec<f64> = same.iter().filter_map(|other| other.value.as_f64()).collect();
            limits.sort_by(f64::total_cmp);
            let between = limits.windows(2).map(|pair| pair[0] / 2.0 + pair[1] / 2.0);
            let numbers = limits.iter().copied().chain(between).chain([f64::MIN, f64::MAX]).map(Value::Float);
            let others = [Value::Bool(true), Value::Bool(false), Value::from("\0")];
            let mut candidates = numbers.chain(others).chain(same.iter().map(|other| other.value.clone()));
            !candidates.any(|value| same.iter().all(|other| other.holds(&value) == Some(true)))
        })
    }
}

impl Comparison {
    pub fn series(&self) -> Series {
        Series { device: self.device.clone(), property: self.property.clone() }
    }

    /// `None`: the reading is unknown, or has another type than `value`. That must not count as false.
    pub fn holds(&self, reading: &Value) -> Option<bool> {
        let order = match (reading, &self.value) {
            (Value::Bool(reading), Value::Bool(value)) => reading.cmp(value),
            (Value::String(reading), Value::String(value)) => {
                // A reading gets the marks of outside text on its way into the log, and must compare the same before and after.
                let reading = unmark(reading).unwrap_or_else(|| reading.to_string());
                (reading.len() <= TEXT_LEN_MAX).then(|| reading.as_str().cmp(&**value))?
            }
            _ => reading.as_f64()?.partial_cmp(&self.value.as_f64()?)?,
        };
        Some(match self.is {
            Operator::Above => order.is_gt(),
            Operator::AtLeast => order.is_ge(),
            Operator::Below => order.is_lt(),
            Operator::AtMost => order.is_le(),
            Operator::Equal => order.is_eq(),
            Operator::NotEqual => order.is_ne(),
        })
    }

    fn check_value(&self) -> Result<(), (String, &'static str)> {
        let is_ordered = !matches!(self.is, Operator::Equal | Operator::NotEqual);
        match &self.value {
            value if value.as_f64().is_some() => Ok(()),
            value if is_ordered => Err((
                format!("`{}` needs a number, not `{}`", self.is.as_str(), value.to_text()),
                "write it without a unit, such as `-18.5`",
            )),
            Value::Bool(_) => Ok(()),
            Value::String(text) if (1..=TEXT_LEN_MAX).contains(&text.len()) => Ok(()),
            _ => Err((
                format!("the value must be a number, true, false or a text of 1 to {TEXT_LEN_MAX} bytes"),
                "write what the device reports",
            )),
        }
    }
}

impl Operator {
    pub const ALL: [Self; 6] = [Self::Above, Self::AtLeast, Self::Below, Self::AtMost, Self::Equal, Self::NotEqual];

    pub fn as_str(self) -> &'static str {
        match self {
            Self::Above => "above",
            Self::AtLeast => "at-least",
            Self::Below => "below",
            Self::AtMost => "at-most",
            Self::Equal => "equal",
            Self::NotEqual => "not-equal",
        }
    }
}

/// `plant/cold-room-1/temperature`.
impl fmt::Display for Series {
    fn fmt(&self, formatter: &mut fmt::Formatter) -> fmt::Result {
        write!(formatter, "{}/{}", self.device, self.property)
    }
}

impl Declaration for Monitor {
    fn schema() -> String {
        include_str!("monitor.json").into()
    }

    fn resource_name(&self) -> Cow<'_, str> {
        Cow::Borrowed(&self.name)
    }

    fn check_rules(&self) -> Vec<Diagnostic> {
        let mut errors = self.check_durations();
        let mut refuse =
            |pointer: String, message: String, advice: &str| errors.push(Diagnostic::error("bad-value", pointer, message).suggest(advice));
        if !(1..=ROWS_MAX).contains(&self.when.len()) {
            refuse("/when".into(), format!("`when` needs 1 to {ROWS_MAX} comparisons"), "use several monitors for more");
        }
        if self.keep.as_ref().is_some_and(|keep| !(1..=KEPT_DAYS_MAX).contains(&keep.days) || keep.also.len() > ROWS_MAX) {
            let message = format!("`keep` needs 1 to {KEPT_DAYS_MAX} days, and takes at most {ROWS_MAX} further readings");
            refuse("/keep".into(), message, "use several monitors for more");
        }
        for (number, row) in self.when.iter().enumerate() {
            if let Err((message, advice)) = row.check_value() {
                refuse(format!("/when/{number}/value"), message, advice);
            }
        }
        if let Some(series) = self.all_series().find(|series| series.device.site() != self.site()) {
            let message = format!("`{}` is not in the building `{}`", series.device, self.site());
            refuse("/when".into(), message, "a monitor runs in one building; choose only devices of that one");
        }
        if errors.is_empty()
            && let Some(row) = self.find_contradiction()
        {
            let message = format!("no value of `{}` meets all of its comparisons, so the monitor would never raise anything", row.series());
            errors.push(Diagnostic::error("bad-value", "/when", message).suggest("for a lower and an upper limit, use two monitors"));
        }
        errors
    }

    fn edit_outside_texts(&mut self, edit: Edit) {
        self.title.edit_texts(edit);
    }
}

#[cfg(test)]
mod tests {
    use crate::resource::read;

    fn refusal(rows: &[&str], rest: &str) -> String {
        let rows: Vec<String> = rows.iter().map(|row| format!("{{ device: hq/cold, property: t, {row} }}")).collect();
        let text = format!("{{ kind: monitor, name: hq/cold, when: [ {} ], {rest} }}", rows.join(", "));
        read(&text).err().into_iter().flatten().map(|error| error.message.to_string()).collect()
    }

    #[test]
    fn a_monitor_that_could_never_work_is_refused() {
        for (rows, rest, expected) in [
            (&["is: above, value: 8", "is: below, value: 2"][..], "", "never raise"),
            (&["is: above, value: 8", "is: at-most, value: 8"], "", "never raise"),
            (&["is: equal, value: true", "is: equal, value: 1"], "", "never raise"),
            (&["is: above, value: 5 °C"], "", "needs a number"),
            (&["is: above, value: 5"], "for: 10 minutes", "must be a duration"),
            (&["is: above, value: 5"], "again_after: PT1S", "must be a duration"),
            (&["is: above, value: 5"; 9], "", "at most 8"),
            (&["is: above, value: 5"], "keep: { days: 3661 }", "at most 3660"),
            (&["is: above, value: 5"], "keep: { days: 1, also: [ { device: plant/door, property: open } ] }", "not in the building"),
        ] {
            assert!(refusal(rows, rest).contains(expected), "{rows:?} {rest}: {}", refusal(rows, rest));
        }
        for rows in
            [&["is: above, value: 2", "is: below, value: 2.5"][..], &["is: not-equal, value: locked"], &["is: not-equal, value: true"]]
        {
            assert_eq!(refusal(rows, "for: PT10M"), "", "{rows:?}");
        }
    }
}
