//! Applies what the feeds of connections have read. The cursor of a feed and the changes of a page are one log entry, so that a new leader
//! continues where the last one stopped, and no change is lost or reported twice.
//!
//! ```text
//! leader reads a page -> FeedCommand::Page -> people, or events for flows
//!                                          -> last page: missing records, and what people lose -> too many? a person must confirm
//! ```

mod keys;
mod losses;
mod names;
mod records;

use crate::Rejection;
use crate::command::{Accepted, FeedChange, FeedCommand, Reply};
use crate::core::context::ApplyContext;
use crate::core::relay::{self, Receivers};
use crate::flows::restore;
use crate::legacy::v2;
use crate::state::State;
use crate::state::feed::{FeedState, KnownRecord, feed_key};
use crate::state::provenance::Source;
use spalla_shared::audit::AuditAction;
use spalla_shared::cloud_messages::OutboxClass;
use spalla_shared::connector::{Connection, Feed, FeedRecord, Missing, RECORDS_MAX, RecordKind};
use spalla_shared::event::{Event, OwnEvent};
use spalla_shared::flow::plan::{FlowKey, Schedule};
use spalla_shared::id::{Actor, GroupId, RoleName};
use spalla_shared::resource::Person;
use spalla_shared::value::Value;
use std::collections::BTreeMap;
use std::sync::Arc;

/// Rejected with `not-found`, `invalid` or `limit`.
pub(crate) fn handle(context: &mut ApplyContext, command: &FeedCommand) -> Reply {
    if context.state.group != GroupId::mesh() {
        return Err(Rejection::new("invalid", "only the mesh group reads feeds"));
    }
    let (connection, name) = command.feed();
    let feed = Declared::find(context.state, connection, name)?;
    match command {
        FeedCommand::Page { run, part, is_full, started_at, changes, page, cursor, is_last, .. } => {
            let state = context.state.feeds.entry(feed.key.clone()).or_default();
            let starts = !state.is_running && *run == state.run + 1 && *part == 0;
            let continues = state.is_running && (*run, *part) == (state.run, state.part);
            if !starts && !continues {
                return Ok(Accepted::Duplicate);
            }
            check_len(state, changes)?;
            if starts {
                (state.run, state.is_running, state.is_full, state.is_requested) = (*run, true, *is_full, false);
                (state.started_at, state.new_cursor) = (*started_at, Value::Null);
            }
            state.part = part + 1;
            state.page = page.clone();
            if !cursor.is_null() {
                state.new_cursor = cursor.clone();
            }
            feed.apply_changes(context, changes);
            if *is_last {
                losses::settle(&feed, context);
                names::check_orphans(context, &feed.key);
                feed.complete(context);
                names::check_doubted(context, &feed.key);
                names::check_leavers(context, &feed.key);
            }
            Ok(Accepted::Applied)
        }
        FeedCommand::Failed { problem, .. } => {
            let now = context.now;
            let pauses = context.state.rules().pauses_failed_feeds();
            losses::settle(&feed, context);
            let state = context.state.feeds.entry(feed.key.clone()).or_default();
            // The address of a page can expire: the next run starts with the first one.
            let was_running = state.end_run();
            state.is_requested &= !pauses;
            if state.problem.as_ref().is_some_and(|(_, known)| known == problem) {
                return Ok(if was_running { Accepted::Applied } else { Accepted::Duplicate });
            }
            let since = state.problem.as_ref().map_or(now, |(since, _)| *since);
            state.problem = Some((since, problem.clone()));
            context.audit(
                Actor::system(),
                AuditAction::FeedFailed,
                &feed.key,
                Value::object([("problem", Value::String(problem.clone()))]),
            );
            Ok(Accepted::Applied)
        }
        FeedCommand::Run { is_full, by, .. } => {
            losses::settle(&feed, context);
            let state = context.state.feeds.entry(feed.key.clone()).or_default();
            state.end_run();
            state.is_requested = true;
            if *is_full {
                state.full_at = None;
                state.cursor = Value::Null;
            }
            context.audit(by.clone(), AuditAction::FeedRequested, &feed.key, Value::object([("full", Value::Bool(*is_full))]));
            Ok(Accepted::Applied)
        }
        FeedCommand::ConfirmDeletions { by, .. } => {
            let state = context.state.feeds.entry(feed.key.clone()).or_default();
            let are_missing = std::mem::take(&mut state.needs_confirmation);
            if !are_missing && state.held_losses().is_empty() {
                return Err(Rejection::new(
                    "not-found",
                    "nothing waits for a confirmation: the missing records were found again, or removed",
                ));
            }
            context.audit(by.clone(), AuditAction::FeedDeletionsConfirmed, &feed.key, Value::empty_object());
            losses::confirm(&feed, context);
            if are_missing {
                feed.delete_missing(context);
            }
            Ok(Accepted::Applied)
        }
    }
}

