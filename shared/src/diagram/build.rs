//! Converts a flow plan to the diagram model: task lists with jumps become sequences and decisions with branches.
//!
//! Each task is drawn once; a jump to a task that is already drawn becomes a reference to it. The recursion is as deep as the document
//! is nested.

use super::describe::{events, kind_label, step};
use super::model::{Block, Kind, Model, Step};
use super::wording;
use crate::flow::plan::{Case, DurationSpec, Plan, Schedule, Task, TaskId, TaskKind, Then, Try};
use crate::unicode::Case as _;
use std::collections::{BTreeMap, BTreeSet};

pub fn model(plan: &Plan) -> Model {
    let builder = Builder { plan };
    Model {
        title: plan.title.to_string(),
        flow: plan.key.to_string(),
        start: start(plan),
        body: builder.list(&plan.root, true),
        limit: plan.timeout.as_ref().map(|limit| format!("must finish within {}", wording::duration(limit))),
    }
}

fn start(plan: &Plan) -> String {
    match &plan.schedule {
        None => "Starts on request".into(),
        Some(Schedule::On(consume)) => format!("Starts when: {}", events(consume)),
        Some(Schedule::Cron(cron)) => format!("Starts on schedule: {cron} (local time)"),
        Some(Schedule::Daily(setting)) => format!("Starts each day at ‹{}› (local time)", wording::lower_words(setting)),
        Some(Schedule::Every { millis }) => format!("Starts every {}", wording::millis_in_words(*millis)),
        Some(Schedule::After { millis }) => format!("Starts {} after the previous run ended", wording::millis_in_words(*millis)),
    }
}

struct Builder<'p> {
    plan: &'p Plan,
}

/// Traversal of one task list.
struct Traversal<'l> {
    list: &'l [TaskId],
    drawn: BTreeSet<usize>,
    /// Whether this is the top-level list, whose end is the end of the flow.
    root: bool,
}

/// Where the flow continues.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Next {
    /// At this index of the list.
    Task(usize),
    /// After the list.
    Exit,
    End,
}

