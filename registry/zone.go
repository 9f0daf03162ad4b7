package registry

import (
	"fmt"
	"strings"

	"github.com/dcann/dcann/registry/jws"
)

// ZoneVersion identifies a version of the root zone by the two files that the board signs. A registry logs each version that it
// adopts, so that anyone can detect if countries were given different zones.
type ZoneVersion struct {
	Root    RoleVersion `json:"root"`
	Targets RoleVersion `json:"targets"`
}

// RoleVersion identifies one version of a root zone file, root.json or targets.json.
type RoleVersion struct {
	Version int64  `json:"version"` // starts at 1
	SHA256  string `json:"sha256"`  // hash of the canonical JSON that was signed, in hexadecimal
}

// Text returns the canonical JSON of z. The log leaf for z commits to this text.
func (z ZoneVersion) Text() string {
	return fmt.Sprintf(`{"root":{"version":%d,"sha256":"%s"},"targets":{"version":%d,"sha256":"%s"}}`,
		z.Root.Version, z.Root.SHA256, z.Targets.Version, z.Targets.SHA256)
}

// ParseZoneVersion is the inverse of ZoneVersion.Text. The error's kind is Invalid.
func ParseZoneVersion(text string) (z ZoneVersion, err error) {
	canonical := len(text) <= 256 && jws.DecodeJSON([]byte(text), &z) == nil && z.Text() == text
	if !canonical || !z.Root.valid() || !z.Targets.valid() {
		return ZoneVersion{}, invalid("zone version %.80q: expected the version and SHA-256 of the zone's files root.json "+
			"and targets.json", text)
	}
	return z, nil
}

func (r RoleVersion) valid() bool {
	return r.Version > 0 && len(r.SHA256) == 64 && strings.Trim(r.SHA256, "0123456789abcdef") == ""
}

// Contradicts reports whether z and other have different hashes for the same version of a file.
func (z ZoneVersion) Contradicts(other ZoneVersion) bool {
	return z.Root.Version == other.Root.Version && z.Root != other.Root || z.Targets.Version == other.Targets.Version && z.Targets != other.Targets
}

// After reports whether z is newer than other: one file has a higher version in z, and neither has a lower one. It returns false
// if the two contradict each other (see Contradicts).
func (z ZoneVersion) After(other ZoneVersion) bool {
	return z != other && !z.Contradicts(other) && z.Root.Version >= other.Root.Version && z.Targets.Version >= other.Targets.Version
}