/// Checked before anything changes, so that a feed that is too large cannot fill the state page by page.
fn check_len(state: &FeedState, changes: &[FeedChange]) -> Result<(), Rejection> {
    let is_new = |change: &&FeedChange| matches!(change, FeedChange::Changed { id, .. } if !state.records.contains_key(id));
    let has_new_key =
        |change: &&FeedChange| matches!(change, FeedChange::Keyed { key, data: Some(_), .. } if state.keys.get(key).is_none());
    // Counting the records for each page would make a run quadratic.
    if state.records.len() + changes.len() > RECORDS_MAX && state.len() + changes.iter().filter(is_new).count() > RECORDS_MAX
        || state.keys.len() + changes.iter().filter(has_new_key).count() > RECORDS_MAX
    {
        return Err(Rejection::new("limit", format!("the feed has more than {RECORDS_MAX} records; limit its query")));
    }
    Ok(())
}

/// The next run reads everything, because the connection or its connector has changed.
pub(crate) fn restart(state: &mut State, connection: &str) {
    let prefix = feed_key(connection, "");
    for (_, feed) in state.feeds.range_mut(prefix.clone()..).take_while(|(key, _)| key.starts_with(&*prefix)) {
        feed.end_run();
        (feed.is_requested, feed.cursor, feed.full_at) = (true, Value::Null, None);
    }
}

/// Before the connection is deleted. Whom it has listed stays known, so that its replacement notices who has left in between.
pub(crate) fn retire(state: &mut State, connection: &str) {
    let prefix = feed_key(connection, "");
    let rest = |feed: &FeedState| FeedState {
        run: feed.run,
        records: feed.records.clone(),
        keys: feed.keys.clone(),
        retired_system: state.connections.get(connection).map(|known| system_digest(known)),
        ..FeedState::default()
    };
    let own =
        state.feeds_of_people().filter(|(key, feed)| state.rules().keeps_retired_feeds() && key.starts_with(&*prefix) && !feed.is_empty());
    let kept: Vec<_> = own.map(|(key, feed)| (key.clone(), rest(feed))).collect();
    state.feeds.retain(|key, _| !key.starts_with(&*prefix));
    state.feeds.extend(kept);
}

/// Before the connection is declared. The keys of one system mean other people in another.
pub(crate) fn drop_foreign_keys(state: &mut State, connection: &Connection) {
    let (prefix, declared) = (feed_key(&connection.name, ""), state.connections.get(&connection.name).map(|known| system_digest(known)));
    for (_, feed) in state.feeds.iter_mut().filter(|(key, _)| key.starts_with(&*prefix)) {
        if feed.retired_system.take().or(declared) != Some(system_digest(connection)) {
            feed.keys = Arc::new(feed.keys.only_renames());
        }
    }
}

fn system_digest(connection: &Connection) -> u64 {
    let settings = connection.parameters.iter().chain(&connection.headers).flat_map(|(name, value)| [name, value]);
    FeedRecord::digest(&Value::array(settings.chain([&connection.connector]).cloned().map(Value::String).collect()))
}

/// A feed as it is declared.
struct Declared {
    key: Arc<str>,
    connection: Arc<Connection>,
    feed: Feed,
    /// The names of its groups ignore case.
    is_directory: bool,
}

