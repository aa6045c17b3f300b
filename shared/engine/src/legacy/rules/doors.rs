//! Access decisions, device commands, door modes and emergencies.

use super::Rules;

impl Rules {
    /// Emergency credentials and exits open in a lockdown. Before, the former ranked as an interlock, and the latter as any grant.
    pub fn emergencies_outrank_lockdowns(self) -> bool {
        self.0 >= 2
    }

    /// The group of a building decides about its doors, with badges, access rules and blocks. Before, the mesh group decided whenever it
    /// was reachable, and knew only credentials and grants.
    pub fn site_decides_its_doors(self) -> bool {
        self.0 >= 3
    }

    /// The group of a building watches contacts and exit buttons, and unlocks doors by schedule. Before, only flows did.
    pub fn site_controls_its_doors(self) -> bool {
        self.0 >= 3
    }

    /// The command `unlock-long` of a profile is for people who need more time. Before, it was an opening like any other.
    pub fn has_long_openings(self) -> bool {
        self.0 >= 4
    }

    /// A grant and the contact of its door make a passage, which areas, the roll call, visits and door alarms all follow. Before, areas
    /// counted only what devices reported, the others had their own guesses, and each edge of a contact was an opening.
    pub fn has_one_passage(self) -> bool {
        self.0 >= 4
    }

    /// A lockdown or a fire release is a mode that the group of the building enforces. Before, a flow sent commands, and its instance was
    /// all that showed the lockdown.
    pub fn has_door_modes(self) -> bool {
        self.0 >= 3
    }

    /// The mesh group has a copy of each site's lockdowns, for the loss of the site's data. Before, only the site knew them.
    pub fn mesh_copies_lockdowns(self) -> bool {
        self.0 >= 3
    }

    /// Credentials and records carry the number of a card or a short code. Before, a credential had only its id.
    pub fn has_card_numbers(self) -> bool {
        self.0 >= 3
    }

    /// Grants wait for other access control systems, and what these admit is checked and added to visits. Before, it was only recorded.
    pub fn has_doors_of_other_systems(self) -> bool {
        self.0 >= 3
    }

    /// A door whose controller lets somebody in no longer confirms its lockdown. Before, that only raised an alarm.
    pub fn admissions_refute_lockdowns(self) -> bool {
        self.0 >= 4
    }

    /// A flow can open a door for responders during a lockdown. Before, the argument `responders` was ignored.
    pub fn opens_for_responders(self) -> bool {
        self.0 >= 3
    }

    /// A presentation opens the door again once the earlier opening has run out. Before, it waited for that opening's result.
    pub fn repeats_lapsed_openings(self) -> bool {
        self.0 >= 3
    }

    /// The audit trail has the result of a test command, and the reason of a device that refuses. Before, it had neither.
    pub fn audits_answers_of_devices(self) -> bool {
        self.0 >= 3
    }

    /// The record of an access decision has the direction. Before, it had none.
    pub fn audits_direction(self) -> bool {
        self.0 >= 3
    }

    /// The audit trail of the mesh repeats the access decisions of the sites. Before, each group had only its own.
    pub fn mesh_repeats_decisions_of_sites(self) -> bool {
        self.0 >= 3
    }

    /// A person is where the door is, also if its reader is in another building. Before, they were where the reader is.
    pub fn locates_people_at_the_door(self) -> bool {
        self.0 >= 3
    }

    /// A site group handles the events of the credentials that it has issued. Before, they went to the mesh group.
    pub fn site_keeps_its_credentials(self) -> bool {
        self.0 >= 3
    }

    /// The mesh group tracks which sites have received a revocation. Before, it did not know.
    pub fn sites_confirm_revocations(self) -> bool {
        self.0 >= 3
    }

    /// A grant for an area gains no door past a policy that has not checked it. Before, it followed the area's doors.
    pub fn grants_gain_only_checked_doors(self) -> bool {
        self.0 >= 3
    }

    /// An all-clear is fitted to the people who can give it now. Before, it could wait for people who did not exist.
    pub fn fits_all_clear_to_voters(self) -> bool {
        self.0 >= 3
    }

    /// The start and the end of a roll call are events. Before, only the audit trail had them.
    pub fn announces_roll_calls(self) -> bool {
        self.0 >= 3
    }

    /// A mark in a roll call is added to the visitor's last visit. Before, only the roll call had it.
    pub fn roll_calls_mark_visits(self) -> bool {
        self.0 >= 3
    }

    /// Buildings have emergency plans, and report their emergencies to the mesh group. Before, flows ran them, and only lockdowns were reported.
    pub fn has_emergency_plans(self) -> bool {
        self.0 >= 4
    }

    /// The mark *needs help* raises an alarm. Before, only the roll call showed it.
    pub fn raises_calls_for_help(self) -> bool {
        self.0 >= 4
    }

    /// A button for doors acts by itself. Before, it only started one flow with its tag.
    pub fn buttons_act_by_themselves(self) -> bool {
        self.0 >= 4
    }
}
