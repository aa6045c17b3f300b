//! The settings of the whole mesh: the name and brand of the organisation, its retention periods, the mail server, single
//! sign-on and backups.

use super::Declaration;
use super::identity_provider::IdentityProvider;
use super::people_list::PeopleList;
use super::picture::Picture;
use crate::flow::Diagnostic;
use crate::outside_text::{Edit, Texts};
use core::net::IpAddr;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use std::borrow::Cow;
use std::ops::RangeInclusive;
use std::sync::Arc;

pub const VISITS_KEPT_DAYS_DEFAULT: u32 = 90;
const VISITS_KEPT_DAYS: RangeInclusive<u32> = 1..=3_650;
/// At least a month, so that a wrong deactivation is noticed before cards and roles are lost.
const LEAVERS_KEPT_DAYS: RangeInclusive<u32> = 30..=3_650;
const BACKUPS_KEPT: RangeInclusive<u32> = 1..=365;
/// Largest logo or picture, bytes: both are one log entry together with the other settings.
pub const LOGO_SIZE_MAX: usize = 256 * 1024;
/// Characters of a title, a sender or a user name.
const TEXT_LEN_MAX: usize = 200;
/// Bytes of a host name.
const HOST_LEN_MAX: usize = 253;
const CERTIFICATES_LEN_MAX: usize = 16 * 1024;

/// A mesh has one. `None`: not set.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Organisation {
    /// The name that pages, passes and messages show.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub title: Option<Arc<str>>,
    /// See [`Picture`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub logo: Option<Arc<str>>,
    /// `#rrggbb`, on what visitors see.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub colour: Option<Arc<str>>,
    /// A wide photo that greets visitors. See [`Picture`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub picture: Option<Arc<str>>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub visits_kept_days: Option<u32>,
    /// 0: until they are deleted by hand.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub leavers_kept_days: Option<u32>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub mail: Option<MailServer>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub single_sign_on: Option<IdentityProvider>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub backups: Option<BackupSchedule>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub people_list: Option<PeopleList>,
}

/// Gateways make one backup each day, into a folder of their own.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct BackupSchedule {
    #[serde(default)]
    pub enabled: bool,
    /// `HH:MM`, in the time zone of each gateway's building.
    pub at: Arc<str>,
    /// Number of backups that a gateway keeps.
    pub keep: u32,
    /// The sites whose gateways make backups; empty: all.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub sites: Vec<Arc<str>>,
}

/// An SMTP server, or a mail service. Its password, client secret or key is the secret [`MailServer::SECRET`] of the mesh.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct MailServer {
    #[serde(default, skip_serializing_if = "MailProvider::is_smtp")]
    pub provider: MailProvider,
    /// Empty for a mail service, or `127.0.0.1` for a program that plays it.
    #[serde(default, skip_serializing_if = "str::is_empty")]
    pub host: Arc<str>,
    /// `None`: the usual port of the encryption.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub port: Option<u16>,
    #[serde(default)]
    pub encryption: MailEncryption,
    /// `Name <address>`, or an address.
    pub sender: Arc<str>,
    /// `None`: the server accepts messages without a login. For Microsoft 365: the id of the application.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub user: Option<Arc<str>>,
    /// For Microsoft 365: the id or the domain of the directory.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tenant: Option<Arc<str>>,
    /// The name in `EHLO`. `None`: the domain of the sender.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub greeting: Option<Arc<str>>,
    /// PEM. Trusted besides the authorities of the operating system.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub certificate_authority: Option<Arc<str>>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum MailProvider {
    #[default]
    Smtp,
    Microsoft,
    Google,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum MailEncryption {
    /// TLS after the greeting. Nothing is sent to a server that does not offer it.
    #[default]
    Starttls,
    /// TLS from the first byte.
    Tls,
    None,
}

/// What is wrong with one setting.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("`{key}` {problem}")]
pub struct SettingError {
    /// `title`, `mail.host`.
    pub key: &'static str,
    pub problem: String,
}

impl Declaration for Organisation {
    fn schema() -> String {
        include_str!("organisation.json").into()
    }

