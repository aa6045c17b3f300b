//! What connects audit records: the run of a flow that they belong to, the question that they answer, and their building.

use crate::audit::mentions::{Key, Lookup};
use crate::audit::trail::{Block, Decoded, Direction, QUESTION, Trail, own_instance};
use crate::queries::rows::InstanceRow;
use crate::writing::recent::View;
use spalla_shared::id::{GroupId, InstanceId, SiteId};
use std::collections::{BTreeSet, HashMap};

/// The record of an instance follows that of the event that has started it by at most this many.
const CAUSE_DISTANCE_MAX: u64 = 32;
/// A search through a whole trail forgets what it has looked up when it has this many answers.
const KNOWN_MAX: usize = 4_096;

#[derive(Clone, Debug, Default, PartialEq)]
pub struct RecordRelations {
    pub instance: Option<InstanceId>,
    /// `namespace/name` of the instance.
    pub flow: Option<String>,
    pub business_key: Option<String>,
    /// Of an instance that has ended.
    pub site: Option<SiteId>,
    /// The text of the work item.
    pub question: Option<String>,
}

/// From the record that has created a work item.
#[derive(Clone)]
pub struct Question {
    pub actor: String,
    pub text: Option<String>,
    instance: Option<String>,
}

/// Looks up the relations of the records of one trail.
pub struct Relations<'a> {
    view: &'a View<'a>,
    trail: Trail<'a>,
    /// By work item.
    questions: HashMap<String, Option<Question>>,
    /// By instance.
    sites: HashMap<String, Option<SiteId>>,
}

impl<'a> Relations<'a> {
    pub fn new(view: &'a View<'a>, group: &GroupId) -> Self {
        Self { view, trail: view.trail(group), questions: HashMap::new(), sites: HashMap::new() }
    }

    /// In the order of `seqs`.
    pub fn of_records(&mut self, seqs: &[u64]) -> rusqlite::Result<Vec<RecordRelations>> {
        let mut all = Vec::new();
        let mut block: Option<Block> = None;
        for seq in seqs {
            if block.as_ref().is_none_or(|block| !(block.head.first_seq..=block.head.last_seq).contains(seq)) {
                block = self.trail.next(*seq..=*seq, Direction::OldestFirst)?.map(|head| self.trail.read(&head)).transpose()?;
            }
            let line = block.as_ref().and_then(|block| block.lines().find(|line| line.seq == *seq));
            all.push(line.map_or_else(|| Ok(RecordRelations::default()), |line| self.of_record(&line.decode()))?);
        }
        Ok(all)
    }

    fn of_record(&mut self, record: &Decoded<'_>) -> rusqlite::Result<RecordRelations> {
        let instance = self.instance_or_effect(record)?.map(InstanceId::new);
        let stored = instance.as_ref().map(|id| self.stored_instance(id)).transpose()?.flatten();
        Ok(RecordRelations {
            instance,
            flow: stored.as_ref().map(|row| format!("{}/{}", row.namespace, row.name)),
            site: stored.as_ref().and_then(InstanceRow::building),
            business_key: stored.and_then(|row| row.business_key),
            question: self.question(record)?.and_then(|question| question.text),
        })
    }

    fn stored_instance(&self, id: &InstanceId) -> rusqlite::Result<Option<InstanceRow>> {
        crate::tables::instances::find(self.view, id)
    }

    /// `None` also if the record is not about a work item.
    pub fn question(&mut self, record: &Decoded<'_>) -> rusqlite::Result<Option<Question>> {
        if !record.action.starts_with("work-item.") {
            return Ok(None);
        }
        let item = &*record.subject;
        if !self.questions.contains_key(item) {
            if self.questions.len() > KNOWN_MAX {
                self.questions.clear();
            }
            let mut lookup = Lookup::new(self.view, [Key::subject(item)]);
            let questions = &mut self.questions;
            // A search needs the other questions of the block next.
            let remember = |block: Block| {
                for asked in block.records().filter(|asked| asked.action == QUESTION) {
                    let [text, instance] = ["text", "instance"].map(|name| asked.text(name).map(str::to_owned));
                    questions.insert(asked.subject.to_string(), Some(Question { actor: asked.actor.to_string(), text, instance }));
                }
                Ok(!questions.contains_key(item))
            };
            self.trail.chosen_blocks(..=record.seq, Direction::NewestFirst, |head| lookup.can_have(head), remember)?;
        }
        Ok(self.questions.entry(item.to_owned()).or_default().clone())
    }

