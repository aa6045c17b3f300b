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
        convert_folder(&data, NodeId(1)).unwrap();
        for group in ["mesh", "site:hq"] {
            let replayed = SnapshotStore::open(&data, &GroupId::new(group)).unwrap().newest().unwrap().unwrap();
            assert!(*replayed.bytes() == convert_snapshot(parts[group].to_vec(), &data).unwrap(), "{group}, with snapshot: {has_snapshot}");
        }
    }
}

#[test]
fn a_converted_flow_equals_its_translated_file() {
    use spalla_shared::flow::{self, document};
    for name in ["evacuation", "fire-release", "old-values"] {
        let text = fs::read_to_string(format!("{}/../../tests/baseline/0/flows/{name}.yaml", env!("CARGO_MANIFEST_DIR"))).unwrap();
        let translated = crate::documents::resources(text.clone());
        assert_eq!(crate::documents::resources(translated.clone()), translated, "both the command and the gateway translate");
        let checked = flow::check(&translated).unwrap();

        let document = document::read(&text).unwrap().value;
        let (hash, mut old) = (flow::hash(&document), spalla_engine::State::new(GroupId::mesh()));
        assert_ne!(hash, checked.hash);
        let deployed = spalla_engine::state::Flow { document, hash, deployed_at: old.clock, enabled: true, source: None };
        old.flows.insert(checked.plan.key.clone(), deployed);
        assert_eq!(state::translate_flows(old).unwrap().flows[&checked.plan.key].hash, checked.hash, "{name}");

        let own = crate::documents::resources(text.replace("namespace: spalla", "namespace: acme"));
        assert_eq!(flow::check(&own).is_err(), checked.plan.life_safety, "other life-safety flows must name their senders");
    }
}
