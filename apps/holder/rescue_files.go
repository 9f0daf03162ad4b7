package holder

import (
	"context"
	"errors"
	"fmt"

	"github.com/dcann/dcann/apps/holder/advice"
	"github.com/dcann/dcann/apps/holder/copyfile"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/vault"
)

// The fill method uploads the copy's files to the new folder. It repeats until a pass finds all files present with the right
// digests.
func (r rescue) fill(ctx context.Context, from *copyfile.Reader) error {
	for stored := true; stored; {
		if err := r.listTarget(ctx); err != nil {
			return err
		}

		stored = false
		for _, f := range r.files {
			as, err := r.uploadName(ctx, f)
			if err == nil && as != "" {
				stored = true
				err = r.store(ctx, from, f, as)
			}
			if err != nil {
				return fmt.Errorf("store %s/%s: %w", r.to.ID, f.Name, err)
			}
		}
	}
	return nil
}

// warnOfAbsent warns about files that are in the exported copy, but missing from a strand that has already moved. It does not
// upload them, since the holder may have deleted them.
func (r rescue) warnOfAbsent(ctx context.Context, files []copyfile.File) error {
	if err := r.listTarget(ctx); err != nil {
		return err
	}

	var absent []string
	for _, f := range files {
		if there := r.have[f.Name]; there == nil || there.Damaged {
			absent = append(absent, f.Name)
		}
	}
	if absent != nil {
		r.device.say("WARNING: %v", advice.CopyHasExtraFiles.Wrap(fmt.Errorf("strand %s lacks these files of the exported copy: %s. "+
			"They were not uploaded, since you may have deleted them on purpose", r.to.ID, someOf(absent)), r.to.ID))
	}
	return nil
}

// uploadName returns the name under which to upload a file, or "" if the file is already stored. The upload must never overwrite
// an intact file that has different content, because an interrupted move may have copied a newer version to that name.
func (r rescue) uploadName(ctx context.Context, f copyfile.File) (as string, _ error) {
	for _, as := range []string{f.Name, conflictName(f.Name, f.SHA256)} {
		there, err := r.targetDigest(ctx, as)
		switch {
		case err != nil:
			return "", err
		case there == f.SHA256:
			if as == f.Name {
				r.copied[as] = version{there}
			}
			return "", nil
		case r.sent[as] != "":
			return "", r.errNotKept()
		case there == "" || there == unreadable:
			return as, nil
		}
	}
	return "", registry.Errorf(registry.Conflict, "the file was not stored: %s already has a different file with this name, "+
		"and the fallback name %s is taken too", r.target.vault,
		conflictName(f.Name, f.SHA256))
}

func (r rescue) store(ctx context.Context, from *copyfile.Reader, f copyfile.File, as string) error {
	err := r.device.RetryOnTemporaryError(ctx, func() error {
		content, err := from.OpenFile(f)
		if err != nil {
			return err
		}
		defer content.Close()

		body := &failedReader{Reader: content}
		err = r.target.Put(ctx, r.target.path, as, vault.Upload{Body: body, Size: f.Size, Type: f.Type, SHA256: f.SHA256,
			Modified: f.Modified, New: r.have[as] == nil, Exact: true})
		if unread := body.failure(); unread != nil {
			return fmt.Errorf("the exported copy has changed on this machine, or cannot be read: %w", unread)
		}
		return err
	})
	if errors.Is(err, vault.Precondition) {
		return r.errNotKept()
	}
	if err != nil {
		return err
	}

	r.sent[as] = f.SHA256
	if as != f.Name {
		r.device.say("WARNING: %s already has a different version of %s/%s: the file from the copy is saved as %s",
			r.target.vault, r.to.ID, f.Name, as)
	}
	r.device.say("copied %s/%s", r.to.ID, as)
	return nil
}
