//! Which texts of a command come from outside and can reach a flow: see [`spalla_shared::outside_text`]. Used by the gateway that proposes the
//! command, never by `apply`.

use super::command::{
    ChangeCommand, Command, FeedChange, FeedCommand, IdentityCommand, MusterCommand, OperatorAction, SecretCommand, SiteCommand,
    StagedCommand, VisitCommand, WorkItemAction,
};
use super::state::effect::Outcome;
use super::state::journey::{Terms, VisitAction};
use super::state::pending_change::Change;
use spalla_shared::outside_text::{Edit, Texts, mark};

impl Command {
    /// A new command has a line here: does it carry text that a person or another system has entered?
    pub fn mark_outside_text(&mut self) {
        let mark: Edit = &mark;
        match self {
            Self::StartInstance { input, .. } => input.edit_texts(mark),
            Self::Press(press) => {
                press.input.edit_texts(mark);
                press.added.iter_mut().for_each(|added| added.input.edit_texts(mark));
            }
            Self::Event { event, .. } | Self::Site(SiteCommand::OfflineEvent { event, .. }) => event.edit_texts(mark),
            Self::WorkItem { action, .. } => match action {
                WorkItemAction::Choose { choice, comment }
                | WorkItemAction::ChooseByLink { choice, comment }
                | WorkItemAction::DecideChange { choice, comment, .. } => {
                    choice.edit_texts(mark);
                    comment.edit_texts(mark);
                }
                WorkItemAction::Complete { answers, comment } | WorkItemAction::CompleteByLink { answers, comment } => {
                    answers.edit_texts(mark);
                    comment.edit_texts(mark);
                }
                WorkItemAction::Answer(answer) => {
                    [&mut answer.choice, &mut answer.comment].into_iter().for_each(|text| text.edit_texts(mark));
                    [&mut answer.answers, &mut answer.checks].into_iter().for_each(|value| value.edit_texts(mark));
                }
                WorkItemAction::Claim | WorkItemAction::RecordLinks { .. } | WorkItemAction::Alarm(_) => {}
            },
            Self::Operator { action: OperatorAction::Cancel { reason }, .. } => reason.edit_texts(mark),
            Self::Operator { action: OperatorAction::Skip { output }, .. } => output.edit_texts(mark),
            Self::Feed(FeedCommand::Page { changes, .. }) => changes.iter_mut().for_each(|change| change.edit_texts(mark)),
            Self::Feed(FeedCommand::Failed { problem, .. }) => problem.edit_texts(mark),
            Self::Identity(IdentityCommand::LogInWithProvider { name, .. }) => name.edit_texts(mark),
            Self::Identity(IdentityCommand::NameGroup { group: Some(group), .. }) => group.name.edit_texts(mark),
            Self::Muster(MusterCommand::Mark { marks, .. }) => marks.iter_mut().for_each(|new| new.name.edit_texts(mark)),
            Self::ReportReadings { reports } => {
                reports.iter_mut().flat_map(|report| &mut report.readings).for_each(|(_, value)| value.edit_texts(mark));
            }
            Self::ReportProblem { problem, .. } => {
                let mut text = std::sync::Arc::<str>::from(problem.text.as_str());
                text.edit_texts(mark);
                problem.text = text.to_string();
            }
            Self::People { change, .. } => change.edit_texts(mark),
            Self::Register(command) => command.edit_texts(mark),
            Self::Visit(command) => command.edit_texts(mark),
            Self::Deploy { resources, .. }
            | Self::Secret(SecretCommand::Declare { resources, .. })
            | Self::Staged(StagedCommand::Add { resources, .. })
            | Self::Change(
                ChangeCommand::Propose { change: Change::Resources(resources), .. }
                | ChangeCommand::Override { change: Change::Resources(resources), .. },
            ) => resources.iter_mut().for_each(|resource| resource.edit_texts(mark)),
            // Both can contain placeholders of the flow as well, so whoever makes the command marks the rest: the executor of the effect,
            // and the API for a new context.
            Self::EffectDone { .. } | Self::Operator { .. } => {}
            // Made from a command that is marked already.
            Self::Planned { .. } | Self::PlanPart(_) | Self::ReviewLeavers => {}
            // Copied from the log of another group.
            Self::Relay(_) | Self::Site(_) => {}
            // No text, or none that reaches a flow.
            Self::DeviceConnection { .. }
            | Self::NodeUp { .. }
            | Self::EffectAttempt { .. }
            | Self::TimersDue
            | Self::ResumeYielded
            | Self::Flow { .. }
            | Self::DeclineVersion { .. }
            | Self::Uplink(_)
            | Self::ReportSemantics { .. }
            | Self::AuditClients { .. }
            | Self::EnableSemantics { .. }
            | Self::Identity(_)
            | Self::Secret(_)
            | Self::Member(_)
            | Self::Change(_)
            | Self::Staged(_)
            | Self::AntiPassback(_)
            | Self::ReportOutages { .. }
            | Self::DoorReports { .. }
            | Self::SealReadings(_)
            | Self::EvacuationReport(_)
            | Self::VisitorLeft { .. }
            | Self::WatchList(_)
            | Self::Block(_)
            | Self::GroupMembers { .. }
            | Self::Hold(_)
            | Self::Ledger { .. }
            | Self::TestDevice { .. }
            | Self::Calls(_)
            | Self::ReportLockdowns { .. }
            | Self::Emergency(_)
            | Self::Muster(_)
            | Self::Feed(_)
            | Self::ConnectionAlarm { .. }
            | Self::SkipEntry(_)
            | Self::Erase { .. }
            | Self::ReportTimeOfDay { .. }
            | Self::Sweep
            | Self::Delete { .. } => {}
        }
    }
}

