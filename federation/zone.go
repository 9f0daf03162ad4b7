package federation

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/secure-systems-lab/go-securesystemslib/cjson"
	"github.com/theupdateframework/go-tuf/v2/metadata"
	"github.com/theupdateframework/go-tuf/v2/metadata/trustedmetadata"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
)

// The root zone is the signed list of all countries' registries. It is a repository of The Update Framework (TUF), with one file
// for each of TUF's four roles. The root lists the signing keys, and the targets file holds the hash of the list of registries. A
// board of several people signs those two files. An online key regularly signs the snapshot and the timestamp, to show that the
// zone is current. The version of a snapshot or timestamp is the Unix time at which it was signed.

// Validity periods of the zone's signed files.
const (
	BoardValidity     = 365 * 24 * time.Hour // for root and targets, which the board signs
	SnapshotValidity  = 7 * 24 * time.Hour
	TimestampValidity = 24 * time.Hour

	// maxClockSkew is how far a signer's clock may be ahead.
	maxClockSkew = time.Hour
)

// Zone is a root zone whose signatures have been verified. It may have expired. It must not be modified.
type Zone struct {
	Countries
	Version registry.ZoneVersion
	Root    *metadata.Metadata[metadata.RootType]
	Roles   [4]Role // root, targets, snapshot, timestamp

	rootText []byte // the root file that the zone was verified against
	files    []File // countries.json, targets, snapshot and timestamp, in this order
	// The field "signers" caches a *proof.Trust for each country. Zones with the same Version share the cache.
	signers *sync.Map
}

// The indexes of Zone.Roles.
const (
	rootIndex = iota
	targetsIndex
	snapshotIndex
	timestampIndex
)

// Role describes the signed file of one TUF role.
type Role struct {
	Name     string        `json:"name"`
	Version  int64         `json:"version"`
	Expires  time.Time     `json:"expires"`
	Validity time.Duration `json:"-"`
}

// Warning returns a message for the operator, with a remedy, once more than half of the role's validity has passed.
// Before that it returns "".
func (r Role) Warning(now time.Time) string {
	left := r.Expires.Sub(now)
	remedy := "dcann zone keep is not running, or its files do not reach this machine"
	if r.Validity == BoardValidity {
		remedy = "the board must sign again (dcann zone propose --renew)"
	}

	switch at := r.Expires.UTC().Format(time.RFC3339); {
	case left <= 0:
		return fmt.Sprintf("the zone's %s expired at %s: %s", r.Name, at, remedy)
	case left < r.Validity/2:
		return fmt.Sprintf("the zone's %s expires in %s, at %s: %s", r.Name, Countdown(left), at, remedy)
	}
	return ""
}

// Countdown formats a remaining time in days, hours or minutes.
func Countdown(timeLeft time.Duration) string {
	switch {
	case timeLeft >= 48*time.Hour:
		return fmt.Sprintf("%d days", timeLeft/(24*time.Hour))
	case timeLeft >= 2*time.Hour:
		return fmt.Sprintf("%d hours", timeLeft/time.Hour)
	}
	return fmt.Sprintf("%d min", timeLeft/time.Minute)
}

// Timestamp returns the version and expiry of timestamp.json.
func (z *Zone) Timestamp() Role { return z.Roles[timestampIndex] }

func (z *Zone) timestampText() []byte { return z.files[len(z.files)-1].Text }

// Warnings returns the non-empty warnings of all roles.
func (z *Zone) Warnings(now time.Time) (warnings []string) {
	for _, r := range z.Roles {
		if w := r.Warning(now); w != "" {
			warnings = append(warnings, w)
		}
	}
	return warnings
}

