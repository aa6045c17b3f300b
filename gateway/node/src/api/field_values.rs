//! Parses what people and programs enter into fields. Beyond `spalla_shared::field`, it knows the building's time zone, the numbering
//! plans, people, devices and uploaded files.
//!
//! Callers must not hold the lock of a state.

use super::App;
use super::access::visits::input;
use crate::effects::channels;
use serde_json::json;
use spalla_api::{ApiError, phone};
use spalla_engine::State;
use spalla_engine::core::local_time;
use spalla_shared::field::{self, Attachment, Field, FieldError, FieldType, Locale, Reason};
use spalla_shared::id::{DeviceId, SiteId};
use spalla_shared::resource::FileId;
use spalla_shared::time_zone::TimeZoneRules;
use spalla_shared::value::Value;
use std::cell::LazyCell;
use std::collections::BTreeSet;
use std::sync::Arc;

/// The stored values for `typed`, as [`field::parse_all`] returns them. `site`: the building whose local time is meant; default: that of
/// this gateway. `language`: of whoever has typed them; without one, `1,234` is refused. Whether an entry exists, the caller checks.
///
/// # Errors
/// See [`refusal`].
pub fn parse(app: &App, site: Option<&SiteId>, fields: &[Field], typed: &Value, language: Option<&str>) -> Result<Value, ApiError> {
    let building = Building::new(app, site);
    let parsed = field::parse_all(fields, typed, &building.locale(language)).map_err(|errors| refusal(&errors))?;
    let mut errors = Vec::new();
    let resolved = building.resolve_all(fields, &parsed, "", &mut errors);
    if errors.is_empty() { Ok(resolved) } else { Err(refusal(&errors)) }
}

/// As [`parse`], for the fields of a JSON Schema. `apply` validates the result.
pub fn parse_by_schema(app: &App, site: Option<&SiteId>, schema: &Value, typed: &Value) -> Result<Value, ApiError> {
    // Most inputs have no field, and some are on the path of a door.
    let building = LazyCell::new(|| Building::new(app, site));
    let parse_one = |field: &Field, typed: &Value| {
        let parsed = field.parse(typed, &building.locale(None))?;
        building.resolve(field.kind, &parsed).map_err(|reason| field.error(reason))
    };
    field::parse_by_schema(schema, typed, &parse_one).map_err(|errors| refusal(&errors))
}

/// The error `invalid`. Its details are `{field, reason}` of the first mistake, and `fields` with the same for each one.
pub fn refusal(errors: &[FieldError]) -> ApiError {
    let describe = |error: &FieldError| json!({ "field": &*error.field, "reason": error.reason.code() });
    let mut details = errors.first().map_or_else(|| json!({}), describe);
    details["fields"] = errors.iter().map(describe).collect();
    ApiError::invalid(errors.iter().map(ToString::to_string).collect::<Vec<_>>().join(". ")).with_details(details)
}

struct Building<'a> {
    app: &'a App,
    site: SiteId,
    zone: Arc<TimeZoneRules>,
    country: Option<String>,
}

impl<'a> Building<'a> {
    fn new(app: &'a App, site: Option<&SiteId>) -> Self {
        let mesh = app.group.state().read();
        let site = site.unwrap_or(&app.config.site).clone();
        Self { app, zone: local_time::of_site(&mesh, &site).rules, country: only_country(&mesh), site }
    }

    fn locale<'b>(&'b self, language: Option<&'b str>) -> Locale<'b> {
        Locale { language, country: self.country.as_deref(), phone: Some(phone::to_e164), ..Locale::in_zone(&self.zone) }
    }

    /// `path`: what the names of `fields` begin with.
    fn resolve_all(&self, fields: &[Field], values: &Value, path: &str, errors: &mut Vec<FieldError>) -> Value {
        let mut resolved = Vec::new();
        for field in fields {
            let Some(value) = values.get(&field.name) else { continue };
            let name = format!("{path}{}", field.name);
            if let Some(rows) = value.as_array() {
                let row = |(index, row): (usize, &Value)| self.resolve_all(&field.columns, row, &format!("{name}/{index}/"), errors);
                resolved.push((&*field.name, Value::array(rows.iter().enumerate().map(row).collect())));
                continue;
            }
            match self.resolve(field.kind, value) {
                Ok(value) => resolved.push((&*field.name, value)),
                Err(reason) => errors.push(FieldError { field: name.into(), reason }),
            }
        }
        Value::object(resolved)
    }

    /// Replaces a name by its id, and refuses what does not exist.
    fn resolve(&self, kind: FieldType, value: &Value) -> Result<Value, Reason> {
        match (kind, value) {
            (FieldType::Person, Value::String(text)) => {
                let mesh = self.app.group.state().read();
                if mesh.has_person(text) {
                    return Ok(value.clone());
                }
                input::host(&mesh, text, |_| true).map(|id| Value::from(id.as_str())).map_err(|_| Reason::NotPerson)
            }
            (FieldType::Device, Value::String(text)) => self.device(text).map(|id| Value::from(id.as_str())).ok_or(Reason::NotDevice),
            _ if kind.is_attachment() && !value.is_null() && !self.is_stored(value) => Err(Reason::NotFile),
            _ => Ok(value.clone()),
        }
    }

    /// By its id, by `Title (id)` as the pages suggest it, or by its name in this building.
    fn device(&self, text: &str) -> Option<DeviceId> {
        let suggested = text.strip_suffix(')').and_then(|rest| rest.rsplit_once('(')).map_or(text, |(_, id)| id);
        let mesh = self.app.group.state().read();
        [DeviceId::new(text), DeviceId::new(suggested), DeviceId::of(&self.site, text)].into_iter().find(|id| mesh.has_device(id))
    }

    /// A file that is kept already may not have been copied to this gateway yet.
    fn is_stored(&self, value: &Value) -> bool {
        let Some(attachment) = Attachment::of(value) else { return false };
        let Some(id) = FileId::from_hex(&attachment.file) else { return false };
        match self.app.files.describe(&id) {
            Some((media_type, size)) => *attachment.media_type == *media_type && u64::from(attachment.size) == size,
            None => self.app.local_groups().iter().any(|group| !group.state().read().kept_attachments().sites_of(&id).is_empty()),
        }
    }
}

/// The country that the channels for text messages assume. Buildings in several time zones can be in several countries, where the same
/// digits are different numbers.
fn only_country(mesh: &State) -> Option<String> {
    let zones: BTreeSet<Arc<str>> = mesh.site_names().iter().map(|site| local_time::of_site(mesh, site).name).collect();
    let mut countries = channels::country_codes(mesh);
    if zones.len() == 1 && countries.len() == 1 { countries.pop_first() } else { None }
}
