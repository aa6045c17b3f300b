//! Decides which gateways may connect to the broker of the control plane, and passes on what they publish.

use crate::ingest::Queue;
use crate::ingest::report::{self, GroupName, parse_topic};
use crate::requests::{self, Waiting};
use crate::store::{Digest, Store};
use async_trait::async_trait;
use sha2::{Digest as _, Sha256};
use spalla_broker::clock::wall_now;
use spalla_broker::hooks::{AuthError, Credentials, Hooks, Principal, Verdict};
use spalla_broker::message::Message;
use spalla_shared::topic::CloudTopic;

/// Which clients may connect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Access {
    /// Meshes with a login, each to its own topics.
    Members,
    /// Every client, to all topics. For tests.
    Everybody,
}

pub(crate) struct Gatekeeper {
    pub access: Access,
    pub store: Store,
    pub queue: Queue,
    pub waiting: Waiting,
}

/// The digest under which a random secret is stored. A slow hash is for passwords that people choose; here it would only delay thousands of
/// gateways that reconnect at the same time.
pub fn digest(secret: &str) -> Digest {
    Sha256::digest(secret).into()
}

/// The user name of a mesh, which is also its principal at the broker.
pub fn username(organisation: &str, mesh: &str) -> String {
    format!("{organisation}/{mesh}")
}

/// Whether a topic belongs to the mesh that has logged in, or to one of its sites.
fn is_own(principal: &Principal, group: &GroupName) -> bool {
    *principal.name == username(&group.organisation, &group.mesh)
}

#[async_trait]
impl Hooks for Gatekeeper {
    async fn authenticate(&self, credentials: &Credentials) -> Result<Principal, AuthError> {
        let name = credentials.username.as_deref().unwrap_or("anonymous");
        let principal = Principal { client_id: credentials.client_id.as_str().into(), name: name.into() };
        if self.access == Access::Everybody {
            return Ok(principal);
        }
        let (organisation, mesh) = name.split_once('/').ok_or(AuthError::BadCredentials)?;
        let known = self.store.member_password(organisation, mesh).await.map_err(|error| {
            tracing::error!(%error, "cannot check the login of a gateway");
            AuthError::Unavailable
        })?;
        let given: Digest = Sha256::digest(credentials.password.as_deref().unwrap_or_default()).into();
        if known == Some(given) { Ok(principal) } else { Err(AuthError::BadCredentials) }
    }

    fn may_publish(&self, principal: &Principal, topic: &str) -> bool {
        use CloudTopic::{Birth, CommandResult, Events, NodeState, Sensors, Summary};
        let is_allowed = |(group, topic): (GroupName, CloudTopic)| {
            is_own(principal, &group) && matches!(topic, Birth | CommandResult(_) | Events | NodeState(_) | Sensors(_) | Summary(_))
        };
        self.access == Access::Everybody || parse_topic(topic).is_some_and(is_allowed)
    }

    fn may_subscribe(&self, principal: &Principal, filter: &str) -> bool {
        let is_allowed =
            |(group, topic): (GroupName, CloudTopic)| is_own(principal, &group) && matches!(topic, CloudTopic::Ack | CloudTopic::Command);
        self.access == Access::Everybody || parse_topic(filter).is_some_and(is_allowed)
    }

    /// Waits while the queue is full, so that gateways do not send faster than the database stores.
    async fn publish(&self, _principal: &Principal, message: &Message) -> Verdict {
        if let Some((mesh, CloudTopic::CommandResult(id))) = parse_topic(&message.topic) {
            requests::receive(&self.waiting, &self.store, &id, &mesh, message).await;
            return Verdict::Accept { route: false };
        }
        match report::read(message, wall_now()) {
            Ok(Some(report)) => self.queue.push(report, message.payload.len()).await,
            Ok(None) => {}
            Err(error) => tracing::warn!(topic = message.topic, %error, "cannot decode a message of a gateway"),
        }
        // Everything is in the database. Only tests have other subscribers.
        Verdict::Accept { route: self.access == Access::Everybody }
    }

    async fn client_connected(&self, _principal: &Principal, _connection_id: u64) {}
    async fn client_disconnected(&self, _principal: &Principal, _connection_id: u64) {}
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::store::{ClaimResult, Member};
    use spalla_shared::time::Timestamp;

    #[tokio::test]
    async fn a_mesh_reaches_only_its_own_topics() {
        let store = Store::in_memory().expect("opens");
        store.add_code(digest("code"), "", Timestamp(10)).await.expect("adds");
        let member = Member { organisation: "acme".into(), mesh: "campus".into(), claimed_at: Timestamp(1) };
        assert_eq!(store.claim(digest("code"), member, digest("secret")).await.expect("claims"), ClaimResult::Claimed);
        let gatekeeper = Gatekeeper { access: Access::Members, store: store.clone(), queue: Queue::new().0, waiting: Waiting::default() };
        let log_in = async |username: Option<&str>, password: &str| {
            let credentials = Credentials {
                client_id: "c".into(),
                username: username.map(str::to_owned),
                password: Some(password.into()),
                certificate_name: None,
                address: ([127, 0, 0, 1], 1).into(),
            };
            gatekeeper.authenticate(&credentials).await
        };
        for (username, password) in [(None, "secret"), (Some("acme/campus"), "wrong"), (Some("acme/other"), "secret"), (Some("acme"), "")] {
            assert_eq!(log_in(username, password).await, Err(AuthError::BadCredentials), "{username:?}");
        }
        let principal = log_in(Some("acme/campus"), "secret").await.expect("logs in");
        for (topic, publish, subscribe) in [
            ("acme/campus/ev", true, false),
            ("acme/campus~hq/ev", true, false),
            ("acme/campus~hq/node/1/state", true, false),
            ("acme/campus~hq/ack", false, true),
            ("acme/campus/ack", false, true),
            ("acme/campus2/ev", false, false),
            ("acme/other/ack", false, false),
            ("other/campus/ev", false, false),
            ("+/campus/ack", false, false),
            ("acme/+/ack", false, false),
            ("acme/campus/#", false, false),
        ] {
            let topic = format!("spalla/v1/{topic}");
            assert_eq!(
                (gatekeeper.may_publish(&principal, &topic), gatekeeper.may_subscribe(&principal, &topic)),
                (publish, subscribe),
                "{topic}"
            );
        }
        assert!(store.revoke("acme", "campus").await.expect("revokes"));
        assert!(log_in(Some("acme/campus"), "secret").await.is_err());
    }
}
