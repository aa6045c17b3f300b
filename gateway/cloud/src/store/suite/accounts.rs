//! Accounts belong to an organisation, also those of release 0.1.0.

use super::*;
use spalla_shared::event::OwnEvent;

async fn logins(store: &Store, name: &str) -> Vec<String> {
    store.accounts_named(name).await.expect("reads").into_iter().map(|(login, _)| login).collect()
}

#[tokio::test]
async fn an_account_of_an_organisation_has_no_role_in_another_and_sees_none() {
    for store in stores().await {
        for (login, organisation) in [("south/sam", "south"), ("north/sam", "north"), ("sam", "north"), ("north/uncle-sam", "north")] {
            assert!(store.add_operator(login, "hash", organisation, Role::Administrator).await.expect("writes"));
        }
        assert!(!store.add_operator("north/sam", "other", "north", Role::Viewer).await.expect("writes"));
        assert_eq!(logins(&store, "sam").await, ["sam", "north/sam", "south/sam"]);
        assert_eq!((logins(&store, "south/sam").await, logins(&store, "%").await.len()), (vec!["south/sam".to_owned()], 0));
        for organisation in ["south", ""] {
            assert!(store.set_role("north/sam", organisation, Some(Role::Viewer)).await.is_err());
        }
        store.set_role("sam", "south", Some(Role::Viewer)).await.expect("writes");
        let seen = store.operators("north/sam").await.expect("reads");
        assert!(seen.len() == 3 && seen.iter().all(|operator| operator.roles.keys().eq(["north"])), "{seen:?}");
    }
}

#[tokio::test]
async fn accounts_sessions_and_waiting_rollouts_of_the_release_are_migrated() {
    const ROWS: &str = "
        INSERT INTO operators VALUES ('olga', 'a'), ('sam', 'b'), ('north/sam', 'c'), ('both', 'd'), ('provided', '');
        INSERT INTO roles VALUES ('olga', '', 3), ('sam', 'north', 2), ('north/sam', '', 1), ('both', 'north', 1), ('both', 'south', 1),
            ('provided', 'north', 1);
        INSERT INTO meshes (organisation, name) VALUES ('north', 'campus');
        INSERT INTO rollouts (organisation, label, reason, documents, signature, created_at, created_by, state, detail, wave, since, soak_ms,
            driven_by, driven_at) VALUES ('north', '', '', '', '', 0, 'sam', 'running', '', 1, 0, 0, 0, 0);
        INSERT INTO rollout_targets (rollout, mesh, wave, state, detail, changed_at, problems)
            VALUES (1, 1, 1, 'applied', 'waits for an approval in the mesh', 0, 0);";
    for store in stores().await {
        let token = if store.is_shared() { format!("'\\x{}'", "07".repeat(32)) } else { format!("x'{}'", "07".repeat(32)) };
        let rows = format!("{ROWS} INSERT INTO sessions VALUES ({token}, 'sam', 9)");
        store.change(move |connection| schema::upgrade_from_release(connection, &rows)).await.expect("upgrades");
        let account = |login: &str, hash: &str| (login.to_owned(), hash.to_owned());
        assert_eq!(store.accounts_named("sam").await.expect("reads"), [account("north/sam", "b")]);
        assert_eq!(store.accounts_named("north/sam").await.expect("reads"), [account("north/sam", "b"), account("/north/sam", "c")]);
        for name in ["olga", "both", "provided"] {
            assert_eq!(logins(&store, name).await, [name], "it belongs to the control plane");
        }
        let session = store.session([7; 32], Timestamp(1)).await.expect("reads");
        assert_eq!(session, Some(Operator { name: "north/sam".into(), roles: [("north".to_owned(), Role::Responder)].into() }));
        assert_eq!(store.operator("both").await.expect("reads").map(|both| both.roles.len()), Some(2));
        let rollout = store.rollout(1).await.expect("reads").expect("exists");
        assert_eq!((rollout.applied, rollout.waiting, &*rollout.sent_by), (0, 1, "sam"));
        store.update_rollout(1, RolloutState::Done, "", 1, Timestamp(1)).await.expect("writes");
        store.set_differences(1, "north", "campus", "role guard").await.expect("writes");
        assert!(store.restore_rollout(1, "olga", Timestamp(2)).await.expect("writes"));
        let restored = store.rollout(1).await.expect("reads").expect("exists");
        assert_eq!((&*restored.created_by, &*restored.sent_by), ("sam", "olga"));
    }
}

#[tokio::test]
async fn the_alarm_about_a_token_ends_when_it_is_renewed() {
    for store in stores().await {
        let about = |name: &str, seq, class, kind| ReceivedEvent { site: None, subject: name.into(), ..event(seq, class, kind) };
        let events = vec![
            about("cloud", 1, EventClass::Alarm, OwnEvent::TokenExpiring.as_str()),
            about("entra", 2, EventClass::Alarm, OwnEvent::TokenExpiring.as_str()),
            about("cloud", 3, EventClass::State, OwnEvent::TokenExpiryEnded.as_str()),
        ];
        write(&store, [batch(1, 0, events)]).await;
        let open = store.events(OLGA, EventFilter { alarms_only: true, limit: 9, ..EventFilter::default() }).await.expect("reads").events;
        assert_eq!(open.iter().map(|alarm| &*alarm.subject).collect::<Vec<_>>(), ["entra"]);
    }
}
