//! Keeps the tokens of credentials (the text of QR codes) and the links to work items out of the log: whoever has one can open doors, or answer
//! for somebody else. Flows use placeholders: `credential.issue` returns one with the id of the credential, and `spalla-link[PERSON]` stands for
//! the link with which the person answers the work item of this instance. The gateway replaces them when it sends a request, and puts them
//! back where the response repeats the secret. A link goes only into a notification for its person; anywhere else its placeholder becomes the
//! address of the page that needs a login. Text from outside is never a placeholder: see [`spalla_shared::outside_text`].

use super::context::ExecutorContext;
use super::{links, short_codes};
use crate::auth::credential_token::{self, Content};
use crate::auth::work_item_link::Question;
use spalla_consensus::GroupRef;
use spalla_engine::core::work_items;
use spalla_engine::people::badges::changes::CODE_SUFFIX;
use spalla_engine::state::credential::Credential;
use spalla_engine::state::effect::{HttpRequest, Owner};
use spalla_engine::{Effect, Outcome, Request};
use spalla_shared::flow::plan::{Authentication, Credentials};
use spalla_shared::id::{CredentialId, InstanceId, PersonId};
use spalla_shared::outside_text::{ID_LEN, Texts, mark, unmark};
use spalla_shared::problem::Problem;
use spalla_shared::value::Value;
use std::collections::BTreeMap;
use std::convert::Infallible;
use std::sync::Arc;

/// Consists of characters that need no encoding in a URI.
const PREFIX: &str = "spalla-token-";
/// The same for the address of the page that shows the QR code.
const PASS_PREFIX: &str = "spalla-pass-";
/// Placeholder of a link, up to the id of the person, which ends with `]`.
const LINK_PREFIX: &str = "spalla-link[";
/// Placeholders in one request: a token is much longer than its placeholder.
const PLACEHOLDERS_MAX: usize = 64;
/// Calls between flows that are followed from the effect to the flow that issued the credential: twice the depth of sub-flows in a group.
const CALLERS_MAX: usize = 64;

pub fn placeholder(credential: &CredentialId) -> String {
    format!("{PREFIX}{credential}")
}

pub fn pass_placeholder(credential: &CredentialId) -> String {
    format!("{PASS_PREFIX}{credential}")
}

/// Replaces the placeholders of one request by tokens.
pub struct TokenInserter<'a> {
    context: &'a ExecutorContext,
    effect: &'a Effect,
    count: usize,
    /// The inserted tokens and links, by placeholder.
    tokens: BTreeMap<String, String>,
    /// Of a notification.
    recipient: Option<Arc<str>>,
    /// The inserted links: the group of the question, the question and the person.
    links: Vec<(GroupRef, Question, PersonId)>,
}

impl<'a> TokenInserter<'a> {
    pub fn new(context: &'a ExecutorContext, effect: &'a Effect) -> Self {
        Self { context, effect, count: 0, tokens: BTreeMap::new(), recipient: None, links: Vec::new() }
    }

    /// The request as it is sent. Its links are in the audit trail by then.
    pub async fn insert(&mut self) -> Result<Request, Problem> {
        let request = self.with_secrets()?;
        for (group, question, person) in &self.links {
            Box::pin(links::record(group, self.effect, question, std::slice::from_ref(person))).await?;
        }
        Ok(request)
    }

    fn with_secrets(&mut self) -> Result<Request, Problem> {
        let mut request = self.effect.request.clone();
        match &mut request {
            Request::DeviceCommand { args, .. } => self.insert_into(args)?,
            Request::Notify { to, template, data, .. } => {
                [&mut *to, template].into_iter().for_each(|text| text.edit_texts(&unmark));
                self.recipient = Some(to.clone());
                self.insert_into(data)?;
            }
            Request::AppendRow { sheet, values, .. } => {
                sheet.edit_texts(&unmark);
                self.insert_into(values)?;
            }
            Request::FindRow { sheet, conditions, .. } => {
                sheet.edit_texts(&unmark);
                conditions.edit_texts(&unmark);
            }
            Request::Http(http) => self.insert_into_call(http)?,
            Request::Connection(call) => self.insert_into(&mut call.with)?,
            Request::VisitMessage { to, .. } => to.iter_mut().for_each(|to| to.edit_texts(&unmark)),
            Request::ReadDevice { .. }
            | Request::SignCredential { .. }
            | Request::Screen { .. }
            | Request::ConfirmGrant { .. }
            | Request::LastUse { .. }
            | Request::Function { .. } => {}
        }
        Ok(request)
    }

