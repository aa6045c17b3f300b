# The journey: see parts/journey.html
milestone-state-done = erledigt
milestone-state-current = jetzt
milestone-state-waiting = steht noch aus
milestone-state-failed = fehlgeschlagen
milestone-state-skipped = entfallen

# The front desk
desk-tab-desk = Empfang
desk-tab-mine = Meine Besucher
desk-tab-today = Alle von heute
desk-tab-ahead = Bevorstehend
desk-tab-all = Alle Besuche
desk-until-day = bis
desk-waiting = Wartend
desk-expected = Heute erwartet
desk-inside = Im Haus
desk-mine-waiting = Wartend
desk-mine-expected = Eingeladen
desk-mine-inside = Im Haus
desk-none-waiting = Niemand wartet.
desk-none-expected = Es wird niemand mehr erwartet.
desk-out-of-date = { $site } ist nicht erreichbar. Gäste, die seitdem gekommen oder gegangen sind, werden nicht richtig angezeigt.
desk-none-inside = Es ist kein Besuch im Haus.
desk-show-all = Alle { $count } anzeigen
desk-minutes = { $count ->
    [0] Gerade eben
   *[other] { $count } Min.
}
desk-waits-agreement = muss unterschreiben
desk-waits-id = muss sich ausweisen
desk-waits-check = wird geprüft
desk-reminded = erinnert { $time }
desk-over-since = Gebucht bis { $time }
desk-no-pass = Ausweis öffnet nichts
desk-entrance-offline = Eingang ohne Verbindung
desk-opens-at = Erst ab { $time }
desk-host-coming = Wird abgeholt
desk-can-go-in = Darf hinein
desk-cannot-go-in = Darf jetzt nicht hinein
desk-no-space = keiner frei
visit-sign-out = Auschecken
visit-remind-host = Gastgeber erinnern
visit-id-checked = Ausweis geprüft
visit-extend = Eine Stunde länger
visit-send-pass = Ausweis erneut senden
visit-again = Erneut einladen
visit-again-now = Ist wieder da
visit-returning = Bekannte Besucher:
visit-register-check-in = Erfassen und einchecken
visit-details = Details
visit-edit = Bearbeiten
visit-edit-title = Besucher bearbeiten
visit-edit-help = Wenn Sie die Adresse oder die Telefonnummer ersetzen, gelten die Links und der Ausweis nicht mehr, und der Gast erhält neue. Ein gedruckter Ausweis muss dann neu gedruckt werden. Informieren Sie während einer Zählung einen Brandschutzhelfer. Eine offene Frage geht erneut an den Gastgeber.
done-visit-remind-host = Der Gastgeber wird erinnert. Die Seite des Besuchs zeigt, ob die Nachricht gesendet wurde.
done-visit-send-pass = Der Ausweis wird gesendet. „Was bisher geschah“ zeigt das Ergebnis.
done-visit-just-sent = Das wurde vor weniger als einer Minute schon veranlasst; es wird keine zweite Nachricht gesendet.
done-visit-id-check = Die Ausweisprüfung ist vermerkt.
done-visit-extend = Der Besuch wurde um eine Stunde verlängert.
journey-host-reminded = Erinnerung an den Gastgeber veranlasst
journey-pass-requested = Ausweis erneut angefordert
journey-corrected = Korrigiert
journey-pass-withdrawn = Ausweis zurückgezogen: Er ging vielleicht an eine falsche Adresse
record-visit-host-reminded = { $who } hat den Gastgeber von { $visitor } erinnert
record-visit-pass-requested = { $who } hat den Ausweis von { $visitor } erneut senden lassen
record-visit-corrected = { $who } hat den Besuch von { $visitor } korrigiert: { $about }
record-visit-pass-withdrawn = Der Ausweis von { $visitor } wurde nach der Korrektur einer Adresse zurückgezogen
scan-lockdown = Das Gebäude ist abgeriegelt. Niemand darf hinein
scan-evacuation = Das Gebäude wird geräumt. Niemand darf hinein

# Answers of a host
host-answer-approve = Heraufschicken
host-answer-coming = Ich komme
host-answer-reject = Ablehnen