impl Declared {
    fn find(state: &State, connection: &str, name: &str) -> Result<Self, Rejection> {
        let declared = state.connections.get(connection).filter(|connection| connection.feeds.iter().any(|feed| **feed == *name));
        let feed =
            declared.and_then(|connection| Some((connection.clone(), state.connector(&connection.connector)?.feeds.get(name)?.clone())));
        let Some((connection, feed)) = feed else {
            return Err(Rejection::new("not-found", format!("connection `{connection}` has no feed `{name}` that is switched on")));
        };
        let base = state.connector(&connection.connector).and_then(|connector| connection.base(connector));
        Ok(Self {
            key: feed_key(&connection.name, name),
            connection,
            feed,
            is_directory: base.is_some_and(|base| base.starts_with("ldap")),
        })
    }

    fn roles_of<'a>(&'a self, group: &'a str) -> impl Iterator<Item = &'a RoleName> {
        let is_named = move |name: &str| name == group || self.is_directory && name.eq_ignore_ascii_case(group);
        self.connection.roles.iter().filter(move |(name, _)| is_named(name)).flat_map(|(_, roles)| roles)
    }

    fn is_people(&self) -> bool {
        self.feed.into == Some(RecordKind::Person)
    }

    fn source(&self) -> Source {
        Source::Feed(self.key.clone())
    }

    fn actor(&self) -> Actor {
        Actor::connection(&self.connection.name)
    }

    fn change_record<T>(&self, state: &mut State, id: &str, change: impl FnOnce(&mut KnownRecord) -> T) -> Option<T> {
        let feed = state.feeds.get_mut(&self.key).filter(|feed| feed.records.contains_key(id))?;
        Arc::make_mut(&mut feed.records).get_mut(id).map(change)
    }

    fn apply_changes(&self, context: &mut ApplyContext, changes: &[FeedChange]) {
        let lacks_flow = self.lacks_flow(context.state);
        let people = &context.state.people;
        let has_sources = context.state.rules().merges_people_by_field();
        let Some(state) = context.state.feeds.get_mut(&self.key) else { return };
        let run = state.run;
        let is_first_run = state.completed_at.is_none();
        changes.iter().for_each(|change| drop(state.skipped.remove(change.name())));
        let records = Arc::make_mut(&mut state.records);
        if records.len() + changes.len() > RECORDS_MAX {
            // Otherwise, the feed would deactivate again whom an operator has brought back.
            let is_back = |id: &str| has_sources && people.get(id).is_some_and(|person| person.is_active());
            records.retain(|id, known| !known.is_deleted || known.is_deactivated && is_back(id));
        }
        if has_sources && self.is_people() {
            return changes.iter().for_each(|change| records::apply(self, context, change));
        }
        let (mut reported, mut skipped) = (Vec::new(), Vec::new());
        for change in changes {
            match change {
                FeedChange::Unchanged { id } => {
                    if let Some(known) = records.get_mut(id) {
                        (known.run, known.is_missing) = (run, false);
                    }
                    state.missing.remove(id);
                }
                FeedChange::Changed { id, digest, data } => {
                    state.missing.remove(id);
                    let known =
                        records.insert(id.clone(), KnownRecord { digest: *digest, run, ..KnownRecord::default() }).unwrap_or_default();
                    let is_new = known.run == 0 || known.is_deleted;
                    if let Some(record) = records.get_mut(id) {
                        record.is_unhandled = lacks_flow && (is_new || known.is_unhandled);
                        record.roles.clone_from(&known.roles);
                    }
                    // A full run corrects what a file or a new table of roles has changed meanwhile.
                    if is_new || known.digest != *digest || self.is_people() {
                        reported.push((id, if is_new { "created" } else { "updated" }, data, known));
                    }
                }
                FeedChange::Closed { id, digest, data } => {
                    state.missing.remove(id);
                    // Kept while runs find it again, because the queries of two runs overlap.
                    let known =
                        records.insert(id.clone(), KnownRecord { digest: *digest, run, is_deleted: true, ..KnownRecord::default() });
                    if known.is_none_or(|known| known.digest != *digest) {
                        reported.push((id, "updated", data, KnownRecord::default()));
                    }
                }
                FeedChange::Skipped { id, problem } => skipped.push((id, problem)),
                // Only people have keys.
                FeedChange::Keyed { .. } | FeedChange::Leaver { .. } => {}
                FeedChange::Deleted { id } => {
                    // Someone who has left before the first run must lose their access, too.
                    if self.is_people() && !records.contains_key(id) && people.get(&**id).is_some_and(Person::is_active) {
                        records.insert(id.clone(), KnownRecord::default());
                    }
                    if let Some(known) = records.get_mut(id).filter(|known| !known.is_deleted) {
                        known.run = run;
                        state.missing.insert(id.clone());
                    }
                }
            }
        }
        skipped.into_iter().for_each(|(id, problem)| state.skip(id, problem));
        for (id, change, data, known) in reported {
            if self.is_people() {
                let roles = v2::feeds::update(context, &self.connection, &id.clone().into(), data, &known.roles, known.is_deleted);
                self.change_record(context.state, id, |record| record.roles = roles);
            } else {
                self.report(context, id, change, data, is_first_run);
            }
        }
    }

