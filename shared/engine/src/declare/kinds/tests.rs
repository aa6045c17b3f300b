use super::*;
use crate::command::{Accepted, Command, FlowAction, SiteCommand};
use crate::declare::{export, placement, references, validation};
use crate::record::RecordBody;
use crate::tests::harness::Harness;
use spalla_shared::flow::plan::FlowKey;
use spalla_shared::id::{DeviceId, GroupId};
use spalla_shared::resource::{self, Area, Client, Device, Egress, FlowSettings, Person};

const PROFILE: &str = "
kind: profile
name: door
version: 1
capabilities:
  - id: lock
    type: lock
    fail_mode: secure
    state: { open: {} }
    commands: { unlock: { class: opening, ack: done, bound: { device: { pulse_ms: 3000 } } } }
";
const DEVICE: &str = "{ kind: device, id: hq/door, profile: door }";
const AREA: &str = "{ kind: area, name: lobby, doors: [ hq/door ] }";
const CONNECTOR: &str = "
kind: connector
name: tickets
version: 1
base: https://tickets.example.com
operations: { create: { with: { type: object }, request: { method: POST, path: /tickets }, idempotency: none } }
";
const CONNECTION: &str = "{ kind: connection, name: desk, connector: tickets }";

macro_rules! flow {
    ($task:literal) => {
        concat!("{ document: { dsl: '1.0.3', namespace: test, name: user, version: '1.0.0' }, do: [ { only: ", $task, " } ] }")
    };
}

struct Sample {
    needs: &'static [&'static str],
    text: &'static str,
    /// Something that refers to it. `None`: nothing can.
    user: Option<&'static str>,
    /// Which of the sites `hq` and `plant` get it.
    sites: &'static [&'static str],
}

