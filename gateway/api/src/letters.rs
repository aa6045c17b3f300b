//! What a gateway asks of the web interface besides pages: the words of its mails, which share catalogues and templates with the pages.

use crate::access::visits::guests::{GuestView, SystemCode};

/// `main` fills this in, so that a gateway is not compiled again for a changed page.
#[derive(Clone, Copy, Debug)]
pub struct Letters {
    pub visit: fn(&Draft) -> Mail,
    pub badge: BadgeWriter,
    pub login: LoginLetter,
    pub work: WorkLetter,
    pub problem: ProblemWriter,
    /// Title and text.
    pub emergency: fn(&EmergencyDraft) -> (String, String),
    /// The titles of the buttons of a question.
    pub choices: fn(language: &str, choices: &[&str]) -> Vec<String>,
    /// The question of a roll call, "I am safe" and "I need help".
    pub roll_call: fn(language: &str) -> [String; 3],
    /// Title and text of the message with which a person tests their channels.
    pub test: fn(language: &str) -> (String, String),
}

/// The message of an emergency plan.
pub struct EmergencyDraft<'a> {
    pub language: &'a str,
    /// Of the plan.
    pub title: &'a str,
    pub building: &'a str,
    /// Their titles. Empty: the whole building.
    pub areas: &'a [String],
    pub text: Option<&'a str>,
    pub muster_point: Option<&'a str>,
    /// It is for the people in the building, and not for those who respond.
    pub is_inside: bool,
    pub is_fire: bool,
    pub is_drill: bool,
    /// It follows the message of a drill.
    pub was_drill: bool,
    /// A fire has sent people outside, and they must stay there: the plan locks doors, or it is that fire and has ended before another.
    pub is_after_fire: bool,
    pub has_ended: bool,
}

/// What is wrong, and the next step.
pub type ProblemWriter = fn(language: &str, &spalla_shared::health::Problem) -> (String, String);

/// Subject and text of the mail with a login link, which follows the text. `None`: there are no texts in this language.
pub type LoginLetter = fn(language: &str, organisation: &str, person: &str, valid_days: u64) -> Option<(String, String)>;

/// The name of the picture that the HTML shows.
pub const PICTURE: &str = "code.png";

/// The name of the picture of the entry of [`Draft::system_codes`] with this index.
pub fn system_picture(index: usize) -> String {
    format!("code-{}.png", index + 2)
}

/// A message about a visit.
pub struct Draft<'a> {
    pub language: &'a str,
    /// `invitation`, `change`, `cancellation`, `pass`, `question` or `arrival`.
    pub about: &'a str,
    pub visit: &'a GuestView,
    /// The starts of all visits of a series.
    pub dates: &'a [String],
    pub link: Option<&'a str>,
    /// For `question`: the title of the work item.
    pub question: Option<&'a str>,
    /// For `pass`: those that have a picture.
    pub system_codes: &'a [SystemCode],
    pub brand: &'a MailBrand,
}

/// The look of the organisation in a message to a visitor.
#[derive(Default)]
pub struct MailBrand {
    /// `#rrggbb`
    pub colour: Option<String>,
    /// The name of the enclosed logo.
    pub logo: Option<String>,
    /// The name of the enclosed picture.
    pub picture: Option<String>,
}

pub struct Mail {
    pub subject: String,
    pub text: String,
    pub html: String,
    /// The same as a text message. It ends with the link.
    pub short: String,
    /// A QR code as PNG: the pass, or the code for the check-in.
    pub picture: Option<Vec<u8>>,
    /// For the calendar entry, which others may see: without code and link.
    pub calendar_summary: String,
    pub calendar_description: String,
}

pub type BadgeWriter = fn(language: &str, &GuestView) -> BadgeWords;

/// The lines of a printed badge that depend on the language.
pub struct BadgeWords {
    pub heading: String,
    pub host: String,
    pub period: String,
    /// Names the doors that its code does not open. Empty if there are none.
    pub exceptions: String,
    /// Precedes the doors on the label with the code of another system.
    pub only_for: String,
}

/// Subject, text and HTML of the mail about a work item.
pub type WorkLetter = fn(&WorkDraft) -> (String, String, String);

pub struct WorkDraft<'a> {
    pub language: &'a str,
    pub organisation: &'a str,
    pub building: Option<&'a str>,
    pub title: &'a str,
    /// It asks to approve a change of rules.
    pub is_change: bool,
    /// It is about this problem, which has texts in each language.
    pub problem: Option<&'a spalla_shared::health::Problem>,
    /// That problem has ended.
    pub is_over: bool,
    /// It tells a requester that their request was refused.
    pub is_refused: bool,
    pub is_overdue: bool,
    /// It is an alarm that happened at this time, in RFC 3339.
    pub alarm_at: Option<&'a str>,
    pub time_zone: &'a str,
    /// It is an alarm that was reported so much later than it happened.
    pub late_minutes: Option<u64>,
    pub link: &'a str,
}
