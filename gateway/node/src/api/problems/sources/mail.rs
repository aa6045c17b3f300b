//! A gateway cannot send mail. Its answers can name recipients, so only the page of the mail server shows them.

use crate::api::App;
use crate::api::problems::source::{Find, Source};
use spalla_api::systems::mail::MailSource;
use spalla_shared::health::{Problem, ProblemKind};
use spalla_shared::verb::Verb;

const PAGE: &str = "/settings/mail";
/// Longer than a restart of the server.
const FAILING: ProblemKind = ProblemKind::serious("mail-failing", Verb::Mesh, PAGE, 300);
const NO_PASSWORD: ProblemKind = ProblemKind::serious("mail-without-password", Verb::Mesh, PAGE, 300);
const DEFERRED: ProblemKind = ProblemKind::warning("mail-deferred", Verb::Mesh, PAGE);
const MISSING: ProblemKind = ProblemKind::notice("mail-missing", Verb::Mesh, PAGE);
const OVERRIDDEN: ProblemKind = ProblemKind::notice("mail-overridden", Verb::Mesh, PAGE);

pub const SOURCE: Source = Source { kinds: &[FAILING, NO_PASSWORD, DEFERRED, MISSING, OVERRIDDEN], find: Find::AtEachGateway(find) };

fn find(app: &App) -> Vec<Problem> {
    let mail = &app.members.mail;
    let mesh_has_server = app.group.state().read().mail_server().is_some();
    let kind = match mail.source() {
        MailSource::None => return vec![MISSING.of_mesh()],
        MailSource::NoPassword => NO_PASSWORD,
        MailSource::File | MailSource::Mesh if mail.outbox.outage().is_some() => FAILING,
        MailSource::File | MailSource::Mesh if !mail.outbox.waiting().is_empty() => DEFERRED,
        MailSource::File if mesh_has_server => OVERRIDDEN,
        MailSource::File | MailSource::Mesh => return Vec::new(),
    };
    vec![kind.at(&app.config.site).on_gateway(app.config.node)]
}
