package gatecmd

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/dcann/dcann/apps/gate/admin"
	"github.com/dcann/dcann/cmd/dcann/internal/settings"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/hostfs"
)

// This file keeps the revocation journal out of the data directory. A restored copy of that directory would roll back the
// store and the journal together, and so revive revoked grants.

func (r *role) revocationsPath(s *settings.Settings) string {
	return cmp.Or(r.revocations, filepath.Join(s.Service.Data, revocationsFile))
}

// checkJournalPath fails if the configured journal is missing and the data directory still holds an older journal. It also fails
// if the store is new and its journal would be in the data directory.
func (r *role) checkJournalPath(s *settings.Settings) error {
	journal := r.revocationsPath(s)
	former := filepath.Join(s.Service.Data, revocationsFile)
	if _, err := os.Stat(former); err == nil && isAbsent(journal) {
		return errtag.Usagef("the journal %s does not exist, but the gate's earlier one does: "+
			"move %s, %[2]s.seen and %[2]s.origin to %[1]s and the names beside it", journal, former)
	}

	if r.journalIsBesideStore(s) && isAbsent(filepath.Join(s.Service.Data, rowsFile)) {
		return errtag.Usagef("%s has no store, and a new gate needs its revocation journal outside that directory. "+
			"If the gate has run before, mount its disk. Otherwise set --revocations to a file in another directory, "+
			"best on another disk", s.Service.Data)
	}
	return nil
}

// checkJournalDir fails if the journal's directory is missing. The directory may be on an unmounted disk, and a new journal would
// then hide the real one. For that reason, neither the gate nor a restore creates the directory.
func (r *role) checkJournalDir(s *settings.Settings) error {
	dir := filepath.Dir(r.revocationsPath(s))
	if !isAbsent(dir) {
		return nil
	}
	return errtag.Usagef("the gate cannot start without %s, the directory of its revocation journal. Mount its disk. "+
		"If the journal is lost or the gate is new, run this as the gate's user: mkdir -p -m 700 %[1]s", dir)
}

// lacksJournal reports whether the gate uses a local store and its journal file is missing.
func (r *role) lacksJournal(s *settings.Settings) bool {
	return r.stores.store == "" && isAbsent(r.revocationsPath(s))
}

// The method forecast returns warnings about the gate's next start: that the journal is missing, or older than the backups. It
// cannot open the store, because a running gate holds the lock. So it warns of a missing journal even after a restore, when the
// gate would start anyway.
func (r *role) forecast(s *settings.Settings) []error {
	if !r.lacksJournal(s) || isAbsent(filepath.Join(s.Service.Data, rowsFile)) {
		return r.forecastHold(s)
	}
	return []error{settings.Warning("the revocation journal " + r.revocationsPath(s) + " does not exist, so the gate will refuse to start " +
		"unless its store was just restored: mount the journal's disk, or correct the setting revocations. " +
		"If the journal is lost, start once with the --accept-loss that the gate's error gives")}
}

// The method warnings returns advice to move the journal, if the journal is in the data directory.
func (r *role) warnings(s *settings.Settings) []string {
	if !r.journalIsBesideStore(s) {
		return nil
	}

	name := filepath.Base(r.revocationsPath(s))
	return []string{"the revocation journal is in the data directory, " +
		"so restoring a copy of that directory revives revoked grants: " +
		"stop the gate, name a file in another directory in the setting revocations, " +
		"and move the files " + name + ", " + name + ".seen and " + name + ".origin there"}
}

// journalIsBesideStore reports whether both the journal and the store are in the data directory. It returns false in a test
// country, where that is allowed.
func (r *role) journalIsBesideStore(s *settings.Settings) bool {
	if r.stores.store != "" || s.OrganisationID().Country().UserAssigned() {
		return false
	}
	below, err := filepath.Rel(hostfs.RealPath(s.Service.Data), hostfs.RealPath(filepath.Dir(r.revocationsPath(s))))
	return err == nil && filepath.IsLocal(below)
}

func isAbsent(path string) bool {
	_, err := os.Stat(path)
	return errors.Is(err, fs.ErrNotExist)
}

// forecastHold warns if the journal is older than the gate's backups. A gate that starts with such a journal refuses to make
// backups, and denies all access under grants.
func (r *role) forecastHold(s *settings.Settings) []error {
	why := admin.GrantSuspensionReasonAtNextStart(r.adminEnv(s))
	if why == "" || !r.acceptLoss.at.IsZero() {
		return nil
	}
	return []error{settings.Warning(settings.RollbackWarningPrefix + why)}
}

func (r *role) adminEnv(s *settings.Settings) admin.BackupConfig {
	return admin.BackupConfig{Data: s.Service.Data, Journal: r.revocationsPath(s), BackupDir: s.Backups.Dir, Backups: s.BackupEnv()}
}
