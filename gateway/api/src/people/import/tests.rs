use super::*;
use crate::lists::{SheetColumn, SheetRow};

/// `lines`: the fields, then the rows, with `|` between cells.
fn plan(lines: &[&str], prunes: bool) -> Plan {
    plan_at(lines, prunes, None, "2027-01-15T12:00:00Z")
}

/// A row that ends with `|~` is struck through; one with `|?` may be.
fn plan_at(lines: &[&str], prunes: bool, marked_rows: Option<MarkedRows>, now: &str) -> Plan {
    let person = |id: &str, role: &str| json!({ "id": id, "name": id, "roles": [role] });
    let people = json!([
        { "id": "Anna", "name": "Anna", "roles": ["guard"], "cards": ["7"], "contact": { "email": "anna@example.com" } },
        { "id": "u7", "name": "Ben", "roles": [], "contact": { "email": "ben" } },
        { "id": "tom", "name": "Tom", "roles": [], "active": false },
        { "id": "gone", "name": "Gone", "roles": [], "active": false },
        { "id": "000101", "name": "Nina Reyes", "roles": [], "contact": { "email": "nina@example.com" }, "attributes": { "shift": "Night" } },
        { "id": "kim@example.com", "name": "Kim Lee", "roles": [], "contact": { "employee-number": "E-9" } },
        { "id": "dan", "name": "Dan", "roles": ["kiosk"], "valid_until": "2027-01-31" },
        person("ben", "host"), person("me", "hr"), person("olga", "operator"), person("tablet", "kiosk@hq"), person("fed", "host"),
    ]);
    let declared = json!({ "profiles": [], "pools": [], "areas": [], "sites": [], "people": people, "deactivated_elsewhere": ["gone"],
        "people_of_systems": ["fed", "u7", "000101", "kim@example.com"] });
    let column = |name: &str| {
        let (heading, field) = name.split_once('=').unwrap_or((name, name));
        SheetColumn { heading: heading.into(), field: (name != "Remark").then(|| field.into()) }
    };
    let row = |(number, line): (usize, &&str)| SheetRow {
        number,
        cells: line.split('|').map(Into::into).collect(),
        numeric: Vec::new(),
        is_marked: line.ends_with("|~"),
        is_unclear: line.ends_with("|?"),
    };
    let sheet =
        Sheet { columns: lines[0].split('|').map(column).collect(), rows: (2..).zip(&lines[1..]).map(row).collect(), ..Sheet::default() };
    let import = Import {
        declared: &serde_json::from_value(declared).unwrap(),
        roles: Names::new([("engineer".into(), "Site engineer".into()), ("guard".into(), "Guard".into())]),
        groups: Names::new([("night".into(), "Night shift".into())]),
        caller: Some("me"),
        usual_role: None,
        accepts_unknown_roles: false,
        removes_last_days: marked_rows.is_none(),
        prunes,
        marked_rows,
        statuses: &BTreeMap::from([("leave of absence".into(), false), ("retired".into(), true)]),
        now: Timestamp::parse_rfc3339(now).unwrap(),
    };
    import.plan(&sheet)
}

