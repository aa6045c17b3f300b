use super::*;
use spalla_consensus::parts::SnapshotStore;

/// The backup has the states that the first release reached with the same log. Gateways of a mesh replay from different snapshots, and
/// agree only if a replay ends in exactly these.
#[test]
fn a_replay_from_any_snapshot_reaches_the_state_of_the_first_release() {
    let baseline = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests/baseline/0");
    let backup = fs::read(baseline.join("mesh.backup")).unwrap();
    let (length, rest) = backup[8..].split_first_chunk().unwrap();
    let (manifest, mut rest) = rest.split_at(u32::from_be_bytes(*length) as usize);
    let manifest: serde_json::Value = serde_json::from_slice(manifest).unwrap();
    let mut parts = std::collections::BTreeMap::new();
    for part in manifest["parts"].as_array().unwrap() {
        parts.insert(part["name"].as_str().unwrap(), rest.split_off(..part["size"].as_u64().unwrap() as usize).unwrap());
    }
    for has_snapshot in [true, false] {
        let folder = tempfile::tempdir().unwrap();
        let data = folder.path().join("data");
        copy(&baseline.join("gateway/data"), &data).unwrap();
        if !has_snapshot {
            fs::remove_file(data.join("snapshots/mesh/00000000000000000099.snapshot")).unwrap();
        }
        convert_folder(&data, NodeId(1), || unreachable!("it is alone")).unwrap();
        for group in ["mesh", "site:hq"] {
            let replayed = SnapshotStore::open(&data, &GroupId::new(group)).unwrap().newest().unwrap().unwrap();
            assert!(*replayed.bytes() == convert_snapshot(parts[group].to_vec()).unwrap(), "{group}, with snapshot: {has_snapshot}");
        }
    }
}

#[test]
fn a_converted_flow_is_valid_today() {
    use spalla_shared::flow::{self, document, plan::Plan};
    for name in ["evacuation", "fire-release", "old-values"] {
        let text = fs::read_to_string(format!("{}/../../tests/baseline/0/flows/{name}.yaml", env!("CARGO_MANIFEST_DIR"))).unwrap();
        let document = document::read(&text).unwrap().value;
        let key = Plan::compile(&document).unwrap().key.clone();
        let hash = flow::hash(&document);
        let mut old = spalla_engine::State::new(GroupId::mesh());
        let deployed = spalla_engine::state::Flow { document, hash: hash.clone(), deployed_at: old.clock, enabled: true, source: None };
        old.flows.insert(key.clone(), deployed);

        let converted = state::translate_flows(old).unwrap();
        let converted = &converted.flows[&key];
        assert_ne!(converted.hash, hash, "{name}");
        let checked = flow::check(&converted.document.to_json()).unwrap();
        assert_eq!(checked.hash, converted.hash, "{name} can be exported and applied again");

        let own = text.replace("namespace: spalla", "namespace: acme");
        let is_adapted = crate::flows::translate(&document::read(&own).unwrap().value).is_some();
        assert_eq!(is_adapted, !checked.plan.life_safety, "other life-safety flows get no senders");
    }
}
