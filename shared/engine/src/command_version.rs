//! Which semantics version introduced a command. A build that cannot decode a log entry stops, so a command may enter the log only when all
//! gateways know it.

use super::command::{
    AntiPassbackCommand, CallsCommand, ChangeCommand, ClientAuditAction, Command, IdentityCommand, MemberCommand, MusterCommand,
    OperatorAction, RelayCommand, SecretCommand, SiteCommand, StagedCommand, UplinkCommand, VisitCommand, WorkItemAction,
};
use super::state::State;
use super::state::identity::{ApiToken, TokenChange};
use super::state::journey::VisitAction;
use super::state::pending_change::FlowAction;
use crate::Rejection;
use crate::core::semantics::require;
use spalla_shared::semantics::{BASELINE, JOURNEYS, MESH_SECRETS, STAGED_DEPLOYS};

/// Commands that the first builds did not know.
const SECOND: u32 = 2;
/// The last version in which handlers refused their commands themselves.
const THIRD: u32 = 3;

/// The version whose builds know all permissions of the token.
fn since_of_token(token: &ApiToken) -> u32 {
    token.allows.iter().map(|verb| spalla_shared::semantics::since("role", &format!("allows={verb}"))).fold(SECOND, u32::max)
}

impl Command {
    /// The version whose builds can decode this command. Each new variant, also of a nested type, belongs into a new version.
    pub fn since(&self) -> u32 {
        match self {
            Self::Deploy { checked, .. } => checked.semantics,
            Self::Delete { checked, .. } => checked.semantics.max(SECOND),
            Self::Feed(super::command::FeedCommand::Page { changes, .. }) => {
                changes.iter().map(|change| change.since()).max().unwrap_or(SECOND)
            }
            Self::ConnectionAlarm { .. } => spalla_shared::semantics::CONNECTOR_RULES,
            Self::ReportProblem { .. } => spalla_shared::semantics::PROBLEMS,
            Self::GroupMembers { .. } => spalla_shared::semantics::DOORS,
            Self::WorkItem { action, .. } => match action {
                WorkItemAction::Choose { .. } | WorkItemAction::Complete { .. } | WorkItemAction::Claim => BASELINE,
                WorkItemAction::DecideChange { .. } => SECOND,
                WorkItemAction::Answer(_) => spalla_shared::semantics::WORK_FORMS,
                WorkItemAction::Alarm(_) => spalla_shared::semantics::DOORS,
                WorkItemAction::ChooseByLink { .. } | WorkItemAction::CompleteByLink { .. } | WorkItemAction::RecordLinks { .. } => {
                    spalla_shared::semantics::GOVERNANCE
                }
            },
            Self::AuditClients { entries, .. } => entries.iter().map(|entry| entry.action.since()).max().unwrap_or(BASELINE),
            Self::Site(command) => match command {
                SiteCommand::Mirror { semantics, .. } => *semantics,
                SiteCommand::KnownContacts { .. } => spalla_shared::semantics::DOORS,
                SiteCommand::ForwardEvent { .. } => spalla_shared::semantics::SITE_FIRST,
                SiteCommand::RenewOfflineLease { .. } | SiteCommand::OfflineEvent { .. } | SiteCommand::RemoveNodes { .. } => BASELINE,
            },
            Self::Operator { action, .. } => match action {
                OperatorAction::Cancel { .. }
                | OperatorAction::Suspend
                | OperatorAction::Resume
                | OperatorAction::Retry
                | OperatorAction::Skip { .. }
                | OperatorAction::SetContext { .. } => BASELINE,
                OperatorAction::Trust => spalla_shared::semantics::GOVERNANCE,
            },
            Self::Flow { action, .. } => match action {
                FlowAction::Enable | FlowAction::Disable | FlowAction::Remove => BASELINE,
            },
            Self::Uplink(command) => match command {
                UplinkCommand::Acknowledge { .. } | UplinkCommand::AcquireLease { .. } | UplinkCommand::ReleaseLease { .. } => BASELINE,
            },
            Self::Relay(command) => match command {
                RelayCommand::Deliver { .. } | RelayCommand::Acknowledge { .. } => BASELINE,
            },
            Self::Member(command) => match command {
                MemberCommand::AddInitialMembers { .. }
                | MemberCommand::Invite { .. }
                | MemberCommand::Join { .. }
                | MemberCommand::Remove { .. }
                | MemberCommand::Recover { .. }
                | MemberCommand::StartIncarnation { .. } => BASELINE,
                MemberCommand::RecordStandIn { .. } => spalla_shared::semantics::STAND_INS,
            },
            Self::Secret(command) => match command {
                SecretCommand::Declare { checked, .. } => checked.semantics.max(MESH_SECRETS),
                SecretCommand::SetKeys { .. } | SecretCommand::Reseal { .. } | SecretCommand::CreateBadgeKey { .. } => MESH_SECRETS,
            },
            Self::Staged(command) => match command {
                StagedCommand::Commit { command, .. } => command.since().max(STAGED_DEPLOYS),
                StagedCommand::Add { .. } | StagedCommand::Prioritise { .. } | StagedCommand::Discard { .. } => STAGED_DEPLOYS,
            },
            Self::AntiPassback(command) => match command {
                AntiPassbackCommand::SiteUnreachable { .. }
                | AntiPassbackCommand::SiteCaughtUp { .. }
                | AntiPassbackCommand::Forgive { .. } => BASELINE,
                AntiPassbackCommand::Confirm { .. } => spalla_shared::semantics::PASSAGES,
            },
            Self::StartInstance { .. }
            | Self::Event { .. }
            | Self::DeviceConnection { .. }
            | Self::NodeUp { .. }
            | Self::EffectAttempt { .. }
            | Self::EffectDone { .. }
            | Self::TimersDue
            | Self::ResumeYielded
            | Self::ReportSemantics { .. }
            | Self::EnableSemantics { .. } => BASELINE,
            Self::Identity(IdentityCommand::ChangeApiToken { change: TokenChange::Add { token, .. }, .. }) => {
                since_of_token(token).max(spalla_shared::semantics::GOVERNANCE)
            }
            Self::Identity(IdentityCommand::ChangeApiToken { .. } | IdentityCommand::NameGroup { .. }) => {
                spalla_shared::semantics::GOVERNANCE
            }
            Self::Identity(IdentityCommand::ChangeReach { .. }) => spalla_shared::semantics::CHANNELS,
            Self::Identity(IdentityCommand::AddApiToken { token, .. }) => since_of_token(token),
            Self::Change(ChangeCommand::Propose { checked, .. } | ChangeCommand::Override { checked, .. }) => checked.semantics.max(SECOND),
            Self::Muster(
                MusterCommand::RecordMessage { .. }
                | MusterCommand::RecordLinks { .. }
                | MusterCommand::Label { .. }
                | MusterCommand::Finish { not_seen: Some(_), .. },
            ) => spalla_shared::semantics::DOORS,
            Self::Identity(_)
            | Self::ReportOutages { .. }
            | Self::VisitorLeft { .. }
            | Self::Muster(_)
            | Self::Feed(_)
            | Self::SkipEntry(_)
            | Self::Erase { .. } => SECOND,
            Self::Visit(command) if matches!(**command, VisitCommand::Act { action: VisitAction::UndoCheckIn, .. }) => {
                spalla_shared::semantics::UNDONE_CHECK_INS
            }
            Self::Visit(_) | Self::WatchList(_) => JOURNEYS,
            Self::People { .. } => spalla_shared::semantics::GOVERNANCE,
            Self::Planned { command, .. } => command.since().max(spalla_shared::semantics::PLANS),
            Self::PlanPart(_) | Self::ReviewLeavers => spalla_shared::semantics::PLANS,
            Self::Register(_) => spalla_shared::semantics::REGISTERS,
            Self::Emergency(_) => spalla_shared::semantics::EMERGENCY_PLANS,
            Self::DeclineVersion { .. } => spalla_shared::semantics::DECLINED_VERSIONS,
            Self::ReportReadings { .. } | Self::SealReadings(_) => spalla_shared::semantics::MONITORS,
            Self::Press(_) => spalla_shared::semantics::BUTTONS,
            Self::ReportTimeOfDay { .. } => spalla_shared::semantics::TIME_OF_DAY,
            Self::Sweep => spalla_shared::semantics::GOVERNANCE,
            Self::Block(_) => spalla_shared::semantics::DOORS,
            Self::DoorReports { .. } | Self::EvacuationReport(_) => spalla_shared::semantics::DOORS,
            Self::Calls(_) | Self::ReportLockdowns { .. } => spalla_shared::semantics::GOVERNANCE,
            Self::Hold(_) | Self::Ledger { .. } | Self::TestDevice { .. } => spalla_shared::semantics::DOORS,
        }
    }

