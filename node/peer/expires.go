package peer

import "time"

// Expires returns when the certificate in use expires. If Reload has refused a changed file, the earlier certificate is
// still in use.
func (m *Mesh) Expires() time.Time { return m.identity.Load().pair.Leaf.NotAfter }