#[test]
fn a_row_is_read_as_it_is_meant_and_changes_only_what_it_states() {
    for (fields, row, key, expected) in [
        ("id|name|first_name", "v|Vogel|Vera", "name", json!("Vera Vogel")),
        ("id|name|first_name", "v|Vera Vogel|Vera", "name", json!("Vera Vogel")),
        ("id|name|first_name", "v|Garcia, Maria|María", "name", json!("Maria Garcia")),
        ("id|name|first_name", "v|Martin-Lopez|Martin", "name", json!("Martin Martin-Lopez")),
        ("id|name|active", "tom|Tóm|yes", "active", json!(true)),
        ("id|name|first_name", "v|Jansen|Jan", "name", json!("Jan Jansen")),
        ("id|name|last_name", "v|Vera|Vogel", "name", json!("Vera Vogel")),
        ("id|first_name|last_name", "v|Na|Null", "name", json!("Na Null")),
        ("id", "\"Vogel, Vera\" <Vera@example.com>;", "id", json!("vera@example.com")),
        ("id", "mailto:ANNA@example.com", "id", json!("Anna")),
        ("id|cards", "anna|007", "cards", json!(["7"])),
        ("id|cards", "anna|n/a", "cards", json!(["7"])),
        ("id|cards", "anna|0042; 04 A1 B2; A-1", "cards", json!(["0042", "04 A1 B2", "A-1"])),
        ("id|phone|plate", "anna|+49 1|-", "contact", json!({ "email": "anna@example.com", "phone": "+49 1" })),
        ("id|name", "anna|Anna A.", "roles", json!(["guard"])),
        ("id|roles", "v|Site Engineer, GUARD@hq", "roles", json!(["engineer", "guard@hq"])),
        ("id|access_groups", "v|night shift.", "access_groups", json!(["night"])),
        ("id|active", "v|Suspended", "active", json!(false)),
        ("id|valid_until", "v|31.03.27", "valid_until", json!("2027-03-31")),
        ("id|valid_until", "v|2027-03-31T00:00:00+02:00", "valid_until", json!("2027-03-31")),
        ("id|valid_until", "v|31.12.9999", "valid_until", Value::Null),
        ("id|valid_until", "v|Unbefristet", "valid_until", Value::Null),
        ("id|valid_until", "me|2020-01-01", "valid_until", Value::Null),
        ("id|blocked", "v|Ja", "active", json!(false)),
        ("id|blocked", "v|nein", "active", json!(true)),
        ("id|active|blocked", "v|ausgetreten|nein", "active", json!(false)),
        ("id|active", "me|no", "active", Value::Null),
        ("id|active", "v|Leave of Absence", "active", json!(false)),
        ("id|active", "v|Retired", "active", json!(true)),
        ("id|name", "7|Sotelo, Abel J.", "name", json!("Abel J. Sotelo")),
        ("id|name", "7|King, Jr., Sam", "name", json!("Sam King, Jr.")),
        ("id|name", "7|王, 伟", "name", json!("王 伟")),
        ("id|name", "7|김, 민수", "name", json!("김 민수")),
        ("id|first_name|last_name", "7|たろう|やまだ", "name", json!("やまだ たろう")),
        ("id|name", "7|Иванов, Пётр", "name", json!("Пётр Иванов")),
        ("id|name", "7|Maria Garcia, RN", "name", json!("Maria Garcia, RN")),
        ("id|name|email", "7|Abel|Abel@example.com", "contact", json!({ "email": "Abel@example.com" })),
        ("id|name|email", "0007|Abel|n/a", "id", json!("0007")),
        ("id|name|email", "|Abel|abel@example.com", "id", json!("abel@example.com")),
        ("id|name", "101|Nina Diaz", "id", json!("000101")),
        ("id|name", "101.0|Nina Diaz", "id", json!("000101")),
        ("id|name", "E-9|Kim Park", "id", json!("kim@example.com")),
        ("id|name|email", "8|Anna|anna@example.com", "contact", json!({ "email": "anna@example.com", "employee-number": "8" })),
        ("id|name|email", "102|Reyes, Nina|nina@example.com", "id", json!("102")),
        ("id|first_name|first_name|last_name", "v|Vera|Maria|Vogel", "name", json!("Vera Maria Vogel")),
        ("id|department|department", "v|East|ICU", "department", json!("East ICU")),
        ("id|facility_code|cards", "v|123|4567; 8", "cards", json!(["123-4567", "123-8"])),
        ("id|cards|cards|cards", "v|n/a|11|12", "cards", json!(["11", "12"])),
        ("id|valid_until|valid_until|valid_until", "v|6/30/2027|3/4/2027|open", "valid_until", json!("2027-03-04")),
        ("id|valid_until|Remark", "v|3/4/2027|12/24/2020", "valid_until", json!("2027-03-04")),
        ("id|Job=attribute|Shift=attribute", "101|Nurse|Day", "attributes", json!({ "Job": "Nurse", "shift": "Day" })),
        ("id|Shift=attribute", "101|", "attributes", json!({})),
        ("id|name", "101|Nina", "attributes", Value::Null),
        ("id|RN License=certificate", "v|3/31/2028", "certificates", json!({ "rn-license": "2028-03-31" })),
    ] {
        assert_eq!(json!(plan(&[fields, row], false).people[0].person)[key], expected, "{row}");
    }
}

