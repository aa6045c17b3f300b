//! The settings of the whole mesh. There is at most one resource of this kind.

use super::{Deployable, Kind, Mirror, Permission, Placement, Stage};
use crate::core::context::ApplyContext;
use crate::core::permission::Place;
use crate::declare::unused_secrets;
use crate::state::State;
use crate::visits;
use spalla_shared::id::Actor;
use spalla_shared::resource::{Organisation, ResourceKey};
use spalla_shared::semantics::BASELINE;
use spalla_shared::value::Value;
use spalla_shared::verb::Verb;
use std::borrow::Cow;
use std::sync::Arc;

impl Deployable for Organisation {
    fn stage(&self) -> Stage {
        Stage::Definitions
    }

    fn permissions_to_declare(&self, state: &State) -> Vec<Permission> {
        let mut needed = vec![Permission::everywhere(Verb::Mesh)];
        // Whoever chooses the identity provider can log in as anybody.
        if self.single_sign_on.as_ref().is_some_and(|new| state.identity_provider() != Some(new)) {
            needed.extend(Verb::ALL.map(Permission::everywhere));
        }
        needed
    }

    fn check_alone(&self) -> Result<u32, String> {
        self.check().map(|()| BASELINE).map_err(|error| error.to_string())
    }

    fn declare(&self, context: &mut ApplyContext, by: &Actor) -> bool {
        let kept_days = context.state.visits_kept_days();
        let changed = context.state.organisation.replace(Arc::new(self.clone())).as_deref() != Some(self);
        visits::register::renew_removals(context, kept_days);
        unused_secrets::remove(context, by);
        changed
    }

    fn audit_detail(&self) -> Value {
        let provider = self.single_sign_on.as_ref().filter(|provider| provider.enabled);
        let provider = provider.map(|provider| ("single_sign_on", Value::String(provider.issuer.clone())));
        let settings = [
            ("visits_kept_days", self.visits_kept_days.map_or(Value::Null, Value::from)),
            ("mail_server", self.mail.as_ref().map_or(Value::Null, |mail| Value::from(mail.title()))),
        ];
        let leavers = self.leavers_kept_days.map(|days| ("leavers_kept_days", Value::from(days)));
        Value::object(settings.into_iter().chain(provider).chain(leavers))
    }
}

impl Kind for Organisation {
    /// Site groups keep visits too.
    const PLACEMENT: Placement<Self> = Placement::AllSites;
    const IS_IN_FLOW_TESTS: bool = false;

    fn all(state: &State) -> impl Iterator<Item = &Self> {
        state.organisation.as_deref().into_iter()
    }

    fn find<'a>(state: &'a State, name: &str) -> Option<&'a Self> {
        state.organisation.as_deref().filter(|_| name == Self::NAME)
    }

    fn permission_to_read(_: &str) -> Option<(Verb, Place)> {
        Some((Verb::Mesh, Place::Everywhere))
    }

    fn is_shown_to_reviewers(_: &str) -> bool {
        true
    }

    /// Executors read the brand and the mail server in the state of the mesh group, which every gateway has.
    fn copy_for_site(&self, _: &Mirror) -> Cow<'_, Self> {
        Cow::Owned(Self {
            logo: None,
            colour: None,
            picture: None,
            mail: None,
            single_sign_on: None,
            backups: None,
            leavers_kept_days: None,
            people_list: None,
            ..self.clone()
        })
    }

    fn references_to(&self, _: &ResourceKey) -> Vec<String> {
        Vec::new()
    }

    fn remove(context: &mut ApplyContext, _: &Arc<str>, _: &Actor) -> bool {
        context.state.organisation.take().is_some()
    }
}