impl<'p> Builder<'p> {
    fn task(&self, id: TaskId) -> Option<&'p Task> {
        self.plan.tasks.get(usize::try_from(id).ok()?)
    }

    fn list(&self, list: &[TaskId], root: bool) -> Block {
        let mut traversal = Traversal { list, drawn: BTreeSet::new(), root };
        self.chain(&mut traversal, 0, None, true)
    }

    /// The tasks from `at` to `stop`. `tail`: the list ends after this chain, so leaving the list needs no jump label.
    fn chain(&self, traversal: &mut Traversal, mut at: usize, stop: Option<usize>, tail: bool) -> Block {
        let mut blocks = Vec::new();
        while Some(at) != stop {
            let Some(task) = traversal.list.get(at).and_then(|id| self.task(*id)) else { break };
            if !traversal.drawn.insert(at) {
                blocks.push(Block::Jump(format!("back to “{}”", wording::sentence_case(&task.name))));
                break;
            }
            if let TaskKind::Switch(cases) = &task.kind {
                let branches = self.branches_of_switch(traversal.list, at, task, cases);
                let question = format!("{}?", wording::sentence_case(&task.name));
                let (branches, next) = self.draw_branches(traversal, branches, stop, tail);
                blocks.push(Block::Decision { question, branches, reference: task.reference.clone() });
                let Some(next) = next else { break };
                at = next;
                continue;
            }
            if let Some(branches) = self.branches_of_try(traversal.list, at, task) {
                blocks.push(self.block(task, false));
                let question = format!("Did “{}” fail?", wording::sentence_case(&task.name));
                let (branches, next) = self.draw_branches(traversal, branches, stop, tail);
                blocks.push(Block::Decision { question, branches, reference: "".into() });
                let Some(next) = next else { break };
                at = next;
                continue;
            }
            let next = self.next_of(traversal.list, at, &task.then);
            let leaves = matches!(task.kind, TaskKind::Raise(_)) || next != Next::Task(at + 1);
            if let (Some(_), true) = (&task.condition, leaves) {
                // The condition decides how the flow continues, so it becomes a decision.
                let mut yes = vec![self.block(task, true)];
                if !matches!(task.kind, TaskKind::Raise(_)) {
                    yes.push(self.jump(traversal, next));
                }
                let question = wording::condition(&condition_text(task)).unwrap_or_else(|| wording::sentence_case(&task.name));
                let question = format!("{question}?");
                let branches = vec![("yes".to_owned(), Block::Sequence(yes)), ("no".to_owned(), Block::empty())];
                blocks.push(Block::Decision { question, branches, reference: "".into() });
                at += 1;
                continue;
            }
            blocks.push(self.block(task, false));
            match next {
                _ if matches!(task.kind, TaskKind::Raise(_)) => break,
                Next::Task(next) => at = next,
                // At the end of the list, leaving it needs no jump label.
                Next::Exit if tail || at + 1 >= traversal.list.len() => break,
                Next::End if traversal.root && tail => break,
                next => {
                    blocks.push(self.jump(traversal, next));
                    break;
                }
            }
        }
        if blocks.len() == 1 { blocks.remove(0) } else { Block::Sequence(blocks) }
    }

    fn next_of(&self, list: &[TaskId], at: usize, then: &Then) -> Next {
        match then {
            Then::Continue => Next::Task(at + 1),
            Then::Exit => Next::Exit,
            Then::End => Next::End,
            Then::Task(id) => list.iter().position(|task| task == id).map_or(Next::Exit, Next::Task),
        }
    }

    /// The label of a jump.
    fn jump(&self, traversal: &Traversal, next: Next) -> Block {
        Block::Jump(match next {
            Next::End => "the flow ends here".into(),
            Next::Exit if traversal.root => "the flow ends here".into(),
            Next::Exit => "leaves this section".into(),
            Next::Task(at) => {
                let name = traversal.list.get(at).and_then(|id| self.task(*id)).map(|task| wording::sentence_case(&task.name));
                format!("continues with “{}”", name.unwrap_or_default())
            }
        })
    }

    fn branches_of_switch(&self, list: &[TaskId], at: usize, task: &Task, cases: &[Case]) -> Vec<(String, Next)> {
        let mut branches: Vec<(String, Next)> =
            cases.iter().map(|case| (wording::lower_words(&case.name), self.next_of(list, at, &case.then))).collect();
        if cases.iter().all(|case| case.when.is_some()) {
            branches.push(("otherwise".into(), self.next_of(list, at, &task.then)));
        }
        branches
    }

    /// `None` unless the task is a `try` that continues elsewhere after a caught error.
    fn branches_of_try(&self, list: &[TaskId], at: usize, task: &Task) -> Option<Vec<(String, Next)>> {
        let after_error = self.next_of(list, at, task.then_after_catch()?);
        let after_success = self.next_of(list, at, &task.then);
        if after_error == after_success {
            return None;
        }
        let after_skip = Next::Task(at + 1);
        let skips_elsewhere = task.condition.is_some() && after_success != after_skip;
        let mut branches = vec![("no".to_owned(), after_success), ("yes".to_owned(), after_error)];
        if skips_elsewhere {
            branches.push(("skipped".to_owned(), after_skip));
        }
        Some(branches)
    }

    /// The branches of a decision, and the index at which they merge. `None` if they contain the rest of the list.
    fn draw_branches(
        &self,
        traversal: &mut Traversal,
        branches: Vec<(String, Next)>,
        stop: Option<usize>,
        tail: bool,
    ) -> (Vec<(String, Block)>, Option<usize>) {
        let merge = self.merge_point(traversal, &branches, stop, tail);
        let mut blocks = Vec::new();
        for (label, next) in branches {
            let block = match next {
                Next::Task(to) if Some(to) == merge => Block::empty(),
                Next::Task(to) => self.chain(traversal, to, merge.or(stop), tail && merge.is_none()),
                Next::Exit | Next::End if tail && merge.is_none() && (next == Next::Exit || traversal.root) => Block::empty(),
                next => self.jump(traversal, next),
            };
            blocks.push((label, block));
        }
        (blocks, merge.filter(|_| merge != stop))
    }

    /// The first task that is reachable from all branches that stay in the list.
    fn merge_point(&self, traversal: &Traversal, branches: &[(String, Next)], stop: Option<usize>, tail: bool) -> Option<usize> {
        let targets: Vec<usize> =
            branches.iter().filter_map(|(_, next)| if let Next::Task(to) = next { Some(*to) } else { None }).collect();
        if targets.len() < branches.len() && targets.len() < 2 && tail {
            return None;
        }
        let mut all = targets.iter().map(|to| self.reachable_from(traversal.list, *to));
        let first = all.next()?;
        let common = all.fold(first, |common, reached| common.intersection(&reached).copied().collect());
        common.into_iter().find(|at| *at < traversal.list.len() && !traversal.drawn.contains(at)).or(stop)
    }

    fn reachable_from(&self, list: &[TaskId], from: usize) -> BTreeSet<usize> {
        let mut seen = BTreeSet::new();
        let mut pending = vec![from];
        while let Some(at) = pending.pop() {
            if at >= list.len() || !seen.insert(at) {
                continue;
            }
            let Some(task) = list.get(at).and_then(|id| self.task(*id)) else { continue };
            let mut thens: Vec<&Then> = vec![&task.then];
            thens.extend(task.then_after_catch());
            if let TaskKind::Switch(cases) = &task.kind {
                thens.extend(cases.iter().map(|case| &case.then));
            }
            if task.condition.is_some() {
                pending.push(at + 1);
            }
            if !matches!(task.kind, TaskKind::Raise(_)) {
                pending.extend(
                    thens.into_iter().filter_map(|then| if let Next::Task(to) = self.next_of(list, at, then) { Some(to) } else { None }),
                );
            }
        }
        seen
    }

    /// One task. `condition_shown`: its condition is already shown as a decision.
    fn block(&self, task: &Task, condition_shown: bool) -> Block {
        let only_if = task.condition.as_ref().filter(|_| !condition_shown).map(|_| match wording::condition(&condition_text(task)) {
            Some(condition) => format!("only if {condition}"),
            None => "only under a condition".into(),
        });
        let reference = task.reference.clone();
        let title = wording::sentence_case(&task.name);
        let limited = |title: String| match &task.timeout {
            Some(limit) => format!("{title} – at most {}", wording::duration(limit)),
            None => title,
        };
        match &task.kind {
            TaskKind::Do(body) => Block::Frame { title: limited(title), only_if, body: Box::new(self.list(body, false)), reference },
            TaskKind::For(each) => {
                let title = format!("{title}: for each {}, one by one", wording::lower_words(&each.each));
                Block::Frame { title: limited(title), only_if, body: Box::new(self.list(&each.body, false)), reference }
            }
            TaskKind::Listen(listen) if listen.foreach.as_ref().is_some_and(|each| !each.body.is_empty()) => {
                let body = listen.foreach.as_ref().map(|each| self.list(&each.body, false)).unwrap_or_else(Block::empty);
                let title = format!("{title}: for each event “{}”", events(&listen.to));
                Block::Frame { title: limited(title), only_if, body: Box::new(body), reference }
            }
            TaskKind::Fork { branches, compete } => {
                let label = if *compete { "whichever finishes first" } else { "at the same time" };
                let branches = branches.iter().filter_map(|id| self.task(*id)).map(|task| self.block(task, false)).collect();
                let parallel = Block::Parallel { label, branches };
                match only_if {
                    Some(_) => Block::Frame { title, only_if, body: Box::new(parallel), reference },
                    None => parallel,
                }
            }
            TaskKind::Try(trying) => {
                let try_block = self.try_block(task, trying);
                match only_if {
                    Some(_) => Block::Frame { title, only_if, body: Box::new(try_block), reference },
                    None => try_block,
                }
            }
            _ => Block::Step(Step { only_if, ..step(task) }),
        }
    }

    fn try_block(&self, task: &Task, trying: &Try) -> Block {
        let body = self.list(&trying.body, false);
        // Several steps get a frame, to show that the error handler applies to all of them.
        let body = match body {
            Block::Step(step) => Block::Step(Step { title: combine_titles(&wording::sentence_case(&task.name), &step.title), ..step }),
            body => Block::Frame {
                title: wording::sentence_case(&task.name),
                only_if: None,
                body: Box::new(body),
                reference: task.reference.clone(),
            },
        };
        let handler = if trying.catch.body.is_empty() { Block::empty() } else { self.list(&trying.catch.body, false) };
        Block::Try { body: Box::new(body), label: self.error_label(trying), handler: Box::new(handler) }
    }

    /// Which errors the handler catches, and whether they are retried.
    fn error_label(&self, trying: &Try) -> String {
        let catch = &trying.catch;
        let error_kind = catch.errors.iter().find(|(key, _)| &**key == "type").and_then(|(_, kind)| kind.as_str());
        let mut label = match error_kind.and_then(|kind| kind.rsplit('/').next()) {
            Some("timeout") => match self.timeouts(&trying.body).as_slice() {
                [limit] => format!("after {}", wording::duration(limit)),
                _ => "if it takes too long".into(),
            },
            Some(kind) => format!("if it fails: {}", wording::lower_words(kind)),
            None => "if it fails".into(),
        };
        if catch.when.is_some() || catch.except_when.is_some() {
            label += ", under a condition";
        }
        if let Some(retry) = &catch.retry {
            let times = retry
                .retry_count_max
                .map_or("again".to_owned(), |count| if count == 1 { "once more".into() } else { format!("{count} more times") });
            label += &format!(": tries {times}");
            if catch.has_handler() {
                label += ", then";
            }
        }
        label
    }

    /// Timeouts of the tasks in a list.
    fn timeouts(&self, list: &[TaskId]) -> Vec<&'p DurationSpec> {
        list.iter().filter_map(|id| self.task(*id)?.timeout.as_ref()).collect()
    }
}

