package settings

import "testing"

func TestDisplayedSettingsRedactSecrets(t *testing.T) {
	t.Parallel()
	for value, want := range map[string]string{
		"https://zone.example/a":                  "https://zone.example/a",
		"/etc/dcann/password-file":                "/etc/dcann/password-file",
		"ops@example.org":                         "ops@example.org",
		"https://user:secret@zone.example/":       "https://(hidden)@zone.example/",
		"postgres://gate:se/c@ret@db/gate":        "postgres://(hidden)@db/gate",
		"postgres://db/gate?password=secret":      "postgres://db/gate?(hidden)",
		"postgres://gate@db/gate?password=se@ret": "postgres://(hidden)",
		"postgres://gate:sec?ret@db/gate":         "postgres://(hidden)",
		"host=db password = secret":               "(hidden)",
		"host=db password=a://b":                  "(hidden)",
	} {
		if got := withoutSecrets(value); got != want {
			t.Errorf("%s is shown as %s, want %s", value, got, want)
		}
	}
}
