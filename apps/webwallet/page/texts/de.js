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
  help: 'Hilfe',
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
  'banner.lost': 'Das Register Ihres Landes hat Änderungen an Ihrem Pass verloren.',
  'banner.lost.link': 'Jetzt reparieren',
  'banner.offline':
    'Das Register Ihres Landes antwortet nicht. Freigaben können Sie weiter widerrufen; andere Änderungen müssen warten.',
  'banner.leaving': 'Ihr Pass zieht in ein anderes Land um.',
  'unfinished.import': 'Ihr Import ist nicht abgeschlossen.',
  'unfinished.identity-login': 'Eine neue Bestätigung liegt noch nicht in Ihrem Tresor.',
  'unfinished.move-vault': 'Ihr Wechsel des Tresors ist nicht fertig.',
  'unfinished.move-country': 'Der Umzug Ihres Passes ist nicht abgeschlossen.',
  'unfinished.leave': 'Sie haben begonnen, Ihren Pass stillzulegen, und nicht abgeschlossen.',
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
  'welcome.request': 'Öffnen Sie Ihren Pass, um die Anfrage zu sehen. Ohne Ihr Ja wird nichts geteilt.',
  'welcome.add': 'Meinen Pass auch auf diesem Gerät nutzen',
  'welcome.lost': 'Mein Telefon ist verloren oder gestohlen',
  'welcome.sheet': 'Mit Ihrem Notfallblatt',
  'welcome.useSheet': 'Notfallblatt verwenden',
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
  'begin.country.note':
    'Das Land verzeichnet, wo Ihre Daten liegen, und sieht die Daten selbst nie. Sie können später umziehen.',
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
    'Bewahren Sie das Blatt nicht auf diesem Gerät auf. Wenn Sie es speichern, drucken Sie die Datei oder legen Sie sie auf ' +
    'einen USB-Stick, und löschen Sie sie hier: Ein Dieb, der sie findet, hat Ihren Pass für immer.',
  'begin.sheet.done': 'Ich habe mein Blatt',
  'begin.words': 'Prüfen Sie Ihr Blatt',
  'begin.words.lead': 'Geben Sie einige Angaben von Ihrem gespeicherten oder gedruckten Blatt ein.',
  'begin.words.whole':
    'Sie haben das Blatt weder gespeichert noch gedruckt. Tippen Sie Ihre ganze Abschrift ab: Ein Fehler kann sie nutzlos machen.',
  'addSheet.another': 'Das ist ein anderes Blatt als das zuvor gezeigte. Speichern oder notieren Sie es noch einmal.',
  'begin.word': 'Wort {place}',
  'begin.words.legend': 'Wörter',
  'begin.groups': 'Datenpass-Nummer',
  'begin.groups.hint':
    'Suchen Sie die unten genannten Gruppen in Ihrer Nummer und geben Sie jeweils die vier Zeichen danach ein, dann ' +
    'die letzten vier.',
  'begin.group': 'Nach {previous}',
  'begin.group.last': 'Letzte vier',
  'begin.words.back': 'Blatt noch einmal zeigen',
  'sheet.title': 'Notfallblatt Ihres Datenpasses',
  'sheet.number': 'Datenpass-Nummer',
  'sheet.code': 'QR-Code mit der Nummer und den Wörtern',
  'sheet.warning':
    'Bewahren Sie dieses Blatt sicher auf. Wer es hat, kann Ihren Pass übernehmen, und niemand Ehrliches fragt Sie ' +
    'danach. Hat es jemand gesehen, ersetzen Sie es sofort unter Sicherheit.',
  'sheet.use':
    'Ist Ihr Telefon weg, öffnen Sie sofort {address} auf irgendeinem Telefon oder Computer. Wählen Sie „Mein Telefon ist ' +
    'verloren“ und geben Sie dieses Blatt an.',
  'sheet.elsewhere':
    'Gibt es diese Seite nicht mehr, gilt das Blatt auch in einer anderen DCANN-Wallet, der Sie vertrauen, und mit „dcann ' +
    'wallet recover“.',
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
  'passkey.tap': 'Noch einmal tippen',
  'passkey.tap.body': 'Ihr Browser fragt erst nach Ihrem Passkey, wenn Sie tippen.',
  'passkey.tap.yes': 'Passkey verwenden',
  'error.chooseCountry': 'Wählen Sie zuerst ein Land.',
  'error.noCountry': 'Diese Wallet kennt gerade kein Land, das Pässe ausstellt. Versuchen Sie es später noch einmal.',
  'error.noTestCountry':
    'Unter localhost bedient die Wallet nur Testländer, und es gibt keines. Öffnen Sie sie unter dcann-wallet.localhost.',

  // Security and history
  'safety.fine': 'Keine Änderung an Ihrem Pass braucht Ihre Aufmerksamkeit.',
  'safety.news': 'Waren Sie das?',
  'safety.removed': 'Dieses Gerät wurde aus Ihrem Pass entfernt',
  'safety.left': 'Ihr Notfallblatt kann das noch {left} lang rückgängig machen, bis {time}.',
  'safety.final':
    'Das lässt sich nicht mehr rückgängig machen. Solange Ihr Notfallblatt gültig ist, können Sie damit alle anderen ' +
    'Geräte entfernen.',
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
  'unfinished.review': 'Einige Freigaben ruhen womöglich und warten auf Ihre Entscheidung.',

  // Errors of the wallet and of registries
  'error.unexpected':
    'In der Wallet ist etwas schiefgegangen. Laden Sie die Seite neu; wenn es wieder passiert, sagen Sie es dem Betreiber ' +
    'dieser Seite.',
  'error.network': 'Es kam keine Antwort. Prüfen Sie Ihre Verbindung und versuchen Sie es gleich noch einmal.',
  'error.host':
    'Die Website dieser Wallet antwortet nicht. Prüfen Sie Ihre Verbindung und versuchen Sie es noch einmal.',
  'error.framed':
    'Eine andere Website zeigt die Wallet innerhalb ihrer eigenen Seite und könnte Sie so täuschen. Schließen Sie diese Seite ' +
    'und öffnen Sie die Wallet in einem eigenen Fenster.',
  'error.address':
    'Unter dieser Adresse funktionieren keine Passkeys. Öffnen Sie die Wallet unter ihrem Namen, mit https oder unter ' +
    'dcann-wallet.localhost.',
  'embedded.title': 'Passkeys funktionieren hier nicht',
  'embedded.advice':
    'Falls Sie in einer anderen App sind, etwa Ihrer Mail-App, öffnen Sie diese Seite in Ihrem Browser: Suchen Sie im Menü ' +
    'der App „Im Browser öffnen“. Eine Anmeldung bei einer Website beginnen Sie im Browser neu.',
  'embedded.link': 'Oder fügen Sie diesen Link im Browser ein',
  'embedded.copy': 'Link kopieren',
  'embedded.copied': 'Der Link ist kopiert',
  'embedded.old':
    'Schon im Browser? Aktualisieren Sie ihn oder nutzen Sie einen aktuellen Chrome, Edge, Firefox oder Safari.',
  'error.clipboard': 'Diese Seite darf hier nicht kopieren. Halten Sie den Link gedrückt und kopieren Sie ihn ganz.',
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
  'error.lost': 'Reparieren Sie zuerst Ihren Pass: Das Register hat Änderungen daran verloren.',
  'error.lost.whole':
    'Das Register hat diesen Pass nicht mehr, vermutlich weil es aus einer älteren Sicherung wiederhergestellt wurde. ' +
    'Fragen Sie seinen Betreiber. Bleibt der Pass verloren, legen Sie einen neuen an, und bitten Sie Ihren Tresor um Ihre ' +
    'Dateien.',
  'error.unproved':
    'Das Register hat Ihre Änderung angenommen, aber noch nicht veröffentlicht. Versuchen Sie es in einer Minute noch einmal: ' +
    'Nichts geschieht doppelt.',
  'error.unverifiable':
    'Was das Register von Ihrem Pass zeigt, passt nicht zu seinen Nachweisen; die Wallet hat deshalb angehalten. Versuchen ' +
    'Sie es später noch einmal und melden Sie es dem Register, wenn es so bleibt.',
  'error.erased': 'Dieser Pass wurde gelöscht; das ist endgültig. Sie können einen neuen anlegen.',
  'error.removed':
    'Dieses Gerät wurde aus Ihrem Pass entfernt. Wenn Sie das nicht waren, nutzen Sie sofort Ihr Notfallblatt: siehe Sicherheit.',
  'error.leaving':
    'Ihr Pass zieht um und lässt sich bis zur Ankunft nicht ändern. Versuchen Sie es nach dem Umzug noch einmal.',
  'error.between':
    'Ihr Pass ist zwischen zwei Ländern. Öffnen Sie ihn auf einem Ihrer Geräte und schließen Sie zuerst den Umzug ab.',
  'error.deactivated': 'Ihr Pass ist stillgelegt. In den ersten Tagen danach kann Ihr Notfallblatt ihn zurückholen.',
  'error.passkey.declined':
    'Ihr Passkey wurde nicht bestätigt, also ist nichts geschehen. Sie können es noch einmal versuchen.',
  'error.passkey.missing':
    'Ihr Passkey wurde nicht bestätigt. Ist er auf diesem Gerät, versuchen Sie es noch einmal. Sonst können Sie ' +
    'dieses Gerät mit Ihrem Notfallblatt hinzufügen.',
  'error.passkey.failed':
    'Dieses Gerät konnte keinen Passkey nutzen. Schalten Sie die Bildschirmsperre ein und versuchen Sie es noch einmal, oder ' +
    'nehmen Sie ein anderes Gerät.',
  'error.passkey.foreign': 'Dieser Passkey gehört zu keinem Datenpass. Versuchen Sie es noch einmal mit einem anderen.',
  'error.passkey.noKeys':
    'Ihr Passkey gibt hier keine Schlüssel her, und dieser Browser hat keine gespeichert. Ihr Pass ist sicher: Fügen Sie ' +
    'dieses Gerät mit Ihrem Notfallblatt hinzu. Haben Sie noch keines, erstellen Sie es dort, wo Sie den Pass bekommen haben.',
  'error.passkey.unlisted':
    'Dieser Passkey liefert Schlüssel, die Ihr Pass nicht kennt; auf manchen anderen Geräten kommt das vor. Ihr Pass ist ' +
    'sicher: Fügen Sie dieses Gerät mit Ihrem Notfallblatt hinzu. Haben Sie noch keines, erstellen Sie es dort, wo Sie den ' +
    'Pass bekommen haben.',
  'error.passkey.unsteady':
    'Dieser Passkey hat beim ersten Gebrauch andere Schlüssel geliefert und würde Sie aussperren. Er hat Ihren Pass nicht ' +
    'bekommen. Versuchen Sie es noch einmal, und speichern Sie den Passkey an einem anderen Ort.',
  'error.passkey.unfinished':
    'Zu diesem Passkey wurde kein fertiger Pass gefunden. Falls Sie beim Erstellen abgebrochen haben, beginnen Sie neu. Sonst ' +
    'wählen Sie einen anderen Passkey.',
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
  'error.registry.not-found':
    'Das Register kennt diese Kennung nicht. Prüfen Sie sie und versuchen Sie es noch einmal.',
  'error.registry.suspended':
    'Das Register dieses Landes ist gesperrt; seine Antworten zählen vorerst nicht. Versuchen Sie es später noch einmal.',
  'error.registry.unverifiable':
    'Ein Register hat eine Antwort gegeben, die nicht zu seinen Nachweisen passt; die Wallet hat deshalb angehalten. ' +
    'Versuchen Sie es später noch einmal.',

  // Her data and permissions
  more: 'Mehr anzeigen',
  days: { one: '1 Tag', other: '{count} Tage' },
  years: { one: '1 Jahr', other: '{count} Jahre' },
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
    other:
      '{count} Einträge fehlen, weil Ihr Tresor ihre Namen nicht weitergeben kann. Bitten Sie den Tresor, sie ' +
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
  'file.large':
    'Dieses Bild ist zu groß für die Vorschau: Die Grenze liegt bei {most}. Laden Sie es herunter, um es zu öffnen.',
  'file.format': 'Die Wallet kann Bilder in diesem Format nicht zeigen. Laden Sie es herunter, um es zu öffnen.',
  'folder.answer': 'Vergleich: {topic}',
  'file.noView': 'Die Wallet zeigt nur Text und Bilder. Laden Sie diese Datei herunter, um sie zu öffnen.',
  'file.download': 'Herunterladen',
  'file.delete': 'Datei löschen',
  'file.delete.title': 'Datei endgültig löschen?',
  'file.delete.note':
    'Die meisten Tresore behalten eine gelöschte Datei vier Tage. Sie finden sie unter Kürzlich gelöscht.',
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
  'form.public': 'Wer Ihre Datenpass-Nummer kennt, sieht Name, Art, Stichwörter und Tresor, aber keine Dateien.',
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
  'deleted.cameBack':
    'Ihr letzter Versuch hat geklappt: „{name}“ ist zurück. Diese Liste zeigt nur noch die anderen Fassungen.',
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
  'deleted.at.newer':
    'Diese wurden später gespeichert und haben keine Fassung von damals. Sie bleiben; prüfen Sie sie: {names}',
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
    one:
      'Sie können stattdessen den Ordner aus Ihrem Pass nehmen. Ein ehrlicher Tresor lässt ihn dann kein Unternehmen ' +
      'mehr lesen, meist binnen einer Minute.',
    other:
      'Sie können stattdessen die {count} Ordner aus Ihrem Pass nehmen. Ein ehrlicher Tresor lässt sie dann kein ' +
      'Unternehmen mehr lesen, meist binnen einer Minute.',
  },
  'takeOut.back':
    'Ihre Dateien bleiben im Tresor. Wenn er wieder antwortet, können Sie sie unter Kürzlich gelöscht zurückholen.',
  'takeOut.done': 'Aus Ihrem Pass genommen',

  // A request, and the terms of a permission
  'request.title': '{company} bittet um Ihre Daten',
  'request.accredited': 'Zugelassen: {country}',
  'request.long': '{days}, oder bis Sie widerrufen',
  'request.answer': 'Ihre Antwort',
  'request.folders': 'Ordner, die Sie freigeben',
  'request.newFolder':
    'Sie haben noch keinen Ordner mit solchen Daten. Wenn Sie ja sagen, legt die Wallet einen leeren an.',
  'request.vault': 'Tresor für den neuen Ordner',
  'request.days': 'Erlauben für',
  'request.note':
    'Mit einem Ja erfährt das Unternehmen auch Ihre Datenpass-Nummer. Sie können jederzeit unter Freigaben widerrufen.',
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
  'login.maybe': 'Alles Neue braucht Ihr Ja.',
  'login.same': 'Das Unternehmen erfährt Ihre Datenpass-Nummer. Alle Unternehmen sehen dieselbe.',
  'login.yes': 'Anmelden',
  'login.note':
    'Ein Ja meldet Sie auch an, und das Unternehmen erfährt Ihre Datenpass-Nummer. Alle Unternehmen sehen dieselbe.',
  'paste.title': 'Anfrage öffnen',
  'paste.hint': 'Den Link eines Unternehmens einfügen',
  'paste.lead':
    'Führt der Link eines Unternehmens zu einer anderen Wallet, kopieren Sie ihn und fügen Sie ihn hier ein.',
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
  'terms.enforced.more': 'Außerdem durchgesetzt',
  'terms.unlimited': 'Nicht begrenzt',
  'terms.promised.note':
    'Das Unternehmen hat seine Versprechen unterschrieben. Ihr Tresor kann sie aber nicht durchsetzen, sobald Ihre ' +
    'Daten gelesen sind.',
  'terms.purpose': 'Einziger Zweck',
  'terms.reward': 'Sie erhalten',
  'terms.keep': 'Speicherung',
  'terms.keep.days': 'Höchstens {days}',
  'terms.onward': 'Weitergabe',
  'terms.onward.none': 'An niemanden',
  'terms.onward.processors': 'Nur an Firmen, die in seinem Auftrag arbeiten',
  'terms.unsaid': 'Keine Angabe',
  'terms.link': 'Bedingungen auf {site} lesen',
  'terms.licence': 'Lizenz auf {site} lesen',
  'kind.special': 'Sensibel',
  'reward.discount': '{percent} % Rabatt',
  'reward.once': 'Einmalig {amount}',
  'reward.access': '{amount} je Zugriff',
  'reward.days': { one: '{amount} pro Tag', other: '{amount} alle {count} Tage' },
  'reward.years': { one: '{amount} pro Jahr', other: '{amount} alle {count} Jahre' },

  // Records in a request and in a permission
  'terms.shapes.since': '{records} seit {month}',
  'terms.shapes.all': '{records} aus allen Jahren',
  'terms.later': 'Auch was Sie später hinzufügen.',
  'terms.shapes.only': 'Keine Ihrer anderen Dateien.',
  'terms.shapes.in': 'Sie dürfen in Ordnern dieser Arten liegen:',
  'terms.shape.unknown': 'Einträge namens „{shape}“',
  'request.since': 'Erster freigegebener Monat',
  'request.since.hint': 'Sie können einen späteren Monat wählen als verlangt.',
  'request.since.all': 'Alle Jahre',
  'request.goes': 'Was das Unternehmen bekäme',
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
  'request.whole': 'Das Unternehmen kann alles in einem freigegebenen Ordner lesen.',
  'request.allYears':
    'Ein Ja gibt Ihre Einträge aus allen Jahren frei, zurück bis {month}. Bei dieser Anfrage können Sie keinen ersten Monat ' +
    'wählen.',
  'grant.part': 'Welcher Teil',
  'grant.part.all': 'Alles darin, aus allen Jahren',
  'error.request.otherKinds':
    'Ihre Einträge liegen in einem Ordner, der auch Datenarten hat, die diese Anfrage nicht nennt. Er lässt sich daher nicht ' +
    'freigeben. Seine Arten können Sie unter Meine Daten ändern.',

  // Errors of folders, requests and vaults
  'error.folder.missing': 'Ihr Pass hat keinen solchen Ordner. Sehen Sie unter Meine Daten nach.',
  'error.folder.taken':
    'Dieser Name ist vergeben. Wählen Sie einen anderen oder löschen Sie den Ordner, der ihn trägt.',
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
  'error.upload.local':
    'Nicht gespeichert, weil auf diesem Gerät inzwischen geändert oder nicht lesbar: {names}. Wählen Sie erneut aus, was ' +
    'fehlt.',
  'error.upload.both': '{local} {stopped}',
  'error.move.elsewhere':
    'Ein anderes Gerät hat inzwischen einen Ordner verschoben oder geändert. Öffnen Sie Tresor wechseln erneut, um ' +
    'fortzufahren.',
  'error.move.unsupported': 'Einer dieser Tresore unterstützt keine Umzüge. Bitten Sie den Anbieter um ein Update.',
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
  'error.request.no-request':
    'Dieser Link enthält keine Anfrage. Kopieren Sie den ganzen Link des Unternehmens noch einmal.',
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
  'error.grant.changed':
    'Diese Freigabe wurde inzwischen anderswo beendet oder verlängert. Sehen Sie unter Freigaben nach.',
  'error.grant.silent':
    'Der Tresor antwortet nicht; die Freigabe ist daher noch nicht widerrufen. Versuchen Sie es gleich noch einmal.',
  'error.grant.unreceipted':
    'Der Tresor meldet, dass er die Freigabe beendet hat. Nur sein Beleg fehlt noch. Versuchen Sie es später noch einmal.',
  'error.grant.unsigned':
    'Der Tresor nennt die Freigabe beendet, aber sein Beleg hat keine gültige Signatur. Löschen Sie zur Sicherheit den ' +
    'Ordner.',
  'error.gate.unreachable':
    'Der Tresor antwortet nicht. Prüfen Sie Ihre Verbindung und versuchen Sie es gleich noch einmal.',
  'error.gate.not-discovered':
    'Der Tresor antwortet nicht. Prüfen Sie Ihre Verbindung und versuchen Sie es gleich noch einmal. Bleibt es so, fragen Sie ' +
    'den Tresor, ob er ein „Gate“ betreibt: Ohne dieses kann ihn keine Wallet nutzen.',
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
  'error.gate.local-file':
    'Eine Datei auf diesem Gerät wurde geändert oder ist nicht lesbar. Wählen Sie sie erneut aus.',
  'error.gate.damaged':
    'Die Datei wurde unterwegs beschädigt, daher hat der Tresor sie nicht gespeichert. Versuchen Sie es erneut.',
  'error.gate.conflict': 'Der Tresor hat unter diesem Namen etwas anderes. Wählen Sie einen anderen Namen.',
  'error.gate.unsafe-storage':
    'Dieser Tresor kann den Ordner nicht sicher umziehen oder löschen. Wenden Sie sich an Ihren Tresoranbieter.',
  'error.gate.files-remain':
    'Der Ordner wurde entfernt, aber seine Dateien sind womöglich noch gespeichert. Bitten Sie Ihren Tresoranbieter, ' +
    'sie zu löschen.',
  'error.gate.invitation':
    'Dieser Tresor nimmt neue Kundschaft nur mit gültigem Einladungscode an. Geben Sie Ihren ein oder wählen Sie einen ' +
    'anderen Tresor.',
  'error.gate.blocked':
    'Der Tresor hat Ihr Konto für Neues gesperrt. Fragen Sie ihn nach dem Grund. Herunterladen und Umziehen geht weiter.',
  'error.gate.quota':
    'Sie haben eine Grenze Ihres Tresors erreicht. Löschen Sie Dateien, widerrufen Sie unnötige Freigaben oder bitten Sie ihn ' +
    'um mehr.',
  'error.gate.quota.versions':
    'Gelöschte und überschriebene Dateien füllen Ihren Tresor, denn er hebt jede vier Tage auf. Ab {time} ist wieder Platz. ' +
    'Wenn es eilt, bitten Sie Ihren Tresor, sie zu entfernen.',
  'error.gate.too-large': 'Das ist größer, als Ihr Tresor annimmt. Wählen Sie etwas Kleineres.',
  'error.gate.full': 'Der Tresor hat keinen Platz mehr. Versuchen Sie es später oder sagen Sie es dem Tresor.',
  'error.gate.rate': 'Der Tresor bekommt zu viele Anfragen von hier. Versuchen Sie es nach {wait} noch einmal.',
  'error.gate.provider-inactive':
    'Dieser Tresor ist derzeit nicht zugelassen und nimmt nichts Neues an. Wählen Sie einen anderen oder wechseln Sie unter ' +
    'Meine Daten.',
  'error.gate.grantee-inactive': 'Das Unternehmen ist derzeit nicht zugelassen und kann keine Freigabe erhalten.',
  'error.gate.use-not-accredited':
    'Das Unternehmen ist für diese Nutzung nicht mehr zugelassen. Es muss Sie neu fragen.',
  'error.gate.epoch-changed': 'Das Unternehmen wurde verkauft oder hat fusioniert. Es muss Sie neu fragen.',
  'error.gate.class-changed':
    'Der Ordner hat eine Art von Daten, die diese Freigabe nicht umfasst. Bearbeiten Sie ihn oder lassen Sie das Unternehmen ' +
    'neu fragen.',
  'error.gate.country-unreachable':
    'Das Register eines Landes antwortet nicht; das lässt sich gerade nicht prüfen. Versuchen Sie es später noch einmal.',
  'error.gate.country-suspended':
    'Das Register eines Landes ist gesperrt; das lässt sich gerade nicht prüfen. Versuchen Sie es später noch einmal.',
  'error.gate.moving':
    'Dieser Ordner lässt sich nicht ändern, solange er in einen anderen Tresor umzieht oder Ihr Pass geschlossen wird. ' +
    'Beenden Sie das unter Meine Daten, oder brechen Sie es dort ab.',
  'error.gate.passport-moving': 'Ihr Pass ist zwischen zwei Ländern. Versuchen Sie es nach seiner Ankunft noch einmal.',
}
