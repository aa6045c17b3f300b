//! The limit for the nesting of data that enters the state. Deeper data could not be read again from the history or by the control plane.

use crate::legacy::Rules;
use spalla_shared::value::{DATA_DEPTH_MAX, Value};

/// The error is a sentence in which `what` names the value.
pub(crate) fn check(rules: Rules, value: &Value, what: &str) -> Result<(), String> {
    if rules.limits_depth_of_data() && !value.nests_within(DATA_DEPTH_MAX) {
        return Err(format!("{what} nested too deeply: at most {DATA_DEPTH_MAX} levels are allowed"));
    }
    Ok(())
}