    fn report(&self, context: &mut ApplyContext, id: &Arc<str>, change: &str, data: &Value, is_first_run: bool) {
        // What existed before the connection is no news for flows.
        let Some(kind) = self.feed.emit.as_ref().filter(|_| !is_first_run || self.feed.emit_existing) else { return };
        let mut fields = data.as_object().cloned().unwrap_or_default();
        fields.insert("change".into(), Value::from(change));
        let mut event = Event {
            id: context.new_id("event").into(),
            source: format!("{}{}", Event::CONNECTION_SOURCE, self.connection.name).into(),
            kind: kind.clone(),
            subject: Some(id.clone()),
            time: context.now,
            data: Value::Object(Arc::new(fields)),
            extensions: BTreeMap::new(),
        };
        restore::stamp_feed_event(context.state, &self.key, &mut event);
        relay::raise(context, event, Receivers::AllGroups);
    }

    /// Whether the feed reports what exists, as a calendar does, and no flow starts on that.
    fn lacks_flow(&self, state: &State) -> bool {
        let starts = |key: &FlowKey| {
            let Some(Schedule::On(events)) = state.plans.get(key).and_then(|plan| plan.schedule.as_ref()) else { return false };
            events.filters().iter().any(|filter| filter.literal_type() == self.feed.emit.as_ref())
                && (state.is_switched_on(key, None) || state.site_names().iter().any(|site| state.is_switched_on(key, Some(site))))
        };
        self.feed.emit_existing && state.rules().repeats_unhandled_records() && !state.current_flows.iter().any(starts)
    }

