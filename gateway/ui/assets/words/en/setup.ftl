# The checklist
setup-title = Set-up
setup-welcome = Welcome to Spalla
setup-of = Set up { $name }
setup-complete = { $name } is set up
setup-count = { $done } of { $all } done
setup-begin = Start
setup-resume = Continue
setup-continue = Save and continue
setup-skip = Skip this step
setup-finish = Finish
setup-leave = Go to the overview
setup-done = Done
setup-next = Next
setup-more = Add more
setup-step-organisation = Organisation and logo
setup-step-buildings = Buildings
setup-step-mail = Mail server
setup-step-door = First door
setup-step-people = People
setup-step-rules = Who may enter, and when
setup-step-visitors = Visitor journey
setup-step-tablet = Tablet at the entrance
setup-short-organisation = Organisation
setup-short-buildings = Buildings
setup-short-mail = Mail
setup-short-door = Door
setup-short-people = People
setup-short-rules = Rules
setup-short-visitors = Visitors
setup-short-tablet = Tablet
setup-about-organisation = Visitors see your name and logo in invitations, on passes and at the tablet.
setup-about-buildings = The name, time zone and address of each building.
setup-about-mail = For invitations, passes, login links and questions to hosts.
setup-about-door = Connect a lock and its reader, and try a card.
setup-about-people = From a spreadsheet or your directory, with their cards.
setup-about-rules = The doors and hours of your staff.
setup-about-visitors = Which doors a pass opens, who admits a visitor, and what visitors sign.
setup-about-tablet = Visitors check in and check out by themselves.
setup-step-fire = Doors in a fire
setup-short-fire = Fire
setup-has-fire = The fire release is switched on
setup-fire-off = Spalla releases no door in a fire
setup-fire-gap = Doors can stay shut in a fire
setup-fire-help = Your fire alarm panel can make Spalla release the doors and warn everybody. This adds to a way out that works without Spalla, and does not replace it.
setup-step-backups = Backups
setup-short-backups = Backups
setup-has-backups = Daily backups are switched on
setup-backups-off = No backup is made
setup-no-door = Add a door first.
setup-fire-panel = Fire alarm panel
setup-fire-add = Add the fire alarm panel
setup-fire-effect = People are sent there. With the plan, a fire releases the doors of this building until the all-clear, and warns everybody inside.
setup-fire-switch-on = Set up the plan for a fire
setup-fire-doors = What each door does
setup-has-doors = { $count ->
    [one] One door, { $online } connected
   *[other] { $count } doors, { $online } connected
}
setup-lacks-way-out = the way out is not recorded for { $count }
setup-has-people = { $count ->
    [one] One person
   *[other] { $count } people
}
setup-uninvited = { $count } not invited yet
setup-has-rules = { $count ->
    [one] One access rule
   *[other] { $count } access rules
}
setup-has-tablets = { $count ->
    [one] One tablet has a login
   *[other] { $count } tablets have a login
}

# Its steps
setup-why-name = Enter a name.
setup-organisation-name = Name of your organisation
setup-mail-test = Saving sends a test message to { $address }.
done-setup-mail-sent = Saved. The mail server has accepted a test message to you.
setup-rules-help = One rule for everybody who works here. It does not apply to visitors.
setup-rules-exist = { $count ->
    [one] One rule exists already. This one is added to it.
   *[other] { $count } rules exist already. This one is added to them.
}
setup-rules-where = { $count ->
    [one] You, and everybody who is added later, may open
   *[other] All { $count } people, and everybody who is added later, may open
}
setup-rules-name = Name of the rule
setup-rules-staff = Staff
setup-rules-own = Other rules for departments, groups or shifts
setup-why-doors = Choose at least one door.
setup-visitors-entrances = Every pass opens these doors.
setup-visitors-rooms = A host can add one of these to a pass.
setup-visitors-approval = Hosts answer from their phone.
setup-visitors-reception = Steps in for the host. Without a reception, choose Host.
setup-visitors-host-minutes = Then reception is asked too.
setup-visitors-agreement-text = What visitors sign, if anything.
setup-visitors-no-doors = This building has no door yet. Visitors are admitted, and somebody lets them in.
setup-visitors-all = All settings for visitors
setup-tablet-help = Any tablet with a browser will do. It gets a login of its own, which can only check visitors in and out.
setup-tablet-create = Show the code for a tablet
setup-tablet-name = Tablet at { $building }
setup-tablet-scan = Scan the code with the camera of the tablet.
setup-tablet-password = Choose a password for the tablet there.
setup-tablet-place = Put it at the entrance.
setup-tablet-once = The code works once, until { $until }.
setup-tablet-local = This gateway shows its pages only on its own machine, so a tablet cannot open this link yet.
setup-links-local = Links in messages do not work on a phone yet.

