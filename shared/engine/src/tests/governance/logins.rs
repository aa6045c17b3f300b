//! Whoever has left, or has lost their login, has no session, personal token, machine login or login code that works, also after a return.
//! Service tokens outlast them. Anybody sends any command at any time, as a request that was authenticated a moment earlier does.

use super::{Harness, assert_broken_in_release, assert_holds, company, pick, try_delete, try_deploy};
use crate::command::{Accepted, Entry, IdentityCommand};
use crate::state::identity::{ApiToken, MachineLogin, MachineLoginAnswer, TokenKind};
use crate::{Command, apply};
use rand::RngExt;
use rand::rngs::StdRng;
use spalla_shared::id::{Actor, PersonId};
use spalla_shared::resource::{Person, ResourceKind};
use spalla_shared::semantics::GOVERNANCE;
use spalla_shared::verb::Verb;
use std::collections::BTreeSet;
use std::sync::Arc;

const PEOPLE: [&str; 3] = ["olga", "otto", "gina"];
const TOKENS: [&str; 4] = ["cloud", "erp", "board", "script"];
const STEPS: usize = 120;

#[derive(Clone, Debug)]
enum Proof {
    Session { person: PersonId, epoch: u64 },
    Token { name: &'static str, hash: Arc<str> },
    Code(Arc<str>),
    Machine(Arc<str>),
}

/// Something that was given out, as the promise sees it.
#[derive(Clone, Debug)]
struct Issued {
    proof: Proof,
    /// It ends with each of these people.
    people: Vec<&'static str>,
    is_void: bool,
}

struct Model {
    mesh: Harness,
    issued: Vec<Issued>,
    without_login: BTreeSet<&'static str>,
}

impl Model {
    fn send(&mut self, command: IdentityCommand) -> Option<Accepted> {
        self.mesh.apply(Command::Identity(command)).reply.ok()
    }

    fn has_left(&self, person: &str) -> bool {
        !self.mesh.state.people.get(person).is_some_and(Person::is_active)
    }

    fn is_out(&self, person: &str) -> bool {
        self.has_left(person) || self.without_login.contains(person)
    }

    fn end(&mut self, person: &str) {
        self.issued.iter_mut().filter(|issued| issued.people.contains(&person)).for_each(|issued| issued.is_void = true);
    }

    /// A sender, the person on whom its access depends, and whether it has lost that access.
    fn sender(&self, random: &mut StdRng) -> (Actor, Option<&'static str>, bool) {
        let person = pick(random, &PEOPLE);
        let tokens: Vec<&Issued> = self.issued.iter().filter(|issued| matches!(issued.proof, Proof::Token { .. })).collect();
        match (random.random_range(0..5), tokens.is_empty()) {
            (0, _) => (Actor::new("local:1"), None, false),
            (1 | 2, false) => {
                let token = pick(random, &tokens);
                let Proof::Token { name, .. } = &token.proof else { unreachable!() };
                (Actor::new(format!("token:{name}")), token.people.first().copied(), token.is_void)
            }
            _ => (Actor::user(person), Some(person), self.is_out(person)),
        }
    }

    fn start_session(&mut self, reply: Option<Accepted>, person: &'static str) {
        if let Some(Accepted::Account { person: id, epoch }) = reply {
            self.issued.push(Issued { proof: Proof::Session { person: id, epoch }, people: vec![person], is_void: self.is_out(person) });
        }
    }

    fn forget_token(&mut self, name: &str) {
        self.issued.retain(|issued| !matches!(issued.proof, Proof::Token { name: own, .. } if own == name));
    }

