package federation

import (
	"bytes"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/theupdateframework/go-tuf/v2/metadata"
	"github.com/theupdateframework/go-tuf/v2/metadata/trustedmetadata"

	"github.com/dcann/dcann/registry"
)

// This file fetches and verifies the root zone, the signed list of all registries (countries.json). The zone is a repository
// of The Update Framework (TUF). A board of several people signs its root and targets files, and an online key regularly
// signs its snapshot and timestamp, the "online files". The version of an online file is the Unix time of its signing. The
// zone is "split" if the board has signed two different files with the same version.
//
// The code follows the client workflow of the TUF specification 1.0.34. Numbers such as 5.3.10 refer to its steps. It
// deviates from the specification as follows:
//
//   - Rollback (5.4.3, 5.5.5) and expiry (5.4.4, 5.5.6, 5.6.5) are checked after all files are fetched. The same code can
//     therefore open a stored zone that has expired. It can also detect a split (ErrSplit), which only the later files reveal.
//   - A timestamp that has the trusted version number but different content is discarded (5.4.3.1). Such a
//     timestamp means that someone else has the online key. The files that it names are therefore still fetched, so that
//     any errors in them are reported.
//   - Files are persisted at the end, under the names by which they are served, so that the local copy can itself be a
//     source. Valid roots are always persisted (5.3.8). The other files (5.4.5, 5.5.7, 5.6.6, 5.7.3) are accepted all
//     together or not at all.
//   - The timestamp may be requested before the root is checked, but is used only after that check (earlytimestamp.go).
//   - Consistent snapshots are required (5.3.12), and delegations are not followed (5.6.7).

// An update is one run of the TUF client workflow against one source. Numbers such as 5.1 are steps in the TUF specification.
type update struct {
	start   time.Time // 5.1: every check uses this one time
	roots   []File    // 5.2: from the pinned root to the newest trusted one; step 5.3 appends to it
	current *Zone     // the zone that is trusted so far, or nil
	from    Source
}

// The method run returns the zone to trust from now on, which may be u.current. The roots in u.roots are valid even if the method
// fails.
func (u *update) run(ctx context.Context) (*Zone, error) {
	if err := u.updateRoot(ctx); err != nil {
		return nil, err
	}

	r, err := newLoader(u.roots[len(u.roots)-1].Text, cachingSource{u.current, u.from})
	if err != nil {
		return nil, err
	}
	if root := r.root(); !root.Expires.After(u.start) { // TUF 5.3.10
		return nil, unverifiable("%s", root.Warning(u.start))
	}

	if err := r.updateTimestamp(ctx); err != nil {
		return nil, err
	}
	sameRoot := u.current != nil && u.current.Roles[rootIndex].Version == r.root().Version
	timestamp := r.files[0].Text // the only file that r has fetched so far
	if sameRoot && bytes.Equal(timestamp, u.current.timestampText()) {
		return u.current, u.current.CheckTime(u.start) // TUF 5.4.3.1: the zone is unchanged
	}

	z, err := r.loadRest(ctx)
	if err != nil {
		return nil, err
	}
	if err := u.checkRollback(z); err != nil {
		return nil, err
	}
	if err := z.CheckTime(u.start); err != nil {
		return nil, err
	}

	// TUF 5.4.3.1: discard a timestamp that differs from the trusted one but has the same version. The files that it points to
	// were fetched only to detect ErrSplit.
	if u.trustsOnlineFiles() && z.Timestamp().Version == u.current.Timestamp().Version {
		return u.current, u.current.CheckTime(u.start)
	}
	return z, nil
}

// updateRoot fetches and verifies newer roots, and appends them to u.roots (5.3.1 to 5.3.9, without persisting).
func (u *update) updateRoot(ctx context.Context) error {
	newest := len(u.roots) - 1
	later, err := Roots(ctx, u.roots[newest].Text, u.from)
	if len(later) > 0 { // later[0] is u.roots[newest] itself
		u.roots = slices.Concat(u.roots[:newest], later)
	}
	return err
}

