//! An entry takes the current flow of its register when it comes to a stage or an added step: a new version, or a copy with another
//! name. Its state is its fields, so only its position has to be found again, by the names of the top-level tasks.

use super::{Cursor, Interpreter};
use crate::state::instance::{Frame, TaskList};
use spalla_shared::audit::AuditAction;
use spalla_shared::diagram::stages::Stage;
use spalla_shared::flow::plan::{Plan, TaskId, TaskKind, Then};
use spalla_shared::id::Actor;
use spalla_shared::small_map::SmallMap;
use spalla_shared::value::Value;

impl Interpreter<'_, '_> {
    /// To be called between two tasks. Returns the next task if the instance has moved to another version.
    pub(super) fn take_new_version(&mut self, cursor: &mut Cursor, then: &Then) -> Option<TaskId> {
        let [Frame::List { list: TaskList::Root, index }] = *cursor.token.frames.as_slice() else { return None };
        self.change_version(cursor, |old, new| entrance(old, index as usize, then, new))
    }

    /// The same for an entry that is about to run the top-level task `task` again.
    pub(super) fn repeat_in_new_version(&mut self, cursor: &mut Cursor, task: TaskId) -> Option<TaskId> {
        self.change_version(cursor, |old, new| {
            let position = position_in(new, old, task)?;
            // A step that was still to come must not be left behind.
            let mut later = old.root.iter().skip_while(|own| **own != task).filter_map(|own| position_in(new, old, *own));
            later.all(|other| other >= position).then_some(position)
        })
    }

    /// `find_position` gets the old and the new version.
    fn change_version(&mut self, cursor: &mut Cursor, find_position: impl FnOnce(&Plan, &Plan) -> Option<usize>) -> Option<TaskId> {
        let register = &cursor.plan.process.as_ref()?.register;
        let state = &*self.context.state;
        let old = cursor.plan.clone();
        let new = state.current_flow_of_register(register).filter(|new| new.key != old.key && new.runs_in(&state.group))?.clone();
        let site = state.site_of_instance(&cursor.id);
        // After a restore, the questions about calls belong to the tasks of the old version.
        let is_in_doubt = self.instance(&cursor.id)?.lineage.doubt.is_some();
        if is_in_doubt || !state.missing_settings(&new.key, site.as_ref()).is_empty() {
            return None;
        }
        let position = find_position(&old, &new)?;
        let task = *new.root.get(position)?;

        let instance = self.instance_mut(&cursor.id)?;
        instance.flow = new.key.clone();
        instance.lineage.reach = instance.reach();
        instance.event_reach = SmallMap::default();
        // The key of a call derives from the number of its task and its run. No task of the new version may get a key that was used.
        if let Some(runs) = instance.task_runs.values().copied().max() {
            for task in new.tasks.iter().filter(|task| matches!(task.kind, TaskKind::Call(_) | TaskKind::Run(_))) {
                instance.task_runs.insert(task.id, runs);
            }
        }
        if let Some(run) = self.context.state.run_mut(&cursor.id) {
            run.hold_repetitions();
        }
        let data = Value::object([("action", Value::from("version")), ("flow", Value::from(new.key.to_string()))]);
        self.context.audit(Actor::system(), AuditAction::EntryRepaired, cursor.id.as_str(), data);
        cursor.token.frames = vec![Frame::List { list: TaskList::Root, index: u32::try_from(position).ok()? }];
        cursor.plan = new;
        Some(task)
    }
}

/// Where an entry enters `new` after the top-level task that is at `position` in `old`. Within a stage, tasks pass results to each other,
/// so only an added task is entered there.
pub(crate) fn entrance(old: &Plan, position: usize, then: &Then, new: &Plan) -> Option<usize> {
    let next = next_in_version(old, position, then, new)?;
    let task = new.task(*new.root.get(next)?)?;
    let is_added = old.tasks.iter().all(|known| known.name != task.name);
    (is_added || Stage::of(task).is_some()).then_some(next)
}

/// The position in `new` of what follows the top-level task that is at `position` in `old`, and has ended with `then`.
fn next_in_version(old: &Plan, position: usize, then: &Then, new: &Plan) -> Option<usize> {
    let find = |task: TaskId| position_in(new, old, task);
    match then {
        Then::Task(target) => find(*target),
        Then::Continue => {
            let known = find(*old.root.get(position)?)?;
            let task = new.task(*new.root.get(known)?)?;
            // A task that was skipped has not followed its `then`. One that has run may be left in another way by the new version.
            let was_skipped = old.task(*old.root.get(position)?)?.then != Then::Continue;
            let always_continues = task.then == Then::Continue && task.then_after_catch().is_none_or(|then| *then == Then::Continue);
            (was_skipped || always_continues).then_some(known + 1)
        }
        Then::Exit | Then::End => None,
    }
}

/// Where `new` has the top-level task that is `task` in `old`.
fn position_in(new: &Plan, old: &Plan, task: TaskId) -> Option<usize> {
    let name = &old.task(task)?.name;
    new.root.iter().position(|task| new.task(*task).is_some_and(|task| task.name == *name))
}
