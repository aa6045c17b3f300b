//! Printers and print servers that speak IPP (RFC 8011).
//!
//! ```text
//! Get-Printer-Attributes -> PDF or PWG raster -> Print-Job (again while busy) -> Get-Job-Attributes until it has ended, else Cancel-Job
//! ```

use super::job::{self, BUSY_WAIT_MAX, CONNECT_TIMEOUT, POLL_INTERVAL, PrintError, Printed, RESULT_WAIT_MAX, SEND_TIMEOUT};
use super::{pdf, pwg_raster};
use crate::badge::{Badge, Label};
use ipp::attribute::{IppAttribute, IppAttributes};
use ipp::model::{DelimiterTag, IppVersion, Operation, StatusCode};
use ipp::parser::IppParser;
use ipp::request::IppRequestResponse as Request;
use ipp::value::{BoundedString, IppName, IppValue};
use reqwest::header::CONTENT_TYPE;
use reqwest::{Client, ClientBuilder, Url, redirect};
use std::error::Error;
use std::net::SocketAddr;
use std::ops::RangeInclusive;
use tokio::time::{Instant, sleep};

/// The printer has not taken the request, and may do so later.
const TEMPORARY: [StatusCode; 3] =
    [StatusCode::ServerErrorBusy, StatusCode::ServerErrorServiceUnavailable, StatusCode::ServerErrorTemporaryError];
/// After this time, a print server cancels the job by itself, also if the gateway has stopped.
const EXPIRY_S: i32 = 60;
/// Jobs among which a lost one is looked for.
const JOBS_MAX: i32 = 50;
/// Bytes. Only a few attributes are requested, and this also bounds how deeply they can be nested.
const RESPONSE_LEN_MAX: usize = 8 * 1024;
const RESOLUTIONS: RangeInclusive<i32> = 150..=600;
const DOTS_PER_INCH: i8 = 3;
const PRINTER_STOPPED: i32 = 5;
const JOB_CANCELED: i32 = 7;
const JOB_ABORTED: i32 = 8;
const JOB_COMPLETED: i32 = 9;
const PDF: &str = "application/pdf";
const RASTER: &str = "image/pwg-raster";
const JOB_ID: &str = "job-id";
const JOB_STATE: &str = "job-state";
const JOB_REASONS: &str = "job-state-reasons";
const CAN_EXPIRE: &str = "job-cancel-after-supported";
const STATE: &str = "printer-state";
const REASONS: &str = "printer-state-reasons";
const FORMATS: &str = "document-format-supported";
const RASTER_TYPES: &str = "pwg-raster-document-type-supported";
const RASTER_RESOLUTIONS: &str = "pwg-raster-document-resolution-supported";

/// `uri`: `ipp:` or `ipps:`, with a port. `addresses`: of its host; no other is contacted. `client` decides which certificates are trusted.
pub async fn print(client: ClientBuilder, uri: &Url, addresses: &[SocketAddr], badge: Badge, label: Label) -> Result<Printed, PrintError> {
    let client = client.no_proxy().http1_only().redirect(redirect::Policy::none()).pool_max_idle_per_host(0);
    let client =
        client.resolve_to_addrs(uri.host_str().unwrap_or_default(), addresses).connect_timeout(CONNECT_TIMEOUT).timeout(SEND_TIMEOUT);
    let printer = Printer { client: client.build().map_err(|error| unreachable(&error))?, uri };
    let description = printer.describe().await?;
    check_ready(&description)?;
    let (format, document) = document(&description, badge, label).await?;
    match printer.submit(format, &document, options(&description, label)).await? {
        Some(job) => printer.follow(job).await,
        None => Ok(Printed::Sent),
    }
}

struct Printer<'a> {
    client: Client,
    uri: &'a Url,
}

struct Response {
    status: StatusCode,
    attributes: IppAttributes,
}

