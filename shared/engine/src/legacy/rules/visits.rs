//! Visits, their retention, and erasure.

use super::Rules;

impl Rules {
    /// The visits of a series have an `occurrence`, by which calendars know them. Before, each was a meeting of its own.
    pub fn has_occurrences(self) -> bool {
        self.0 >= 4
    }

    /// The register holds `VISITS_MAX` visits, and records when it evicts some. Before, it held far fewer.
    pub fn has_large_visit_register(self) -> bool {
        self.0 >= 3
    }

    /// A visitor whose visit ends is no longer inside. Before, only a passage said so.
    pub fn visit_end_records_absence(self) -> bool {
        self.0 >= 3
    }

    /// Visits are kept for the organisation's retention period. Before, they were kept for a week.
    pub fn keeps_visits_as_configured(self) -> bool {
        self.0 >= 3
    }

    /// What has expired of visitors and passes is swept regularly, also from the history. Before, the history kept their names, and ended
    /// credentials went when new ones were added.
    pub fn expires_personal_data(self) -> bool {
        self.0 >= 3
    }

    /// A pass loses its doors if its visitor must be screened while the flow stands still. Before, it kept them until the flow went on.
    pub fn screens_without_the_flow(self) -> bool {
        self.0 >= 4
    }

    /// Two visitors have one name if it has the same characters. Before, it was enough that it had the same Latin letters.
    pub fn compares_names_in_own_script(self) -> bool {
        self.0 >= 4
    }

    /// `visit.find` compares the times of a booking. Before, a flow needed formulas for that.
    pub fn compares_booked_times(self) -> bool {
        self.0 >= 4
    }

    /// An ended visit leaves the mesh state after a week, and a stub stays. Before, it stayed whole for the retention period.
    pub fn moves_ended_visits_out(self) -> bool {
        self.0 >= 4
    }

    /// A name that others can have too is erased from all records of the person's visits. Before, a record had to name them in another way.
    pub fn erases_names_in_own_cases(self) -> bool {
        self.0 >= 4
    }

    /// An erasure names a person by their ids, and reaches the outbox and the log. Before, every text of the person selected what was
    /// deleted.
    pub fn erases_exactly(self) -> bool {
        self.0 >= 3
    }
}