#[test]
fn a_row_that_could_be_misread_is_refused_and_no_one_is_pruned() {
    for (field, row, cause) in [
        ("name", "|Tom", "missing"),
        ("name", "a@example.com;b@example.com|Both", "not an e-mail address"),
        ("name", "anna@example.com|Her Manager", "somebody else"),
        ("name", "anna|Again", "also in row 2"),
        ("cards", "Grand total|10003", "total"),
        ("cards", "end|", "total"),
        ("cards", "ben|lost", "not a card"),
        ("cards", "ben|4711 (old)", "not a card"),
        ("cards", "ben|0", "not a card"),
        ("cards", "ben|1234567890123450", "15 digits"),
        ("phone", "ben|4,91701E+12", "spreadsheet"),
        ("department", "ben|#N/A", "spreadsheet"),
        ("active", "ben|-", "neither yes nor no"),
        ("valid_until", "ben|3/4/2027", "last day"),
        ("valid_until", "ben|31.3.", "last day"),
        ("valid_until", "ben|1900-01-01", "last day"),
        ("name|active", "tom|Tina Neu|yes", "has left"),
        ("roles", "ben|Designer", "no role"),
        ("name", "101|Omar Haddad", "another name"),
        ("pin", "ben|42", "4 to 12 digits"),
        ("email", "ben|ask his manager", "not an e-mail address"),
        ("name", "1,01E+05|Nina", "spreadsheet"),
        ("name", "40000|Grand Total", "total"),
        ("Shift=attribute|Job=attribute", "ben|#N/A|Nurse", "spreadsheet"),
        ("Licence=certificate", "ben|pending", "last day"),
    ] {
        let plan = plan(&[&format!("id|{field}"), "anna@example.com|", row], true);
        assert!(
            matches!(&plan.problems[..], [one] if one.problem.to_string().contains(cause)) && plan.people.len() == 1,
            "{row}: {plan:?}"
        );
    }
}

#[test]
fn a_plan_names_who_comes_changes_and_goes_and_what_has_no_effect() {
    let lines = ["id|cards|Remark", "anna|8|x", "nina|9|", "tom||"];
    let effects =
        |plan: &Plan| plan.people.iter().map(|one| format!("{} {:?} {:?}", one.person.id, one.effect, one.changes)).collect::<Vec<_>>();
    let (kept, pruned) = (plan(&lines, false), plan(&lines, true));
    assert_eq!(effects(&pruned), ["Anna Changes [\"cards\"]", "nina Comes []", "tom Stays []", "ben Goes [\"active\"]"]);
    assert_eq!((&effects(&kept)[..], &*kept.missing.concat()), (&effects(&pruned)[..3], "ben"));
    assert_eq!(pruned.remarks.iter().map(|remark| &*remark.about).collect::<Vec<_>>(), ["Remark", "tom", "olga"]);
}

#[test]
fn a_leaver_also_loses_a_second_id_unless_the_list_has_it() {
    let going = |lines: &[&str]| plan(lines, false).people.iter().filter(|one| one.effect == Effect::Goes).count();
    assert_eq!((going(&["id|active", "ben|no"]), going(&["id|active", "ben|no", "u7|yes"])), (2, 1));
}

#[test]
fn the_row_of_a_leaver_ends_the_access_of_an_entry_with_their_name_and_card() {
    for (rows, expected) in [
        (&["tom|Anna|007|no"][..], &["Anna"][..]),
        (&["new|Anna|7|no"], &["Anna"]),
        (&["tom|Tom|7|no"], &[]),
        (&["tom|Anna|8|no"], &[]),
        (&["tom|Anna|7|"], &[]),
        (&["tom|Anna|7|no", "anna|Anna|7|yes"], &[]),
    ] {
        let plan = plan(&[&["id|name|cards|active"][..], rows].concat(), false);
        let going: Vec<&str> = plan.people.iter().filter(|one| one.effect == Effect::Goes).map(|one| &*one.person.id).collect();
        assert_eq!((&going[..], plan.problems.len()), (expected, 0), "{rows:?}");
    }
}

#[test]
fn a_plan_tells_a_second_entry_from_somebody_who_is_missing() {
    let people = plan(&["id|name|cards|active", "tom|Anna|7|no"], true).people;
    let unlisted: Vec<_> = people.iter().filter(|one| one.row.is_none()).map(|one| (&*one.person.id, one.is_second_entry)).collect();
    assert_eq!(unlisted, [("Anna", true), ("ben", false)]);
}

#[test]
fn a_plan_promises_no_access_to_those_whom_the_mesh_keeps_out() {
    for (row, effect, changes) in
        [("new||yes", Effect::Inactive, &[][..]), ("tom||yes", Effect::Stays, &[]), ("tom|8|yes", Effect::Changes, &["cards"])]
    {
        let mut plan = plan(&["id|cards|active", row], false);
        plan.correct(&AppliedResources { kept_deactivated: vec!["new".into(), "tom".into()], ..AppliedResources::default() });
        assert_eq!((plan.people[0].effect, &plan.people[0].changes[..]), (effect, changes), "{row}");
    }
}

#[test]
fn a_plan_does_not_promise_a_leaver_the_card_of_their_successor() {
    let effects = ["tom|7|", "tom|7|no", "gone|7|yes", "tom|8|"].map(|row| plan(&["id|cards|active", row], false).people[0].effect);
    assert_eq!(effects, [Effect::Stays, Effect::Stays, Effect::Stays, Effect::Changes]);
}

