//! `spalla instance show`: prints one instance with its trace as a tree. With `--follow`, prints new entries until the instance ends.
//!
//! The stream comes from one gateway and does not depend on which gateway leads. If the connection is lost, it is re-established after
//! the last printed entry for as long as a restart takes; then the error explains how to continue with another gateway.

use super::tree::{TaskRun, TraceTree, describe_event, problem};
use crate::cli::client::Client;
use crate::cli::error::CliError;
use crate::cli::output::{self, cell, format_time, outln};
use anyhow::{Result, bail};
use serde_json::{Value, json};
use spalla_api::ErrorCode;
use spalla_api::flows::instance_trace::{FollowTrace, ShowTrace, TraceEnd, TraceEntry, TraceQuery, TraceStreamEvent, TraceStreamQuery};
use spalla_api::flows::instances::{InstanceDetails, InstanceItem, ShowInstance};
use spalla_shared::time::Timestamp;
use std::ops::ControlFlow;
use std::process::ExitCode;
use std::time::{Duration, Instant};

/// Maximum number of characters printed of a value without `--full`.
const VALUE_LEN_MAX: usize = 96;
/// Maximum number of trace pages fetched, with 1,000 entries each.
const PAGES_MAX: usize = 50;
/// Maximum nesting depth and total number of sub-flows that `--sub-flows` prints.
const SUB_FLOW_DEPTH_MAX: usize = 8;
const SUB_FLOWS_MAX: usize = 100;
/// How long reconnecting is attempted: enough for a restart of the gateway with the replay of its log.
const RECONNECT_TIME_MAX: Duration = Duration::from_secs(30);
/// Delay between two attempts.
const RECONNECT_DELAY: Duration = Duration::from_secs(1);

#[derive(clap::Args)]
pub struct ShowArgs {
    /// Instance id.
    pub id: String,
    /// Print values in full.
    #[arg(long)]
    full: bool,
    /// Print only the last N task runs.
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    last: Option<u32>,
    /// Print new trace entries live, until the instance ends.
    #[arg(long, conflicts_with = "sub_flows")]
    follow: bool,
    /// Include the traces of sub-flows.
    #[arg(long)]
    sub_flows: bool,
}

pub async fn show(client: &Client, args: &ShowArgs, json: bool) -> Result<ExitCode> {
    let mut body = client.call(ShowInstance { id: args.id.as_str().into() }).await?;
    output::warn_if_stale(&body.freshness);
    let mut entries = body.data.trace.take().unwrap_or_default();
    if body.data.trace_cut {
        fetch_remaining_trace(client, &args.id, &mut entries).await?;
    }
    if json && !args.follow {
        body.data.trace = Some(entries);
        output::json(&body);
        return Ok(ExitCode::SUCCESS);
    }
    if json {
        return follow(client, &args.id, args.full, &entries, true).await;
    }
    print_header(&body.data, &args.id);
    let instance = &body.data.instance;
    let mut sub_flow_count = 0;
    let mut tree = TraceTree::from_entries(&entries);
    if instance.ended_at.is_some() {
        tree = tree.close();
    }
    print_tree(client, args, &tree, 0, &mut sub_flow_count).await?;
    for (at, action) in &tree.operator_actions {
        outln!("{}  {action}", time_of_day(*at));
    }
    for (title, value) in [("output", &instance.output), ("problem", &instance.problem)] {
        if let Some(value) = value.as_ref().filter(|value| !value.is_null()) {
            outln!("{title}  {}", format_value(value, args.full));
        }
    }
    if args.follow {
        return follow(client, &args.id, args.full, &entries, false).await;
    }
    Ok(ExitCode::SUCCESS)
}

/// Fetches the remaining pages of a long trace.
async fn fetch_remaining_trace(client: &Client, id: &str, entries: &mut Vec<TraceEntry>) -> Result<()> {
    for _ in 0..PAGES_MAX {
        let after = entries.last().map_or_else(|| "0.0".into(), |entry| entry.seq.clone());
        let page = client.call(ShowTrace { id: id.into(), query: TraceQuery { after: Some(after), limit: None } }).await?;
        entries.extend(page.data);
        if page.next.is_none() {
            return Ok(());
        }
    }
    eprintln!("warning: the trace is too long; only its first {} entries are shown", entries.len());
    Ok(())
}

