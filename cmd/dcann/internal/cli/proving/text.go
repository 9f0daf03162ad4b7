package proving

import (
	"fmt"
	"slices"
	"strings"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/resolver"
)

// ProofOfRecordOnly returns the proof of the record alone. By contrast, r.Proof also covers providers in other countries, so its
// time can be earlier than the record's.
func ProofOfRecordOnly(r *resolver.Result) resolver.Proof {
	if own, ok := r.Proofs[r.ID]; ok {
		return own
	}
	return r.Proof
}

// proofLines describes the proof of the record, and then that of each provider in another country.
func proofLines(r *resolver.Result) []string {
	proved := "record and complete history"
	if r.Status == registry.Erased {
		proved = "the erasure"
	}
	lines := describeProof(proved, ProofOfRecordOnly(r))

	var providers []registry.ID
	strands := map[registry.ID][]string{}
	for _, s := range r.Strands {
		if _, ok := r.Proofs[s.Provider]; !ok {
			continue
		}
		if !slices.Contains(providers, s.Provider) {
			providers = append(providers, s.Provider)
		}
		strands[s.Provider] = append(strands[s.Provider], s.ID)
	}
	for _, id := range providers {
		lines = append(lines, describeProof("provider of "+strings.Join(strands[id], ", "), r.Proofs[id])...)
	}

	if r.Proof.ZoneStale {
		lines = append(lines, "WARNING: the root zone was not confirmed for over a day (zoneStale)")
	}
	return lines
}

func describeProof(subject string, p resolver.Proof) []string {
	cosigned := fmt.Sprintf("cosigned by the quorum %q", p.Quorum)
	if p.Quorum == "none" {
		cosigned = "no witness cosignature required"
	}

	lines := []string{
		fmt.Sprintf("%s, as of %s", subject, p.AsOf),
		fmt.Sprintf("log %s at size %d, %s", p.Origin, p.Size, cosigned),
	}
	if p.Restarted != "" {
		lines = append(lines, fmt.Sprintf("WARNING: a restore has ended the registry's log %s, and may have lost changes", p.Restarted))
	}
	return lines
}
