package holder

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"github.com/dcann/dcann/internal/hostfs"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/registry/walletdir"
)

// undeleteNote is the content of a file in undeletes/. It is written before an undelete request is sent, and removed
// once the gate has responded.
type undeleteNote struct {
	V       int       `json:"v"`
	Version TrashItem `json:"version"`
	// Replaces is the digest of the file that the undelete overwrites. It is set only if Version has no digest.
	Replaces string `json:"replaces,omitzero"`
}

// restoreOnce restores a single version, and is safe to retry. An undelete moves the current file to the trash, where that file
// becomes the newest deleted version. After a lost response, a plain retry would bring that file back by mistake. So restoreOnce
// first checks whether an earlier attempt succeeded.
func (tr *Trash) restoreOnce(ctx context.Context, s registry.Strand, here folder, sel UndeleteSelection,
	chosen []TrashItem) ([]TrashItem, error) {
	path := walletdir.FilePath(tr.device.Wallet.Dir, "undeletes", fileKey(s, sel.File+"\n"+sel.Version)+".json")
	var note undeleteNote
	switch err := walletdir.ReadJSON(path, &note); {
	case errors.Is(err, fs.ErrNotExist):
	case err != nil:
		return nil, err
	default:
		done, err := note.isRestored(ctx, here)
		if err != nil {
			return nil, err
		}
		if done {
			return []TrashItem{note.Version}, hostfs.Remove(path)
		}
	}

	if len(chosen) == 0 {
		return nil, nil
	}
	if err := tr.confirmReplacing(ctx, here, chosen[0]); err != nil {
		return nil, err
	}
	note = undeleteNote{V: walletdir.FileFormatVersion, Version: chosen[0]}
	if note.Version.SHA256 == "" {
		now, err := here.stat(ctx, note.Version.Name)
		if err != nil {
			return nil, err
		}
		note.Replaces = now.SHA256
	}
	if err := walletdir.WriteJSON(path, note); err != nil {
		return nil, err
	}

	back, err := tr.restore(ctx, s, here, chosen)
	if err != nil {
		return back, err
	}
	return back, hostfs.Remove(path)
}

// confirmReplacing prompts before a deleted version replaces an existing file. In non-interactive use it only prints a notice,
// since the script has named the file explicitly.
func (tr *Trash) confirmReplacing(ctx context.Context, here folder, version TrashItem) error {
	files, err := here.Files(ctx, here.path)
	if err != nil || !slices.ContainsFunc(files, func(f vault.Item) bool { return f.Name == version.Name }) {
		return err
	}

	what := fmt.Sprintf("%s/%s exists, and an earlier version will replace it. You can undelete the present one for four days.",
		version.Place, version.Name)
	if !tr.device.Interactive {
		tr.device.say("%s", what)
		return nil
	}
	return tr.device.agree([]string{what}, "Replace the file?")
}

// isRestored reports whether the file's current content is the version recorded in the note.
func (n undeleteNote) isRestored(ctx context.Context, here folder) (bool, error) {
	now, err := here.stat(ctx, n.Version.Name)
	if n.Version.SHA256 == "" {
		return now.SHA256 != "" && now.SHA256 != n.Replaces && now.Size == n.Version.Size, err
	}
	return now.SHA256 == n.Version.SHA256, err
}

// stat returns a file with its digest, or the zero Item if it is absent or damaged.
func (f folder) stat(ctx context.Context, name string) (vault.Item, error) {
	files, err := f.Files(ctx, f.path)
	for _, file := range files {
		if file.Name != name || file.Damaged {
			continue
		}
		if file.SHA256, err = f.digest(ctx, file); f.lost(ctx, err, file, files) {
			return vault.Item{}, nil
		}
		return file, err
	}
	return vault.Item{}, err
}
