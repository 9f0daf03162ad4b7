package verifycmd

// This file generates trust files. Keys and witnesses may come from a node, which must not be able to inject other lines.

import (
	"cmp"
	"strings"

	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
)

// firstTrust returns a new trust file for one log with the given keys. The "witnesses" argument holds the witness and quorum
// lines that a node reported, and may be empty.
func firstTrust(keys []string, witnesses string) (string, error) {
	logs, err := logLines(keys, "")
	if err != nil {
		return "", err
	}
	stated, err := proof.ParseTrust([]byte(logs + cmp.Or(witnesses, "quorum none")))
	if err != nil {
		return "", err
	}
	return logs + stated.QuorumLines(), nil
}

// replaceLogs replaces one country's log lines in a valid trust file, with one new line for each key. All keys must belong to the
// same log. The new lines keep the URL of the first replaced line.
func replaceLogs(old string, keys []string) (string, error) {
	country := countryOfKey(keys[0])
	var text strings.Builder
	replaced := false
	for line := range strings.Lines(old) {
		words := strings.Fields(line)
		if len(words) < 2 || words[0] != "log" || countryOfKey(words[1]) != country {
			text.WriteString(strings.TrimSuffix(line, "\n") + "\n")
			continue
		}

		if !replaced {
			logs, err := logLines(keys, strings.Join(words[2:], ""))
			if err != nil {
				return "", err
			}
			text.WriteString(logs)
			replaced = true
		}
	}

	if !replaced {
		return "", errtag.Usagef("the file of --from has no log of country %q: check --from and --registry", country)
	}
	_, err := proof.ParseTrust([]byte(text.String()))
	return text.String(), err
}

// replaceQuorum replaces the quorum line of a trust file with the given lines. The file must be valid and have no witnesses.
func replaceQuorum(old, lines string) (string, error) {
	var text strings.Builder
	for line := range strings.Lines(old) {
		if words := strings.Fields(line); len(words) > 0 && words[0] == "quorum" {
			line = lines
		}
		text.WriteString(line)
	}

	_, err := proof.ParseTrust([]byte(text.String()))
	return text.String(), err
}

// logLines returns a trust file's "log" line for each key. url may be empty.
func logLines(keys []string, url string) (lines string, _ error) {
	for _, key := range keys {
		if _, err := proof.TrustOnly(key); err != nil {
			return "", err
		}
		lines += strings.TrimSpace("log "+key+" "+url) + "\n"
	}
	return lines, nil
}

func countryOfKey(key string) registry.Country {
	origin, _, _ := strings.Cut(key, "+")
	country, _ := proof.SplitOrigin(origin)
	return country
}
