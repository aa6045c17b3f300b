//! The mesh group keeps an alarm until its building has it, and runs a fire plan for a building that does not answer.

use super::building::{Building, DOOR, NODE, file};
use crate::command::{Command, WorkItemAction};
use crate::doors::modes::DoorMode::{Normal, Released};
use crate::emergencies::plans::messages::is_of_plan;
use crate::mesh::sharing::table::{LANES, Side, Subject, Way};
use crate::mesh::sharing::{Groups, Progress};
use crate::state::effect::{Effect, Request};
use crate::tests::harness::Harness;
use spalla_shared::id::Actor;
use spalla_shared::resource;

const EQUIPMENT: &str = "
{ kind: device, id: hq/door-1, profile: turnstile }
---
{ kind: device, id: hq/panel, profile: shelly-fire-input, parameters: { contact: normally-open, prefix: shelly } }
---
{ kind: device, id: annex/panel, profile: fire-panel }
---
{ kind: person, id: anna, roles: [ guard ] }";
const NEIGHBOUR: &str = "{ kind: emergency-plan, name: hq/annex-fire, fire: true, doors: [ { mode: release } ],
  started_by: [ { device: annex/panel, event: fire-confirmed } ] }";

struct Company {
    mesh: Harness,
    hq: Building,
}

impl Company {
    fn new() -> Self {
        let plans = format!("{}\n---\n{NEIGHBOUR}", file("config/plans/fire.yaml").replace("name: fire", "name: hq/fire"));
        let mut mesh = Harness::new(&[]);
        let profiles = ["turnstile", "fire-panel", "shelly-fire-input"].map(|name| file(&format!("config/profiles/{name}.yaml")));
        let texts = [profiles.join("\n---\n"), EQUIPMENT.into(), plans.clone()];
        let resources = resource::read(&texts.join("\n---\n")).unwrap();
        mesh.apply(crate::declare::validation::deploy(&mesh.state, resources, Actor::system()).unwrap()).reply.unwrap();
        mesh.apply(Command::NodeUp { node: NODE, site: "hq".into(), boot: 1, version: "1".into(), api: None }).reply.unwrap();
        for device in [DOOR, "hq/panel"] {
            mesh.apply(Command::DeviceConnection { device: device.into(), node: NODE, session: 1, online: true }).reply.unwrap();
        }
        let mut hq = Building::with_flows("turnstile", &[]);
        hq.declare(&plans);
        Self { mesh, hq }
    }

    fn alarm_in_mesh(&mut self, site: &str) {
        let event = self.hq.event_of("panel", "spalla.device.fire-confirmed", "{}");
        let event = spalla_shared::event::Event { source: format!("/sites/{site}/devices/panel").into(), ..event };
        self.mesh.apply(Command::Event { event, historical: false }).reply.unwrap();
    }

