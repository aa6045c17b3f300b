//! The stub of a visit, and its bytes. With names of fields, or with ids as text, it would take twice the memory.
//!
//! A row is its length, then the fields in the order of [`Writer::stub`]. Numbers are LEB128, and 0 stands for a field that is absent.
//! Snapshots have these bytes, so any change needs a new semantics version.
//! The row of a visit with a declared kind begins with a 0, its kind and its values. No other row can, because every visitor has a name.

use crate::state::journey::{IdCheck, Journey, Signature, VisitKind, Visitor};
use crate::state::visit::{Visit, VisitState};
use spalla_shared::id::{Actor, InstanceId, SiteId};
use spalla_shared::names::{identity, name_key};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::borrow::Cow;
use std::sync::Arc;

const KINDS: [VisitKind; 3] = [VisitKind::Invited, VisitKind::WalkIn, VisitKind::Delivery];
const VISITOR_PREFIX: &str = "visitor-";
/// Which of the texts at the beginning of a row are searched: all but the address and the phone number.
const IS_SEARCHED: [bool; 8] = [true, true, true, false, false, true, true, true];

#[derive(Clone, Debug, PartialEq)]
pub struct Stub {
    pub id: InstanceId,
    /// Has the columns of the exported register, the ids by which records name the visit, and what recognises and erases its visitor. Lacks
    /// the steps, the doors of the pass, the note and the identity document.
    pub visit: Visit,
    /// What `recognition::is_replaceable` has found in the steps.
    pub is_replaceable: bool,
    pub batch: u64,
}

impl Stub {
    /// The ids of the visit, its visitor, host, instance and passes, its reference and code, the address in lower case, and the name as
    /// `identity` and as `name_key`.
    pub fn keys(&self) -> impl Iterator<Item = Cow<'_, str>> {
        let visit = &self.visit;
        let mut texts = vec![Some(self.id.as_str()), visit.host.as_deref()];
        let mut derived = vec![identity(&visit.visitor.name)];
        derived.extend(visit.visitor.email.as_deref().map(str::to_ascii_lowercase));
        match visit.journey.as_deref() {
            Some(journey) => {
                let instance = journey.instance.as_ref().map(InstanceId::as_str);
                texts.extend([Some(&*journey.visitor_id), Some(&*journey.name_key), instance]);
                texts.extend([journey.reference.as_deref(), journey.code.as_deref()]);
            }
            None => derived.extend([visit.visitor_id(&self.id).to_string(), name_key(&visit.visitor.name)]),
        }
        let borrowed = texts.into_iter().flatten().chain(visit.passes().map(|pass| &**pass));
        borrowed.map(Cow::Borrowed).chain(derived.into_iter().map(Cow::Owned))
    }
}

pub(super) fn encode(stubs: &[Stub]) -> Vec<u8> {
    let mut out = Writer::default();
    for stub in stubs {
        let mut row = Writer { bytes: Vec::new(), created_at: stub.visit.created_at };
        row.stub(stub);
        out.number(row.bytes.len() as u128);
        out.bytes.append(&mut row.bytes);
    }
    out.bytes
}

/// The stubs that `selects` accepts by their position and their row. `None` if the bytes were not made by [`encode`].
pub(super) fn decode(batch: u64, bytes: &[u8], selects: impl Fn(u32, &[u8]) -> bool) -> Option<Vec<Stub>> {
    let mut rows = Reader::new(bytes);
    let mut stubs = Vec::new();
    let mut position = 0;
    while !rows.rest.is_empty() {
        let len = rows.number()?;
        let row = rows.take(len)?;
        if selects(position, row) {
            stubs.push(Reader::new(row).stub(batch)?);
        }
        position += 1;
    }
    Some(stubs)
}

/// The name comes first.
pub(super) fn searched_texts(row: &[u8]) -> impl Iterator<Item = &str> {
    let mut reader = Reader::new(row);
    let values = reader.declared_kind().flatten().map(|(_, values)| values);
    let texts = IS_SEARCHED.into_iter().filter_map(move |is_searched| {
        let text = reader.borrowed_text().flatten();
        if is_searched { text } else { None }
    });
    texts.chain(values)
}

#[derive(Default)]
struct Writer {
    bytes: Vec<u8>,
    /// Other times are written as their distance from it.
    created_at: Timestamp,
}

