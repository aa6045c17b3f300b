//! Brings what versions 1 and 2 have left in the state into the form that later versions expect.

use crate::core::context::ApplyContext;
use crate::core::standing::{has_standing, is_backed};
use crate::declare::proposal::{premises, proposers};
use crate::emergencies::lost_modes;
use crate::emergencies::orders::{implied_by, instance_started};
use crate::flows::policy::history::{approval, change_history};
use crate::legacy::Rules;
use crate::people::identity::token_expiry;
use crate::people::identity::tokens::forget;
use crate::state::State;
use crate::state::identity::TokenKind;
use crate::state::pending_change::PendingChange;
use crate::state::work_item::WorkItem;
use spalla_shared::id::InstanceId;

/// Follows an accepted `EnableSemantics`, up to version 3 also a repeated one. `before`: the rules until this entry.
pub(crate) fn adopt(context: &mut ApplyContext, before: Rules) {
    // A second adoption would lock a building down again whose lockdown has ended while its flow still runs.
    if before >= Rules::of_version(3) && context.state.rules() > Rules::of_version(3) {
        return;
    }
    if !before.expires_personal_data() && context.state.rules().expires_personal_data() {
        begin_retention(context.state);
    }
    adopt_lockdowns(context);
    lost_modes::end_at_known_doors(context.state);
    adopt_open_questions(context);
    adopt_tokens(context);
    adopt_pending_changes(context);
}

fn begin_retention(state: &mut State) {
    state.retention.upgraded_at = (!state.visits.is_empty()).then_some(state.clock);
    state.retention.earlier_erasures = state.erasures.keys().cloned().collect();
}

/// Covers the lockdowns that are running when door modes come into force.
fn adopt_lockdowns(context: &mut ApplyContext) {
    let flows = context.state.flows_with_form("lockdown");
    let running = context.state.instances.values().filter(|instance| flows.contains(&instance.flow));
    let new = running.filter(|instance| implied_by(context.state, &instance.id).is_none());
    let new: Vec<InstanceId> = new.map(|instance| instance.id.clone()).collect();
    new.iter().for_each(|id| instance_started(context, id));
}

/// Votes on questions that are still open count only if those are decided their way.
fn adopt_open_questions(context: &mut ApplyContext) {
    if !context.state.rules().approvals_belong_to_questions() {
        return;
    }
    let votes = |item: &WorkItem| Some((item.owner.instance()?.clone(), item.votes.iter().map(approval).collect::<Vec<_>>()));
    let open: Vec<_> = context.state.work_items.values().filter(|item| !item.votes.is_empty()).filter_map(votes).collect();
    for (instance, votes) in open {
        change_history(context, &instance, |history| history.approvals.retain(|vote| !votes.contains(vote)));
    }
}

/// Stores whom each token belongs to, while the tokens that created it still exist.
fn adopt_tokens(context: &mut ApplyContext) {
    if !context.state.rules().tokens_have_owners() {
        return;
    }
    let identity = &mut context.state.identity;
    let kinds: Vec<TokenKind> = identity.api_tokens.values().map(|token| identity.kind_of(token)).collect();
    identity.api_tokens.values_mut().zip(kinds).for_each(|(token, kind)| token.kind = Some(kind));
    let state = &*context.state;
    let ended = state.identity.api_tokens.values().filter(|token| token.expires_at <= state.clock || !is_backed(state, token));
    for name in ended.map(|token| token.name.clone()).collect::<Vec<_>>() {
        forget(context.state, &name);
    }
    let state = &*context.state;
    let void = state.identity.login_codes.iter().filter(|(_, code)| !has_standing(state, &code.by));
    for code in void.map(|(code, _)| code.clone()).collect::<Vec<_>>() {
        context.state.identity.login_codes.remove(&code);
    }
    token_expiry::review(context);
}

/// Gives the changes that wait what later ones get when they are proposed.
fn adopt_pending_changes(context: &mut ApplyContext) {
    let state = &*context.state;
    let older = state.pending_changes.iter().filter(|(_, pending)| state.rules().changes_have_premises() && pending.premises.is_none());
    let completed = older.map(|(id, pending)| {
        let premises = (!pending.is_in_effect).then(|| premises(state, &pending.change, &pending.by));
        (id.clone(), PendingChange { premises, proposers: &pending.proposers | &proposers(state, &pending.by), ..pending.clone() })
    });
    let completed: Vec<_> = completed.collect();
    context.state.pending_changes.extend(completed);
}