# A further building
building-add = Add a building
building-add-help = Each building has a gateway of its own, so that its doors work when the connection fails.
building-host = Address of its machine
building-host-hint = The IP address or host name at which the other gateways reach it.
building-why-host = Enter an IP address or a host name, without a port.
building-why-name = Use letters from a to z, digits and hyphens, and begin with a letter or a digit.
building-why-taken = Another building has this name.
building-show-command = Show the command
building-join-run = Run this command
building-join-run-help = Run it on the machine and in the folder where you created the first gateway: the key that signs new gateways never leaves that machine. It works once, until { $until }.
building-join-start = Start the gateway
building-join-start-help = Copy the new folder “{ $folder }” to { $host }, and run this there.
building-join-local = Your gateways accept connections only from their own machine, so a gateway on another machine cannot reach them. Give them an address in your network first.
building-join-second = With two gateways, changes to people and settings can stop when one fails. A third one, which only votes, prevents that.
building-awaits-gateway = { $name } has no gateway yet.
building-joined = The gateway of this building has joined.

# The door assistant
door-new = Add a door
door-new-instead = For a door, the assistant adds lock and reader together.
door-new-title = Name of the door
door-new-title-hint = As people call it, for example Front door.
door-new-lock = Lock
door-new-choose = Choose a type
door-new-lock-hint = The relay, lock or controller that opens the door.
door-new-reader = Reader
door-new-no-reader = None, or part of the lock
door-new-reader-hint = Where people show their card or pass.
door-new-add = Add the door
door-new-others = Sensors, cameras and further readers:
door-new-manual = Supported locks and readers
door-why-name = Use no spaces, and none of the characters / + # $
door-why-taken = A door in this building has this name.
door-why-type = Choose a type from the list.
door-why-parameter = This type needs this value. You find it in the settings of the device.
door-reader-title = Reader at { $door }
door-reader-refused = The door was added, but not its reader: { $reason }. Add the reader under Devices.
door-connect-title = Connect { $door }
door-connect-help = Keep this page open while you set up the devices. It shows when they work.
door-connect-enter = Enter this in the MQTT settings of each device
door-connect-host = Server
door-connect-port = Port
door-connect-tls-port = Port, with TLS
door-connect-keep-alive = This address moves between the gateways of the building. Set the MQTT keep-alive of each device to 5 seconds, so that it follows quickly.
door-connect-keep-alive-setting = Setting for the keep-alive
door-connect-tls = The connection is encrypted. Each device must trust the certificate authority of this gateway.
door-connect-authority = Download its certificate
door-connect-other-addresses = Other addresses in this building
door-connect-once = Enter the passwords now. They cannot be looked up later.
door-connect-password-hidden = Not shown again
door-connect-password-new = Replace the password
door-connect-bridge = It has no login of its own. Its bridge has one for all its devices.
door-connect-no-gateway = No gateway of this building has reported its address. Start it, then open this page again.
door-connect-local = This gateway accepts devices only from its own machine.
door-connect-watch = See them connect, and try a card
door-connect-waiting = Not connected yet
door-connect-hold = Hold a card to { $reader }.
door-connect-no-card = Waiting for a card
door-connect-card = Card { $number }, { $time }
door-connect-read = The reader works
door-connect-unreadable = Not readable
door-connect-unknown = The gateway does not answer, so the state of the devices is not known.
door-connect-again = Check again, in a new tab
door-settings-shelly-strike = Also switch on “RPC status notifications” and “generic status update”. Detach the inputs from the relay, switch off “Auto off” and the cloud, and give the web page of the device a password.
door-settings-tasmota-strike = Keep the default full topic. In the console, enter SetOption0 0, PowerOnState 0, SetOption73 1 and SetOption114 1, and give the web page of the device a password.
door-settings-tasmota-wiegand = Keep the default full topic. In the console, enter SensorRetain 0, SetOption123 0 and SetOption124 0.
door-way-out = Try the way out
door-way-out-help = Software must never be the only way out. Test at the door how people leave while the gateway is off. Your answer is recorded with your name.
door-way-out-mechanical = A handle always opens it from the inside
door-way-out-mechanical-help = With or without power.
door-way-out-wired = An exit button cuts the power of the lock
door-way-out-wired-help = So does the fire alarm system, by wire.
door-way-out-none = It is not on an escape route
door-way-out-none-help = For example the barrier of a car park.
door-way-out-another = Save and add another door
done-door-way-out = The way out is recorded.

