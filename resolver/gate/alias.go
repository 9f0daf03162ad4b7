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

// The gate's log and its journal (a file of revocations and deletions) outlive an erased customer. So they must not contain
// passport identifiers or file names. They contain aliases instead, which are hashes.

// alias returns the hash that stands for a passport, a customer's folder or a file name.
func alias(parts ...string) string {
	sum := sha256.Sum256([]byte("dcann-journal\x00" + strings.Join(parts, "\x00")))
	return fmt.Sprintf("%x", sum[:16])
}

// Alias returns the hash that stands for a passport in a gate's log and journal, which outlive an erased customer.
func Alias(passport registry.ID) string { return alias(string(passport)) }

// aliasHandler is a slog.Handler that replaces the identifiers in the attributes "error" and "row" by their aliases.
type aliasHandler struct {
	slog.Handler
	provider registry.ID // is not replaced
}

var identifierPattern = regexp.MustCompile(`did:dcann:[a-z]{2}:[a-z2-7]+`)

func (h aliasHandler) Handle(ctx context.Context, r slog.Record) error {
	clean := slog.NewRecord(r.Time, r.Level, r.Message, r.PC)
	for a := range r.Attrs {
		if a.Key == "error" || a.Key == "row" {
			a.Value = slog.StringValue(identifierPattern.ReplaceAllStringFunc(a.Value.String(), h.replace))
		}
		clean.AddAttrs(a)
	}
	return h.Handler.Handle(ctx, clean)
}

func (h aliasHandler) replace(id string) string {
	if id == string(h.provider) {
		return id
	}
	return alias(id)
}
