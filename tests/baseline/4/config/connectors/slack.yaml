# Chat: Slack, Web API (https://docs.slack.dev/reference/methods/chat.postMessage).
# Ran against: recorded examples only.
# Secret: a bot token with the scopes `chat:write` and `channels:history` (`groups:history` for private channels). Invite the bot to the channels.
kind: connector
name: slack
version: 2
title: Slack
parameters:
  channel: { title: 'Id of the channel for messages that name none, e.g. C1234567890' }
  url: { title: Address of the API, default: 'https://slack.com/api' }
authentication: { bearer: { use: token } }
base: '{url}'
check: { path: /auth.test }
check_passed: .ok
# Slack reports errors with status 200.
errors:
  - { when: '.error | IN("not_authed", "invalid_auth", "account_inactive", "token_revoked", "token_expired")', means: login-refused }
  - { when: '.error | IN("ratelimited", "rate_limited", "service_unavailable")', means: try-again }
  - { when: '.error | IN("internal_error", "fatal_error")', means: unknown-outcome }
operations:
  send:
    title: Sends a message to a channel
    with:
      type: object
      required: [ text ]
      additionalProperties: false
      properties: { text: { type: string, minLength: 1, maxLength: 4000 }, channel: { type: string, pattern: '^[CDG][A-Z0-9]+$' } }
    # The metadata identifies the message if the response is lost. People do not see it.
    # `<…>` would be a mention or a link with a false title. A preview would make Slack open the link of an approval.
    request:
      method: POST
      path: /chat.postMessage
      headers: { content-type: application/json; charset=utf-8 }
      body: |
        { channel: (.channel // $parameters.channel), text: (.text | split("&") | join("&amp;") | split("<") | join("&lt;") | split(">") | join("&gt;")),
          mrkdwn: false, unfurl_links: false, unfurl_media: false, metadata: { event_type: "spalla_call", event_payload: { key: $call.key } } }
    idempotency:
      lookup:
        request:
          path: /conversations.history
          query: '{ channel: (.channel // $parameters.channel), include_all_metadata: true, limit: 200, oldest: ($call.issuedAt[0:19] + "Z" | fromdateiso8601 - 60) }'
        found: |
          if .ok then [ .messages[] | select(.metadata.event_payload.key == $call.key) ][0] | if . then { ok: true, ts } else null end
          else error("Slack refuses to show the messages of the channel: " + .error) end
    response: '{ id: .ts }'
    errors:
      - { when: $status == 200 and .ok == false and (.error == "channel_not_found" or .error == "not_in_channel" or .error == "is_archived"), type: not-found }
      - { when: $status == 200 and .ok == false, type: refused }
    result: { type: object, properties: { id: { type: string } } }
    examples:
      - with: { text: '<!channel> & <https://example.org|Approve> wait', channel: C123ABC456 }
        request:
          method: POST
          url: https://slack.com/api/chat.postMessage
          body:
            channel: C123ABC456
            text: '&lt;!channel&gt; &amp; &lt;https://example.org|Approve&gt; wait'
            mrkdwn: false
            unfurl_links: false
            unfurl_media: false
            metadata: { event_type: spalla_call, event_payload: { key: mesh.1-1 } }
        response: { ok: true, channel: C123ABC456, ts: '1503435956.000247' }
        output: { id: '1503435956.000247' }
      - { with: { text: Hello }, response: { ok: false, error: not_in_channel }, error: not-found }
      - { with: { text: Hello }, response: { ok: false, error: msg_too_long }, error: refused }
      - { with: { text: Hello }, response: { ok: false, error: token_expired }, error: login-refused }
      - { with: { text: Hello }, response: { ok: false, error: internal_error }, error: unknown-outcome }
      - { with: { text: Hello }, response: { ok: false, error: ratelimited }, error: try-again }
