//! Connects the queue for mail with the groups: what is out of date is not sent, and a visit records a late delivery.

use super::mail_server::MailSettings;
use spalla_consensus::{GroupRef, Mesh};
use spalla_engine::command::VisitCommand;
use spalla_engine::state::journey::{StepKind, VisitAction};
use spalla_engine::{Command, State};
use spalla_shared::id::Actor;
use spalla_systems::mail::{Mailer, Occasion, QueueOwner};
use spalla_systems::secrets::SecretFolder;
use std::sync::Weak;

pub struct DeferredMail {
    pub mesh: Weak<Mesh>,
    pub mail: MailSettings,
    pub secrets: SecretFolder,
}

impl DeferredMail {
    fn group(&self, occasion: &Occasion) -> Option<GroupRef> {
        self.mesh.upgrade()?.group(&occasion.group)
    }
}

impl QueueOwner for DeferredMail {
    fn mailer(&self) -> Option<Mailer> {
        self.mail.mailer(&self.secrets)
    }

    fn has_ended(&self, occasion: &Occasion) -> bool {
        // After a restart, the state can be older than the letter.
        let group = self.group(occasion).filter(|group| group.applied_index() >= occasion.index);
        group.is_some_and(|group| has_ended(&group.state().read(), occasion))
    }

    async fn record_delivery(&self, occasion: &Occasion) {
        let (Some(group), Some(visit), Some(step)) = (self.group(occasion), &occasion.visit, &occasion.step) else { return };
        let action = VisitAction::Note { kind: StepKind::MessageSent, subject: Some(step.clone()), text: None };
        let command = VisitCommand::Act { visits: vec![visit.clone()], action, by: Actor::system() };
        if let Err(error) = group.propose(Command::Visit(Box::new(command))).await {
            tracing::warn!(%visit, %error, "cannot record that a deferred mail was delivered");
        }
    }
}

fn has_ended(state: &State, occasion: &Occasion) -> bool {
    let visit = occasion.visit.as_ref().and_then(|id| state.visit(id));
    let is_withdrawn = occasion.pass.is_some() && visit.is_none_or(|visit| visit.state.has_ended() || visit.credential != occasion.pass);
    is_withdrawn || occasion.work_item.as_ref().is_some_and(|id| !state.is_work_item_open(id))
}

#[cfg(test)]
mod tests {
    use super::*;
    use spalla_engine::state::visit::{Visit, VisitState};
    use spalla_shared::id::{GroupId, WorkItemId};
    use spalla_shared::time::Timestamp;

    #[test]
    fn an_answered_question_and_a_pass_that_has_ended_are_out_of_date() {
        for (visit_state, pass, question, expected) in [
            (VisitState::Inside, Some("pass"), None, false),
            (VisitState::Inside, Some("former"), None, true),
            (VisitState::Gone, Some("pass"), None, true),
            (VisitState::Refused, None, None, false),
            (VisitState::Inside, None, Some(WorkItemId::new("answered")), true),
        ] {
            let mut state = State::new(GroupId::mesh());
            state.visits.insert("v".into(), Visit { state: visit_state, credential: Some("pass".into()), ..Visit::new(Timestamp(0)) });
            let occasion = Occasion {
                group: GroupId::mesh(),
                index: 0,
                work_item: question,
                visit: Some("v".into()),
                pass: pass.map(Into::into),
                step: None,
            };
            assert_eq!(has_ended(&state, &occasion), expected, "{occasion:?}");
        }
    }
}
