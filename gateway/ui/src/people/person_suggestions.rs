//! The people whom a field suggests, for `parts/people.html`. If the page has only some, `elements/person-suggestions.js` asks the API for
//! others while somebody types.

use crate::client::Client;
use crate::error::ApiRefusal;
use serde::Serialize;
use spalla_api::people::list::{ListPeople, PersonQuery, PersonRow};

/// People in the page itself. Each one adds about 60 bytes.
const LEN_MAX: usize = 500;
/// More are no help: the name is incomplete.
const NAMESAKES_MAX: usize = 20;

#[derive(Default, Serialize)]
pub struct Suggestions {
    people: Vec<PersonRow>,
    has_others: bool,
    only_active: bool,
    /// Those among whom a typed name does not decide. The page lists them.
    namesakes: Vec<PersonRow>,
}

impl Suggestions {
    pub async fn read(client: &Client, query: PersonQuery) -> Result<Self, ApiRefusal> {
        let (called, only_active) = (query.called.clone(), query.active == Some(true));
        let found = client.call(ListPeople { query: PersonQuery { limit: Some(LEN_MAX), ..query } }).await?;
        let has_others = called.is_some() || found.next.is_some();
        let all = Self { people: found.data, has_others, only_active, namesakes: Vec::new() };
        all.with_namesakes(client, &called.unwrap_or_default()).await
    }

    /// Adds the people whom `typed` can mean, if there are several.
    pub async fn with_namesakes(mut self, client: &Client, typed: &str) -> Result<Self, ApiRefusal> {
        if typed.trim().is_empty() {
            return Ok(self);
        }
        let active = self.only_active.then_some(true);
        let query = PersonQuery { called: Some(typed.into()), active, limit: Some(NAMESAKES_MAX), ..PersonQuery::default() };
        let found = client.call(ListPeople { query }).await?.data;
        if found.len() > 1 {
            self.namesakes = found;
        }
        Ok(self)
    }
}