impl Texts for VisitCommand {
    fn edit_texts(&mut self, edit: Edit) {
        match self {
            Self::Invite { booking, .. } | Self::WalkIn { booking, .. } => {
                let visitor = &mut booking.visitor;
                visitor.name.edit_texts(edit);
                [&mut visitor.company, &mut visitor.email, &mut visitor.phone, &mut booking.note]
                    .into_iter()
                    .for_each(|text| text.edit_texts(edit));
                booking.terms.edit_texts(edit);
            }
            Self::Act { action, .. } => match action {
                VisitAction::Change(terms) => terms.edit_texts(edit),
                VisitAction::Correct { visitor, .. } => {
                    visitor.name.edit_texts(edit);
                    [&mut visitor.company, &mut visitor.email, &mut visitor.phone].into_iter().for_each(|text| text.edit_texts(edit));
                }
                VisitAction::Cancel { reason } => reason.edit_texts(edit),
                // No text, or none that reaches a flow.
                VisitAction::Remind
                | VisitAction::ScreenAgain
                | VisitAction::CheckIn { .. }
                | VisitAction::UndoCheckIn
                | VisitAction::CheckId { .. }
                | VisitAction::CheckDocument(_)
                | VisitAction::RequestBadge { .. }
                | VisitAction::StartBadge { .. }
                | VisitAction::OpenEarly
                | VisitAction::Sign(_)
                | VisitAction::CheckOut { .. }
                | VisitAction::Note { .. } => {}
            },
            // Copied from the mesh group.
            Self::Adopt { .. } | Self::Recover { .. } => {}
        }
    }
}

impl Texts for Terms {
    fn edit_texts(&mut self, edit: Edit) {
        self.room.edit_texts(edit);
        self.plate.edit_texts(edit);
        self.values.edit_texts(edit);
    }
}

impl Texts for FeedChange {
    fn edit_texts(&mut self, edit: Edit) {
        match self {
            Self::Unchanged { id } | Self::Deleted { id } => id.edit_texts(edit),
            Self::Changed { id, data, .. } | Self::Closed { id, data, .. } => {
                id.edit_texts(edit);
                data.edit_texts(edit);
            }
            Self::Keyed { key, id, data, .. } => {
                [key, id].into_iter().for_each(|text| text.edit_texts(edit));
                data.iter_mut().for_each(|data| data.edit_texts(edit));
            }
            Self::Leaver { id, name } => [id, name].into_iter().for_each(|text| text.edit_texts(edit)),
            Self::Skipped { id, problem } => [id, problem].into_iter().for_each(|text| text.edit_texts(edit)),
        }
    }
}

