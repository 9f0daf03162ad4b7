package settings

import (
	"github.com/dcann/dcann/internal/adminrpc"
	"github.com/dcann/dcann/internal/errtag"
)

// AdminClient calls a running server through its admin socket.
type AdminClient struct {
	adminrpc.Client
	Backups BackupSettings // the server's backup settings
}

// AdminClient reads the remaining settings, and returns a client for the running server's admin socket. The error is a usage
// error.
func (s *Settings) AdminClient() (*AdminClient, error) {
	if err := s.ApplyEnvAndConfigFile(); err != nil {
		return nil, err
	}
	switch err := s.checkSocket(); {
	case s.Org.admin == "" && s.Service.Data == "":
		return nil, errtag.Usagef("cannot tell which server to contact: give the --config, "+
			"--data or --admin that the %s was started with", s.kind.Name)
	case err != nil:
		return nil, err
	case s.AdminSocketPath() == "":
		return nil, errtag.Usagef("this command needs the server's admin socket, but the setting 'admin' is off")
	}

	client := adminrpc.Client{Server: s.kind.Name, Address: "unix:" + s.AdminSocketPath(), Retry: s.Session.Retry, StallTimeout: s.Session.Timeout}
	return &AdminClient{client, s.Backups}, nil
}
