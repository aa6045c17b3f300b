//! Completes `emergencies` in the answer of `/whoami` for the templates.

use serde_json::{Value, json};

/// Each row gets `modes`, what its doors have confirmed, and `sought`. What only the other lists report, such as the flow of a lockdown
/// that has given no order to the doors, gets a row too.
pub fn complete(me: &mut Value) {
    let mut rows = list(me, "emergencies").to_vec();
    for (site, kind, since) in in_other_lists(me) {
        if !site.is_string() || rows.iter().any(|row| row["site"] == *site) {
            continue;
        }
        let title = list(me, "sites").iter().find(|known| known["name"] == *site).map(|known| &known["title"]);
        let building = title.filter(|title| title.as_str().is_some_and(|title| !title.is_empty())).unwrap_or(site);
        let reader = if list(me, "permissions").contains(&json!("view")) { "responder" } else { "bystander" };
        // Every page shows a fire, but not each reader may see its building.
        if list(me, "sites").iter().any(|known| known["name"] == *site && known["is_off_limits"] == true) {
            continue;
        }
        rows.push(json!({
            "site": site, "building": building, "areas": [], "kind": kind, "title": null, "is_drill": false, "since": since,
            "instruction": null, "muster_point": null, "has_roll_call": kind == "fire", "reader": reader, "state": null, "token": null,
            "is_after_fire": false, "others": [],
        }));
    }
    for row in &mut rows {
        let modes = list(me, "door_modes").iter().find(|modes| modes["site"] == row["site"]);
        row["sought"] = json!(modes.and_then(|modes| modes["sought"].as_u64()).unwrap_or(0));
        row["modes"] = json!(modes);
    }
    me["shown_emergencies"] = json!(rows);
}

/// Site, kind and start, the fires first.
fn in_other_lists(me: &Value) -> Vec<(&Value, &'static str, &Value)> {
    let modes = |key: &'static str, kind: &'static str| {
        list(me, "door_modes").iter().filter_map(move |modes| Some((&modes["site"], kind, &list(modes, key).first()?["since"])))
    };
    let rows = |key: &'static str, kind: &'static str| list(me, key).iter().map(move |row| (&row["site"], kind, &row["since"]));
    let elsewhere = list(me, "lockdowns_elsewhere").iter().map(|site| (site, "lockdown", &Value::Null));
    let fires = modes("releases", "fire").chain(rows("evacuations", "fire"));
    fires.chain(modes("lockdowns", "lockdown")).chain(rows("lockdowns", "lockdown")).chain(elsewhere).collect()
}

pub fn list<'v>(value: &'v Value, key: &str) -> &'v [Value] {
    value[key].as_array().map_or(&[], Vec::as_slice)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn emergencies_that_only_other_lists_report_get_one_row_for_each_building() {
        let since = "2027-01-08T14:45:00Z";
        let mut me = json!({
            "permissions": ["view"], "sites": [{ "name": "hq", "title": "Head office" }],
            "door_modes": [{ "site": "hq", "releases": [{ "since": since }], "lockdowns": [{ "since": since }], "sought": 2 }],
            "evacuations": [{ "site": "hq", "since": since }], "lockdowns": [{ "site": null }], "lockdowns_elsewhere": ["plant"],
        });
        complete(&mut me);
        let shown: Vec<Value> =
            list(&me, "shown_emergencies").iter().map(|row| json!([row["building"], row["kind"], row["sought"]])).collect();
        assert_eq!(shown, [json!(["Head office", "fire", 2]), json!(["plant", "lockdown", 0])]);
    }
}
