package holder

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/dcann/dcann/registry/vault"
)

// dropStale deletes the target's copies of files that the holder has since deleted at the source. It deletes a target file only
// if the file is known to be a copy, and the source cannot have lost the original.
func (c *copier) dropStale(ctx context.Context, files []vault.Item) (changed bool, _ error) {
	listed := make(map[string]bool, len(files))
	for _, f := range files {
		listed[f.Name] = true
	}

	var trash map[string][]vault.Deleted
	for name := range c.have {
		if listed[name] {
			continue
		}
		there, err := c.targetDigest(ctx, name)
		if err != nil {
			return false, err
		}

		isCopy := c.onlyCopies || there == c.copied[name].SHA256
		if isCopy && !c.lossy && !c.spared[name] {
			changed = true
			if err := c.drop(ctx, name); err != nil {
				return false, err
			}
			continue
		}

		if trash == nil {
			if trash, err = c.source.deletedFiles(ctx); err != nil {
				return false, err
			}
		}
		did, err := c.spare(ctx, name, there, isCopy, trash[name])
		if err != nil {
			return false, err
		}
		changed = changed || did
	}
	return changed, nil
}

func (c *copier) drop(ctx context.Context, name string) error {
	delete(c.copied, name)
	delete(c.sent, name)
	return c.target.Delete(ctx, c.target.path, name)
}

// The spare method keeps a target file that the source no longer lists, because the source may have lost it. The "there" argument
// is the target file's digest, and "versions" lists the file's deleted versions at the source.
//
// The holder may have overwritten the file before deleting it, so the method updates the target file to the last deleted version.
// If the source cannot provide that version, the target file may be out of date, and the method renames it.
func (c *copier) spare(ctx context.Context, name, there string, isCopy bool, versions []vault.Deleted) (changed bool, err error) {
	unsure := hasNoTrash(c.source.Session)
	if slices.ContainsFunc(versions, func(d vault.Deleted) bool { return d.SHA256 == there }) {
		if last := versions[len(versions)-1]; last.SHA256 != there {
			err = c.copyDeleted(ctx, last)
			changed = err == nil
			unsure = errors.Is(err, vault.Damaged)
		}
	}
	if err != nil && !unsure {
		return false, err
	}

	if !isCopy || c.spared[name] {
		return changed, nil
	}
	if !unsure || there == unreadable || strings.HasSuffix(name, conflictName("", there)) {
		c.spared[name] = true
		c.device.say("WARNING: the old vault %s may have lost the file %s/%s, so the copy at the new vault was kept",
			c.source.vault, c.source.strand, name)
		return changed, nil
	}

	other := conflictName(name, there)
	if _, err := c.transfer(ctx, c.target, *c.have[name], other); err != nil {
		return false, err
	}
	c.spared[other] = true
	c.device.say("WARNING: %s may have lost %s/%s, so the copy at the new vault was kept. That copy might be out of date, "+
		"and is saved as %s",
		c.source.vault, c.source.strand, name, other)
	return true, c.drop(ctx, name)
}

// copyDeleted overwrites the target's file with a deleted version from the source's trash.
func (c *copier) copyDeleted(ctx context.Context, d vault.Deleted) error {
	return c.device.RetryOnTemporaryError(ctx, func() error {
		answer, err := c.source.GetDeleted(ctx, d.ID)
		if err == nil {
			_, err = c.target.store(ctx, d.Name, answer, vault.Upload{Modified: timeOf(answer)})
		}
		return err
	})
}
