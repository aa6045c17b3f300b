//! What changed, for clients that show it: the newest log entry that changed each topic. Not stored. After a snapshot was read, everything
//! counts as changed.

use spalla_shared::audit::{AuditAction, AuditCategory};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Topic {
    Visits,
    WorkItems,
    /// Declarations and connections of devices, not their readings.
    Devices,
    Instances,
    Alarms,
    Resources,
    /// People inside areas.
    Areas,
    /// Marks of a roll call.
    Muster,
    /// Of registers.
    Entries,
}

impl Topic {
    pub const ALL: [Self; 9] = [
        Self::Visits,
        Self::WorkItems,
        Self::Devices,
        Self::Instances,
        Self::Alarms,
        Self::Resources,
        Self::Areas,
        Self::Muster,
        Self::Entries,
    ];

    pub fn as_str(self) -> &'static str {
        match self {
            Self::Visits => "visits",
            Self::WorkItems => "work-items",
            Self::Devices => "devices",
            Self::Instances => "instances",
            Self::Alarms => "alarms",
            Self::Resources => "resources",
            Self::Areas => "areas",
            Self::Muster => "muster",
            Self::Entries => "entries",
        }
    }

    /// The topics to which an action in the audit trail belongs.
    pub(crate) fn of_action(action: AuditAction) -> &'static [Self] {
        match action.category() {
            AuditCategory::Resource if matches!(action, AuditAction::ResourceDeployed | AuditAction::ResourceDeleted) => {
                &[Self::Resources, Self::Devices, Self::Areas, Self::Instances]
            }
            AuditCategory::Resource => &[Self::Resources],
            AuditCategory::WorkItem => &[Self::WorkItems],
            AuditCategory::Change => &[Self::WorkItems, Self::Resources],
            AuditCategory::Device | AuditCategory::Gateway | AuditCategory::Lockdown | AuditCategory::Release => &[Self::Devices],
            AuditCategory::Area | AuditCategory::Site | AuditCategory::Access => &[Self::Areas],
            AuditCategory::Monitor => &[Self::Devices],
            AuditCategory::Emergency => &[Self::Devices, Self::Muster],
            AuditCategory::Muster => &[Self::Muster],
            AuditCategory::Entry => &[Self::Entries],
            _ => &[],
        }
    }
}

/// Index of the newest entry that changed each topic.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Changes([u64; Topic::ALL.len()]);

impl Changes {
    pub(crate) fn all_at(index: u64) -> Self {
        Self([index; Topic::ALL.len()])
    }

    pub(crate) fn set(&mut self, topic: Topic, index: u64) {
        // The order of `ALL` is that of the declaration.
        self.0[topic as usize] = index;
    }

    /// The topics that entries after `index` changed.
    pub fn since(&self, index: u64) -> impl Iterator<Item = Topic> {
        Topic::ALL.into_iter().zip(self.0).filter(move |(_, changed)| *changed > index).map(|(topic, _)| topic)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_topic_has_its_own_index() {
        let mut changes = Changes::all_at(3);
        for (topic, index) in Topic::ALL.into_iter().zip(10..) {
            changes.set(topic, index);
        }
        assert_eq!(changes.since(14).collect::<Vec<_>>(), [Topic::Resources, Topic::Areas, Topic::Muster, Topic::Entries]);
        assert_eq!(Changes::all_at(3).since(2).count(), Topic::ALL.len());
        assert_eq!(Changes::all_at(3).since(3).count(), 0);
    }
}
