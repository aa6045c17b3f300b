# Connections
nav-connections = Connections
connections-title = Connections
connections-none = No other system is connected yet.
connection-new = Connect a system
connection-choose = Which system?
connection-add = Connect
connection-works = Works
connection-problem = Problem
connection-unused = Not used yet
connection-check = Test
connection-checks = Result for each gateway
connection-gateway = Gateway { $node } in { $site }
connection-edit = Change
connection-last = Last response { $time }
connection-operations = What flows can do with it
connection-login-with = Log in with
connection-secret-ends = Login ends
connection-alarm-login-refused = The system refuses the login. A password is now tried only rarely, so that its account is not locked. Enter it again, then test the connection.
connection-alarm-stopped = The system can no longer be read. No change arrives: if it lists your people, whoever leaves keeps their access.
connection-alarm-secret-expiring = The login is valid until { $day }. Enter a new one and its date.
event-spalla-connection-login-refused = Another system refuses the login
event-spalla-connection-secret-expiring = The login to another system ends
event-spalla-feed-stopped = Another system can no longer be read
event-spalla-connection-alarm-ended = The alarm of a connection has ended
certificate-unknown = Is this the certificate of the system?
certificate-changed = The certificate has changed
certificate-changed-help = If no one has renewed it or replaced the device, another machine may be answering in its place.
certificate-compare = Compare the fingerprint with the one in the settings of the system. The login is sent only after you confirm it.
certificate-subject = Issued to
certificate-fingerprint = Fingerprint (SHA-256)
certificate-trust = It is the same: trust it
feed-skipped = Records that cannot be read and were left out: { $count }
feed-skipped-other-name = The address belongs to a person with another name. Delete that person if they have left, or correct their name. If they have a badge or a login, a task has both names
feed-skipped-numbers = listed there as
feed-skipped-no-id = Without an e-mail address or another identifier
form-connections-roles-hint = The members of a group get its roles. Write the group exactly as the other system sends it. For a department, write department:NAME.
form-connections-chat_roles = Messages for these roles go to this chat
form-connections-chat_roles-hint = These are the messages that flows send to a role. Alarms and tasks stay in Spalla and in e-mails.
form-connections-secret_expires = The login is valid until
form-connections-secret_expires-hint = Operators are reminded 30 days before.
form-connections-certificate_sha256 = Fingerprint of its certificate
form-connections-certificate_sha256-hint = Only this certificate is trusted. Testing the connection offers to fill it in.
form-connections-headers = Headers of each request
form-connections-headers-hint = They are not encrypted: enter no passwords or keys.
form-connections-header_name = Header
form-connections-header_value = Value
form-connections-section-more-filters = Read only some records
form-connections-section-more-filters-hint = A condition as in flows, for example .department == "Plant". People who no longer meet it lose their access.
form-why-pem = Paste the whole text, with the lines that begin with dashes. The key must not have a password.
secret-microsoft-certificate = Or a certificate with its private key (PEM)
secret-oauth-certificate = Or a certificate with its private key (PEM)
secret-oauth-key = Private key (PEM)
secret-oauth-username = User name
secret-oauth-password = Password
secret-oauth-refresh_token = Refresh token
secret-google-username = Act as this user
secret-google-username-hint = Only with domain-wide delegation; otherwise empty.
feed-records = { $name }: { $count }
feed-count = { $count ->
    [one] One record
   *[other] { $count } records
}
feed-last = last read { $time }
feed-run = Read now
feed-question = Question
feed-missing = { $count ->
    [one] One record has disappeared from the other system.
   *[other] { $count } records have disappeared from the other system.
} Is that right? People among them lose their access.
feed-loss-access = People whom the other system reports as deactivated: { $count }
feed-loss-role = People who would lose the role { $name }: { $count }
feed-loss-cards = People who would lose a card: { $count }
feed-loss-department = People who would leave the department { $name }: { $count }
feed-loss-help = They keep their access until you confirm. If this is wrong, correct it in the other system and read it again.
feed-confirm = Yes, remove them
done-connection-added = The connection is saved. Test it now.
done-feed-run = The system is being read.
done-feed-confirm = The removals have taken effect.
connections-suggested = Suggestions
connection-name-in-flows = Name in flows
