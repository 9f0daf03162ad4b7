package settings

import (
	"context"
	"os"
	"path/filepath"
	"strings"

	"github.com/dcann/dcann/internal/backups"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/s3"
	"github.com/dcann/dcann/internal/server"
)

// This file keeps a server that has lost its data from starting as a new one (internal/server/DESIGN.md, "A first start").

// SetPreviousRunMarker sets Settings.Marker, the marker file which shows that the server has run before. orgIDOrPublicKey is the
// ID of the server's organisation. A server without an organisation passes its public key.
func (s *Settings) SetPreviousRunMarker(orgIDOrPublicKey, keyFile string) {
	s.Marker = server.NewFirstStartMarker(s.kind.Name, orgIDOrPublicKey, keyFile, s.Session.Env)
}

// DescribePreviousRun describes any evidence that a server with an empty store has run before, or returns "". A failure to list
// the backups does not count as evidence.
func (s *Settings) DescribePreviousRun(ctx context.Context) string {
	sign, _ := s.priorRunEvidence(ctx, s.Backups.Dir)
	return sign
}

// priorRunEvidence is like DescribePreviousRun, but also returns advice on how to remove the evidence.
func (s *Settings) priorRunEvidence(ctx context.Context, backupDir string) (sign, remedy string) {
	var signs, remedies []string
	if paths := s.Marker.ExistingPaths(); len(paths) > 0 {
		signs = append(signs, paths[0]+" shows that it has run before")
		remedies = append(remedies, "delete that file")
	}

	series := backups.OrganisationSeriesName(s.kind.Name, s.OrganisationID())
	if backupDir != "" && backups.HasNonEmptyBackup(ctx, s.BackupEnv(), backupDir, series) {
		signs = append(signs, "backup-dir has backups with its customers")
		remedies = append(remedies, "give it a backup-dir of its own")
	}
	return strings.Join(signs, ", and "), strings.Join(remedies, ", and ")
}

// BackupEnv returns a backups.Env for inspecting the server's backups. It prints no messages.
func (s *Settings) BackupEnv() backups.Env {
	return backups.Env{Now: s.Session.Now, Say: func(string, ...any) {}, Bucket: s.Backups.S3Options()}
}

// CheckNoPreviousRun returns a usage error if a server with an empty store has run before. Serve calls it automatically if
// Kind.StorePattern is set.
func (s *Settings) CheckNoPreviousRun(ctx context.Context) error {
	return s.checkFirstStart(ctx, s.Backups.Dir)
}

func (s *Settings) checkFirstStart(ctx context.Context, backupDir string) error {
	sign, remedy := s.priorRunEvidence(ctx, backupDir)
	if sign == "" {
		return nil
	}

	restore := ""
	if s.kind.HasBackups {
		restore = ", or run dcann " + s.kind.Name + " restore"
	}
	switch {
	case s.kind.HasAcceptLossFlag:
		remedy = "start it once with the --accept-loss that its error gives"
	case s.kind.OrgSetting == "":
		remedy = "give it a new key, or it could cosign a fork. If you accept that risk, " + remedy
	}
	return errtag.Usagef("the %s has no data, but %s. Mount its disk, or correct its settings%s. To begin again without that data, %s",
		s.kind.Name, sign, restore, remedy)
}

// lacksStore reports whether the server's store belongs in the data directory, but is missing.
func (s *Settings) lacksStore() bool {
	if elsewhere := s.Flags.Lookup("store"); s.kind.StorePattern == "" || elsewhere != nil && elsewhere.Value.String() != "" {
		return false
	}

	entries, err := os.ReadDir(s.Service.Data)
	for _, entry := range entries {
		if found, _ := filepath.Match(s.kind.StorePattern, entry.Name()); found {
			return false
		}
	}
	return err == nil || os.IsNotExist(err)
}

// forecastFirstStart returns a Warning if the next start would fail CheckNoPreviousRun. It does not query an S3 bucket.
func (s *Settings) forecastFirstStart() error {
	backupDir := s.Backups.Dir
	if s3.IsURL(backupDir) {
		backupDir = ""
	}
	if !s.lacksStore() {
		return nil
	}
	if err := s.checkFirstStart(context.Background(), backupDir); err != nil {
		return Warning("the next start will be refused: " + err.Error())
	}
	return nil
}
