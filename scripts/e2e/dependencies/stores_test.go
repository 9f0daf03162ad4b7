//go:build e2e && linux

package dependencies

import (
	"strings"
	"testing"

	"github.com/dcann/dcann/apps/storage/storagetest"
)

// Each function in this file sets up one case of the test in table_test.go. That test calls fault.inject, and checks that the
// output of fault.health matches fault.cause. It then calls fault.repair, and expects the gate to work again.

// readOnlyDatabase makes the database read-only, as a managed PostgreSQL does when its disk is nearly full.
func readOnlyDatabase(t *testing.T) fault {
	database := storagetest.StartPostgres(t)(t)
	s := newSite(t)
	s.startRegistry()

	f := s.startGate("--store " + database)
	f.inject = func() { storagetest.SetPostgresParameter(t, database, "default_transaction_read_only", "on") }
	f.cause = `(?s)^503 .*read-only.*disk is nearly full`
	f.repair = func() { storagetest.SetPostgresParameter(t, database, "default_transaction_read_only", "off") }
	return f
}

// changedPassword changes the gate's password in the database. The repair updates the gate's password file.
func changedPassword(t *testing.T) fault {
	const next = "the-next-password"
	database := storagetest.StartPostgres(t)(t)
	s := newSite(t)
	s.startRegistry()
	s.WriteFile("pgpass", "*:*:*:gate:"+storagetest.ServerPassword)
	s.Env = append(s.Env, "PGPASSFILE="+s.Path("pgpass"))

	f := s.startGate("--store " + strings.Replace(database, ":"+storagetest.ServerPassword, "", 1))
	f.inject = func() {
		storagetest.Must(t, storagetest.ExecSQL(t.Context(), database, `begin; alter role gate password '`+next+`'; commit;
			select pg_terminate_backend(pid) from pg_stat_activity where usename = 'gate' and pid <> pg_backend_pid()`))
	}
	f.cause = `(?s)^503 .*password authentication failed.*pgpass`
	f.repair = func() { s.WriteFile("pgpass", "*:*:*:gate:"+next) }
	return f
}

// wrongBucketKey gives the gate a key that the bucket's server does not accept.
func wrongBucketKey(t *testing.T) fault {
	endpoint := storagetest.StartS3(t)
	s := newSite(t)
	s.startRegistry()
	install := func(key string) {
		s.WriteFile("credentials", "[default]\naws_access_key_id = gate\naws_secret_access_key = "+key)
	}
	install(storagetest.ServerPassword)
	s.Env = append(s.Env, "AWS_SHARED_CREDENTIALS_FILE="+s.Path("credentials"))

	f := s.startGate("--bucket s3://vault --bucket-endpoint " + endpoint)
	f.inject = func() { install("a-mistyped-key") }
	f.cause = `the bucket is unavailable.*keys are wrong`
	f.repair = func() { install(storagetest.ServerPassword) }
	return f
}
