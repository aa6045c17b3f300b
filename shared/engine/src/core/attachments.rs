//! Keeps the files that fields name for as long as their case, which is an instance or an entry. Gateways copy the files that the state
//! names, and delete the others.
//!
//! ```text
//! keep -> open -> the instance ends | release -> kept until a time -> sweep
//!              \-> a person whom the value names is erased
//! ```

use super::context::ApplyContext;
use crate::state::State;
use crate::state::attachments::{Case, KeptFile};
use spalla_shared::erasure::Erasure;
use spalla_shared::field::Attachment;
use spalla_shared::id::{InstanceId, PersonId, SiteId, WorkItemId};
use spalla_shared::resource::FileId;
use spalla_shared::time::{DAY_MS, Timestamp};
use spalla_shared::value::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// After its instance has ended: as long as the history has instances and the audit trail by default.
const INSTANCE_KEPT_MS: u64 = 365 * DAY_MS;

/// Keeps the photos, signatures and files anywhere in `value`. The erasure of a person whose id is in `value` removes them.
///
/// `case`: the id of a running instance, or of an open work item, which stands for its instance. The files of any other case, such as an
/// entry, stay until [`release`].
pub fn keep(context: &mut ApplyContext, value: &Value, case: &str, site: Option<&SiteId>) {
    let state = &mut *context.state;
    let found = Attachment::all_in(value);
    if found.is_empty() || !state.rules().keeps_attachments() {
        return;
    }
    let of_work_item = state.work_items.get(&WorkItemId::new(case)).and_then(|item| item.owner.instance());
    let id: Arc<str> = of_work_item.map_or(case, |instance| instance.as_str()).into();
    let instance = InstanceId::new(&id);
    let is_instance = state.instances.contains_key(&instance) && !state.entries.by_id.contains_key(&instance);
    let mut people = BTreeSet::new();
    find_people(state, value, &mut people);
    let mut kept = state.attachments.take(&id).unwrap_or(Case { site: None, is_instance, kept_until: None, files: Vec::new() });
    kept.site = site.cloned();
    kept.kept_until = None;
    kept.is_instance &= is_instance;
    for file in found.iter().filter_map(|attachment| FileId::from_hex(&attachment.file)) {
        if !kept.files.iter().any(|known| known.id == file) {
            kept.files.push(KeptFile { id: file, people: people.iter().cloned().collect(), names: BTreeSet::new() });
        }
    }
    state.attachments.put(id, kept);
}

/// As [`keep`], for a running instance in its building.
pub(crate) fn keep_for_instance(context: &mut ApplyContext, value: &Value, instance: &InstanceId) {
    if !Attachment::all_in(value).is_empty() {
        let site = context.state.building_of_instance(instance);
        keep(context, value, instance.as_str(), site.as_ref());
    }
}

/// The kept files in `value` are about the person whom these texts name, who need not be declared.
pub(crate) fn name_person(state: &mut State, case: &str, value: &Value, names: &[Arc<str>]) {
    let files: Vec<FileId> = Attachment::all_in(value).iter().filter_map(|attachment| FileId::from_hex(&attachment.file)).collect();
    if !files.is_empty()
        && let Some(mut kept) = state.attachments.take(case)
    {
        for file in kept.files.iter_mut().filter(|file| files.contains(&file.id)) {
            file.names.extend(names.iter().cloned());
        }
        state.attachments.put(case.into(), kept);
    }
}

/// The case is closed, and its files stay until this log time. With `context.now`, they go at once.
pub fn release(context: &mut ApplyContext, case: &str, until: Timestamp) {
    if let Some(kept) = context.state.attachments.take(case)
        && context.now < until
    {
        context.state.attachments.put(case.into(), Case { kept_until: Some(until), ..kept });
    }
}

/// Releases the files of instances that have ended, and removes those whose time is over.
pub(crate) fn sweep(context: &mut ApplyContext) {
    for (id, case) in &context.state.attachments.cases().clone() {
        match case.kept_until {
            Some(until) if until <= context.now => release(context, id, until),
            None if case.is_instance && !context.state.instances.contains_key(&InstanceId::new(id)) => {
                release(context, id, context.now.plus(INSTANCE_KEPT_MS));
            }
            _ => {}
        }
    }
}

