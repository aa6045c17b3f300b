# Chat: Matrix, Client-Server API (https://spec.matrix.org/latest/client-server-api/).
# Ran against: Synapse 1.163.2.
# Secret: an access token. The user must be a member of the rooms.
kind: connector
name: matrix
version: 2
title: Matrix
parameters:
  url: { title: 'Address of the homeserver, e.g. https://matrix.example.com' }
  room: { title: 'Room for messages that name none, e.g. !gZCp9pxV30:example.com' }
authentication: { bearer: { use: token } }
base: '{url}/_matrix/client/v3'
check: { path: /account/whoami }
check_passed: .user_id != null
operations:
  send:
    title: Sends a message to a room
    with:
      type: object
      required: [ text ]
      additionalProperties: false
      properties: { text: { type: string, minLength: 1, maxLength: 30000 }, room: { type: string, pattern: '^!' } }
    # The server recognises the key: a repeated request sends no second message.
    # Without `m.mentions`, `@room` or the name of a member in the text would notify them.
    request: { method: PUT, path: '/rooms/{room}/send/m.room.message/{call.key}', body: '{ msgtype: "m.text", body: .text, "m.mentions": {} }' }
    response: '{ id: .event_id }'
    errors: [ { when: $status == 403, type: not-a-member } ]
    result: { type: object, properties: { id: { type: string } } }
    examples:
      - with: { text: Lift A stands still @room, room: '!gZCp9pxV30:example.com' }
        request:
          method: PUT
          url: https://system.example.com/_matrix/client/v3/rooms/%21gZCp9pxV30%3Aexample.com/send/m.room.message/mesh.1-1
          body: { msgtype: m.text, body: Lift A stands still @room, m.mentions: {} }
        response: { event_id: $P3mLXIhAkOaKQdDuMQAQ5bmm1e5cIV9rBQDoygBH0Tc }
        output: { id: $P3mLXIhAkOaKQdDuMQAQ5bmm1e5cIV9rBQDoygBH0Tc }
      - { with: { text: Hello }, status: 403, response: { errcode: M_FORBIDDEN, error: 'User @spalla:localhost not in room !nope:localhost' }, error: not-a-member }
