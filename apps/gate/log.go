package gate

import (
	"context"
	"log/slog"
	"regexp"

	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/registry"
)

// PassportAlias returns the hash that replaces a passport ID in the server log and the revocation journal. Neither may contain
// the ID itself, because both are kept after a customer is erased.
func PassportAlias(passport registry.ID) string { return rows.PassportAlias(passport) }

// didRedactingHandler is a slog.Handler that replaces DIDs in the attributes "error" and "row" with their aliases.
type didRedactingHandler struct {
	slog.Handler
	provider registry.ID // the one DID that is not replaced
}

var identifierPattern = regexp.MustCompile(`did:dcann:[a-z]{2}:[a-z2-7]+`)

func (h didRedactingHandler) Handle(ctx context.Context, r slog.Record) error {
	clean := slog.NewRecord(r.Time, r.Level, r.Message, r.PC)
	for a := range r.Attrs {
		if a.Key == "error" || a.Key == "row" {
			a.Value = slog.StringValue(identifierPattern.ReplaceAllStringFunc(a.Value.String(), h.replace))
		}
		clean.AddAttrs(a)
	}
	return h.Handler.Handle(ctx, clean)
}

func (h didRedactingHandler) replace(id string) string {
	if id == string(h.provider) {
		return id
	}
	return rows.HashedAlias(id)
}
