package rollback

import (
	"slices"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/proof"
)

// RemovedKeys has the accreditation keys that a country's policies have removed, with the time of each removal.
type RemovedKeys map[jws.Multikey]registry.Millis

// SignedLastStatus reports whether the last status in entries was signed by one of the keys, and logged after that key's
// removal. Statuses from before the removal stay valid, as they did under the lost policy.
func (r RemovedKeys) SignedLastStatus(entries []proof.Entry) bool {
	for _, e := range slices.Backward(entries) {
		if status, err := registry.ReplayStatus([]byte(e.JWS)); err == nil {
			since, removed := r[status.Signer]
			return removed && e.Time >= since
		}
	}
	return false
}

// Replay adds the keys that these policies remove, and deletes the keys that they list again. listed has the initial keys.
func (r RemovedKeys) Replay(listed []jws.Multikey, policies []proof.Entry) error {
	for _, e := range policies {
		p, err := registry.ParseSignedPolicy([]byte(e.JWS))
		if err != nil {
			return err
		}
		for _, k := range listed {
			r[k] = e.Time
		}
		listed = p.Accreditation
		for _, k := range listed {
			delete(r, k)
		}
	}
	return nil
}
