package demo

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"crypto/rand"
	_ "embed"
	"encoding/json/v2"
	"html/template"
	"net"
	"net/http"
	"net/url"
	"time"

	"github.com/dcann/dcann/apps/attestor/attest"
	"github.com/dcann/dcann/internal/httpservice"
	"github.com/dcann/dcann/registry/jws"
)

// madeUpLogin is a fake OpenID Connect provider without accounts. Its authorization code is simply the ID token's payload.
type madeUpLogin struct {
	issuer string
	key    ed25519.PrivateKey
}

// ServeFakeIdentityProvider serves a fake OpenID Connect provider until ctx is done, and returns its issuer URL.
func ServeFakeIdentityProvider(ctx context.Context, listenAddress string) (string, error) {
	public, key, err := ed25519.GenerateKey(nil)
	if err != nil {
		return "", err
	}
	listener, err := httpservice.ListenTCP(listenAddress)
	if err != nil {
		return "", err
	}

	host, _, _ := net.SplitHostPort(listenAddress)
	_, port, _ := net.SplitHostPort(listener.Addr().String())
	l := madeUpLogin{"http://" + net.JoinHostPort(host, port), key}

	mux := http.NewServeMux()
	for path, answer := range map[string]any{
		"/.well-known/openid-configuration": map[string]any{"issuer": l.issuer, "authorization_endpoint": l.issuer + "/authorize",
			"token_endpoint": l.issuer + "/token", "jwks_uri": l.issuer + "/keys",
			"id_token_signing_alg_values_supported": []string{"EdDSA"}},
		"/keys": map[string]any{"keys": []any{map[string]string{"kty": "OKP", "crv": "Ed25519", "x": jws.EncodeBase64(public)}}},
	} {
		mux.HandleFunc("GET "+path, func(w http.ResponseWriter, _ *http.Request) { writeJSON(w, answer) })
	}
	mux.HandleFunc("/authorize", l.authorize)
	mux.HandleFunc("POST /token", l.token)

	server := &http.Server{Handler: http.MaxBytesHandler(mux, 64<<10), ReadTimeout: patience}
	context.AfterFunc(ctx, func() { _ = server.Close() })
	go func() { _ = server.Serve(listener) }()
	return l.issuer, nil
}

func writeJSON(w http.ResponseWriter, v any) {
	w.Header().Set("Content-Type", "application/json")
	_ = json.MarshalWrite(w, v) // an error means that the client has disconnected
}

// madeUpNumber is a phone number from a range that France reserves for fiction.
const madeUpNumber = "+33639980123"

type loginField struct{ Name, Label, Value string }

func loginFields() []loginField {
	return []loginField{
		{"account", "Customer", "guest-" + rand.Text()[:6]}, {"phone_number", "Mobile number", madeUpNumber},
		{"given_name", "First name", "Alice"}, {"family_name", "Last name", "Example"}, {"birthdate", "Date of birth", "1990-12-31"},
		{"address", "Address", "1 Example Street, Exampletown"}, {"iban", "IBAN", "GB82 WEST 1234 5698 7654 32"},
	}
}

//go:embed login.html
var loginText string

var loginPage = template.Must(template.New("login").Parse(loginText))

// authorize shows the login form, and handles its submission. An empty field defaults to its example value.
func (l madeUpLogin) authorize(w http.ResponseWriter, r *http.Request) {
	q := r.URL.Query()
	if !attest.IsLoopbackURL(q.Get("redirect_uri")) {
		http.Error(w, "This demo login page serves only attestors on this machine: redirect_uri must be a loopback address.",
			http.StatusBadRequest)
		return
	}
	if r.Method != http.MethodPost {
		_ = loginPage.Execute(w, loginFields()) // an error means that the browser has disconnected
		return
	}

	claims := map[string]any{"iss": l.issuer, "aud": q.Get("client_id"), "nonce": q.Get("nonce"), "iat": time.Now().Unix(),
		"auth_time": time.Now().Unix(), "exp": time.Now().Add(time.Minute).Unix(), "phone_number_verified": true}
	for _, f := range loginFields() {
		claims[f.Name] = cmp.Or(r.PostFormValue(f.Name), f.Value)
	}
	claims["sub"] = claims["account"]

	answer := url.Values{"state": {q.Get("state")}}
	if payload, err := json.Marshal(claims); err != nil || r.PostForm.Has("cancel") {
		answer.Set("error", "access_denied")
	} else {
		answer.Set("code", jws.EncodeBase64(payload))
	}
	http.Redirect(w, r, q.Get("redirect_uri")+"?"+answer.Encode(), http.StatusSeeOther)
}

func (l madeUpLogin) token(w http.ResponseWriter, r *http.Request) {
	signed := jws.EncodeBase64([]byte(`{"alg":"EdDSA"}`)) + "." + r.PostFormValue("code")
	writeJSON(w, map[string]string{"access_token": "made-up", "token_type": "Bearer",
		"id_token": signed + "." + jws.EncodeBase64(ed25519.Sign(l.key, []byte(signed)))})
}
