package holder

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/vault"
)

// maxPasses limits the copy passes over a folder that cannot be frozen and keeps changing.
const maxPasses = 5

// version identifies a source file's content at the time it was copied.
type version struct {
	SHA256 string `json:"sha256"`
}

// A copier copies the source folder's files to the target folder. It overwrites or deletes a target file only if it knows that
// the move created that file. If the target has a different file with the same name, the copier keeps both files. "The swap" is
// the passport update that points the strand to the target.
type copier struct {
	device         *Device
	source, target folder
	guard          func(context.Context) error // fails if another device has moved the strand

	swapped    bool // the passport points to the target, so the holder's changes to the target must be kept
	onlyCopies bool // before the swap: true if only a move has written to the target
	unchanged  bool // after the swap: the source has stayed frozen since its files were copied
	// The field "late" is true if an earlier command did the swap. In that case, a copy that is missing from the target may have
	// been deleted by the holder.
	late bool

	copied map[string]version // the versions copied in this or an earlier attempt, by source file name
	missed []string           // source files that this attempt listed but could not find
	sent   map[string]string  // digests of the files that this attempt sent, by target file name
	spared map[string]bool    // outdated copies at the target that were kept, and already reported to the user

	// The results of the last pass.
	listed  []vault.Item               // the source's files
	have    map[string]*vault.Item     // the target's files
	trash   map[string][]vault.Deleted // the target's deleted versions; nil until they are needed
	damaged []string                   // the source's files and folders that could not be copied
	// withheld lists the source files whose copies have disappeared from the target. They are not copied again, because the
	// holder may have deleted them.
	withheld []string
	lossy    bool // the source may have lost files, so the target may have the only remaining copy
}

// untilEqual repeats copier.pass until a pass finds no difference in names, sizes or digests.
func (c *copier) untilEqual(ctx context.Context) error {
	for range maxPasses {
		if changed, err := c.pass(ctx); !changed || err != nil {
			return err
		}
	}
	return c.errRestless()
}

func (c *copier) errRestless() error {
	return registry.Errorf(registry.Unavailable, "the copy cannot finish, "+
		"because the files of strand %s keep changing at the vault %s", c.source.strand, c.source.vault)
}

func (c *copier) errNotKept() error {
	return registry.Errorf(registry.Conflict, "the vault %s does not keep this file as it was sent. "+
		"It might treat upper and lower case in file names as the same: rename the file, or choose another vault", c.target.vault)
}

func (c *copier) list(ctx context.Context) ([]vault.Item, error) {
	c.have = nil
	c.trash = nil
	c.withheld = nil

	files, incomplete, err := c.source.list(ctx)
	if err != nil {
		return nil, err
	}
	lossy, err := c.source.mayLack(ctx, files)
	if err != nil {
		return nil, err
	}
	c.listed = files
	c.damaged = incomplete
	c.lossy = lossy || incomplete != nil

	if err := c.listTarget(ctx); err != nil {
		return nil, err
	}

	// Call c.guard after listing, so that a listing made after another device's swap is rejected.
	return files, c.guard(ctx)
}

func (c *copier) listTarget(ctx context.Context) error {
	there, err := c.target.Files(ctx, c.target.path)
	c.have = make(map[string]*vault.Item, len(there))
	for i := range there {
		c.have[there[i].Name] = &there[i]
	}
	return err
}

// pass compares both folders once, and copies the files that differ.
func (c *copier) pass(ctx context.Context) (changed bool, _ error) {
	defer func() {
		c.have = nil
		c.trash = nil
	}()

	files, err := c.list(ctx)
	if err == nil && !c.swapped {
		changed, err = c.dropStale(ctx, files)
	}
	if err != nil {
		return false, err
	}

	bring := c.copyBeforeSwap
	if c.swapped {
		bring = c.copyAfterSwap
	}
	for _, f := range files {
		switch did, err := bring(ctx, f); {
		case errors.Is(err, errVanished) && !slices.Contains(c.missed, f.Name): // the next listing shows whether the file was deleted
			c.missed = append(c.missed, f.Name)
			changed = true
		case errors.Is(err, errVanished), c.source.lost(ctx, err, f, files):
			c.damaged = append(c.damaged, f.Name)
			if c.have[f.Name] == nil && c.copied[f.Name] == (version{}) {
				c.copied[f.Name] = version{neverCopied}
			}
		case err != nil:
			return false, fmt.Errorf("copy %s/%s: %w", c.source.strand, f.Name, err)
		default:
			changed = changed || did
		}
	}
	return changed, nil
}

