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

	"github.com/dcann/dcann/internal/e2e/released"
)

// Data that was erased before an upgrade, but is still in the nodes' files, must be scrubbed after it.
func TestRollingUpgradeFinishesWaitingErasures(t *testing.T) {
	t.Parallel()
	s := siteOf(t, released.All()[releaseIndex("a74ec59")]) // the last with the hourly scrub
	urls := s.initCluster("xa", 3)
	nodes := []string{"xa/n1", "xa/n2", "xa/n3"}
	s.env = append(s.env, "DCANN_REGISTRY="+urls[0])
	for _, node := range nodes {
		s.serve(node)
	}

	s.awaitHealthy(urls)
	restart := func(node string) {
		s.stopServer(node, syscall.SIGTERM)
		s.serve(node)
		s.awaitHealthy(urls)
	}

	// Erase a passport under the release, which leaves its key in the files until the next scrub.
	key := regexp.MustCompile(`z6Mk(\w+)`).FindStringSubmatch(s.run("key new --out carol.pem"))[1]
	carol := s.run("passport create --rotation carol.pem")
	s.run("passport deactivate --key carol.pem %s", carol)
	for _, node := range nodes {
		restart(node) // flushes the record into a table
	}

	s.await(func() error {
		_, err := s.try("passport erase --key carol.pem %s", carol)
		return err
	})

	for _, part := range []string{"xa/n1/data/raft", "xa/n1/data/state"} {
		if len(s.filesWith(part, key)) == 0 {
			t.Fatalf("%s does not have the erased key before the upgrade", part)
		}
	}

	// Upgrade the nodes in turn, with frequent scrubs.
	s.dcann = s.current
	s.env = append(s.env, "DCANN_SCRUB_EVERY=5s")
	for _, node := range nodes {
		restart(node)
		s.run("cluster check --admin unix:xa/n1/data/admin.sock")
	}

	for i, node := range nodes {
		s.awaitText(urls[i]+"/metrics", "dcann_erasure_oldest_pending_seconds 0\n")
		if found := s.filesWith(node, key); len(found) > 0 {
			t.Errorf("the erased key is still in %v", found)
		}
	}

	s.dcann = s.old // the release opens tables that were scrubbed today
	restart("xa/n3")
	s.run("cluster check --full --admin unix:xa/n1/data/admin.sock")
}

// filesWith returns the files below dir that have a piece of the text: plain, or in any of its three alignments in base64.
func (s *site) filesWith(dir, text string) (found []string) {
	forms := []string{text[3:27]}
	for shift := range 3 {
		forms = append(forms, base64.RawURLEncoding.EncodeToString([]byte(text[shift:shift+24])))
	}

	s.must(filepath.WalkDir(s.path(dir), func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() {
			return err
		}
		content, err := os.ReadFile(path)
		if errors.Is(err, fs.ErrNotExist) { // the node has just removed it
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
