//! Known defects of rumqttd, each with the tests that show that Spalla is not affected.
//!
//! Spalla uses rumqttd's router but never its listeners. The defects were reproduced with both.
//! `every_defect_has_existing_tests` fails if a listed test does not exist.

/// Defect, and its tests as `file test`, relative to `broker/`.
const DEFECTS: [(&str, &[&str]); 29] = [
    (
        "a topic that starts with a non-ASCII character terminates the router thread",
        &[
            "src/tests/hostile_clients.rs non_ascii_topic_is_delivered",
            "tests/conformance/publish.rs unicode_topics_are_forwarded_unchanged",
        ],
    ),
    (
        "the only member of a shared subscription disconnects with an unacknowledged message",
        &["src/tests/hostile_clients.rs shared_subscription_survives_the_loss_of_its_only_member"],
    ),
    (
        "a client id that contains + $ # or / connects a second time",
        &["src/tests/hostile_clients.rs client_ids_with_topic_characters_can_reconnect"],
    ),
    ("the connection limit is reached", &["src/tests/hostile_clients.rs connection_limit_is_reported_and_slots_are_reused"]),
    (
        "a v5 PUBLISH with properties is sent to a v4 subscriber",
        &["src/tests/hostile_clients.rs v5_message_with_properties_reaches_a_v4_subscriber"],
    ),
    (
        "one idle connection blocks a TLS or WebSocket listener",
        &[
            "src/tests/hostile_clients.rs idle_sockets_are_closed_without_delaying_others",
            "src/tests/tls.rs idle_sockets_do_not_block_tls_and_websocket_listeners",
        ],
    ),
    (
        "no access control",
        &[
            "src/tests/publishing.rs denied_messages_and_subscriptions_have_no_effect",
            "src/tests/publishing.rs device_cannot_publish_commands",
        ],
    ),
    (
        "no persistence",
        &[
            "src/tests/persistence.rs sessions_queues_and_retained_messages_survive_a_restart_but_commands_do_not",
            "tests/conformance/kill.rs acknowledged_messages_survive_sigkill_and_are_delivered_once",
        ],
    ),
    (
        "no shutdown",
        &[
            "src/tests/sessions.rs shutdown_notifies_clients_and_frees_the_port",
            "src/tests/sessions.rs port_is_free_when_shutdown_returns_without_clients",
            "src/tests/hostile_clients.rs dropping_the_last_handle_closes_the_broker",
        ],
    ),
    ("a port that is in use is only logged", &["src/tests/sessions.rs shutdown_notifies_clients_and_frees_the_port"]),
    ("start() blocks", &["src/tests/hostile_clients.rs dropping_the_last_handle_closes_the_broker"]),
    ("refused clients receive no CONNACK code", &["src/tests/publishing.rs invalid_credentials_return_the_code_of_the_clients_version"]),
    (
        "messages are delivered at the subscriber's QoS",
        &["tests/conformance/publish.rs delivery_uses_the_lower_qos_and_does_not_forward_dup"],
    ),
    (
        "an empty message that is not retained deletes the retained one",
        &["tests/conformance/retained.rs new_subscriber_receives_the_last_retained_message"],
    ),
    (
        "a new subscriber receives only 100 or 200 of 500 retained messages",
        &["tests/conformance/retained.rs new_subscriber_receives_all_retained_messages_at_every_qos"],
    ),
    ("a takeover publishes the new client's will", &["src/tests/sessions.rs takeover_publishes_the_old_clients_will_first"]),
    (
        "outgoing traffic resets a client's keep-alive",
        &[
            "src/tests/sessions.rs outgoing_messages_do_not_reset_the_keep_alive",
            "src/tests/sessions.rs keep_alive_timeout_closes_the_connection_and_publishes_the_will",
        ],
    ),
    ("no UNSUBACK for an unknown filter", &["tests/conformance/subscribe.rs suback_and_unsuback_have_one_code_per_filter_in_order"]),
    (
        "a PUBLISH to a topic with wildcards is accepted",
        &["tests/conformance/malformed.rs invalid_packets_close_the_connection_with_the_specified_code"],
    ),
    ("a subscription to $SYS closes the connection", &["src/tests/resilience.rs system_topics_are_retained_and_not_matched_by_wildcards"]),
    (
        "a slow QoS 1 subscriber loses acknowledged messages",
        &[
            "src/tests/sessions.rs subscriber_that_does_not_read_is_disconnected_without_delaying_others",
            "src/tests/resilience.rs slow_v5_subscriber_receives_reason_code_0x97",
            "src/router/rumqttd.rs concurrent_messages_are_delivered_once_and_in_order",
        ],
    ),
    (
        "a link only supports QoS 0, and allows 100 messages in flight whatever the client's receive maximum",
        &[
            "src/tests/publishing.rs messages_are_delivered_between_versions_at_every_qos",
            "tests/conformance/publish.rs receive_maximum_is_respected_in_both_directions",
        ],
    ),
    (
        "a reader that ignores `Unschedule` stops forever, a full link blocks, a slow one skips messages",
        &["src/router/rumqttd.rs concurrent_messages_are_delivered_once_and_in_order"],
    ),
    (
        "overlapping filters deliver twice",
        &["tests/conformance/subscribe.rs overlapping_filters_deliver_once_at_the_highest_qos_with_all_identifiers"],
    ),
    (
        "a shared subscription needs the router's own prefix",
        &["tests/conformance/subscribe.rs shared_subscription_delivers_each_message_to_one_member"],
    ),
    (
        "memory grows with client ids, topics and subscriptions",
        &["src/tests/sessions.rs ended_sessions_and_their_subscriptions_are_removed_completely"],
    ),
    ("its TLS library has open security advisories", &["src/tests/rumqttd_regressions.rs rustls_version_of_rumqttd_is_not_in_the_build"]),
    (
        "a panic in its thread is not detected",
        &[
            "src/router/rumqttd.rs the_end_of_the_router_thread_is_detected_without_the_watchdog",
            "src/router/rumqttd.rs a_stalled_router_is_replaced_by_the_watchdog_without_losing_messages",
            "src/tests/resilience.rs failed_router_is_replaced_without_losing_acknowledged_messages",
        ],
    ),
    ("heavy traffic from devices delays everything else that uses the router", &["../tests/src/tools/flood.rs run"]),
];

#[test]
fn every_defect_has_existing_tests() {
    let broker = std::path::Path::new(env!("CARGO_MANIFEST_DIR"));
    for (defect, tests) in DEFECTS {
        assert!(!tests.is_empty(), "{defect}");
        for test in tests {
            let (file, name) = test.split_once(' ').expect("a file and a test");
            let text = std::fs::read_to_string(broker.join(file)).unwrap_or_default();
            assert!(text.contains(&format!("fn {name}(")), "`{defect}`: {file} has no test {name}");
        }
    }
}

/// The default features of rumqttd depend on rustls 0.22.
#[test]
fn rustls_version_of_rumqttd_is_not_in_the_build() {
    let lock = include_str!("../../../Cargo.lock");
    let versions: Vec<&str> = lock.split("[[package]]").filter(|package| package.contains("name = \"rustls\"\n")).collect();
    assert!(!versions.is_empty() && versions.iter().all(|package| package.contains("version = \"0.23.")), "{versions:?}");
}