# People from a spreadsheet
import-people = Import people
import-people-help = Use the list that you have. You see a preview before anything is saved.
import-file = Spreadsheet
import-file-hint = Excel (.xlsx) or CSV, with at most { $rows } rows. It needs a column with employee numbers, e-mail addresses or user names; all others are optional.
import-read = Read the file
import-connection = Connect a directory or an HR system
import-connection-help = People then come and go by themselves.
import-by-hand = Enter one person
import-by-hand-help = Name, address, roles and card.
import-check = Check the import
import-outdated = The preview has changed, so nothing was imported. Check it, and import again.
import-check-help = Nothing is saved yet.
import-how = How the list is read
import-mapping = What the columns mean
import-mapping-hint = Columns with the same meaning are joined. Attributes and certificates are named after their column. An empty cell removes an attribute or a certificate, and otherwise changes nothing. Your own roles and status stay as they are. Colours are not read.
import-statuses = What the status words mean
import-status-open = Choose
import-status-yes = Has access
import-status-no = No access
import-remember = Remember these meanings for the next import
import-column = Column { $number }
import-field-none = Do not import
import-field-id = Number or login
import-field-email = E-mail address
import-field-facility-code = Facility code of the card
import-field-pin = PIN, for people who have none yet
import-field-attribute = Attribute for rules
import-field-certificate = Certificate, valid until
import-field-name = Name
import-field-first-name = First name
import-field-last-name = Last name
import-field-phone = Phone
import-field-roles = Roles
import-field-cards = Card numbers
import-field-plate = Number plate
import-field-department = Department
import-field-access-groups = Access groups
import-field-valid-until = Last day
import-field-blocked = Blocked (yes: no access)
import-field-active = Status
import-role = Role of new people whose row has none
import-role-none = No role
import-preview = Update the preview
import-why-file = This file cannot be imported: { $reason }
import-why-empty = it is empty
import-why-no-id = Choose the column that has the employee number, user name or e-mail address, and update the preview.
import-why-twice = The columns “{ $first }” and “{ $second }” cannot have the same meaning. Change one of them, and update the preview.
import-problems = { $count ->
    [one] One row has a problem, so nothing can be imported. Change the meaning of a column, or correct the file.
   *[other] { $count } rows have a problem, so nothing can be imported. Change the meaning of a column, or correct the file.
}
import-row-number = Row
import-problem = Problem
import-row-no-id = The employee number, user name or e-mail address is missing.
import-row-bad-id = “{ $value }” is not an employee number, a user name or an e-mail address.
import-row-pin = The PIN must have 4 to 12 digits. If a spreadsheet has dropped its zeros, format the column as text.
import-row-maybe-known = “{ $value }” has this number or address, but another name. Correct the name of that person, or this row.
import-row-facility = The card has no facility code, although others in the list have one.
import-row-address = “{ $value }” is not an e-mail address. Correct it, or leave the cell empty.
import-row-day = “{ $value }” is not a clear last day. Write it as 2027-03-31, or write Unlimited.
import-row-former = “{ $value }” belongs to somebody who has left, and has another name. Delete that person first, or correct their name.
import-row-status = “{ $value }” is not a known status. Choose above what it means, or write Active or Inactive.
import-row-total = This looks like a total or a note. Remove the row.
import-row-twice = This person is also in row { $value }. Remove one of the rows.
import-row-role = There is no role “{ $value }”. If this column has job titles, do not import it.
import-row-group = There is no access group “{ $value }”. Create it under People first.
import-row-shared = Somebody else has the address “{ $value }” too. Write the user name instead.
import-row-card = “{ $value }” is not a card number. Move remarks to another column.
import-row-damaged = A spreadsheet has turned a cell into “{ $value }”. Format it as text, and enter it again.
import-effect-comes = New
import-effect-inactive = Added without access
import-effect-changes = Changed
import-effect-goes = Access ends
import-effect-stays = Unchanged
import-change = Change
import-returns = Was deactivated, and gets access again
import-loses-last-day = Last day removed: access no longer ends
import-second-entry = Second entry of somebody who has left
import-not-listed = Not in the list
import-prune = { $count ->
    [one] The list is complete: end the access of the one person who is not in it
   *[other] The list is complete: end the access of the { $count } people who are not in it
}
import-confirm-goes = end the access of { $count }
import-remark-ignored-columns = These columns are ignored: { $about }
import-remark-missing-columns = The list lacks these columns of the last import, so their values stay as they are: { $about }
import-remark-ignored-sheets = These sheets are ignored: { $about }
import-remark-marked-rows = These rows are hidden or struck through: { $about }
import-remark-other-names = These people get another name. If one of them is a successor, delete the earlier person first, so that their badges end: { $about }
import-marked = What should happen with the hidden and struck rows?
import-marked-deactivate = End the access of these people
import-marked-skip = Leave them out
import-marked-read = Import them like the others
import-marked-again = Then choose the file again.
import-row-marked = This row is hidden or struck through. Choose above what that means.
import-row-unclear = Conditional formatting may strike this row through. Confirm the import above, or remove that rule from the file.
import-remark-unclear-rows = Conditional formatting strikes rows through, and Spalla cannot evaluate its rule. Before you import them, delete the struck rows in the file or give them a status. The rule applies to the rows { $about }
import-other-sheet = Read another sheet of this workbook
import-sheet = Sheet
import-same-file = The same workbook again
import-read-sheet = Read this sheet
import-remark-later-start = These people start later, but get access now. To prevent that, give them the status “no” until then: { $about }
import-remark-overruled-system = These people come from another system. The list changes their department until that system sets it again, which an identity provider may never do: { $about }
import-remark-similar-departments = Access rules treat these departments as different. Use one spelling: { $about }
import-remark-no-status = These people have an empty status, and get or keep access. If they have left, write “no” there: { $about }
import-remark-kept-last-days = These people keep their last day, although their row has none. To remove it, write “unlimited” there: { $about }
import-remark-encoding = The file does not state its character set. If a word here is wrong, save it as “CSV UTF-8”: { $about }
import-remark-own-row = Your own roles and status stay as they are.
import-remark-still-deactivated = These people stay without access, because their rows have no status, their last day is over, or their access was ended by hand or by another system: { $about }
import-remark-missing-operators = These operators are not in the list, and keep their access: { $about }
import-first = Preview: { $shown } of { $count }
import-confirm = { $count ->
    [one] Import one person
   *[other] Import { $count } people
}
import-other-file = Choose another file
done-people-imported = The people are imported.
import-without-pins = The list is imported, but not the PINs of these people ({ $count }): { $names }. Import it again once they have access and all approvals are given.
done-people-imported-unsaved = The people are imported. The meanings of the columns could not be saved; choose them again next time.
invite-title = Invite by mail
invite-help = Each person gets a link with which they choose a password. Cards open doors without it.
invite-count = { $count ->
    [one] One person has a role and no login
   *[other] { $count } people have a role and no login
}
invite-more = These are the first of { $count }. The others follow after sending.
invite-send = Send the invitations
invite-sent = { $count ->
    [one] The mail server has accepted one invitation.
   *[other] The mail server has accepted { $count } invitations.
}
invite-failed = { $count ->
    [one] One invitation was not sent. Send it again here, or later from the page of the person.
   *[other] { $count } invitations were not sent. Send them again here, or later from the page of each person.
}
invite-none = Everybody with a role and an e-mail address has a login or a login link.
invite-no-mail = Invitations need a mail server.
done-people-invited = The mail server has accepted the invitations.

# The page of a person
people-roles-explained = What each role can do
person-has-link = has a login link
person-role-limit = In all buildings, unless you choose some:
person-other-roles = Other roles
person-other-roles-names = Their names
person-doors-set = Change the doors
person-doors-own = Doors for this person
person-doors-own-help = In addition to those that rules give to everybody, their department or their groups.
person-doors-hours = Hours for these doors
person-doors-save = Save the doors
person-doors-none = There is no door yet.
person-doors-rule = Personal doors
person-doors-shared = The rule with the doors of this person was extended by hand. Change it on its own page.
done-person-doors = The doors are saved. A building that is cut off learns of it when it is connected again.
erasure-title = Privacy request