/// Removes the files of the visits of the person, and those whose value has named them.
pub(crate) fn erase(state: &mut State, erasure: &Erasure) {
    // Each test costs a hash, and few people have many files.
    let mut tested: BTreeMap<PersonId, bool> = BTreeMap::new();
    let mut names_person =
        |file: &KeptFile| file.people.iter().any(|person| *tested.entry(person.clone()).or_insert_with(|| erasure.is_id(person)));
    for (id, case) in &state.attachments.cases().clone() {
        if case.is_instance && erasure.is_case(id) {
            state.attachments.take(id);
        } else if case.files.iter().any(&mut names_person) {
            let files = case.files.iter().filter(|file| !names_person(file)).cloned().collect();
            state.attachments.take(id);
            state.attachments.put(id.clone(), Case { files, ..case.clone() });
        }
    }
}

/// Removes the files that [`name_person`] has tied to the person. The expiry of a visitor does not: an entry has a retention of its own.
pub(crate) fn erase_named(state: &mut State, erasure: &Erasure) {
    let is_about_person = |file: &KeptFile| file.names.iter().any(|name| erasure.is_person(name));
    for (id, case) in &state.attachments.cases().clone() {
        if case.files.iter().any(is_about_person) {
            let files = case.files.iter().filter(|file| !is_about_person(file)).cloned().collect();
            state.attachments.take(id);
            state.attachments.put(id.clone(), Case { files, ..case.clone() });
        }
    }
}

fn find_people(state: &State, value: &Value, found: &mut BTreeSet<PersonId>) {
    match value {
        Value::String(text) => found.extend(state.people.get(text.strip_prefix("user:").unwrap_or(text)).map(|person| person.id.clone())),
        Value::Array(items) => items.iter().for_each(|item| find_people(state, item, found)),
        Value::Object(fields) => fields.values().for_each(|field| find_people(state, field, found)),
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture::test_state;
    use crate::state::attachments::Attachments;
    use spalla_shared::envelope;
    use spalla_shared::resource::Person;

    fn photo(content: &str) -> Value {
        let file = FileId::of(content.as_bytes()).hex().into();
        Attachment { file, name: "photo.jpg".into(), media_type: "image/jpeg".into(), size: 4 }.to_value()
    }

    fn kept(context: &ApplyContext) -> Vec<&'static str> {
        let is_kept = |content: &&str| !context.state.attachments.sites_of(&FileId::of(content.as_bytes())).is_empty();
        ["seal", "signature"].into_iter().filter(is_kept).collect()
    }

    #[test]
    fn a_file_stays_until_the_time_of_its_last_case_is_over() {
        let mut state = test_state();
        state.semantics = spalla_shared::semantics::VERSION;
        let mut context = ApplyContext::new(&mut state, 1, Timestamp(0));
        keep(&mut context, &Value::array(vec![photo("seal"), photo("signature")]), "entry-2", None);
        keep(&mut context, &photo("seal"), "entry-1", None);
        let stored: Attachments = envelope::decode(&envelope::encode(&context.state.attachments)).unwrap();
        assert_eq!(stored, context.state.attachments);

        release(&mut context, "entry-2", Timestamp(10));
        sweep(&mut context);
        assert_eq!(kept(&context), ["seal", "signature"]);
        context.now = Timestamp(10);
        sweep(&mut context);
        assert_eq!(kept(&context), ["seal"]);
        release(&mut context, "entry-1", Timestamp(10));
        assert_eq!(context.state.attachments, Attachments::default());
    }

    #[test]
    fn the_files_of_an_instance_outlive_it_by_a_year() {
        let mut state = test_state();
        state.semantics = spalla_shared::semantics::VERSION;
        let files = vec![KeptFile { id: FileId::of(b"seal"), people: Vec::new(), names: BTreeSet::new() }];
        state.attachments.put("ended".into(), Case { site: None, is_instance: true, kept_until: None, files });
        let mut context = ApplyContext::new(&mut state, 1, Timestamp(0));
        for (days, count) in [(0, 1), (364, 1), (365, 0)] {
            context.now = Timestamp(0).plus(days * DAY_MS);
            sweep(&mut context);
            assert_eq!(kept(&context).len(), count, "after {days} days");
        }
    }

    #[test]
    fn an_erasure_removes_the_files_that_came_with_the_person() {
        let mut state = test_state();
        state.semantics = spalla_shared::semantics::VERSION;
        state.people.insert("erna".into(), Person { id: "erna".into(), ..Person::default() });
        let mut context = ApplyContext::new(&mut state, 1, Timestamp(0));
        keep(&mut context, &photo("seal"), "entry-1", None);
        keep(&mut context, &Value::object([("by", Value::from("user:erna")), ("signed", photo("signature"))]), "entry-1", None);
        let mut erasure = Erasure::empty("erased-1", "salt", Timestamp(1));
        erasure.add_id("erna");
        crate::erasure::erase(&mut context, &erasure, &spalla_shared::id::Actor::system());
        assert_eq!(kept(&context), ["seal"]);
    }
}
