package settings

import (
	"net"
	"path/filepath"
	"strings"

	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/httpservice"
	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/internal/pemfile"
	"github.com/dcann/dcann/internal/settingtag"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
)

const socketFile = "admin.sock"

// OrgSettings holds the settings that are specific to servers run by an organisation.
type OrgSettings struct {
	Setting          string // the name of the setting that holds the organisation's ID (Kind.OrgSetting)
	Contact, Monitor string
	Registries       RegistrySettings
	// Signer is set once the files have been read. It has a key ID only if the sign-key setting names one.
	Signer grant.Signer

	// KeyFile tracks the current contents of the sign-key file, for a server that reloads its key.
	KeyFile *pemfile.WatchedFile[jws.PrivateKey]

	id, signKey, admin string
}

func (o *OrgSettings) add(s *Settings) {
	f := s.Flags
	o.Setting = s.kind.OrgSetting
	AddPassphraseFlag(f)
	o.Registries.add(f)
	f.StringVar(&o.id, s.kind.OrgSetting, "", "identifier of the organisation that runs the "+s.kind.Name)
	f.StringVar(&o.signKey, "sign-key", "", "[ID=]FILE: a signing key listed in the organisation's record")
	f.StringVar(&o.Contact, "contact", "", "public e-mail address for the registry operator's questions about your accreditation")
	f.StringVar(&o.admin, "admin", "", "admin socket: unix:PATH, or off (default unix:DATA/"+socketFile+")")
	f.StringVar(&o.Monitor, "monitor", "", "host:port for /metrics, /livez and /readyz; keep it private (default: none)")
	BindStructFlags(f, &s.Service, "limit-loopback")
	AnnotateFlags(f, IsSocket, "admin")
	AnnotateFlags(f, IsKey, "sign-key")
}

// check validates the settings without opening any file. The error is a usage error.
func (o *OrgSettings) check(s *Settings) error {
	if err := s.RequireNonEmpty(s.kind.OrgSetting, "sign-key"); err != nil {
		return err
	}
	id, err := input.ParseID(o.id)
	if err != nil {
		return errtag.Usagef("--%s: %v", s.kind.OrgSetting, err)
	}
	o.id = string(id)
	_, keyFile := o.key()
	s.SetPreviousRunMarker(o.id, keyFile)
	if _, _, err := net.SplitHostPort(o.Monitor); o.Monitor != "" && err != nil {
		return errtag.Usagef("the setting 'monitor' is %q: expected host:port", o.Monitor)
	}
	if err := settingtag.Validate(o.Registries); err != nil {
		return errtag.Usage(err)
	}
	return s.checkSocket()
}

// OrganisationID returns the identifier of the organisation that runs the server. It is valid once the settings are read.
func (s *Settings) OrganisationID() registry.ID { return registry.ID(s.Org.id) }

// The method key splits the sign-key setting, [ID=]FILE, into its parts. The ID may be empty.
func (o *OrgSettings) key() (id, file string) {
	if id, file, named := strings.Cut(o.signKey, "="); named {
		return id, file
	}
	return "", o.signKey
}

// loadOrganisation reads the signing key and the trusted registries. It returns two errors, one for each step, and either may be
// nil.
func (s *Settings) loadOrganisation() []error {
	id, file := s.Org.key()
	s.Org.Signer = grant.Signer{ID: s.OrganisationID(), KeyID: id}
	watched, err := pemfile.Watch(file, func() (jws.PrivateKey, error) { return s.Session.Keyring().ReadPrivateKey(file) })
	if err != nil {
		err = errtag.Usagef("--sign-key: %w", err)
	} else {
		s.Org.KeyFile = watched
		s.Org.Signer.Key = watched.Value()
	}
	return []error{err, s.Org.Registries.load(s.Session)}
}

// AdminSocketPath returns the path of the admin socket, or "" if there is none.
func (s *Settings) AdminSocketPath() string {
	switch {
	case s.kind.OrgSetting == "" || s.Org.admin == httpservice.AdminSocketDisabled:
		return ""
	case s.Org.admin == "":
		return filepath.Join(s.Service.Data, socketFile)
	}
	return strings.TrimPrefix(s.Org.admin, "unix:")
}

// checkSocket returns a usage error if the "admin" setting is malformed, or the socket's path is too long.
func (s *Settings) checkSocket() error {
	admin := s.Org.admin
	path, unix := strings.CutPrefix(admin, "unix:")
	namesSocket := unix && path != ""
	switch {
	case admin != "" && admin != httpservice.AdminSocketDisabled && !namesSocket:
		return errtag.Usagef("the setting 'admin' is %q: expected unix:PATH or off", admin)
	case len(s.AdminSocketPath()) > httpservice.MaxSocketPathLength:
		return errtag.Usagef("the path of the admin socket, %s, has more than %d bytes: name a shorter one with --admin unix:PATH",
			s.AdminSocketPath(), httpservice.MaxSocketPathLength)
	}
	return nil
}
