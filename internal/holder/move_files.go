package holder

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/vault"
)

// version is the content that a file had at the old place when it was copied.
type version struct {
	ETag   string `json:"etag,omitzero"` // a strong one, which saves reading the file again
	SHA256 string `json:"sha256"`
}

// filesToMove lists the old place. It refuses one whose list is not whole, since the move ends with its deletion.
func (ms *Moves) filesToMove(ctx context.Context, m *move) (_ []vault.Item, err error) {
	if m.source, err = ms.gates.session(ctx, m.from.Provider); err != nil {
		return nil, err
	}
	files, omitted, err := m.source.Walk(ctx, m.from.Path)
	if err == nil && omitted > 0 {
		err = registry.Errorf(registry.Conflict, "%s cannot pass on the names of %d of the files or folders in %s, so a move "+
			"would lose them: rename or delete them with that vault's own tools, or ask its provider to, and move again",
			ms.parties.nameOf(ctx, m.from.Provider), omitted, m.from.ID)
	}
	return files, err
}

// copyAll gives the new place the files of the old one, before the swap. A vault keeps what is overwritten, so a
// needless copy would count for her quota.
func (ms *Moves) copyAll(ctx context.Context, m *move) error {
	files, err := ms.filesToMove(ctx, m)
	if err != nil {
		return err
	}
	copies, err := m.target.Files(ctx, m.to.Path)
	if err != nil {
		return err
	}
	left := map[string]bool{}
	for _, f := range copies {
		left[f.Name] = true
	}
	for _, f := range files {
		var old, there version
		if left[f.Name] {
			if old, there, err = m.versions(ctx, f.Name); err != nil {
				return err
			}
		}
		if delete(left, f.Name); old.SHA256 != "" && old.SHA256 == there.SHA256 {
			m.copied[f.Name] = old
		} else if err := ms.copyFile(ctx, m, f.Name, f.Name); err != nil {
			return err
		}
	}
	for name, was := range m.copied {
		if !left[name] {
			continue
		}
		there, err := versionAt(ctx, m.target, m.to.Path, name, version{})
		if err == nil && there.SHA256 == was.SHA256 { // she has deleted it since an earlier attempt
			err = m.target.Delete(ctx, m.to.Path, name)
		}
		if err != nil {
			return err
		}
		delete(m.copied, name)
	}
	return nil
}

// copyChanges copies what was added or changed at the old place since copyAll. What she has done at the new place
// since the swap stays. Of a file that has changed at both, the new place gets both versions.
func (ms *Moves) copyChanges(ctx context.Context, m *move) error {
	files, err := ms.filesToMove(ctx, m)
	if err != nil {
		return err
	}
	for _, f := range files {
		was := m.copied[f.Name]
		old, err := versionAt(ctx, m.source, m.from.Path, f.Name, was)
		if err != nil {
			return err
		}
		if old.SHA256 == was.SHA256 {
			continue
		}
		switch there, unread := versionAt(ctx, m.target, m.to.Path, f.Name, version{}); {
		case errors.Is(unread, vault.NotFound), unread == nil && there.SHA256 == was.SHA256:
			err = ms.copyFile(ctx, m, f.Name, f.Name)
		case unread != nil:
			err = unread
		case there.SHA256 == old.SHA256:
			m.copied[f.Name] = old
		default:
			other := f.Name + ".conflict-" + old.SHA256[:8]
			ms.device.say("WARNING: %s/%s has changed at both vaults: the old vault's version becomes %s", m.to.ID, f.Name, other)
			err = ms.copyFile(ctx, m, f.Name, other)
		}
		if err = errors.Join(err, ms.keepMove(m)); err != nil {
			return err
		}
	}
	return nil
}

// copyFile copies a file of the old place, and notes its version.
func (ms *Moves) copyFile(ctx context.Context, m *move, name, as string) error {
	file, err := m.source.Get(ctx, m.from.Path, name)
	hash := sha256.New()
	if err == nil {
		defer file.Body.Close()
		err = m.target.Put(ctx, m.to.Path, as,
			vault.Upload{Body: io.TeeReader(file.Body, hash), Size: file.ContentLength, Type: file.Header.Get("Content-Type")})
	}
	if err != nil {
		return fmt.Errorf("copy %s/%s: %w", m.to.ID, name, err)
	}
	m.copied[name] = version{strong(file.Header.Get("Etag")), hex.EncodeToString(hash.Sum(nil))}
	ms.device.say("copied %s/%s", m.to.ID, as)
	return nil
}

// versions returns those of a file at the old place and at the new one.
func (m *move) versions(ctx context.Context, name string) (old, there version, err error) {
	if old, err = versionAt(ctx, m.source, m.from.Path, name, m.copied[name]); err == nil {
		there, err = versionAt(ctx, m.target, m.to.Path, name, version{})
	}
	return old, there, err
}

// versionAt returns the version of a file. It reads the content unless that still has the ETag of known.
func versionAt(ctx context.Context, s *vault.Session, path, name string, known version) (version, error) {
	file, err := s.Get(ctx, path, name)
	if err != nil {
		return version{}, err
	}
	defer file.Body.Close()
	tag, hash := strong(file.Header.Get("Etag")), sha256.New()
	if tag != "" && tag == known.ETag {
		return known, nil
	}
	_, err = io.Copy(hash, file.Body)
	return version{tag, hex.EncodeToString(hash.Sum(nil))}, err
}

// strong returns an ETag if it changes with the content (RFC 9110, section 8.8.3).
func strong(etag string) string {
	if !strings.HasPrefix(etag, `"`) {
		return ""
	}
	return strings.ToValidUTF8(etag, "")
}
