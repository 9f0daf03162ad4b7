package login

// texts holds the login page's strings for each language.
var texts = map[string]map[string]string{
	"en": {
		"title":    "Sign in with your data passport",
		"intro":    "Choose your wallet. If you don't have a data passport yet, you can create one there.",
		"other":    "Use another wallet",
		"last":     "Last used",
		"address":  "Wallet address",
		"continue": "Continue",
		"notHTTPS": "Enter a valid wallet address, such as https://wallet.example.",
		"stopped":  "We couldn't sign you in",
		"noLogin": "This sign-in has expired, has already been completed, or was started in another browser. " +
			"Make sure cookies are allowed, then go back to the site and try again. " +
			"If someone sent you the link, don't share this page's address with them.",
		"setUp":      "This site isn't set up correctly. Please send this message to its support team:",
		"tooMany":    "There have been too many sign-in attempts from your network. Wait a minute, then reload this page.",
		"background": "Another page tried to load this sign-in in the background. Open it in its own tab to continue.",
		"notNow":     "Sign-in is temporarily unavailable. Try again in a few minutes.",
		"toTheSite":  "Signing in to",
		"suggested":  "Suggested wallet",
		"own":        "Your wallet",
		"cancel":     "Cancel",
		"goTo":       "Go to",
	},
	"de": {
		"title":    "Mit Ihrem Datenpass anmelden",
		"intro":    "Wählen Sie Ihre Wallet. Wenn Sie noch keinen Datenpass haben, können Sie dort einen erstellen.",
		"other":    "Andere Wallet",
		"last":     "Zuletzt benutzt",
		"address":  "Adresse Ihrer Wallet",
		"continue": "Weiter",
		"notHTTPS": "Das ist keine Adresse einer Wallet. Geben Sie eine wie https://wallet.example ein.",
		"stopped":  "Wir konnten Sie nicht anmelden",
		"noLogin": "Diese Anmeldung ist schon abgeschlossen, abgelaufen oder wurde in einem anderen Browser begonnen. " +
			"Gehen Sie zurück zur Website, erlauben Sie Cookies und melden Sie sich neu an. " +
			"Wenn Ihnen jemand den Link geschickt hat, geben Sie die Adresse dieser Seite nicht weiter.",
		"setUp":      "Die Website ist nicht richtig eingerichtet. Bitte teilen Sie ihrem Betreiber mit:",
		"tooMany":    "Aus Ihrem Netz kamen zu viele Anmeldungen. Warten Sie eine Minute und laden Sie diese Seite neu.",
		"background": "Eine Seite hat diese Adresse im Hintergrund geladen. Öffnen Sie sie als eigene Seite, um sich anzumelden.",
		"notNow":     "Die Anmeldung funktioniert gerade nicht. Versuchen Sie es in ein paar Minuten noch einmal.",
		"toTheSite":  "Anmeldung bei",
		"suggested":  "Von dieser Website empfohlene Wallet",
		"own":        "Ihre eigene Wallet",
		"cancel":     "Abbrechen",
		"goTo":       "Weiter zu",
	},
}
