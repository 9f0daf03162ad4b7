package demo

import (
	"fmt"
	"net/http"
	"net/http/httputil"
	"net/url"
	"path"
	"strings"
)

// website serves the files in www, and proxies other requests to the user's application. The proxy is needed because a grant
// request's redirect URI must be on the accredited domain, and the demo itself listens on that domain's port.
func website(www http.Dir, app *url.URL) http.Handler {
	files := http.FileServer(www)

	proxy := httputil.NewSingleHostReverseProxy(app)
	// Do not reuse connections, because the user may restart the application often.
	proxy.Transport = &http.Transport{DisableKeepAlives: true}
	proxy.ErrorHandler = func(w http.ResponseWriter, _ *http.Request, _ error) {
		message := fmt.Sprintf("The demo's $www has no such file, and your application at %s does not respond.", app)
		http.Error(w, message, http.StatusNotFound)
	}

	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		name := r.URL.Path
		if strings.HasPrefix(name, "/.well-known/") || hasFile(www, name) || hasFile(www, path.Join(name, "index.html")) {
			files.ServeHTTP(w, r)
			return
		}
		proxy.ServeHTTP(w, r)
	})
}

func hasFile(dir http.Dir, name string) bool {
	file, err := dir.Open(name)
	if err != nil {
		return false
	}
	defer file.Close()

	info, err := file.Stat()
	return err == nil && !info.IsDir()
}