    fn resource_name(&self) -> Cow<'_, str> {
        Cow::Borrowed(Self::NAME)
    }

    fn check_rules(&self) -> Vec<Diagnostic> {
        let Err(error) = self.check() else { return Vec::new() };
        vec![Diagnostic::error("bad-value", format!("/{}", error.key.replace('.', "/")), error.to_string())]
    }

    fn edit_outside_texts(&mut self, edit: Edit) {
        self.title.edit_texts(edit);
    }
}

impl Organisation {
    /// Its name as a resource: `organisation settings`.
    pub const NAME: &str = "settings";

    /// These settings, and those of `current` that they leave out.
    pub fn or(self, current: &Self) -> Self {
        let current = current.clone();
        Self {
            title: self.title.or(current.title),
            logo: self.logo.or(current.logo),
            colour: self.colour.or(current.colour),
            picture: self.picture.or(current.picture),
            visits_kept_days: self.visits_kept_days.or(current.visits_kept_days),
            leavers_kept_days: self.leavers_kept_days.or(current.leavers_kept_days),
            mail: self.mail.or(current.mail),
            single_sign_on: self.single_sign_on.or(current.single_sign_on),
            backups: self.backups.or(current.backups),
            people_list: self.people_list.or(current.people_list),
        }
    }

    pub fn logo_picture(&self) -> Option<Picture> {
        read_picture(self.logo.as_deref()?)
    }

    pub fn welcome_picture(&self) -> Option<Picture> {
        read_picture(self.picture.as_deref()?)
    }

    pub fn check(&self) -> Result<(), SettingError> {
        self.title.as_deref().map_or(Ok(()), |title| check_line("title", title))?;
        if self.visits_kept_days.is_some_and(|days| !VISITS_KEPT_DAYS.contains(&days)) {
            return refuse("visits_kept_days", format!("must be from {} to {}", VISITS_KEPT_DAYS.start(), VISITS_KEPT_DAYS.end()));
        }
        if self.leavers_kept_days.is_some_and(|days| days != 0 && !LEAVERS_KEPT_DAYS.contains(&days)) {
            let (min, max) = LEAVERS_KEPT_DAYS.into_inner();
            return refuse("leavers_kept_days", format!("must be from {min} to {max}, or 0 to keep them"));
        }
        self.logo.as_deref().map_or(Ok(()), |logo| check_picture("logo", logo))?;
        self.picture.as_deref().map_or(Ok(()), |picture| check_picture("picture", picture))?;
        if !self.colour.as_deref().is_none_or(is_colour) {
            return refuse("colour", "must be `#` and six hexadecimal digits, e.g. `#0b6e4f`");
        }
        if self.single_sign_on.as_ref().is_some_and(|provider| !provider.has_safe_issuer()) {
            return refuse("single_sign_on.issuer", "must be an address that begins with `https://`");
        }
        if self.backups.as_ref().is_some_and(|backups| backups.time().is_none()) {
            return refuse("backups.at", "must be a time such as `02:00`");
        }
        if self.backups.as_ref().is_some_and(|backups| !BACKUPS_KEPT.contains(&backups.keep)) {
            return refuse("backups.keep", format!("must be from {} to {}", BACKUPS_KEPT.start(), BACKUPS_KEPT.end()));
        }
        if self.people_list.as_ref().is_some_and(|list| !list.is_within_limits()) {
            let (entries, len) = (PeopleList::ENTRIES_MAX, PeopleList::TEXT_LEN_MAX);
            return refuse("people_list", format!("can have {entries} columns and {entries} status words, of at most {len} characters"));
        }
        self.mail.as_ref().map_or(Ok(()), MailServer::check)
    }
}

impl BackupSchedule {
    /// Hour and minute.
    pub fn time(&self) -> Option<(i8, i8)> {
        let (hour, minute) = self.at.split_once(':')?;
        Some((hour.parse().ok()?, minute.parse().ok()?)).filter(|(hour, minute)| (0..24).contains(hour) && (0..60).contains(minute))
    }

    pub fn applies_at(&self, site: &str) -> bool {
        self.enabled && (self.sites.is_empty() || self.sites.iter().any(|own| **own == *site))
    }
}

impl MailServer {
    /// Name of the secret with the password.
    pub const SECRET: &str = "mail";

    pub fn port(&self) -> u16 {
        self.port.unwrap_or(match self.encryption {
            MailEncryption::Starttls => 587,
            MailEncryption::Tls => 465,
            MailEncryption::None => 25,
        })
    }

