//go:build e2e

package released_test

import (
	"bytes"
	"encoding/base64"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"syscall"
	"testing"

	"github.com/dcann/dcann/scripts/e2e/released"
)

// An old release may have erased data without yet scrubbing it from the files. The current release must scrub such data after the
// upgrade. The last release with the hourly erasure scrub is a74ec59.
func TestDataErasedByOldReleaseIsScrubbedAfterUpgrade(t *testing.T) {
	releases := append(since("e5887fb"), released.All()[releaseIndex("a74ec59")])
	sample(t, "erasure", releases, storeErasure, openErasure)
}

// storeErasure erases a passport, whose key stays in the node's files until the next erasure scrub.
func storeErasure(s *site) {
	url := s.StartSingleNode()
	s.notes.Texts["key"] = regexp.MustCompile(`z6Mk(\w+)`).FindStringSubmatch(s.Run("key new --out carol.pem"))[1]
	carol := s.Run("passport create --rotation carol.pem")
	s.Run("passport deactivate --yes --key carol.pem %s", carol)
	s.restart(url, syscall.SIGTERM) // flushes the record to an SSTable

	s.RetryUntilOK(func() error {
		_, err := s.TryRun("passport erase --yes --key carol.pem %s", carol)
		return err
	})
}

func openErasure(s *site) {
	key := s.text("key")
	for _, part := range []string{"xa/n1/data/raft", "xa/n1/data/state"} {
		if len(s.filesWith(part, key)) == 0 {
			s.T.Fatalf("%s of the sample does not have the erased key", part)
		}
	}

	s.Env = append(s.Env, "DCANN_SCRUB_EVERY=5s")
	url := s.resumeNode("xa")
	s.AwaitResponseContaining(url+"/metrics", "dcann_erasure_oldest_pending_seconds 0\n")
	if found := s.filesWith("xa/n1", key); len(found) > 0 {
		s.T.Errorf("the erased key is still in %v", found)
	}
	s.Run("cluster check --full --admin unix:xa/n1/data/admin.sock")
}

// filesWith returns the files under dir that contain a fragment of text, either raw or in base64 at any of the three alignments.
func (s *site) filesWith(dir, text string) (found []string) {
	forms := []string{text[3:27]}
	for shift := range 3 {
		forms = append(forms, base64.RawURLEncoding.EncodeToString([]byte(text[shift:shift+24])))
	}

	s.Must(filepath.WalkDir(s.Path(dir), func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() {
			return err
		}
		content, err := os.ReadFile(path)
		if errors.Is(err, fs.ErrNotExist) { // the node has just removed the file
			return nil
		}

		for _, form := range forms {
			if bytes.Contains(content, []byte(form)) {
				found = append(found, path)
				break
			}
		}
		return err
	}))
	return found
}
