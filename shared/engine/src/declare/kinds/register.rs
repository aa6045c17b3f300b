//! Registers: a field keeps its type, because closed entries have its values for years.

use super::{AfterDeploy, Deployable, Kind, Permission, Placement, Stage, check_count, check_declared, check_rules_of, flow, replace};
use super::{semantics_of_expressions, text_list};
use crate::core::context::ApplyContext;
use crate::core::permission::Place;
use crate::declare::flow_text::any_text;
use crate::record::InstanceStatus;
use crate::registers::entries;
use crate::state::State;
use spalla_shared::flow::plan::Plan;
use spalla_shared::id::Actor;
use spalla_shared::resource::{KindOfVisit, Register, Resource, ResourceKey, ResourceKind};
use spalla_shared::value::Value;
use spalla_shared::verb::Verb;
use std::sync::Arc;

const REGISTERS_MAX: usize = 200;

impl Deployable for Register {
    fn stage(&self) -> Stage {
        Stage::Independent
    }

    fn permissions_to_declare(&self, _: &State) -> Vec<Permission> {
        vec![Permission::everywhere(Verb::Flows)]
    }

    fn check_alone(&self) -> Result<u32, String> {
        Ok(check_rules_of(self)?.max(semantics_of_expressions(self)))
    }

    fn check(&self, after: &AfterDeploy) -> Result<(), String> {
        for field in &self.fields {
            if let Some(known) = Self::find(after.state, &self.name).and_then(|known| known.field(&field.name))
                && (known.kind != field.kind || (known.unit.is_some() && known.unit != field.unit))
            {
                let meaning = known.unit.as_ref().map_or_else(|| format!("type {}", known.kind.as_str()), |unit| format!("unit {unit}"));
                return Err(format!("entries may have values of the {meaning} in `{}`; give the new field another name", field.name));
            }
            field.register.iter().try_for_each(|other| check_declared::<Self>(after, "register", other))?;
        }
        after.unchanged::<KindOfVisit>().try_for_each(|kind| super::visit_kind::check_papers(kind, after))?;
        flow::check_flows_of_register(after, self)
    }

    fn declare(&self, context: &mut ApplyContext, _: &Actor) -> bool {
        replace(&mut context.state.registers, &self.name, Arc::new(self.clone()))
    }

    fn audit_detail(&self) -> Value {
        Value::object([
            ("fields", text_list(self.fields.iter().map(|field| &field.name))),
            ("owner", self.owner.as_deref().map_or(Value::Null, Value::from)),
            ("editors", text_list(self.editors.iter().map(|role| &**role))),
            ("viewers", text_list(self.viewers.iter().map(|role| &**role))),
        ])
    }
}

impl Kind for Register {
    const PLACEMENT: Placement<Self> = Placement::AllSites;
    const IS_IN_FLOW_TESTS: bool = true;

    fn all(state: &State) -> impl Iterator<Item = &Self> {
        state.registers.values().map(|register| &**register)
    }

    fn find<'a>(state: &'a State, name: &str) -> Option<&'a Self> {
        state.registers.get(name).map(|register| &**register)
    }

    fn permission_to_read(_: &str) -> Option<(Verb, Place)> {
        None
    }

    fn is_shown_to_reviewers(_: &str) -> bool {
        true
    }

    fn check_together(state: &State, deploy: &[Resource]) -> Result<(), (Arc<str>, String)> {
        check_count::<Self>(state, deploy, REGISTERS_MAX)
    }

    fn references_to(&self, target: &ResourceKey) -> Vec<String> {
        let is_other = target.kind == ResourceKind::Register && target.name != self.name;
        let links = self.fields.iter().filter(|field| is_other && field.register.as_ref() == Some(&target.name));
        links.map(|field| format!("the field `{}` of register {} points to it; remove the field first", field.name, self.name)).collect()
    }

    fn is_named_by_flow(&self, document: &Value, _: Option<&Plan>) -> bool {
        any_text(document, &|key, text| matches!(key, "register" | "spalla/register") && *text == *self.name)
    }

    /// A building must accept what the mesh group has decided, so its master data is closed. The history keeps it.
    fn remove(context: &mut ApplyContext, name: &Arc<str>, by: &Actor) -> bool {
        let master_data = context.state.entries_of(name).filter(|(_, entry)| entry.run.is_none());
        for id in master_data.map(|(id, _)| id.clone()).collect::<Vec<_>>() {
            entries::close(context, &id, InstanceStatus::Cancelled, by);
        }
        context.state.registers.remove(name).is_some()
    }
}