impl Texts for Outcome {
    fn edit_texts(&mut self, edit: Edit) {
        match self {
            Self::Done { output } => output.edit_texts(edit),
            Self::Failed { problem } => {
                problem.title.edit_texts(edit);
                problem.detail.edit_texts(edit);
            }
            Self::Unknown { detail } => detail.edit_texts(edit),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use spalla_shared::outside_text::has_placeholder;

    /// The commands as JSON; `T` is what somebody has typed.
    const OUTSIDE: &str = r#"
        {"StartInstance": {"flow": {"namespace": "a", "name": "b", "version": null}, "input": {"T": ["T"]}, "key": "", "by": "x"}}
        {"Event": {"event": EVENT, "historical": false}}
        {"Site": {"OfflineEvent": {"event": EVENT, "historical": false, "access": null}}}
        {"WorkItem": {"id": "1", "action": {"Choose": {"choice": "T", "comment": "T"}}, "by": "x", "key": ""}}
        {"WorkItem": {"id": "1", "action": {"Complete": {"answers": {"a": "T"}, "comment": "T"}}, "by": "x", "key": ""}}
        {"Operator": {"instance": "1", "action": {"Cancel": {"reason": "T"}}, "by": "x"}}
        {"Operator": {"instance": "1", "action": {"Skip": {"output": "T"}}, "by": "x"}}
        {"Feed": {"Page": {"connection": "a", "feed": "b", "run": 1, "part": 0, "is_full": true, "changes": CHANGES, "page": null, "cursor": null, "is_last": true}}}
        {"Feed": {"Failed": {"connection": "a", "feed": "b", "problem": "T"}}}
        {"Identity": {"LogInWithProvider": {"subject": "a", "person": "b", "name": "T", "roles": []}}}
        {"Muster": {"Mark": {"marks": [{"id": "1", "person": "a", "name": "T", "state": null, "at": 0}], "by": "x"}}}
        {"Visit": {"Invite": {"id": "1", "booking": BOOKING, "repeats": [], "by": "x"}}}
        {"Visit": {"WalkIn": {"id": "1", "booking": BOOKING, "proof": "name", "is_id_checked": false, "by": "x"}}}
        {"Visit": {"Act": {"visits": [], "action": {"Change": TERMS}, "by": "x"}}}
        {"Visit": {"Act": {"visits": [], "action": {"Cancel": {"reason": "T"}}, "by": "x"}}}
        {"People": {"change": {"source": "scim", "edits": [{"id": "a", "is_new": false, "values": [["name", "T"], [{"contact": "phone"}, "T"]]}]}, "reason": "", "by": "x"}}
        {"Staged": {"Add": {"id": "1", "part": 0, "resources": RESOURCES}}}
        {"Deploy": {"resources": RESOURCES, "checked": CHECKED, "by": "x"}}
        {"Change": {"Propose": {"change": {"resources": RESOURCES}, "checked": CHECKED, "by": "x", "reason": "", "approvals": []}}}"#;
    const PARTS: [(&str, &str); 7] = [
        (
            "BOOKING",
            r#"{"flow": "a/b", "kind": "invited", "visitor": {"name": "T", "company": "T", "email": "T", "phone": "T"}, "note": "T", "terms": TERMS}"#,
        ),
        ("TERMS", r#"{"from": 0, "until": 1, "is_daily": false, "room": "T", "plate": "T"}"#),
        ("EVENT", r#"{"id": "T", "source": "webhook:a", "type": "b", "subject": "T", "time": 0, "data": "T", "extensions": {"a": "T"}}"#),
        ("CHANGES", r#"[{"Changed": {"id": "T", "digest": 1, "data": "T"}}, {"Deleted": {"id": "T"}}]"#),
        ("CHECKED", r#"{"semantics": 1, "declared_index": 0}"#),
        (
            "RESOURCES",
            r#"[{"kind": "person", "id": "a", "name": "T", "contact": {"phone": "T"}}, {"kind": "device", "id": "a/b", "profile": "c", "title": "T"},
                {"kind": "site", "name": "a", "title": "T", "address": "T"}, {"kind": "organisation", "title": "T"}]"#,
        ),
        (r#""T""#, r#""spalla-link[anna]""#),
    ];

    #[test]
    fn no_outside_text_enters_the_log_as_a_placeholder() {
        for line in OUTSIDE.trim().lines() {
            let json = PARTS.iter().fold(line.to_owned(), |json, (name, part)| json.replace(name, part));
            let mut command: Command = serde_json::from_str(&json).unwrap_or_else(|error| panic!("{error}: {json}"));
            assert!(has_placeholder(&format!("{command:?}")));
            command.mark_outside_text();
            assert!(!has_placeholder(&format!("{command:?}")), "{command:?}");
        }
    }
}