    /// Where and how the password is sent. `None`: the server needs none. Never changes: stored secrets contain this text.
    pub fn destination(&self) -> Option<String> {
        let (host, port, sender) = (&self.host, self.port(), &self.sender);
        // Another authority could vouch for another server, and the secret of a service may work for every mailbox.
        let digest = |pem: &str| Sha256::digest(pem).iter().fold("#".to_owned(), |text, byte| format!("{text}{byte:02x}"));
        let authority = self.certificate_authority.as_deref().map(digest).unwrap_or_default();
        Some(match self.provider {
            MailProvider::Smtp => format!("smtp+{}://{}@{host}:{port}{authority}", self.encryption.as_str(), self.user.as_ref()?),
            MailProvider::Microsoft => format!("microsoft://{host}:{port}/{}/{}/{sender}", self.tenant.as_ref()?, self.user.as_ref()?),
            MailProvider::Google => format!("google://{host}:{port}/{sender}"),
        })
    }

    /// For people.
    pub fn title(&self) -> String {
        match (self.provider, &*self.host) {
            (MailProvider::Microsoft, "") => "Microsoft 365".into(),
            (MailProvider::Google, "") => "Google Workspace".into(),
            (_, host) => format!("{host}:{}", self.port()),
        }
    }

    fn check(&self) -> Result<(), SettingError> {
        check_line("mail.sender", &self.sender)?;
        match self.provider {
            MailProvider::Smtp => self.check_smtp(),
            _ if !["", "127.0.0.1"].contains(&&*self.host) => refuse("mail.host", "is only for the provider `smtp`; leave it out"),
            _ if self.greeting.is_some() || self.certificate_authority.is_some() => {
                refuse("mail.provider", "must be `smtp` for a greeting or a certificate authority")
            }
            MailProvider::Microsoft if !self.tenant.as_deref().is_some_and(is_host_name) => {
                refuse("mail.tenant", "must be the id or the domain of the directory, e.g. `example.onmicrosoft.com`")
            }
            MailProvider::Microsoft if !self.user.as_deref().is_some_and(is_host_name) => {
                refuse("mail.user", "must be the application (client) id of the app registration")
            }
            MailProvider::Google if self.user.is_some() || self.tenant.is_some() => {
                refuse("mail.provider", "is `google`, which takes no user and no tenant: the key names the service account")
            }
            MailProvider::Microsoft | MailProvider::Google => Ok(()),
        }
    }

    fn check_smtp(&self) -> Result<(), SettingError> {
        let address = self.host.parse::<IpAddr>().ok();
        if address.is_none() && !is_host_name(&self.host) {
            return refuse("mail.host", "must be a host name or an IP address, without `smtp://` and port, e.g. `smtp.example.com`");
        }
        if self.port == Some(0) {
            return refuse("mail.port", "must be from 1 to 65535");
        }
        if self.tenant.is_some() {
            return refuse("mail.tenant", "is only for the provider `microsoft`");
        }
        if !self.greeting.as_deref().is_none_or(is_host_name) {
            return refuse("mail.greeting", "must be a host name, e.g. `gateway.example.com`");
        }
        let is_pem =
            |text: &str| text.len() <= CERTIFICATES_LEN_MAX && text.contains("BEGIN CERTIFICATE-") && !text.contains("PRIVATE KEY");
        if !self.certificate_authority.as_deref().is_none_or(is_pem) {
            return refuse("mail.certificate_authority", "must be at most 16 KiB of certificates (PEM), without a private key");
        }
        let Some(user) = &self.user else { return Ok(()) };
        check_line("mail.user", user)?;
        let is_local = &*self.host == "localhost" || address.is_some_and(|address| address.is_loopback());
        if self.encryption == MailEncryption::None && !is_local {
            return refuse("mail.encryption", "is `none`, so the password would be sent in clear text; choose `starttls` or `tls`");
        }
        Ok(())
    }
}

impl MailProvider {
    pub fn is_smtp(&self) -> bool {
        *self == Self::Smtp
    }
}

impl MailEncryption {
    pub const ALL: [Self; 3] = [Self::Starttls, Self::Tls, Self::None];

    pub fn as_str(self) -> &'static str {
        match self {
            Self::Starttls => "starttls",
            Self::Tls => "tls",
            Self::None => "none",
        }
    }
}

