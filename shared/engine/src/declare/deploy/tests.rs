use super::*;
use crate::fixture::{call, outcome_text, take_wakeups, test_state};
use spalla_shared::resource::{Pool, Unit};
use spalla_shared::time::Timestamp;
use std::collections::BTreeMap;

fn declare_units(context: &mut ApplyContext, units: &[&str]) -> Reply {
    let units = units.iter().map(|name| Unit { name: (*name).into(), attributes: BTreeMap::new(), capacity: None }).collect();
    declare_all(
        context,
        &[Resource::Pool(Pool { name: "parking".into(), title: None, site: None, schedule: None, units })],
        &Actor::system(),
    )
}

#[test]
fn leased_unit_cannot_be_removed_and_new_units_go_to_waiting_requests() {
    let mut state = test_state();
    let mut context = ApplyContext::new(&mut state, 1, Timestamp(0));
    declare_units(&mut context, &["p1"]).unwrap();
    let request =
        |context: &mut ApplyContext, instance: &str| outcome_text(call(context, instance, "resource.allocate", r#"{"pool":"parking"}"#));
    assert!(request(&mut context, "a").contains(r#""unit":"p1""#));
    assert_eq!(request(&mut context, "b"), "waits for pool");
    let rejection = declare_units(&mut context, &["p2"]).unwrap_err();
    assert_eq!(&*rejection.message, "pool parking: unit `p1` is leased to `a`; remove it after the lease has ended");
    declare_units(&mut context, &["p1", "p2"]).unwrap();
    let woken = take_wakeups(&mut context);
    assert!(woken.len() == 1 && woken[0].0 == "b" && woken[0].1.contains(r#""unit":"p2""#), "{woken:?}");
}