impl Writer {
    fn stub(&mut self, Stub { id, visit, is_replaceable, .. }: &Stub) {
        let journey = visit.journey.as_deref();
        if let Some((kind, values)) = journey.and_then(|journey| Some((journey.visit_kind.as_deref()?, &journey.values))) {
            self.number(0);
            self.text(Some(kind));
            self.text(Some(&values.to_json()));
        }
        self.visitor(&visit.visitor);
        self.text(visit.host.as_deref());
        self.text(visit.room.as_deref());
        self.text(journey.and_then(|journey| journey.code.as_deref()));
        self.id(Some(id.as_str()));
        self.id(visit.credential.as_deref());
        self.number(u128::from(visit.created_at.millis().cast_unsigned()));
        for at in [visit.from, visit.until, visit.arrived_at, visit.left_at, Some(visit.changed_at)] {
            self.time(at);
        }
        self.text(Some(visit.state.as_str()));
        self.text(visit.site.as_ref().map(SiteId::as_str));
        self.text(visit.reason.as_deref());
        self.flag(*is_replaceable);
        self.list(journey.iter().copied(), |out, journey| out.journey(id, journey));
    }

    fn visitor(&mut self, Visitor { name, company, email, phone, plate }: &Visitor) {
        for text in [Some(name), company.as_ref(), plate.as_ref(), email.as_ref(), phone.as_ref()] {
            self.text(text.map(|text| &**text));
        }
    }

    fn journey(&mut self, id: &InstanceId, journey: &Journey) {
        self.text(Some(&*journey.flow));
        self.text(Some(journey.kind.as_str()));
        self.flag(journey.is_daily);
        self.flag(journey.is_admitted);
        self.text(journey.space.as_deref());
        self.list(journey.former.iter(), Self::visitor);
        self.list(journey.former_passes.iter(), |out, pass| out.id(Some(&**pass)));
        self.list(journey.cleared.iter(), |out, entry| out.id(Some(&**entry)));
        self.id(journey.series.as_ref().map(InstanceId::as_str));
        self.id(journey.reference.as_deref());
        // Most visitors are named after this visit or an earlier one.
        let first_visit = journey.visitor_id.strip_prefix(VISITOR_PREFIX);
        self.flag(first_visit.is_some());
        self.id(if first_visit == Some(id.as_str()) { None } else { first_visit.or(Some(&*journey.visitor_id)) });
        self.list(journey.id_check.iter(), |out, check| {
            out.flag(check.is_valid);
            out.text(Some(check.by.as_str()));
            out.time(Some(check.at));
        });
        self.list(journey.signature.iter(), |out, signature| {
            for text in [&signature.title, &signature.version, &signature.hash, &signature.name] {
                out.text(Some(&**text));
            }
            out.flag(signature.is_on_paper);
            out.time(Some(signature.at));
        });
        self.id(journey.instance.as_ref().map(InstanceId::as_str));
    }

    fn list<T>(&mut self, items: impl ExactSizeIterator<Item = T>, write: impl Fn(&mut Self, T)) {
        self.number(items.len() as u128);
        items.for_each(|item| write(self, item));
    }

    /// Two hex digits take one byte.
    fn id(&mut self, id: Option<&str>) {
        let Some(id) = id else { return self.number(0) };
        let binary = hex::decode(id).ok().filter(|bytes| hex::encode(bytes) == id);
        let bytes = binary.as_deref().unwrap_or(id.as_bytes());
        self.number(1 + 2 * bytes.len() as u128 + u128::from(binary.is_some()));
        self.bytes.extend_from_slice(bytes);
    }

    fn text(&mut self, text: Option<&str>) {
        self.number(text.map_or(0, |text| 1 + text.len() as u128));
        self.bytes.extend_from_slice(text.unwrap_or_default().as_bytes());
    }

    fn time(&mut self, at: Option<Timestamp>) {
        let distance = at.map(|at| i128::from(at.millis()) - i128::from(self.created_at.millis()));
        self.number(distance.map_or(0, |distance| 1 + 2 * distance.unsigned_abs() + u128::from(distance < 0)));
    }

    fn flag(&mut self, is_set: bool) {
        self.number(u128::from(is_set));
    }

    fn number(&mut self, mut number: u128) {
        while number >= 0x80 {
            self.bytes.push(number as u8 | 0x80);
            number >>= 7;
        }
        self.bytes.push(number as u8);
    }
}

/// Each function returns `None` for invalid bytes.
struct Reader<'a> {
    rest: &'a [u8],
    created_at: Timestamp,
}

impl<'a> Reader<'a> {
    fn new(bytes: &'a [u8]) -> Self {
        Self { rest: bytes, created_at: Timestamp::default() }
    }

