//! Proposes changes of single fields of people.

use super::change_control::{Reason, deploy_or_hold};
use super::deploy::{DeployError, Deployed, propose};
use spalla_consensus::GroupRef;
use spalla_engine::declare::validation;
use spalla_engine::people::edits;
use spalla_engine::state::person_change::PeopleChange;
use spalla_engine::{Command, State};
use spalla_shared::id::Actor;
use spalla_shared::resource::{Person, Resource};

/// `apply` derives the people from the change, so it undoes no other deploy. `reason` is for approvers.
pub async fn change(group: &GroupRef, change: PeopleChange, by: &Actor, reason: &str) -> Result<Deployed, DeployError> {
    let has_sources = group.state().read().rules().merges_people_by_field();
    if has_sources {
        let receipt = group.propose(Command::People { change: Box::new(change), reason: reason.into(), by: by.clone() }).await?;
        return Ok(Deployed::new(receipt.index, receipt.reply?));
    }
    // Old semantics have no blocks, so a deactivation must work. They know only whole people, which are derived again whenever something
    // else was declared first.
    let reason = Reason { text: reason.into(), ..Reason::default() };
    propose(group, |state: &State| -> Result<Command, DeployError> {
        edits::check(state, &change)?;
        let declare = |person: Person| {
            let was_active = !state.is_deactivated(&person.id);
            Resource::Person(Person { active: person.active.filter(|active| *active != was_active), ..person })
        };
        let people = edits::after(state, &change).into_iter().map(declare).collect();
        Ok(deploy_or_hold(state, validation::deploy(state, people, by.clone())?, &reason)?)
    })
    .await
}
