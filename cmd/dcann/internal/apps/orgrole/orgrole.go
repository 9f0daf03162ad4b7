// Package orgrole adapts the command-line settings of an organisation's server, such as a gate, to package orgserver.
package orgrole

import (
	"context"
	"errors"

	"github.com/dcann/dcann/apps/orgserver"
	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/apps/storage/boltdb"
	"github.com/dcann/dcann/apps/storage/postgres"
	"github.com/dcann/dcann/cmd/dcann/internal/settings"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/limit"
	"github.com/dcann/dcann/internal/server"
	"github.com/dcann/dcann/internal/settingtag"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/resolver"
)

// Role is like settings.HTTPServerRole, for a server that an organisation runs. ToHTTPServerRole and ToKeyCheckingServerRole
// convert it to a settings.HTTPServerRole.
type Role interface {
	settings.RoleSettings
	Open(context.Context, *ServerEnv) (*orgserver.AppHooks, error)
}

// ServerEnv is the argument of Role.Open: the server's settings and the orgserver.Server that hosts it.
type ServerEnv struct {
	*settings.Settings
	*orgserver.Server
}

// ToHTTPServerRole returns a settings.HTTPServerRole that opens the given role immediately.
func ToHTTPServerRole(orgRole Role) settings.HTTPServerRole { return &role{Role: orgRole} }

// ToKeyCheckingServerRole wraps orgRole in a settings.HTTPServerRole. The wrapper does not open orgRole until the
// organisation's verified record lists the server's signing key. Errors from orgRole.Load become usage errors.
func ToKeyCheckingServerRole(orgRole Role) settings.HTTPServerRole {
	return &role{Role: orgRole, proved: true}
}

// OrgRoleOf returns the Role that was passed to ToHTTPServerRole or ToKeyCheckingServerRole.
func OrgRoleOf(r settings.RoleSettings) Role { return r.(*role).Role }

type role struct {
	Role
	proved bool
	Rate   float64 `flag:"requests-per-second" default:"20" never:"-1" setting:"rate" help:"rate limit per client address, or never to disable"`
}

func (r *role) Add(s *settings.Settings) {
	if r.proved {
		settings.BindStructFlags(s.Flags, r)
	}
	r.Role.Add(s)
}

func (r *role) Check(s *settings.Settings) error {
	if err := settingtag.Validate(r); r.proved && err != nil {
		return err
	}
	return r.Role.Check(s)
}

func (r *role) Load(s *settings.Settings) error {
	err := r.Role.Load(s)
	if err != nil && r.proved {
		return errtag.Usage(err)
	}
	return err
}

func (r *role) Open(ctx context.Context, env *settings.ServerEnv) (*server.Parts, error) {
	open := func(ctx context.Context, s *orgserver.Server) (*orgserver.AppHooks, error) {
		parts, err := r.Role.Open(ctx, &ServerEnv{env.Settings, s})
		if err == nil && !env.OrganisationID().Country().UserAssigned() {
			env.Marker.Write(env.Log)
		}
		return parts, err
	}
	if r.proved {
		open = orgserver.OpenAfterKeyIsVerified(open, r.Rate)
	}

	org := &env.Org
	trusted := &org.Registries
	s := &orgserver.Server{HTTP: env.HTTP, Signer: org.Signer,
		RoleName: org.Setting, Contact: org.Contact, AdminSocket: env.AdminSocketPath(), MonitorAddress: org.Monitor,
		Clients: &limit.ClientIdentifier{Proxies: env.Service.TrustedProxies, LoopbackToo: env.Service.LimitLoopback},
		Registries: &orgserver.TrustedRegistries{File: trusted.File, Zone: trusted.Zone, ZoneRefresh: trusted.ZoneRefresh,
			Options: resolver.Options{Refresh: trusted.Refresh, Transport: trusted.Transport}}}
	return s.Open(ctx, open)
}

// OpenRowStore opens the PostgreSQL database at the URL given by --store. If that URL is empty, it opens the embedded database at
// embeddedDBPath. Errors omit the URL, which may contain a password.
func OpenRowStore(ctx context.Context, postgresURL, embeddedDBPath string) (storage.Rows, error) {
	if postgresURL == "" {
		rows, err := boltdb.Open(embeddedDBPath)
		if err != nil {
			return nil, err
		}
		return rows, nil
	}

	rows, err := postgres.Open(ctx, postgresURL)
	if err != nil {
		return nil, ClassifyRemoteStoreError("--store", err)
	}
	return rows, nil
}

// ClassifyRemoteStoreError classifies a failure to open a store on another server. A malformed setting is a usage error. Anything
// else is Unavailable, so that a service manager retries: the other server may still be starting.
func ClassifyRemoteStoreError(flagName string, err error) error {
	if _, malformed := errors.AsType[storage.SettingError](err); malformed {
		return errtag.Usagef("%s: %v", flagName, err)
	}
	return registry.Errorf(registry.Unavailable, "%s: %v", flagName, err)
}