    /// Returns the commands of the mesh group that the door has carried out.
    fn wait_s(&mut self, seconds: u64) -> Vec<String> {
        let mut commands = Vec::new();
        for _ in 0..seconds {
            self.mesh.advance(1_000);
            self.hq.wait_s(1);
            for effect in self.mesh.state.effects.values().cloned().collect::<Vec<Effect>>() {
                let Request::DeviceCommand { command, .. } = &effect.request else { continue };
                commands.push(command.to_string());
                self.mesh.apply(Command::EffectAttempt { effect: effect.id, node: NODE });
                self.mesh.answer_ok(effect.id, r#"{"status":"done"}"#);
            }
        }
        commands
    }

    /// The building is reachable: its leader runs the transfer until that has nothing left.
    fn exchange(&mut self) {
        let transfer = *LANES.iter().copied().flatten().find(|transfer| transfer.way == Way::Copy(Subject::Emergencies)).unwrap();
        for _ in 0..5 {
            let groups = Groups { site_id: "hq".into(), mesh: &self.mesh.state, site: &self.hq.group.state };
            let proposals = Progress::default().plan(transfer, &groups).proposals;
            if proposals.is_empty() {
                return;
            }
            for proposal in proposals {
                match proposal.to {
                    Side::Mesh => drop(self.mesh.apply(proposal.command).reply.unwrap()),
                    Side::Site => drop(self.hq.apply(proposal.command)),
                }
            }
        }
        panic!("the transfer does not come to rest");
    }

    fn has_nothing_left_in_mesh(&self) -> bool {
        let state = &self.mesh.state;
        state.emergencies.running.is_empty() && state.device_commands.holds.is_empty() && state.work_items.is_empty()
    }
}

#[test]
fn a_building_that_answers_runs_its_plan_alone_also_for_the_alarm_of_a_neighbour() {
    for (site, plan) in [("hq", "fire"), ("annex", "annex-fire")] {
        let mut company = Company::new();
        company.alarm_in_mesh(site);
        company.exchange();
        assert_eq!((company.wait_s(15), company.hq.door(DOOR).0), (vec![], Released));
        assert!(company.has_nothing_left_in_mesh());
        let reported = company.mesh.state.emergencies();
        assert!(matches!(&reported[..], [one] if one.plan.as_deref() == Some(plan) && one.by.is_none()), "{reported:?}");
    }
}

#[test]
fn without_a_quorum_of_the_building_the_mesh_releases_its_doors_until_the_all_clear_in_either() {
    for does_building_return in [false, true] {
        let mut company = Company::new();
        company.alarm_in_mesh("hq");
        assert_eq!((company.wait_s(1), company.wait_s(30)), (vec!["release".to_owned()], vec![]));
        assert_eq!(company.mesh.state.effects.values().filter(|effect| is_of_plan(effect)).count(), 3);
        company.mesh.apply(Command::DeviceConnection { device: DOOR.into(), node: NODE, session: 2, online: true }).reply.unwrap();
        assert_eq!(company.wait_s(10), ["release"], "the door may have lost its mode");
        if does_building_return {
            company.exchange();
            assert_eq!((company.wait_s(15), company.hq.door(DOOR).0), (vec![], Released));
            company.hq.vote("all-clear");
        } else {
            let id = company.mesh.state.emergencies()[0].all_clear.clone().unwrap();
            let action = WorkItemAction::Choose { choice: "all-clear".into(), comment: None };
            company.mesh.apply(Command::WorkItem { id, action, by: Actor::user("anna"), key: "1".into() }).reply.unwrap();
            assert_eq!(company.wait_s(15), ["resume"]);
        }
        company.exchange();
        assert_eq!((company.hq.door(DOOR).0, company.mesh.state.emergencies()), (Normal, vec![]));
        assert!(company.has_nothing_left_in_mesh());
    }
}

#[test]
fn a_fire_that_a_cut_off_building_has_ended_does_not_start_again() {
    let mut company = Company::new();
    company.alarm_in_mesh("hq");
    company.hq.confirm_fire();
    company.wait_s(60);
    company.hq.vote("all-clear");
    company.exchange();
    assert_eq!((company.wait_s(15), company.hq.door(DOOR).0), (vec!["resume".to_owned()], Normal));
    assert!(company.has_nothing_left_in_mesh());
}

#[test]
fn an_alarm_that_reaches_the_mesh_after_the_all_clear_starts_the_plan_only_if_the_building_has_not_had_it() {
    for (id_in_mesh, expected) in [("first", Normal), ("second", Released)] {
        let mut company = Company::new();
        let alarm = company.hq.event_of("panel", "spalla.device.fire-confirmed", "{}");
        let with_id =
            |id: &str| Command::Event { event: spalla_shared::event::Event { id: id.into(), ..alarm.clone() }, historical: false };
        company.hq.apply(with_id("first"));
        company.wait_s(2);
        company.hq.vote("all-clear");
        company.wait_s(2);
        company.mesh.apply(with_id(id_in_mesh)).reply.unwrap();
        company.exchange();
        assert_eq!((company.wait_s(15), company.hq.door(DOOR).0), (vec![], expected), "{id_in_mesh}");
        assert!(company.has_nothing_left_in_mesh());
    }
}

#[test]
fn a_building_that_has_lost_its_data_starts_the_fire_plan_again_and_no_drill() {
    for (is_drill, expected) in [(false, Released), (true, Normal)] {
        let mut company = Company::new();
        company.hq.apply(super::plans::command("fire", is_drill, 1));
        company.exchange();
        company.hq = Company::new().hq;
        company.exchange();
        assert_eq!(company.hq.door(DOOR).0, expected);
    }
}