fn read_picture(text: &str) -> Option<Picture> {
    Picture::from_file(Picture::decode(text)?.bytes)
}

fn check_picture(key: &'static str, text: &str) -> Result<(), SettingError> {
    let Some(picture) = read_picture(text) else { return refuse(key, "is not a picture; use PNG, JPEG, WebP or SVG") };
    if picture.bytes.len() > LOGO_SIZE_MAX {
        let size = picture.bytes.len().div_ceil(1024);
        return refuse(key, format!("has {size} KiB, but at most {} KiB are allowed; make the picture smaller", LOGO_SIZE_MAX / 1024));
    }
    Ok(())
}

fn is_colour(text: &str) -> bool {
    text.strip_prefix('#').is_some_and(|digits| digits.len() == 6 && digits.bytes().all(|digit| digit.is_ascii_hexdigit()))
}

fn is_host_name(text: &str) -> bool {
    let is_label = |label: &str| !label.is_empty() && label.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte));
    text.len() <= HOST_LEN_MAX && text.split('.').all(is_label)
}

fn check_line(key: &'static str, text: &str) -> Result<(), SettingError> {
    if text.trim().is_empty() || text.chars().count() > TEXT_LEN_MAX || text.contains(char::is_control) {
        return refuse(key, format!("must be one line of 1 to {TEXT_LEN_MAX} characters"));
    }
    Ok(())
}

fn refuse(key: &'static str, problem: impl Into<String>) -> Result<(), SettingError> {
    Err(SettingError { key, problem: problem.into() })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_wrong_setting_is_named() {
        let refused = |json: &str| serde_json::from_str::<Organisation>(json).unwrap().check().err().map(|error| error.key);
        let mail = |fields: &str| refused(&format!(r#"{{"mail": {{"sender": "a@example.com", {fields}}}}}"#));
        assert_eq!(refused(r#"{"title": "Acme", "visits_kept_days": 3650, "logo": "<svg/>"}"#), None);
        assert_eq!(refused(r#"{"title": "Acme\nLtd"}"#), Some("title"));
        assert_eq!(refused(r#"{"visits_kept_days": 0}"#), Some("visits_kept_days"));
        assert_eq!(refused(r#"{"visits_kept_days": 3651}"#), Some("visits_kept_days"));
        for (days, is_valid) in [(0, true), (29, false), (30, true), (3650, true), (3651, false)] {
            assert_eq!(refused(&format!(r#"{{"leavers_kept_days": {days}}}"#)), (!is_valid).then_some("leavers_kept_days"));
        }
        assert_eq!(refused(r#"{"logo": "data:image/png;base64,PGh0bWw+"}"#), Some("logo"), "HTML that is called a picture");
        assert_eq!(refused(&format!(r#"{{"logo": "<svg>{}</svg>"}}"#, " ".repeat(LOGO_SIZE_MAX))), Some("logo"));
        assert_eq!(refused(r##"{"colour": "#0B6e4f", "picture": "<svg/>"}"##), None);
        assert_eq!(refused(r#"{"picture": "<html/>"}"#), Some("picture"));
        for colour in ["green", "0b6e4f", "#0b6", "#0b6e4f;", "#0b6e4g"] {
            assert_eq!(refused(&format!(r#"{{"colour": "{colour}"}}"#)), Some("colour"), "{colour}");
        }
        for host in ["smtp://example.com", "example.com:25", "a@b", ""] {
            assert_eq!(mail(&format!(r#""host": "{host}""#)), Some("mail.host"), "{host}");
        }
        assert_eq!(mail(r#""provider": "google""#), None);
        assert_eq!(mail(r#""provider": "google", "host": "example.com""#), Some("mail.host"));
        assert_eq!(mail(r#""provider": "microsoft", "user": "u", "tenant": "a/b""#), Some("mail.tenant"));
        assert_eq!(mail(r#""host": "a", "greeting": "a\r\nQUIT""#), Some("mail.greeting"));
        assert_eq!(mail(r#""host": "::1", "port": 0"#), Some("mail.port"));
        assert_eq!(mail(r#""host": "smtp.example.com", "encryption": "none", "user": "u""#), Some("mail.encryption"));
        assert_eq!(mail(r#""host": "127.0.0.1", "encryption": "none", "user": "u""#), None);
        assert_eq!(mail(r#""host": "smtp.example.com", "encryption": "none""#), None);
    }
}
