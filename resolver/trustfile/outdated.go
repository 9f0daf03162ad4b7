package trustfile

import (
	"fmt"
	"slices"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/resolver"
)

// remembered is how long the warning about an unknown log stays active after the last fetch that saw that log. This time is
// longer than the resolver's longest backoff, so the warning does not disappear between retries.
const remembered = 15 * time.Minute

// unknownLog records that a registry's response came from a log that the trust file does not list.
type unknownLog struct {
	signers *proof.Trust
	seen    time.Time
}

// ObserveFetch detects that the trust file lacks a registry's current log. Use it as resolver.Options.OnFetch. Checking the
// results of lookups is not enough, because a cached result does not reveal that the file is outdated.
func (f *File) ObserveFetch(country registry.Country, failure *resolver.Error) {
	switch {
	case failure == nil || failure.Kind == resolver.Absent:
		f.unknown.Delete(country)
	case failure.UnknownLog:
		f.unknown.Store(country, unknownLog{f.Trust(), time.Now()})
	}
}

// Warnings returns warnings for the operator if the file has become unusable, or if ObserveFetch has found a log that the file
// does not list.
func (f *File) Warnings() []string {
	warnings := f.watched.Warnings("trust")
	for country, value := range f.unknown.Range {
		log := value.(unknownLog)
		if log.signers == f.Trust() && time.Since(log.seen) < remembered {
			warnings = append(warnings, fmt.Sprintf("the trust file lacks the log from which country %s now answers, "+
				"as after a restore: get the new trust file from that registry's operator", country))
		}
	}

	slices.Sort(warnings)
	return warnings
}
