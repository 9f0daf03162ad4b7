package postgres

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/dcann/dcann/apps/storage"
)

// This file parses a libpq connection URL. It implements or rejects the libpq parameters that pgx does not know.

func parse(url string) (*pgxpool.Config, error) {
	url = strings.TrimSpace(url)
	config, err := pgxpool.ParseConfig(url)
	if inner := errors.Unwrap(err); inner != nil && strings.Contains(err.Error(), "failed to configure TLS") {
		return nil, storage.SettingError("the TLS settings in the URL of PostgreSQL cannot be used: " + inner.Error())
	}

	// Do not show the parser's error, which may quote the password. If the host or the database name contains "@", the parser has
	// mistaken part of an unescaped password for that name.
	if err != nil || strings.Contains(config.ConnConfig.Host+config.ConnConfig.Database, "@") {
		return nil, storage.SettingError("the URL of PostgreSQL cannot be used: write postgres://USER:PASSWORD@HOST:PORT/DATABASE, " +
			"percent-encode special characters in the password, and check its parameters and the files that they name")
	}

	if !strings.Contains(url, "pool_max_conns") {
		config.MaxConns = 16
	}
	c := &config.ConnConfig.Config
	c.ConnectTimeout = cmp.Or(c.ConnectTimeout, responseTimeout)

	for _, apply := range []func(*pgconn.Config) error{applyKeepalives, applyHostaddr, applyTLSVersions, applyRest} {
		if err := apply(c); err != nil {
			return nil, err
		}
	}
	return config, nil
}

// takeParam removes a libpq parameter that pgx does not know, and returns its value. If the parameter stayed, pgx would send it
// to the server as a setting, and the server would reject it.
func takeParam(c *pgconn.Config, name string) string {
	defer delete(c.RuntimeParams, name)
	return c.RuntimeParams[name]
}

func badParameter(name, remedy string) error {
	return storage.SettingError("the parameter " + name + " in the URL of PostgreSQL cannot be used: " + remedy)
}

// applyKeepalives sets up TCP keepalives. The defaults are short, so that a wait for a lock ends soon after the server has
// vanished.
func applyKeepalives(c *pgconn.Config) error {
	values := map[string]int{"keepalives": 1, "keepalives_idle": 5, "keepalives_interval": 1, "keepalives_count": 5}
	for name := range values {
		if text := takeParam(c, name); text != "" {
			n, err := strconv.ParseUint(text, 10, 31)
			if err != nil {
				return badParameter(name, "expected a whole number")
			}
			values[name] = int(n)
		}
	}

	// The negative KeepAlive turns Go's default probes off, so that only KeepAliveConfig applies.
	c.DialFunc = (&net.Dialer{Timeout: c.ConnectTimeout, KeepAlive: -1, KeepAliveConfig: net.KeepAliveConfig{
		Enable:   values["keepalives"] != 0,
		Idle:     time.Duration(values["keepalives_idle"]) * time.Second,
		Interval: time.Duration(values["keepalives_interval"]) * time.Second,
		Count:    values["keepalives_count"],
	}}).DialContext
	return nil
}

// applyHostaddr makes pgx connect to the IP addresses in hostaddr. The host names are still used for TLS and for the
// password file.
func applyHostaddr(c *pgconn.Config) error {
	text := takeParam(c, "hostaddr")
	if text == "" {
		return nil
	}

	hosts := []string{c.Host}
	addresses := strings.Split(text, ",")
	for _, other := range c.Fallbacks {
		if !slices.Contains(hosts, other.Host) {
			hosts = append(hosts, other.Host)
		}
	}
	for _, address := range addresses {
		if net.ParseIP(address) == nil || len(addresses) != len(hosts) || strings.HasPrefix(c.Host, "/") {
			return badParameter("hostaddr", "name the hosts too, and give one IP address for each")
		}
	}

	c.LookupFunc = func(_ context.Context, host string) ([]string, error) {
		return []string{addresses[slices.Index(hosts, host)]}, nil
	}
	return nil
}

func applyTLSVersions(c *pgconn.Config) error {
	// TLS versions below 1.2 are never used, even if the URL allows them.
	versions := map[string]uint16{"": 0, "tlsv1": tls.VersionTLS12, "tlsv1.1": tls.VersionTLS12, "tlsv1.2": tls.VersionTLS12,
		"tlsv1.3": tls.VersionTLS13}
	minVersion, minKnown := versions[strings.ToLower(takeParam(c, "ssl_min_protocol_version"))]
	maxVersion, maxKnown := versions[strings.ToLower(takeParam(c, "ssl_max_protocol_version"))]
	if !minKnown || !maxKnown {
		return badParameter("ssl_min_protocol_version or ssl_max_protocol_version", "expected TLSv1.2 or TLSv1.3")
	}

	// pgx keeps the first host's TLS settings in c itself, and those of further hosts in c.Fallbacks.
	for _, host := range append([]*pgconn.FallbackConfig{{TLSConfig: c.TLSConfig}}, c.Fallbacks...) {
		if host.TLSConfig != nil {
			host.TLSConfig.MinVersion = minVersion
			host.TLSConfig.MaxVersion = maxVersion
		}
	}
	return nil
}

// applyRest handles the remaining libpq parameters that pgx does not support. It ignores a parameter that has no effect on the
// store. It rejects a parameter that requests an unsupported security feature.
func applyRest(c *pgconn.Config) error {
	if name := takeParam(c, "fallback_application_name"); name != "" {
		c.RuntimeParams["application_name"] = cmp.Or(c.RuntimeParams["application_name"], name)
	}

	// These parameters are safe to ignore. tcp_user_timeout is not needed, because each statement has a timeout. Load balancing
	// does not apply, because only one host is the primary. The encoding does not matter, because rows are raw bytes.
	for name := range strings.FieldsSeq("tcp_user_timeout load_balance_hosts client_encoding sslcompression gsslib gssdelegation") {
		takeParam(c, name)
	}

	if takeParam(c, "gssencmode") == "require" {
		return badParameter("gssencmode", "a gate has no GSSAPI encryption, so use sslmode=verify-full")
	}
	for name := range strings.FieldsSeq("sslcrl sslcrldir requirepeer") {
		if takeParam(c, name) != "" {
			return badParameter(name,
				"the gate does not support this PostgreSQL parameter: remove it")
		}
	}
	return nil
}
