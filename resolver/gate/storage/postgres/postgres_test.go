package postgres

import (
	"errors"
	"strings"
	"sync"
	"testing"

	"github.com/dcann/dcann/internal/testkit/storagetest"
	"github.com/dcann/dcann/resolver/gate/storage"
)

var must = storagetest.Must

func open(t *testing.T, url string) *Store {
	s, err := Open(t.Context(), url)
	must(t, err)
	t.Cleanup(func() { must(t, s.Close()) })
	return s
}

func TestWithServer(t *testing.T) {
	database := storagetest.Postgres(t)
	t.Run("contract", func(t *testing.T) {
		// Defaults that an operator may have chosen, and that the store must not depend on.
		url := database(t) + "&default_transaction_isolation=serializable&synchronous_commit=off"
		storagetest.Rows(t, func(t *testing.T) (a, b storage.Rows) {
			must(t, storagetest.SQL(t.Context(), url, "drop table if exists dcann_gate_rows, dcann_gate_format"))
			return open(t, url), open(t, url)
		})
		must(t, open(t, url).transact(t.Context(), beginUpdate, func(s *session) error {
			var is string
			if err := s.db.QueryRow(s.ctx, "show synchronous_commit").Scan(&is); err != nil || is != "on" {
				t.Errorf("synchronous_commit is %q (%v): a commit is not durable", is, err)
			}
			return nil
		}))
	})
	url := database(t)
	t.Run("gates start at once", func(t *testing.T) {
		var wg sync.WaitGroup
		for range 8 {
			wg.Go(func() {
				s, err := Open(t.Context(), url)
				if err != nil {
					t.Error(err)
					return
				}
				_ = s.Close()
			})
		}
		wg.Wait()
	})
	t.Run("full disk", func(t *testing.T) {
		s := open(t, url)
		must(t, storagetest.SQL(t.Context(), url, `
			create function no_space() returns trigger language plpgsql as 'begin raise disk_full; end';
			create trigger no_space before insert on dcann_gate_rows execute function no_space()`))
		if err := storagetest.Put(t.Context(), s, "k", "v"); !errors.Is(err, storage.ErrFull) {
			t.Errorf("Update: %v", err)
		}
		must(t, storagetest.SQL(t.Context(), url, "drop trigger no_space on dcann_gate_rows"))
		must(t, storagetest.Put(t.Context(), s, "k", "v"))
	})
	t.Run("no password in errors", func(t *testing.T) {
		_, err := Open(t.Context(), strings.Replace(url, storagetest.Password, "hunter2", 1))
		if err == nil || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("with a wrong password: %v", err)
		}
	})
	t.Run("newer format", func(t *testing.T) {
		must(t, storagetest.SQL(t.Context(), url, "update dcann_gate_format set format = 2"))
		if _, err := Open(t.Context(), url); err == nil || !strings.Contains(err.Error(), "format 2, from a newer release") {
			t.Errorf("Open: %v", err)
		}
	})
}

func TestUnescapedPasswordStaysSecret(t *testing.T) {
	for _, password := range []string{"1/hunter2", "x/hunter2", "x@hunter2", "%zzhunter2", "x hunter2#", "1?hunter2"} {
		config, err := parse("postgres://gate:" + password + "@127.0.0.1/gate")
		shown := ""
		if err != nil {
			shown = err.Error()
		} else { // a failed connect names these
			shown = config.ConnConfig.Host + config.ConnConfig.User + config.ConnConfig.Database
		}
		if strings.Contains(shown, "hunter2") {
			t.Errorf("the password %q shows in %q", password, shown)
		}
	}
}