// trustsOnlineFiles reports whether the versions of the current timestamp and snapshot can be used to detect a rollback. It
// returns false in two cases, in which the versions may be too high:
//
//   - The versions lie in the future, because this machine's clock was ahead when the files were accepted.
//   - A later root has changed the online key (5.3.11). A thief of the old key may have signed very high versions.
func (u *update) trustsOnlineFiles() bool {
	if u.current == nil {
		return false
	}
	snapshot := u.current.Roles[snapshotIndex]
	if max(snapshot.Version, u.current.Timestamp().Version) > u.start.Add(maxClockSkew).Unix() {
		return false
	}

	for _, f := range u.roots {
		root, err := metadata.Root().FromBytes(f.Text)
		if err != nil || root.Signed.Version <= u.current.Root.Signed.Version {
			continue
		}
		for _, role := range []string{metadata.TIMESTAMP, metadata.SNAPSHOT} {
			if !slices.Equal(keysOf(root, role), keysOf(u.current.Root, role)) {
				return false
			}
		}
	}
	return true
}

// keysOf returns the sorted key ids of a role.
func keysOf(root *metadata.Metadata[metadata.RootType], role string) []string {
	if r := root.Signed.Roles[role]; r != nil {
		return slices.Sorted(slices.Values(r.KeyIDs))
	}
	return nil
}

// lagsBehind is appended to errors about a source that serves an older zone. A single fetch cannot distinguish a lagging node or
// mirror from a rollback attack.
const lagsBehind = "This copy is behind, which is normal just after a change; if that lasts, it is outdated or was rolled back"

// checkRollback rejects a zone that is older than the current one (TUF 5.4.3.1, 5.4.3.2, 5.5.5). The root and targets versions
// may never decrease, even after a key rotation.
func (u *update) checkRollback(z *Zone) error {
	if u.current != nil && u.current.Version.After(z.Version) {
		return unverifiable("it has root version %d and targets version %d: expected at least %d and %d. %s",
			z.Version.Root.Version, z.Version.Targets.Version, u.current.Version.Root.Version, u.current.Version.Targets.Version, lagsBehind)
	}
	if err := z.CheckBoardFollows(u.current); err != nil || u.current == nil {
		return err
	}

	for _, i := range []int{snapshotIndex, timestampIndex} {
		r := z.Roles[i]
		was := u.current.Roles[i].Version
		if r.Version < was && u.trustsOnlineFiles() {
			return unverifiable("its %s has version %d: expected at least %d. %s", r.Name, r.Version, was, lagsBehind)
		}
	}

	// A file with a version or hash in its name must never change. A changed file would overwrite the old one in the local copy.
	// After a crash at that moment, the stored timestamp would point to a file with the wrong hash.
	for i, f := range u.current.files {
		if f.Name != TimestampFile && f.Name == z.files[i].Name && !bytes.Equal(f.Text, z.files[i].Text) {
			return unverifiable("the zone's %s has changed without a new version number, so it is rejected", f.Name)
		}
	}
	return nil
}

// Open fetches the zone and verifies it against one trusted root. It does not check expiry; see CheckTime. The error's
// kind is Unavailable or Unverifiable.
func Open(ctx context.Context, trustedRoot []byte, source Source) (*Zone, error) {
	r, err := newLoader(trustedRoot, source)
	if err != nil {
		return nil, err
	}
	if err := r.updateTimestamp(ctx); err != nil {
		return nil, err
	}
	return r.loadRest(ctx)
}

// A loader fetches the timestamp, snapshot, targets and countries.json, and verifies them against one root. The go-tuf library
// checks their signatures, hashes and versions.
type loader struct {
	trusted  *trustedmetadata.TrustedMetadata
	rootText []byte
	from     Source
	files    []File // the verified files, in reverse order of fetching
}

// newLoader returns a loader that trusts this root file.
func newLoader(root []byte, from Source) (_ *loader, err error) {
	defer recoverMalformed(&err)
	t, err := trustedmetadata.New(root)
	if err != nil {
		return nil, refusedFile("root", root, err)
	}

	if !t.Root.Signed.ConsistentSnapshot { // TUF 5.3.12
		return nil, unverifiable("version %d of the zone's root file turns consistent snapshots off: "+
			"its TUF field 'consistent_snapshot' must be true",
			t.Root.Signed.Version)
	}

	t.RefTime = time.Time{} // disables go-tuf's expiry checks; Zone.CheckTime performs them
	return &loader{trusted: t, rootText: root, from: from}, nil
}

func (r *loader) root() Role {
	return Role{metadata.ROOT, r.trusted.Root.Signed.Version, r.trusted.Root.Signed.Expires, BoardValidity}
}

