//! The numbers in a presentation: replaces PINs and short codes by their hashes, so that they enter no log, and names the credential that a
//! number stands for, which the group that decides may not have.

use crate::ingress::Ingress;
use crate::mesh::secrets::OpenError;
use crate::mesh::secrets::badge_key::{Hasher, Secret, is_short_code};
use spalla_engine::doors::identification::{self, BY_NUMBER, CODE_HASH, PIN_HASH};
use spalla_engine::people::badges::lookup;
use spalla_engine::state::ledger::Holder;
use spalla_shared::card_format::{CardFormat, Encoding, NUMBER_LEN_MAX, Notation};
use spalla_shared::id::{CredentialId, DeviceId};
use spalla_shared::resource::BadgeKind;
use spalla_shared::time::Timestamp;
use spalla_shared::value::{Object, Value};
use std::sync::Arc;

/// Removes what a controller reports about the PIN that somebody has typed.
pub(super) fn remove_pin(data: &mut Value) {
    if let Value::Object(fields) = data
        && fields.get("pin").is_some()
    {
        Arc::make_mut(fields).remove("pin");
    }
}

/// For an event of another access control system: names whom Spalla has written under its `record`. Such a system reports a short code as a
/// card, also after the record is gone.
pub(super) fn name_record(ingress: &Ingress, device: &DeviceId, data: &mut Value, now: Timestamp) {
    let Some(connection) = ingress.mesh.state().read().device(device).and_then(|declared| declared.connection.clone()) else {
        return;
    };
    let id = lookup::text(data, "record").and_then(|text| text.parse().ok().filter(|id: &u64| id.to_string() == *text));
    let own = ingress.groups().find_map(|group| Some(group.state().read().ledger_of(&connection)?.records.get(&id?)?.holder.clone()));
    let by_code = || Some(Holder::Pass(find_credential(ingress, &code_in_card(ingress, data, now)?, now)?.0));
    let (Some(holder), Value::Object(fields)) = (own.or_else(by_code), data) else { return };
    let fields = Arc::make_mut(fields);
    match holder {
        Holder::Person(person) => _ = fields.insert("holder".into(), Value::String(person.to_text())),
        Holder::Pass(credential) => {
            fields.remove("card");
            fields.insert("credentialId".into(), Value::from(credential.as_str()));
        }
        Holder::Erased(_) => ["card", "name"].into_iter().for_each(|key| _ = fields.remove(key)),
    }
}

/// The first step, before the token is verified. Values that the device itself sent under the names of the hashes are removed.
pub(super) fn hash_secrets(ingress: &Ingress, reader: &DeviceId, data: &mut Value) {
    let [pin, token, code, card] = ["pin", "token", "code", "card"].map(|key| lookup::text(data, key));
    let has_other = ["pin", "code", "card", "bits", "plate"].into_iter().any(|key| lookup::text(data, key).is_some());
    let Value::Object(fields) = data else { return };
    let fields = Arc::make_mut(fields);
    for claimed in ["pin", PIN_HASH, CODE_HASH, BY_NUMBER] {
        fields.remove(claimed);
    }
    if let Some(pin) = pin {
        fields.insert(PIN_HASH.into(), hash(ingress, reader, Secret::Pin, &pin));
    }
    if token.is_none() && has_other {
        fields.remove("token");
    }
    for (key, text) in [("token", token), ("code", code), ("card", card)] {
        match text {
            Some(text) if key != "card" && is_short_code(&text) => {
                fields.remove(key);
                fields.insert(CODE_HASH.into(), hash(ingress, reader, Secret::Code, &text));
            }
            // A reader that has one field for all that it scans.
            Some(text) if key != "token" && text.len() > NUMBER_LEN_MAX && is_base45(&text) => {
                fields.remove(key);
                fields.insert("token".into(), Value::String(text));
            }
            _ => {}
        }
    }
}

