// The wallet's texts in German. en.js is the original.

/** @type {import('../ui/text.js').Texts} */
export default {
  // The frame
  app: 'Datenpass',
  navigation: 'Bereiche',
  language: 'Sprache',
  'tab.data': 'Meine Daten',
  'tab.permissions': 'Freigaben',
  'tab.looked': 'Zugriffe',
  'tab.benefits': 'Vorteile',
  'tab.safety': 'Sicherheit',
  lock: 'Sperren',
  back: 'Zurück',
  cancel: 'Abbrechen',
  continue: 'Weiter',
  again: 'Noch einmal versuchen',
  loading: 'Einen Moment …',
  failed: 'Das hat nicht geklappt',
  step: 'Schritt {at} von {of}',
  'country.test': 'Testland {code}',
  'banner.news': 'Ihr Pass wurde geändert, und zwar nicht in diesem Browser.',
  'banner.news.link': 'Jetzt prüfen',
  'banner.unlisted':
    'Das Register Ihres Landes hat Ihre Ordner nicht aufgelistet. Ordner von Ihren anderen Geräten können hier fehlen.',
  'banner.offline':
    'Das Register Ihres Landes antwortet nicht. Freigaben können Sie weiter widerrufen; andere Änderungen müssen warten.',
  'banner.leaving': 'Ihr Pass zieht in ein anderes Land um.',
  'banner.details': 'Einzelheiten',

  // Welcome
  'welcome.title': 'Ihre Daten, Ihre Regeln',
  'welcome.lead': 'Mit einem Datenpass bestimmen Sie, wer Ihre Daten lesen darf und wofür.',
  'welcome.back': 'Willkommen zurück',
  'welcome.back.lead': 'Öffnen Sie Ihren Pass so, wie Sie dieses Gerät entsperren.',
  'welcome.keep': 'Daten im Tresor Ihrer Wahl aufbewahren',
  'welcome.decide': 'Zu jedem Unternehmen Ja oder Nein sagen',
  'welcome.see': 'Zugriffe sehen und jederzeit beenden',
  'welcome.begin': 'Pass anlegen',
  'welcome.open': 'Meinen Pass öffnen',
  'welcome.opening': 'Ihr Pass wird geöffnet …',
  'welcome.request':
    'Ein Unternehmen bittet Sie um Daten. Öffnen Sie Ihren Pass oder legen Sie einen an, um die Anfrage zu sehen. Ohne Ihr Ja ' +
    'wird nichts geteilt.',
  'welcome.add': 'Meinen Pass auch auf diesem Gerät nutzen',
  'welcome.lost': 'Mein Telefon ist verloren oder gestohlen',
  'welcome.sheet': 'Mit Ihrem Notfallblatt',
  'welcome.local':
    'Diese Wallet läuft auf Ihrem eigenen Computer. Ein anderes Programm darauf könnte unter derselben Adresse eine Seite ' +
    'zeigen und nach Ihrem Passkey fragen. Bestätigen Sie nur auf einer Seite, die Sie selbst geöffnet haben.',
  'complete.title': 'Sind das alle Ihre Daten?',
  'complete.body':
    'Dieses Gerät ist neu in Ihrem Pass und hat gefunden, was Sie hier sehen. Wenn etwas fehlt, sagen Sie es; dann bleibt es ' +
    'unberührt.',
  'complete.none': 'Noch keine Daten',
  'complete.yes': 'Ja, das ist alles',
  'complete.no': 'Es fehlt etwas',

  // A new passport
  understood: 'Verstanden',
  'begin.title': 'Ihren Pass anlegen',
  'begin.lead': 'Das dauert etwa zwei Minuten. Sie brauchen keinen Namen, keine E-Mail-Adresse und kein Passwort.',
  'begin.country': 'Welches Land soll ihn führen?',
  'begin.operator': 'Betrieben von {operator}',
  'begin.country.note': 'Das Land verzeichnet, wo Ihre Daten liegen, und sieht die Daten selbst nie. Sie können später umziehen.',
  'begin.creating': 'Ihr Pass wird angelegt …',
  'begin.earlier':
    'Sie haben schon einmal begonnen und nicht abgeschlossen. Beginnen Sie hier neu und vernichten Sie das alte Notfallblatt. ' +
    'Oder:',
  'begin.earlier.link': 'Mit dem alten Blatt fortfahren',
  'begin.sheet': 'Sichern Sie Ihr Notfallblatt',
  'begin.sheet.lead':
    'Ist Ihr Telefon verloren oder gestohlen, bringt nur dieses Blatt Ihren Pass zurück. Drucken Sie es oder schreiben Sie ' +
    'Nummer und Wörter ab: Es wird nie wieder gezeigt.',
  'begin.print': 'Drucken',
  'begin.save': 'Als Datei speichern',
  'begin.sheet.note':
    'Bewahren Sie es nicht auf diesem Gerät auf. Ein Dieb, der hier ein Foto oder eine Datei davon findet, hat Ihren Pass für ' +
    'immer.',
  'begin.sheet.done': 'Ich habe mein Blatt',
  'begin.words': 'Prüfen Sie Ihr Blatt',
  'begin.words.lead': 'Tippen Sie drei Wörter von Ihrem Blatt ab, damit Sie wissen, dass es stimmt.',
  'begin.word': 'Wort {place}',
  'begin.words.back': 'Blatt noch einmal zeigen',
  'sheet.title': 'Notfallblatt Ihres Datenpasses',
  'sheet.number': 'Passnummer',
  'sheet.code': 'QR-Code mit der Nummer und den Wörtern',
  'sheet.warning':
    'Bewahren Sie dieses Blatt sicher auf. Wer es hat, kann Ihren Pass übernehmen. Niemand kann es Ihnen ersetzen, und ' +
    'niemand Ehrliches fragt Sie danach.',
  'sheet.use': 'Ist Ihr Telefon weg, öffnen Sie sofort {address} und wählen Sie „Mein Telefon ist verloren“.',
  'passkey.title': 'Mit einem Passkey schützen',
  'passkey.lead': 'Von nun an öffnen Sie Ihren Pass so, wie Sie dieses Gerät entsperren.',
  'passkey.how': 'Ein Passkey nutzt Fingerabdruck, Gesicht oder PIN anstelle eines Passworts.',
  'passkey.stays': 'Fingerabdruck und Gesicht verlassen dieses Gerät nie.',
  'passkey.asked': 'Er wird jedes Mal abgefragt, wenn Sie einem Unternehmen zustimmen.',
  'passkey.create': 'Passkey erstellen',
  'passkey.name': 'Datenpass …{end} ({date})',
  'passkey.listing': 'Dieses Gerät wird in Ihren Pass eingetragen …',
  'passkey.inBrowser': 'Ihr Pass öffnet sich nur in diesem Browser',
  'passkey.inBrowser.note':
    'Dieser Passkey kann Ihre Schlüssel nicht tragen; deshalb bewahrt dieser Browser sie auf. Werden seine Daten gelöscht, ' +
    'was manche Browser nach einer Woche ohne Besuch tun, brauchen Sie Ihr Notfallblatt.',
  'passkey.inBrowser.yes': 'In diesem Browser aufbewahren',
  'error.chooseCountry': 'Wählen Sie zuerst ein Land.',
  'error.noCountry': 'Diese Wallet kennt gerade kein Land, das Pässe ausstellt. Versuchen Sie es später noch einmal.',
  'error.noTestCountry':
    'Unter localhost bedient die Wallet nur Testländer, und es gibt keines. Öffnen Sie sie unter dcann-wallet.localhost.',

  // The recovery sheet in use
  'recover.title': 'Holen Sie Ihren Pass zurück',
  'recover.lead': 'Ihr Notfallblatt ist stärker als jedes Telefon. Handeln Sie sofort, wenn ein Dieb Ihres haben könnte.',
  'recover.devices': 'Alle anderen Geräte werden aus Ihrem Pass ausgesperrt.',
  'recover.undo': 'Sie können rückgängig machen, was ein Dieb in den letzten Tagen geändert hat.',
  'recover.grants': 'Ihre Freigaben ruhen, und Sie wählen, welche bleiben.',
  'add-device.title': 'Notfallblatt verwenden',
  'add-device.lead': 'Das Blatt zeigt, dass der Pass Ihnen gehört, damit dieses Gerät ihn öffnen kann.',
  'add-device.devices': 'Ihre anderen Geräte funktionieren weiter.',
  'add-device.passkey': 'Die Wörter bleiben auf diesem Gerät und werden danach vergessen.',
  'add-device.done': 'Dieses Gerät kann Ihren Pass jetzt öffnen',
  'recover.number.hint': 'Sie beginnt mit did:dcann.',
  'recover.words': 'Die 24 Wörter',
  'recover.words.hint':
    'Die ersten vier Buchstaben genügen. Oder scannen Sie den QR-Code mit der Kamera und fügen Sie den Text hier ein.',
  'recover.file': 'Oder wählen Sie die gespeicherte Datei',
  'recover.checking': 'Ihr Blatt wird geprüft …',
  'recover.changes': 'Waren das Ihre Änderungen?',
  'recover.changes.lead':
    'Ihr Pass wurde in den letzten Tagen geändert. Die Änderung, die Sie wählen, wird rückgängig gemacht, samt allen darunter.',
  'recover.changes.first': 'Die erste Änderung, die wegfallen soll',
  'recover.changes.none': 'Alle waren von mir',
  'recover.changes.final': 'Sie werden endgültig',
  'recover.changes.note': 'Schließen Sie vor dem {time} ab. Danach lässt sich nicht mehr alles rückgängig machen.',
  'recover.fits': 'Ihr Blatt stimmt. Es fehlt noch ein Schritt.',
  'recover.confirm': 'Mit Passkey bestätigen',
  'recover.listed': 'Dieses Gerät behält seinen Passkey.',
  'recover.undone': { one: 'Eine Änderung wird rückgängig gemacht.', other: '{count} Änderungen werden rückgängig gemacht.' },
  'recover.undone.none': 'Keine Änderung wird rückgängig gemacht.',
  'recover.done': 'Ihr Pass gehört wieder Ihnen',
  'error.chooseChange': 'Wählen Sie die erste Änderung, die wegfallen soll, oder sagen Sie, dass alle von Ihnen waren.',
  'error.sheet.removed':
    'Dieses Blatt wurde aus dem Pass entfernt. Zeigt die Wallet diese Änderung an, machen Sie sie rückgängig; sonst brauchen ' +
    'Sie das neuere Blatt.',
  'error.sheet.deactivated':
    'Dieser Pass ist stillgelegt. Zeigt die Wallet die Stilllegung an, machen Sie sie rückgängig; sonst ist sie endgültig, ' +
    'und Sie können einen neuen Pass anlegen.',
  'error.sheet.leaving':
    'Während eines Umzugs nimmt ein Pass kein neues Gerät auf. Machen Sie den Umzug rückgängig oder kommen Sie nach der ' +
    'Wartezeit wieder.',
  'error.sheet.changed':
    'Was sich rückgängig machen lässt, hat sich inzwischen geändert; es ist nichts geschehen. Laden Sie die Seite neu und ' +
    'sehen Sie die Änderungen noch einmal durch.',

  // Safety and history
  'safety.fine': 'Keine Änderung an Ihrem Pass braucht Ihre Aufmerksamkeit.',
  'safety.news': 'Waren Sie das?',
  'safety.removed': 'Dieses Gerät wurde aus Ihrem Pass entfernt',
  'safety.left': 'Ihr Notfallblatt kann das noch {left} lang rückgängig machen, bis {time}.',
  'safety.final':
    'Das lässt sich nicht mehr rückgängig machen. Solange Ihr Notfallblatt im Pass steht, sperrt es weiterhin alle anderen ' +
    'Geräte aus.',
  'safety.notMine': 'Das war ich nicht',
  'safety.mine': 'Das war ich',
  'safety.mine.title': 'Haben Sie alle diese Änderungen gemacht?',
  'safety.mine.body': 'Die Wallet wird Sie davor nicht noch einmal warnen.',
  'safety.addAgain': 'Dieses Gerät wieder hinzufügen',
  'safety.devices': 'Was Ihren Pass öffnen kann',
  'safety.thisDevice': 'Dieses Gerät',
  'safety.otherDevice': 'Ein anderes Gerät',
  'safety.inUse': 'Aktiv',
  'safety.added': 'Hinzugefügt am {time}',
  'safety.sheet': 'Notfallblatt',
  'safety.sheet.detail': 'Stärker als alle Geräte',
  'safety.add': 'Gerät hinzufügen',
  'safety.add.how':
    'Öffnen Sie {address} auf dem anderen Gerät. Ist Ihr Passkey schon dort, wählen Sie „Meinen Pass öffnen“. Sonst wählen ' +
    'Sie „Meinen Pass auch auf diesem Gerät nutzen“ und halten Ihr Notfallblatt bereit.',
  'safety.remove': 'Entfernen',
  'safety.remove.label': 'Entfernen: Gerät vom {time}',
  'safety.remove.title': 'Dieses Gerät entfernen?',
  'safety.remove.body':
    'Es kann Ihren Pass dann nicht mehr öffnen. Freigaben, die dort erteilt wurden, ruhen; Sie wählen gleich, welche bleiben. ' +
    'Wurde es gestohlen, nutzen Sie lieber Ihr Notfallblatt: Das kann ein Dieb nicht rückgängig machen.',
  'safety.removing': 'Das Gerät wird entfernt …',
  'safety.remove.done': 'Das Gerät wurde entfernt',
  'safety.wrong': 'Wenn etwas nicht stimmt',
  'safety.lost.detail': 'Mit dem Notfallblatt aussperren',
  'safety.history.detail': 'Jede Änderung an Ihrem Pass',
  'safety.watch':
    'Die Wallet kann Sie nur warnen, solange sie geöffnet und entsperrt ist. Sie verschickt keine Nachrichten; schauen Sie ' +
    'also alle ein bis zwei Tage herein.',
  'safety.hook': 'Auch bei geschlossener Wallet gewarnt werden',
  'safety.hook.how':
    'Lassen Sie einen Computer diesen Befehl regelmäßig ausführen. Er braucht keinen Ihrer Schlüssel und startet ein ' +
    'Programm, das Ihnen jede Änderung meldet.',
  'safety.passport': 'Ihr Pass',
  'safety.country': 'Land',
  'history.title': 'Verlauf',
  'history.more': 'Frühere Änderungen zeigen',
  'history.undone': 'Rückgängig',
  'history.note':
    'Dieses Gerät hat die Signatur jeder Änderung geprüft. Ihre Freigaben stehen nicht hier: ' +
    'Nur Ihr Tresor bewahrt sie auf.',
  'change.create': 'Pass angelegt',
  'change.recover': 'Frühere Änderungen rückgängig gemacht',
  'change.transfer': 'Umzug nach {country} begonnen',
  'change.deactivate': 'Pass stillgelegt',
  'change.sheet': 'Notfallblatt entfernt',
  'change.device.added': { one: 'Gerät hinzugefügt', other: '{count} Geräte hinzugefügt' },
  'change.device.removed': { one: 'Gerät entfernt', other: '{count} Geräte entfernt' },
  'change.keys': 'Schlüssel geändert',
  'change.strand.added': '„{name}“ hinzugefügt',
  'change.strand.edited': '„{name}“ geändert',
  'change.strand.removed': '„{name}“ entfernt',
  'change.strands': 'Liste Ihrer Daten geändert',
  'change.nothing': 'Nichts geändert',
  'change.by.passkey': '{time}, mit Ihrem Passkey',
  'change.by.sheet': '{time}, mit dem Notfallblatt',
  'change.by.device': '{time}, auf einem anderen Gerät',

  // Moving to another country
  'move.title': 'In ein anderes Land umziehen',
  'move.lead': 'Ihr Pass wird zurzeit hier geführt: {country}.',
  'move.keeps': 'Passnummer, Daten und Freigaben bleiben, wie sie sind.',
  'move.wait':
    'Zuerst gilt eine Wartezeit: {wait}. So lange funktioniert Ihr Pass, aber Sie können keine Daten oder Geräte hinzufügen ' +
    'oder entfernen.',
  'move.finish':
    'Danach kommen Sie wieder hierher und schließen den Umzug ab. Bis dahin erreichen weder Sie noch ein Unternehmen Ihre Daten.',
  'move.left': { one: 'Ihr Pass kann noch einmal umziehen.', other: 'Ihr Pass kann noch {count}-mal umziehen.' },
  'move.nowhere': 'Diese Wallet kennt kein anderes Land.',
  'move.noMore': 'Ihr Pass ist viermal umgezogen und kann nicht noch einmal umziehen.',
  'move.to': 'Umziehen nach',
  'move.begin': 'Umzug beginnen',
  'move.confirm': 'Nach {country} umziehen?',
  'move.confirm.body': '{wait} lang kann Ihr Notfallblatt den Umzug absagen. Danach führt nur ein weiterer Umzug zurück.',
  'move.beginning': 'Ihr Land wird benachrichtigt …',
  'move.waiting': 'Umzug nach {country}',
  'move.comeBack':
    'Kommen Sie bald nach dem {time} wieder, um den Umzug abzuschließen. Von da an bis zum Abschluss erreicht niemand Ihre ' +
    'Daten. Tragen Sie es in Ihren Kalender ein: Die Wallet kann Sie nicht erinnern.',
  'move.works': 'Bis dahin gelten Ihre Freigaben wie bisher.',
  'move.callOff': 'Bis dahin kann Ihr Notfallblatt den Umzug absagen.',
  'move.callOff.link': 'Umzug absagen',
  'move.end': 'Umzug abschließen',
  'move.end.lead': 'Die Wartezeit ist um: {from} hat Ihren Pass freigegeben, und {to} kann ihn übernehmen.',
  'move.end.tell': 'Ihr Pass ist in {to} angekommen. Nur {from} weiß das noch nicht und bewahrt seine Kopie noch auf.',
  'move.end.paused': 'Bis zum Abschluss erreichen weder Sie noch ein Unternehmen Ihre Daten. Nichts geht verloren.',
  'move.ending': 'Ihr Pass wird übergeben …',
  'move.done': 'Ihr Pass ist in {to} angekommen',
  'unfinished.move-country': 'Der Umzug Ihres Passes ist nicht abgeschlossen.',
  'error.move.recipient':
    'Dieses Land antwortet nicht oder nimmt gerade keine Pässe an; es ist nichts geschehen. Versuchen Sie es später noch einmal.',

  // Leaving
  'leave.title': 'Meinen Pass stilllegen',
  'leave.lead': 'Das geschieht, in dieser Reihenfolge.',
  'leave.deletes': 'Alle Ihre Freigaben enden, und Ihre Daten werden in jedem Tresor gelöscht.',
  'leave.closes': 'Ihr Pass wird stillgelegt. {wait} lang kann Ihr Notfallblatt ihn zurückholen.',
  'leave.erases': 'Danach können Sie wiederkommen und ihn endgültig aus dem Register löschen.',
  'leave.copies': 'Was Unternehmen schon gelesen haben, bleibt so lange bei ihnen, wie sie es zugesagt haben.',
  'leave.download': 'Laden Sie zuerst herunter, was Sie behalten wollen, unter',
  'leave.close': 'Löschen und stilllegen',
  'leave.confirm': 'Alle Daten löschen und den Pass stilllegen?',
  'leave.confirm.body': 'Ihre Freigaben enden endgültig. Ihre Dateien sind einige Tage später endgültig fort.',
  'leave.deleting': 'Ihre Daten werden gelöscht …',
  'leave.closing': 'Ihr Pass wird stillgelegt …',
  'leave.begun':
    'Sie haben damit schon begonnen; ein Teil Ihrer Daten kann bereits gelöscht sein. Fahren Sie fort oder behalten Sie den ' +
    'Pass mit dem, was übrig ist.',
  'leave.stay': 'Pass behalten',
  'leave.anyway': 'Nicht alle Daten wurden gelöscht',
  'leave.anyway.body':
    'Wenn Sie den Pass jetzt stilllegen, kann kein Unternehmen den Rest lesen, aber Sie können ihn nicht mehr selbst löschen.',
  'leave.anyway.yes': 'Trotzdem stilllegen',
  'leave.later': 'Später versuchen',
  'leave.closed': 'Ihr Pass ist stillgelegt',
  'leave.closed.lead': 'Kein Unternehmen kann mehr etwas darüber lesen.',
  'leave.closed.undo':
    'Bis {time} kann Ihr Notfallblatt ihn zurückholen. Wenn Sie ihn nicht selbst stillgelegt haben, tun Sie das jetzt.',
  'leave.closed.later': 'Öffnen Sie die Wallet danach noch einmal, um ihn endgültig zu löschen.',
  'leave.closed.back': 'Zurückholen',
  'leave.erase': 'Ihren Pass löschen',
  'leave.erase.lead': 'Er ist stillgelegt, und die Frist zum Zurückholen ist abgelaufen.',
  'leave.erase.what': 'Das Register löscht seinen Verlauf, seine Schlüssel und wo Ihre Daten lagen.',
  'leave.erase.stays': 'Es bleibt nur der Vermerk, dass diese Nummer gelöscht wurde.',
  'leave.erase.button': 'Endgültig löschen',
  'leave.erase.confirm': 'Ihren Pass endgültig löschen?',
  'leave.erase.final': 'Niemand kann das rückgängig machen.',
  'leave.erased': 'Ihr Pass ist gelöscht',
  'leave.erased.lead': 'Sie können das Notfallblatt vernichten und den Passkey in den Einstellungen Ihres Geräts löschen.',
  'leave.start': 'Zum Anfang',
  'unfinished.leave': 'Sie haben begonnen, Ihren Pass stillzulegen, und nicht abgeschlossen.',

  // The first vault, and permissions after a recovery
  'firstVault.title': 'Wählen Sie Ihren Tresor',
  'firstVault.lead': 'Ein Tresor verwahrt Ihre Daten und lässt nur herein, wem Sie zugestimmt haben.',
  'firstVault.ready': 'Ihr Pass ist fertig.',
  'firstVault.legend': 'Zugelassene Tresore',
  'firstVault.note':
    'Ein Tresor kann lesen, was er verwahrt; wählen Sie also einen, dem Sie vertrauen. Sie können jederzeit wechseln.',
  'firstVault.none': 'Gerade ist kein Tresor zu finden. Sie können einen wählen, wenn Sie Daten hinzufügen.',
  'firstVault.done': 'Diesen Tresor nutzen',
  'firstVault.later': 'Später wählen',
  'error.firstVault': 'Wählen Sie zuerst einen Tresor, oder wählen Sie ihn später.',
  'review.title': 'Welche Freigaben behalten Sie?',
  'review.lead':
    'Diese wurden auf einem Gerät erteilt, das nicht mehr in Ihrem Pass steht; sie ruhen deshalb. Jede davon könnte ein Dieb ' +
    'erteilt haben.',
  'review.legend': 'Kreuzen Sie an, was Sie erteilt haben und behalten wollen',
  'review.detail': '{data} · erteilt am {given} · {until}',
  'review.none': 'Ihr Pass ist auf dem neuesten Stand',
  'review.none.lead': 'Keine Freigabe wartet auf Ihre Entscheidung.',
  'review.deleted': 'Hat ein Dieb Dateien gelöscht, können Sie sie einige Tage lang zurückholen.',
  'review.deleted.link': 'Gelöschtes ansehen',
  'review.note': 'Die angekreuzten gelten weiter wie bisher. Die anderen enden endgültig.',
  'review.apply': 'Diese behalten, die anderen beenden',
  'review.later': 'Später entscheiden',
  'review.progress': 'Freigabe {at} von {of} …',
  'review.done': 'Ihre Freigaben sind auf dem neuesten Stand',
  'review.unreached': 'Ein Tresor antwortet nicht; seine Freigaben fehlen hier. Sie ruhen weiter; kommen Sie später wieder.',
  'unfinished.review': 'Einige Freigaben ruhen womöglich und warten auf Ihre Entscheidung.',

  // Errors of the wallet and of registries
  'error.unexpected':
    'In der Wallet ist etwas schiefgegangen. Laden Sie die Seite neu; wenn es wieder passiert, sagen Sie es dem Betreiber ' +
    'dieser Seite.',
  'error.network': 'Es kam keine Antwort. Prüfen Sie Ihre Verbindung und versuchen Sie es gleich noch einmal.',
  'error.host': 'Die Website dieser Wallet antwortet nicht. Prüfen Sie Ihre Verbindung und versuchen Sie es noch einmal.',
  'error.framed':
    'Eine andere Website zeigt die Wallet innerhalb ihrer eigenen Seite und könnte Sie so täuschen. Schließen Sie diese Seite ' +
    'und öffnen Sie die Wallet in einem eigenen Fenster.',
  'error.address':
    'Unter dieser Adresse funktionieren keine Passkeys. Öffnen Sie die Wallet unter ihrem Namen, mit https oder unter ' +
    'dcann-wallet.localhost.',
  'error.browser':
    'Dieser Browser ist zu alt für die Wallet. Aktualisieren Sie ihn oder nutzen Sie einen aktuellen Chrome, Edge, Firefox ' +
    'oder Safari.',
  'error.newer': 'Eine neuere Version der Wallet hat in diesem Browser Daten gespeichert. Nutzen Sie diese Version.',
  'error.country': 'Diese Wallet bedient das Land {code} nicht. Nutzen Sie eine Wallet, die es bedient.',
  'error.testOnly':
    'Unter localhost bedient die Wallet nur Testländer, und {code} gehört nicht dazu. Öffnen Sie sie unter ' +
    'dcann-wallet.localhost.',
  'error.otherTab':
    'Ein anderer Tab oder ein anderes Fenster erledigt das gerade. Warten Sie darauf oder schließen Sie es und versuchen Sie ' +
    'es noch einmal.',
  'error.unanswered':
    'Das Register Ihres Landes hat nicht geantwortet; ob es geklappt hat, ist offen. Versuchen Sie es noch einmal: Nichts ' +
    'geschieht doppelt.',
  'error.unproved':
    'Das Register hat Ihre Änderung angenommen, aber noch nicht veröffentlicht. Versuchen Sie es in einer Minute noch einmal: ' +
    'Nichts geschieht doppelt.',
  'error.unverifiable':
    'Was das Register von Ihrem Pass zeigt, passt nicht zu seinen Nachweisen; die Wallet hat deshalb angehalten. Versuchen ' +
    'Sie es später noch einmal und melden Sie es dem Register, wenn es so bleibt.',
  'error.erased': 'Dieser Pass wurde gelöscht; das ist endgültig. Sie können einen neuen anlegen.',
  'error.removed':
    'Dieses Gerät wurde aus Ihrem Pass entfernt. Wenn Sie das nicht waren, nutzen Sie sofort Ihr Notfallblatt: siehe Sicherheit.',
  'error.leaving': 'Ihr Pass zieht um und lässt sich bis zur Ankunft nicht ändern. Versuchen Sie es nach dem Umzug noch einmal.',
  'error.between':
    'Ihr Pass ist zwischen zwei Ländern. Öffnen Sie ihn auf einem Ihrer Geräte und schließen Sie zuerst den Umzug ab.',
  'error.deactivated': 'Ihr Pass ist stillgelegt. In den ersten Tagen danach kann Ihr Notfallblatt ihn zurückholen.',
  'error.passkey.declined':
    'Ihr Passkey wurde nicht bestätigt, also ist nichts geschehen. Versuchen Sie es noch einmal; hat dieses Gerät keinen, ' +
    'nutzen Sie Ihr Notfallblatt.',
  'error.passkey.failed':
    'Dieses Gerät konnte keinen Passkey nutzen. Schalten Sie die Bildschirmsperre ein und versuchen Sie es noch einmal, oder ' +
    'nehmen Sie ein anderes Gerät.',
  'error.passkey.foreign': 'Dieser Passkey gehört zu keinem Datenpass. Versuchen Sie es noch einmal mit einem anderen.',
  'error.passkey.noKeys':
    'Ihr Passkey gibt hier keine Schlüssel her, und dieser Browser hat keine gespeichert. Ihr Pass ist sicher: Fügen Sie ' +
    'dieses Gerät mit Ihrem Notfallblatt hinzu.',
  'error.passkey.unlisted':
    'Dieser Passkey liefert Schlüssel, die Ihr Pass nicht kennt; auf manchen anderen Geräten kommt das vor. Ihr Pass ist ' +
    'sicher: Fügen Sie dieses Gerät mit Ihrem Notfallblatt hinzu.',
  'error.passkey.noStorage':
    'Dieser Browser lässt die Wallet Ihre Schlüssel nicht speichern. Verlassen Sie den privaten Modus oder erlauben Sie Daten ' +
    'für diese Website und versuchen Sie es noch einmal.',
  'error.full.rotation':
    'Ihr Pass hat vier Geräte; mehr geht nicht. Entfernen Sie eines unter Sicherheit oder wählen Sie „Mein Telefon ist ' +
    'verloren“, um alle zu ersetzen.',
  'error.full.keys':
    'In Ihrem Pass ist kein Platz für weitere Schlüssel. Entfernen Sie ein Gerät unter Sicherheit oder wählen Sie „Mein ' +
    'Telefon ist verloren“, um alle zu ersetzen.',
  'error.full.strands': 'In Ihrem Pass ist kein Platz für weitere Daten. Löschen Sie zuerst etwas unter Meine Daten.',
  'error.registry.refused':
    'Das Register hat das abgelehnt. Laden Sie die Seite neu und versuchen Sie es noch einmal; wenn es so bleibt, melden Sie ' +
    'es dem Register.',
  'error.registry.unavailable':
    'Das Register kann gerade nicht antworten. Nichts ist verloren: Versuchen Sie es gleich noch einmal.',
  'error.registry.quota': 'Das war zu viel in kurzer Zeit. Warten Sie {wait} und versuchen Sie es dann noch einmal.',
  'error.registry.conflict':
    'Ihr Pass wurde im selben Moment geändert. Sehen Sie unter Sicherheit nach und versuchen Sie es dann noch einmal.',
  'error.registry.not-found': 'Das Register kennt diese Kennung nicht. Prüfen Sie sie und versuchen Sie es noch einmal.',
  'error.registry.suspended':
    'Das Register dieses Landes ist gesperrt; seine Antworten zählen vorerst nicht. Versuchen Sie es später noch einmal.',
  'error.registry.unverifiable':
    'Ein Register hat eine Antwort gegeben, die nicht zu seinen Nachweisen passt; die Wallet hat deshalb angehalten. ' +
    'Versuchen Sie es später noch einmal.',
  'error.sheet.too-large':
    'Das ist zu lang für ein Notfallblatt. Wählen Sie die gespeicherte Datei oder tippen Sie die Wörter ab.',
  'error.sheet.not-text':
    'Bilder, PDFs und Dokumente kann die Wallet nicht lesen. Öffnen Sie die Datei und tippen Sie Passnummer und Wörter ab.',
  'error.sheet.version': 'Dieses Blatt stammt von einer neueren Wallet. Nutzen Sie diese.',
  'error.sheet.identifier':
    'Die Passnummer ist vertippt. Vergleichen Sie sie mit dem Blatt: Sie hat 69 Zeichen und beginnt mit did:dcann.',
  'error.sheet.no-identifier': 'Die Passnummer fehlt. Sie steht auf dem Blatt und beginnt mit did:dcann.',
  'error.sheet.surplus': 'Da ist ein Wort zu viel. Tippen Sie nur die 24 Wörter in ihrer Reihenfolge.',
  'error.sheet.unknown': 'Wort {place} kann auf keinem Blatt stehen. Sehen Sie noch einmal nach.',
  'error.sheet.missing': 'Wort {place} fehlt. Tippen Sie alle 24 Wörter.',
  'error.sheet.swapped': 'Die Wörter {place} und {next} sind vertauscht. Sehen Sie noch einmal auf das Blatt.',
  'error.sheet.wrong': 'Wort {place} ist falsch. Sehen Sie noch einmal auf das Blatt.',
  'error.sheet.several': 'Mehr als ein Wort oder die Reihenfolge ist falsch. Vergleichen Sie jedes Wort mit dem Blatt.',
  'error.sheet.other': 'Diese Wörter gehören nicht zu diesem Pass. Prüfen Sie, ob sie von einem anderen Blatt stammen.',

  // Her data and permissions
  more: 'Mehr anzeigen',
  days: { one: '1 Tag', other: '{count} Tage' },
  'data.lead': 'Ihre Ordner, und wer sie lesen darf.',
  'data.lost':
    '{vault} ist auf einen früheren Stand zurückgefallen. Was dort zwischen {from} und {to} gespeichert wurde, kann verloren ' +
    'sein. Fügen Sie es erneut hinzu, wenn Sie es noch haben.',
  'data.none':
    'Hier ist noch nichts. Legen Sie einen Ordner für eine Art von Daten an, etwa Ihre Einkäufe. Kein Unternehmen erhält ihn, ' +
    'bis Sie ja sagen.',
  'data.add': 'Ordner anlegen',
  'data.download': 'Alles herunterladen',
  'data.archive': 'meine-daten',
  'data.more': 'Weiteres',
  'folder.granted': 'Privat',
  'folder.public': 'Öffentlich gelistet',
  'folder.open': 'Offen für alle',
  'folder.shared': { one: 'Für 1 Unternehmen freigegeben', other: 'Für {count} Unternehmen freigegeben' },
  'folder.unknown': 'Ein früherer Ordner',
  'folder.readers': 'Wer eine Freigabe hat',
  'folder.empty': 'Dieser Ordner ist leer.',
  'folder.upload': 'Dateien hinzufügen',
  'folder.uploaded': { one: 'Die Datei ist in Ihrem Tresor', other: '{count} Dateien sind in Ihrem Tresor' },
  'folder.download': 'Ordner herunterladen',
  'folder.omitted': {
    one: '1 Eintrag fehlt, weil Ihr Tresor seinen Namen nicht weitergeben kann. Bitten Sie den Tresor, ihn umzubenennen.',
    other: '{count} Einträge fehlen, weil Ihr Tresor ihre Namen nicht weitergeben kann. Bitten Sie den Tresor, sie ' +
      'umzubenennen.',
  },
  'folder.edit': 'Bearbeiten',
  'folder.edit.hint': 'Art der Daten, Stichwörter, und wer ihn finden kann',
  'folder.delete': 'Ordner löschen',
  'folder.delete.title': '„{folder}“ löschen?',
  'folder.delete.body':
    'Alle Freigaben mit diesem Ordner enden endgültig, und seine Dateien werden bei {vault} gelöscht. Bei den meisten ' +
    'Tresoren können Sie Dateien vier Tage lang zurückholen.',
  'folder.delete.final':
    'Alle Freigaben mit diesem Ordner enden endgültig, und seine Dateien werden bei {vault} gelöscht. Dieser Tresor bewahrt ' +
    'gelöschte Dateien nicht auf, Sie können sie also nicht zurückholen.',
  'folder.deleted': 'Der Ordner ist gelöscht',
  'file.progress': 'Datei {at} von {of} …',
  'file.content': 'Inhalt der Datei',
  'file.cut': 'Das ist der Anfang. Laden Sie die Datei herunter, um alles zu sehen.',
  'file.added': 'Hinzugefügt am {time}',
  'file.noView': 'Die Wallet zeigt nur Text und Bilder. Laden Sie diese Datei herunter, um sie zu öffnen.',
  'file.download': 'Herunterladen',
  'file.delete': 'Datei löschen',
  'file.delete.title': 'Datei endgültig löschen?',
  'file.delete.note': 'Die meisten Tresore behalten eine gelöschte Datei vier Tage. Sie finden sie unter Kürzlich gelöscht.',
  'file.deleted': 'Die Datei ist gelöscht',
  'file.replace': 'Ersetzen',
  'file.replace.title': 'Datei ersetzen?',
  'file.replace.body': 'In diesem Ordner gibt es schon eine Datei „{name}“.',
  'form.edit': '„{folder}“ bearbeiten',
  'form.kind': 'Art der Daten',
  'form.kind.more': 'Weitere Art (optional)',
  'form.kind.hint': 'Ein Unternehmen kann nur nach Arten fragen, für die es zugelassen ist.',
  'form.kind.common': 'Häufig',
  'form.kind.all': 'Alle Arten',
  'form.choose': 'Auswählen …',
  'form.name': 'Name (optional)',
  'form.name.hint': 'Buchstaben von a bis z und Ziffern. Er lässt sich später nicht ändern.',
  'form.tags': 'Stichwörter (optional)',
  'form.tags.hint': 'Ihre eigenen Wörter, durch Kommas getrennt.',
  'form.visibility': 'Wer ihn finden kann',
  'form.granted': 'Ihr Pass zeigt ihn anderen nicht.',
  'form.public': 'Wer Ihre Passnummer kennt, sieht Name, Art, Stichwörter und Tresor, aber keine Dateien.',
  'form.vault': 'Tresor',
  'form.invited': 'Ich habe einen Einladungscode',
  'form.invitation': 'Einladungscode',
  'form.add': 'Ordner anlegen',
  'form.save': 'Speichern',
  'form.saving': 'Wird in Ihrem Pass gespeichert …',
  'form.saved': 'Gespeichert',
  'form.stops.title': 'Änderung speichern?',
  'form.stops': {
    one: '1 Freigabe passt danach nicht mehr zum Ordner und öffnet ihn nicht mehr.',
    other: '{count} Freigaben passen danach nicht mehr zum Ordner und öffnen ihn nicht mehr.',
  },
  'publish.title': 'Für alle öffnen',
  'publish.hint': 'Die Dateien unter einer Lizenz veröffentlichen',
  'publish.lead': 'Alle können dann „{folder}“ in Ihrem Pass finden und jede Datei darin lesen.',
  'publish.copies': 'Sie sehen nicht, wer liest. Kopien bleiben bestehen, wenn Sie die Freigabe widerrufen.',
  'publish.licence': 'Was Lesende tun dürfen',
  'publish.address': 'Adresse der Dateien',
  'publish.yes': 'Jetzt für alle öffnen',
  'publish.done': 'Der Ordner ist für alle offen',
  'licence.by': 'Nutzen, mit Angabe der Quelle',
  'licence.by.name': 'Creative Commons BY 4.0',
  'licence.nc': 'Ebenso, aber nicht gewerblich',
  'licence.nc.name': 'Creative Commons BY-NC 4.0',
  'licence.zero': 'Alles',
  'licence.zero.name': 'Creative Commons Zero 1.0',
  'deleted.title': 'Kürzlich gelöscht',
  'deleted.hint': 'Dateien und Ordner zurückholen',
  'deleted.lead': 'Was Sie gelöscht oder ersetzt haben. Freigaben kommen mit einem Ordner nicht zurück.',
  'deleted.none': 'Es gibt nichts zurückzuholen.',
  'deleted.folder': 'Ordner bei {vault}',
  'deleted.until': 'aufbewahrt bis {time}',
  'deleted.back': 'Zurückholen',
  'deleted.done': '„{name}“ ist zurück',
  'deleted.unreached': 'Was Sie bei {vault} gelöscht haben, fehlt hier.',
  'deleted.final':
    '{vault} bewahrt gelöschte Dateien nicht auf. Was Sie dort löschen oder ersetzen, lässt sich nicht zurückholen.',
  'deleted.at': 'Einen Ordner auf einen Zeitpunkt zurücksetzen',
  'deleted.at.note': 'Wählen Sie nach einem Diebstahl einen Zeitpunkt davor. Jede Datei erhält die Fassung von damals.',
  'deleted.at.folder': 'Ordner',
  'deleted.at.time': 'Datum und Uhrzeit',
  'deleted.at.look': 'Änderungen zeigen',
  'deleted.at.title': '„{folder}“ am {time}',
  'deleted.at.chosen': 'Diese Dateien erhalten ihre Fassung von damals: {names}',
  'deleted.at.none': 'Keine Datei hatte damals eine andere Fassung, die Ihr Tresor noch aufbewahrt.',
  'deleted.at.newer': 'Diese wurden später gespeichert und haben keine Fassung von damals. Sie bleiben; prüfen Sie sie: {names}',
  'deleted.at.moved':
    'Dieser Ordner hat seitdem vielleicht den Tresor gewechselt. Eine Datei ohne Fassung von damals erhält darum ihre ' +
    'älteste, auch wenn diese neuer ist.',
  'deleted.at.done': { one: '1 Datei ist zurück', other: '{count} Dateien sind zurück' },
  takeOut: 'Aus meinem Pass nehmen',
  'takeOut.title': 'Alles Lesen ohne den Tresor beenden?',
  'takeOut.silent': 'Der Tresor antwortet nicht',
  'takeOut.need': 'Soll alles Lesen sofort enden?',
  'takeOut.how': 'So geht es',
  'takeOut.body': {
    one: 'Sie können stattdessen den Ordner aus Ihrem Pass nehmen. Ein ehrlicher Tresor lässt ihn dann kein Unternehmen ' +
      'mehr lesen, meist binnen einer Minute.',
    other: 'Sie können stattdessen die {count} Ordner aus Ihrem Pass nehmen. Ein ehrlicher Tresor lässt sie dann kein ' +
      'Unternehmen mehr lesen, meist binnen einer Minute.',
  },
  'takeOut.back': 'Ihre Dateien bleiben im Tresor. Wenn er wieder antwortet, können Sie sie unter Kürzlich gelöscht zurückholen.',
  'takeOut.done': 'Aus Ihrem Pass genommen',

  // A request, and the terms of a permission
  'request.title': '{company} bittet um Ihre Daten',
  'request.accredited': 'Zugelassen: {country}',
  'request.long': '{days}, oder bis Sie widerrufen',
  'request.answer': 'Ihre Antwort',
  'request.folders': 'Ordner, die Sie freigeben',
  'request.newFolder': 'Sie haben noch keinen Ordner mit solchen Daten. Wenn Sie ja sagen, legt die Wallet einen leeren an.',
  'request.vault': 'Tresor für den neuen Ordner',
  'request.days': 'Erlauben für',
  'request.note': 'Mit einem Ja erfährt das Unternehmen auch Ihre Passnummer. Sie können jederzeit unter Freigaben widerrufen.',
  'request.yes': 'Ja, erlauben',
  'request.no': 'Nein, ablehnen',
  'request.sending': 'Ihr Tresor wird benachrichtigt …',
  'request.refused': 'Diese Anfrage lässt sich nicht beantworten',
  'request.refused.note': 'Nichts wurde geteilt, und der Absender hat nichts über Sie erfahren.',
  'request.home': 'Zu meinen Daten',
  'request.answered': 'Sie haben schon ja gesagt',
  'request.answered.lead': '{company} hat Ihre Freigabe für diese Anfrage. Sie können sie jederzeit widerrufen.',
  'request.return': 'Zurück zu {company}',
  'request.see': 'Freigabe ansehen',
  'login.title': 'Bei {company} anmelden',
  'login.alone': 'Das Unternehmen erhält dadurch keine Ihrer Dateien.',
  'login.covered': 'Was das Unternehmen erbittet, haben Sie schon erlaubt. Die Anmeldung ändert daran nichts.',
  'login.maybe': 'Bittet das Unternehmen um Daten, die Sie noch nicht freigegeben haben, sehen Sie das zuerst.',
  'login.same': 'Das Unternehmen erfährt Ihre Passnummer. Alle Unternehmen sehen dieselbe und können Sie daran wiedererkennen.',
  'login.yes': 'Anmelden',
  'login.note':
    'Ein Ja meldet Sie auch an, und das Unternehmen erfährt Ihre Passnummer. Alle Unternehmen sehen dieselbe. ' +
    'Sie können die Freigabe jederzeit unter Freigaben widerrufen.',
  'paste.title': 'Anfrage öffnen',
  'paste.hint': 'Den Link eines Unternehmens einfügen',
  'paste.lead': 'Führt der Link eines Unternehmens zu einer anderen Wallet, kopieren Sie ihn und fügen Sie ihn hier ein.',
  'paste.link': 'Der Link',
  'paste.open': 'Anfrage anzeigen',
  'terms.enforced': 'Ihr Tresor setzt durch',
  'terms.read': 'Lesen erlaubt',
  'terms.append': 'Ergänzen erlaubt, Lesen nicht',
  'terms.subscribe': 'Das Unternehmen erfährt von jeder Änderung dieser Daten und kann sie dann erneut lesen.',
  'terms.append+read': 'Lesen und Ergänzen erlaubt',
  'terms.long': 'Wie lange',
  'terms.often': 'Wie oft',
  'terms.often.any': 'Beliebig oft',
  'terms.often.limit': { one: 'Höchstens einmal je {days}', other: 'Höchstens {count}-mal je {days}' },
  'terms.promised': '{company} verspricht',
  'terms.promised.note': 'Das Unternehmen hat das unterschrieben. Kein Tresor kann es durchsetzen, sobald Daten gelesen sind.',
  'terms.purpose': 'Einziger Zweck',
  'terms.reward': 'Was Sie bekommen',
  'terms.keep': 'Aufbewahrung',
  'terms.keep.days': 'Höchstens {days}',
  'terms.onward': 'Weitergabe',
  'terms.onward.none': 'An niemanden',
  'terms.onward.processors': 'Nur an Firmen, die in seinem Auftrag arbeiten',
  'terms.unsaid': 'Keine Angabe',
  'terms.link': 'Bedingungen auf {site} lesen',
  'terms.licence': 'Lizenz auf {site} lesen',
  'kind.special': 'Sensibel',
  'reward.none': 'Keine Zahlung, kein Rabatt',
  'reward.discount': '{percent} % Rabatt',
  'reward.once': 'Einmalig {amount}',
  'reward.access': '{amount} je Zugriff',
  'reward.days': { one: '{amount} pro Tag', other: '{amount} alle {count} Tage' },

  // Records in a request and in a permission
  'terms.shapes.since': '{records} seit {month}',
  'terms.shapes.all': '{records} aus allen Jahren',
  'terms.shapes.only': 'Nur diese Einträge und keine Ihrer anderen Dateien.',
  'terms.shapes.in': 'Sie dürfen in Ordnern dieser Arten liegen:',
  'terms.shape.unknown': 'Einträge namens „{shape}“',
  'request.since': 'Erster freigegebener Monat',
  'request.since.hint': 'Sie können einen späteren Monat wählen als verlangt.',
  'request.since.all': 'Alle Jahre',
  'request.goes': 'Was das Unternehmen bekäme',
  'request.goes.note': 'Solange die Freigabe gilt, bekommt es auch solche Einträge, die Sie später hinzufügen.',
  'request.goes.since': '{counted} seit {month}',
  'request.goes.all': '{counted}, aus allen Jahren',
  'request.goes.none': 'Sie haben dazu noch nichts.',
  'request.goes.noneSince': 'Sie haben dazu ab {month} noch nichts.',
  'request.goes.nothing': 'Mit Ihrer Auswahl vorerst nichts.',
  'request.goes.bad': {
    one: 'Es bekommt auch 1 Zeile, die kein gültiger Eintrag ist.',
    other: 'Es bekommt auch {count} Zeilen, die keine gültigen Einträge sind.',
  },
  'request.goes.other': {
    one: '1 Datei, die diese Wallet nicht als Einträge zeigen kann. Sehen Sie sie im Ordner an.',
    other: '{count} Dateien, die diese Wallet nicht als Einträge zeigen kann. Sehen Sie sie im Ordner an.',
  },
  'request.look': 'Ansehen',
  'request.fillIn': 'Ausfüllen',
  'request.whole': 'Das Unternehmen kann alles in einem freigegebenen Ordner lesen, auch was Sie später hinzufügen.',
  'request.allYears':
    'Ein Ja gibt Ihre Einträge aus allen Jahren frei, zurück bis {month}. Bei dieser Anfrage können Sie keinen ersten Monat ' +
    'wählen.',
  'grant.part': 'Welcher Teil',
  'grant.part.all': 'Alles darin, aus allen Jahren',
  'error.request.otherKinds':
    'Ihre Einträge liegen in einem Ordner, der auch Datenarten hat, die diese Anfrage nicht nennt. Er lässt sich daher nicht ' +
    'freigeben. Seine Arten können Sie unter Meine Daten ändern.',
  'error.request.noSubscribe':
    '{vault} kann einem Unternehmen keine Änderungen melden, wie es diese Anfrage verlangt. ' +
    'Bitten Sie um ein Update oder wechseln Sie unter Meine Daten den Tresor.',
  'error.request.noShapes':
    '{vault} kann eine Freigabe nicht auf bestimmte Einträge beschränken. Für diese Anfrage lässt sich dort nichts freigeben. ' +
    'Bitten Sie um ein Update oder wechseln Sie unter Meine Daten den Tresor.',

  // Import
  'import.title': 'Export importieren',
  'import.lead':
    'Ihre Dateien werden auf diesem Gerät gelesen und erreichen keinen Server. Nur die Einträge daraus gehen in Ihren Tresor.',
  'import.files': 'Dateien',
  'import.files.hint':
    'Wählen Sie die erhaltene ZIP-Datei oder Dateien daraus. Gespeichert wird erst, wenn Sie das Ergebnis gesehen haben.',
  'import.read': 'Dateien lesen',
  'import.stop': 'Anhalten',
  'import.reading': 'Wird gelesen: {percent} %',
  'import.comparing': 'Vergleich mit Ihren Einträgen: Datei {at} von {of} …',
  'import.where': 'Wo Sie Ihren Export bekommen',
  'import.where.bank':
    'Öffnen Sie im Online-Banking die Umsätze eines Kontos und exportieren Sie sie als CSV, OFX oder CAMT.053. Ein PDF geht ' +
    'nicht.',
  'import.where.amazon':
    'Wählen Sie unter Mein Konto „Meine Daten anfordern“ und dann Ihre Bestellungen. Amazon schickt Ihnen einen Link zu einer ' +
    'ZIP-Datei.',
  'import.where.spotify':
    'Öffnen Sie auf Ihrer Kontoseite den Datenschutz und dort „Deine Daten herunterladen“. Der erweiterte Streamingverlauf ' +
    'enthält alle Jahre.',
  'import.where.netflix':
    'Öffnen Sie unter Konto den Titelverlauf Ihres Profils und wählen Sie „Alle herunterladen“. Den ganzen Export gibt es ' +
    'unter netflix.com/account/getmyinfo.',
  'import.where.note': 'Ein Dienst braucht dafür manchmal Tage und hat seine Menüs vielleicht umbenannt.',
  'import.ask': 'Prüfen Sie, wie gelesen wird',
  'import.ask.lead':
    'Berichtigen Sie, was falsch ist, und beantworten Sie, was offen ist. Dieser Browser merkt es sich für solche Dateien.',
  'import.column.date': 'Datum',
  'import.column.amount': 'Betrag',
  'import.column.debit': 'Ausgang, in eigener Spalte',
  'import.column.credit': 'Eingang, in eigener Spalte',
  'import.column.direction': 'Kennzeichen für Soll oder Haben',
  'import.column.name': 'Gegenseite',
  'import.column.payer': 'Auftraggeber, in eigener Spalte',
  'import.column.text': 'Verwendungszweck',
  'import.column.currency': 'Spalte mit der Währung',
  'import.column.valueDate': 'Wertstellung',
  'import.column.status': 'Kennzeichen für vorgemerkte Umsätze',
  'import.column.none': 'Keine solche Spalte',
  'import.column.number': 'Spalte {at}',
  'import.column.more': 'Weitere Spalten',
  'import.column.missing': 'Wählen Sie die Spalte mit dem Datum und die mit dem Betrag oder die für Ausgang und Eingang.',
  'import.q.example': 'In Ihrer Datei steht „{example}“.',
  'import.q.profile': 'Welches Profil ist Ihres?',
  'import.q.dateOrder': 'Wie ist das Datum geschrieben?',
  'import.q.dateOrder.dmy': 'Tag, Monat, Jahr',
  'import.q.dateOrder.mdy': 'Monat, Tag, Jahr',
  'import.q.dateOrder.ymd': 'Jahr, Monat, Tag',
  'import.q.decimal': 'Wie sind Zahlen geschrieben?',
  'import.q.sign': 'Was ist ein Betrag ohne Minuszeichen?',
  'import.q.sign.received': 'Geld, das ich erhalten habe',
  'import.q.sign.spent': 'Geld, das ich ausgegeben habe',
  'import.q.currency': 'Welche Währung ist es?',
  'import.q.account': 'Name des Kontos (freiwillig)',
  'import.q.account.hint':
    'Er hält mehrere Konten auseinander. Nehmen Sie jedes Mal denselben. Ihr Tresor und Unternehmen mit Freigabe sehen ihn.',
  'import.result': 'Ihre Zeilen, so gelesen',
  'import.result.open': 'Sie erscheinen, wenn Sie alle Fragen beantwortet haben.',
  'import.nothing': 'Es wurde kein Eintrag gefunden.',
  'import.found': 'Was die Wallet gefunden hat',
  'import.found.lead': 'Gespeichert wird erst, wenn Sie importieren.',
  'import.fact.found': 'Gefunden',
  'import.fact.months': 'Monate',
  'import.fact.new': 'Neu',
  'import.fact.readAs': 'Gelesen als',
  'import.as.profile': 'Profil {profile}',
  'import.as.received': 'Ohne Minus heißt erhalten',
  'import.as.spent': 'Ohne Minus heißt ausgegeben',
  'import.fact.leftOut': 'Ausgelassen',
  'import.span': '{from} bis {to}',
  'import.new.all': '{fresh}',
  'import.new.some': '{fresh} ({old} haben Sie schon)',
  'import.months': 'Anzahl je Monat',
  'import.sample': 'Die ersten Einträge:',
  'import.left.pending': 'Vorgemerkte Umsätze: {count}',
  'import.left.cancelled': 'Stornierte Bestellungen: {count}',
  'import.left.no_transaction': 'Überschriften, Salden und Summen: {count}',
  'import.left.private_session': 'Wiedergaben in privaten Sessions: {count}',
  'import.left.podcast': 'Podcasts und Hörbücher: {count}',
  'import.left.trailer': 'Trailer und Vorschauen: {count}',
  'import.left.other_profile': 'Zeilen anderer Profile: {count}',
  'import.left.duplicate': 'Zeilen, die in zwei der Dateien stehen: {count}',
  'import.left.other': 'Andere Zeilen: {count}',
  'import.never.purchase': 'Spalten mit Adressen, Karten oder Geschenknachrichten werden nicht übernommen.',
  'import.never.transaction':
    'Spalten mit Kontonummern oder Salden werden nicht übernommen. Lange Nummern in Namen und Verwendungszwecken werden ' +
    'entfernt.',
  'import.never.listening': 'IP-Adressen, Geräte und Länder werden nicht übernommen.',
  'import.never.viewing': 'Profilnamen, Geräte und Länder werden nicht übernommen.',
  'import.ignored': { one: '1 weitere Datei wird nicht importiert', other: '{count} weitere Dateien werden nicht importiert' },
  'import.unread': { one: '1 Zeile lässt sich nicht lesen.', other: '{count} Zeilen lassen sich nicht lesen.' },
  'import.unread.note': 'Sie können den Rest importieren und später eine berichtigte Datei.',
  'import.row': 'Zeile {at} in {file}',
  'import.unread.date': 'Kein gültiges Datum',
  'import.unread.amount': 'Kein gültiger Betrag',
  'import.unread.currency': 'Keine gültige Währung',
  'import.unread.direction': 'Weder Soll noch Haben',
  'import.unread.quantity': 'Keine gültige Menge',
  'import.unread.duration': 'Keine gültige Dauer',
  'import.unread.name': 'Kein Name oder Titel',
  'import.unread.columns': 'Zu viele oder zu wenige Spalten',
  'import.unread.syntax': 'Kein gültiger Eintrag',
  'import.change': 'Ändern, wie gelesen wird',
  'import.other': 'Andere Dateien wählen',
  'import.noneNew': 'Es gibt nichts Neues zu importieren.',
  'import.alike': {
    one: '1 neuer Umsatz hat Tag und Betrag eines anderen, den Sie schon haben oder gerade importieren.',
    other: '{count} neue Umsätze haben Tag und Betrag anderer, die Sie schon haben oder gerade importieren.',
  },
  'import.alike.note':
    'Das Vorzeichen kann umgekehrt sein, oder Tag und Monat sind vertauscht. Sind es dieselben, zählen sie doppelt. ' +
    'Nehmen Sie dann dieselbe Art von Datei und dieselben Antworten wie zuvor, oder nehmen Sie den früheren Import zurück.',
  'import.readers': {
    one: 'Mit Ihrer Freigabe kann {companies} einige oder alle neuen Einträge lesen.',
    other: 'Mit Ihren Freigaben können {companies} einige oder alle neuen Einträge lesen.',
  },
  'import.vault': 'Tresor für Ihre Einträge',
  'import.store': { one: '1 Eintrag importieren', other: '{count} Einträge importieren' },
  'import.storing': '{at} von {of} Einträgen gespeichert …',
  'import.stopped':
    'Sie haben nach {at} von {of} Einträgen angehalten. Importieren Sie erneut für den Rest oder nehmen Sie es unter Frühere ' +
    'Importe zurück.',
  'import.done': { one: '1 Eintrag ist importiert', other: '{count} Einträge sind importiert' },
  'import.done.lead': 'Sie können das jederzeit unter Frühere Importe zurücknehmen.',
  'import.return': 'Zurück zur Anfrage',
  'import.see': 'Einträge ansehen',
  'import.more': 'Weitere Importe',
  'import.earlier': 'Frühere Importe',
  'import.unlisted': 'Frühere Importe lassen sich nicht auflisten.',
  'import.undo': 'Zurücknehmen',
  'import.undo.title': 'Diesen Import zurücknehmen?',
  'import.undo.body':
    'Die Einträge, die er hinzugefügt hat, werden gelöscht, außer wenn ein späterer Import sie ebenfalls enthielt. Alle ' +
    'anderen bleiben. Unternehmen behalten, was sie schon gelesen haben.',
  'import.undone': { one: '1 Eintrag ist gelöscht', other: '{count} Einträge sind gelöscht' },
  'import.unfinished':
    'Ihr letzter Import wurde nicht fertig. Wählen Sie dieselben Dateien erneut: Nur das Fehlende kommt hinzu. Oder nehmen ' +
    'Sie ihn unten zurück.',
  'unfinished.import': 'Ihr Import ist nicht abgeschlossen.',
  'error.import.noFile': 'Wählen Sie zuerst eine Datei.',
  'error.import.open': 'Beantworten Sie zuerst die offenen Fragen.',
  'error.import.failed':
    '{why} Bisher sind {at} von {of} Einträgen gespeichert, und nichts von vorher ist verloren. Importieren Sie erneut für ' +
    'den Rest.',
  'error.import.note':
    'Diese Wallet kann nicht lesen, was dieser Import hinzugefügt hat. Löschen Sie seine Einträge stattdessen unter Meine ' +
    'Daten.',
  'error.import.unreadable':
    'Der Browser kann die Datei nicht mehr lesen. Vielleicht wurde sie verschoben oder geändert. Wählen Sie sie erneut.',
  'error.import.unknown_kind':
    '„{file}“ ist kein Export, den die Wallet kennt. Sie liest die von Banken (CSV, OFX, CAMT.053), Amazon, Spotify und ' +
    'Netflix.',
  'error.import.empty': '„{file}“ ist leer. Laden Sie die Datei erneut herunter.',
  'error.import.spreadsheet': '„{file}“ ist eine Tabellendatei. Speichern Sie sie als CSV und wählen Sie diese Datei.',
  'error.import.no_transactions': '„{file}“ enthält keine Umsätze. Exportieren Sie einen Zeitraum mit Umsätzen.',
  'error.import.damaged': '„{file}“ ist unvollständig oder beschädigt. Laden Sie die Datei erneut herunter.',
  'error.import.too_large': '„{file}“ ist zu groß. Exportieren Sie einen kürzeren Zeitraum.',
  'error.import.too_many_rows':
    'Mit „{file}“ sind es zu viele Zeilen für einen Import. Wählen Sie weniger Dateien oder einen kürzeren Zeitraum.',
  'error.import.too_long': '„{file}“ hat eine Zeile, die für einen Export zu lang ist. Laden Sie die Datei erneut herunter.',
  'error.import.too_deep': '„{file}“ ist für einen Export zu tief verschachtelt. Laden Sie die Datei erneut herunter.',
  'error.import.doctype': '„{file}“ hat einen DOCTYPE, den kein Kontoauszug hat. Exportieren Sie ihn erneut bei Ihrer Bank.',
  'error.import.zip_nested': '„{file}“ ist ein ZIP in einem ZIP oder enthält eines. Entpacken Sie zuerst das äußere.',
  'error.import.zip_encrypted':
    '„{file}“ ist verschlüsselt. Entpacken Sie die Datei mit ihrem Passwort und wählen Sie die Dateien daraus.',
  'error.import.zip_method':
    '„{file}“ ist so gepackt, dass die Wallet es nicht lesen kann. Entpacken Sie die Datei und wählen Sie die Dateien daraus.',
  'error.import.zip_entries':
    '„{file}“ enthält zu viele Dateien. Entpacken Sie die Datei und wählen Sie die mit Ihren Einträgen.',
  'error.import.zip_size':
    '„{file}“ wird entpackt zu groß. Entpacken Sie die Datei und wählen Sie die Dateien mit Ihren Einträgen.',
  'error.import.zip_ratio':
    '„{file}“ wird entpackt viel größer als ein Export. Wenn Sie der Datei trauen, entpacken Sie sie und wählen Sie die ' +
    'Dateien daraus.',

  // Permissions
  'permissions.lead': 'Wem Sie ja gesagt haben. Ein Widerruf wirkt sofort und ist endgültig.',
  'permissions.none': 'Kein Unternehmen hat eine Freigabe. Wenn eines fragt und Sie ja sagen, steht es hier.',
  'permissions.urgent': 'Bitte prüfen ({count})',
  'permissions.open': 'Laufend ({count})',
  'permissions.ended': 'Beendet ({count})',
  'permissions.unreached': 'Ihre Freigaben bei {vault} fehlen hier.',
  owed: 'Das steht Ihnen bisher zu',
  'owed.counting': 'Wird noch gezählt…',
  'counting': 'wird noch gezählt…',
  'owed.atLeast': 'Mindestens {amount}',
  'owed.note': 'Das haben Unternehmen Ihnen zugesagt. Die Wallet bewegt kein Geld und weiß nicht, was gezahlt wurde.',
  'owed.count': 'Auch ältere Zugriffe zählen',
  'grant.anyone': 'Alle',
  'grant.nameless': 'Unternehmen …{id}',
  'grant.until': 'Bis {date}',
  'grant.ended': '{date}',
  'grant.folders': 'Ordner',
  'grant.vault': 'Tresor',
  'grant.given': 'Erteilt',
  'grant.revoke': 'Widerrufen',
  'grant.revoke.long': 'Diese Freigabe widerrufen',
  'grant.revoked': 'Freigabe widerrufen: {company}',
  'grant.renew': 'Verlängern',
  'grant.renew.title': 'Freigabe verlängern?',
  'grant.renew.body': '{company} erhält dieselbe Freigabe ab jetzt für {days}, bis {date}.',
  'grant.renewed': 'Die Freigabe ist verlängert',
  'grant.confirm': 'Sie gilt weiter',
  'grant.confirmed': 'Die Freigabe gilt wieder',
  'grant.next': 'Neuere Freigabe ansehen',
  'status.live': 'Aktiv',
  'status.revoked': 'Widerrufen',
  'status.replaced': 'Ersetzt',
  'status.expired': 'Abgelaufen',
  'status.check': 'Bitte prüfen',
  'status.blocked': 'Ruht',
  'why.revoked': 'Diese Freigabe ist endgültig beendet. Für bereits Gelesenes gelten weiter die Zusagen unten.',
  'why.replaced': 'Eine neuere Freigabe ist an die Stelle dieser getreten.',
  'why.expired': 'Ihre Zeit ist um; sie erlaubt nichts mehr.',
  'why.paused':
    '{vault} wurde aus einer Sicherung wiederhergestellt und weiß nicht, ob Sie diese Freigabe widerrufen haben. Sie erlaubt ' +
    'nichts, bis Sie sie bestätigen.',
  'why.unconfirmed':
    '{vault} nennt diese Freigabe beendet, zeigt dafür aber keinen signierten Beleg. Widerrufen Sie sie, um einen zu ' +
    'bekommen.',
  'why.disputed':
    '{vault} hat das Ende dieser Freigabe signiert, führt sie aber wieder auf. Widerrufen Sie sie noch einmal und erwägen Sie ' +
    'einen anderen Tresor.',
  'why.key-gone':
    'Sie wurde auf einem Gerät erteilt, das nicht mehr in Ihrem Pass steht, und erlaubt daher nichts. Verlängern Sie sie nur, ' +
    'wenn Sie sie selbst erteilt haben.',
  'why.strand-gone':
    'Ihr Ordner steht nicht mehr so in Ihrem Pass, daher erlaubt sie nichts. Widerrufen Sie sie, um sie endgültig zu beenden.',
  'why.class-changed': 'Ihr Ordner hat jetzt eine Art von Daten, die sie nicht umfasst; sie erlaubt vorerst nichts.',
  'why.grantee-inactive':
    '{company} ist derzeit nicht zugelassen und kann nichts lesen. Ändert sich das, gilt diese Freigabe wieder.',
  'why.use-not-accredited':
    '{company} ist für diese Nutzung nicht mehr zugelassen und kann nichts lesen. Ändert sich das, gilt diese Freigabe ' +
    'wieder.',
  'why.epoch-changed':
    '{company} wurde verkauft oder hat fusioniert. Ihre Freigabe geht nicht auf den neuen Eigentümer über; er muss neu ' +
    'fragen.',
  'why.provider-inactive':
    '{vault} ist derzeit nicht zugelassen; dort kann kein Unternehmen lesen. Unter Meine Daten können Sie den Tresor ' +
    'wechseln.',

  // Her records, their charts, and tags
  'data.records': 'Ihre Einträge',
  'data.import': 'Export importieren',
  'data.import.hint': 'Von Ihrer Bank, Amazon, Spotify oder Netflix',
  'shapes.name': 'Name',
  'shapes.email': 'E-Mail-Adresse',
  'shapes.address': 'Postanschrift',
  'shapes.purchase': 'Einkäufe',
  'shapes.transaction': 'Kontoumsätze',
  'shapes.listening': 'Hörverlauf',
  'shapes.viewing': 'Sehverlauf',
  'count.purchase': { one: '1 Einkauf', other: '{count} Einkäufe' },
  'count.transaction': { one: '1 Umsatz', other: '{count} Umsätze' },
  'count.listening': { one: '1 Wiedergabe', other: '{count} Wiedergaben' },
  'count.viewing': { one: '1 Wiedergabe', other: '{count} Wiedergaben' },
  'source.amazon': 'Amazon',
  'source.spotify': 'Spotify',
  'source.netflix': 'Netflix',
  'source.bank': 'Bank',
  'source.bank.named': 'Bank: {name}',
  'source.added': 'Von Unternehmen hinzugefügt',
  'records.none': 'Sie haben noch keine solchen Einträge.',
  'records.month': 'Monat',
  'records.allMonths': 'Alle Monate',
  'records.query': 'Suchen nach',
  'records.search': 'Suchen',
  'records.reading': '{month} wird gelesen…',
  'records.soFar': '{counted} in den bisher gelesenen Monaten',
  'records.noMatch': 'Kein Eintrag gefunden.',
  'records.unnamed': 'Ohne Namen',
  'records.bad': {
    one: '1 Zeile ist kein gültiger Eintrag und wird übergangen. Sie bleibt in ihrer Datei.',
    other: '{count} Zeilen sind keine gültigen Einträge und werden übergangen. Sie bleiben in ihren Dateien.',
  },
  'records.signed': 'Signiert von {company}',
  'records.void': 'Die Signatur gilt nicht',
  'records.unchecked': 'Die Signatur ist gerade nicht prüfbar',
  'records.sources': 'Quellen',
  'records.folders': 'Ordner',
  'records.folder.hint': 'Die Dateien, und wer sie lesen darf',
  'records.open.hint': 'Nach Monaten, mit Suche und Diagramm',
  'records.delete': 'Löschen',
  'records.delete.title': '„{name}“ löschen?',
  'records.deleted': '„{name}“ ist gelöscht',
  'records.deleteAll': 'Alle löschen',
  'records.deleteAll.title': '{kind}: alles von „{source}“ löschen?',
  'records.delete.kept': 'Unter Kürzlich gelöscht können Sie die Dateien vier Tage lang so zurückholen, wie sie waren.',
  'records.delete.final': 'Ihr Tresor bewahrt gelöschte Dateien nicht auf. Das lässt sich nicht rückgängig machen.',
  'records.delete.signed':
    'Ein Unternehmen hat die Datei mit diesem Eintrag signiert. Die Signatur wird entfernt und bürgt dann nicht mehr für die ' +
    'anderen Einträge der Datei.',
  'records.deleteAll.signed':
    'Auch die Signaturen der Unternehmen werden gelöscht. Nur sie können solche Einträge wieder signieren.',
  'records.delete.copies':
    'Unternehmen behalten, was sie schon gelesen haben. Ein neuer Import desselben Exports fügt gelöschte Einträge wieder ' +
    'hinzu.',
  'chart.period': 'Zeitraum',
  'chart.lastYear': 'Zwölf Monate bis {month}',
  'chart.none': 'Für diesen Zeitraum gibt es nichts zu zeigen.',
  'spending.purchase': 'Ausgaben für Einkäufe',
  'spending.transaction': 'Ausgaben von Ihren Konten',
  'spending.hint': 'Ein Diagramm nach Monat und Verkäufer',
  'spending.in': 'In {currency}',
  'spending.spent': 'Ausgegeben',
  'spending.seller': 'Verkäufer',
  'spending.others': '{count} weitere',
  'spending.purchase.note':
    'Kontoumsätze haben ein eigenes Diagramm. Die meisten Einkäufe stehen auch dort, darum wird beides nie zusammengezählt.',
  'spending.transaction.note':
    'Das ist alles Geld, das von Ihren Konten abgegangen ist, auch auf ein anderes Ihrer Konten. Einkäufe haben ein eigenes ' +
    'Diagramm und werden nicht dazugezählt.',
  'plays.listening': 'Was Sie am meisten hören',
  'plays.viewing': 'Was Sie am meisten sehen',
  'plays.hint': 'Ein Diagramm Ihrer Top Ten',
  'plays.times': 'Anzahl',
  'plays.artist': 'Interpret',
  'plays.title.listening': 'Titel',
  'plays.title.viewing': 'Film oder Serie',
  'details.title': 'Name und Adressen',
  'details.hint': 'Einmal eingeben, für jedes Unternehmen, dem Sie es erlauben',
  'details.lead': 'Füllen Sie aus, was Sie möchten. Kein Unternehmen erhält etwas davon, bis Sie ja sagen.',
  'details.name': 'Vollständiger Name',
  'details.given_name': 'Vorname',
  'details.family_name': 'Nachname',
  'details.email': 'E-Mail-Adresse',
  'details.street_address': 'Straße und Hausnummer',
  'details.postal_code': 'Postleitzahl',
  'details.locality': 'Ort',
  'details.region': 'Region',
  'details.country': 'Land',
  'details.formatted': 'Die ganze Anschrift, wie auf einem Umschlag',
  'details.saving': 'Wird in Ihrem Tresor gespeichert…',
  'details.note':
    'Name, E-Mail-Adresse und Postanschrift liegen in drei Ordnern, damit Sie jedes einzeln freigeben können. Ein Unternehmen ' +
    'mit Freigabe liest Ihre Änderung. Leeren Sie ein Feld, um es zu löschen.',
  'details.final':
    'Ihr Tresor bewahrt gelöschte Dateien nicht auf. Was Sie hier ändern oder löschen, lässt sich nicht zurückholen.',
  'error.details.name':
    'Geben Sie Ihren vollständigen Namen ein oder leeren Sie alle drei Namensfelder. Kürzen Sie sehr lange Namen.',
  'error.details.email': 'Das ist keine E-Mail-Adresse. Geben Sie eine wie ada@example.org ein.',
  'error.details.address': 'Ein Teil der Anschrift ist zu lang. Kürzen Sie ihn.',
  'tags.title': 'Stichwörter',
  'tags.hint': 'Aus Ihren Einträgen vorgeschlagen',
  'tags.lead': 'Angebote, die zu einem Ihrer Stichwörter passen, stehen vorn. Nichts wird zum Stichwort, bis Sie es bestätigen.',
  'tags.seen':
    'Ein bestätigtes Stichwort kommt an einen privaten Ordner. Ihr Tresor und das Register Ihres Landes können es sehen. ' +
    'Unternehmen nicht, solange Sie den Ordner nicht öffentlich listen: Angebote werden auf diesem Gerät abgeglichen.',
  'tags.suggested': 'Vorschläge',
  'tags.none': 'Ihre Einträge der letzten zwölf Monate ergeben kein neues Stichwort.',
  'tags.confirm': 'Bestätigen',
  'tags.confirmed': '#{tag} ist jetzt eines Ihrer Stichwörter',
  'tags.hers': 'Ihre Stichwörter',
  'tags.hers.none': 'Sie haben noch keine Stichwörter.',
  'tags.remove': 'Entfernen',
  'tags.removed': '#{tag} ist entfernt',
  'tags.rules': 'Die Regeln lesen',
  'tags.rules.note':
    'Das sind alle Regeln. Sie zählen diesen Monat und die elf davor. Keine betrifft Gesundheit, Religion, Politik oder ' +
    'andere sensible Daten.',
  'tags.rule.purchase': 'Mindestens {count} Einkäufe mit dem Wort {words}',
  'tags.rule.transaction': 'Mindestens {count} Zahlungen an einen Namen mit dem Wort {words}',
  'tags.rule.listening': 'Mindestens {count} gehörte Titel',
  'tags.rule.viewing': 'Mindestens {count} Filme oder Folgen',
  'tags.reason.coffee': '{count} Einkäufe von Kaffee in einem Jahr',
  'tags.reason.tea': '{count} Einkäufe von Tee in einem Jahr',
  'tags.reason.books': '{count} Einkäufe von Büchern in einem Jahr',
  'tags.reason.bicycle': '{count} Einkäufe fürs Radfahren in einem Jahr',
  'tags.reason.garden': '{count} Einkäufe für den Garten in einem Jahr',
  'tags.reason.pets': '{count} Einkäufe für Haustiere in einem Jahr',
  'tags.reason.games': '{count} Einkäufe von Spielen in einem Jahr',
  'tags.reason.outdoors': '{count} Einkäufe für Wandern und Camping in einem Jahr',
  'tags.reason.cafes': '{count} Zahlungen in Cafés in einem Jahr',
  'tags.reason.cinema': '{count} Zahlungen in Kinos in einem Jahr',
  'tags.reason.rail': '{count} Zahlungen für Bahnfahrten in einem Jahr',
  'tags.reason.travel': '{count} Zahlungen für Flüge und Hotels in einem Jahr',
  'tags.reason.music': '{count} gehörte Titel in einem Jahr',
  'tags.reason.films': '{count} Filme und Folgen in einem Jahr',
  'error.tags.full': 'Der Ordner hat {count} Stichwörter; mehr geht nicht. Entfernen Sie zuerst eines.',

  // Comparison with peers
  'compare.title': 'Vergleichen',
  'compare.hint': 'Wo Sie unter Menschen wie Ihnen stehen',
  'compare.lead': 'Beantworten Sie ein paar Fragen und sehen Sie, wo Sie unter Menschen wie Ihnen stehen.',
  'compare.none': 'Zurzeit bietet niemand einen Vergleich an.',
  'compare.answered': 'Beantwortet',
  'compare.yours': 'Ihre Antwort',
  'compare.unanswered': 'Beantworten Sie die Fragen, um Ihren eigenen Platz zu sehen.',
  'compare.again': 'Ihre Antwort zählt zurzeit nicht. Antworten Sie erneut, um in den nächsten Ergebnissen mitzuzählen.',
  'compare.countsLinked': 'Ihre Antwort zählt in den nächsten Ergebnissen mit, wenn Ihre bestätigte Identität dann noch gilt. ' +
    'Ist sie abgelaufen, antworten Sie erneut.',
  'compare.counts': 'Ihre Antwort zählt in den nächsten Ergebnissen mit.',
  'compare.answer': 'Fragen beantworten',
  'compare.change': 'Meine Antwort ändern',
  'compare.answer.lead': '{company} fragt nur nach Bereichen, nicht nach genauen Zahlen.',
  'compare.choose': 'Auswählen …',
  'compare.range': '{from} bis unter {to}',
  'compare.range.last': '{from} oder mehr',
  'compare.privacy': 'Wer was sieht',
  'compare.privacy.coalition': '{company} sieht Ihre Bereiche und Ihre Passnummer. Ihr Tresor sieht sie auch.',
  'compare.privacy.others':
    'Andere sehen nur Summen, jede um eine kleine Zufallszahl verändert. Das verbirgt Ihre Antwort: ' +
    'umso weniger, je öfter Sie gezählt werden.',
  'compare.privacy.withdraw': 'Sie können Ihre Antwort jederzeit zurückziehen.',
  'compare.vault': 'Tresor für Ihre Antwort',
  'compare.allow': 'Antworten und erlauben',
  'compare.save': 'Speichern',
  'compare.saved': 'Ihre Antwort ist gespeichert.',
  'compare.withdraw': 'Meine Antwort zurückziehen',
  'compare.withdraw.ask': 'Antwort zurückziehen?',
  'compare.withdraw.body':
    'Ihre Antwort wird gelöscht, und {company} kann sie nicht mehr lesen. Veröffentlichte Ergebnisse bleiben, wie sie sind.',
  'compare.withdraw.yes': 'Zurückziehen',
  'compare.withdrawn': 'Ihre Antwort ist zurückgezogen.',
  'compare.waiting.month': 'Es gibt noch keine Ergebnisse. Sie kommen nach dem Ende jedes Monats.',
  'compare.waiting.quarter': 'Es gibt noch keine Ergebnisse. Sie kommen nach dem Ende jedes Quartals.',
  'compare.waiting.year': 'Es gibt noch keine Ergebnisse. Sie kommen nach dem Ende jedes Jahres.',
  'compare.group': 'Vergleichen mit',
  'compare.group.note': 'Niemand erfährt, welche Gruppe Sie wählen.',
  'compare.from': 'Von',
  'compare.to': 'Bis unter',
  'compare.noLimit': 'ohne Grenze',
  'compare.quarter': '{quarter}. Quartal {year}',
  'compare.size': 'Diese Gruppe hat {size} Personen, plus oder minus {sizeError} ({period}).',
  'compare.small':
    'Diese Gruppe hat weniger als {least} Personen, zu wenige für einen Vergleich. Wählen Sie wenn möglich eine größere.',
  'compare.rank': 'Etwa {percent} % haben weniger als Sie',
  'compare.rank.error':
    'Sehr wahrscheinlich zwischen {low} % und {high} %: Nur Ihr Bereich ist bekannt, und die Summen sind unscharf.',
  'compare.least': 'Am wenigsten',
  'compare.most': 'Am meisten',
  'compare.people': 'Personen',
  'compare.you': 'Sie',
  'compare.noise':
    'Jede Summe ist absichtlich unscharf; die dünne Linie zeigt, wie sehr. Gezählt sind Menschen, die freiwillig mitmachen.',
  'error.compare.away': 'Dieser Vergleich ist gerade nicht erreichbar. Versuchen Sie es später noch einmal.',
  'error.compare.false': 'Was dieses Unternehmen gesendet hat, besteht die Prüfungen nicht und wird darum nicht gezeigt.',
  'error.compare.incomplete': 'Wählen Sie für jede Frage einen Bereich.',

  // Who looked
  'looked.lead':
    'Ihr Tresor signiert einen Beleg, bevor ein Unternehmen liest. Alles Lesen eines Ordners binnen einer Stunde zählt ' +
    'einmal.',
  'looked.none': 'Es gab keine Zugriffe. Wenn ein Unternehmen Ihre Daten liest, sehen Sie es hier.',
  'looked.unreached': 'Belege von {vault} fehlen.',
  'looked.days': 'In den letzten {count} Tagen',
  'looked.count': { one: '1 Zugriff', other: '{count} Zugriffe' },
  'looked.count.partly': { one: 'Mindestens 1 Zugriff', other: 'Mindestens {count} Zugriffe' },
  'looked.chart': 'Zugriffe je Tag. Die meisten waren {count}, am {date}.',
  'looked.today': 'Heute',
  'looked.checked': {
    one: 'Die Wallet hat die Signatur von 1 Beleg geprüft.',
    other: 'Die Wallet hat Signaturen und Reihenfolge aller {count} Belege geprüft.',
  },
  'looked.partly':
    'Die neuesten {count} Belege sind geprüft, zurück bis {time}. Ältere sind noch nicht geprüft und nicht gezählt.',
  'looked.checkAll': 'Alle Belege prüfen',
  'looked.timeline': 'Verlauf',
  'looked.export': 'Kopie behalten',
  'looked.export.note':
    'Ihr Tresor signiert jeden Eintrag. Was Sie gespeichert haben, kann er daher nicht bestreiten. ' +
    'Gäbe er Daten heimlich heraus, stünde davon hier nichts.',
  'looked.table': 'Als Tabelle speichern',
  'looked.signed': 'Signierte Belege speichern',
  'looked.progress': '{count} Belege geprüft …',
  'looked.file': 'belege',
  'event.granted': 'Sie haben {company} eine Freigabe erteilt',
  'event.continued': 'Neue Freigabe für {company}',
  'event.read': '{company} hat Ihre Daten gelesen',
  'event.appended': '{company} hat eine Datei hinzugefügt',
  'event.revoked': 'Freigabe für {company} beendet',
  'event.replaced': 'Frühere Freigabe für {company} ersetzt',
  'event.restored': 'Ihr Tresor wurde wiederhergestellt; Belege für {company} können fehlen',
  'event.unlisted': 'ein unbekanntes Unternehmen',
  'column.time': 'Zeit (UTC)',
  'column.event': 'Ereignis',
  'column.company': 'Unternehmen',
  'column.folders': 'Ordner',
  'column.file': 'Datei',
  'column.companyId': 'Kennung des Unternehmens',
  'column.grant': 'Kennung der Freigabe',
  'column.granted': 'Freigabe erteilt',
  'column.read': 'gelesen',
  'column.appended': 'Datei hinzugefügt',
  'column.revoked': 'Freigabe beendet',
  'column.replaced': 'Freigabe ersetzt',
  'column.restored': 'Tresor wiederhergestellt',
  'fault.void':
    '{vault} hat Belege mit einem Schlüssel signiert, der nicht mehr galt, vielleicht einem gestohlenen. Sie sind weggelassen.',
  'fault.forged': '{vault} hat Belege ohne gültige Signatur geschickt. Sie sind weggelassen.',
  'fault.missing': '{vault} hat Belege ausgelassen; es kann also mehr Zugriffe gegeben haben, als Sie sehen.',
  'fault.forked': '{vault} hat Belege signiert, die einander widersprechen.',
  'fault.after-end': '{vault} hat ein Unternehmen nach dem Ende seiner Freigabe eingelassen.',
  'fault.advice': 'Speichern Sie unten die signierten Belege als Nachweis und erwägen Sie einen anderen Tresor.',

  // Benefits: offers, wishes, and what she is owed
  'benefits.lead': 'Was Ihnen Ihr Pass bringt.',
  'offers.title': 'Angebote',
  'offers.hint': 'Was Unternehmen für Ihre Daten geben',
  'wishes.title': 'Meine Wünsche',
  'wishes.hint': 'Was Sie suchen. Das sehen nur Sie',
  'statement.title': 'Was mir zusteht',
  'statement.hint': 'Eine Abrechnung für jedes Unternehmen',
  'offers.lead': 'Abgeglichen auf diesem Gerät. Niemand erfährt, was zu Ihnen passt oder was Sie ansehen.',
  'offers.none': 'Zurzeit hat kein Unternehmen ein Angebot.',
  'offers.hers': 'Für Sie ({count})',
  'offers.others': 'Weitere Angebote ({count})',
  'offers.noMatch': 'Kein Angebot passt zu Ihren Wünschen oder zu den Stichwörtern Ihrer Ordner.',
  'offers.noWishes': 'Ihre Wünsche waren nicht lesbar. Hier zählen nur Ihre Stichwörter.',
  'offers.order': 'Oben steht, was Ihnen am meisten bringt: erst Geld, dann Rabatte. Kein Unternehmen kann seinen Platz kaufen.',
  'offers.wish': 'Ihr Wunsch: {wish}',
  'offers.accepted': 'Angenommen',
  'offers.accepted.note': 'Sie haben dieses Angebot angenommen.',
  'offers.tell': 'Weiter zu {company}',
  'offers.tell.note': '{company} erfährt von Ihrem Ja, sobald Sie dort ankommen. Waren Sie noch nicht dort? Gehen Sie jetzt hin.',
  'offers.refused': 'Dieses Angebot lässt sich nicht anzeigen',
  'offers.refused.note': 'Es ist gefälscht, abgelaufen oder verlangt mehr, als das Unternehmen darf. Es wurde nichts gesendet.',
  'offers.gone': 'Es ist abgelaufen, oder das Unternehmen hat es zurückgezogen.',
  'offers.of': 'Ein Angebot von {company}',
  'offers.until': 'Worte des Unternehmens. Gilt bis {date}',
  'offers.choose': 'Auswählen, was Sie teilen',
  'offers.private': '{company} erfährt nichts über Sie, solange Sie nicht ja sagen.',
  'wishes.lead': 'Sagen Sie, was Sie suchen. Passende Angebote stehen dann oben.',
  'wishes.none': 'Sie haben noch keine Wünsche.',
  'wishes.offers': 'Angebote ansehen',
  'wishes.new': 'Ein neuer Wunsch',
  'wishes.what': 'Was suchen Sie?',
  'wishes.what.hint': 'Ein, zwei Wörter, etwa „ein Fahrrad“.',
  'wishes.until': 'Bis Ende',
  'wishes.open': 'Ohne Ende',
  'wishes.over': 'Endete am {date}',
  'wishes.vault': 'Welcher Tresor soll Ihre Wünsche aufbewahren?',
  'wishes.add': 'Wunsch hinzufügen',
  'wishes.added': 'Ihr Wunsch ist gespeichert.',
  'wishes.remove': 'Entfernen',
  'wishes.removed': 'Der Wunsch ist entfernt.',
  'wishes.note':
    'Ihre Wünsche liegen verschlüsselt im Ordner „Sealed wishes“. Nur der Passkey, den Sie gerade nutzen, öffnet sie.',
  'error.wishes.text': 'Nennen Sie, was Sie suchen, in höchstens {count} Zeichen.',
  'error.wishes.full': 'Sie können {count} Wünsche haben. Entfernen Sie erst einen.',
  'error.wishes.damaged':
    'Die Datei mit Ihren Wünschen ist beschädigt. Löschen Sie sie im Ordner „Sealed wishes“, um neu anzufangen.',
  'statement.lead': 'Aus Ihren Freigaben und den Belegen, die Ihre Tresore unterschrieben haben.',
  'statement.none': 'Noch hat Ihnen kein Unternehmen etwas zugesagt.',
  'statement.partial': 'Manche Belege oder frühere Freigaben fehlen oder sind falsch. Vielleicht steht Ihnen mehr zu.',
  'statement.span': 'Gezählt vom {from} bis zum {until}',
  'statement.accesses': { one: '1 Zugriff', other: '{count} Zugriffe' },
  'statement.file': 'abrechnung',
  'statement.rules':
    'Eine regelmäßige Zahlung wächst mit jedem vollen Tag. Eine einmalige steht Ihnen einmal zu, auch wenn Sie ' +
    'die Freigabe verlängern. Fragen Sie das Unternehmen, wie es zahlt.',

  // Identity links
  'links.title': 'Bestätigte Identitäten',
  'links.hint': 'Ausweis, Mobilnummer, Anschrift oder Bankkonto',
  'links.lead': 'Lassen Sie etwas über sich einmal bestätigen. Unternehmen zeigen Sie dann nur den Teil, den sie brauchen.',
  'links.none': 'Noch ist nichts bestätigt.',
  'links.add': 'Identität bestätigen',
  'links.note': 'Sie liegen in Ihrem Tresor. Kein Unternehmen sieht sie ohne Ihr Ja, und niemand kann Sie darüber finden.',
  'links.ending': '{kind}: Die Bestätigung endet am {date}.',
  'links.link-expired': '{kind}: Die Bestätigung ist am {date} abgelaufen.',
  'link.kind.passport': 'Ausweis',
  'link.kind.mobile': 'Mobilnummer',
  'link.kind.broadband': 'Wohnanschrift',
  'link.kind.bank': 'Bankkonto',
  'link.from.passport': 'Von einem Staat',
  'link.from.mobile': 'Von Ihrem Mobilfunkanbieter',
  'link.from.broadband': 'Von Ihrem Internetanbieter',
  'link.from.bank': 'Von Ihrer Bank',
  'link.asked.passport': 'Bestätigter Ausweis',
  'link.asked.mobile': 'Bestätigte Mobilnummer',
  'link.asked.broadband': 'Bestätigte Wohnanschrift',
  'link.asked.bank': 'Bestätigtes Bankkonto',
  'link.get.passport': 'Ausweis bestätigen',
  'link.get.mobile': 'Mobilnummer bestätigen',
  'link.get.broadband': 'Wohnanschrift bestätigen',
  'link.get.bank': 'Bankkonto bestätigen',
  'claim.given_name': 'Vorname',
  'claim.family_name': 'Nachname',
  'claim.name': 'Name',
  'claim.birthdate': 'Geburtsdatum',
  'claim.age_over_18': '18 oder älter',
  'claim.phone_number': 'Rufnummer',
  'claim.address': 'Anschrift',
  'claim.iban': 'IBAN',
  'claim.true': 'Ja',
  'claim.false': 'Nein',
  'link.by': 'Bestätigt von',
  'link.assurance': 'Art der Prüfung',
  'link.assurance.low': 'Einfache Prüfung',
  'link.assurance.substantial': 'Gründliche Prüfung',
  'link.assurance.high': 'Strengste Prüfung',
  'link.valid': 'Gültig',
  'link.span': '{from} bis {until}',
  'link.good': 'Bestätigt',
  'link.ending': 'Endet bald',
  'link.link-expired': 'Abgelaufen',
  'link.unproved': 'Zurzeit nicht prüfbar',
  'link.bad': 'Nicht gültig',
  'link.kept': 'Die Bestätigung liegt in Ihrem Tresor',
  'link.renew': 'Erneuern',
  'link.renew.file': 'Mit einer Datei erneuern',
  'link.remove': 'Entfernen',
  'link.remove.title': 'Diese Bestätigung entfernen?',
  'link.remove.body':
    'Sie können sie dann nicht mehr zeigen. Hat ein Unternehmen eine Freigabe damit, behält es diese, bis Sie sie ' +
    'widerrufen.',
  'link.removed': 'Die Bestätigung ist entfernt',
  'link.shownTo': 'Wer sie sieht',
  'link.shownTo.none': 'Kein Unternehmen hat eine Freigabe damit.',
  'link.behind': {
    one: 'Eine Freigabe enthält Ihre frühere Bestätigung, die vor ihr endet.',
    other: '{count} Freigaben enthalten Ihre frühere Bestätigung, die vor ihnen endet.',
  },
  'link.update': 'Die neue zeigen, mit denselben Angaben',
  'link.updated': 'Ihre Freigaben enthalten die neue Bestätigung',
  'linkAdd.lead': 'Sie melden sich dort an, wo man Sie schon kennt, und kommen mit einer Bestätigung hierher zurück.',
  'linkAdd.kind': 'Was soll bestätigt werden?',
  'linkAdd.attestor': 'Wer kennt Sie?',
  'linkAdd.vault': 'Tresor für Ihre Bestätigungen',
  'linkAdd.note': 'Die Stelle erfährt Ihre Passnummer, aber nicht, wem Sie die Bestätigung zeigen. Ihr Tresor kann sie lesen.',
  'linkAdd.go': 'Dort anmelden',
  'linkAdd.none': 'Noch ist niemand dafür zugelassen, Identitäten zu bestätigen.',
  'linkAdd.unreached': 'In der Liste fehlen vielleicht Stellen aus {countries}. Versuchen Sie es später noch einmal.',
  'linkFile.title': 'Aus einer Datei hinzufügen',
  'linkFile.hint': 'Wenn Sie an einem Schalter geprüft wurden',
  'linkFile.lead': 'Nennen Sie am Schalter Ihre Passnummer. Sie bekommen eine Datei oder einen langen Text.',
  'linkFile.number': 'Ihre Passnummer',
  'linkFile.file': 'Die Datei',
  'linkFile.text': 'Oder den Text einfügen',
  'linkFile.add': 'Hinzufügen',
  'linkLogin.failed': 'Es wurde nichts bestätigt',
  'linkLogin.unsaved': 'Ihre Bestätigung ist noch nicht gespeichert',
  'linkLogin.anew': 'Neu beginnen',
  'linkLogin.giveUp': 'Aufgeben',
  'unfinished.identity-login': 'Eine neue Bestätigung liegt noch nicht in Ihrem Tresor.',
  'welcome.login': 'Öffnen Sie Ihren Pass, um Ihre Bestätigung abzuholen.',
  'request.links': 'Das Unternehmen möchte sehen: {kinds}',
  'linkAsk.which': 'Welche zeigen Sie?',
  'linkAsk.sees': 'Wenn Sie ja sagen, sieht das Unternehmen genau dies:',
  'linkAsk.optional': 'Nur wenn Sie möchten, auch',
  'linkAsk.withheld': 'Es sieht nicht: {claims}.',
  'linkAsk.vault': 'Ihr Tresor sieht, was Sie zeigen.',
  'linkAsk.wants': 'Gefragt ist: {claims}.',
  'linkAsk.wants.none': 'Gefragt ist nur, ob Sie eine Bestätigung haben, nicht was darin steht.',
  'linkAsk.level': 'Verlangt wird mindestens: {level}.',
  'linkAsk.none': 'Das haben Sie noch nicht bestätigen lassen. Danach kommen Sie hierher zurück und entscheiden.',
  'linkAsk.ended': 'Ihre Bestätigung ist abgelaufen oder nicht prüfbar. Holen Sie eine neue; danach entscheiden Sie hier.',
  'linkAsk.weak':
    'Ihrer Bestätigung fehlt eine Angabe, oder die Prüfung war nicht streng genug. Holen Sie eine von einer anderen Stelle.',
  'linkAsk.get': 'Bestätigen lassen',
  'grant.link.ended': 'Die Bestätigung in dieser Freigabe ist abgelaufen. Erneuern Sie sie, und zeigen Sie dann die neue:',
  'error.grant.link':
    'Die Bestätigung in dieser Freigabe ist abgelaufen, entfernt oder sagt jetzt etwas anderes. Erneuern Sie sie unter ' +
    'Bestätigte Identitäten, oder lassen Sie das Unternehmen neu anfragen.',
  'error.request.tooMuch': 'Das ist mehr, als eine Freigabe fasst. Wählen Sie weniger Ordner oder Angaben.',
  'error.link.choose': 'Wählen Sie, was bestätigt werden soll, und von wem.',
  'error.link.oneOf': 'Wählen Sie eine Datei oder fügen Sie den Text ein, aber nicht beides.',
  'error.link.invalid':
    'Das ist keine Bestätigung, oder sie ist beschädigt oder abgeschnitten. Nehmen Sie die ganze Datei, die Sie bekommen ' +
    'haben.',
  'error.link.too-large': 'Das ist zu lang für eine Bestätigung. Nehmen Sie die Datei, die Sie bekommen haben.',
  'error.link.unreadable':
    'Diese Datei in Ihrem Tresor ist keine lesbare Bestätigung. Entfernen Sie sie, und holen Sie eine neue.',
  'error.link.false-link': 'Diese Bestätigung wurde verändert, oder ihre Unterschrift zählt nicht. Holen Sie eine neue.',
  'error.link.not-yours': 'Diese Bestätigung gilt für einen anderen Pass. Bitten Sie um eine mit Ihrer Passnummer.',
  'error.link.link-expired': 'Diese Bestätigung ist abgelaufen. Holen Sie eine neue.',
  'error.link.not-yet-valid':
    'Diese Bestätigung ist auf die Zukunft datiert. Versuchen Sie es später, oder sagen Sie es der Stelle.',
  'error.link.attestor-inactive': 'Diese Stelle ist nicht dafür zugelassen, Identitäten zu bestätigen. Wählen Sie eine andere.',
  'error.link.unproved': 'Das Register der bestätigenden Stelle antwortet nicht. Versuchen Sie es später noch einmal.',
  'error.link.older': 'Sie haben von dieser Stelle schon eine neuere Bestätigung und behalten diese.',
  'error.link.missing': 'Diese Bestätigung haben Sie nicht mehr.',
  'error.link.taken':
    'Einer Ihrer Ordner heißt „identity-links“; der Name wird für Bestätigungen gebraucht. Sichern Sie die Dateien, und ' +
    'löschen Sie ihn.',
  'error.link.no-login': 'Diese Stelle hat dafür keine Anmeldung. Bitten Sie am Schalter um eine Datei.',
  'error.link.unreachable':
    'Die Stelle antwortet nicht. Versuchen Sie es später. Prüft sie nur am Schalter, bitten Sie dort um eine Datei.',
  'error.link.other-kind': 'Das bestätigt diese Stelle nicht. Wählen Sie etwas anderes oder eine andere Stelle.',
  'error.link.foreign-redirect': 'Die Stelle arbeitet nicht mit dieser Wallet. Bitten Sie darum, oder um eine Datei.',
  'error.link.foreign-login':
    'Diese Anmeldung wurde nicht in diesem Browser mit diesem Pass begonnen, oder vor zu langer Zeit. Beginnen Sie neu.',
  'error.link.login-denied': 'Sie haben sich nicht angemeldet.',
  'error.link.login-failed': 'Die Anmeldung ist fehlgeschlagen oder länger als fünf Minuten her. Beginnen Sie neu.',
  'error.link.account-linked':
    'Dieses Konto ist für einen anderen Pass bestätigt. Nehmen Sie jenen Pass, oder warten Sie, bis seine Bestätigung ' +
    'abläuft. Wenn Sie jenen Pass beendet haben, versuchen Sie es wieder, sobald sich das nicht mehr rückgängig machen lässt.',

  // Another vault
  'moveVault.title': 'Tresor wechseln',
  'moveVault.hint': 'Dateien und Freigaben ziehen mit um',
  'moveVault.none': 'Sie haben keine Ordner, die umziehen könnten.',
  'moveVault.lead': 'Wählen Sie, wohin Ihre Ordner bei {vault} ziehen sollen. Vor der nächsten Seite geschieht nichts.',
  'moveVault.from': 'Welchen Tresor möchten Sie verlassen?',
  'moveVault.to': 'Neuer Tresor',
  'moveVault.confirm': 'Von {from} zu {to} wechseln?',
  'moveVault.folders': { one: '1 Ordner', other: '{count} Ordner' },
  'moveVault.files': { one: '1 Datei', other: '{count} Dateien' },
  'moveVault.copies': 'Ihre Dateien werden über dieses Gerät zu {to} kopiert. Lassen Sie diese Seite offen.',
  'moveVault.carries': 'Freigaben, die Sie behalten, gelten dort weiter und enden am selben Tag wie bisher.',
  'moveVault.deletes': 'Erst dann werden Ihre Dateien bei {from} gelöscht.',
  'moveVault.resumes':
    'Wird der Umzug unterbrochen, geht nichts verloren. Jedes Ihrer Geräte kann ihn abschließen oder abbrechen.',
  'moveVault.final': '{from} bewahrt gelöschte Dateien nicht auf. Sie werden gefragt, bevor Ihre Ordner dort gelöscht werden.',
  'moveVault.earlier':
    '{to} nutzt ältere Software. Der Platz wird nicht vorab geprüft, und Ihre Dateien erhalten das heutige Datum.',
  'moveVault.shaped':
    '{to} kann eine Freigabe nicht auf bestimmte Einträge begrenzen und keine Änderungen melden. Solche Freigaben enden darum ' +
    'mit dem Umzug, wenn Sie keinen anderen Tresor wählen: {companies}',
  'moveVault.silent': '{vault} antwortet nicht. Bleibt es dabei, können Sie mit Ihrer Kopie umziehen.',
  'moveVault.ending': {
    one: '1 Freigabe ist gerade nicht aktiv und endet mit dem Umzug.',
    other: '{count} Freigaben sind gerade nicht aktiv und enden mit dem Umzug.',
  },
  'moveVault.keep': 'Freigaben, die Sie behalten',
  'moveVault.keep.note':
    'Diese Liste kommt vom alten Tresor. Wählen Sie ab, was Sie nicht mehr wollen oder schon widerrufen haben.',
  'moveVault.go': 'Jetzt umziehen',
  'moveVault.step.copy': '„{folder}“ wird kopiert: Datei {at} von {of} …',
  'moveVault.step.compare': '„{folder}“ wird verglichen: Datei {at} von {of} …',
  'moveVault.step.swap': 'Ihr Pass wird geändert …',
  'moveVault.step.grants': 'Freigabe {at} von {of} zieht um …',
  'moveVault.step.leave': 'Der alte Tresor wird geräumt …',
  'moveVault.step.end': 'Der alte Tresor soll seine Freigaben beenden …',
  'moveVault.more': '{count} weitere',
  'moveVault.agree': '„{folder}“ bei {vault} löschen?',
  'moveVault.agree.final':
    'Alle Dateien sind kopiert und verglichen. {vault} bewahrt gelöschte Dateien nicht auf; das ist also endgültig.',
  'moveVault.agree.damaged':
    'Diese Dateien sind dort beschädigt und ließen sich nicht kopieren: {names}. Alle anderen sind kopiert. Behalten Sie den ' +
    'Ordner, kann {vault} sie aus einer Sicherung wiederherstellen.',
  'moveVault.agree.yes': 'Löschen',
  'moveVault.agree.no': 'Vorerst behalten',
  'moveVault.stays':
    '„{folder}“ liegt nun bei {to} und auch noch bei {from}. Schließen Sie den Umzug ab, um ihn dort zu löschen.',
  'moveVault.stays.damaged':
    '„{folder}“ liegt nun bei {to}, ohne diese beschädigten Dateien: {names}. Bitten Sie {from}, sie wiederherzustellen, und ' +
    'schließen Sie dann den Umzug ab.',
  'moveVault.done': 'Sie sind zu {to} umgezogen',
  'moveVault.done.body':
    'Ihre Ordner liegen bei {to} und sind bei {from} gelöscht. Unternehmen finden den neuen Tresor von selbst.',
  'moveVault.dropped': {
    one: '1 Freigabe gilt nicht weiter, weil sie oder die Zulassung des Unternehmens abgelaufen ist.',
    other: '{count} Freigaben gelten nicht weiter, weil sie oder die Zulassung der Unternehmen abgelaufen sind.',
  },
  'moveVault.found.conflicts': 'Von einigen Dateien gab es zwei Fassungen; Sie haben nun beide. Die zweiten heißen: {names}',
  'moveVault.found.spared': 'Der alte Tresor hat diese Dateien vielleicht verloren; ihre Kopien bleiben darum: {names}',
  'moveVault.found.again':
    'Der neue Tresor hatte diese Dateien nicht; sie wurden jetzt kopiert. Hatten Sie sie gelöscht, tun Sie es noch ' +
    'einmal: {names}',
  'moveVault.resume.title': 'Ihr Umzug ist nicht fertig',
  'moveVault.resume.undone': 'Ihr Umzug wurde rückgängig gemacht',
  'moveVault.before': 'Ihre Ordner liegen noch bei {from}. Einige Dateien können schon zu {to} kopiert sein.',
  'moveVault.after': 'Ihre Ordner liegen bei {to}. Einige Freigaben müssen vielleicht noch folgen, und {from} hat noch Kopien.',
  'moveVault.undone': 'Ihre Ordner liegen wieder bei {from}. {to} hat sie auch noch, vielleicht mit neueren Dateien.',
  'moveVault.undone.note': 'Abweichende Dateien werden Ihnen angeboten. Danach werden die Ordner bei {to} gelöscht.',
  'moveVault.afterAll': 'Doch zu {to} umziehen',
  'moveVault.fetch': 'Vergleichen und aufräumen',
  'moveVault.left.undone': 'Ein Umzug zu {to} wurde rückgängig gemacht. Dort können neuere Dateien liegen.',
  'moveVault.left.after': '{from} hat noch Ordner, die zu {to} umgezogen sind.',
  'moveVault.look': 'Ansehen',
  'moveVault.offer': '„{folder}“ hat bei {vault} andere Dateien',
  'moveVault.offer.body': 'Diese fehlen in Ihrem Ordner oder haben dort einen anderen Inhalt: {names}',
  'moveVault.offer.late': 'Diese fehlen in Ihrem Ordner. Vielleicht haben Sie sie seit dem Umzug gelöscht: {names}',
  'moveVault.offer.choice': 'Möchten Sie sie haben?',
  'moveVault.offer.fetch': 'Kopieren. Sie ersetzen keine meiner Dateien',
  'moveVault.offer.drop': 'Nicht kopieren',
  'moveVault.offer.then': 'Danach wird der Ordner bei {vault} gelöscht, und seine Freigaben dort enden.',
  'moveVault.cancelled': 'Ihre Ordner bleiben bei {from}',
  'moveVault.goOn': 'Umzug abschließen',
  'moveVault.abandon': 'Abbrechen und aufgeben',
  'moveVault.abandon.title': 'Umzug aufgeben?',
  'moveVault.abandon.before': 'Alles bleibt bei {from}. Die Kopien bei {to} werden gelöscht.',
  'moveVault.abandon.silent':
    '{to} antwortet nicht; die Kopien dort lassen sich darum nicht löschen. Geben Sie jetzt auf, bleiben sie dort. Ihre ' +
    'Ordner bei {from} funktionieren in jedem Fall.',
  'moveVault.abandon.after':
    'Ihre Ordner bleiben bei {to}. Freigaben, die nicht gefolgt sind, wirken nicht mehr, und {from} behält seine Kopien.',
  'unfinished.move-vault': 'Ihr Wechsel des Tresors ist nicht fertig.',

  // Her copy
  'copy.title': 'Ihre Kopie',
  'copy.never': 'Sie haben in diesem Browser noch keine Kopie heruntergeladen.',
  'copy.age': 'Alter Ihrer letzten Kopie aus diesem Browser: {age} ({time}).',
  'copy.why':
    'Eine ZIP-Datei enthält Ihre Dateien, Freigaben und Belege. Mit ihr können Sie umziehen, auch wenn es Ihren Tresor nicht ' +
    'mehr gibt. Sie ist nicht verschlüsselt; bewahren Sie sie sicher auf.',
  'copy.missing': 'In der Kopie fehlen diese Dateien, die sich nicht lesen ließen: {names}.',
  'copy.silent': 'Von {vaults} kam nicht alles. Behalten Sie auch Ihre ältere Kopie.',
  'moveCopy.title': 'Mit meiner Kopie umziehen',
  'moveCopy.hint': 'Wenn Ihr Tresor nicht mehr antwortet',
  'moveCopy.lead':
    'Wählen Sie die ZIP-Datei aus Alles herunterladen oder von der Kommandozeile. Sie wird zuerst auf diesem Gerät geprüft.',
  'moveCopy.file': 'Ihre Kopie',
  'moveCopy.checking': 'Datei {at} von {of} wird geprüft …',
  'moveCopy.age': 'Alter dieser Kopie: {age} ({time}). Was später gespeichert wurde, zieht nicht mit um.',
  'moveCopy.earlier':
    'Dieses Archiv stammt von einer älteren Version. Es nennt keinen Pass und enthält keine Freigaben; vergewissern Sie ' +
    'sich, dass es Ihres ist.',
  'moveCopy.stays': 'Bei {from} wird nichts gelöscht. Antwortet der Tresor wieder, können Sie neuere Dateien von dort holen.',
  'moveCopy.incomplete': 'In der Kopie können Dateien dieser Ordner fehlen: {folders}',
  'moveCopy.lacking': 'Diese Ordner sind nicht in der Kopie und bleiben bei {from}: {folders}',
  'moveCopy.back': 'Ordner, die als private zurück in Ihren Pass sollen',
  'moveCopy.keep.note':
    'Wählen Sie nur, was Sie noch wollen: Vielleicht haben Sie eine Freigabe auf einem anderen Gerät widerrufen. Alle ' +
    'anderen enden.',
  'moveCopy.done': 'Ihre Ordner liegen bei {to}, mit den Dateien Ihrer Kopie.',
  'moveCopy.unended':
    '{from} hat das Ende Ihrer Freigaben dort nicht bestätigt. Es wird weiter versucht, wenn Sie Ihren Pass in diesem ' +
    'Browser öffnen.',
  'moveCopy.uninformed':
    'Bis dahin erfahren diese Unternehmen nicht, dass Sie zu {to} umgezogen sind. Senden Sie jedem seine Nummer und die des ' +
    'Tresors, oder verbinden Sie sich neu. Ein Unternehmen gibt die beiden Nummern mit „dcann fetch successor“ ein.',

  // Errors of folders, requests and vaults
  'error.folder.missing': 'Ihr Pass hat keinen solchen Ordner. Sehen Sie unter Meine Daten nach.',
  'error.folder.taken': 'Dieser Name ist vergeben. Wählen Sie einen anderen oder löschen Sie den Ordner, der ihn trägt.',
  'error.folder.changed':
    'Ihre Ordner wurden in einem anderen Tab oder auf einem anderen Gerät geändert. Laden Sie die Seite neu und versuchen Sie ' +
    'es noch einmal.',
  'error.folder.notReady':
    'Ihr Pass hat die Änderung, aber der Tresor sieht sie noch nicht. Versuchen Sie es in einer Minute noch einmal: Nichts ' +
    'geschieht doppelt.',
  'error.folder.unknown':
    'Der Tresor hat die Dateien, aber keine von Ihnen signierte Beschreibung. Legen Sie dort einen Ordner mit demselben Namen ' +
    'an, um sie zu bekommen.',
  'error.form.kind': 'Wählen Sie für den Ordner mindestens eine Art von Daten, höchstens 16.',
  'error.form.name': 'Beginnen Sie den Namen mit einem Buchstaben von a bis z.',
  'error.form.tags': 'Verwenden Sie höchstens 16 Stichwörter, jedes mit Buchstaben von a bis z oder Ziffern.',
  'error.form.special':
    'Sensible Daten, etwa zu Gesundheit oder Religion, können nicht öffentlich sein. Lassen Sie diesen Ordner privat.',
  'error.form.vault': 'Wählen Sie zuerst einen Tresor.',
  'error.form.noVault': 'Gerade ist kein weiterer zugelassener Tresor zu finden. Versuchen Sie es später noch einmal.',
  'error.upload': '„{name}“ wurde nicht gespeichert, die folgenden Dateien auch nicht. {why}',
  'error.move.omitted':
    'Ihr Tresor kann die Namen einiger Einträge ({count}) nicht weitergeben; ein Umzug würde sie verlieren. Bitten Sie ihn ' +
    'erst, sie umzubenennen.',
  'error.move.elsewhere':
    'Ein anderes Gerät hat inzwischen einen Ordner verschoben oder geändert. Öffnen Sie Tresor wechseln erneut, um ' +
    'fortzufahren.',
  'error.move.restless':
    'Ihre Dateien ändern sich im alten Tresor ständig. Beenden Sie, was dort schreibt, und versuchen Sie es noch einmal.',
  'error.move.notKept':
    '{vault} speichert „{name}“ nicht wie gesendet. Vielleicht unterscheidet der Tresor Groß- und Kleinschreibung nicht. ' +
    'Benennen Sie die Datei um, oder wählen Sie einen anderen Tresor.',
  'error.copy.gaps': 'Ihre Kopie ist gespeichert, aber nicht vollständig. {gaps}',
  'error.copy.none': 'Wählen Sie eine Datei.',
  'error.copy.unreadable':
    'Diese Datei ist keine Kopie Ihrer Daten, oder sie ist unvollständig. Wählen Sie die ZIP-Datei, wie sie gespeichert ' +
    'wurde.',
  'error.copy.encrypted': 'Diese ZIP-Datei hat ein Passwort. Entpacken Sie sie, und packen Sie sie ohne Passwort neu.',
  'error.copy.damaged':
    '„{name}“ ist in dieser Kopie beschädigt oder fehlt. Nichts wurde geändert. Wählen Sie eine andere Kopie.',
  'error.copy.dangerous':
    'Diese Datei hat einen Eintrag, den keine Kopie hat: „{name}“. Nichts wurde geändert. Entpacken Sie sie nicht, und ' +
    'wählen Sie eine andere Kopie.',
  'error.copy.foreign': 'Diese Kopie gehört zu einem anderen Pass. Wählen Sie eine eigene.',
  'error.copy.newer': 'Diese Kopie stammt von einer neueren Version. Ziehen Sie mit dieser um.',
  'error.copy.empty': 'Diese Kopie enthält keinen Ihrer Ordner. Wählen Sie eine andere Kopie.',
  'error.copy.unticked': 'Wählen Sie mindestens einen Ordner.',
  'error.deleted.time': 'Wählen Sie ein Datum und eine Uhrzeit in der Vergangenheit.',
  'error.deleted.present':
    '{vault} bewahrt die jetzige Datei „{name}“ vielleicht nicht auf. Laden Sie sie zuerst herunter, und löschen Sie sie.',
  'error.deleted.some': 'Diese Dateien sind nicht zurück: {names}. {why}',
  'error.vault.undeleted': '{vault} hat das Löschen Ihrer Daten nicht bestätigt. Versuchen Sie es später noch einmal.',
  'error.request.noFolder': 'Wählen Sie mindestens einen Ordner aus.',
  'error.request.twoVaults': 'Eine Freigabe gilt für einen Tresor. Wählen Sie nur Ordner im selben Tresor.',
  'error.request.no-request': 'Dieser Link enthält keine Anfrage. Kopieren Sie den ganzen Link des Unternehmens noch einmal.',
  'error.request.cut-off': 'Dieser Link ist abgeschnitten. Kopieren Sie ihn noch einmal ganz.',
  'error.request.too-large': 'Dieser Link ist zu lang für eine Anfrage. Bitten Sie das Unternehmen um einen neuen.',
  'error.request.invalid':
    'Diese Anfrage ist beschädigt oder verstößt gegen die Regeln. Bitten Sie das Unternehmen um einen neuen Link.',
  'error.request.bad-signature':
    'Diese Anfrage ist gefälscht: Das genannte Unternehmen hat sie nicht signiert. Trauen Sie dem Absender des Links nicht.',
  'error.request.key-gone':
    'Diese Anfrage ist mit einem Schlüssel signiert, den das Unternehmen nicht nutzt. Sie kann gefälscht sein: Beginnen Sie ' +
    'auf der Seite des Unternehmens neu.',
  'error.request.expired': 'Diese Anfrage ist abgelaufen. Gehen Sie zurück zum Unternehmen und beginnen Sie neu.',
  'error.request.not-yet-valid':
    'Diese Anfrage ist in die Zukunft datiert. Vielleicht geht die Uhr des Unternehmens falsch: Versuchen Sie es später oder ' +
    'sagen Sie es ihm.',
  'error.request.grantee-inactive':
    'Der Absender ist nicht zugelassen, nach Daten zu fragen. Geben Sie ihm Ihre Daten auch nicht auf anderem Weg.',
  'error.request.use-not-accredited':
    'Das Unternehmen verlangt mehr, als seine Zulassung erlaubt. Sagen Sie ihm das und bitten Sie um einen neuen Link.',
  'error.request.foreign-redirect':
    'Diese Anfrage würde Sie auf eine Seite führen, die nicht dem Unternehmen gehört. Beginnen Sie auf seiner eigenen Seite ' +
    'neu.',
  'error.grant.missing': 'Keiner Ihrer Tresore führt diese Freigabe. Sehen Sie unter Freigaben nach.',
  'error.grant.changed': 'Diese Freigabe wurde inzwischen anderswo beendet oder verlängert. Sehen Sie unter Freigaben nach.',
  'error.grant.silent':
    'Der Tresor antwortet nicht; die Freigabe ist daher noch nicht widerrufen. Versuchen Sie es gleich noch einmal.',
  'error.grant.unsigned':
    'Der Tresor nennt die Freigabe beendet, aber sein Beleg hat keine gültige Signatur. Löschen Sie zur Sicherheit den ' +
    'Ordner.',
  'error.gate.unreachable': 'Der Tresor antwortet nicht. Prüfen Sie Ihre Verbindung und versuchen Sie es gleich noch einmal.',
  'error.gate.unavailable': 'Der Tresor kann gerade nicht antworten. Versuchen Sie es gleich noch einmal.',
  'error.gate.wrong-gate':
    'Der Tresor hat eine Antwort gegeben, die nicht stimmen kann; die Wallet hat angehalten. Versuchen Sie es später oder ' +
    'sagen Sie es dem Tresor.',
  'error.gate.refused':
    'Der Tresor hat das abgelehnt. Laden Sie die Seite neu und versuchen Sie es noch einmal; bleibt es so, sagen Sie es dem ' +
    'Tresor.',
  'error.gate.unauthorised':
    'Der Tresor kennt dieses Gerät noch nicht oder nicht mehr. Versuchen Sie es in einer Minute noch einmal und sehen Sie ' +
    'dann unter Sicherheit nach.',
  'error.gate.key-gone': 'Der Tresor findet dieses Gerät nicht in Ihrem Pass. Sehen Sie unter Sicherheit nach.',
  'error.gate.not-found':
    'Der Tresor hat das nicht oder nicht mehr. Laden Sie die Liste neu oder sehen Sie unter Kürzlich gelöscht nach.',
  'error.gate.not-yours':
    'Der Tresor hat diesen Ordner nicht bereit. Versuchen Sie es in einer Minute noch einmal oder sehen Sie unter Kürzlich ' +
    'gelöscht nach.',
  'error.gate.file-name': 'So kann keine Datei heißen. Gehen Sie zurück zum Ordner.',
  'error.file.damaged':
    'Die Datei „{name}“ ist in Ihrem Tresor beschädigt. Fügen Sie sie neu hinzu, oder bitten Sie den Tresor um eine Kopie aus ' +
    'seiner Sicherung.',
  'error.gate.damaged':
    'Die Datei wurde unterwegs beschädigt, daher hat der Tresor sie nicht gespeichert. Versuchen Sie es erneut.',
  'error.gate.conflict': 'Der Tresor hat unter diesem Namen etwas anderes. Wählen Sie einen anderen Namen.',
  'error.gate.invitation':
    'Dieser Tresor nimmt neue Kundschaft nur mit gültigem Einladungscode an. Geben Sie Ihren ein oder wählen Sie einen ' +
    'anderen Tresor.',
  'error.gate.blocked':
    'Der Tresor hat Ihr Konto für Neues gesperrt. Fragen Sie ihn nach dem Grund. Herunterladen und Umziehen geht weiter.',
  'error.gate.quota':
    'Sie haben eine Grenze Ihres Tresors erreicht. Löschen Sie Dateien, widerrufen Sie unnötige Freigaben oder bitten Sie ihn ' +
    'um mehr.',
  'error.gate.too-large': 'Das ist größer, als Ihr Tresor annimmt. Wählen Sie etwas Kleineres.',
  'error.gate.full': 'Der Tresor hat keinen Platz mehr. Versuchen Sie es später oder sagen Sie es dem Tresor.',
  'error.gate.rate': 'Der Tresor bekommt zu viele Anfragen von hier. Versuchen Sie es nach {wait} noch einmal.',
  'error.gate.provider-inactive':
    'Dieser Tresor ist derzeit nicht zugelassen und nimmt nichts Neues an. Wählen Sie einen anderen oder wechseln Sie unter ' +
    'Meine Daten.',
  'error.gate.grantee-inactive': 'Das Unternehmen ist derzeit nicht zugelassen und kann keine Freigabe erhalten.',
  'error.gate.use-not-accredited': 'Das Unternehmen ist für diese Nutzung nicht mehr zugelassen. Es muss Sie neu fragen.',
  'error.gate.epoch-changed': 'Das Unternehmen wurde verkauft oder hat fusioniert. Es muss Sie neu fragen.',
  'error.gate.class-changed':
    'Der Ordner hat eine Art von Daten, die diese Freigabe nicht umfasst. Bearbeiten Sie ihn oder lassen Sie das Unternehmen ' +
    'neu fragen.',
  'error.gate.country-unreachable':
    'Das Register eines Landes antwortet nicht; das lässt sich gerade nicht prüfen. Versuchen Sie es später noch einmal.',
  'error.gate.country-suspended':
    'Das Register eines Landes ist gesperrt; das lässt sich gerade nicht prüfen. Versuchen Sie es später noch einmal.',
  'error.gate.moving':
    'Dieser Ordner zieht in einen anderen Tresor um und lässt sich nicht ändern. Schließen Sie den Umzug unter Meine Daten ' +
    'ab, oder brechen Sie ihn dort ab.',
  'error.gate.passport-moving': 'Ihr Pass ist zwischen zwei Ländern. Versuchen Sie es nach seiner Ankunft noch einmal.',

  // Everyday words for the classes of the Data Privacy Vocabulary
  'kind.Accent': 'Akzent', 'kind.AccountIdentifier': 'Kontokennungen', 'kind.Acquaintance': 'Bekannte', 'kind.Age': 'Alter',
  'kind.AgeExact': 'Genaues Alter', 'kind.AgeRange': 'Altersgruppe', 'kind.ApartmentOwned': 'Eigentumswohnungen',
  'kind.Association': 'Ihr Umfeld', 'kind.Attitude': 'Einstellungen', 'kind.Authenticating': 'Anmeldedaten',
  'kind.AuthenticationHistory': 'Frühere Anmeldungen', 'kind.BankAccount': 'Bankkonto', 'kind.Behavioural': 'Verhalten',
  'kind.Biometric': 'Biometrische Daten', 'kind.BirthCountry': 'Geburtsland', 'kind.BirthDate': 'Geburtsdatum',
  'kind.BirthPlace': 'Geburtsort', 'kind.BloodType': 'Blutgruppe', 'kind.BrowserFingerprint': 'Merkmale Ihres Browsers',
  'kind.BrowserHistory': 'Browserverlauf', 'kind.BrowsingBehaviour': 'Surfverhalten',
  'kind.BrowsingReferral': 'Seiten, von denen Sie kamen', 'kind.CallLog': 'Anrufliste', 'kind.CarOwned': 'Eigene Autos',
  'kind.Character': 'Charakter', 'kind.Citizenship': 'Staatsbürgerschaft', 'kind.City': 'Stadt',
  'kind.Communication': 'Nachrichten und Anrufe', 'kind.CommunicationsMetadata': 'Wann Sie mit wem Kontakt hatten',
  'kind.Connection': 'Soziale Kontakte', 'kind.Contact': 'Kontaktdaten', 'kind.Country': 'Land', 'kind.Credit': 'Kredit',
  'kind.CreditCapacity': 'Kreditrahmen', 'kind.CreditCardNumber': 'Kreditkartennummer', 'kind.CreditRecord': 'Kredithistorie',
  'kind.CreditScore': 'Bonitätswert', 'kind.CreditStanding': 'Bonität', 'kind.CreditWorthiness': 'Kreditwürdigkeit',
  'kind.Criminal': 'Strafregister', 'kind.CriminalCharge': 'Anklagen', 'kind.CriminalConviction': 'Verurteilungen',
  'kind.CriminalOffence': 'Straftaten', 'kind.CriminalPardon': 'Begnadigungen', 'kind.CurrentEmployment': 'Jetzige Anstellung',
  'kind.DNACode': 'DNA', 'kind.Demeanour': 'Auftreten', 'kind.Demographic': 'Demografische Angaben',
  'kind.DeviceApplications': 'Apps auf Ihren Geräten', 'kind.DeviceBased': 'Ihre Geräte',
  'kind.DeviceOperatingSystem': 'Betriebssystem', 'kind.DeviceSoftware': 'Software auf Ihren Geräten', 'kind.Dialect': 'Dialekt',
  'kind.DigitalFingerprint': 'Digitaler Fingerabdruck', 'kind.Disability': 'Behinderungen',
  'kind.DisciplinaryAction': 'Disziplinarmaßnahmen', 'kind.Dislike': 'Abneigungen', 'kind.Divorce': 'Scheidung',
  'kind.Domicile': 'Hauptwohnsitz', 'kind.DrugTestResult': 'Drogentests', 'kind.Education': 'Bildung',
  'kind.EducationExperience': 'Bildungsweg', 'kind.EducationQualification': 'Abschlüsse', 'kind.EmailAddress': 'E-Mail-Adresse',
  'kind.EmailAddressPersonal': 'Private E-Mail-Adresse', 'kind.EmailAddressWork': 'Berufliche E-Mail-Adresse',
  'kind.EmailContent': 'Inhalt von E-Mails', 'kind.Emotion': 'Gefühle', 'kind.EmploymentHistory': 'Beschäftigungsverlauf',
  'kind.EthnicOrigin': 'Ethnische Herkunft', 'kind.Ethnicity': 'Ethnischer und kultureller Hintergrund',
  'kind.External': 'Äußerlich Erkennbares', 'kind.FacialExpression': 'Mimik', 'kind.FacialPrint': 'Gesichtsscan',
  'kind.Family': 'Familie', 'kind.FamilyHealthHistory': 'Krankheiten in der Familie',
  'kind.FamilyStructure': 'Familienmitglieder', 'kind.Favourite': 'Favoriten', 'kind.FavouriteColour': 'Lieblingsfarbe',
  'kind.FavouriteFood': 'Lieblingsessen', 'kind.FavouriteMusic': 'Lieblingsmusik', 'kind.Fetish': 'Fetische',
  'kind.Financial': 'Finanzen', 'kind.FinancialAccount': 'Finanzkonten', 'kind.FinancialAccountNumber': 'Kontonummern',
  'kind.FinancialStatus': 'Finanzielle Lage', 'kind.Fingerprint': 'Fingerabdrücke', 'kind.Friend': 'Freunde',
  'kind.GPSCoordinate': 'Genaue Position (GPS)', 'kind.Gender': 'Geschlecht', 'kind.GeneralReputation': 'Ruf',
  'kind.Genetic': 'Genetische Daten', 'kind.Geographic': 'Wohngegend', 'kind.GroupMembership': 'Mitgliedschaften',
  'kind.GroupProfile': 'Profil Ihrer Gruppe', 'kind.HairColour': 'Haarfarbe', 'kind.Health': 'Gesundheit',
  'kind.HealthHistory': 'Krankengeschichte', 'kind.HealthRecord': 'Gesundheitsakten', 'kind.Height': 'Körpergröße',
  'kind.Historical': 'Ihre Vergangenheit', 'kind.HouseNumber': 'Hausnummer', 'kind.HouseOwned': 'Eigene Häuser',
  'kind.Household': 'Haushalt', 'kind.IPAddress': 'Internetadresse (IP)', 'kind.Identifier': 'Kennungen',
  'kind.Identifying': 'Was Sie identifiziert', 'kind.Income': 'Einkommen', 'kind.IncomeBracket': 'Einkommensklasse',
  'kind.IndividualHealthHistory': 'Eigene Krankengeschichte', 'kind.IndividualProfile': 'Persönliches Profil',
  'kind.Insurance': 'Versicherungen', 'kind.Intention': 'Pläne und Absichten', 'kind.Interaction': 'Umgang in der Öffentlichkeit',
  'kind.Interest': 'Interessen', 'kind.Internal': 'Innenleben', 'kind.Job': 'Arbeitsstelle',
  'kind.KnowledgeBelief': 'Wissen und Überzeugungen', 'kind.Language': 'Sprachen', 'kind.LifeHistory': 'Lebensgeschichte',
  'kind.Like': 'Was Sie mögen', 'kind.LinkClicked': 'Angeklickte Links', 'kind.LoanRecord': 'Darlehen',
  'kind.Locality': 'Ortsteil', 'kind.Location': 'Standort', 'kind.MACAddress': 'Geräteadresse (MAC)',
  'kind.MaritalStatus': 'Familienstand', 'kind.Marriage': 'Ehe', 'kind.MedicalHealth': 'Medizinische Daten',
  'kind.MentalHealth': 'Psychische Gesundheit', 'kind.Mood': 'Stimmung', 'kind.Name': 'Name', 'kind.Nationality': 'Nationalität',
  'kind.OfficialID': 'Amtlicher Ausweis', 'kind.Offspring': 'Kinder', 'kind.Opinion': 'Meinungen', 'kind.Ownership': 'Eigentum',
  'kind.PINCode': 'PINs', 'kind.Parent': 'Eltern', 'kind.Passport': 'Reisepass', 'kind.Password': 'Passwörter',
  'kind.PastEmployment': 'Frühere Anstellungen', 'kind.PaymentCard': 'Zahlungskarten',
  'kind.PaymentCardExpiry': 'Ablaufdatum der Karte', 'kind.PaymentCardNumber': 'Kartennummer',
  'kind.PerformanceAtWork': 'Arbeitsleistung', 'kind.PersonalDocuments': 'Persönliche Dokumente',
  'kind.PersonalPossession': 'Persönlicher Besitz', 'kind.Personality': 'Persönlichkeit',
  'kind.PhilosophicalBelief': 'Weltanschauung', 'kind.PhysicalAddress': 'Anschrift',
  'kind.PhysicalCharacteristic': 'Körpermerkmale', 'kind.PhysicalHealth': 'Körperliche Gesundheit',
  'kind.PhysicalTrait': 'Besondere Kennzeichen', 'kind.Picture': 'Bilder von Ihnen', 'kind.Piercing': 'Piercings',
  'kind.PoliticalAffiliation': 'Politische Zugehörigkeit', 'kind.PoliticalOpinion': 'Politische Meinungen',
  'kind.PostalCode': 'Postleitzahl', 'kind.Preference': 'Vorlieben', 'kind.Prescription': 'Verschreibungen',
  'kind.PrivacyPreference': 'Datenschutzwünsche', 'kind.Proclivity': 'Sexuelle Neigungen', 'kind.Professional': 'Beruf',
  'kind.ProfessionalCertification': 'Berufliche Zertifikate', 'kind.ProfessionalEvaluation': 'Berufliche Beurteilungen',
  'kind.ProfessionalInterview': 'Vorstellungsgespräche', 'kind.Profile': 'Profil', 'kind.PublicLife': 'Öffentliches Leben',
  'kind.PubliclyAvailableSocialMedia': 'Öffentliches in sozialen Medien', 'kind.Purchase': 'Gekaufte Dinge',
  'kind.PurchasesAndSpendingHabit': 'Einkäufe und Ausgaben', 'kind.Race': 'Rassische Herkunft', 'kind.Reference': 'Referenzen',
  'kind.Region': 'Region', 'kind.Relationship': 'Beziehungen', 'kind.Reliability': 'Zuverlässigkeit', 'kind.Religion': 'Religion',
  'kind.ReligiousBelief': 'Religiöse Überzeugungen', 'kind.Residency': 'Wohnsitz', 'kind.Retina': 'Netzhautscan',
  'kind.RoomNumber': 'Zimmernummer', 'kind.Salary': 'Gehalt', 'kind.Sale': 'Verkaufte Dinge', 'kind.School': 'Schule',
  'kind.SecretText': 'Geheime Antworten', 'kind.ServiceConsumptionBehaviour': 'Nutzung von Diensten',
  'kind.Sexual': 'Sexualleben', 'kind.SexualHistory': 'Sexuelle Vorgeschichte', 'kind.SexualPreference': 'Sexuelle Vorlieben',
  'kind.Sibling': 'Geschwister', 'kind.SkinTone': 'Hautfarbe', 'kind.Social': 'Soziales Leben',
  'kind.SocialMedia': 'Soziale Medien', 'kind.SocialMediaCommunication': 'Nachrichten in sozialen Medien',
  'kind.SocialNetwork': 'Soziales Netz', 'kind.SocialStatus': 'Sozialer Status', 'kind.Street': 'Straße',
  'kind.TVViewingBehaviour': 'Fernsehverhalten', 'kind.Tattoo': 'Tätowierungen', 'kind.Tax': 'Steuern',
  'kind.TelephoneNumber': 'Telefonnummer', 'kind.Thought': 'Gedanken', 'kind.Tracking': 'Daten zur Nachverfolgung',
  'kind.TradeUnionMembership': 'Gewerkschaftszugehörigkeit', 'kind.Transaction': 'Zahlungen und Überweisungen',
  'kind.Transactional': 'Einnahmen und Ausgaben', 'kind.TravelHistory': 'Reisen', 'kind.UID': 'Eindeutige Kennungen',
  'kind.UserAgent': 'Art des Browsers', 'kind.Username': 'Benutzernamen', 'kind.VehicalLicenseNumber': 'Kfz-Kennzeichen',
  'kind.VehicalLicenseRegistration': 'Fahrzeugzulassung', 'kind.Vehicle': 'Fahrzeuge', 'kind.VehicleLicense': 'Fahrzeugpapiere',
  'kind.VehicleUsage': 'Fahrzeugnutzung', 'kind.VoiceCommunicationRecording': 'Gesprächsaufzeichnungen',
  'kind.VoiceMail': 'Sprachnachrichten', 'kind.Weight': 'Gewicht', 'kind.WorkEnvironment': 'Arbeitsumfeld',
  'kind.WorkHistory': 'Beruflicher Werdegang',

  // Everyday words for its purposes
  'purpose.AcademicResearch': 'Akademische Forschung', 'purpose.AccountManagement': 'Führen Ihres Kontos',
  'purpose.Advertising': 'Werbung', 'purpose.AgeVerification': 'Altersprüfung', 'purpose.CombatClimateChange': 'Klimaschutz',
  'purpose.CommercialPurpose': 'Beliebige geschäftliche Zwecke', 'purpose.CommercialResearch': 'Gewerbliche Forschung',
  'purpose.CommunicationForCustomerCare': 'Kontakt zur Kundenbetreuung',
  'purpose.CommunicationManagement': 'Abwickeln von Kommunikation', 'purpose.CounterMoneyLaundering': 'Bekämpfung von Geldwäsche',
  'purpose.Counterterrorism': 'Terrorismusbekämpfung', 'purpose.CustomerCare': 'Kundendienst',
  'purpose.CustomerClaimsManagement': 'Bearbeiten von Ansprüchen', 'purpose.CustomerManagement': 'Kundenverwaltung',
  'purpose.CustomerOrderManagement': 'Bearbeiten Ihrer Bestellungen',
  'purpose.CustomerRelationshipManagement': 'Pflege von Kundenbeziehungen',
  'purpose.CustomerSolvencyMonitoring': 'Überwachen Ihrer Zahlungsfähigkeit',
  'purpose.DataAltruism': 'Datenspende für das Gemeinwohl', 'purpose.DeliveryOfGoods': 'Liefern von Waren',
  'purpose.DirectMarketing': 'Werbung direkt an Sie', 'purpose.DisputeManagement': 'Klären von Streitfällen',
  'purpose.EnforceAccessControl': 'Zugangskontrolle', 'purpose.EnforceSecurity': 'Sicherheit',
  'purpose.EstablishContractualAgreement': 'Abschluss eines Vertrags',
  'purpose.FraudPreventionAndDetection': 'Verhindern und Aufdecken von Betrug',
  'purpose.FulfilmentOfContractualObligation': 'Erfüllen eines Vertrags',
  'purpose.FulfilmentOfObligation': 'Erfüllen einer Pflicht', 'purpose.HumanResourceManagement': 'Personalwesen',
  'purpose.IdentityAuthentication': 'Ihre Anmeldung', 'purpose.IdentityVerification': 'Prüfen Ihrer Identität',
  'purpose.ImproveExistingProductsAndServices': 'Verbessern von Produkten und Diensten',
  'purpose.ImproveHealthcare': 'Verbessern der Gesundheitsversorgung',
  'purpose.ImproveInternalCRMProcesses': 'Verbessern der Kundenverwaltung',
  'purpose.ImprovePublicServices': 'Verbessern öffentlicher Dienste',
  'purpose.ImproveTransportMobility': 'Verbessern des Verkehrs', 'purpose.IncreaseServiceRobustness': 'Zuverlässigere Dienste',
  'purpose.InternalResourceOptimisation': 'Besserer Einsatz eigener Mittel', 'purpose.LegalCompliance': 'Einhalten von Gesetzen',
  'purpose.MaintainFraudDatabase': 'Führen einer Betrugsdatei', 'purpose.Marketing': 'Marketing',
  'purpose.MemberPartnerManagement': 'Verwalten von Mitgliedern und Partnern',
  'purpose.MisusePreventionAndDetection': 'Verhindern und Aufdecken von Missbrauch',
  'purpose.NonCommercialPurpose': 'Beliebige nicht gewerbliche Zwecke',
  'purpose.NonCommercialResearch': 'Nicht gewerbliche Forschung',
  'purpose.OptimisationForConsumer': 'Verbessern des Dienstes für die Kundschaft',
  'purpose.OptimisationForController': 'Verbessern des Dienstes für das Unternehmen',
  'purpose.OptimiseUserInterface': 'Einfachere Bedienung', 'purpose.OrganisationComplianceManagement': 'Einhalten eigener Regeln',
  'purpose.OrganisationGovernance': 'Leiten der Organisation', 'purpose.OrganisationRiskManagement': 'Umgang mit eigenen Risiken',
  'purpose.PaymentManagement': 'Abwickeln von Zahlungen', 'purpose.Personalisation': 'Anpassen an Sie',
  'purpose.PersonalisedAdvertising': 'Auf Sie zugeschnittene Werbung',
  'purpose.PersonalisedBenefits': 'Auf Sie zugeschnittene Vorteile',
  'purpose.PersonnelBehaviourMonitoring': 'Überwachen des Verhaltens von Beschäftigten',
  'purpose.PersonnelHiring': 'Einstellen von Personal', 'purpose.PersonnelManagement': 'Personalverwaltung',
  'purpose.PersonnelMonitoring': 'Überwachen von Beschäftigten', 'purpose.PersonnelOffboarding': 'Ausscheiden von Beschäftigten',
  'purpose.PersonnelOnboarding': 'Einarbeiten von Beschäftigten', 'purpose.PersonnelPayment': 'Bezahlen von Beschäftigten',
  'purpose.PersonnelPerformanceEvaluation': 'Bewerten der Arbeitsleistung',
  'purpose.PersonnelPerformanceManagement': 'Steuern der Arbeitsleistung',
  'purpose.PersonnelPerformanceMonitoring': 'Überwachen der Arbeitsleistung',
  'purpose.PersonnelPerformancePrediction': 'Vorhersagen der Arbeitsleistung',
  'purpose.PersonnelPromotionManagement': 'Entscheiden über Beförderungen',
  'purpose.PersonnelTerminationManagement': 'Entscheiden über Kündigungen',
  'purpose.PersonnelWorkloadManagement': 'Planen der Arbeitslast', 'purpose.PoliticalCampaign': 'Politische Kampagnen',
  'purpose.ProtectionOfIPR': 'Schutz geistigen Eigentums', 'purpose.ProtectionOfNationalSecurity': 'Nationale Sicherheit',
  'purpose.ProtectionOfPublicSecurity': 'Öffentliche Sicherheit',
  'purpose.ProvideEventRecommendations': 'Empfehlen von Veranstaltungen',
  'purpose.ProvideOfficialStatistics': 'Amtliche Statistik', 'purpose.ProvidePersonalisedRecommendations': 'Empfehlungen für Sie',
  'purpose.ProvideProductRecommendations': 'Empfehlen von Produkten', 'purpose.PublicBenefit': 'Gemeinwohl',
  'purpose.PublicPolicyMaking': 'Gestalten von Politik', 'purpose.PublicRelations': 'Öffentlichkeitsarbeit',
  'purpose.Purpose': 'Jeder beliebige Zweck', 'purpose.RecordManagement': 'Aktenführung',
  'purpose.RecruitmentAdvertising': 'Stellenanzeigen',
  'purpose.RecruitmentApplicantBackgroundCheck': 'Überprüfen von Bewerbenden',
  'purpose.RecruitmentApplicantCriminalBackgroundCheck': 'Prüfen der Vorstrafen von Bewerbenden',
  'purpose.RecruitmentApplicantInformationAuthentication': 'Prüfen der Angaben von Bewerbenden',
  'purpose.RecruitmentApplicantSelection': 'Auswahl von Bewerbenden',
  'purpose.RecruitmentApplicationAnalysis': 'Auswerten von Bewerbungen',
  'purpose.RecruitmentApplicationManagement': 'Bearbeiten von Bewerbungen',
  'purpose.RecruitmentApplicationScreening': 'Vorauswahl von Bewerbungen',
  'purpose.RecruitmentInterviewAnalysis': 'Auswerten von Vorstellungsgesprächen',
  'purpose.RecruitmentInterviewAssessment': 'Bewerten von Vorstellungsgesprächen',
  'purpose.RecruitmentInterviewManagement': 'Organisieren von Vorstellungsgesprächen',
  'purpose.RecruitmentInterviewScheduling': 'Termine für Vorstellungsgespräche', 'purpose.RecruitmentManagement': 'Personalsuche',
  'purpose.RecruitmentTargetedAdvertising': 'Gezielte Stellenanzeigen', 'purpose.RepairImpairments': 'Beheben von Störungen',
  'purpose.RequestedServiceProvision': 'Der von Ihnen gewünschte Dienst',
  'purpose.ResearchAndDevelopment': 'Forschung und Entwicklung', 'purpose.RightsFulfilment': 'Erfüllen von Rechten',
  'purpose.ScientificResearch': 'Wissenschaftliche Forschung', 'purpose.SearchFunctionalities': 'Suchfunktionen',
  'purpose.Sector': 'Beliebige Zwecke ihrer Branche', 'purpose.SellDataToThirdParties': 'Verkauf Ihrer Daten an Dritte',
  'purpose.SellInsightsFromData': 'Verkauf von Erkenntnissen daraus', 'purpose.SellProducts': 'Verkauf von Produkten',
  'purpose.SellProductsToDataSubject': 'Verkauf von Produkten an Sie', 'purpose.ServiceOptimisation': 'Verbessern des Dienstes',
  'purpose.ServicePersonalisation': 'Anpassen des Dienstes an Sie', 'purpose.ServiceProvision': 'Erbringen eines Dienstes',
  'purpose.ServiceRegistration': 'Ihre Registrierung', 'purpose.ServiceUsageAnalytics': 'Auswerten der Nutzung',
  'purpose.SocialMediaMarketing': 'Marketing in sozialen Medien', 'purpose.TargetedAdvertising': 'Gezielte Werbung',
  'purpose.TechnicalServiceProvision': 'Technischer Betrieb des Dienstes',
  'purpose.UserInterfacePersonalisation': 'Anpassen der Oberfläche an Sie',
  'purpose.VendorManagement': 'Verwalten von Lieferanten', 'purpose.VendorPayment': 'Bezahlen von Lieferanten',
  'purpose.VendorRecordsManagement': 'Führen von Lieferantenakten',
  'purpose.VendorSelectionAssessment': 'Auswahl von Lieferanten', 'purpose.Verification': 'Prüfen von Angaben',
}