# Milestones of a visit
milestone-invited = Eingeladen
milestone-arrived = Angekommen
milestone-id-checked = Identität geprüft
milestone-id-rejected = Dokument ungültig
milestone-signed = Unterschrieben
milestone-admitted = Zugelassen
milestone-refused = Abgelehnt
milestone-stopped = Vom Wachdienst abgewiesen
milestone-answered = Beantwortet
milestone-unanswered = Keine Antwort
milestone-pass-issued = Ausweis erstellt
milestone-pass-denied = Kein Ausweis
milestone-space-reserved = Parkplatz { $space }
milestone-reserved = Reserviert
milestone-no-space = Kein Parkplatz
milestone-parking-done = Eingefahren
milestone-entered-done = Eingelassen
milestone-room-done = Am Raum
milestone-left = Hinausgegangen
milestone-checked-out = Gegangen
milestone-day-ended = Nicht ausgecheckt
milestone-cancelled = Abgesagt
milestone-superseded = Ersetzt
milestone-missed = Nicht erschienen
milestone-arrived-next = Ankunft
milestone-id-next = Identität
milestone-agreement-next = Unterschrift
milestone-host-next = Gastgeber
milestone-pass-next = Ausweis
milestone-parking-next = Parken
milestone-entered-next = Eingang
milestone-room-next = Raum
milestone-left-next = Abreise
milestone-sent = An den Besucher gesendet
milestone-unasked = Keine Zustimmung nötig
milestone-answer-coming = „Ich komme“
milestone-from = gebucht für { $time }
milestone-until = bis { $time }
visit-next-expected = { $name } wird erwartet: { $from }. Als Nächstes folgt das Einchecken.
visit-next-waits-host = { $minutes ->
    [0] { $name } ist gerade angekommen. { $host } muss antworten.
   *[other] { $name } wartet seit { $minutes } Min. { $host } muss antworten.
}
visit-next-waits-agreement = { $name } muss „{ $agreement }“ unterschreiben: am Tablet, auf der Seite aus der Einladung oder auf Papier.
visit-next-waits-id = Der Empfang muss das Ausweisdokument von { $name } prüfen.
visit-next-waits-check = { $name } muss warten, bis die Prüfungen abgeschlossen sind.
visit-next-stuck = { $name } wartet, und der Besuch geht nicht weiter. Wenden Sie sich an den Betreiber.
visit-next-go-in = { $name } darf mit dem Ausweis hinein.
visit-next-offline = { $name } ist eingelassen, aber der Eingang hat keine Verbindung und bleibt womöglich zu. Holen Sie den Besuch an der Tür ab.
visit-next-coming = { $host } kommt. Bitten Sie { $name }, am Empfang zu warten.
visit-next-entered = { $name } ist im Haus. Bis zum Ende des Besuchs ({ $until }) ist nichts zu tun.
visit-next-early = { $name } ist zu früh: Der Ausweis öffnet erst ab { $from }.
visit-next-no-pass = { $name } ist zugelassen, hat aber keinen Ausweis, der jetzt eine Tür öffnet.
visit-next-overstayed = Die gebuchte Zeit ist vorbei ({ $until }). Verlängern Sie den Besuch, oder checken Sie { $name } aus.
visit-next-away = { $name } ist außer Haus und kann bis { $until } wiederkommen.
visit-is-back = Nach der Abmeldung wieder eingetreten
visit-next-back = Der Besuch ist beendet, aber der Ausweis wurde erneut zum Eintritt benutzt. { $name } ist vielleicht im Gebäude: Informieren Sie den Wachdienst.
visit-next-gone = Der Besuch ist beendet. Es ist nichts mehr zu tun.
visit-next-refused = { $name } darf nicht hinein. Der Besuch ist beendet.
visit-next-cancelled = Der Besuch findet nicht statt.
visit-next-missed = { $name } ist nicht gekommen. Die Einladung ist abgelaufen.
visit-next-lockdown = Das Gebäude ist abgeriegelt. Bis zum Ende der Abriegelung darf kein Besuch hinein. Türen, die sie nicht bestätigt haben, öffnet ein Ausweis vielleicht weiter.
visit-next-evacuation = Das Gebäude wird geräumt. Schicken Sie Besucher zum Sammelplatz, und lassen Sie niemanden hinein.

# The badge, and the pass on a phone
visit-badge-print = Schild drucken
visit-badge-visitor = Besucher
visit-badge-car-park = Parkplatz
visit-badge-format = Format
visit-badge-label = Etikett, 100 × 62 mm
visit-badge-sheet = Blatt mit Hinweisen
guide-thanks = Vielen Dank für Ihren Besuch
guide-over = Ihr Besuch ist beendet, und Ihr Ausweis gilt nicht mehr. Kommen Sie gut nach Hause.
guide-coming = { $host } holt Sie ab. Bitte warten Sie am Empfang.
guide-go-in = Bitte kommen Sie herein.
guide-entrance-offline = Der Eingang öffnet im Moment womöglich nicht mit Ihrem Ausweis. Bitte fragen Sie am Empfang, oder rufen Sie Ihren Gastgeber an.
guide-go-to-room = Bitte kommen Sie herein. Ihr Raum: { $room }.
guide-lockdown = Das Gebäude ist zurzeit geschlossen. Gehen Sie nicht hinein. Wenn Sie im Gebäude sind, folgen Sie den Anweisungen des Personals.
guide-evacuation = Das Gebäude wird geräumt. Gehen Sie nicht hinein. Wenn Sie im Gebäude sind, verlassen Sie es jetzt und gehen Sie zum Sammelplatz.
guide-pass-ended = Dieser Ausweis gilt nicht mehr. Falls Ihr Besuch noch nicht beendet ist, fragen Sie bitte am Empfang.
