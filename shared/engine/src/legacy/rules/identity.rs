//! Logins, tokens, and what ends when a person leaves.

use super::Rules;

impl Rules {
    /// Removing a password also blocks the login with an identity provider. Before, there were no such logins.
    pub fn removed_password_blocks_provider(self) -> bool {
        self.0 >= 2
    }

    /// Removing a password ends all logins, tokens and login codes of the person. Before, their tokens and codes stayed.
    pub fn removes_whole_logins(self) -> bool {
        self.0 >= 3
    }

    /// A command that gives access is refused if its sender has lost theirs. Before, only the proposing gateway checked the sender.
    pub fn checks_standing_of_senders(self) -> bool {
        self.0 >= 3
    }

    /// The engine knows whether a login link was mailed, and who has held it. Before, it did not.
    pub fn tracks_holders_of_login_links(self) -> bool {
        self.0 >= 3
    }

    /// An API token belongs to a person or is a service token, and its login codes end with it. Before, only its creator was stored.
    pub fn tokens_have_owners(self) -> bool {
        self.0 >= 3
    }

    /// The end of an API token is announced, and it can be renewed for a while afterwards. Before, it was removed when it expired.
    pub fn tokens_can_be_renewed(self) -> bool {
        self.0 >= 3
    }

    /// A person who has left has no work items, votes or credentials under any of their names. Before, only what named their id was
    /// revoked.
    pub fn leavers_hold_nothing(self) -> bool {
        self.0 >= 3
    }

    /// A person who has left returns with `spalla person reactivate`. Before, they were declared with `active: true`.
    pub fn reactivates_by_command(self) -> bool {
        self.0 >= 3
    }

    /// A declaration or an identity provider changes only its own fields of a person. Before, it wrote the whole person.
    pub fn merges_people_by_field(self) -> bool {
        self.0 >= 3
    }
}