#[test]
fn the_column_shows_the_order_of_day_and_month_and_the_plan_whose_last_day_is_over() {
    let people = plan(&["id|valid_until", "anna|1/2/2027", "ben|1/15/2027"], false).people;
    let read: Vec<_> = people.iter().map(|one| (one.person.valid_until.as_deref(), one.effect)).collect();
    assert_eq!(read, [(Some("2027-01-02"), Effect::Goes), (Some("2027-01-15"), Effect::Changes)]);
}

fn effects_of(plan: &Plan) -> Vec<Effect> {
    plan.people.iter().map(|one| one.effect).collect()
}

#[test]
fn the_mesh_decides_on_a_last_day_whose_night_shift_can_still_run() {
    let at = |now: &str| plan_at(&["id|valid_until", "anna|2027-01-15", "nina|2027-01-15"], false, None, now);
    let mut plan = at("2027-01-16T23:59:59Z");
    assert_eq!(effects_of(&plan), [Effect::Changes, Effect::Comes]);
    plan.correct(&AppliedResources { past_last_day: vec!["Anna".into(), "nina".into()], ..AppliedResources::default() });
    assert_eq!(effects_of(&plan), [Effect::Goes, Effect::Inactive]);
    assert_eq!(effects_of(&at("2027-01-17T00:00:00Z")), [Effect::Goes, Effect::Inactive]);
}

#[test]
fn a_withdrawn_notice_removes_the_last_day_or_is_named() {
    for (row, marked_rows, is_removed) in [("dan|yes|", None, true), ("dan||", None, false), ("dan|yes|", Some(MarkedRows::Read), false)] {
        let plan = plan_at(&["id|active|valid_until", row], false, marked_rows, "2027-01-15T12:00:00Z");
        let is_named = plan.remarks.iter().any(|remark| remark.kind == ListRemarkKind::KeptLastDays);
        assert_eq!((plan.people[0].person.valid_until.as_deref(), is_named), (is_removed.then_some(""), !is_removed), "{row}");
    }
    assert_eq!(effects_of(&plan(&["id|active", "dan|yes"], false)), [Effect::Stays]);
}

#[test]
fn no_pin_is_sent_for_somebody_who_stays_deactivated() {
    let mut plan = plan(&["id|pin|active|valid_until", "tom|4711|yes|2026-12-31", "gone|4712|yes|", "new|4713|yes|"], false);
    assert_eq!(plan.pins.len(), 1);
    plan.correct(&AppliedResources { kept_deactivated: vec!["new".into()], ..AppliedResources::default() });
    assert!(plan.pins.is_empty());
}

#[test]
fn a_struck_row_gives_access_only_by_choice() {
    for (choice, problems, expected) in [
        ("", 2, &[Effect::Comes][..]),
        ("skip", 0, &[Effect::Comes]),
        ("read", 0, &[Effect::Comes, Effect::Stays, Effect::Comes]),
        ("deactivate", 0, &[Effect::Comes, Effect::Goes, Effect::Inactive]),
    ] {
        let plan = plan_at(&["id", "vera", "anna|~", "nina|~"], false, MarkedRows::parse(choice), "2027-01-15T12:00:00Z");
        assert_eq!((plan.problems.len(), effects_of(&plan).as_slice()), (problems, expected), "{choice}");
    }
}

#[test]
fn without_a_choice_a_struck_row_only_takes_access_away() {
    let lines = ["id|active|cards", "anna|yes|8|~", "tom|yes||~", "nina|yes|9|~", "fed|no||~"];
    let plan = plan_at(&lines, false, Some(MarkedRows::Restrict), "2027-01-15T12:00:00Z");
    assert_eq!(effects_of(&plan), [Effect::Changes, Effect::Stays, Effect::Goes]);
    assert!(plan.problems.is_empty() && plan.people[0].person.cards.is_empty());
}

#[test]
fn a_list_does_not_promise_the_return_of_a_leaver_of_another_source() {
    assert_eq!(effects_of(&plan(&["id|active", "tom|yes", "gone|yes"], false)), [Effect::Changes, Effect::Stays]);
}

#[test]
fn a_plan_names_who_gets_another_name() {
    let remarks = plan(&["id|name", "anna|Arno", "tom|Tom Berg"], false).remarks;
    assert_eq!(remarks.last(), Some(&ListRemark { kind: ListRemarkKind::OtherNames, about: "Anna → Arno".into() }));
}

