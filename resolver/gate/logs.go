package gate

import (
	"context"
	"crypto/sha256"
	"fmt"
	"log/slog"
	"regexp"
	"strings"

	"github.com/dcann/dcann/registry"
)

// alias stands for a passport, a place or a file's name in the journal, which outlives them.
func alias(parts ...string) string {
	sum := sha256.Sum256([]byte("dcann-journal\x00" + strings.Join(parts, "\x00")))
	return fmt.Sprintf("%x", sum[:16])
}

// Alias returns the hash that stands for a passport in a gate's log and journal, which outlive an erased customer.
func Alias(passport registry.ID) string { return alias(string(passport)) }

// aliasing is a log that has aliases in place of the identifiers in errors and in the keys of rows.
type aliasing struct {
	slog.Handler
	provider registry.ID // stays as it is
}

var identifierPattern = regexp.MustCompile(`did:dcann:[a-z]{2}:[a-z2-7]+`)

func (h aliasing) Handle(ctx context.Context, r slog.Record) error {
	clean := slog.NewRecord(r.Time, r.Level, r.Message, r.PC)
	for a := range r.Attrs {
		if a.Key == "error" || a.Key == "row" {
			a.Value = slog.StringValue(identifierPattern.ReplaceAllStringFunc(a.Value.String(), h.replace))
		}
		clean.AddAttrs(a)
	}
	return h.Handler.Handle(ctx, clean)
}

func (h aliasing) replace(id string) string {
	if id == string(h.provider) {
		return id
	}
	return alias(id)
}
