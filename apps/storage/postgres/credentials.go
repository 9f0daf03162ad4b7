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

// The credentials type rereads the password file and the CA certificates for each new connection, as libpq does. By itself, pgx
// reads these files only once, when it parses the URL.
type credentials struct {
	url string

	mu     sync.Mutex
	last   *pgx.ConnConfig // the last configuration that was parsed successfully
	failed error           // why the files were unusable at the last connection attempt, or nil
}

// apply is the pgxpool.Config.BeforeConnect hook. While a file is missing or partly written, it falls back to the previous
// credentials.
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

// explain annotates a connection error with its likely local cause, such as an unreadable password file or a host name mismatch.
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

	file, unreadable := os.Open(path) // pgx silently ignores an unreadable password file
	if unreadable != nil {
		return fmt.Errorf("%w: PGPASSFILE cannot be read: %v", err, unreadable)
	}
	file.Close()
	return fmt.Errorf("%w: check the line for the URL's first host in %s, which counts for all hosts "+
		"unless PGPASSWORD or the URL has a password", err, path)
}