    fn stub(&mut self, batch: u64) -> Option<Stub> {
        let declared_kind = self.declared_kind()?;
        let visitor = self.visitor()?;
        let host = self.text()?.map(Into::into);
        let room = self.text()?;
        let code = self.text()?;
        let id = InstanceId::new(self.id()??);
        let credential = self.id()?;
        self.created_at = Timestamp(u64::try_from(self.number()?).ok()?.cast_signed());
        // Fields are read in the order in which they are written here.
        let mut visit = Visit {
            from: self.time()?,
            until: self.time()?,
            arrived_at: self.time()?,
            left_at: self.time()?,
            changed_at: self.time()??,
            state: VisitState::parse(self.borrowed_text()??)?,
            site: self.borrowed_text()?.map(SiteId::new),
            reason: self.text()?,
            host,
            room,
            visitor,
            credential,
            ..Visit::new(self.created_at)
        };
        let is_replaceable = self.flag()?;
        if self.flag()? {
            let name_key = name_key(&visit.visitor.name).into();
            visit.journey = Some(Box::new(self.journey(&id, code, name_key)?));
        }
        if let Some((journey, (kind, values))) = visit.journey.as_deref_mut().zip(declared_kind) {
            (journey.visit_kind, journey.values) = (Some(kind.into()), Value::from_json(values).ok()?);
        }
        self.rest.is_empty().then_some(Stub { id, visit, is_replaceable, batch })
    }

    /// Its name, and the values as JSON.
    fn declared_kind(&mut self) -> Option<Option<(&'a str, &'a str)>> {
        let Some(rest) = self.rest.strip_prefix(&[0]) else { return Some(None) };
        self.rest = rest;
        Some(Some((self.borrowed_text()??, self.borrowed_text()??)))
    }

    fn visitor(&mut self) -> Option<Visitor> {
        Some(Visitor { name: self.text()??, company: self.text()?, plate: self.text()?, email: self.text()?, phone: self.text()? })
    }

    fn journey(&mut self, id: &InstanceId, code: Option<Arc<str>>, name_key: Arc<str>) -> Option<Journey> {
        Some(Journey {
            flow: self.text()??,
            kind: self.borrowed_text()?.and_then(|text| KINDS.into_iter().find(|kind| kind.as_str() == text))?,
            is_daily: self.flag()?,
            is_admitted: self.flag()?,
            space: self.text()?,
            former: self.list(Self::visitor)?,
            former_passes: self.list(|reader| reader.id()?)?,
            cleared: self.list(|reader| reader.id()?)?,
            series: self.id()?.map(InstanceId::new),
            reference: self.id()?,
            visitor_id: match (self.flag()?, self.id()?) {
                (true, first_visit) => format!("{VISITOR_PREFIX}{}", first_visit.as_deref().unwrap_or(id.as_str())).into(),
                (false, own) => own?.into(),
            },
            id_check: self.list(Self::id_check)?.pop(),
            signature: self.list(Self::signature)?.pop(),
            instance: self.id()?.map(InstanceId::new),
            code,
            name_key,
            ..Journey::default()
        })
    }

    fn id_check(&mut self) -> Option<IdCheck> {
        Some(IdCheck { is_valid: self.flag()?, by: Actor::new(self.borrowed_text()??), at: self.time()??, document: None })
    }

    fn signature(&mut self) -> Option<Signature> {
        Some(Signature {
            title: self.text()??,
            version: self.text()??,
            hash: self.text()??,
            name: self.text()??,
            is_on_paper: self.flag()?,
            at: self.time()??,
        })
    }

    fn list<T>(&mut self, read: impl Fn(&mut Self) -> Option<T>) -> Option<Vec<T>> {
        (0..self.number()?).map(|_| read(self)).collect()
    }

    fn id(&mut self) -> Option<Option<Arc<str>>> {
        let Some(number) = self.number()?.checked_sub(1) else { return Some(None) };
        let bytes = self.take(number / 2)?;
        Some(Some(if number % 2 == 1 { hex::encode(bytes).into() } else { str::from_utf8(bytes).ok()?.into() }))
    }

    fn text(&mut self) -> Option<Option<Arc<str>>> {
        Some(self.borrowed_text()?.map(Arc::from))
    }

    fn borrowed_text(&mut self) -> Option<Option<&'a str>> {
        let Some(len) = self.number()?.checked_sub(1) else { return Some(None) };
        str::from_utf8(self.take(len)?).ok().map(Some)
    }

    fn time(&mut self) -> Option<Option<Timestamp>> {
        let Some(number) = self.number()?.checked_sub(1) else { return Some(None) };
        let distance = i128::try_from(number / 2).ok()?;
        let at = i128::from(self.created_at.millis()) + if number % 2 == 1 { -distance } else { distance };
        i64::try_from(at).ok().map(|at| Some(Timestamp(at)))
    }

    fn flag(&mut self) -> Option<bool> {
        Some(self.number()? == 1)
    }

    fn number(&mut self) -> Option<u128> {
        let mut number = 0;
        for shift in (0..70).step_by(7) {
            let byte = self.take(1)?[0];
            number |= u128::from(byte & 0x7f) << shift;
            if byte < 0x80 {
                return Some(number);
            }
        }
        None
    }

    fn take(&mut self, len: u128) -> Option<&'a [u8]> {
        let (taken, rest) = self.rest.split_at_checked(usize::try_from(len).ok()?)?;
        self.rest = rest;
        Some(taken)
    }
}

#[cfg(test)]
mod tests;
