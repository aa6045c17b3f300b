//! One plan in memory for each document. A gateway has the same flow in the mesh group and in the group of each site, and would otherwise
//! compile and keep it for each of them.
//!
//! A plan depends only on its document, so no caller can tell a shared plan from a new one. The table keeps no plan alive.

use super::Plan;
use crate::flow::{Diagnostic, hash};
use crate::value::Value;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};

/// By the hash of their documents.
type Plans = BTreeMap<Arc<str>, Weak<Plan>>;

impl Plan {
    /// As [`Self::compile`], but returns the plan that this process already has of the same document, if there is one.
    pub fn compile_shared(document: &Value) -> Result<Arc<Self>, Vec<Diagnostic>> {
        let hash = hash(document);
        let known = lock_plans().get(&hash).and_then(Weak::upgrade);
        if let Some(plan) = known {
            return Ok(plan);
        }
        // Without the lock, because other groups must not wait for a large flow.
        let plan = Arc::new(Self::compile(document)?);
        let mut plans = lock_plans();
        plans.retain(|_, plan| plan.strong_count() > 0);
        let entry = plans.entry(hash).or_insert_with(|| Arc::downgrade(&plan));
        Ok(entry.upgrade().unwrap_or(plan))
    }
}

fn lock_plans() -> MutexGuard<'static, Plans> {
    static PLANS: Mutex<Plans> = Mutex::new(BTreeMap::new());
    PLANS.lock().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn document(name: &str, number: u32) -> Value {
        let head = format!("document: {{ dsl: '1.0.3', namespace: sharing, name: {name}, version: '1.0.0' }}");
        crate::flow::check(&format!("{head}\ndo: [ {{ only: {{ set: {{ number: {number} }} }} }} ]")).unwrap().document
    }

    #[test]
    fn only_the_same_document_shares_a_plan_and_only_while_it_is_used() {
        let plan = Plan::compile_shared(&document("same", 1)).unwrap();
        assert!(Arc::ptr_eq(&plan, &Plan::compile_shared(&document("same", 1)).unwrap()));
        assert_ne!(plan.hash, Plan::compile_shared(&document("same", 2)).unwrap().hash);
        let weak = Arc::downgrade(&plan);
        drop(plan);
        assert!(weak.upgrade().is_none());
    }

    #[test]
    fn a_changed_plan_is_not_shared() {
        let mut changed = Plan::compile_shared(&document("changed", 1)).unwrap();
        Arc::make_mut(&mut changed).enable_simulation();
        assert!(changed.unattended);
        assert!(!Plan::compile_shared(&document("changed", 1)).unwrap().unattended);
    }
}
