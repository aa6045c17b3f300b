//! Flows, their functions and their policies.

use super::Rules;

impl Rules {
    /// A flow of a site ends badges, and credentials of the mesh group. Before, these calls failed there.
    pub fn sites_end_badges(self) -> bool {
        self.0 >= 4
    }

    /// A flow of a site asks the mesh group for a pool that is not the building's own. Before, it found no pool.
    pub fn sites_use_pools(self) -> bool {
        self.0 >= 4
    }

    /// `resource.allocate` follows `period` and `unit`. Before, it ignored both.
    pub fn pools_know_time(self) -> bool {
        self.0 >= 4
    }

    /// A sub-flow that runs in several buildings starts in that of its caller unless its input names one. Before, the task failed.
    pub fn sub_flows_inherit_their_building(self) -> bool {
        self.0 >= 4
    }

    /// An incident is a work item of the flow's owner. Before, it showed only in lists.
    pub fn incidents_are_work(self) -> bool {
        self.0 >= 4
    }

    /// Work items have due times, fields, answered checks and more kinds of recipients. Before, those arguments were ignored or refused,
    /// and the record of a task lacked its checklist.
    pub fn has_work_forms(self) -> bool {
        self.0 >= 4
    }

    /// A start that `spalla/singleton` drops is in the audit trail. Before, only a repeated alarm left a trace.
    pub fn records_dropped_starts(self) -> bool {
        self.0 >= 4
    }

    /// An event of a device that arrives late starts the flows with the effect `alarm`. Before, it started no flow.
    pub fn raises_late_alarms(self) -> bool {
        self.0 >= 4
    }

    /// An instance acts only in the buildings in which its starter may start it. Before, every instance acted everywhere.
    pub fn flows_have_reach(self) -> bool {
        self.0 >= 3
    }

    /// An instance of the mesh group and its records name their building. Before, only those of a site group had one.
    pub fn instances_keep_their_building(self) -> bool {
        self.0 >= 3
    }

    /// A deployed flow keeps its YAML. Before, only the parsed document was stored.
    pub fn keeps_flow_sources(self) -> bool {
        self.0 >= 3
    }

    /// Removed flows of the library are forgotten last. Before, the oldest removal was, and gateways deployed such a flow again.
    pub fn remembers_removed_library_flows(self) -> bool {
        self.0 >= 3
    }

    /// A `listen` with `foreach` keeps only the events that it still needs. Before, it kept all, and failed at the limit.
    pub fn listen_forgets_handled_events(self) -> bool {
        self.0 >= 3
    }

    /// `$sites` has the title of each site. Before, it had only the local time.
    pub fn sites_have_titles(self) -> bool {
        self.0 >= 3
    }

    /// `device.command` takes `targets`, and the event of a lost connection has `kinds`. Before, flows named one target.
    pub fn selects_devices_by_capability(self) -> bool {
        self.0 >= 3
    }

    /// `device.command` follows `ack.partial`. Before, the argument was ignored.
    pub fn accepts_partial_acks(self) -> bool {
        self.0 >= 3
    }

    /// `device.list` returns `evacuated`. Before, its output had no such field.
    pub fn lists_evacuated_sites(self) -> bool {
        self.0 >= 3
    }

    /// The state keeps the files that inputs, answers and entries name. Before, such a value was data like any other.
    pub fn keeps_attachments(self) -> bool {
        self.0 >= 4
    }

    /// Policies also judge a visitor as the declared person with the same address. Before, a visit had nothing to do with that person.
    pub fn binds_visitors_by_their_address(self) -> bool {
        self.0 >= 4
    }

    /// An answer must have the format of its field, such as `date`. Before, a form that an expression had built took any text.
    pub fn checks_formats_of_fields(self) -> bool {
        self.0 >= 4
    }

    /// A broadcast has a longer deadline than one message. Before, both had the same.
    pub fn gives_broadcasts_more_time(self) -> bool {
        self.0 >= 3
    }

    /// A message follows the argument `via`. Before, it was ignored.
    pub fn messages_choose_their_channel(self) -> bool {
        self.0 >= 3
    }

    /// An instance remembers on whose behalf a program has started it. Before, only the token was known.
    pub fn remembers_on_whose_behalf(self) -> bool {
        self.0 >= 2
    }

    /// An approval counts for the question and the data that it was given for. Before, a policy counted every vote in the flow.
    pub fn approvals_belong_to_questions(self) -> bool {
        self.0 >= 3
    }

    /// An alarm that happens again is counted, and its snooze ends. Before, the event was dropped.
    pub fn counts_repeated_alarms(self) -> bool {
        self.0 >= 3
    }
}