impl Printer<'_> {
    async fn describe(&self) -> Result<Response, PrintError> {
        let wanted = IppValue::Array([STATE, REASONS, FORMATS, RASTER_TYPES, RASTER_RESOLUTIONS, CAN_EXPIRE].map(keyword).into());
        let request = self.request(Operation::GetPrinterAttributes, [("requested-attributes", wanted)])?;
        match self.send_while_busy(&request.to_bytes(), &[]).await {
            Err(PrintError::Interrupted) => Err(PrintError::Unreachable("it does not respond with IPP".into())),
            response => accepted(response?),
        }
    }

    /// Returns the id of the job, if the printer has one for it.
    async fn submit(&self, format: &str, document: &[u8], mut options: Vec<IppAttribute>) -> Result<Option<i32>, PrintError> {
        // Printers list their jobs for everybody, so the name is not the visitor's.
        let job_name = format!("Badge {}", jiff::Timestamp::now().as_microsecond());
        loop {
            let about = [("job-name", name(&job_name)), ("document-format", IppValue::MimeMediaType(BoundedString::new_truncated(format)))];
            let mut request = self.request(Operation::PrintJob, about)?;
            for option in &options {
                request.attributes_mut().add(DelimiterTag::JobAttributes, option.clone());
            }
            let response = match self.send_while_busy(&request.to_bytes(), document).await {
                Err(PrintError::Interrupted) => return self.find(&job_name).await.map(Some).ok_or(PrintError::Interrupted),
                response => response?,
            };
            match (number(&response, JOB_ID), response.status) {
                (Some(job), _) => return Ok(Some(job)),
                // The printer then takes the paper that it has.
                (None, StatusCode::ClientErrorAttributesOrValuesNotSupported) if !options.is_empty() => options.clear(),
                (None, _) => return accepted(response).map(|_| None),
            }
        }
    }

    /// The unfinished job whose response was lost.
    async fn find(&self, job_name: &str) -> Option<i32> {
        let wanted = IppValue::Array([JOB_ID, "job-name"].map(keyword).into());
        let filter = [("limit", IppValue::Integer(JOBS_MAX)), ("my-jobs", IppValue::Boolean(true)), ("requested-attributes", wanted)];
        let jobs = self.send(&self.request(Operation::GetJobs, filter).ok()?.to_bytes(), &[]).await.ok()?;
        let job = jobs.attributes.groups().iter().find(|job| job.get("job-name").is_some_and(|own| own.value().to_string() == job_name))?;
        job.get(JOB_ID)?.value().as_integer().copied()
    }

    async fn follow(&self, job: i32) -> Result<Printed, PrintError> {
        let until = Instant::now() + RESULT_WAIT_MAX;
        while Instant::now() < until {
            sleep(POLL_INTERVAL).await;
            if let Some(result) = self.result(job).await {
                return result;
            }
        }
        let (cancel, until) = (self.request(Operation::CancelJob, [(JOB_ID, IppValue::Integer(job))])?, Instant::now() + SEND_TIMEOUT);
        while self.send(&cancel.to_bytes(), &[]).await.and_then(accepted).is_err() {
            // A job that has just ended cannot be cancelled.
            if let Some(result) = self.result(job).await {
                return result;
            }
            if Instant::now() >= until {
                return Err(PrintError::NotWithdrawn);
            }
            sleep(POLL_INTERVAL).await;
        }
        check_ready(&self.describe().await?)?;
        // A print server whose printer is off reports nothing else.
        Err(PrintError::Unreachable("it has not finished the badge in time, so the job was cancelled".into()))
    }

    /// `None`: the job may still be waiting.
    async fn result(&self, job: i32) -> Option<Result<Printed, PrintError>> {
        let wanted = IppValue::Array([JOB_STATE, JOB_REASONS].map(keyword).into());
        let request =
            self.request(Operation::GetJobAttributes, [(JOB_ID, IppValue::Integer(job)), ("requested-attributes", wanted)]).ok()?;
        let response = self.send(&request.to_bytes(), &[]).await.ok()?;
        let has = |wanted: &str| values(&response, JOB_REASONS).any(|reason| reason.to_string() == wanted);
        match (number(&response, JOB_STATE), response.status) {
            // A server has passed it on to a printer that reports nothing.
            (Some(JOB_COMPLETED), _) if has("queued-in-device") => Some(Ok(Printed::Sent)),
            (Some(JOB_COMPLETED), _) if !has("job-completed-with-errors") => Some(Ok(Printed::Confirmed)),
            (Some(JOB_COMPLETED | JOB_CANCELED | JOB_ABORTED), _) => Some(Err(PrintError::Refused("it has ended without a badge".into()))),
            // The printer keeps no record of a job that has ended.
            (None, StatusCode::ClientErrorNotFound | StatusCode::ClientErrorGone) => Some(Ok(Printed::Sent)),
            _ => None,
        }
    }

    async fn send_while_busy(&self, request: &[u8], document: &[u8]) -> Result<Response, PrintError> {
        let until = Instant::now() + BUSY_WAIT_MAX;
        loop {
            match self.send(request, document).await {
                Err(PrintError::Busy) if Instant::now() < until => sleep(POLL_INTERVAL).await,
                result => return result,
            }
        }
    }

    fn request<const N: usize>(&self, operation: Operation, attributes: [(&str, IppValue); N]) -> Result<Request, PrintError> {
        let mut request = Request::new(IppVersion::v1_1(), operation, None).map_err(|error| unreachable(&error))?;
        let target = ("printer-uri", IppValue::Uri(BoundedString::new_truncated(self.uri.as_str())));
        for (key, value) in [target].into_iter().chain(attributes).chain([("requesting-user-name", name("spalla"))]) {
            request.attributes_mut().add(DelimiterTag::OperationAttributes, attribute(key, value));
        }
        Ok(request)
    }

    async fn send(&self, request: &[u8], document: &[u8]) -> Result<Response, PrintError> {
        let post = self.client.post(self.uri.as_str().replacen("ipp", "http", 1)).header(CONTENT_TYPE, "application/ipp");
        let sent = post.body([request, document].concat()).send();
        let mut response = sent.await.map_err(|error| if error.is_connect() { unreachable(&error) } else { PrintError::Interrupted })?;
        match response.status().as_u16() {
            200 => {}
            426 => return Err(PrintError::Refused("it requires an address with ipps://".into())),
            429 | 503 => return Err(PrintError::Busy),
            500.. => return Err(PrintError::Interrupted),
            _ => return Err(PrintError::Refused(format!("HTTP status {}", response.status()))),
        }
        let mut body = Vec::new();
        while let Some(chunk) = response.chunk().await.map_err(|_| PrintError::Interrupted)? {
            body.extend_from_slice(&chunk);
            if body.len() > RESPONSE_LEN_MAX {
                return Err(PrintError::Interrupted);
            }
        }
        let (header, attributes, _) = IppParser::new(std::io::Cursor::new(body)).parse_parts().map_err(|_| PrintError::Interrupted)?;
        let response = Response { status: header.status_code(), attributes };
        if TEMPORARY.contains(&response.status) && number(&response, JOB_ID).is_none() { Err(PrintError::Busy) } else { Ok(response) }
    }
}

