package settings

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/dcann/dcann/internal/fileowner"
)

// nodeUnit is the name of the node's unit and of its user.
const nodeUnit = "dcann"

// packageFiles lists the data and backup directories of the OS packages, and the locations that the manual gives for a node's
// keys.
var packageFiles = strings.Fields(`/var/lib/dcann /var/lib/dcann-attestor /var/lib/dcann-audit /var/lib/dcann-coalition
	/var/lib/dcann-connector /var/lib/dcann-gate /var/lib/dcann-resolver /var/lib/dcann-wallet /var/lib/dcann-witness
	/var/lib/dcann-revocations /var/lib/dcann-zone /etc/dcann/checkpoint-key.pem /etc/dcann/key.pem
	/var/backups/dcann /var/backups/dcann-connector /var/backups/dcann-gate`)

// defaultUser returns the user named after the unit. If the node's user owns the data directory, defaultUser returns the node's
// user instead, because no other user could start the server.
func (u SystemdUnit) defaultUser() string {
	if info, err := os.Stat(u.Data); err == nil && fileowner.UserName(fileowner.Of(info)) == nodeUnit {
		return nodeUnit
	}
	return u.Name
}

// The method hidden returns the paths in packageFiles that the server does not use. The unit makes them inaccessible, because
// servers that share a user could otherwise read each other's files.
func (n HostRequirements) hidden() []string {
	used := slices.Concat([]string{n.Data, n.Backups}, n.Writes, n.Reads)
	for _, path := range used {
		if target, err := filepath.EvalSymlinks(path); err == nil {
			used = append(used, target)
		}
	}
	return slices.DeleteFunc(slices.Clone(packageFiles), func(other string) bool {
		return slices.ContainsFunc(used, func(path string) bool { return strings.HasPrefix(filepath.Clean(path)+"/", other+"/") })
	})
}