// safeToDelete returns the source's files that have been copied, and the names of the files that must stay. Call it after the
// last pass.
//
// Damaged files must stay. So must a file in c.withheld that this device has no record of copying: an earlier listing may have
// omitted that file, so that it never reached the target.
func (c *copier) safeToDelete() (files []vault.Item, left []string) {
	left = slices.Clone(c.damaged)
	for _, name := range c.withheld {
		if c.copied[name] == (version{}) {
			left = append(left, name)
		}
	}

	slices.Sort(left)
	for _, f := range c.listed {
		if _, isLeft := slices.BinarySearch(left, f.Name); !isLeft {
			files = append(files, f)
		}
	}
	return files, left
}

// copyBeforeSwap copies one file to the target, if needed, while the passport still points to the source.
func (c *copier) copyBeforeSwap(ctx context.Context, f vault.Item) (changed bool, _ error) {
	if c.have[f.Name] == nil {
		return true, c.copy(ctx, f, f.Name)
	}

	want, there, err := c.digests(ctx, f)
	replaceable := c.onlyCopies || there == c.copied[f.Name].SHA256 || c.sent[f.Name] != ""
	switch {
	case err != nil:
		return false, err
	case there == want:
		c.copied[f.Name] = version{want}
		return false, nil
	case there == unreadable, replaceable && !c.lossy:
	case c.have[conflictName(f.Name, there)] == nil:
		other := conflictName(f.Name, there)
		c.device.say("WARNING: %s already has a different version of %s/%s: that version is saved as %s",
			c.target.vault, c.target.strand, f.Name, other)
		if _, err := c.transfer(ctx, c.target, *c.have[f.Name], other); err != nil {
			return false, err
		}
	}
	return true, c.copy(ctx, f, f.Name)
}

// copyAfterSwap copies one file to the target, if needed, once the passport points to the target. By then the holder may have
// changed or deleted the target's copy.
func (c *copier) copyAfterSwap(ctx context.Context, f vault.Item) (changed bool, _ error) {
	want, there, err := c.digests(ctx, f)
	if err != nil || there == want {
		return false, err
	}
	if replaced, err := c.replacedByHolder(ctx, f, want); replaced || err != nil {
		return false, err
	}

	was := c.copied[f.Name].SHA256
	copiedBefore := was == want || c.unchanged && was == ""
	if there == "" && !f.Damaged && copiedBefore {
		if c.late {
			// The holder may have deleted the copy, or another device may have skipped the file as corrupt. Download the file to
			// find out whether it is corrupt.
			if _, err := c.source.readDigest(ctx, f); err != nil {
				return false, vanished(err)
			}
			c.withheld = append(c.withheld, f.Name)
			return false, nil
		}
		c.device.say("WARNING: %s no longer has %s/%s, so it is copied again. If you had deleted it, delete it once more",
			c.target.vault, c.target.strand, f.Name)
	}

	outdatedCopy := there == was && !c.lossy
	// If the target lists the right digest but its content has a different one, the copy is corrupt and must be replaced.
	if there == "" || outdatedCopy || c.have[f.Name].SHA256 == want {
		return true, c.copy(ctx, f, f.Name)
	}

	other := conflictName(f.Name, want)
	there, err = c.targetDigest(ctx, other)
	if err != nil || there == want {
		return false, err
	}
	c.device.say("WARNING: %s/%s has changed at both vaults: the version from %s is saved as %s", c.source.strand, f.Name,
		c.source.vault, other)
	return true, c.copy(ctx, f, other)
}