    /// Fails with `unsupported` while a gateway of the group runs a build that cannot decode this command.
    pub fn check_known(&self, state: &State) -> Result<(), Rejection> {
        let since = self.since();
        let knows = |reported: Option<&u32>| reported.copied().unwrap_or(BASELINE) >= since;
        if since <= state.semantics || state.nodes.keys().all(|node| knows(state.supported_semantics.get(node))) {
            return Ok(());
        }
        require(state, since)
    }

    /// Fails with `unsupported` if the command is in the log before its version is in force: [`Self::check_known`] admits it as soon as all
    /// gateways can decode it. `apply` calls this before any handler.
    pub(crate) fn check_in_force(&self, state: &State) -> Result<(), Rejection> {
        match self.needs(state) {
            // Also for the conversion of the first release, which enables the baseline in a state that has no version yet.
            BASELINE => Ok(()),
            version => require(state, version),
        }
    }

    /// The version that must be in force. For a new command, that is [`Self::since`]. Releases have applied some commands earlier, or have
    /// refused them for another reason first, and old logs replay with those replies.
    fn needs(&self, state: &State) -> u32 {
        let since = self.since();
        let is_site = state.group.site().is_some();
        match self {
            // Their handlers check the version of the resources, after other effects and refusals.
            Self::Deploy { .. } | Self::Change(_) => BASELINE,
            Self::Secret(SecretCommand::Declare { .. }) => MESH_SECRETS,
            Self::Staged(StagedCommand::Commit { .. }) => STAGED_DEPLOYS,
            Self::Site(SiteCommand::Mirror { .. } | SiteCommand::KnownContacts { .. }) if !is_site => BASELINE,
            _ if since > THIRD => since,
            Self::Feed(_) => SECOND,
            Self::Calls(CallsCommand::SetSeed { .. }) if state.calls.seed.is_none() => since,
            Self::Muster(MusterCommand::RecordMessage { .. }) => since,
            Self::Muster(MusterCommand::Label { .. } | MusterCommand::RecordLinks { .. }) if is_site && state.semantics >= SECOND => since,
            Self::Identity(
                IdentityCommand::RevokeSigningKeys { .. }
                | IdentityCommand::AddMachineLogin { .. }
                | IdentityCommand::AddPasskey { .. }
                | IdentityCommand::LogInWithProvider { .. }
                | IdentityCommand::ChangeApiToken { .. }
                | IdentityCommand::NameGroup { .. },
            ) => since,
            Self::AuditClients { .. }
            | Self::Calls(_)
            | Self::DoorReports { .. }
            | Self::EvacuationReport(_)
            | Self::Identity(_)
            | Self::Member(_)
            | Self::Muster(_)
            | Self::Operator { .. }
            | Self::ReportOutages { .. }
            | Self::SkipEntry(_)
            | Self::VisitorLeft { .. }
            | Self::WorkItem { .. } => BASELINE,
            _ => since,
        }
    }
}