fn sample(kind: ResourceKind) -> Sample {
    let (none, own, all): (&[&str], &[&str], &[&str]) = (&[], &["hq"], &["hq", "plant"]);
    match kind {
        ResourceKind::Profile => Sample { needs: &[], text: PROFILE, user: Some(DEVICE), sites: own },
        ResourceKind::Device => Sample { needs: &[PROFILE], text: DEVICE, user: Some(AREA), sites: own },
        ResourceKind::Pool => Sample {
            needs: &[],
            text: "{ kind: pool, name: parking, units: [ { name: p1 } ] }",
            user: Some(flow!("{ call: resource.allocate, with: { pool: parking, holder: x } }")),
            sites: none,
        },
        ResourceKind::Monitor => Sample {
            needs: &[PROFILE, DEVICE],
            text: "{ kind: monitor, name: hq/ajar, when: [ { device: hq/door, property: open, is: equal, value: true } ], for: PT5M }",
            user: None,
            sites: own,
        },
        ResourceKind::Area => Sample {
            needs: &[PROFILE, DEVICE],
            text: AREA,
            user: Some(
                "{ kind: policy, name: safety, applies_to: { actions: [ grant ], areas: [ lobby ] }, require: { certificates: [ x ] } }",
            ),
            sites: own,
        },
        ResourceKind::Person => Sample {
            needs: &[],
            text: "{ kind: person, id: anna, cards: [ '4711' ] }",
            user: Some(flow!("{ call: human.approval, with: { to: 'user:anna', question: Enter } }")),
            sites: all,
        },
        ResourceKind::Badge => Sample {
            needs: &["{ kind: person, id: anna }"],
            text: "{ kind: badge, holder: anna, card: 123-4567, state: suspended }",
            user: None,
            sites: all,
        },
        ResourceKind::Register => Sample {
            needs: &[],
            text: "{ kind: register, name: permit, owner: guard, key: number, fields: [ { name: number }, { name: until, type: day } ] }",
            user: None,
            sites: all,
        },
        ResourceKind::Printer => Sample {
            needs: &["{ kind: site, name: hq }"],
            text: "{ kind: printer, name: desk, site: hq, address: 'zpl://printer.example.com', width_mm: 101.6, length_mm: 50 }",
            user: None,
            sites: none,
        },
        ResourceKind::Client => Sample { needs: &[], text: "{ kind: client, name: board }", user: None, sites: none },
        ResourceKind::Site => Sample {
            needs: &[],
            text: "{ kind: site, name: hq, time_zone: Europe/Berlin }",
            user: Some("{ kind: role, name: guard, allows: [ view ], sites: [ hq ] }"),
            sites: all,
        },
        ResourceKind::Organisation => Sample { needs: &[], text: "{ kind: organisation, title: Acme }", user: None, sites: all },
        ResourceKind::Role => Sample {
            needs: &[],
            text: "{ kind: role, name: guard, allows: [ view ] }",
            user: Some("{ kind: person, id: anna, roles: [ guard ] }"),
            sites: all,
        },
        ResourceKind::Rota => Sample {
            needs: &["{ kind: person, id: anna }"],
            text: "{ kind: rota, name: guard, shifts: [ { days: [ mon ], from: '19:00', until: '07:00', people: [ anna ] } ] }",
            user: None,
            sites: all,
        },
        ResourceKind::EmergencyPlan => Sample {
            needs: &[PROFILE, DEVICE, AREA],
            text: "{ kind: emergency-plan, name: hq/threat, doors: [ { area: lobby, mode: lock } ], admits: [ 'role:guard' ] }",
            user: None,
            sites: own,
        },
        ResourceKind::VisitKind => Sample {
            needs: &[PROFILE, DEVICE, AREA],
            text: "{ kind: visit-kind, name: ward, team: nurse, opens: [ lobby ], heads: 2 }",
            user: None,
            sites: all,
        },
        ResourceKind::Settings => Sample {
            needs: &["{ kind: site, name: hq }", flow!("{ set: { n: 1 } }")],
            text: "{ kind: settings, flow: test/user, site: hq, enabled: false }",
            user: None,
            sites: own,
        },
        ResourceKind::Policy => Sample {
            needs: &[],
            text: "{ kind: policy, name: short, applies_to: { actions: [ grant ] }, require: { maximum_validity: PT8H } }",
            user: None,
            sites: all,
        },
        ResourceKind::Webhook => Sample {
            needs: &[],
            text: "{ kind: webhook, name: visits, authentication: { bearer: { use: visits } }, events: [ { type: acme.arrived } ] }",
            user: Some(flow!("{ listen: { to: { one: { with: { type: acme.arrived } } } }, timeout: { after: PT1H } }")),
            sites: none,
        },
        ResourceKind::AccessRule => Sample {
            needs: &[PROFILE, DEVICE],
            text: "{ kind: access-rule, name: staff, everybody: true, doors: [ hq/door ], valid_until: '2030-12-31' }",
            user: None,
            sites: all,
        },
        ResourceKind::AccessGroup => Sample {
            needs: &[PROFILE, DEVICE],
            text: "{ kind: access-group, name: cleaners }",
            user: Some("{ kind: access-rule, name: evenings, groups: [ cleaners ], doors: [ hq/door ] }"),
            sites: all,
        },
        ResourceKind::Schedule => Sample {
            needs: &[PROFILE, DEVICE],
            text: "{ kind: schedule, name: nights, hours: [ { days: [ mon, holiday ], from: '22:00', until: '06:00' } ] }",
            user: Some("{ kind: access-rule, name: staff, everybody: true, doors: [ hq/door ], schedule: nights }"),
            sites: all,
        },
        ResourceKind::HolidayCalendar => Sample {
            needs: &[],
            text: "{ kind: holiday-calendar, name: england, holidays: [ { date: '12-25', until: '12-26', title: Christmas } ] }",
            user: Some("{ kind: site, name: leeds, holiday_calendar: england }"),
            sites: all,
        },
        ResourceKind::Connector => Sample { needs: &[], text: CONNECTOR, user: Some(CONNECTION), sites: all },
        ResourceKind::Connection => {
            Sample { needs: &[CONNECTOR], text: CONNECTION, user: Some(flow!("{ call: desk.create, with: {} }")), sites: all }
        }
    }
}

fn read(text: &str) -> Resource {
    resource::read(text).unwrap_or_else(|errors| panic!("{errors:?}\n{text}")).remove(0)
}

fn key_of(resource: &Resource) -> ResourceKey {
    ResourceKey::new(resource.kind().unwrap(), resource.kind_and_name().1)
}

/// Returns how many of the resources changed.
fn deploy(mesh: &mut Harness, resources: Vec<Resource>) -> usize {
    let command = validation::deploy(&mesh.state, resources, Actor::system()).unwrap();
    let Ok(Accepted::Deployed { changed }) = mesh.apply(command).reply else { panic!("the deploy was rejected") };
    changed.len()
}

fn delete(mesh: &mut Harness, resource: &Resource) {
    let command = match resource {
        Resource::Flow(flow) => {
            Command::Flow { flow: FlowKey::of(&flow.document).unwrap(), action: FlowAction::Remove, by: Actor::system() }
        }
        other => references::deletion(&mesh.state, &key_of(other), Actor::system()).unwrap(),
    };
    mesh.apply(command).reply.unwrap();
}

