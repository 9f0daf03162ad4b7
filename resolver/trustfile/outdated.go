package trustfile

import (
	"fmt"
	"slices"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/resolver"
)

// remembered is how long an unknown log is reported without a further lookup. It is above the resolver's longest backoff.
const remembered = 15 * time.Minute

// unknownLog records that a registry has answered from a log that these signers lack.
type unknownLog struct {
	signers *proof.Trust
	seen    time.Time
}

// Observe takes the calls of resolver.Options.OnFetch. Cached answers hide an outdated file from the callers of a resolver.
func (f *File) Observe(country registry.Country, failure *resolver.Error) {
	switch {
	case failure == nil || failure.Kind == resolver.Absent:
		f.unknown.Delete(country)
	case failure.UnknownLog:
		f.unknown.Store(country, unknownLog{f.Signers(), time.Now()})
	}
}

// Warnings says if the file has become unusable, or if Observe has found that it lacks a log.
func (f *File) Warnings() []string {
	warnings := f.watched.Warnings("trust")
	for country, value := range f.unknown.Range {
		log := value.(unknownLog)
		if log.signers == f.Signers() && time.Since(log.seen) < remembered {
			warnings = append(warnings, fmt.Sprintf("the trust file lacks the log from which country %s now answers, "+
				"as after a restore: get the new trust file from that registry's operator", country))
		}
	}

	slices.Sort(warnings)
	return warnings
}
