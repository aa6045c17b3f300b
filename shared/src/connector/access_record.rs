//! What an access control system of another vendor stores about one holder, and how the expressions of a connector see it.

use crate::time::Timestamp;
use crate::value::Value;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::fmt;

#[derive(Clone, PartialEq, Eq)]
pub struct AccessRecord {
    /// Chosen by Spalla, never 0.
    pub id: u64,
    pub name: String,
    pub is_visitor: bool,
    /// Numbers of cards and of short QR codes.
    pub cards: BTreeSet<String>,
    /// Most systems never return it.
    pub pin: Option<String>,
    /// Doors or groups, by their ids in that system. A record that is disabled there has none.
    pub levels: BTreeSet<String>,
    pub from: Timestamp,
    /// Excluded. [`Timestamp::MAX`]: the system has no end for it.
    pub until: Timestamp,
}

/// What a system can store: `access.limits` of its connector.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct AccessCapabilities {
    /// Cards of one record.
    pub cards_max: usize,
    pub card_length_max: usize,
    pub pins: bool,
    pub name_bytes_max: usize,
    /// Of the validity: 1, 60, or 86,400 for local days.
    pub precision_seconds: u32,
    pub id_max: u64,
    /// It stores cards, and no people: each sequence is about one card, whose number is its `id`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub by_card: bool,
    /// A level is the id of one door, so a deploy can check it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub door_levels: bool,
    /// It takes only cards that are enrolled there, so no short code.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub enrolled_only: bool,
    /// Its connector has `access.qr_code`.
    #[serde(skip)]
    pub makes_codes: bool,
}

impl AccessCapabilities {
    /// Whether it can store a short code as a card. With `by_card`, the ledger would have the code, which must not enter the log.
    pub fn takes_codes(&self) -> bool {
        const CODE_LEN: usize = 10;
        !self.by_card && !self.enrolled_only && self.cards_max > 0 && self.card_length_max >= CODE_LEN
    }
}

impl AccessRecord {
    /// The input of `put`. Times are Unix seconds.
    pub fn to_value(&self) -> Value {
        let list = |texts: &BTreeSet<String>| Value::array(texts.iter().map(Value::string).collect());
        Value::object([
            ("id", Value::from(self.id.to_string())),
            ("name", Value::string(&self.name)),
            ("is_visitor", Value::Bool(self.is_visitor)),
            ("cards", list(&self.cards)),
            ("pin", self.pin.as_ref().map_or(Value::Null, Value::string)),
            ("levels", list(&self.levels)),
            ("from", Value::Int(self.from.millis() / 1_000)),
            ("until", Value::Int(self.until.millis() / 1_000)),
        ])
    }

    /// From the result of `read`. A validity without `from` or `until` is open at that end.
    pub fn from_value(id: u64, value: &Value) -> Result<Self, String> {
        let text = |key: &str| value.get(key).and_then(Value::as_str).filter(|text| !text.is_empty()).map(str::to_owned);
        let list = |key: &str| {
            let items = value.get(key).and_then(Value::as_array).ok_or_else(|| format!("the connector must return `{key}` as a list"))?;
            Ok::<_, String>(items.iter().map(|item| item.to_text().to_string()).collect())
        };
        let time = |key: &str, open: Timestamp| match value.get(key) {
            None | Some(Value::Null) => Ok(open),
            Some(Value::Int(seconds)) => Ok(Timestamp(seconds.saturating_mul(1_000))),
            Some(_) => Err(format!("the connector must return `{key}` in whole Unix seconds")),
        };
        Ok(Self {
            id,
            name: text("name").unwrap_or_default(),
            is_visitor: false,
            cards: list("cards")?,
            pin: text("pin"),
            levels: list("levels")?,
            from: time("from", Timestamp(0))?,
            until: time("until", Timestamp::MAX)?,
        })
    }
}

/// Without the name and the numbers.
impl fmt::Debug for AccessRecord {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "record {} with {} cards for {:?} from {} until {}", self.id, self.cards.len(), self.levels, self.from, self.until)
    }
}
