//! The steps of the set-up, whether each is done, and which one follows. All of it is derived from what exists.

use crate::client::Client;
use crate::{ApiRefusal, PageError, segment};
use axum::response::{IntoResponse, Redirect, Response};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use spalla_api::resources::setup::{SetupProgress, ShowSetup};
use spalla_shared::verb::Verb;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Step {
    Organisation,
    Buildings,
    Mail,
    Door,
    People,
    Rules,
    Visitors,
    Tablet,
    Fire,
    Backups,
}

#[derive(Serialize)]
pub struct StepState {
    step: Step,
    is_done: bool,
    /// Without a door, for the rules and the fire release.
    is_blocked: bool,
    address: String,
}

/// The query of a page that is also used outside the set-up.
#[derive(Default, Deserialize)]
pub struct Guide {
    setup: Option<String>,
}

impl Guide {
    pub fn is_on(&self) -> bool {
        self.setup.is_some()
    }

    /// Keeps the steps on the next page.
    pub fn query(&self) -> &'static str {
        if self.is_on() { "?setup=yes" } else { "" }
    }

    /// The variable `guide` of a page; null outside the set-up.
    pub async fn values(&self, client: &Client, step: Step) -> Value {
        // A page with a password that is shown only once must not fail for this.
        let progress = if self.is_on() { progress(client).await.ok() } else { None };
        progress.map_or(Value::Null, |progress| guide(&progress, step))
    }
}

pub async fn progress(client: &Client) -> Result<SetupProgress, ApiRefusal> {
    Ok(client.call(ShowSetup {}).await?.data)
}

/// Whether the checklist is the first page of this person.
pub async fn is_due(client: &Client) -> bool {
    // Each refused request would be an audit record.
    let is_operator = client.me().await.is_ok_and(|me| {
        [Verb::Mesh, Verb::People, Verb::Devices].iter().all(|verb| me.permissions.contains(verb))
            && me.sites.iter().all(|site| !site.is_off_limits)
    });
    is_operator && progress(client).await.is_ok_and(|progress| !is_usable(&progress))
}

/// People can work with it. Not every company has a mail server, a tablet, or both doors and visitors.
pub fn is_usable(progress: &SetupProgress) -> bool {
    let is_done = |step| state(progress, step).is_done;
    [Step::Organisation, Step::Buildings, Step::People].into_iter().all(is_done) && (is_done(Step::Rules) || is_done(Step::Visitors))
}

pub fn all(progress: &SetupProgress) -> [StepState; 10] {
    use Step::*;
    [Organisation, Buildings, Mail, Door, People, Rules, Visitors, Tablet, Fire, Backups].map(|step| state(progress, step))
}

fn state(progress: &SetupProgress, step: Step) -> StepState {
    let buildings = &progress.buildings;
    let is_done = match step {
        Step::Organisation => progress.title.is_some(),
        Step::Buildings => buildings.iter().all(|building| building.time_zone.is_some() && !building.title.is_empty()),
        Step::Mail => progress.has_mail_server,
        Step::Door => progress.doors_online > 0 && progress.doors_without_egress == 0,
        Step::People => progress.people > 1,
        Step::Rules => progress.rules > 0,
        Step::Visitors => buildings.iter().any(|building| building.receives_visitors),
        Step::Tablet => progress.tablets > 0,
        Step::Fire => {
            progress.doors > 0
                && buildings.iter().all(|building| building.has_fire_release && building.fire_flow_gap.is_none() || !building.has_doors)
        }
        Step::Backups => progress.has_backups,
    };
    let address = match step {
        Step::Organisation => "/setup/organisation".into(),
        Step::Buildings => "/setup/buildings".into(),
        Step::Mail => "/setup/mail".into(),
        Step::Door => match progress.unfinished_door.as_deref().filter(|_| !is_done).and_then(|door| door.split_once('/')) {
            Some((site, name)) => format!("/doors/{}/{}/connect?setup=yes", segment(site), segment(name)),
            None => "/doors/new?setup=yes".into(),
        },
        Step::People => "/people/import?setup=yes".into(),
        Step::Rules => "/setup/rules".into(),
        Step::Visitors => "/setup/visitors".into(),
        Step::Tablet => "/setup/tablet".into(),
        Step::Fire => "/setup/fire".into(),
        Step::Backups => "/settings/backups".into(),
    };
    StepState { step, is_done, is_blocked: matches!(step, Step::Rules | Step::Fire) && progress.doors == 0, address }
}

/// The first open step after `step`, or the checklist. Backups are a form of the settings, to which only the checklist leads on.
fn next(progress: &SetupProgress, step: Step) -> String {
    let mut later = all(progress).into_iter().filter(|other| other.step > step && other.step != Step::Backups);
    let open = later.find(|other| !other.is_done && !other.is_blocked);
    open.map_or_else(|| "/setup".into(), |open| open.address)
}

fn guide(progress: &SetupProgress, step: Step) -> Value {
    json!({ "steps": all(progress), "current": step, "next": next(progress, step) })
}

/// The page of a step, with the variables `guide` and `progress`.
pub async fn page(client: &Client, progress: &SetupProgress, step: Step, template: &str, mut values: Value) -> Result<Response, PageError> {
    (values["guide"], values["progress"]) = (guide(progress, step), json!(progress));
    client.page(template, values).await
}

/// Leads on after `step`, with a notice.
pub async fn onward(client: &Client, step: Step, done: &str) -> Result<Response, PageError> {
    Ok(with_notice(&next(&progress(client).await?, step), done))
}

pub fn with_notice(address: &str, done: &str) -> Response {
    Redirect::to(&format!("{address}{}done={done}", if address.contains('?') { '&' } else { '?' })).into_response()
}

/// What a form shows about a refusal. Without a session, the person logs in first.
pub fn problem(refusal: ApiRefusal) -> Result<Value, PageError> {
    if refusal.status == 401 { Err(refusal.into()) } else { Ok(refusal.problem()) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use spalla_api::resources::setup::BuildingProgress;

    #[test]
    fn a_step_leads_to_the_next_one_that_can_be_done() {
        let building = BuildingProgress { title: "Soho".into(), time_zone: Some("UTC".into()), ..BuildingProgress::default() };
        let mut progress = SetupProgress { title: Some("Fable".into()), buildings: vec![building], people: 2, ..SetupProgress::default() };
        assert_eq!(next(&progress, Step::Organisation), "/setup/mail");
        assert_eq!(next(&progress, Step::Door), "/setup/visitors", "a rule needs a door");
        assert!(!is_usable(&progress));

        (progress.doors, progress.doors_online, progress.doors_without_egress) = (1, 1, 1);
        progress.unfinished_door = Some("soho/front".into());
        assert_eq!(next(&progress, Step::Mail), "/doors/soho/front/connect?setup=yes", "a door without a way out is not done");
        assert_eq!(next(&progress, Step::Door), "/setup/rules");
        progress.rules = 1;
        assert!(is_usable(&progress));
        progress.buildings[0].has_doors = true;
        assert_eq!(next(&progress, Step::Tablet), "/setup/fire");
        progress.buildings[0].has_fire_release = true;
        assert_eq!(next(&progress, Step::Tablet), "/setup");
        progress.buildings[0].fire_flow_gap = Some(spalla_api::access::door_modes::FireFlowGap::NeedsMesh);
        assert_eq!(next(&progress, Step::Tablet), "/setup/fire");
    }
}