// fetchFile fetches a file that must not exceed the given length. It adds the file to r.files if the "verify" function accepts
// it.
func (r *loader) fetchFile(ctx context.Context, name string, length int64, verify func([]byte) error) error {
	text, err := readAtMost(ctx, r.from, name, length)
	if err != nil {
		return err
	}

	if err := verify(text); err != nil {
		return refusedFile(name, text, err)
	}
	r.files = slices.Insert(r.files, 0, File{name, text})
	return nil
}

// updateTimestamp fetches and verifies the timestamp (5.4.1, 5.4.2).
func (r *loader) updateTimestamp(ctx context.Context) (err error) {
	defer recoverMalformed(&err)

	return r.fetchFile(ctx, TimestampFile, unknownLength, func(b []byte) error {
		_, err := r.trusted.UpdateTimestamp(b)
		return err
	})
}

// updateSnapshot fetches and verifies the snapshot that the timestamp names (5.5.1 to 5.5.4).
func (r *loader) updateSnapshot(ctx context.Context) error {
	meta := r.trusted.Timestamp.Signed.Meta["snapshot.json"]
	name := RoleFile(metadata.SNAPSHOT, meta.Version)
	return r.fetchFile(ctx, name, meta.Length, func(b []byte) error {
		const isTrusted = false // the file comes from the source, so go-tuf must check its hash
		_, err := r.trusted.UpdateSnapshot(b, isTrusted)
		return err
	})
}

// updateTargets fetches and verifies the targets that the snapshot names (5.6.1 to 5.6.4).
func (r *loader) updateTargets(ctx context.Context) error {
	meta := r.trusted.Snapshot.Signed.Meta["targets.json"]
	if meta == nil { // TUF 5.5.5
		return unverifiable("the root zone's snapshot file does not list targets.json")
	}

	name := RoleFile(metadata.TARGETS, meta.Version)
	err := r.fetchFile(ctx, name, meta.Length, func(b []byte) error {
		_, err := r.trusted.UpdateTargets(b)
		return err
	})
	if err != nil {
		return err
	}

	// As an extension to TUF, the targets file names the root that it was signed for. A mismatch reveals that the source
	// withholds the newest root.
	targets := r.trusted.Targets[metadata.TARGETS].Signed
	if targets.UnrecognizedFields[RootMember] != Digest(r.trusted.Root.Signed) {
		return unverifiable("%s was not signed for the zone's root file version %d: either a root file is missing from the source, "+
			"or a new one is still being published",
			name, r.root().Version)
	}
	return nil
}

// fetchTarget fetches, verifies and parses countries.json (5.7).
func (r *loader) fetchTarget(ctx context.Context) (c Countries, err error) {
	meta := r.trusted.Targets[metadata.TARGETS].Signed.Targets[Target]
	if meta == nil || len(meta.Hashes["sha256"]) == 0 { // TUF 5.7.2
		return c, unverifiable("the root zone's targets.json does not list %s with a SHA-256", Target)
	}

	err = r.fetchFile(ctx, TargetFile(meta.Hashes["sha256"]), meta.Length, func(b []byte) (err error) {
		if err := meta.VerifyLengthHashes(b); err != nil {
			return err
		}
		c, err = ParseCountries(b)
		return err
	})
	return c, err
}

// loadRest fetches and verifies the snapshot, the targets and countries.json, and returns the zone. Call updateTimestamp first.
func (r *loader) loadRest(ctx context.Context) (_ *Zone, err error) {
	defer recoverMalformed(&err)
	if err := r.updateSnapshot(ctx); err != nil {
		return nil, err
	}
	if err := r.updateTargets(ctx); err != nil {
		return nil, err
	}
	countries, err := r.fetchTarget(ctx)
	if err != nil {
		return nil, err
	}

	t := r.trusted
	targets := r.trusted.Targets[metadata.TARGETS].Signed
	z := &Zone{Countries: countries, Root: t.Root, rootText: r.rootText, files: r.files, signers: new(sync.Map)}
	z.Version.Root = registry.RoleVersion{Version: t.Root.Signed.Version, SHA256: Digest(t.Root.Signed)}
	z.Version.Targets = registry.RoleVersion{Version: targets.Version, SHA256: Digest(targets)}

	z.Roles = [...]Role{
		r.root(),
		{metadata.TARGETS, targets.Version, targets.Expires, BoardValidity},
		{metadata.SNAPSHOT, t.Snapshot.Signed.Version, t.Snapshot.Signed.Expires, SnapshotValidity},
		{metadata.TIMESTAMP, t.Timestamp.Signed.Version, t.Timestamp.Signed.Expires, TimestampValidity},
	}
	return z, nil
}
