package settings

import (
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/backups"
	"github.com/dcann/dcann/internal/durable"
	"github.com/dcann/dcann/internal/s3"
)

// This file keeps a server that has lost its data from starting as a new one (DESIGN.md, "A first start").

// identity is whom a server signs for.
type identity struct{ name, keyFile string }

// SignsAs names the key of a server that is no organisation's. Role.Load calls it.
func (s *Settings) SignsAs(publicKey, keyFile string) { s.signsAs = identity{publicKey, keyFile} }

// markers returns the possible paths of the file which records that the server has run: beside its key, and in systemd's
// directory for it. The name has a hash of the organisation or the key, so that a marker stops no other server.
func (s *Settings) markers() (paths []string) {
	self := s.signsAs
	if s.kind.Organisation != "" {
		_, keyFile := s.org.key()
		self = identity{s.org.id, keyFile}
	}
	if s.kind.Store == "" || self.name == "" {
		return nil
	}

	name := fmt.Sprintf("started-%s-%.4x", s.kind.Name, sha256.Sum256([]byte(self.name)))
	paths = []string{filepath.Join(filepath.Dir(self.keyFile), name)}
	if dir, _, _ := strings.Cut(s.Session.Env["STATE_DIRECTORY"], ":"); dir != "" {
		paths = append(paths, filepath.Join(dir, name))
	}
	return paths
}

// existingMarker returns the path of a marker that exists, or "".
func (s *Settings) existingMarker() string {
	for _, path := range s.markers() {
		if _, err := os.Lstat(path); err == nil {
			return path
		}
	}
	return ""
}

// MarkStarted writes the marker of a server in a real country, once its data exists. The runtime does that for an organisation.
func (env *Env) MarkStarted() {
	if env.existingMarker() != "" {
		return
	}

	var err error
	text := "This " + env.kind.Name + " has run. While this file exists, it does not start again without its data.\n"
	for _, path := range env.markers() {
		if err = durable.Replace(path, []byte(text), 0o644); err == nil {
			return
		}
	}
	if err != nil { // as in a container
		env.Log.Info("this server cannot leave a marker beside its key, so it may not notice the loss of its data", "error", err)
	}
}

// openRole opens a role, and marks the start of an organisation's server.
func (env *Env) openRole(ctx context.Context, role Role) (*Parts, error) {
	parts, err := role.Open(ctx, env)
	_, opensLater := role.(*proved)
	if err == nil && !opensLater && env.kind.Organisation != "" && !env.Organisation().Country().UserAssigned() {
		env.MarkStarted()
	}
	return parts, err
}

// SignOfPast says why a server with an empty store is not new, or returns "". Backups that cannot be listed are no sign.
func (s *Settings) SignOfPast(ctx context.Context) string {
	sign, _ := s.signOfPast(ctx, s.Backups.Dir)
	return sign
}

// signOfPast also returns how to remove the sign.
func (s *Settings) signOfPast(ctx context.Context, backupDir string) (sign, remedy string) {
	var signs, remedies []string
	if path := s.existingMarker(); path != "" {
		signs = append(signs, path+" shows that it has run before")
		remedies = append(remedies, "delete that file")
	}

	series := backups.SeriesOf(s.kind.Name, s.Organisation())
	if backupDir != "" && backups.HasBackupWithData(ctx, s.BackupEnv(), backupDir, series) {
		signs = append(signs, "backup-dir has backups with its customers")
		remedies = append(remedies, "give it a backup-dir of its own")
	}
	return strings.Join(signs, ", and "), strings.Join(remedies, ", and ")
}

// BackupEnv is for a look at the server's backups.
func (s *Settings) BackupEnv() backups.Env {
	return backups.Env{Now: s.Session.Now, Say: func(string, ...any) {}, Bucket: s.Backups.ServerOptions()}
}

// CheckFirstStart returns a usage error if a server whose store is empty has had a past. The runtime checks Kind.Store itself.
func (s *Settings) CheckFirstStart(ctx context.Context) error {
	return s.checkFirstStart(ctx, s.Backups.Dir)
}

func (s *Settings) checkFirstStart(ctx context.Context, backupDir string) error {
	sign, remedy := s.signOfPast(ctx, backupDir)
	if sign == "" {
		return nil
	}

	restore := ""
	if s.kind.Backups {
		restore = ", or run dcann " + s.kind.Name + " restore"
	}
	switch {
	case s.kind.AcceptsLoss:
		remedy = "start it once with the --accept-loss that its error gives"
	case s.kind.Organisation == "":
		remedy = "give it a new key, or it could cosign a fork. If you accept that risk, " + remedy
	}
	return program.Usagef("the %s has no data, but %s. Mount its disk, or correct its settings%s. To begin again without that data, %s",
		s.kind.Name, sign, restore, remedy)
}

// lacksStore reports whether the server keeps its store in the data directory, and it is not there.
func (s *Settings) lacksStore() bool {
	if elsewhere := s.Flags.Lookup("store"); s.kind.Store == "" || elsewhere != nil && elsewhere.Value.String() != "" {
		return false
	}

	entries, err := os.ReadDir(s.Service.Data)
	for _, entry := range entries {
		if found, _ := filepath.Match(s.kind.Store, entry.Name()); found {
			return false
		}
	}
	return err == nil || os.IsNotExist(err)
}

// forecastFirstStart returns the refusal that the next start would meet, as far as it can tell without asking a bucket.
func (s *Settings) forecastFirstStart() []string {
	backupDir := s.Backups.Dir
	if s3.IsURL(backupDir) {
		backupDir = ""
	}
	if !s.lacksStore() {
		return nil
	}
	if err := s.checkFirstStart(context.Background(), backupDir); err != nil {
		return []string{"the next start will be refused: " + err.Error()}
	}
	return nil
}
