//! Turns the recording of the unit tests (`src/recording.rs`) into logs.

use super::files;
use super::frozen_log::{Case, FrozenLog};
use spalla_engine::{Entry, State};
use spalla_shared::envelope;
use spalla_shared::id::GroupId;
use spalla_shared::semantics::VERSION;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

/// Entries up to the largest one are shared between cases if that one, in hex, has this length. It is usually the deploy of a building.
const SHARED_ENTRY_LEN_MIN: usize = 2_000;

/// Entries that follow each other without a change of the state between them.
struct Run<'a> {
    /// The digest of the first state.
    start: &'a str,
    entries: Vec<&'a str>,
}

/// One log for all runs that begin with the same state and the same shared entries. It has the name of the module of the first test.
pub fn read_logs(folder: &Path) -> Vec<(String, FrozenLog)> {
    let mut logs: Vec<(String, FrozenLog)> = Vec::new();
    let mut by_beginning = BTreeMap::<String, usize>::new();
    for file in files(folder, "steps") {
        let test = file.file_stem().unwrap().to_string_lossy().into_owned();
        let steps = std::fs::read_to_string(&file).unwrap();
        for run in find_runs(&steps) {
            let largest = run.entries.iter().enumerate().max_by_key(|(_, entry)| entry.len());
            let shared_len = largest.filter(|(_, entry)| entry.len() >= SHARED_ENTRY_LEN_MIN).map_or(0, |(at, _)| at + 1);
            let (shared, own) = run.entries.split_at(shared_len);
            let beginning = format!("{} {}", run.start, shared.join(" "));
            if !by_beginning.contains_key(&beginning) {
                let Some(snapshot) = read_snapshot(folder, run.start) else { continue };
                let module = test.rsplit_once('.').map_or(&*test, |(module, _)| module).replace("tests.", "").replace(".tests", "");
                let name = format!("unit_{}_{}", module.replace('.', "_"), logs.len() + 1);
                let setup = decode_entries(&snapshot, shared);
                by_beginning.insert(beginning.clone(), logs.len());
                logs.push((name, FrozenLog { snapshots: vec![snapshot], setup, cases: Vec::new() }));
            }
            let (_, log) = &mut logs[by_beginning[&beginning]];
            log.cases.push(Case { title: test.clone(), entries: decode_entries(&log.snapshots[0], own) });
        }
    }
    logs
}

/// The steps of a test form trees, because tests copy states. Returns the path to each leaf.
fn find_runs(steps: &str) -> Vec<Run<'_>> {
    let mut origins = BTreeMap::new();
    let mut continued = BTreeSet::new();
    let mut reached = Vec::new();
    for line in steps.lines() {
        let [before, after, entry] = line.split(' ').collect::<Vec<_>>()[..] else { panic!("not a step: {line}") };
        if before != after && !continued.contains(after) && !origins.contains_key(after) {
            origins.insert(after, (before, entry));
            continued.insert(before);
            reached.push(after);
        }
    }
    let run_to = |leaf| {
        let mut run = Run { start: leaf, entries: Vec::new() };
        while let Some((before, entry)) = origins.get(run.start) {
            run.start = before;
            run.entries.push(entry);
        }
        run.entries.reverse();
        run
    };
    reached.into_iter().filter(|digest| !continued.contains(digest)).map(run_to).collect()
}

/// Returns `None` for a state that a gateway would refuse to start with.
fn read_snapshot(folder: &Path, digest: &str) -> Option<State> {
    let mut state = State::from_bytes(&std::fs::read(folder.join(format!("{digest}.snapshot"))).ok()?).ok()?;
    state.rebuild_plans(VERSION).ok()?;
    Some(state)
}

fn decode_entries(state: &State, entries: &[&str]) -> Vec<(GroupId, Entry)> {
    entries.iter().map(|entry| (state.group.clone(), envelope::decode(&hex::decode(entry).unwrap()).unwrap())).collect()
}
