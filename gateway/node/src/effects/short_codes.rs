//! The short codes of credentials. The log has the hash of a code, and a seed from which only a gateway can derive it again.

use super::context::ExecutorContext;
use crate::mesh::secrets::badge_key::{ALONE_PIN_LEN_MIN, PIN_DIGITS, Secret, new_seed};
use spalla_engine::State;
use spalla_engine::people::badges::changes::{CODE_HASH, CODE_SEED, is_code_in_use};
use spalla_engine::people::badges::lookup;
use spalla_shared::id::CredentialId;
use spalla_shared::problem::Problem;
use spalla_shared::resource::BadgeKind;
use spalla_shared::value::Value;

/// A code is taken less than once in a thousand draws.
const DRAWS_MAX: usize = 8;

/// The fields that the outcome of `credential.issue` gets if the flow has asked for a short code.
pub(super) async fn draw(
    context: &ExecutorContext,
    credential: &CredentialId,
    kind: &str,
    claims: &Value,
) -> Result<Vec<(&'static str, Value)>, Problem> {
    let is_requested = context.group.state().read().awaits_short_code(credential);
    if !is_requested {
        return Ok(Vec::new());
    }
    let key = context.options.badge_key.as_ref().ok_or_else(|| unavailable("this gateway has no key for short codes"))?;
    let (hasher, kind) = (key.get_or_create().await.map_err(unavailable)?, Secret::of_credential(kind));
    let digits = if kind == Secret::Pin { pin_length(&context.group.state().read(), claims) } else { None };
    for _ in 0..DRAWS_MAX {
        let seed = digits.map_or_else(new_seed, |digits| format!("{digits}:{}", new_seed()));
        let code = hasher.derive(kind, &seed);
        // Some readers report a code as a card, and `apply` cannot compare the two: it sees only the hash.
        let (hash, card) = (hasher.hash(hashed_as(kind, &code), &code), BadgeKind::Card.id(&code));
        let is_taken = std::iter::once(&context.group).chain(&context.other_group).any(|group| {
            let state = group.state().read();
            is_code_in_use(&state, &hash) || is_code_in_use(&state, &card) || lookup::find(&state, &card, state.time_of_day()).is_some()
        });
        if !is_taken {
            return Ok(vec![(CODE_HASH, Value::String(hash)), (CODE_SEED, Value::from(seed))]);
        }
    }
    Err(Problem::spalla("conflict", 409, "the short codes that were drawn are in use; issue the credential again"))
}

/// The length of PINs that is set in the access control systems which get them. The doors of a pass are not known when it is issued, so
/// the claim `connection` names its system. Without it, the longest counts of those that keypads accept.
fn pin_length(state: &State, claims: &Value) -> Option<u32> {
    let named = claims.get("connection").and_then(Value::as_str);
    let provisioned = state.all_connections().filter(|connection| connection.access.is_some());
    let lengths = provisioned.filter_map(|connection| {
        let digits: u32 = connection.parameters.get("pin_length")?.parse().ok()?;
        let applies = named.map_or(digits as usize >= ALONE_PIN_LEN_MIN, |name| name == &*connection.name);
        applies.then_some(digits)
    });
    lengths.filter(|digits| PIN_DIGITS.contains(digits)).max()
}

/// A keypad allows 300 guesses in an hour, and four digits make 9,000 PINs. So a short PIN gets a hash that no presentation has: only ten
/// digits are ever hashed as a code.
fn hashed_as(kind: Secret, code: &str) -> Secret {
    if code.len() < ALONE_PIN_LEN_MIN { Secret::Code } else { kind }
}

/// `None`: the credential has no short code.
pub(super) fn code_of(context: &ExecutorContext, credential: &CredentialId) -> Option<Result<String, Problem>> {
    let (kind, seed) = std::iter::once(&context.group).chain(&context.other_group).find_map(|group| {
        let state = group.state().read();
        let seed = state.seed_of_short_code(credential)?;
        Some((Secret::of_credential(&state.credential(credential)?.kind), seed.clone()))
    })?;
    let hasher =
        context.options.badge_key.as_ref()?.get().map_err(|error| unavailable(format!("cannot read the key for short codes: {error}")));
    Some(hasher.map(|hasher| hasher.derive(kind, &seed)))
}

fn unavailable(reason: impl std::fmt::Display) -> Problem {
    Problem::standard("communication", 503, reason.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::mesh::secrets::badge_key::is_short_code;
    use spalla_shared::id::GroupId;
    use spalla_shared::resource::{self, Resource};

    #[test]
    fn only_a_pass_that_names_its_system_gets_a_pin_that_can_be_guessed() {
        let mut state = State::new(GroupId::mesh());
        let mut lengths_with = |name: &str, digits: u32| {
            let text = format!(
                "{{ kind: connection, name: {name}, connector: unifi-access, parameters: {{ pin_length: '{digits}' }}, \
                 access: {{ ids: {{ from: 1, to: 9 }} }} }}"
            );
            let Some(Resource::Connection(connection)) = resource::read(&text).unwrap().pop() else { panic!("{text}") };
            state.connections.insert(name.into(), connection.into());
            let naming = |name: &str| Value::object([("connection", Value::from(name))]);
            [Value::Null, naming("annex"), naming("lobby")].map(|claims| pin_length(&state, &claims))
        };
        assert_eq!(lengths_with("annex", 4), [None, Some(4), None]);
        assert_eq!(lengths_with("lobby", 6), [Some(6), Some(4), Some(6)]);
    }

    #[test]
    fn no_reader_finds_a_pin_of_fewer_than_six_digits() {
        assert_eq!(["4821", "48213", "482137"].map(|pin| hashed_as(Secret::Pin, pin)), [Secret::Code, Secret::Code, Secret::Pin]);
        assert!(!is_short_code("4821") && !is_short_code("48213"));
    }
}
