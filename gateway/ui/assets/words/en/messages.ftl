## The choice of channels
channels-title = Messages
channels-help = Emergencies use every channel.
channels-tested = “Accepted” comes from the service. Check that the message has arrived.
channels-test = Send me a test
channel-push = Push
channel-chat = Chat
channel-text = Text message
channel-mail = E-mail
channel-push-missing = no device yet
channel-chat-missing = no e-mail address
channel-text-missing = no phone number
channel-mail-missing = no e-mail address
channel-accepted = Accepted
channel-bad-number = Incomplete number
channel-unknown-recipient = Unknown to the service
channel-service-refused = Refused
channel-service-unavailable = Service not reachable
channel-service-silent = No answer from the service
done-channels-chosen = Your choice is saved. Messages come in the language of this page.
push-devices = Devices for push
push-unnamed = Browser
push-this-device = This device
push-remove = Remove
push-turn-on = Turn on for this device
push-unsupported = This browser has no push messages. On an iPhone, first choose Share, then Add to Home Screen, and open Spalla from there.
push-insecure = Push needs an address with HTTPS and a trusted certificate. Ask an operator.
push-denied = This browser blocks notifications from Spalla. Allow them in its settings.
push-failed = The browser cannot reach its push service or the gateway. Try again later.
done-push-device-added = This device now gets push messages.
done-push-device-removed = The device gets no more push messages.
record-push-device-added = { $what } turned on push messages for a device
record-push-device-removed = A device of { $what } gets no more push messages
why-unknown-recipient = The service does not know this recipient.

## Messages
message-fire = Fire. Leave { $place } now.
message-emergency = { $title }: { $place }
message-stay-out = { $title }. Do not go in: { $place }
message-over = All clear: { $place }
message-drill-over = The drill is over: { $place }
message-calm = No emergency is in force there any more.
message-drill = Drill: { $news }
message-no-drill = Not a drill: { $news }
message-no-lift = Do not use the lifts.
message-muster-point = Muster point: { $point }
message-roll-call = Answer “I am safe” or “I need help”:
message-alarm = ALARM { $time }: { $title }
message-alarm-overdue = ALARM { $time }, not taken: { $title }
message-test-title = Test message from Spalla
message-test-text = This channel reaches you.
mail-waiting-subject = { $name } is at reception

## Connections
catalogue-does-slack-direct = Alarms and questions as direct messages
catalogue-does-teams-direct = Alarms and questions as direct messages
secret-of-slack-direct = The bot token of a Slack app with the scopes chat:write, users:read and users:read.email.
secret-of-teams-direct = Register a bot for Teams, install it in a team with everybody, and create a client secret for its app.
