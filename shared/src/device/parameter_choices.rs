//! Parameters that have one of a few values.

use super::convention::{Parameter, Parameters};
use super::profile::Profile;
use std::collections::BTreeMap;
use std::sync::Arc;

impl Profile {
    /// The parameters that the profile declares itself, without those of its protocol.
    pub(super) fn own_parameters(&self) -> Option<&BTreeMap<Arc<str>, Parameter>> {
        let of_driver = self.driver.as_ref().map(|driver| &driver.parameters);
        of_driver.or_else(|| self.convention.as_ref().map(|convention| &convention.parameters))
    }

    /// The error names the parameter, and what it can be.
    pub fn check_choices(&self, given: &Parameters) -> Result<(), String> {
        for (name, parameter) in self.own_parameters().into_iter().flatten() {
            if let Some(value) = given.get(name).or(parameter.default.as_ref())
                && !parameter.choices.is_empty()
                && !parameter.choices.contains(value)
            {
                return Err(format!("the parameter `{name}` cannot be `{value}`; use {}", parameter.choices.join(" or ")));
            }
        }
        Ok(())
    }
}
