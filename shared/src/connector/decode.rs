//! Responses that are not JSON, as values for expressions: XML, and calendars (iCalendar, also inside of XML as in CalDAV). Only the gateway that
//! receives a response decodes it, never `apply`.

mod icalendar;
pub(super) mod xml;

use super::{Answer, CompiledRequest, Decoding};
use crate::value::Value;
pub(super) use icalendar::View;
pub use icalendar::holidays::{CalendarHolidays, read_holidays};
use std::borrow::Cow;

impl CompiledRequest {
    pub(super) fn decode<'a>(&self, answer: &'a Answer) -> Result<Cow<'a, Answer>, String> {
        self.decode_in(answer, &View::default())
    }

    /// The response as the expressions of the connector read it. Errors stay as they are: often, they are a page of a proxy.
    pub(super) fn decode_in<'a>(&self, answer: &'a Answer, view: &View) -> Result<Cow<'a, Answer>, String> {
        if self.template.decode == Some(Decoding::Odata) && answer.body.as_object().is_some() {
            return Ok(Cow::Owned(Answer { body: super::odata::as_version_4(&answer.body), ..answer.clone() }));
        }
        let (Some(decoding), Some(text), true) = (self.template.decode, answer.body.as_str(), answer.is_success()) else {
            return Ok(Cow::Borrowed(answer));
        };
        Ok(Cow::Owned(Answer { body: decoding.read(text, view)?, ..answer.clone() }))
    }
}

impl Decoding {
    fn read(self, text: &str, view: &View) -> Result<Value, String> {
        match self {
            Self::Icalendar if icalendar::is_calendar(text) => icalendar::read_whole(text, view),
            Self::Icalendar => {
                xml::read(text, |text| if icalendar::is_calendar(text) { icalendar::read(text, view).map(Some) } else { Ok(None) })
            }
            Self::Odata => Err("the response is not JSON; ask for it with the header `accept`".into()),
            Self::Xml => xml::read(text, |_| Ok(None)),
        }
    }
}

/// An XML document as a value.
pub(crate) fn read_xml(text: &str) -> Result<Value, String> {
    xml::read(text, |_| Ok(None))
}

/// For fuzzing: reads the text as a response in each format, on 1 March 2027.
pub fn read_anything(text: &str) {
    let view = View::new(jiff::tz::TimeZone::UTC, crate::time::Timestamp(1_803_859_200_000));
    drop(Decoding::Icalendar.read(text, &view));
    drop(jiff::civil::date(2027, 3, 1).in_tz("UTC").map(|today| read_holidays(text, &today)));
    drop(Value::from_json(text).map(|body| super::odata::as_version_4(&body)));
}
