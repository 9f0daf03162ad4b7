package program

import (
	"bytes"
	"errors"
	"regexp"

	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/internal/keyfile"
)

// earlierFiles has a pattern for each kind of output file that a command may overwrite. The pattern matches the start of such a
// file, as written by any release.
var earlierFiles = map[OutputKind]*regexp.Regexp{
	ResultsFile: regexp.MustCompile(`^\{"line":\d+,"id":` + // JSON
		`|dcann_status"?\W"?dcann_(endpoints|strand)` + // CSV header
		`|^did:dcann:\S+  ([a-z-]+ (passport|organisation)?(, .*)?\r?\n|(accepted|withdrawn) \S+  )` + // text
		`|^.*  [a-z-]+: .* \(line \d+\)\r?\n`), // text that begins with a failed row
	ReadyFile:   regexp.MustCompile(`^\{"http":"(\\.|[^"])*"(,"(issuer|wallet|key|zone|api|admin|monitor|country)":"(\\.|[^"])*")*\}\s*$`),
	MetricsFile: regexp.MustCompile(`^# HELP dcann_rehearsal_`),
	SampleFile:  regexp.MustCompile(`^HTTP/1\.\d 201 `),
}

// The method recognises reports whether a file is of kind t or is blank, judging by the file's first bytes. A blank file is empty
// or full of zeros, and can result from a crash.
func (t OutputKind) recognises(start []byte) bool {
	blank := len(start) < keyfile.MaxBytes && len(bytes.Trim(start, "\x00\r\n")) == 0
	return blank || earlierFiles[t].Match(start)
}

// secretLine matches a private key in PEM, age, PuTTY or signed note format, and the first line of a recovery sheet.
var secretLine = regexp.MustCompile(
	`(?m)^\s*(-----BEGIN [A-Z ]*PRIVATE KEY-----|AGE-SECRET-KEY-|PuTTY-User-Key|PRIVATE\+KEY\+|dcann-recovery-\d)`)

// isSecret reports whether a file contains a private key, encrypted or not, or a recovery sheet. It is given the file's first
// bytes.
func isSecret(start []byte) bool {
	key, err := keyfile.Parse(start)
	encryptedKey := errors.Is(err, keyfile.ErrEncrypted) && len(start) < keyfile.MaxBytes && !keyfile.IsEncryptedToAgeKey(start)
	if encryptedKey || err == nil && key.Private != nil {
		return true
	}
	text, _ := input.DecodeText(start, "") // empty for a binary file
	return secretLine.Match(text)
}
