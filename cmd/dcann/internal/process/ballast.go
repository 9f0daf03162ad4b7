package process

import "github.com/dcann/dcann/cmd/dcann/internal/cli"

// Ballast returns memory that the caller keeps and never touches, so the system does not provide it. Go's
// collector runs whenever the heap has doubled. The live heap of a server can be a few megabytes, and the collector
// would then scan the stacks of all connections dozens of times a second. An operator who tunes it gets no ballast.
func Ballast(a *cli.Session, bytes int) []byte {
	if a.Env["GOGC"] != "" || a.Env["GOMEMLIMIT"] != "" {
		return nil
	}
	return make([]byte, bytes)
}
