package process

import (
	"fmt"
	"path/filepath"
	"strings"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/internal/plumbing/service"
	"github.com/dcann/dcann/registry/jws"
)

const socketFile = "admin.sock"

// AdminUsage is the help of --admin at the server of an organisation.
const AdminUsage = "operator's socket: unix:PATH, or off (default unix:DATA/" + socketFile + ")"

// AdminSocket returns the path that the settings admin and data give the operator's socket, or "" if it is off.
func AdminSocket(admin, data string) string {
	switch admin {
	case "":
		return filepath.Join(data, socketFile)
	case service.AdminOff:
		return ""
	}
	return strings.TrimPrefix(admin, "unix:")
}

// CheckAdmin returns a usage error if there can be no such socket.
func CheckAdmin(admin, data string) error {
	socket := AdminSocket(admin, data)
	switch path, unix := strings.CutPrefix(admin, "unix:"); {
	case admin != "" && admin != service.AdminOff && (!unix || path == ""):
		return cli.Usagef("admin is %q: expected unix:PATH or off", admin)
	case len(socket) > service.MaxSocketPath:
		return cli.Usagef("the path of the operator's socket, %s, has more than %d bytes: name a shorter one with --admin unix:PATH",
			socket, service.MaxSocketPath)
	}
	return nil
}

// ReadSignKey reads the setting sign-key, which is [ID=]FILE. The id is empty unless it names one.
func ReadSignKey(a *cli.Session, setting string) (id string, key jws.PrivateKey, err error) {
	id, file, named := strings.Cut(setting, "=")
	if !named {
		id, file = "", setting
	}
	if key, err = a.Keyring().ReadKey(file); err != nil {
		err = cli.Usage(fmt.Errorf("--sign-key: %w", err))
	}
	return id, key, err
}
