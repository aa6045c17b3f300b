//! Puts the badge of a visit together, and sends it to a printer.

use super::guest_view::guest_view;
use super::reception::Reception;
use super::register::Register;
use reqwest::Url;
use spalla_api::letters::{BadgeWords, BadgeWriter};
use spalla_consensus::GroupRef;
use spalla_desk::badge::{Badge, Label};
use spalla_desk::printer::{PrintError, Printed, ipp, zpl};
use spalla_engine::state::visit::{Visit, VisitState, Visitor};
use spalla_shared::id::SiteId;
use spalla_shared::outside_text::unmark;
use spalla_shared::resource::Printer;
use spalla_systems::http::HttpClient;

/// The code of a test badge is as long as a signed pass, so that it shows whether one fits.
const TEST_CODE_REPEATS: usize = 20;

#[derive(Clone)]
pub struct Printers {
    pub mesh: GroupRef,
    /// Decides which addresses may be contacted.
    pub http: HttpClient,
    /// Until the mesh has a title for it.
    pub organisation: String,
    pub write: BadgeWriter,
}

/// A badge shows everybody that its holder is admitted, so there is none while the pass is suspended, revoked or blocked.
pub fn can_print(register: &Register, visit: &Visit) -> bool {
    let opens = visit.journey.as_ref().and_then(|journey| journey.pass.as_ref()).is_some_and(|pass| pass.doors().next().is_some());
    visit.state == VisitState::Inside && opens && !register.is_pass_revoked(visit) && !register.is_blocked(visit)
}

impl Printers {
    pub async fn test(&self, printer: &Printer) -> Result<Printed, PrintError> {
        let (now, site) = (self.mesh.time_of_day().now, SiteId::new(&*printer.site));
        let visitor = Visitor {
            name: "Zoë Αλεξίου Ковальчук".into(), company: Some(printer.shown_title().into()), ..Visitor::default()
        };
        let is_short = Reception::all_at(&self.mesh.state().read(), &site).first().is_some_and(Reception::has_short_codes);
        let visit = Visit { site: Some(site), visitor, from: Some(now), ..Visit::new(now) };
        let code = "SPALLA TEST.".repeat(if is_short { 1 } else { TEST_CODE_REPEATS });
        self.print(printer, Badge { heading: "TEST".into(), code, ..self.badge(&visit).0 }).await
    }

    /// Without code and photo; and the words before the doors on a label with the code of another system.
    pub(super) fn badge(&self, visit: &Visit) -> (Badge, String) {
        let now = self.mesh.time_of_day().now;
        let mesh = self.mesh.state().read();
        let (view, reception) = (guest_view(&mesh, visit, &self.organisation, now), Reception::of_visit(&mesh, visit));
        let settings = mesh.declared_organisation().cloned();
        drop(mesh);
        let BadgeWords { heading, host, period, exceptions, only_for } =
            (self.write)(reception.as_ref().map_or("en", Reception::language), &view);
        let texts = [view.building.organisation, view.name, view.company.unwrap_or_default(), host];
        let [organisation, name, company, host] = texts.map(|text| unmark(&text).unwrap_or(text));
        let logo = settings.and_then(|settings| settings.logo_picture()).map(|logo| logo.bytes);
        (Badge { heading, organisation, name, company, host, period, logo, doors: exceptions, ..Badge::default() }, only_for)
    }

    /// Ends by itself. A job that is dropped may stay in the printer.
    pub(super) async fn print(&self, printer: &Printer, badge: Badge) -> Result<Printed, PrintError> {
        let mut url = Url::parse(&printer.address).map_err(|error| PrintError::Unreachable(error.to_string()))?;
        let (port, dpi) = if url.scheme() == "zpl" { (9100, 203) } else { (631, 300) };
        let port = url.port().unwrap_or(port);
        url.set_port(Some(port)).map_err(|()| PrintError::Unreachable("its address has no host".into()))?;
        let addresses = self.http.resolve(&url, port).await;
        let addresses = addresses.map_err(|problem| PrintError::Unreachable(problem.detail.as_deref().unwrap_or_default().into()))?;
        let label = Label { width_mm: printer.width_mm, length_mm: printer.length_mm, dpi: printer.dpi.unwrap_or(dpi) };
        let client = match (url.scheme(), &printer.certificate_sha256) {
            ("zpl", _) => return Box::pin(zpl::print(&addresses, badge, label)).await,
            ("ipp", _) => reqwest::Client::builder().tls_certs_only([]),
            (_, Some(pin)) => {
                let pinned = self.http.pinned_builder(pin.replace([':', ' '], "").to_ascii_lowercase());
                pinned.ok_or_else(|| PrintError::Unreachable("cannot set up TLS".into()))?
            }
            _ => reqwest::Client::builder(),
        };
        Box::pin(ipp::print(client, &url, &addresses, badge, label)).await
    }
}
