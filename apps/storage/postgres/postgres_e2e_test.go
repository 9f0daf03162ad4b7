//go:build e2e

package postgres

import (
	"errors"
	"strings"
	"sync"
	"testing"

	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/apps/storage/storagetest"
)

func open(t *testing.T, url string) *Store {
	s, err := Open(t.Context(), url)
	must(t, err)
	t.Cleanup(func() { must(t, s.Close()) })
	return s
}

func TestStoreWorksWithRealPostgres(t *testing.T) {
	database := storagetest.StartPostgres(t)
	t.Run("contract", func(t *testing.T) {
		// The store must work even if an operator has chosen these unusual defaults.
		url := database(t) + "&default_transaction_isolation=serializable&synchronous_commit=off"
		storagetest.RunRowsConformanceTests(t, func(t *testing.T) (a, b storage.Rows) {
			must(t, storagetest.ExecSQL(t.Context(), url, "drop table if exists dcann_gate_rows, dcann_gate_format"))
			return open(t, url), open(t, url)
		})

		must(t, open(t, url).transact(t.Context(), beginUpdate, func(s *session) error {
			var setting string
			if err := s.selectOne("show synchronous_commit", &setting); err != nil || setting != "on" {
				t.Errorf("synchronous_commit: got %q, %v; want on", setting, err)
			}
			return nil
		}))
	})

	t.Run("contract behind PgBouncer", func(t *testing.T) {
		url := storagetest.StartPgBouncer(t, database(t))
		storagetest.RunRowsConformanceTests(t, func(t *testing.T) (a, b storage.Rows) {
			must(t, storagetest.ExecSQL(t.Context(), url, "drop table if exists dcann_gate_rows, dcann_gate_format"))
			return open(t, url), open(t, url)
		})
	})

	// The remaining subtests share one database. The last one makes it unusable.
	url := database(t)
	t.Run("silent connections", func(t *testing.T) { checkSilentConnections(t, url) })
	t.Run("parameters of libpq", func(t *testing.T) {
		s := open(t, strings.Replace(url, "127.0.0.1", "localhost", 1)+"&keepalives=1&keepalives_idle=30&keepalives_interval=10"+
			"&keepalives_count=3&tcp_user_timeout=9000&fallback_application_name=gate&gssencmode=disable&sslcompression=0"+
			"&client_encoding=auto&load_balance_hosts=random&ssl_min_protocol_version=TLSv1.2&hostaddr=127.0.0.1"+
			"&target_session_attrs=read-write&connect_timeout=10&channel_binding=prefer")
		must(t, storagetest.PutRow(t.Context(), s, "k", "v"))
	})

	t.Run("gates start at once", func(t *testing.T) {
		var wg sync.WaitGroup
		for range 8 {
			wg.Go(func() {
				s, err := Open(t.Context(), url)
				if err != nil {
					t.Errorf("concurrent Open: %v", err)
					return
				}
				_ = s.Close()
			})
		}
		wg.Wait()
	})

	// A trigger raises PostgreSQL's error for a full disk.
	t.Run("full disk", func(t *testing.T) {
		s := open(t, url)
		must(t, storagetest.ExecSQL(t.Context(), url, `
			create function no_space() returns trigger language plpgsql as 'begin raise disk_full; end';
			create trigger no_space before insert on dcann_gate_rows execute function no_space()`))
		if err := storagetest.PutRow(t.Context(), s, "k", "v"); !errors.Is(err, storage.ErrFull) {
			t.Errorf("Put: got %v, want ErrFull", err)
		}
		must(t, storagetest.ExecSQL(t.Context(), url, "drop trigger no_space on dcann_gate_rows"))
		must(t, storagetest.PutRow(t.Context(), s, "k", "v"))
	})

	t.Run("no password in errors", func(t *testing.T) {
		_, err := Open(t.Context(), strings.Replace(url, storagetest.ServerPassword, "hunter2", 1))
		if err == nil || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("Open with a wrong password: got %v, want an error without the password", err)
		}
	})

	t.Run("newer format", func(t *testing.T) {
		must(t, storagetest.ExecSQL(t.Context(), url, "update dcann_gate_format set format = 2"))
		if _, err := Open(t.Context(), url); err == nil || !strings.Contains(err.Error(), "format 2, from a newer release") {
			t.Errorf("Open of format 2: got %v, want an error about a newer release", err)
		}
	})
}
