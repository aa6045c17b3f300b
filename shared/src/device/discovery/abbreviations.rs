//! Expands the abbreviated keys of announcements and replaces the base topic `~`.

use crate::value::{Key, Object, Value};
use std::sync::Arc;

/// Abbreviation -> full key, sorted by abbreviation.
const ABBREVIATIONS: [(&str, &str); 57] = [
    ("atype", "automation_type"),
    ("avty", "availability"),
    ("avty_mode", "availability_mode"),
    ("avty_t", "availability_topic"),
    ("avty_tpl", "availability_template"),
    ("cmd_t", "command_topic"),
    ("cmd_tpl", "command_template"),
    ("cmps", "components"),
    ("dev", "device"),
    ("dev_cla", "device_class"),
    ("ent_cat", "entity_category"),
    ("evt_typ", "event_types"),
    ("exp_aft", "expire_after"),
    ("o", "origin"),
    ("off_dly", "off_delay"),
    ("p", "platform"),
    ("pl", "payload"),
    ("pl_arm_away", "payload_arm_away"),
    ("pl_arm_home", "payload_arm_home"),
    ("pl_arm_nite", "payload_arm_night"),
    ("pl_avail", "payload_available"),
    ("pl_cls", "payload_close"),
    ("pl_disarm", "payload_disarm"),
    ("pl_lock", "payload_lock"),
    ("pl_not_avail", "payload_not_available"),
    ("pl_off", "payload_off"),
    ("pl_on", "payload_on"),
    ("pl_open", "payload_open"),
    ("pl_prs", "payload_press"),
    ("pl_stop", "payload_stop"),
    ("pl_unlk", "payload_unlock"),
    ("pos_clsd", "position_closed"),
    ("pos_open", "position_open"),
    ("pos_t", "position_topic"),
    ("pos_tpl", "position_template"),
    ("ret", "retain"),
    ("stat_cla", "state_class"),
    ("stat_closing", "state_closing"),
    ("stat_clsd", "state_closed"),
    ("stat_jam", "state_jammed"),
    ("stat_locked", "state_locked"),
    ("stat_locking", "state_locking"),
    ("stat_off", "state_off"),
    ("stat_on", "state_on"),
    ("stat_open", "state_open"),
    ("stat_opening", "state_opening"),
    ("stat_stopped", "state_stopped"),
    ("stat_t", "state_topic"),
    ("stat_unlocked", "state_unlocked"),
    ("stat_unlocking", "state_unlocking"),
    ("stat_val_tpl", "state_value_template"),
    ("stype", "subtype"),
    ("sug_dsp_prc", "suggested_display_precision"),
    ("t", "topic"),
    ("uniq_id", "unique_id"),
    ("unit_of_meas", "unit_of_measurement"),
    ("val_tpl", "value_template"),
];

pub(super) fn expand(config: &Object) -> Object {
    let base = config.get("~").and_then(Value::as_str).unwrap_or_default();
    config.iter().filter(|(key, _)| &***key != "~").map(|(key, value)| (full_key(key), with_base(&full_key(key), value, base))).collect()
}

fn full_key(key: &Key) -> Key {
    match ABBREVIATIONS.binary_search_by(|(short, _)| (*short).cmp(key)) {
        Ok(index) => ABBREVIATIONS[index].1.into(),
        Err(_) => key.clone(),
    }
}

/// Replaces `~` at the start or end of a topic with the base topic.
fn with_base(key: &str, value: &Value, base: &str) -> Value {
    match value {
        Value::String(text) if key == "topic" || key.ends_with("_topic") => {
            let text = match text.strip_prefix('~') {
                Some(rest) => format!("{base}{rest}"),
                None => text.to_string(),
            };
            match text.strip_suffix('~') {
                Some(rest) => Value::from(format!("{rest}{base}")),
                None => Value::from(text),
            }
        }
        Value::Array(items) if key == "availability" => Value::array(
            items.iter().map(|item| item.as_object().map_or_else(|| item.clone(), |item| availability_with_base(item, base))).collect(),
        ),
        Value::Object(item) if key == "availability" => availability_with_base(item, base),
        other => other.clone(),
    }
}

fn availability_with_base(item: &Object, base: &str) -> Value {
    Value::Object(Arc::new(item.iter().map(|(key, value)| (full_key(key), with_base(&full_key(key), value, base))).collect()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn abbreviations_are_sorted_for_binary_search() {
        assert!(ABBREVIATIONS.is_sorted_by(|left, right| left.0 < right.0));
    }
}