    fn insert_into_call(&mut self, http: &mut HttpRequest) -> Result<(), Problem> {
        self.insert_into_text(&mut http.uri, percent_encode)?;
        http.uri.edit_texts(&unmark);
        for (name, value) in http.query.iter_mut().chain(&mut http.headers) {
            self.insert_into_text(value, str::to_owned)?;
            [name, value].into_iter().for_each(|text| text.edit_texts(&unmark));
        }
        if let Some(Authentication { credentials: Credentials::Inline(properties), .. }) = &mut http.authentication {
            self.insert_into(properties)?;
        }
        http.body.as_mut().map_or(Ok(()), |body| self.insert_into(body))
    }

    fn insert_into(&mut self, value: &mut Value) -> Result<(), Problem> {
        change_texts(value, &mut |text| self.insert_into_text(text, str::to_owned))?;
        value.edit_texts(&unmark);
        Ok(())
    }

    fn insert_into_text(&mut self, text: &mut Arc<str>, encode: fn(&str) -> String) -> Result<(), Problem> {
        if text.contains(LINK_PREFIX) {
            self.insert_links(text)?;
        }
        if text.contains(PASS_PREFIX) {
            let page = format!("{}/pass/{PREFIX}", self.context.options.writer.public_url);
            let mut parts = text.split(PASS_PREFIX);
            let first = parts.next().unwrap_or_default().to_owned();
            *text = parts.fold(first, |out, part| out + if split_id(part).is_some() { &page } else { PASS_PREFIX } + part).into();
        }
        if !text.contains(PREFIX) {
            return Ok(());
        }
        let mut parts = text.split(PREFIX);
        let mut out = parts.next().unwrap_or_default().to_owned();
        for part in parts {
            match split_id(part) {
                Some((id, rest)) => {
                    if let Some(rest) = rest.strip_prefix(CODE_SUFFIX)
                        && let Some(code) = self.code_of(&CredentialId::new(id))?
                    {
                        out.extend([code.as_str(), rest]);
                        continue;
                    }
                    // In a link, the token must not end the address.
                    let is_in_address = out.rsplit(char::is_whitespace).next().is_some_and(|word| word.contains("://"));
                    let encode = if is_in_address { percent_encode } else { encode };
                    out.push_str(&encode(&self.token_of(&CredentialId::new(id))?));
                    out.push_str(rest);
                }
                None => {
                    out.push_str(PREFIX);
                    out.push_str(part);
                }
            }
        }
        *text = out.into();
        Ok(())
    }

    /// Links consist of characters that need no encoding in a query.
    fn insert_links(&mut self, text: &mut Arc<str>) -> Result<(), Problem> {
        let mut parts = text.split(LINK_PREFIX);
        let mut out = parts.next().unwrap_or_default().to_owned();
        for part in parts {
            match part.split_once(']') {
                Some((person, rest)) => {
                    // As part of another address, the link would reach that server when the person or a mail scanner opens it.
                    let stands_alone = out.chars().next_back().is_none_or(|last| last.is_ascii_whitespace());
                    out.push_str(&self.link_of(person, stands_alone)?);
                    out.push_str(rest);
                }
                None => {
                    out.push_str(LINK_PREFIX);
                    out.push_str(part);
                }
            }
        }
        *text = out.into();
        Ok(())
    }

    /// The link to the newest open work item of this instance, or of its callers, that is assigned to the person.
    fn link_of(&mut self, person: &str, stands_alone: bool) -> Result<String, Problem> {
        self.count_placeholder()?;
        let placeholder = format!("{LINK_PREFIX}{person}]");
        if let Some(link) = self.tokens.get(&placeholder).filter(|_| stands_alone) {
            return Ok(link.clone());
        }
        let instances = self.instances();
        let newest = self.groups().into_iter().find_map(|group| {
            let state = group.state().read();
            let own = state.open_work_items().filter(|item| item.owner.instance().is_some_and(|owner| instances.contains(owner)));
            let assigned = own.filter(|item| work_items::is_assigned(&state, item, person));
            assigned.max_by_key(|item| (item.created_at, item.id.clone())).map(|item| (group.clone(), Question::of(&state, item)))
        });
        let Some((group, question)) = newest else {
            let detail = format!("this instance has no open work item that `{person}` can answer, so there is no link to it");
            return Err(Problem::spalla("not-found", 404, detail));
        };
        let path = {
            let mesh = self.context.mesh().state().read();
            let is_own = stands_alone && self.recipient.as_ref().is_some_and(|to| links::is_own_address(&mesh, person, to));
            is_own.then(|| links::path(&self.context.options.writer.signing_key, &mesh, &question, person)).flatten()
        };
        let base_url = &self.context.options.writer.public_url;
        let Some(path) = path else { return Ok(format!("{base_url}{}", links::page(&question))) };
        let link = format!("{base_url}{path}");
        self.tokens.insert(placeholder, link.clone());
        self.links.push((group, question, person.into()));
        Ok(link)
    }

