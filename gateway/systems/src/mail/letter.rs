//! A prepared e-mail, and its MIME structure.
//!
//! ```text
//! mixed( alternative( text, related( html, images… ), invitation ), attachments… )     a level with one part is left out
//! ```

use lettre::message::header::{ContentType, HeaderName, HeaderValue};
use lettre::message::{self, Mailbox, MultiPart, SinglePart};
use lettre::{Address, Message};
use serde::{Deserialize, Serialize};
use spalla_shared::id::{GroupId, InstanceId, WorkItemId};
use spalla_shared::outside_text::as_entered;
use std::sync::Arc;

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Letter {
    pub subject: String,
    pub text: String,
    pub html: Option<String>,
    /// Pictures that `html` shows with `<img src="cid:NAME">`. Without `html`, they are attachments.
    pub images: Vec<Attachment>,
    /// One of the type `text/calendar; method=…` is sent so that mail programs show it as an invitation.
    pub attachments: Vec<Attachment>,
    #[serde(default)]
    pub occasion: Option<Occasion>,
}

/// Why a letter is sent. That can end while it waits in the queue.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Occasion {
    pub group: GroupId,
    /// The last entry that the group had applied.
    pub index: u64,
    /// The letter asks for an answer to it.
    pub work_item: Option<WorkItemId>,
    pub visit: Option<InstanceId>,
    /// The letter contains this pass of the visit.
    pub pass: Option<Arc<str>>,
    /// The subject of the step with which the visit records the delivery.
    pub step: Option<Arc<str>>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Attachment {
    /// `pass.png`.
    pub name: String,
    /// With its parameters: `text/calendar; method=REQUEST; charset=utf-8`.
    pub media_type: String,
    pub bytes: Vec<u8>,
}

/// One part of a message, or several.
enum Body {
    Single(SinglePart),
    Multi(MultiPart),
}

impl Letter {
    /// `id` is the left part of the Message-ID.
    pub(super) fn message(&self, id: &str, from: Mailbox, to: Address) -> Result<Message, String> {
        // RFC 5322 allows no colon here, which the names of site groups have.
        let id = id.replace(|c: char| !c.is_ascii_alphanumeric() && !".-_".contains(c), "=").replace("..", ".=");
        let message_id = format!("<{id}@{}>", from.email.domain());
        // A line break would start another header.
        let subject = as_entered(&self.subject).replace(['\r', '\n'], " ");
        let builder = Message::builder().from(from).to(Mailbox::new(None, to)).subject(subject).message_id(Some(message_id));
        // Against out-of-office replies: RFC 3834, and Exchange's own header.
        let headers = [("Auto-Submitted", "auto-generated"), ("X-Auto-Response-Suppress", "OOF, AutoReply")];
        let headers = headers.map(|(name, value)| HeaderValue::new(HeaderName::new_from_ascii_str(name), value.into()));
        let builder = headers.into_iter().fold(builder, |builder, header| builder.raw_header(header));
        let message = match self.body()? {
            Body::Single(part) => builder.singlepart(part),
            Body::Multi(parts) => builder.multipart(parts),
        };
        message.map_err(|error| error.to_string())
    }

    fn body(&self) -> Result<Body, String> {
        let (mut alternatives, mut files) = (Vec::new(), Vec::new());
        if let Some(html) = &self.html {
            let images = self.images.iter().map(|image| image.inline().map(Body::Single)).collect::<Result<_, _>>()?;
            alternatives.push(Body::Single(SinglePart::html(as_entered(html))).with(images, MultiPart::related()));
        }
        for file in self.images.iter().filter(|_| self.html.is_none()).chain(&self.attachments) {
            let mut media_type = file.content_type()?;
            if file.is_invitation() {
                // Outlook shows its buttons only for an alternative of the text. The file is for programs without a calendar, and has
                // another type, so that no program shows two invitations.
                alternatives.push(Body::Single(SinglePart::builder().header(media_type).body(file.bytes.clone())));
                media_type = ContentType::parse("application/ics").map_err(|error| error.to_string())?;
            }
            files.push(Body::Single(message::Attachment::new(file.name.clone()).body(file.bytes.clone(), media_type)));
        }
        Ok(Body::Single(SinglePart::plain(as_entered(&self.text)))
            .with(alternatives, MultiPart::alternative())
            .with(files, MultiPart::mixed()))
    }
}

impl Attachment {
    fn is_invitation(&self) -> bool {
        self.media_type.starts_with("text/calendar") && self.media_type.contains("method=")
    }

    fn inline(&self) -> Result<SinglePart, String> {
        Ok(message::Attachment::new_inline_with_name(self.name.clone(), self.name.clone()).body(self.bytes.clone(), self.content_type()?))
    }

    fn content_type(&self) -> Result<ContentType, String> {
        ContentType::parse(&self.media_type).map_err(|error| format!("the type `{}` of {}: {error}", self.media_type, self.name))
    }
}

impl Body {
    /// This body followed by `others`, in a multipart of `kind` if there are any.
    fn with(self, others: Vec<Self>, kind: message::MultiPartBuilder) -> Self {
        if others.is_empty() {
            return self;
        }
        Self::Multi(std::iter::once(self).chain(others).fold(kind.build(), |parts, body| match body {
            Self::Single(part) => parts.singlepart(part),
            Self::Multi(nested) => parts.multipart(nested),
        }))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn file(name: &str, media_type: &str) -> Vec<Attachment> {
        vec![Attachment { name: name.into(), media_type: media_type.into(), bytes: b"content".to_vec() }]
    }

    fn formatted(letter: &Letter) -> String {
        let message = letter.message("site:hq.1", "a@example.com".parse().unwrap(), "b@example.com".parse().unwrap()).unwrap();
        String::from_utf8(message.formatted()).unwrap()
    }

    fn types(letter: &Letter) -> String {
        let text = formatted(letter);
        text.lines().filter_map(|line| line.strip_prefix("Content-Type: ")?.split(';').next()).collect::<Vec<_>>().join(" ")
    }

    #[test]
    fn a_letter_has_the_structure_that_mail_programs_expect() {
        let plain = Letter { subject: "Visit\r\nBcc: x@example.com".into(), text: "Welcome".into(), ..Letter::default() };
        assert_eq!(types(&plain), "text/plain");
        assert!(!formatted(&plain).contains("\nBcc:"));
        assert!(formatted(&plain).contains("Message-ID: <site=hq.1@example.com>"));
        let with_image = Letter { images: file("pass.png", "image/png"), ..plain };
        assert_eq!(types(&with_image), "multipart/mixed text/plain image/png");
        let attachments = file("visit.ics", "text/calendar; method=REQUEST; charset=utf-8");
        let full = Letter { html: Some("<img src=\"cid:pass.png\">".into()), attachments, ..with_image };
        assert_eq!(
            types(&full),
            "multipart/mixed multipart/alternative text/plain multipart/related text/html image/png text/calendar application/ics"
        );
        for part in ["Content-ID: <pass.png>", "method=REQUEST", "filename=\"visit.ics\""] {
            assert!(formatted(&full).contains(part), "{part} is missing in\n{}", formatted(&full));
        }
    }
}