    fn complete(&self, context: &mut ApplyContext) {
        let (now, has_flow) = (context.now, self.feed.emit_existing && !self.lacks_flow(context.state));
        let Some(state) = context.state.feeds.get_mut(&self.key) else { return };
        let (run, is_full) = (state.run, state.is_full);
        let forgets_missing = is_full && self.feed.missing == Some(Missing::Forget);
        if self.feed.closed.is_some() || forgets_missing {
            Arc::make_mut(&mut state.records)
                .retain(|_, known| known.run == run || !(known.is_deleted || forgets_missing && known.is_missing));
        }
        let mut is_empty_answer = false;
        if is_full {
            state.skipped.retain(|_, (last, _)| *last == run);
            state.needs_full_run |= Arc::make_mut(&mut state.keys).end_full_run(run);
            // Without a limit, it is normal that a feed becomes empty: no more visits today.
            is_empty_answer =
                self.feed.max_deletions_percent.is_some() && !state.records.values().any(|known| !known.is_deleted && known.run == run);
            let mut is_first_miss = false;
            for (id, known) in Arc::make_mut(&mut state.records).iter_mut().filter(|(_, known)| !known.is_deleted && known.run != run) {
                if std::mem::replace(&mut known.is_missing, true) {
                    state.missing.insert(id.clone());
                } else {
                    is_first_miss = !forgets_missing;
                }
            }
            state.full_at = (!is_first_miss).then_some(now);
            state.is_requested |= is_first_miss;
        }
        // The full run reports them as new, for the flow that was switched on after the connection.
        let repeats = has_flow && state.records.values().any(|known| known.is_unhandled);
        if repeats {
            Arc::make_mut(&mut state.records).retain(|_, known| !known.is_unhandled);
        }
        if std::mem::take(&mut state.needs_full_run) || repeats {
            (state.is_requested, state.full_at) = (true, None);
        }
        state.end_run();
        (state.completed_at, state.problem) = (Some(now), None);
        if !state.new_cursor.is_null() {
            state.cursor = std::mem::take(&mut state.new_cursor);
        }
        if state.is_requested && is_full || repeats {
            // The second run looks for the same records.
            state.cursor = Value::Null;
        }
        if state.missing.is_empty() {
            state.needs_confirmation = false;
            return;
        }
        let percent = usize::from(self.feed.max_deletions_percent.unwrap_or(100));
        let max = (state.len() * percent / 100).max(1);
        if state.missing.len() <= max && !is_empty_answer {
            state.needs_confirmation = false;
            return self.delete_missing(context);
        }
        if !std::mem::replace(&mut state.needs_confirmation, true) {
            let data = Value::object([
                ("connection", Value::String(self.connection.name.clone())),
                ("missing", Value::Int(state.missing.len() as i64)),
                ("records", Value::Int(state.len() as i64)),
            ]);
            self.raise_alarm(context, "", data);
        }
    }

    /// `suffix` distinguishes two alarms of one entry.
    fn raise_alarm(&self, context: &mut ApplyContext, suffix: &str, data: Value) {
        context.audit(Actor::system(), AuditAction::FeedConfirmationNeeded, &self.key, data.clone());
        let alarm = Event {
            id: format!("{}:{}{suffix}", self.key, context.index).into(),
            source: format!("{}{}", Event::CONNECTION_SOURCE, self.connection.name).into(),
            kind: OwnEvent::FeedConfirmationNeeded.as_str().into(),
            subject: Some(self.key.clone()),
            time: context.now,
            data,
            extensions: BTreeMap::new(),
        };
        relay::raise(context, alarm, Receivers::GroupAndCloud(OutboxClass::Alarm));
    }

    fn delete_missing(&self, context: &mut ApplyContext) {
        let Some(state) = context.state.feeds.get_mut(&self.key) else { return };
        let missing = std::mem::take(&mut state.missing);
        let records = Arc::make_mut(&mut state.records);
        for id in &missing {
            if let Some(known) = records.get_mut(id) {
                known.is_deleted = true;
            }
        }
        for id in missing {
            let is_known_elsewhere = context.state.feeds.keys().any(|other| *other != self.key && context.state.feed_lists(other, &id));
            match self.feed.into {
                Some(RecordKind::Person) if context.state.rules().merges_people_by_field() => {
                    records::remove(self, context, &id.clone().into(), is_known_elsewhere)
                }
                Some(RecordKind::Person) if is_known_elsewhere => {}
                Some(RecordKind::Person) => v2::feeds::deactivate(context, &self.connection, &id.clone().into()),
                None => self.report(context, &id, "deleted", &Value::object([("id", Value::String(id.clone()))]), false),
            }
        }
    }
}

impl FeedState {
    /// Returns whether a run was under way.
    fn end_run(&mut self) -> bool {
        (self.part, self.page) = (0, Value::Null);
        std::mem::take(&mut self.is_running)
    }

    /// When the next run starts. `now` if someone asked for one, or if the last one failed.
    pub fn next_run_at(&self, every_ms: u64, now: spalla_shared::time::Timestamp) -> spalla_shared::time::Timestamp {
        match self.completed_at {
            Some(completed) if !self.is_requested && !self.is_running && self.problem.is_none() => completed.plus(every_ms),
            _ => now,
        }
    }
}