/// Combines the name of a `try` with that of its only step: "Doors: release", but not "Ask host: ask".
fn combine_titles(outer: &str, inner: &str) -> String {
    let (low_outer, low_inner) = (outer.lower_case(), inner.lower_case());
    if low_outer.contains(&low_inner) {
        outer.to_owned()
    } else if low_inner.contains(&low_outer) {
        inner.to_owned()
    } else {
        format!("{outer}: {low_inner}")
    }
}

fn condition_text(task: &Task) -> String {
    task.definition.get("if").map(|text| text.as_str().map_or_else(|| text.to_json(), str::to_owned)).unwrap_or_default()
}

/// The kinds of steps in a diagram, for its legend.
pub fn kinds(block: &Block) -> BTreeMap<&'static str, Kind> {
    let mut found = BTreeMap::new();
    let mut pending = vec![block];
    while let Some(block) = pending.pop() {
        match block {
            Block::Step(step) => drop(found.insert(kind_label(step.kind), step.kind)),
            Block::Sequence(blocks) | Block::Parallel { branches: blocks, .. } => pending.extend(blocks),
            Block::Decision { branches, .. } => pending.extend(branches.iter().map(|(_, branch)| branch)),
            Block::Try { body, handler, .. } => pending.extend([&**body, &**handler]),
            Block::Frame { body, .. } => pending.push(body),
            Block::Jump(_) => {}
        }
    }
    found
}