    /// An answer belongs to the instance of its question.
    fn instance(&mut self, record: &Decoded<'_>) -> rusqlite::Result<Option<String>> {
        match own_instance(record) {
            Some(id) => Ok(Some(id.to_owned())),
            None => Ok(self.question(record)?.and_then(|question| question.instance)),
        }
    }

    /// An event belongs to the instance that it has started: its record follows in the same log entry. Of several, to that of an alarm.
    fn instance_or_effect(&mut self, record: &Decoded<'_>) -> rusqlite::Result<Option<String>> {
        let own = self.instance(record)?;
        if own.is_some()
            || !matches!(
                &*record.action,
                "event.received" | "event.late" | "door.forced" | "door.held" | "door.duress" | "door.exit-in-emergency" | "device.lost"
            )
        {
            return Ok(own);
        }
        let following = record.seq + 1..=record.seq + CAUSE_DISTANCE_MAX;
        let mut started = Vec::new();
        self.trail.blocks(following.clone(), Direction::OldestFirst, |block| {
            let of_entry = block.lines().filter(|line| following.contains(&line.seq) && line.index == record.index);
            for later in of_entry.map(|line| line.decode()).filter(|later| later.action == "instance.started") {
                started.push((!later.json.contains("/alarm:"), later.seq, later.subject.to_string()));
            }
            Ok(true)
        })?;
        Ok(started.into_iter().min().map(|(.., id)| id))
    }

    /// Whether the record names the building or something in it, or belongs to one of its instances.
    pub fn is_at_building(&mut self, record: &Decoded<'_>, site: &SiteId, running: &[InstanceId]) -> rusqlite::Result<bool> {
        let is_source = record.subject.strip_prefix("/sites/").is_some_and(|rest| is_below(rest, site.as_str()));
        if is_source || names_site(record, site.as_str()) || record.text("site") == Some(site.as_str()) {
            return Ok(true);
        }
        let Some(instance) = self.instance(record)? else { return Ok(false) };
        if !self.sites.contains_key(&instance) {
            if self.sites.len() > KNOWN_MAX {
                self.sites.clear();
            }
            let id = InstanceId::new(&instance);
            let own = if running.contains(&id) { Some(site.clone()) } else { self.stored_instance(&id)?.and_then(|row| row.site) };
            self.sites.insert(instance.clone(), own);
        }
        Ok(self.sites.get(&instance).is_some_and(|own| own.as_ref() == Some(site)))
    }

    /// The numbers of the records of a case. `ids` are those of its instance, visit and pass.
    pub fn case(&mut self, ids: &[String]) -> rusqlite::Result<BTreeSet<u64>> {
        let trail = self.trail.clone();
        let is_id = |text: &str| ids.iter().any(|id| id == text);
        let mut found = BTreeSet::new();
        let mut items = BTreeSet::new();
        let mut starts = Vec::new();
        let keys = ids.iter().flat_map(|id| [Key::subject(id), Key::instance(id)].into_iter().chain(Key::named("user:", id)));
        trail.each_mentioning(.., keys, |record| {
            if is_id(&record.subject) || record.text("credentialId").is_some_and(is_id) || own_instance(record).is_some_and(is_id) {
                found.insert(record.seq);
            }
            if record.action == QUESTION && record.text("instance").is_some_and(is_id) {
                items.insert(record.subject.to_string());
            }
            if record.action == "instance.started" && is_id(&record.subject) {
                starts.push((record.seq, record.index));
            }
            Ok(())
        })?;
        let mut add_if_related = |record: &Decoded<'_>, is_candidate: bool| {
            if is_candidate && self.instance_or_effect(record)?.is_some_and(|id| is_id(&id)) {
                found.insert(record.seq);
            }
            Ok::<_, rusqlite::Error>(())
        };
        if !items.is_empty() {
            let keys = items.iter().map(|item| Key::subject(item));
            trail.each_mentioning(.., keys, |record| add_if_related(record, items.contains(&*record.subject)))?;
        }
        for (seq, index) in starts {
            trail.blocks(seq.saturating_sub(CAUSE_DISTANCE_MAX)..seq, Direction::OldestFirst, |block| {
                block.records().try_for_each(|record| add_if_related(&record, record.index == index)).map(|()| true)
            })?;
        }
        Ok(found)
    }
}

/// Whether the record names the site or one of its devices, whose ids start with it.
pub fn names_site(record: &Decoded<'_>, site: &str) -> bool {
    let is_actor = record.actor.strip_prefix("device:").is_some_and(|device| is_below(device, site));
    record.subject == site || is_below(&record.subject, site) || is_actor || record.json.contains(&format!("\"{site}/"))
}

fn is_below(path: &str, site: &str) -> bool {
    path.strip_prefix(site).is_some_and(|rest| rest.starts_with('/'))
}
