package settings

import (
	"cmp"
	"net"
	"net/http"
	"path/filepath"
	"strings"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/program/render"
	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/internal/service"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

const socketFile = "admin.sock"

// pathDomain is the file with which a domain confirms its organisations (FORMAT.md).
const pathDomain = "/.well-known/dcann-organisation"

// organisation has the settings that only the server of an organisation has.
type organisation struct {
	id, signKey    string
	contact        string
	admin, monitor string
	registries     registrySettings
}

func (o *organisation) add(s *Settings) {
	f := s.Flags
	AddPassphrase(f)
	o.registries.add(f)
	f.StringVar(&o.id, s.kind.Organisation, "", "identifier of the organisation that runs the "+s.kind.Name)
	f.StringVar(&o.signKey, "sign-key", "", "[ID=]FILE: a signing key listed in the organisation's record")
	f.StringVar(&o.contact, "contact", "", "public e-mail address for the registry operator's questions about your accreditation")
	f.StringVar(&o.admin, "admin", "", "admin socket: unix:PATH, or off (default unix:DATA/"+socketFile+")")
	f.StringVar(&o.monitor, "monitor", "", "host:port for /metrics, /livez and /readyz; keep it private (default: none)")
	f.BoolVar(&s.Service.LimitLoopback, "limit-loopback", false, "apply the per-address rate limits to loopback clients too")
	Annotate(f, IsSocket, "admin")
	Annotate(f, IsKey, "sign-key")
}

// check opens no file. The error is a usage error.
func (o *organisation) check(s *Settings) error {
	if err := s.Require(s.kind.Organisation, "sign-key"); err != nil {
		return err
	}
	id, err := input.ID(o.id)
	if err != nil {
		return program.Usagef("--%s: %v", s.kind.Organisation, err)
	}
	o.id = string(id)
	if _, _, err := net.SplitHostPort(o.monitor); o.monitor != "" && err != nil {
		return program.Usagef("the setting 'monitor' is %q: expected host:port", o.monitor)
	}
	return cmp.Or(s.checkSocket(), o.registries.check())
}

// Organisation returns the identifier of the organisation that runs the server. It is valid once the settings are read.
func (s *Settings) Organisation() registry.ID { return registry.ID(s.org.id) }

// key splits the setting sign-key. The id is empty unless it names one.
func (o *organisation) key() (id, file string) {
	if id, file, named := strings.Cut(o.signKey, "="); named {
		return id, file
	}
	return "", o.signKey
}

// signer reads the key.
func (o *organisation) signer(a *program.Session) (grant.Signer, error) {
	id, file := o.key()
	key, err := a.Keyring().ReadKey(file)
	if err != nil {
		return grant.Signer{}, program.Usagef("--sign-key: %w", err)
	}
	return grant.Signer{ID: registry.ID(o.id), KeyID: id, Key: key}, nil
}

// confirmDomain answers at pathDomain. It does so while the server is not ready too: accreditation needs the file.
func (o *organisation) confirmDomain(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == pathDomain && (r.Method == http.MethodGet || r.Method == http.MethodHead) {
			Text(w, http.StatusOK, o.id+render.After("\ncontact: ", o.contact))
			return
		}
		next.ServeHTTP(w, r)
	})
}

// socket returns the path of the operator's socket, or "" if there is none.
func (s *Settings) socket() string {
	switch {
	case s.kind.Organisation == "" || s.org.admin == service.AdminOff:
		return ""
	case s.org.admin == "":
		return filepath.Join(s.Service.Data, socketFile)
	}
	return strings.TrimPrefix(s.org.admin, "unix:")
}

// checkSocket returns a usage error if there can be no such socket.
func (s *Settings) checkSocket() error {
	admin := s.org.admin
	path, unix := strings.CutPrefix(admin, "unix:")
	namesSocket := unix && path != ""
	switch {
	case admin != "" && admin != service.AdminOff && !namesSocket:
		return program.Usagef("the setting 'admin' is %q: expected unix:PATH or off", admin)
	case len(s.socket()) > service.MaxSocketPath:
		return program.Usagef("the path of the operator's socket, %s, has more than %d bytes: name a shorter one with --admin unix:PATH",
			s.socket(), service.MaxSocketPath)
	}
	return nil
}