/// The status for people: an incident takes precedence.
pub fn status(instance: &InstanceItem) -> String {
    if instance.incident.is_some() { "incident".into() } else { cell(&instance.status) }
}

fn print_header(InstanceDetails { instance, context, .. }: &InstanceDetails, id: &str) {
    outln!("{}  {}  {}", cell(&instance.id), cell(&instance.flow), status(instance));
    let ended = instance.ended_at.map(|at| format!("  ended {at}")).unwrap_or_default();
    outln!("started {} by {}  key {}{ended}", instance.started_at, cell(&instance.started_by), cell(&instance.business_key));
    if let Some(parent) = &instance.parent {
        outln!("parent  {parent}: spalla instance show {parent}");
    }
    if let Some(incident) = &instance.incident {
        outln!("incident in {}: {}", cell(&incident.task), problem(&json!(incident.problem)));
        outln!("  fix the cause, then run: spalla instance retry {id}   (or skip, set-context, cancel)");
    }
    for position in &instance.positions {
        let since = format_time(&position.since);
        outln!("current task {}, waiting for {} since {since}", cell(&position.reference), cell(&position.waits_for));
    }
    outln!("input   {}", format_value(instance.input.as_ref().unwrap_or(&Value::Null), true));
    if let Some(context) = context.as_ref().filter(|context| !context.is_null()) {
        outln!("context {}", format_value(context, true));
    }
    outln!("");
}

/// Prints the task runs of a trace. The future is boxed because the function calls itself for sub-flows.
fn print_tree<'a>(
    client: &'a Client,
    args: &'a ShowArgs,
    tree: &'a TraceTree,
    level: usize,
    sub_flow_count: &'a mut usize,
) -> std::pin::Pin<Box<dyn Future<Output = Result<()>> + 'a>> {
    Box::pin(async move {
        let runs = tree.depth_first();
        let hidden = args.last.map_or(0, |last| runs.len().saturating_sub(last as usize));
        if hidden > 0 {
            outln!("{}… {hidden} earlier task runs hidden by --last", "  ".repeat(level));
        }
        for run in runs.into_iter().skip(hidden) {
            let indent = "  ".repeat(run.depth + level);
            outln!("{indent}{}", title(run));
            let same_as_parent = tree.parent_input(run) == Some(&run.input);
            if !run.input.is_null() && (args.full || !same_as_parent) {
                outln!("{indent}    input   {}", format_value(&run.input, args.full));
            }
            for note in &run.notes {
                outln!("{indent}    {}", truncate(note, if args.full { usize::MAX } else { VALUE_LEN_MAX * 2 }));
            }
            let hide_output = run.output.is_null() || (!args.full && run.output == run.input);
            if !hide_output {
                outln!("{indent}    output  {}", format_value(&run.output, args.full));
            }
            for (_, child) in run.children.iter().filter(|_| args.sub_flows && level < SUB_FLOW_DEPTH_MAX * 2) {
                if *sub_flow_count >= SUB_FLOWS_MAX {
                    outln!("{indent}    more than {SUB_FLOWS_MAX} sub-flows; show the others with their own id");
                    break;
                }
                *sub_flow_count += 1;
                let page = client.call(ShowTrace { id: child.as_str().into(), query: TraceQuery::default() }).await?;
                print_tree(client, args, &TraceTree::from_entries(&page.data), level + run.depth + 2, sub_flow_count).await?;
            }
        }
        Ok(())
    })
}