impl ClientAuditAction {
    fn since(self) -> u32 {
        match self {
            Self::LoginDenied | Self::PublishDenied | Self::SubscribeDenied | Self::DeviceCommandSent => BASELINE,
            Self::RequestDenied | Self::CredentialTokenRead | Self::AuditExported | Self::AuditArchived | Self::HistoryDeleted => SECOND,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::state::Node;
    use spalla_shared::id::{Actor, GroupId, InstanceId, NodeId, SiteId};
    use spalla_shared::time::Timestamp;

    #[test]
    fn a_new_command_waits_until_no_gateway_runs_an_older_build() {
        let mut state = State::new(GroupId::mesh());
        let new = Command::VisitorLeft { instance: InstanceId::new("1"), by: Actor::system() };
        let old = Command::TimersDue;
        assert!(new.check_known(&state).is_ok(), "a new mesh");
        for node in [1, 2] {
            let started = Node { site: SiteId::new("hq"), boot: 1, version: "1".into(), api: None, up_at: Timestamp(0) };
            state.nodes.insert(NodeId(node), started);
        }
        state.supported_semantics.insert(NodeId(1), SECOND);
        let refused = new.check_known(&state).expect_err("gateway 2 runs an older build");
        assert!(&*refused.code == "unsupported" && refused.message.contains("gateway 2"), "{refused:?}");
        assert!(old.check_known(&state).is_ok());
        state.supported_semantics.insert(NodeId(2), SECOND);
        assert!(new.check_known(&state).is_ok(), "all gateways know it, although the version is not in force yet");
    }
}
