package client_test

import (
	"bytes"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/wire"
)

// If a proxy or a login page responds in place of the registry, the error says so, and hides the URL's password.
func TestSubmissionDetectsNonRegistryResponse(t *testing.T) {
	t.Parallel()
	cases := []struct {
		status    int
		typ, body string
	}{
		{200, "text/html", "<p>Log in"},
		{200, wire.TypeJSON, "<p>Log in"},
		{200, wire.TypeJSON, `{"message":"ok"}`},
		{204, "", ""},
		{409, "text/html", "<p>No"},
		{413, "text/html", "<p>Too large"},
	}

	for _, c := range cases {
		host := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			_, _ = io.Copy(io.Discard, r.Body)
			w.Header().Set("Content-Type", c.typ)
			w.WriteHeader(c.status)
			_, _ = io.WriteString(w, c.body)
		}))

		node, err := client.New(strings.Replace(host.URL, "//", "//anna:s3cr3t@", 1), client.Options{})
		if err != nil {
			t.Fatal(err)
		}
		_, err = node.SubmitWith(t.Context(), wire.PathArrivals, "a.b.c", bytes.Repeat([]byte("{}\n"), 3))
		if !errors.Is(err, client.ErrNoRegistry) || !strings.Contains(err.Error(), "a proxy or another web server") {
			t.Errorf("response %+v: got %v, want ErrNoRegistry with a hint at a proxy", c, err)
		} else if strings.Contains(err.Error(), "s3cr3t") {
			t.Errorf("response %+v: the error shows the password: %v", c, err)
		}

		node.Close()
		host.Close()
	}
}
