package rollback

import (
	"slices"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/proof"
)

// RemovedKeys maps each accreditation key that a country's policies have removed to the time of its removal.
type RemovedKeys map[jws.Multikey]registry.Millis

// IsLastStatusSignedByRemovedKey reports whether the last accreditation status in the entries was signed by a removed key, and
// logged after that key's removal. A status that was logged before the removal stays valid, just as it would if no restore had
// lost the policy that removed the key.
func (r RemovedKeys) IsLastStatusSignedByRemovedKey(entries []proof.Entry) bool {
	for _, e := range slices.Backward(entries) {
		if status, err := registry.ReplayStatus([]byte(e.JWS)); err == nil {
			since, removed := r[status.Signer]
			return removed && e.Time >= since
		}
	}
	return false
}

// ApplyPolicies updates r from a sequence of policies. It adds a key when a policy removes that key, and deletes the key when a
// policy lists it again. keysBefore holds the accreditation keys before the first policy.
func (r RemovedKeys) ApplyPolicies(keysBefore []jws.Multikey, policies []proof.Entry) error {
	for _, e := range policies {
		p, err := registry.ParseSignedPolicy([]byte(e.JWS))
		if err != nil {
			return err
		}
		for _, k := range keysBefore {
			r[k] = e.Time
		}
		keysBefore = p.Accreditation
		for _, k := range keysBefore {
			delete(r, k)
		}
	}
	return nil
}
