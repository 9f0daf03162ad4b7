package program

import (
	"bytes"
	"errors"
	"regexp"

	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/internal/keyfile"
)

// earlierFiles matches the start of each kind of file that a later run replaces, as any release has written it.
var earlierFiles = map[Target]*regexp.Regexp{
	Results: regexp.MustCompile(`^\{"line":\d+,"id":` + // JSON
		`|dcann_status"?\W"?dcann_(endpoints|strand)` + // the header of CSV
		`|^did:dcann:\S+  ([a-z-]+ (passport|organisation)?(, .*)?\r?\n|(accepted|withdrawn) \S+  )` + // text
		`|^.*  [a-z-]+: .* \(line \d+\)\r?\n`), // text that begins with a refusal
	ReadyFile:   regexp.MustCompile(`^\{"http":"(\\.|[^"])*"(,"(issuer|wallet|key|zone|api|admin|monitor|country)":"(\\.|[^"])*")*\}\s*$`),
	MetricsFile: regexp.MustCompile(`^# HELP dcann_rehearsal_`),
	Sample:      regexp.MustCompile(`^HTTP/1\.\d 201 `),
}

// recognises reports whether a file that starts so is of this kind, or empty. A crash can leave a file of zero bytes.
func (t Target) recognises(start []byte) bool {
	blank := len(start) < keyfile.MaxBytes && len(bytes.Trim(start, "\x00\r\n")) == 0
	return blank || earlierFiles[t].Match(start)
}

// secretLine matches a private key in PEM, of age, of PuTTY or of a signed note, and the first line of a recovery sheet.
var secretLine = regexp.MustCompile(
	`(?m)^\s*(-----BEGIN [A-Z ]*PRIVATE KEY-----|AGE-SECRET-KEY-|PuTTY-User-Key|PRIVATE\+KEY\+|dcann-recovery-\d)`)

// isSecret reports whether a file that starts so has a private key, sealed or not, or a recovery sheet.
func isSecret(start []byte) bool {
	key, err := keyfile.Parse(start)
	sealedKey := errors.Is(err, keyfile.ErrSealed) && len(start) < keyfile.MaxBytes && !keyfile.IsForAgeKey(start)
	if sealedKey || err == nil && key.Private != nil {
		return true
	}
	text, _ := input.Text(start, "") // none for a file that is not text
	return secretLine.Match(text)
}