fn options(printer: &Response, label: Label) -> Vec<IppAttribute> {
    let [x, y] = [label.width_mm, label.length_mm].map(|mm| IppValue::Integer((mm * 100.0).round() as i32));
    let media = collection([("media-size", collection([("x-dimension", x), ("y-dimension", y)]))]);
    let expiry = values(printer, CAN_EXPIRE).next().map(|_| attribute("job-cancel-after", IppValue::Integer(EXPIRY_S)));
    [attribute("media-col", media)].into_iter().chain(expiry).collect()
}

/// The media type and the file.
async fn document(printer: &Response, badge: Badge, label: Label) -> Result<(&'static str, Vec<u8>), PrintError> {
    let offers = |key, wanted: &str| values(printer, key).any(|value| value.to_string() == wanted);
    let resolutions = values(printer, RASTER_RESOLUTIONS).filter_map(|value| match value {
        IppValue::Resolution { cross_feed, feed, units: DOTS_PER_INCH } if cross_feed == feed && RESOLUTIONS.contains(feed) => {
            Some(feed.unsigned_abs())
        }
        _ => None,
    });
    let dpi = resolutions.min_by_key(|dpi| dpi.abs_diff(label.dpi));
    let colours = pwg_raster::COLOURS.into_iter().find(|colours| offers(RASTER_TYPES, colours.keyword));
    let (reads_pdf, colours) = (offers(FORMATS, PDF), colours.filter(|_| offers(FORMATS, RASTER) && dpi.is_some()));
    let label = Label { dpi: dpi.unwrap_or(label.dpi), ..label };
    if reads_pdf {
        return Ok((PDF, job::render(badge, label, move |page| pdf::encode(page, label)).await?));
    }
    let colours = colours.ok_or(PrintError::Format)?;
    Ok((RASTER, job::render(badge, label, move |page| pwg_raster::encode(page, label, colours)).await?))
}

fn check_ready(printer: &Response) -> Result<(), PrintError> {
    let is_stopped = number(printer, STATE) == Some(PRINTER_STOPPED);
    let reasons: Vec<String> = values(printer, REASONS).map(ToString::to_string).collect();
    // A warning or a report can be about another tray.
    let has = |wanted: [&str; 3]| reasons.iter().any(|reason| wanted.contains(&reason.trim_end_matches("-error")));
    match () {
        () if has(["media-empty", "media-needed", "marker-supply-empty"]) => Err(PrintError::Empty),
        () if is_stopped || has(["media-jam", "cover-open", "door-open"]) => Err(PrintError::Stopped),
        () => Ok(()),
    }
}

fn accepted(response: Response) -> Result<Response, PrintError> {
    match response.status {
        status if status.is_success() => Ok(response),
        StatusCode::ServerErrorDeviceError | StatusCode::ServerErrorNotAcceptingJobs => Err(PrintError::Stopped),
        status => Err(PrintError::Refused(status.to_string())),
    }
}

fn values<'a>(response: &'a Response, key: &'static str) -> impl Iterator<Item = &'a IppValue> {
    response.attributes.groups().iter().filter_map(move |group| group.get(key)).flat_map(IppAttribute::value)
}

fn number(response: &Response, key: &'static str) -> Option<i32> {
    values(response, key).find_map(|value| value.as_integer().or(value.as_enum()).copied())
}

fn attribute(key: &str, value: IppValue) -> IppAttribute {
    IppAttribute::new(IppName::new_truncated(key), value)
}

fn collection<const N: usize>(members: [(&str, IppValue); N]) -> IppValue {
    IppValue::Collection(members.map(|(key, value)| (IppName::new_truncated(key), value)).into())
}

fn keyword(text: &str) -> IppValue {
    IppValue::Keyword(BoundedString::new_truncated(text))
}

fn name(text: &str) -> IppValue {
    IppValue::NameWithoutLanguage(IppName::new_truncated(text))
}

fn unreachable(error: &dyn Error) -> PrintError {
    error.source().map_or_else(|| PrintError::Unreachable(error.to_string()), unreachable)
}