    fn count_placeholder(&mut self) -> Result<(), Problem> {
        self.count += 1;
        if self.count > PLACEHOLDERS_MAX {
            return Err(Problem::standard("validation", 400, format!("more than {PLACEHOLDERS_MAX} tokens and links in one request")));
        }
        Ok(())
    }

    fn token_of(&mut self, id: &CredentialId) -> Result<String, Problem> {
        self.count_placeholder()?;
        if let Some(token) = self.tokens.get(&placeholder(id)) {
            return Ok(token.clone());
        }
        let Some(credential) = self.find_credential(id) else {
            let detail =
                format!("the token of credential `{id}` can be sent only by the flow that issued it, and by the flows that it runs");
            return Err(Problem::standard("authorization", 403, detail));
        };
        let options = &self.context.options;
        let token = credential_token::sign(&Content::of(&credential, &options.issuer), &options.writer.signing_key.current());
        let token = token.map_err(|error| Problem::standard("validation", 400, error.to_string()))?;
        self.tokens.insert(placeholder(id), token.clone());
        Ok(token)
    }

    /// `None`: the credential has no short code, or this flow may not send it.
    fn code_of(&mut self, id: &CredentialId) -> Result<Option<String>, Problem> {
        let Some(code) = self.find_credential(id).and_then(|_| short_codes::code_of(self.context, id)).transpose()? else {
            return Ok(None);
        };
        self.count_placeholder()?;
        self.tokens.insert(placeholder(id) + CODE_SUFFIX, code.clone());
        Ok(Some(code))
    }

    /// The credential, if the instance of the effect or one of its callers issued it. Others could have the placeholder from a text that a
    /// visitor entered.
    fn find_credential(&self, id: &CredentialId) -> Option<Credential> {
        let credential = self.groups().iter().find_map(|group| group.state().read().credential(id).cloned())?;
        let issuer = credential.owner.instance()?;
        self.instances().contains(issuer).then_some(credential)
    }

    fn groups(&self) -> Vec<&GroupRef> {
        std::iter::once(&self.context.group).chain(&self.context.other_group).collect()
    }

    /// The instance of the effect and its callers.
    fn instances(&self) -> Vec<InstanceId> {
        let groups = self.groups();
        let mut instances = Vec::new();
        let mut owner = Some(self.effect.owner.clone());
        while let Some(Owner::Token { instance, .. } | Owner::GroupMember { instance, .. } | Owner::RemoteToken { instance, .. }) = owner
            && instances.len() < CALLERS_MAX
        {
            let caller = groups.iter().find_map(|group| group.state().read().instance(&instance)?.parent.clone());
            instances.push(instance);
            owner = caller.map(|caller| *caller);
        }
        instances
    }

    /// The outcome as it enters the log. What others have answered is outside text. The placeholders of this request are put back, for
    /// example if a service returns the request.
    pub fn remove_from(&self, mut outcome: Outcome) -> Outcome {
        if !matches!(self.effect.request, Request::SignCredential { .. }) {
            outcome.edit_texts(&mark);
        }
        if self.tokens.is_empty() {
            return outcome;
        }
        let mut remove = |text: &mut Arc<str>| -> Result<(), Infallible> {
            for (placeholder, token) in &self.tokens {
                for secret in [token.clone(), percent_encode(token), form_encode(token)] {
                    if text.contains(&secret) {
                        *text = text.replace(&secret, placeholder).into();
                    }
                }
            }
            Ok(())
        };
        let Ok(()) = match &mut outcome {
            Outcome::Done { output } => change_texts(output, &mut remove),
            Outcome::Failed { problem } => problem.detail.iter_mut().try_for_each(remove),
            Outcome::Unknown { detail } => remove(detail),
        };
        outcome
    }
}

/// The id of a credential at the beginning of `text`, and the rest.
fn split_id(text: &str) -> Option<(&str, &str)> {
    text.split_at_checked(ID_LEN).filter(|(id, _)| id.bytes().all(|digit| digit.is_ascii_hexdigit()))
}

/// Applies `change` to all texts in `value`.
fn change_texts<E>(value: &mut Value, change: &mut impl FnMut(&mut Arc<str>) -> Result<(), E>) -> Result<(), E> {
    match value {
        Value::String(text) => change(text),
        Value::Array(items) => Arc::make_mut(items).iter_mut().try_for_each(|item| change_texts(item, change)),
        Value::Object(fields) => Arc::make_mut(fields).values_mut().try_for_each(|item| change_texts(item, change)),
        Value::Null | Value::Bool(_) | Value::Int(_) | Value::Float(_) => Ok(()),
    }
}

/// As in the query that the HTTP client builds.
fn form_encode(text: &str) -> String {
    form_urlencoded::byte_serialize(text.as_bytes()).collect()
}

/// For any part of a URI.
fn percent_encode(text: &str) -> String {
    form_encode(text).replace('+', "%20")
}
