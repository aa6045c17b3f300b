## The choice of channels
channels-title = Nachrichten
channels-help = Im Notfall werden alle Kanäle genutzt.
channels-tested = „Angenommen“ meldet der Dienst. Prüfen Sie, ob die Nachricht angekommen ist.
channels-test = Test an mich senden
channel-push = Push
channel-chat = Chat
channel-text = SMS
channel-mail = E-Mail
channel-push-missing = noch kein Gerät
channel-chat-missing = keine E-Mail-Adresse
channel-text-missing = keine Telefonnummer
channel-mail-missing = keine E-Mail-Adresse
channel-accepted = Angenommen
channel-bad-number = Nummer unvollständig
channel-unknown-recipient = Dem Dienst unbekannt
channel-service-refused = Abgelehnt
channel-service-unavailable = Dienst nicht erreichbar
channel-service-silent = Keine Antwort vom Dienst
done-channels-chosen = Ihre Auswahl ist gespeichert. Nachrichten kommen in der Sprache dieser Seite.
push-devices = Geräte für Push
push-unnamed = Browser
push-this-device = Dieses Gerät
push-remove = Entfernen
push-turn-on = Für dieses Gerät einschalten
push-unsupported = Dieser Browser hat keine Push-Nachrichten. Wählen Sie auf einem iPhone zuerst Teilen, dann Zum Home-Bildschirm, und öffnen Sie Spalla von dort.
push-insecure = Push braucht eine Adresse mit HTTPS und einem vertrauenswürdigen Zertifikat. Fragen Sie den Betreiber.
push-denied = Dieser Browser blockiert Mitteilungen von Spalla. Erlauben Sie sie in seinen Einstellungen.
push-failed = Der Browser erreicht seinen Push-Dienst oder das Gateway nicht. Versuchen Sie es später noch einmal.
done-push-device-added = Dieses Gerät erhält jetzt Push-Nachrichten.
done-push-device-removed = Das Gerät erhält keine Push-Nachrichten mehr.
record-push-device-added = { $what } hat Push-Nachrichten für ein Gerät eingeschaltet
record-push-device-removed = Ein Gerät von { $what } erhält keine Push-Nachrichten mehr
why-unknown-recipient = Der Dienst kennt diesen Empfänger nicht.

## Messages
message-fire = Feuer. Verlassen Sie sofort { $place }.
message-emergency = { $title }: { $place }
message-stay-out = { $title }. Gehen Sie nicht hinein: { $place }
message-over = Entwarnung: { $place }
message-drill-over = Die Übung ist beendet: { $place }
message-calm = Dort gibt es keinen Notfall mehr.
message-drill = Übung: { $news }
message-no-drill = Keine Übung: { $news }
message-no-lift = Benutzen Sie keinen Aufzug.
message-muster-point = Sammelplatz: { $point }
message-roll-call = Antworten Sie „Ich bin in Sicherheit“ oder „Ich brauche Hilfe“:
message-alarm = ALARM { $time }: { $title }
message-alarm-overdue = ALARM { $time }, nicht übernommen: { $title }
message-test-title = Testnachricht von Spalla
message-test-text = Dieser Kanal erreicht Sie.
mail-waiting-subject = { $name } ist am Empfang

## Connections
catalogue-does-slack-direct = Alarme und Fragen als Direktnachricht
catalogue-does-teams-direct = Alarme und Fragen als Direktnachricht
secret-of-slack-direct = Das Bot-Token einer Slack-App mit den Scopes chat:write, users:read und users:read.email.
secret-of-teams-direct = Registrieren Sie einen Bot für Teams, installieren Sie ihn in einem Team mit allen Personen, und erstellen Sie ein Client-Geheimnis für seine App.
