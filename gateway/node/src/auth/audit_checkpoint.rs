//! Signs where an audit trail begins whose older records were deleted. Without the signature, somebody with access to the file could delete
//! records and adjust the beginning.

use super::GatewayKey;
use super::signed_claims::{self, Purpose};
use coset::cwt::ClaimsSetBuilder;
use spalla_engine::State;
use spalla_history::{Checkpoint, Signer, checkpoint_text};
use spalla_shared::id::GroupId;
use std::sync::Arc;

/// Signs with the current key of this gateway.
pub fn checkpoint_signer(key: GatewayKey) -> Signer {
    Arc::new(move |text| {
        let claims = ClaimsSetBuilder::new().subject(text.to_owned()).build();
        signed_claims::sign(claims, Purpose::AuditCheckpoint, &key.current())
    })
}

/// Whether a gateway of this mesh has signed the checkpoint of the audit trail of `group`. `state`: of the mesh group.
pub fn is_checkpoint_signed(state: &State, group: &GroupId, checkpoint: &Checkpoint) -> bool {
    let keys = |key_id: &[u8]| signed_claims::public_keys(state, Purpose::AuditCheckpoint, key_id);
    let signature = checkpoint.signature.as_ref().and_then(|signature| hex::decode(signature).ok());
    let claims = signature.and_then(|signature| signed_claims::verify(&signature, Purpose::AuditCheckpoint, keys).ok());
    claims.and_then(|claims| claims.subject).is_some_and(|text| text == checkpoint_text(group, checkpoint.seq, &checkpoint.hash))
}

#[cfg(test)]
mod tests {
    use super::*;
    use spalla_engine::state::identity::SigningKey as PublicKey;
    use spalla_shared::id::NodeId;
    use spalla_shared::time::Timestamp;

    #[test]
    fn only_a_gateway_of_the_mesh_can_move_the_beginning_of_an_audit_trail() {
        let key = |seed: &str| signed_claims::signing_key(&seed.repeat(32)).unwrap();
        let mut state = State::new(GroupId::mesh());
        let public = PublicKey { node: NodeId(1), since: Timestamp(0) };
        state.identity.signing_keys.insert(signed_claims::public_key(&key("07")).into(), public);
        let signed = |seed: &str, seq| Checkpoint {
            seq,
            hash: "ab".into(),
            at: Timestamp(1),
            unexported_to: 0,
            signature: checkpoint_signer(key(seed).into())(&checkpoint_text(&GroupId::mesh(), 7, "ab")).map(hex::encode),
        };
        let is_signed = |checkpoint: &Checkpoint| is_checkpoint_signed(&state, &GroupId::mesh(), checkpoint);
        assert!(is_signed(&signed("07", 7)));
        assert!(!is_signed(&signed("08", 7)), "another key");
        assert!(!is_signed(&signed("07", 8)), "another record");
        assert!(!is_signed(&Checkpoint { signature: None, ..signed("07", 7) }));
        assert!(!is_checkpoint_signed(&state, &GroupId::new("site:hq"), &signed("07", 7)), "another trail");
    }
}
