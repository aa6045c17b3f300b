//! People, and the feeds that report them.

use super::Rules;

impl Rules {
    /// The deactivations of a person outlast their deletion, and tasks about them are withdrawn. Before, a deleted leaver was forgotten.
    pub fn remembers_deleted_leavers(self) -> bool {
        self.0 >= 3
    }

    /// The operators are asked about the guests of a leaver, and about people who may be the same human. Before, no one was asked.
    pub fn asks_about_leavers(self) -> bool {
        self.0 >= 3
    }

    /// Only the tasks of a leaver pass to their role, and only if somebody still has it. Before, all their work items did.
    pub fn passes_only_tasks_to_roles(self) -> bool {
        self.0 >= 3
    }

    /// Whom a deleted connection has listed stays known. Before, its feeds were removed with it.
    pub fn keeps_retired_feeds(self) -> bool {
        self.0 >= 3
    }

    /// A failed run of a feed drops the request for it. Before, the request ended the pause after each failure.
    pub fn pauses_failed_feeds(self) -> bool {
        self.0 >= 3
    }

    /// A feed leaves out a record that it cannot read, and reports the names of leavers. Before, such a record failed the run.
    pub fn feeds_skip_records(self) -> bool {
        self.0 >= 3
    }

    /// A feed reports its records again for a flow that is switched on later. Before, that flow missed them.
    pub fn repeats_unhandled_records(self) -> bool {
        self.0 >= 3
    }

    /// A copy of people, badges or erasures changes nothing else at a site. Before, it also went through all doors and schedules.
    pub fn mirrors_people_alone(self) -> bool {
        self.0 >= 4
    }

    /// No connector reports a department as a group. Before, a department gave the roles of a group with its name.
    pub fn roles_need_their_source(self) -> bool {
        self.0 >= 4
    }

    /// A last day includes the shift that begins on it. Before, it ended at midnight.
    pub fn last_days_include_the_shift(self) -> bool {
        self.0 >= 4
    }

    /// The operators are reminded before a certificate expires. Before, no one was.
    pub fn reminds_of_certificates(self) -> bool {
        self.0 >= 4
    }

    /// Commands carry the result of the guesses about who is the same person. Before, `apply` made them.
    pub fn guesses_precede_the_log(self) -> bool {
        self.0 >= 4
    }
}
