# Chat: Slack, Web API (https://docs.slack.dev/reference/methods/chat.postMessage).
# Ran against: backlot 0.1.0, an emulator (without metadata), and recorded examples.
# Secret: a bot token with the scopes `chat:write` and `channels:history` (`groups:history` for private channels). Invite the bot to the channels.
kind: connector
name: slack
version: 1
title: Slack
parameters:
  channel: { title: 'Id of the channel for messages that name none, e.g. C1234567890' }
  url: { title: Address of the API, default: 'https://slack.com/api' }
authentication: { bearer: { use: token } }
base: '{url}'
check: { path: /auth.test }
check_passed: .ok
operations:
  send:
    title: Sends a message to a channel
    with:
      type: object
      required: [ text ]
      additionalProperties: false
      properties: { text: { type: string, minLength: 1, maxLength: 4000 }, channel: { type: string, pattern: '^[CDG][A-Z0-9]+$' } }
    # The metadata identifies the message if the response is lost. People do not see it.
    request:
      method: POST
      path: /chat.postMessage
      headers: { content-type: application/json; charset=utf-8 }
      body: '{ channel: (.channel // $parameters.channel), text, metadata: { event_type: "spalla_call", event_payload: { key: $call.key } } }'
    idempotency:
      lookup:
        request:
          path: /conversations.history
          query: '{ channel: (.channel // $parameters.channel), include_all_metadata: true, limit: 200, oldest: ($call.issuedAt[0:19] + "Z" | fromdateiso8601 - 60) }'
        found: |
          if .ok then [ .messages[] | select(.metadata.event_payload.key == $call.key) ][0] | if . then { ok: true, ts } else null end
          else error("Slack refuses to show the messages of the channel: " + .error) end
    response: '{ id: .ts }'
    # Slack reports errors with status 200.
    errors:
      - { when: $status == 200 and .ok == false and (.error == "channel_not_found" or .error == "not_in_channel" or .error == "is_archived"), type: not-found }
      - { when: $status == 200 and .ok == false, type: refused }
    examples:
      - with: { text: Lift A stands still, channel: C123ABC456 }
        request:
          method: POST
          url: https://slack.com/api/chat.postMessage
          body: { channel: C123ABC456, text: Lift A stands still, metadata: { event_type: spalla_call, event_payload: { key: mesh.1-1 } } }
        response: { ok: true, channel: C123ABC456, ts: '1503435956.000247', message: { text: Lift A stands still, type: message } }
        output: { id: '1503435956.000247' }
      - { with: { text: Hello }, response: { ok: false, error: not_in_channel }, error: not-found }
      - { with: { text: Hello }, response: { ok: false, error: invalid_auth }, error: refused }