// replacedByHolder reports whether the target's trash shows that the holder has deleted or overwritten this version. If the
// version is not in the trash, the target may simply have lost it.
func (c *copier) replacedByHolder(ctx context.Context, f vault.Item, want string) (bool, error) {
	noted := c.copied[f.Name].SHA256 == want
	if !noted && !c.unchanged {
		return false, nil
	}
	// A source without a trash uses an upstream, whose listing may omit a file. The move then deletes the target's copy as stale.
	// In that case, finding the copy in the target's trash does not prove that the holder deleted it.
	if hasNoTrash(c.source.Session) && (!noted || c.have[f.Name] == nil) {
		return false, nil
	}
	if c.trash == nil {
		var err error
		if c.trash, err = c.target.deletedFiles(ctx); err != nil {
			return false, err
		}
	}
	return slices.ContainsFunc(c.trash[f.Name], func(d vault.Deleted) bool {
		return d.Size == f.Size && (d.SHA256 == want || d.SHA256 == "" && noted)
	}), nil
}

// differences returns the names of the source's files that are missing or different at the target.
func (c *copier) differences(ctx context.Context) (names []string, _ error) {
	files, err := c.list(ctx)
	if err != nil {
		return nil, err
	}

	for _, f := range files {
		want, there, err := c.digests(ctx, f)
		if err != nil && !errors.Is(err, vault.Damaged) && !errors.Is(err, errVanished) {
			return nil, err
		}
		if err != nil || there != want {
			names = append(names, f.Name)
		}
	}
	return names, nil
}

func conflictName(name, digest string) string { return fmt.Sprintf("%s.conflict-%.8s", name, digest) }

// unreadable is the placeholder digest of a corrupt file at the target.
const unreadable = "unreadable"

// neverCopied is the placeholder digest recorded for a file that was corrupt at the source.
const neverCopied = "none"

// errVanished means that a file in the source's listing no longer exists.
var errVanished = errors.New("the file was listed at the old vault, but is no longer there")

func vanished(err error) error {
	if errors.Is(err, vault.NotFound) {
		return errVanished
	}
	return err
}

// The digests method returns a file's digests at the source and at the target. If the listed digests match but the sizes differ,
// it reports the target's file as unreadable.
func (c *copier) digests(ctx context.Context, f vault.Item) (want, there string, err error) {
	if want, err = c.source.digest(ctx, f); err != nil {
		return "", "", vanished(err)
	}
	there, err = c.targetDigest(ctx, f.Name)
	if there == want {
		other := c.have[f.Name]
		if other.SHA256 != "" && f.SHA256 != "" && other.Size != f.Size {
			there = unreadable
		}
	}
	return want, there, err
}

// targetDigest returns the digest of the target's file with this name, or "" if there is no such file.
func (c *copier) targetDigest(ctx context.Context, name string) (string, error) {
	f := c.have[name]
	if f == nil {
		return "", nil
	}
	sum, err := c.target.digest(ctx, *f)
	if f.Damaged || errors.Is(err, vault.Damaged) {
		return unreadable, nil
	}
	return sum, err
}

// The copy method copies a source file to the target under the given name, and records the file's version.
func (c *copier) copy(ctx context.Context, f vault.Item, as string) error {
	sum, err := c.transfer(ctx, c.source, f, as)
	if errors.Is(err, vault.Precondition) || err == nil && c.sent[as] == sum {
		return c.errNotKept()
	}
	if err != nil {
		return err
	}

	if c.sent == nil {
		c.sent = map[string]string{}
	}
	c.sent[as] = sum
	if as == f.Name {
		c.copied[as] = version{sum}
	}
	c.device.say("copied %s/%s", c.source.strand, as)
	return nil
}

// The transfer method copies a file from either folder to the target, and preserves the file's modification time. It overwrites a
// target file only if that file was in the target's last listing.
func (c *copier) transfer(ctx context.Context, from folder, f vault.Item, as string) (sum string, err error) {
	err = c.device.RetryOnTemporaryError(ctx, func() error {
		answer, err := from.open(ctx, f)
		if err != nil {
			return vanished(err)
		}
		sum, err = c.target.store(ctx, as, answer, vault.Upload{Modified: f.Modified, New: c.have[as] == nil})
		return err
	})
	return sum, err
}