    fn step(&mut self, random: &mut StdRng, number: usize) {
        let (person, secret, now) = (pick(random, &PEOPLE), Arc::<str>::from(format!("secret-{number}")), self.mesh.at);
        let (by, behind, is_void) = self.sender(random);
        match random.random_range(0..14) {
            0..=2 => {
                let name = pick(random, &TOKENS);
                let is_service = self.mesh.state.semantics >= GOVERNANCE && random.random_bool(0.3);
                let kind = is_service.then(|| TokenKind::Service { known_to: BTreeSet::new() });
                let (allows, expires_at) = (vec![Verb::People], now.plus(86_400_000));
                let token = ApiToken { name: name.into(), allows, sites: Vec::new(), created_at: now, expires_at, by, kind };
                if self.send(IdentityCommand::AddApiToken { hash: secret.clone(), token }).is_some() {
                    self.forget_token(name);
                    let people = behind.filter(|_| !is_service && name != "cloud").into_iter().collect();
                    self.issued.push(Issued { proof: Proof::Token { name, hash: secret }, people, is_void });
                }
            }
            3 => {
                let name = pick(random, &TOKENS);
                self.send(IdentityCommand::RemoveApiToken { name: name.into(), by });
                self.forget_token(name);
            }
            4 | 5 => {
                let add = IdentityCommand::AddLoginCode {
                    code: secret.clone(),
                    person: person.into(),
                    until: now.plus(3_600_000),
                    by,
                    is_mailed: false,
                };
                if self.send(add).is_some() {
                    let people = [Some(person), behind].into_iter().flatten().collect();
                    self.issued.push(Issued { proof: Proof::Code(secret), people, is_void: is_void || self.has_left(person) });
                }
            }
            6 | 7 => {
                let is_own = |issued: &Issued| matches!(issued.proof, Proof::Code(_)) && issued.people[0] == person;
                let Some(at) = self.issued.iter().rposition(is_own) else { return };
                let Proof::Code(code) = self.issued.remove(at).proof else { return };
                let reply = self.send(IdentityCommand::UseLoginCode { code, password_hash: random.random_bool(0.5).then_some(secret) });
                if reply.is_some() {
                    self.without_login.remove(person);
                }
                self.start_session(reply, person);
            }
            8 => {
                let change = IdentityCommand::SetPassword { person: person.into(), password_hash: Some(secret), by: Actor::user(person) };
                let provided =
                    IdentityCommand::LogInWithProvider { subject: person.into(), person: person.into(), name: "".into(), roles: vec![] };
                let reply = self.send(pick(random, &[change, provided]));
                self.start_session(reply, person);
            }
            9 => {
                let (name, address, expires_at) = ("laptop".into(), "10.0.0.7".into(), now.plus(60_000));
                let answer = MachineLoginAnswer::Pending;
                let login = MachineLogin { secret: secret.clone(), name, address, requested_at: now, expires_at, answer };
                self.send(IdentityCommand::AddMachineLogin { code: secret.clone(), login });
                self.send(IdentityCommand::AnswerMachineLogin { code: secret.clone(), person: person.into(), allow: true });
                self.issued.push(Issued { proof: Proof::Machine(secret), people: vec![person], is_void: self.is_out(person) });
            }
            10 => {
                if self.send(IdentityCommand::SetPassword { person: person.into(), password_hash: None, by }).is_some() {
                    self.without_login.insert(person);
                    self.end(person);
                }
            }
            11 if random.random_bool(0.3) => {
                if try_delete(&mut self.mesh, ResourceKind::Person, person, &Actor::system()).is_ok() {
                    self.without_login.remove(person);
                }
            }
            kind => {
                let document = format!("{{ kind: person, id: {person}, roles: [ operator ], active: {} }}", kind != 11);
                try_deploy(&mut self.mesh, &document, &Actor::system()).unwrap();
            }
        }
        if self.has_left(person) {
            self.end(person);
        }
    }

    /// By what the state contains alone, so that no check of a gateway hides a fault.
    fn works(&self, proof: &Proof) -> bool {
        let state = &self.mesh.state;
        let is_accepted = |command| {
            let entry = Entry { index: state.applied + 1, at: self.mesh.at, command: Command::Identity(command) };
            apply(&mut state.clone(), &entry).reply.is_ok()
        };
        match proof {
            Proof::Session { person, epoch } => state.identity.accounts.get(person).is_some_and(|account| account.epoch == *epoch),
            Proof::Token { name, .. } if *name == "cloud" => state.identity.token_named(name).is_some(),
            Proof::Token { hash, .. } => state.identity.api_tokens.contains_key(hash),
            Proof::Code(code) => is_accepted(IdentityCommand::UseLoginCode { code: code.clone(), password_hash: None }),
            Proof::Machine(code) => is_accepted(IdentityCommand::UseMachineLogin { code: code.clone() }),
        }
    }
}

fn sequence(random: &mut StdRng, semantics: u32) -> Result<(), String> {
    let mut model = Model { mesh: company(semantics, &[]), issued: Vec::new(), without_login: BTreeSet::new() };
    model.send(IdentityCommand::AddFirstOperator { person: "hana".into(), password_hash: "hash".into() }).unwrap();
    for number in 0..STEPS {
        model.step(random, number);
        for Issued { proof, people, is_void } in &model.issued {
            if *is_void && model.works(proof) {
                return Err(format!("step {number}: {proof:?} works, although {people:?} had lost their access"));
            }
            if !is_void && matches!(proof, Proof::Token { .. }) && !model.works(proof) {
                return Err(format!("step {number}: {proof:?} has ended, although nobody has removed it"));
            }
        }
    }
    Ok(())
}

#[test]
fn logins_tokens_and_codes_end_with_their_people_and_service_tokens_do_not() {
    assert_holds(sequence);
}

#[test]
fn the_release_let_them_outlast_their_people() {
    let violations = assert_broken_in_release(sequence);
    assert!(violations.iter().any(|violation| violation.contains("had lost their access")), "{violations:#?}");
}