fn site_group(name: &str) -> Harness {
    let mut site = Harness::new(&[]);
    site.state.group = GroupId::of_site(&name.into());
    site
}

fn mirror(mesh: &State, site: &mut Harness) {
    let (resources, deleted) = (placement::missing_resources(mesh, &site.state), placement::deleted_resources(mesh, &site.state));
    let command = SiteCommand::Mirror { resources, semantics: mesh.semantics, flows: None, upto: None, deleted, erasures: Vec::new() };
    site.apply(Command::Site(command)).reply.unwrap();
    assert_eq!(placement::missing_resources(mesh, &site.state), []);
    assert_eq!(placement::deleted_resources(mesh, &site.state), []);
}

/// Changes each key of each kind, whatever its value is. Most results are invalid, so the records come from `declare_all`.
#[test]
fn a_change_and_its_opposite_leave_different_records() {
    fn others(value: &serde_json::Value) -> Vec<serde_json::Value> {
        use serde_json::Value as Json;
        let with = |key: &str, other: Json| {
            let mut changed = value.clone();
            changed[key] = other;
            changed
        };
        match value {
            Json::Null => vec![true.into(), "other".into(), 7.into(), vec!["other"].into()],
            Json::Bool(flag) => vec![(!flag).into()],
            Json::Number(_) => vec![77.into()],
            Json::String(text) => vec![format!("{text}1").into()],
            Json::Array(items) if items.is_empty() => vec![vec!["other"].into()],
            Json::Array(items) => others(&items[0]).into_iter().map(|item| vec![item].into()).chain([Json::Array(Vec::new())]).collect(),
            Json::Object(fields) if fields.is_empty() => vec![with("other", "1".into())],
            Json::Object(fields) => fields.iter().flat_map(|(key, own)| others(own).into_iter().map(|other| with(key, other))).collect(),
        }
    }
    for kind in ResourceKind::ALL {
        let Sample { needs, text, .. } = sample(kind);
        let mut mesh = Harness::new(&[]);
        deploy(&mut mesh, needs.iter().copied().chain([text]).map(read).collect());
        let key = key_of(&read(text));
        let original = mesh.state.declared(&key).unwrap();
        let mut document = serde_json::json!(original);
        let schema: serde_json::Value = serde_json::from_str(&with_kind!(kind, K => <K as resource::Declaration>::schema())).unwrap();
        for name in schema["properties"].as_object().into_iter().flat_map(|keys| keys.keys()) {
            document.as_object_mut().unwrap().entry(name).or_insert(serde_json::Value::Null);
        }
        let mut compared = 0;
        for (name, value) in document.as_object().unwrap() {
            for other in others(value) {
                let mut changed = serde_json::json!(original);
                changed[name] = other;
                let Some(changed) = serde_json::from_value::<Resource>(changed).ok().filter(|one| key_of(one) == key) else { continue };
                let mut state = mesh.state.clone();
                let [there, back] = [changed, original.clone()].map(|resource| {
                    let mut context = ApplyContext::new(&mut state, 1_000, mesh.at);
                    drop(crate::declare::deploy::declare_all(&mut context, &[resource], &Actor::system()));
                    let records = context.records.into_iter().map(|record| record.body);
                    Vec::from_iter(records.filter_map(|body| if let RecordBody::Audit(audit) = body { Some(audit.data) } else { None }))
                });
                assert!(there.is_empty() || there != back, "{key}, key `{name}`: {there:?}");
                compared += usize::from(!there.is_empty());
            }
        }
        // A version of these never changes.
        assert!(compared > 0 || matches!(kind, ResourceKind::Profile | ResourceKind::Connector), "no key of {key} was changed");
    }
}