/// Prints the trace after the given entries. Exit code 1 if the instance does not complete.
async fn follow(client: &Client, id: &str, full: bool, shown: &[TraceEntry], json: bool) -> Result<ExitCode> {
    let mut last = shown.last().map(|entry| entry.seq.clone());
    let mut lost_since: Option<Instant> = None;
    loop {
        let ended = client
            .stream(FollowTrace { id: id.into(), query: TraceStreamQuery { after: last.clone() } }, |event: TraceStreamEvent| {
                if lost_since.take().is_some() {
                    eprintln!("… reconnected");
                }
                print_event(&event, full, json);
                match event {
                    TraceStreamEvent::End(end) => ControlFlow::Break(end.status == "completed"),
                    TraceStreamEvent::Entry(entry) => {
                        last = Some(entry.seq);
                        if output::is_closed() { ControlFlow::Break(true) } else { ControlFlow::Continue(()) }
                    }
                }
            })
            .await;
        match ended {
            Ok(Some(completed)) => return Ok(if completed { ExitCode::SUCCESS } else { ExitCode::FAILURE }),
            // An error response is final, unless the gateway has just restarted and is still replaying its log.
            Err(error) if lost_since.is_none() && error.downcast_ref::<CliError>().is_some_and(|error| !error.is_unreachable()) => {
                return Err(error);
            }
            Ok(None) | Err(_) => {}
        }
        let since = *lost_since.get_or_insert_with(|| {
            eprintln!("… connection to the gateway lost; reconnecting for {} s", RECONNECT_TIME_MAX.as_secs());
            Instant::now()
        });
        if since.elapsed() > RECONNECT_TIME_MAX {
            let message = format!(
                "the gateway is unreachable. The instance continues to run; follow it on another gateway: \
                 spalla instance show {id} --follow --config FILE (or --api URL)"
            );
            bail!(CliError::new(ErrorCode::NoGateway, message));
        }
        tokio::time::sleep(RECONNECT_DELAY).await;
    }
}

fn print_event(event: &TraceStreamEvent, full: bool, json: bool) {
    match event {
        // One object per line, so that a program can process the stream.
        _ if json => outln!("{}", json!(event)),
        TraceStreamEvent::Entry(entry) => print_entry(entry, full),
        TraceStreamEvent::End(TraceEnd { status, output, problem }) => {
            outln!("{}: {}", cell(status), format_value(problem.as_ref().or(output.as_ref()).unwrap_or(&Value::Null), full));
        }
    }
}

fn print_entry(entry: &TraceEntry, full: bool) {
    let (event, data, at) = (cell(&entry.event), &entry.data, time_of_day(entry.at.0));
    let text = match event.as_str() {
        "started" => format!("started ({})", cell(&data["kind"])),
        "completed" if data.is_null() => "completed".into(),
        "completed" => format!("completed with {}", format_value(data, full)),
        _ => describe_event(&event, data).map_or(event, |text| truncate(&text, if full { usize::MAX } else { VALUE_LEN_MAX * 2 })),
    };
    let name = cell(&entry.name);
    outln!("{at}  {}{text}", if name.is_empty() { String::new() } else { format!("{name}: ") });
}

fn title(run: &TaskRun) -> String {
    let symbol = match run.status {
        "completed" => "✓",
        "skipped" => "↷",
        "faulted" => "✗",
        "cancelled" => "⊘",
        _ => "▶",
    };
    let kind = if run.kind.is_empty() { String::new() } else { format!("  {}", run.kind) };
    let duration = match (run.status, run.duration_ms()) {
        ("skipped", _) => "  skipped".to_owned(),
        (_, Some(millis)) => format!("  {}", format_duration(millis)),
        ("cancelled", None) => "  cancelled".to_owned(),
        _ => format!("  since {}", time_of_day(run.started_at)),
    };
    format!("{symbol} {}{kind}{duration}", run.name)
}

fn format_duration(millis: u64) -> String {
    match millis {
        0..1_000 => format!("{millis} ms"),
        1_000..60_000 => format!("{:.1} s", millis as f64 / 1_000.0),
        60_000..3_600_000 => format!("{} min {} s", millis / 60_000, millis % 60_000 / 1_000),
        _ => format!("{} h {} min", millis / 3_600_000, millis % 3_600_000 / 60_000),
    }
}

/// `HH:MM:SS`, UTC.
fn time_of_day(at: Timestamp) -> String {
    at.to_rfc3339().get(11..19).unwrap_or_default().to_owned()
}

fn format_value(value: &Value, full: bool) -> String {
    if let Some(size) = value["spalla/omittedBytes"].as_u64() {
        return format!("… {size} bytes, too large for the trace");
    }
    truncate(&value.to_string(), if full { usize::MAX } else { VALUE_LEN_MAX })
}

fn truncate(text: &str, len_max: usize) -> String {
    if text.chars().count() <= len_max {
        return text.to_owned();
    }
    let kept: String = text.chars().take(len_max).collect();
    format!("{kept}… (--full)")
}
