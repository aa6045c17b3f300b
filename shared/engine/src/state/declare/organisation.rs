//! The settings of the whole mesh, with their defaults.

use crate::state::State;
use spalla_shared::resource::{MailServer, VISITS_KEPT_DAYS_DEFAULT};

impl State {
    /// The name of the organisation for people. `None`: not set.
    pub fn organisation_title(&self) -> Option<&str> {
        self.organisation.as_ref()?.title.as_deref()
    }

    /// How long a visit is kept after its end.
    pub fn visits_kept_days(&self) -> u32 {
        self.organisation.as_ref().and_then(|organisation| organisation.visits_kept_days).unwrap_or(VISITS_KEPT_DAYS_DEFAULT)
    }

    /// How long a person is kept after their deactivation. `None`: until they are deleted by hand. Known in the mesh group only.
    pub fn leavers_kept_days(&self) -> Option<u32> {
        self.organisation.as_ref()?.leavers_kept_days.filter(|days| *days > 0)
    }

    /// Known in the mesh group only.
    pub fn mail_server(&self) -> Option<&MailServer> {
        self.organisation.as_ref()?.mail.as_ref()
    }

    /// Also one that is switched off.
    pub fn identity_provider(&self) -> Option<&spalla_shared::resource::IdentityProvider> {
        self.organisation.as_ref()?.single_sign_on.as_ref()
    }
}
