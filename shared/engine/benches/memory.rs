//! Memory of a running instance of the visitor flow, by part: `cargo bench -p spalla-engine --bench memory`.
//!
//! Measures requested bytes, without the allocator's overhead. The size of a part is what is freed when it is dropped from the state.
//! Asserts nothing, because sizes depend on the build.

#[path = "group/mod.rs"]
mod group;

use group::{Group, visit};
use peak_alloc::PeakAlloc;
use spalla_engine::state::instance::{Frame, Instance, TaskProgress};
use spalla_shared::envelope;
use spalla_shared::value::Value;
use std::mem::{size_of, take};
use std::sync::Arc;

#[global_allocator]
static ALLOCATOR: PeakAlloc = PeakAlloc;

const LIVE: usize = 5_000;

/// Bytes that are freed by dropping `part`.
fn freed_by_dropping<T>(part: T) -> usize {
    let before = ALLOCATOR.current_usage();
    drop(part);
    before.saturating_sub(ALLOCATOR.current_usage())
}

fn print_part(name: &str, bytes: usize) {
    println!("{name:<58} {:>7.0} B per instance", bytes as f64 / LIVE as f64);
}

fn measure() {
    let mut group = Group::config();
    let before = ALLOCATOR.current_usage();
    let inputs: Vec<Value> = (0..LIVE).map(visit).collect();
    print_part("input, as parsed JSON", ALLOCATOR.current_usage() - before);
    let (before, stored) = (ALLOCATOR.current_usage(), envelope::encode(&group.state).len());
    inputs.iter().for_each(|input| group.start("spalla", "visitor", input.clone()));
    print_part("everything else", ALLOCATOR.current_usage() - before);
    print_part("in a snapshot, including the input", envelope::encode(&group.state).len() - stored);
    let state = &mut group.state;
    print_part("  timers", freed_by_dropping(take(&mut state.timers)));
    print_part("  listeners", freed_by_dropping(take(&mut state.listeners)));
    print_part(
        "  effects, work items, deduplication keys",
        freed_by_dropping((take(&mut state.effects), take(&mut state.work_items), take(&mut state.dedupe_entries))),
    );
    let mut instances = take(&mut state.instances);
    let mut context = 0;
    let mut listening = 0;
    let mut frames = 0;
    let mut tokens = 0;
    for instance in instances.values_mut() {
        let instance = Arc::get_mut(instance).expect("no other reference");
        context += freed_by_dropping(take(&mut instance.context));
        for token in instance.tokens.values_mut() {
            for frame in &mut token.frames {
                if let Frame::Task(frame) = frame
                    && matches!(frame.progress, TaskProgress::Listen(_))
                {
                    listening += freed_by_dropping(std::mem::replace(&mut frame.progress, TaskProgress::None));
                }
            }
            frames += freed_by_dropping(take(&mut token.frames));
        }
        tokens += freed_by_dropping(take(&mut instance.tokens));
    }
    print_part("  $context", context);
    print_part("  state of `listen` tasks", listening);
    print_part("  task frames", frames);
    print_part("  tokens", tokens);
    println!("    (an instance itself is {} B)", size_of::<Instance>());
    print_part("  instances and their ids", freed_by_dropping(instances));
    print_part("  indexes, plans, and the rest of the state", freed_by_dropping(group));
    drop(inputs);
}

fn main() {
    // Expressions need more stack than the main thread has.
    #[allow(clippy::disallowed_methods)]
    let bench = std::thread::Builder::new().stack_size(32 << 20).spawn(measure);
    bench.expect("a thread").join().expect("the bench");
}
