# Why a field refuses a value
field-required = Please fill this in.
field-not-text = This text has characters that cannot be stored. Type it again.
field-too-long = This text is too long. Shorten it to 4,000 characters.
field-not-yes-no = Answer yes or no.
field-not-choice = Choose one of the listed values.
field-not-number = This is not a number. Write it like 1234.5.
field-ambiguous-number = The mark can separate thousands or decimals. Write 1234 or 1.2340.
field-other-unit = Enter a number in the unit of this field.
field-not-day = This is not a day. Write it with its year, like 2027-03-31.
field-ambiguous-day = Either number can be the month. Write the day like 2027-03-31.
field-not-time = Enter a day and a time, like 2027-03-31 14:30.
field-clock-change = Clocks change then, so this time occurs twice or never. Add its offset, like 2027-10-31 02:30+02:00.
field-not-period = Enter a start and an end, like 2027-03-31 08:00 - 12:00.
field-backwards = The end must be after the start.
field-not-plate = Enter one number plate, like MU-L 305.
field-not-phone = This is not a phone number. Write it with its country, like +49 151 23456789.
field-not-email = Enter one e-mail address, like anna@example.com.
field-not-person = This matches no one, or several people. Enter the full name or the e-mail address.
field-not-device = There is no such device. Enter its id, like hq/front-door.
field-not-entry = There is no such entry.
field-not-file = The file is no longer here. Add it again.
field-not-picture = This is not a picture. Take a photo, or choose a JPEG or PNG file.
field-not-rows = These rows cannot be read. Enter them again.
field-too-many-rows = There are too many rows. Enter at most 100.

# Photos, signatures and files
form-hint-signature = Sign in the box with a finger or the mouse.
upload-sign-here = Box for your signature
upload-sign-typed = Or type your full name
upload-busy = Uploading …
upload-saved = Uploaded.
upload-remove = Remove
upload-failed = The upload has failed. Check the connection, remove this and try again.
upload-too-large = This file is too large. Choose one of at most 4 MB.
upload-needs-scripts = This field needs JavaScript.
