//! The data of audit records. A field without a value is left out. Reading never fails: a field that is missing, or has another type
//! than this build knows, has no value.

use crate::id::{AreaName, PersonId};
use crate::time::Timestamp;
use crate::value::Value;
use std::sync::Arc;

type Text = Option<Arc<str>>;

/// The person in a record about a door.
#[derive(Clone, Debug, Default, PartialEq)]
pub enum Who {
    /// Records of this action do not have the field.
    #[default]
    Unstated,
    /// Written as `null`.
    Unknown,
    Known(PersonId),
}

impl Who {
    pub fn of(id: Option<PersonId>) -> Self {
        id.map_or(Self::Unknown, Self::Known)
    }

    pub fn id(&self) -> Option<&str> {
        if let Self::Known(id) = self { Some(id) } else { None }
    }
}

macro_rules! record_data {
    ($($(#[$doc:meta])* $name:ident { $($(#[$field_doc:meta])* $field:ident $key:literal: $kind:ty,)* })*) => {$(
        $(#[$doc])*
        #[derive(Clone, Debug, Default, PartialEq)]
        pub struct $name {
            $($(#[$field_doc])* pub $field: $kind,)*
        }

        impl $name {
            pub fn read(data: &Value) -> Self {
                Self { $($field: data.get($key).map(Field::read).unwrap_or_default(),)* }
            }

            pub fn to_value(&self) -> Value {
                Value::object([$(($key, self.$field.write()),)*].into_iter().filter_map(|(key, value)| Some((key, value?))))
            }
        }
    )*};
}

record_data! {
    /// Of `access.granted` and `access.denied`, which Spalla has decided, and of `access.admitted` and `access.refused`, which a
    /// controller reports. `access.passed` follows a grant.
    AccessData {
        reader "reader": Text,
        door "door": Text,
        /// In a decision of Spalla.
        holder "holder": Who,
        presented_at "presentedAt": Option<Timestamp>,
        /// In a report of a controller.
        person "person": Who,
        at "at": Option<Timestamp>,
        method "method": Text,
        credential_id "credentialId": Text,
        badge "badge": Text,
        is_spare "spare": bool,
        number_id "numberId": Text,
        direction "direction": Text,
        grant_id "grantId": Text,
        rule "rule": Text,
        area "area": Option<AreaName>,
        /// Why the door stayed closed, or why it should have.
        reason "reason": Text,
        warning "warning": Text,
        is_holder_in_doubt "holderInDoubt": bool,
        /// `in-doubt` in a grant that is not yet a passage; see [`super::is_passage`].
        passage "passage": Text,
        /// The group whose record this one repeats.
        decided_by "decidedBy": Text,
    }

    /// Of `lockdown.*` and `release.*`.
    ModeData {
        area "area": Option<AreaName>,
        reason "reason": Text,
        until "until": Option<Timestamp>,
        instance "instance": Text,
    }

    /// Of `effect.*`, and of `device.tested`, which has the key of the test's effect.
    EffectData {
        key "key": Text,
        command "command": Text,
        /// With `confirmed`, from the result of a test command.
        status "status": Option<Value>,
        confirmed "confirmed": Option<Value>,
        instance "instance": Text,
        /// The title of the problem.
        problem "problem": Text,
        /// What a device has answered that refused the command.
        detail "detail": Text,
    }

    /// Of the steps of a visit.
    VisitStepData {
        site "site": Text,
        visitor "visitor": Text,
        holder "holder": Option<PersonId>,
        at "at": Option<Timestamp>,
        about "about": Text,
        text "text": Text,
        /// With `hash`, of the document that was signed.
        version "version": Text,
        hash "hash": Text,
        is_on_paper "paper": bool,
    }

    /// Of `work-item.*`. A vote is recorded as its flow receives it, which adds `by` and `at`.
    WorkItemData {
        /// `approval` or `task`.
        kind "kind": Text,
        to "to": Text,
        text "text": Text,
        instance "instance": Text,
        /// Who had the alarm before it was taken over.
        previous "previous": Text,
        /// Who receives the alarm or the link.
        person "person": Option<PersonId>,
        is_handed "handed": Option<bool>,
        /// The end of a snooze.
        until "until": Option<Timestamp>,
        choice "choice": Text,
        answers "answers": Option<Value>,
        /// What the form has called each of the `answers`, by name.
        labels "labels": Option<Value>,
        /// Each line of the checklist: its `text`, its `answer` and its `photo`.
        checks "checks": Option<Value>,
        due "due": Option<Timestamp>,
        comment "comment": Option<Value>,
        /// `link` or `handed-link`, unless the person was logged in.
        via "via": Option<Value>,
    }
}

impl AccessData {
    /// When it happened, if that differs from the time of the record: a report or a repetition can arrive days later.
    pub fn happened_at(&self) -> Option<Timestamp> {
        self.at.or(self.decided_by.as_ref().and(self.presented_at))
    }
}

trait Field: Default {
    /// `None` leaves the field out.
    fn write(&self) -> Option<Value>;
    fn read(value: &Value) -> Self;
}

macro_rules! text_fields {
    ($($kind:ty),*) => {$(
        impl Field for Option<$kind> {
            fn write(&self) -> Option<Value> {
                self.clone().map(|text| Value::String(text.into()))
            }
            fn read(value: &Value) -> Self {
                if let Value::String(text) = value { Some(text.clone().into()) } else { None }
            }
        }
    )*};
}

text_fields!(Arc<str>, PersonId, AreaName);

impl Field for Who {
    fn write(&self) -> Option<Value> {
        match self {
            Self::Unstated => None,
            Self::Unknown => Some(Value::Null),
            Self::Known(id) => Some(Value::from(id.clone())),
        }
    }
    fn read(value: &Value) -> Self {
        Self::of(Field::read(value))
    }
}

impl Field for Option<Timestamp> {
    fn write(&self) -> Option<Value> {
        self.map(|time| Value::from(time.to_rfc3339()))
    }
    fn read(value: &Value) -> Self {
        value.as_str().and_then(Timestamp::parse_rfc3339)
    }
}

/// Written only if it is true.
impl Field for bool {
    fn write(&self) -> Option<Value> {
        self.then_some(Value::Bool(true))
    }
    fn read(value: &Value) -> Self {
        *value == Value::Bool(true)
    }
}

impl Field for Option<bool> {
    fn write(&self) -> Option<Value> {
        self.map(Value::Bool)
    }
    fn read(value: &Value) -> Self {
        value.as_bool()
    }
}

impl Field for Option<Value> {
    fn write(&self) -> Option<Value> {
        self.clone()
    }
    fn read(value: &Value) -> Self {
        Some(value.clone())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_unknown_holder_is_null_and_other_empty_fields_are_left_out() {
        let data = AccessData { holder: Who::Unknown, reason: Some("expired".into()), ..AccessData::default() };
        assert_eq!(data.to_value().to_string(), r#"{"holder":null,"reason":"expired"}"#);
        assert_eq!(AccessData::read(&data.to_value()), data);
    }

    #[test]
    fn data_of_another_release_is_read_as_far_as_it_is_known() {
        let data = Value::object([("area", Value::Int(7)), ("reason", Value::from("drill")), ("level", Value::Int(2))]);
        assert_eq!(ModeData::read(&data), ModeData { reason: Some("drill".into()), ..ModeData::default() });
        assert_eq!(ModeData::read(&Value::Null), ModeData::default());
    }
}