// Signers returns the parsed result of Countries.TrustFile: the keys that must sign a country's transparency log. It returns the
// same pointer until the board changes the zone.
func (z *Zone) Signers(c *Country) (*proof.Trust, error) {
	if cached, ok := z.signers.Load(c.Code); ok {
		return cached.(*proof.Trust), nil
	}

	trust, err := proof.ParseTrust(z.TrustFile(c))
	if err != nil {
		return nil, err
	}
	trust = trust.InZone(&proof.Zone{Accreditation: c.Accreditation, Ever: z.ever})
	cached, _ := z.signers.LoadOrStore(c.Code, trust)
	return cached.(*proof.Trust), nil
}

// The method ever implements proof.Zone.Ever. It returns all log keys that a country has ever had, or nil for an unknown country.
func (z *Zone) ever(code registry.Country) *proof.Trust {
	c := z.Find(code)
	if c == nil {
		return nil
	}

	known, ok := z.signers.Load("ever " + code) // the prefix is needed because Zone.Signers uses the same cache
	if !ok {
		trust, _ := proof.ParseLogs([]byte(c.EverLines())) // cannot fail: Countries.Validate has parsed the same lines
		known, _ = z.signers.LoadOrStore("ever "+code, trust)
	}
	return known.(*proof.Trust)
}

// maxRoots limits how many new roots one refresh fetches (TUF 5.3.3). The next refresh continues from there.
const maxRoots = 1024

// Roots returns the trusted root, followed by all later roots that the source has. Each later root must be signed by both the
// previous board and the new one. On an error, Roots still returns the roots that were valid.
func Roots(ctx context.Context, trustedRoot []byte, source Source) (rootChain []File, err error) {
	return rootsUpTo(ctx, trustedRoot, source, maxRoots)
}

// rootsUpTo is Roots with a limit for the number of new roots (TUF 5.3.2 to 5.3.7, and 5.3.9).
func rootsUpTo(ctx context.Context, trusted []byte, from Source, limit int) (chain []File, err error) {
	defer recoverMalformed(&err)
	t, err := trustedmetadata.New(trusted)
	if err != nil {
		if refused := refusedFile("the trusted root", trusted, err); errors.Is(refused, errLaterSpec) {
			return nil, invalid("%v", refused)
		}
		return nil, invalid("expected a root file of the zone, such as 1.root.json, signed by its own board: %v", err)
	}

	text := trusted
	for {
		chain = append(chain, File{RoleFile(metadata.ROOT, t.Root.Signed.Version), text})
		if len(chain) > limit {
			return chain, nil
		}

		name := RoleFile(metadata.ROOT, t.Root.Signed.Version+1)
		text, err = Read(ctx, from, name)
		if isAbsent(err) {
			return chain, nil
		}
		if err != nil {
			return chain, err
		}

		if _, err := t.UpdateRoot(text); err != nil {
			return chain, refusedFile(name, text, err)
		}
	}
}

// HasRoot reports whether d contains the given root file. It compares only the signed content, not the formatting.
func (d Dir) HasRoot(rootFile []byte) bool {
	var err error
	defer recoverMalformed(&err)
	wanted, err := trustedmetadata.New(rootFile)
	if err != nil {
		return false
	}

	text, _ := Read(context.Background(), d, RoleFile(metadata.ROOT, wanted.Root.Signed.Version))
	stored, err := trustedmetadata.New(text)
	return err == nil && Digest(stored.Root.Signed) == Digest(wanted.Root.Signed)
}

// recoverMalformed turns a panic into an error, and must be deferred. The go-tuf library panics on some files with null fields.
func recoverMalformed(err *error) {
	if p := recover(); p != nil {
		*err = unverifiable("a file of the zone lacks a required field: %v", p)
	}
}

// Verify fetches and verifies the zone at a source, starting from a trusted root, as a client without a local copy does.
func Verify(ctx context.Context, trustedRoot []byte, source Source, now time.Time) (*Zone, error) {
	roots, err := Roots(ctx, trustedRoot, source)
	if err != nil {
		return nil, err
	}

	z, err := Open(ctx, roots[len(roots)-1].Text, source)
	if err != nil {
		return nil, err
	}
	return z, z.CheckTime(now)
}

