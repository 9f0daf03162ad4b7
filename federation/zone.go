package federation

import (
	"cmp"
	"context"
	"crypto/sha256"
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

// How long the files are valid (DESIGN 14).
const (
	BoardValidity     = 365 * 24 * time.Hour // of root and targets
	SnapshotValidity  = 7 * 24 * time.Hour
	TimestampValidity = 24 * time.Hour

	// clockSlack is how far a signer's clock may be ahead.
	maxClockSkew = time.Hour
)

// Zone is a root zone whose signatures are good. It may have expired. It must not be modified.
type Zone struct {
	Countries
	Version registry.ZoneVersion
	Root    *metadata.Metadata[metadata.RootType]
	Roles   [4]Role // root, targets, snapshot, timestamp

	files   []File    // all but the root; the timestamp is last
	signers *sync.Map // *proof.Trust by country; shared with zones of the same Version
}

// Role is one signed file.
type Role struct {
	Name     string        `json:"name"`
	Version  int64         `json:"version"`
	Expires  time.Time     `json:"expires"`
	Validity time.Duration `json:"-"`
}

// Warning says in plain words that more than half of the validity is over, and what helps. Before that it is
// "".
func (r Role) Warning(now time.Time) string {
	left := r.Expires.Sub(now)
	remedy := "dcann zone keep does not run, or its files do not get here"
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

// Countdown returns a time that is left, in days or hours or minutes.
func Countdown(left time.Duration) string {
	switch {
	case left >= 48*time.Hour:
		return fmt.Sprintf("%d days", left/(24*time.Hour))
	case left >= 2*time.Hour:
		return fmt.Sprintf("%d hours", left/time.Hour)
	}
	return fmt.Sprintf("%d min", left/time.Minute)
}

// Timestamp returns the role of timestamp.json.
func (z *Zone) Timestamp() Role { return z.Roles[3] }

func (z *Zone) timestampText() []byte { return z.files[len(z.files)-1].Text }

// Warnings returns those of all roles.
func (z *Zone) Warnings(now time.Time) (all []string) {
	for _, r := range z.Roles {
		if w := r.Warning(now); w != "" {
			all = append(all, w)
		}
	}
	return all
}

// Signers returns Countries.TrustFile, parsed. It is the same value for as long as the board changes nothing.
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

// ever implements proof.Zone.Ever.
func (z *Zone) ever(code registry.Country) *proof.Trust {
	c := z.Find(code)
	if c == nil {
		return nil
	}
	known, ok := z.signers.Load("ever " + code)
	if !ok {
		trust, _ := proof.ParseLogs([]byte(c.EverLines())) // Validate has parsed it
		known, _ = z.signers.LoadOrStore("ever "+code, trust)
	}
	return known.(*proof.Trust)
}

// maxRoots is how many new roots are taken at a time (TUF 5.3.3). The next refresh takes more.
const maxRoots = 1024

// Roots returns a trusted root and the later roots of a source. Each must be signed by the previous board and
// the new one. Beside an error, it returns the roots that were good.
func Roots(ctx context.Context, trusted []byte, from Source) (chain []File, err error) {
	return rootsUpTo(ctx, trusted, from, maxRoots)
}

// rootsUpTo has the steps 5.3.2 to 5.3.7 and 5.3.9 of the workflow. It takes at most so many new roots.
func rootsUpTo(ctx context.Context, trusted []byte, from Source, limit int) (chain []File, err error) {
	defer recoverMalformed(&err)
	t, err := trustedmetadata.New(trusted)
	if err != nil {
		return nil, invalid("expected a root file of the zone, such as 1.root.json, signed by its own board: %v", err)
	}
	if err := checkSpec("the trusted root", t.Root.Signed.SpecVersion); err != nil {
		return nil, invalid("%v", err)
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
			return chain, unverifiable("%s: %v", name, err)
		}
		if err := checkSpec(name, t.Root.Signed.SpecVersion); err != nil {
			return chain, err
		}
	}
}

// HasRoot reports whether the directory has this root, however its file is laid out.
func (d Dir) HasRoot(root []byte) bool {
	var err error
	defer recoverMalformed(&err)
	pinned, err := trustedmetadata.New(root)
	if err != nil {
		return false
	}
	text, _ := Read(context.Background(), d, RoleFile(metadata.ROOT, pinned.Root.Signed.Version))
	own, err := trustedmetadata.New(text)
	return err == nil && Digest(own.Root.Signed) == Digest(pinned.Root.Signed)
}

// malformed turns a panic into an error. go-tuf follows null members of a file without a check.
func recoverMalformed(err *error) {
	if p := recover(); p != nil {
		*err = unverifiable("a file of the zone lacks a required field: %v", p)
	}
}

// Verify reads and checks the zone at a source as a newcomer does, from a trusted root on.
func Verify(ctx context.Context, root []byte, from Source, now time.Time) (*Zone, error) {
	roots, err := Roots(ctx, root, from)
	if err != nil {
		return nil, err
	}
	z, err := Open(ctx, roots[len(roots)-1].Text, from)
	if err != nil {
		return nil, err
	}
	return z, z.CheckTime(now)
}

// OpenOwn is Open for a directory that only the caller writes to. Its newest roots may have come before the
// files that fit them, so the newest root under which there is a zone counts.
func OpenOwn(roots []File, d Dir) (z *Zone, first error) {
	for _, root := range slices.Backward(roots) {
		z, err := Open(context.Background(), root.Text, d)
		if err == nil {
			return z, nil
		}
		first = cmp.Or(first, err)
	}
	return nil, first
}

// RootMember is the member of targets that has the Digest of their root. Otherwise the newest root could be
// left out unnoticed, as long as enough of its members were in the one before.
const RootMember = "x-dcann-root"

// Digest returns the SHA-256 of the signed part of a file, in hexadecimal. The hash of the file would not do:
// anybody can change its spaces, or drop a spare signature.
func Digest(signed any) string {
	text, _ := cjson.EncodeCanonical(signed) // signing or verifying has done the same
	return fmt.Sprintf("%x", sha256.Sum256(text))
}

// CheckTime refuses a zone of which a file has expired, is valid for too long or too short, or has an absurd
// version. The error's kind is Unverifiable.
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
			return unverifiable("the zone's %s has the implausible version %d: it must not exceed the current Unix time", r.Name, r.Version)
		case r.Expires.Sub(time.Unix(r.Version, 0)) < r.Validity-maxClockSkew: // a stolen online key must not end the zone at once
			return unverifiable("the zone's %s expires at %s, too soon after it was signed: expected it to be valid for %s",
				r.Name, r.Expires.Format(time.RFC3339), Countdown(r.Validity))
		}
	}
	return nil
}

// ErrSplit says that there are two zones of one version. Its kind is Unverifiable.
var ErrSplit = unverifiable("the zone is split into conflicting versions")

// CheckBoardFollows refuses a zone in which the board's files are older than in an earlier one, or contradict
// it. earlier can be nil. The error's kind is Unverifiable.
func (z *Zone) CheckBoardFollows(earlier *Zone) error {
	switch {
	case earlier == nil || z.Version == earlier.Version:
		return nil
	case z.Version.Contradicts(earlier.Version):
		return fmt.Errorf("%w: the board has signed both %s and %s", ErrSplit, earlier.Version.Text(), z.Version.Text())
	case !z.Version.After(earlier.Version):
		return unverifiable("the zone was rolled back to root version %d and targets version %d: expected at least %d and %d",
			z.Version.Root.Version, z.Version.Targets.Version, earlier.Version.Root.Version, earlier.Version.Targets.Version)
	}
	if err := z.CheckFollows(earlier.Countries); err != nil {
		return unverifiable("%v", err)
	}
	return nil
}