/// The second step, for a presentation without a token. Also remembers the card for an enrolment.
pub(super) fn name_credential(ingress: &Ingress, reader: &DeviceId, data: &mut Value, now: Timestamp, is_current: bool) {
    let card = lookup::read_card(&ingress.mesh.state().read(), reader, data);
    let id = card.as_ref().and_then(|number| number.as_ref().ok()).map(|number| BadgeKind::Card.id(number));
    let claim = id.as_ref().and_then(|id| lookup::find(&ingress.mesh.state().read(), id, now));
    let is_badge = claim.is_some_and(|claim| !claim.standing.is_free());
    let code = if card.is_some() && !is_badge { code_in_card(ingress, data, now) } else { None };
    if let Some(card) = card.clone().filter(|_| code.is_none() && is_current) {
        if let Some(number) = card.as_ref().ok().filter(|_| !is_badge) {
            ingress.recent_cards.record_unknown(number);
        }
        let bits = lookup::text(data, "bits").filter(|bits| bits.len() <= NUMBER_LEN_MAX).map(|bits| bits.to_string());
        ingress.recent_cards.record(reader, card, bits.zip(lookup::frame_length(data)));
    }
    let awaited = || ingress.groups().find_map(|group| identification::awaited_credential(&group.state().read(), reader).cloned());
    let (mut awaited_credential, has_plate) = (None, lookup::text(data, "plate").is_some());
    let key = match (&code, &card) {
        (Some(hash), _) => Some(hash.clone()),
        (None, Some(_)) => id.filter(|_| !is_badge),
        (None, None) if has_plate => None,
        (None, None) if data.get(CODE_HASH).is_some() || lookup::text(data, "code").is_some() => lookup::text(data, CODE_HASH),
        (None, None) => {
            awaited_credential = data.get(PIN_HASH).and_then(|_| awaited());
            lookup::text(data, PIN_HASH)
        }
    };
    let Value::Object(fields) = data else { return };
    let fields: &mut Object = Arc::make_mut(fields);
    if let Some(hash) = code {
        for key in ["card", "bits", "length"] {
            fields.remove(key);
        }
        fields.insert(CODE_HASH.into(), Value::String(hash));
    }
    if let Some(credential) = awaited_credential {
        // Not verified: it only brings the credential to the group that checks the PIN.
        fields.insert("credentialId".into(), Value::from(credential.as_str()));
    } else if let Some((credential, holder)) = key.and_then(|key| find_credential(ingress, &key, now)) {
        fields.insert("credentialId".into(), Value::from(credential.as_str()));
        fields.insert("holder".into(), Value::String(holder));
        fields.insert("verified".into(), Value::Bool(true));
        fields.insert(BY_NUMBER.into(), Value::Bool(true));
    }
}

/// The hash of the short code that a reader reports as a card, if a credential has it.
fn code_in_card(ingress: &Ingress, data: &Value, now: Timestamp) -> Option<Arc<str>> {
    let in_bits = || {
        let format = CardFormat { listed: Some(Notation::Decimal), ..CardFormat::new(Encoding::Wiegand34) };
        format.read_bits(&lookup::text(data, "bits")?, data.get("length")?.as_i64()?.try_into().ok()?).ok().map(Arc::from)
    };
    let code = lookup::text(data, "card").filter(|text| is_short_code(text)).or_else(in_bits)?;
    let hash = hasher(ingress).ok()?.hash(Secret::Code, &code);
    find_credential(ingress, &hash, now).map(|_| hash)
}

/// The credential and its holder: a current one of either group before an ended one.
fn find_credential(ingress: &Ingress, key: &str, now: Timestamp) -> Option<(CredentialId, Arc<str>)> {
    let found = ingress.groups().filter_map(|group| {
        let state = group.state().read();
        let credential = lookup::credential(&state, key, now)?;
        Some((lookup::is_current(credential, now), credential.id.clone(), Arc::from(lookup::person_of(credential))))
    });
    found.max_by_key(|(is_current, ..)| *is_current).map(|(_, id, holder)| (id, holder))
}

fn hash(ingress: &Ingress, reader: &DeviceId, kind: Secret, digits: &str) -> Value {
    match hasher(ingress) {
        Ok(hasher) => Value::String(hasher.hash(kind, digits)),
        // No PIN and no code exists yet, and no hash is empty.
        Err(OpenError::Missing) if !is_behind_site(ingress) => Value::from(""),
        Err(_) => {
            tracing::warn!(%reader, "cannot check a PIN or a short code: this gateway cannot read their key; start a gateway that has it");
            Value::Null
        }
    }
}

/// Whether the site group has declarations, such as the first PIN, that this gateway's replica of the mesh group has not received.
fn is_behind_site(ingress: &Ingress) -> bool {
    let mirrored = ingress.site.as_ref().and_then(|site| site.state().read().mirrored_index());
    mirrored.is_some_and(|mirrored| ingress.mesh.state().read().applied_index() < mirrored)
}

fn hasher(ingress: &Ingress) -> Result<Hasher, OpenError> {
    ingress.badge_key.as_ref().ok_or(OpenError::Missing)?.get()
}

/// Whether the text has only the characters of a signed token.
fn is_base45(text: &str) -> bool {
    text.bytes().all(|letter| letter.is_ascii_digit() || letter.is_ascii_uppercase() || b" $%*+-./:".contains(&letter))
}