#[test]
fn a_row_that_may_be_struck_through_gives_access_only_after_a_confirmation_and_ends_none() {
    use MarkedRows::{Deactivate, Read, Restrict, Skip};
    for (choice, expected) in
        [(None, (0, 1)), (Some(Skip), (0, 1)), (Some(Deactivate), (0, 1)), (Some(Restrict), (0, 0)), (Some(Read), (1, 0))]
    {
        let plan = plan_at(&["id|name", "v|Vera|?"], false, choice, "2027-01-15T12:00:00Z");
        assert_eq!((plan.people.len(), plan.problems.len()), expected, "{choice:?}");
    }
}

#[test]
fn whoever_has_access_without_a_tick_is_named() {
    let remarks = plan(&["id|active", "vera|x", "max|", "tom|"], false).remarks;
    assert!(remarks.contains(&ListRemark { kind: ListRemarkKind::NoStatus, about: "max".into() }), "{remarks:?}");
}

#[test]
fn a_plan_warns_of_later_starts_overruled_systems_and_similar_departments() {
    let remarks = plan(&["id|department|Eintritt", "nina|BÜRO|1.3.2027", "vera|Büro|15.1.2027", "fed|IT|", "anna|it|"], false).remarks;
    assert_eq!(Vec::from_iter(remarks.iter().map(|remark| remark.about.as_str())), ["nina", "fed", "BÜRO / Büro"]);
}

#[test]
fn a_saved_mapping_is_for_the_list_with_its_key_and_names_what_that_lacks() {
    let sheet = |columns: &[(&str, &str)]| {
        let column = |(heading, field): &(&str, &str)| SheetColumn {
            heading: (*heading).into(),
            field: (!field.is_empty()).then(|| (*field).into()),
        };
        let mut sheet = Sheet { columns: columns.iter().map(column).collect(), ..Sheet::default() };
        mapping::complete(&mut sheet);
        sheet
    };
    let fields = |sheet: &Sheet| Vec::from_iter(sheet.columns.iter().map(|column| column.field.clone().unwrap_or_default()));
    assert_eq!(fields(&sheet(&[("Employee No", "id"), ("E-Mail", ""), ("Expires: x", "")])), ["id", "email", "certificate"]);
    assert_eq!(fields(&sheet(&[("Email", "id"), ("Work email", "")])), ["id", ""]);

    let saved = mapping::to_saved(&sheet(&[("File #", "id"), ("Role", ""), ("Shift", "attribute"), ("Pos", "active")]), &BTreeMap::new());
    let mut next = sheet(&[("Login", "id"), ("ROLE", "roles"), ("File #", ""), ("Shift", ""), ("Phone", "phone")]);
    assert!(mapping::is_for(&saved, &next) && !mapping::is_for(&saved, &sheet(&[("Email", "id"), ("Role", "roles")])));
    mapping::restore(&mut next, &saved);
    assert_eq!(fields(&next), ["", "", "id", "attribute", "phone"]);
    assert_eq!(next.remarks, [ListRemark { kind: ListRemarkKind::MissingColumns, about: "Pos".into() }]);

    assert_eq!(mapping::check(&sheet(&[("A", "name")])), Err(mapping::MappingProblem::NoKey));
    assert_eq!(mapping::check(&sheet(&[("A", "id"), ("B", "id")])), Err(mapping::MappingProblem::Twice("A".into(), "B".into())));
    assert_eq!(mapping::check(&sheet(&[("A", "email"), ("B", "cards"), ("C", "cards")])), Ok(()));
}

#[test]
fn pins_are_in_no_document_and_only_for_those_who_have_access() {
    let plan = plan(&["id|pin|active", "vera|0471|yes", "max||yes", "nina|5813|no"], false);
    let pins: Vec<_> = plan.pin_requests().into_iter().flat_map(|request| request.body.pins).map(|one| (one.person, one.pin)).collect();
    assert_eq!(pins, [("vera".into(), "0471".into())]);
    assert!(!documents(&plan.people).0.contains("0471"));
}

#[test]
fn a_row_that_may_be_somebody_else_or_another_card_is_refused() {
    let problems = |lines: &[&str]| Vec::from_iter(plan(lines, false).problems.into_iter().map(|one| one.problem));
    let (header, other) = ("id|name|email", "8|Anja Neu|anna@example.com");
    assert_eq!(problems(&[header, other]), [RowProblem::MaybeKnown("Anna".into())]);
    assert_eq!(problems(&[header, other, "9|Anna|anna@example.com"]), []);
    assert_eq!(problems(&["id|facility_code|cards", "vera|12|345", "max||346"]), [RowProblem::NoFacilityCode]);
}
