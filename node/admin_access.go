package node

import (
	"crypto/rand"
	"crypto/subtle"
	"net/http"
	"path/filepath"
	"strings"

	"github.com/dcann/dcann/internal/adminrpc"
	"github.com/dcann/dcann/internal/httpservice"
	"github.com/dcann/dcann/internal/limit"
	"github.com/dcann/dcann/internal/vfsutil"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// AdminTokenFile is the name of a file under Config.Data, with mode 0600. It holds the bearer token that the admin socket
// requires over TCP. The node writes a new token at each start.
const AdminTokenFile = "admin.token"

// newAdminToken makes a new token, and writes it to AdminTokenFile in the given data directory.
func newAdminToken(data string) (string, error) {
	token := rand.Text()
	return token, vfsutil.ReplaceFile(filepath.Join(data, AdminTokenFile), []byte(token+"\n"), 0o600)
}

// adminAccess authenticates calls to the admin API before it passes them to next.
//
// A unix socket is protected by its file mode. A TCP address is reachable by every user and every web page on
// the machine, so calls there need the token. A web page can also point its own host name to 127.0.0.1 (DNS
// rebinding), so the Host header must name a loopback address.
func (n *Node) adminAccess(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		// Make sure that every rejection is sent as a problem document.
		r.Header.Set("Accept", r.Header.Get("Accept")+","+wire.TypeProblem)

		token, _ := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer ")
		overTCP := n.adminToken != "" // a unix socket has no token

		switch {
		case limit.IsFromWebPage(r), overTCP && !limit.IsLoopbackHost(r.Host):
			httpservice.MarkRequestUnauthorised(r)
			adminrpc.WriteError(w, r, registry.Errorf(registry.Forbidden, "the node's admin routes are not for web pages: "+
				"expected a request without Origin and Sec-Fetch-Site headers, whose Host is localhost or a loopback address"))
		case overTCP && subtle.ConstantTimeCompare([]byte(token), []byte(n.adminToken)) != 1:
			httpservice.MarkRequestUnauthorised(r)
			w.Header().Set("WWW-Authenticate", "Bearer")
			adminrpc.WriteError(w, r, registry.Errorf(registry.Unauthorised, "the admin token is missing or wrong: "+
				"send the token in the file %s of the node's data directory, as Authorization: Bearer TOKEN; with dcann, "+
				"pass the node's settings file as --config", AdminTokenFile))
		default:
			next.ServeHTTP(w, r)
		}
	})
}
