//! The newest semantics version that this gateway supports ([`spalla_shared::semantics`]).

use std::sync::OnceLock;

static SUPPORTED: OnceLock<u32> = OnceLock::new();

pub fn supported() -> u32 {
    *SUPPORTED.get_or_init(|| spalla_shared::semantics::VERSION)
}

/// Makes this process behave like an older or newer build, for tests of rolling upgrades. Must be called before [`supported`].
pub fn simulate_build(supported: u32) {
    SUPPORTED.set(supported).expect("the version is not in use yet");
}