#[test]
fn every_kind_is_declared_listed_exported_mirrored_and_deleted() {
    for kind in ResourceKind::ALL {
        let Sample { needs, text, user, sites: expected_sites } = sample(kind);
        let (resource, mut mesh) = (read(text), Harness::new(&[]));
        let key = key_of(&resource);
        assert_eq!(key.kind, kind);
        deploy(&mut mesh, needs.iter().copied().map(read).collect());
        assert_eq!(export::differing(&mesh.state, std::slice::from_ref(&resource)), [key.to_string()]);
        assert_eq!(deploy(&mut mesh, vec![resource.clone()]), 1, "{key}");
        assert_eq!(deploy(&mut mesh, vec![resource.clone()]), 0, "{key} changed again");
        assert_eq!(export::differing(&mesh.state, std::slice::from_ref(&resource)), [""; 0]);
        assert_eq!(mesh.state.declared_of_kind(kind), [mesh.state.declared(&key).unwrap()]);
        assert_eq!(read(&export::document(&mesh.state, kind.as_str(), &key.name).unwrap().to_string()), resource);
        assert!(!permissions_to_declare(&mesh.state, &resource).is_empty(), "anybody can declare {key}");

        let user = user.map(read);
        deploy(&mut mesh, user.iter().cloned().collect());
        let mut sites = ["hq", "plant"].map(|name| (name, site_group(name)));
        let mut sites_with_it = |mesh: &State| -> Vec<&str> {
            sites.iter_mut().for_each(|(_, site)| mirror(mesh, site));
            sites.iter().filter(|(_, site)| site.state.declared(&key).is_some()).map(|(name, _)| *name).collect()
        };
        assert_eq!(sites_with_it(&mesh.state), expected_sites, "{key}");

        if let Some(user) = &user {
            let refused = references::deletion(&mesh.state, &key, Actor::system()).unwrap_err();
            assert!(&*refused.code == "conflict" && refused.message.contains(&user.kind_and_name().1), "{refused}");
            delete(&mut mesh, user);
        }
        delete(&mut mesh, &resource);
        assert_eq!((mesh.state.declared(&key), mesh.state.declared_of_kind(kind)), (None, Vec::new()));
        assert_eq!(sites_with_it(&mesh.state), [""; 0], "{key}");
    }
}

/// 250 resources for each site: doors, of which every two are an interlock, people, a client and settings that name a door.
fn enterprise(sites: usize, title: &str) -> Vec<Resource> {
    let mut resources = Vec::new();
    for site in (0..sites).map(|number| format!("site-{number}")) {
        let door = |number: usize| DeviceId::new(format!("{site}/door-{number}"));
        let device = |id| Device { profile: "door".into(), title: title.into(), egress: Some(Egress::Mechanical), ..Device::new(id) };
        resources.extend((0..100).map(door).map(device).map(Resource::Device));
        resources.extend((0..50).map(|number| {
            let doors = vec![door(2 * number), door(2 * number + 1)];
            Resource::Area(Area { name: format!("{site}-{number}").into(), doors, interlock: true, ..Area::default() })
        }));
        resources.extend((0..98).map(|number| format!("{site}x{number}")).map(|id| {
            Resource::Person(Person { name: title.into(), cards: vec![id.as_str().into()], id: id.into(), ..Person::default() })
        }));
        let (commands, publish) = (vec!["group:signs".into()], vec!["board/status".into()]);
        resources.push(Resource::Client(Client { name: site.as_str().into(), commands, publish, ..Client::default() }));
        let values = [("door".into(), Value::from(door(title.len()).as_str()))].into();
        resources.push(Resource::Settings(FlowSettings { values, ..FlowSettings::new("test/entrance", Some(&site.as_str().into())) }));
    }
    resources
}

#[test]
fn a_deploy_of_25_000_resources_is_checked_against_as_many_and_mirrored() {
    let flow = "
document:
  dsl: '1.0.3'
  namespace: test
  name: entrance
  version: '1.0.0'
  metadata: { spalla/settings: { properties: { door: { format: door, title: Door } } } }
do: [ { only: { set: { door: '${ $settings.door }' } } } ]
";
    let mut mesh = Harness::new(&[flow]);
    mesh.check_replica = false;
    deploy(&mut mesh, vec![read(PROFILE)]);
    deploy(&mut mesh, enterprise(100, "Old"));

    let mut changed = enterprise(100, "Renamed");
    assert!(validation::deploy(&mesh.state, changed.clone(), Actor::system()).is_ok());
    let last_door = changed.iter_mut().rev().find_map(|resource| if let Resource::Device(door) = resource { Some(door) } else { None });
    last_door.unwrap().egress = None;
    let refused = validation::deploy(&mesh.state, changed, Actor::system()).unwrap_err();
    assert!(refused.message.contains("-99` is in an interlock"), "{refused}");

    let mut site = site_group("site-7");
    site.check_replica = false;
    mirror(&mesh.state, &mut site);
    assert_eq!([site.state.devices.len(), site.state.areas.len(), site.state.people.len(), site.state.settings.len()], [100, 50, 9_800, 1]);
}
