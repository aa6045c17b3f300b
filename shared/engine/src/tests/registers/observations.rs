use super::*;

fn weigh(name: &str) -> String {
    let with = format!("{{ device: hq/scale, when: stable, value: kg, save: {name}, match: plate, above: 500 }}");
    format!("{name}: {{ call: entry.wait-for-measurement, with: {with}, metadata: {{ spalla/milestone: {name} }} }}")
}

fn choices(harness: &Harness) -> Vec<String> {
    let kinds = harness.state.work_items.values().map(|item| &item.kind);
    let all = kinds.filter_map(|kind| if let WorkItemKind::Approval { choices, .. } = kind { Some(choices) } else { None });
    all.flatten().map(|choice| choice.chars().take(8).collect::<String>().trim().to_owned()).collect()
}

#[test]
fn an_arrival_goes_to_the_one_entry_that_is_due_in_any_spelling() {
    let mut yard = yard(&[EXPECTED, &step("Inside")]);
    let ids = [yard.book("MU-L 305", 7 * 24 * 60), yard.book("MU-L 305", 20), yard.book("MU-L 306", 0), yard.book("MU-L 305", 24 * 60)];
    // A camera reads a plate again and again.
    for plate in ["mul305", "MU L 305", "MU-L 305"] {
        yard.see(plate);
        assert_eq!(ids.each_ref().map(|id| yard.stage(id)), ["Expected", "Inside", "Expected", "Expected"]);
        assert_eq!(yard.titles(), ["Inside"]);
    }
}

#[test]
fn an_arrival_that_is_not_clear_waits_for_a_person() {
    let early: (&[u64], u64, &str) = (&[31], 0, "MU-L 305");
    let (late, misread, twice) = ((&[0][..], 91, "MU-L 305"), (&[0][..], 0, "MU-L 3O5"), (&[0, 10][..], 0, "MU-L 305"));
    for (slots, waited, plate) in [early, late, misread, twice] {
        let mut yard = yard(&[EXPECTED, &step("Inside")]);
        let ids: Vec<InstanceId> = slots.iter().map(|minutes| yard.book("MU-L 305", *minutes)).collect();
        yard.advance(waited * MINUTE);
        yard.see(plate);
        yard.see(plate);
        assert!(ids.iter().all(|id| yard.stage(id) == "Expected"), "{slots:?} {plate}");
        assert_eq!(choices(&yard), [vec!["MU-L 305"; slots.len()], vec!["new", "none"]].concat());
        let label = yard.state.entries.questions.values().next().unwrap().choices[0].0.clone();
        yard.choose("has arrived", &label);
        assert_eq!(yard.titles(), ["Inside"], "exactly one goes on");
    }
}

#[test]
fn a_person_starts_an_entry_for_an_unannounced_arrival_while_it_is_recent() {
    let mut yard = yard(&[EXPECTED, &step("Inside")]);
    yard.see("B-X 1");
    yard.advance(15 * MINUTE);
    yard.assert_empty();
    yard.see("B-X 1");
    yard.choose("B-X 1", "none");
    assert!(yard.state.instances.is_empty());
    yard.see("B-X 1");
    yard.choose("B-X 1", "new");
    let (id, entry) = yard.state.open_entries().next().unwrap();
    assert_eq!((&*entry.label, yard.stage(id)), ("B-X 1", "Inside".into()));
}

#[test]
fn a_late_report_and_a_suspended_flow_admit_no_one() {
    let mut yard = yard(&[EXPECTED, &step("Inside")]);
    let id = yard.book("MU-L 305", 0);
    let event = yard.observation("camera", "device.plate-seen", r#"{"plate": "MU-L 305"}"#);
    yard.apply(Command::Event { event, historical: true }).reply.unwrap();
    yard.operate(&id, crate::command::OperatorAction::Suspend);
    yard.see("MU-L 305");
    yard.operate(&id, crate::command::OperatorAction::Resume);
    assert_eq!(yard.stage(&id), "Expected");
}

#[test]
fn a_step_takes_only_what_was_observed_after_it_began() {
    let listen = "tare: { listen: { to: { one: { with: { type: spalla.device.stable } } } }, metadata: { spalla/milestone: tare } }";
    for second in [&weigh("tare"), listen] {
        let mut yard = yard(&[&weigh("gross"), &step("Unload"), second]);
        let id = yard.start(r#"{"plate": "MU-L 305"}"#);
        yard.report("scale", "device.stable", r#"{"kg": 0}"#);
        yard.report("scale", "device.stable", r#"{"plate": "MU-L 305", "kg": 34000}"#);
        yard.report("scale", "device.stable", r#"{"plate": "MU-L 305", "kg": 34020}"#);
        yard.complete("Unload", "{}");
        assert_eq!((yard.stage(&id), yard.entry(&id).values.to_json()), ("tare".into(), r#"{"gross":34000,"plate":"MU-L 305"}"#.into()));
    }
}

#[test]
fn a_weight_without_a_plate_goes_to_no_other_entry_while_the_first_may_be_on_the_scale() {
    let mut yard = yard(&[&weigh("gross"), &step("Unload"), &weigh("tare")]);
    let first = yard.start(r#"{"plate": "A 1"}"#);
    yard.report("scale", "device.stable", r#"{"kg": 34000}"#);
    let second = yard.start(r#"{"plate": "B 2"}"#);
    yard.report("scale", "device.stable", r#"{"kg": 34020}"#);
    assert_eq!((yard.stage(&second), choices(&yard)), ("gross".into(), vec!["B 2".into(), "none".into()]));
    yard.choose("has measured", "none");
    yard.complete("Unload", "{}");
    yard.advance(3 * MINUTE);
    yard.report("scale", "device.stable", r#"{"kg": 14000}"#);
    yard.choose("has measured", "A 1");
    assert_eq!((yard.entry(&first).value("net").as_f64(), yard.stage(&second)), (Some(20_000.0), "gross".into()));
}

#[test]
fn a_polled_scale_gives_the_value_that_belongs_to_stable_in_either_order() {
    for order in [[("stable", "true"), ("kg", "34000")], [("kg", "34000"), ("stable", "true")]] {
        let mut yard = yard(&[&weigh("gross"), &step("Unload")]);
        let id = yard.start(r#"{"plate": "A 1"}"#);
        for (property, value) in [("stable", "false"), ("kg", "21000")].into_iter().chain(order) {
            yard.report("scale", &format!("telemetry.{property}"), &format!(r#"{{"value": {value}}}"#));
            yard.advance(300);
        }
        yard.advance(2_000);
        assert_eq!(yard.entry(&id).value("gross").as_f64(), Some(34_000.0), "{order:?}");
    }
}
