//! Deploys and four-eyes control.

use super::Rules;

impl Rules {
    /// A deploy can have more resources than one entry. Before, `ENTRY_RESOURCES_MAX` was the limit.
    pub fn allows_large_deploys(self) -> bool {
        self.0 >= 3
    }

    /// `apply` refuses a direct change that needs an approval. Before, only the proposing gateway did.
    pub fn apply_enforces_four_eyes(self) -> bool {
        self.0 >= 3
    }

    /// The part of a change that ends access takes effect at once. Before, it waited with the rest.
    pub fn ends_access_without_approval(self) -> bool {
        self.0 >= 3
    }

    /// A waiting change lapses when what it was proposed on has changed. Before, it could be approved at any time.
    pub fn changes_have_premises(self) -> bool {
        self.0 >= 3
    }

    /// A person and their tokens count as one, and only people vote, never on their own access. Before, only the creator of a token
    /// counted as its user.
    pub fn knows_people_behind_tokens(self) -> bool {
        self.0 >= 3
    }

    /// Changes from directories have their own limit. Before, they could keep out all other proposals.
    pub fn queues_directory_changes_apart(self) -> bool {
        self.0 >= 3
    }

    /// The record of a change has the difference. Before, it had a few keys of the new version.
    pub fn records_differences(self) -> bool {
        self.0 >= 4
    }

    /// An approver can still reject a change. Before, their second vote was ignored.
    pub fn approvers_can_take_back(self) -> bool {
        self.0 >= 3
    }

    /// Only the last vote on a change is recorded as its approval. Before, each was.
    pub fn audits_votes_apart(self) -> bool {
        self.0 >= 3
    }
}