// OpenOwn is like Open, for a directory that only the caller writes to. An interrupted write may have stored a new root, but left
// the other files of an older root. OpenOwn therefore tries the roots from newest to oldest, and returns the first zone that
// verifies. If no zone verifies, OpenOwn returns the error for the newest root.
func OpenOwn(rootChain []File, ownDir Dir) (z *Zone, newestRootErr error) {
	for _, root := range slices.Backward(rootChain) {
		z, err := Open(context.Background(), root.Text, ownDir)
		if err == nil {
			return z, nil
		}
		newestRootErr = cmp.Or(newestRootErr, err)
	}
	return nil, newestRootErr
}

// RootMember is the name of a custom JSON field in the targets file. Its value is the Digest of the root that the targets were
// signed for. Without this field, a source could withhold a new root unnoticed. If the new root replaces only one board member,
// the new targets may still have enough signatures to verify against the old root.
const RootMember = "x-dcann-root"

// Digest returns the SHA-256 of the signed part of a file, in hexadecimal. A hash of the whole file would not be a stable
// identifier, because anyone can change the whitespace or drop a surplus signature.
func Digest(signedMetadata any) string {
	text, _ := cjson.EncodeCanonical(signedMetadata) // cannot fail: signing or verifying has encoded the same value
	return fmt.Sprintf("%x", sha256.Sum256(text))
}

// CheckTime rejects a zone if one of its files has expired, is valid for too long or too short a time, or has an
// implausible version. The error's kind is Unverifiable.
func (z *Zone) CheckTime(now time.Time) error {
	for _, r := range z.Roles {
		switch {
		case !r.Expires.After(now):
			return unverifiable("%s", r.Warning(now))
		case r.Expires.Sub(now) > r.Validity+maxClockSkew:
			return unverifiable("the zone's %s is valid until %s, which is too far ahead: expected at most %s from now; "+
				"check the clocks of this machine and of the signer",
				r.Name, r.Expires.Format(time.RFC3339), Countdown(r.Validity))
		case r.Version < 1 || r.Version > now.Add(maxClockSkew).Unix():
			return unverifiable("the zone's %s has the implausible version %d: it must not exceed the current Unix time",
				r.Name, r.Version)
		case r.Expires.Sub(time.Unix(r.Version, 0)) < r.Validity-maxClockSkew:
			// The version of a snapshot or timestamp is the time of signing. Without this check, a thief of the online key could
			// sign a file that expires at once, and so take the zone out of service. Root and targets always pass the check,
			// because their versions are small numbers, which correspond to Unix times far in the past.
			return unverifiable("the zone's %s expires at %s, too soon after it was signed: expected it to be valid for %s",
				r.Name, r.Expires.Format(time.RFC3339), Countdown(r.Validity))
		}
	}
	return nil
}

// ErrSplit means that the board has signed two different zones with the same version. Its kind is Unverifiable.
var ErrSplit = unverifiable("the zone is split into conflicting versions")

// CheckBoardFollows checks that the board-signed files of z (root and targets) are a valid continuation of previousZone. It fails
// if z's files are older than those of previousZone, or conflict with them. previousZone may be nil. The error's kind is
// Unverifiable.
func (z *Zone) CheckBoardFollows(previousZone *Zone) error {
	switch {
	case previousZone == nil || z.Version == previousZone.Version:
		return nil
	case z.Version.Contradicts(previousZone.Version):
		return fmt.Errorf("%w: the board has signed both %s and %s", ErrSplit, previousZone.Version.Text(), z.Version.Text())
	case !z.Version.After(previousZone.Version):
		return unverifiable("the zone was rolled back to root version %d and targets version %d: expected at least %d and %d",
			z.Version.Root.Version, z.Version.Targets.Version, previousZone.Version.Root.Version, previousZone.Version.Targets.Version)
	}
	if err := z.CheckFollows(previousZone.Countries); err != nil {
		return unverifiable("%v", err)
	}
	return nil
}
