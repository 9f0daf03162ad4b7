package postgres

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"sync"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

// credentials reads the password file and the authorities for each new connection, as libpq does. pgx reads them only when
// it parses the URL.
type credentials struct {
	url string

	mu     sync.Mutex
	last   *pgx.ConnConfig // the last that was usable
	failed error           // why the files were unusable at the last connect
}

// apply is pgxpool.Config.BeforeConnect. While a file is missing or half written, the earlier credentials are tried.
func (c *credentials) apply(_ context.Context, config *pgx.ConnConfig) error {
	parsed, err := parse(c.url)

	c.mu.Lock()
	defer c.mu.Unlock()
	c.failed = err
	if err == nil {
		parsed.ConnConfig.Password = cmp.Or(parsed.ConnConfig.Password, c.last.Password)
		c.last = parsed.ConnConfig
	}

	validate := config.ValidateConnect
	*config = *c.last.Copy()
	config.ValidateConnect = validate
	return nil
}

// explain adds what is known about this machine's files to the error of a connect.
func (c *credentials) explain(err error) error {
	c.mu.Lock()
	failed := c.failed
	c.mu.Unlock()
	if failed != nil {
		return fmt.Errorf("%w (and %v)", err, failed)
	}

	if _, ok := errors.AsType[x509.HostnameError](err); ok {
		return fmt.Errorf("%w: use a host name that the server's certificate has, "+
			"or sslmode=verify-ca with the file of its CA in sslrootcert", err)
	}

	const invalidPassword = "28P01"
	refusal, refused := errors.AsType[*pgconn.PgError](err)
	path := os.Getenv("PGPASSFILE")
	if !refused || refusal.Code != invalidPassword || path == "" {
		return err
	}

	file, unreadable := os.Open(path) // pgx ignores this error
	if unreadable != nil {
		return fmt.Errorf("%w: PGPASSFILE cannot be read: %v", err, unreadable)
	}
	file.Close()
	return fmt.Errorf("%w: check the line for the URL's first host in %s, which counts for all hosts "+
		"unless PGPASSWORD or the URL has a password", err, path)
}
