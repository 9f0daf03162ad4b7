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

// packageFiles are the packages' directories for data and backups, and the node's keys where the manual puts them.
var packageFiles = strings.Fields(`/var/lib/dcann /var/lib/dcann-attestor /var/lib/dcann-audit /var/lib/dcann-coalition
	/var/lib/dcann-connector /var/lib/dcann-gate /var/lib/dcann-resolver /var/lib/dcann-wallet /var/lib/dcann-witness
	/var/lib/dcann-revocations /var/lib/dcann-zone /etc/dcann/checkpoint-key.pem /etc/dcann/key.pem
	/var/backups/dcann /var/backups/dcann-connector /var/backups/dcann-gate`)

// defaultUser returns the user of the unit's name. A server whose data belongs to the node's user stays with that user, since it
// would not start as another.
func (u Unit) defaultUser() string {
	if info, err := os.Stat(u.Data); err == nil && fileowner.Name(fileowner.Of(info)) == nodeUnit {
		return nodeUnit
	}
	return u.Name
}

// hidden returns the paths in packageFiles that the server does not use. Servers with one user could read them otherwise.
func (n Needs) hidden() []string {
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
