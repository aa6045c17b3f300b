//! Random trails and filters, from so few names that they meet often.

use crate::audit::trail::tests::append;
use crate::queries::rows::{AuditFilter, AuditRow, DecisionFilter};
use fastrand::Rng;
use serde_json::json;
use spalla_shared::id::GroupId;
use spalla_shared::time::Timestamp;
use spalla_shared::time::signed::MINUTE_MS;

/// At about this record, the time of day is set back.
pub const SET_BACK_SEQ: u64 = 300;
const RECORDS: usize = 400;
const PEOPLE: [&str; 6] = ["anna", "ben", "annabel", "Zoë \"Z\" Müller", "user:odd", "erased-1"];
const DOORS: [&str; 4] = ["hq/door", "hq/gate", "depot/door", "hq"];
const SITES: [&str; 3] = ["hq", "depot", "h"];
const CARDS: [&str; 4] = ["card-1", "card-2", "pass-1", "pass-2"];
const ACCESS: [&str; 4] = ["access.granted", "access.denied", "access.admitted", "access.refused"];

fn one<T: Copy, const N: usize>(random: &mut Rng, all: [T; N]) -> T {
    all[random.usize(..N)]
}

pub fn trail(random: &mut Rng) -> Vec<AuditRow> {
    let mut rows = Vec::new();
    let mut at = Timestamp(1_800_000_000_000);
    let mut is_set_back = false;
    let mut asked = 0;
    for index in 1.. {
        at.0 += random.i64(0..3 * MINUTE_MS);
        if !is_set_back && rows.len() as u64 >= SET_BACK_SEQ {
            at.0 -= 120 * MINUTE_MS;
            is_set_back = true;
        }
        let person = one(random, PEOPLE);
        let door = one(random, DOORS);
        let run = format!("run-{}", random.u8(..5));
        let user = format!("user:{person}");
        let mut add = |actor: &str, action: &str, subject: &str, data| append(&mut rows, (index, at), [actor, action, subject], &data);
        match random.u8(..12) {
            0..=4 => {
                let data = decision(random, at, [person, &user]);
                add(&format!("device:{door}"), one(random, ACCESS), door, data);
            }
            5 => {
                let kind = one(random, ["spalla.device.forced", "spalla.device.presented"]);
                add("system", "event.received", "/sites/depot/devices/door", json!({ "id": format!("event-{index}"), "type": kind }));
                add("event", "instance.started", "run-4", json!({ "flow": "acme/log:1.0.0" }));
                add(one(random, ["event", "user:anna"]), "instance.started", &run, json!({ "flow": "spalla/alarm:2.0.0" }));
            }
            6 => {
                asked += 1;
                let data = json!({ "instance": run, "text": format!("May {person} come in?") });
                add(&format!("flow:{run}"), "work-item.created", &format!("item-{asked}"), data);
            }
            7 => {
                let item = format!("item-{}", random.u32(..=asked));
                add(&user, one(random, ["work-item.voted", "work-item.completed"]), &item, json!({ "choice": "approve" }));
            }
            8 => {
                let text = one(random, ["opened by hand", "not opened"]);
                add(&format!("flow:{run}"), "note", door, json!({ "flow": "spalla/open-door:1.0.0", "text": text }));
            }
            9 => add(&user, "operator.retried", &format!("{run} /do/0"), json!(null)),
            10 => add(
                "group:mesh",
                "person.added",
                one(random, [person, user.as_str()]),
                json!({ "roles": { person: [door] }, "site": "hq" }),
            ),
            _ => add("node:1", "effect.done", door, json!({ "key": format!("mesh.{index}-1"), "instance": run })),
        }
        if rows.len() >= RECORDS {
            break;
        }
    }
    rows
}

fn decision(random: &mut Rng, at: Timestamp, holders: [&str; 2]) -> serde_json::Value {
    let mut data = json!({ "credentialId": one(random, CARDS), "reason": one(random, ["", "historical"]) });
    data[one(random, ["holder", "person"])] = one(random, holders).into();
    data[one(random, ["badge", "numberId"])] = one(random, CARDS).into();
    data[one(random, ["at", "presentedAt", "other"])] = Timestamp(at.millis() - random.i64(0..20 * MINUTE_MS)).to_rfc3339().into();
    data["decidedBy"] = one(random, [Some("site:hq"), Some("site:depot"), None]).into();
    data
}

pub fn filter(random: &mut Rng, rows: &[AuditRow]) -> AuditFilter {
    let mut filter = AuditFilter { after_seq: random.bool().then_some(0), ..AuditFilter::default() };
    for _ in 0..random.u8(1..=2) {
        let row = &rows[random.usize(..rows.len())];
        match random.u8(..20) {
            0 => filter.actor = Some(row.actor.to_string()),
            1 => filter.action = Some(one(random, [row.action.as_str(), "access", "acc", "work-item"]).into()),
            2 => {
                filter.action = Some("access".into());
                filter.action_aliases = vec![row.action.clone(), "instance".into()];
            }
            3 => filter.subject = Some(row.subject.clone()),
            4 | 5 => filter.person = Some(one(random, PEOPLE).into()),
            6 => filter.device = Some(one(random, DOORS).into()),
            7 => filter.site = Some(one(random, SITES).into()),
            8 => filter.search = Some(one(random, ["MULLER", "anna work-item", "forced"]).into()),
            9 => filter.terms = vec![vec!["may anna".into(), "zoe".into()], vec![one(random, ["approve", "run-1"]).into()]],
            10 => filter.from = Some(row.at),
            11 => filter.until = Some(row.at),
            12 => filter.is_brief = true,
            13 => filter.building = Some((one(random, SITES).into(), vec!["run-1".into()])),
            14 => filter.case = vec![format!("run-{}", random.u8(..5)), one(random, CARDS).into()],
            _ => {
                filter.decisions = Some(decisions(random, rows));
                filter.subject = (random.u8(..4) == 0).then(|| one(random, DOORS).into());
            }
        }
    }
    filter
}

fn decisions(random: &mut Rng, rows: &[AuditRow]) -> DecisionFilter {
    let mut filter = DecisionFilter::default();
    for _ in 0..random.u8(..=2) {
        let at = rows[random.usize(..rows.len())].at;
        match random.u8(..9) {
            0 => filter.is_granted = Some(random.bool()),
            1 => filter.sites = Some(vec![one(random, SITES).into(), one(random, SITES).into()]),
            2 => filter.holder = Some(one(random, PEOPLE).into()),
            3 => filter.badge = Some(one(random, CARDS).into()),
            4 => filter.number_ids = Some(vec![one(random, CARDS).into(), "card-1".into()]),
            5 => filter.from = Some(at),
            6 => filter.until = Some(at),
            _ => filter.without_copies = Some((GroupId::new("site:hq"), at)),
        }
    }
    filter
}
