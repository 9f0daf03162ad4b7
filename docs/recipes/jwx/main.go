// Command jwx verifies a grant, and prints the URLs of its data. The file stands alone, to be copied.
//
//	RESOLVER=URL go run . GRANT PASSPORT COMPANY
package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log"
	"net/http"
	"net/url"
	"os"
	"regexp"
	"slices"
	"time"

	"github.com/lestrrat-go/jwx/v4/jwk"
	"github.com/lestrrat-go/jwx/v4/jws"
	"github.com/lestrrat-go/jwx/v4/jwt"
)

func main() {
	if len(os.Args) != 4 {
		log.Fatal("expected the arguments GRANT PASSPORT COMPANY")
	}

	grant, err := verify(os.Args[1], os.Args[2], os.Args[3])
	if err != nil {
		log.Fatal(err)
	}
	endpoint, err := endpointOf(grant.Vault)
	if err != nil {
		log.Fatal(err)
	}
	for _, path := range grant.Paths {
		fmt.Println(endpoint + path + "/")
	}
}

type claims struct {
	Vault   string   `json:"aud"`
	Paths   []string `json:"paths"`
	Grantee struct {
		ID string `json:"id"`
	} `json:"grantee"`
}

func verify(text, passport, company string) (*claims, error) {
	message, err := jws.ParseString(text)
	if err != nil {
		return nil, err
	}
	header := message.Signatures()[0].ProtectedHeaders()
	if typ, _ := header.Type(); typ != "dcann-grant+jwt" {
		return nil, errors.New("this is not a grant")
	}

	kid, _ := header.KeyID()
	keys, err := keysOf(passport, kid)
	if err != nil {
		return nil, err
	}
	_, err = jwt.ParseString(text, jwt.WithKeySet(keys, jws.WithInferAlgorithmFromKey(true)),
		jwt.WithIssuer(passport), jwt.WithRequiredClaim("exp"), jwt.WithAcceptableSkew(time.Minute))
	if err != nil {
		return nil, err
	}

	grant := new(claims)
	if err := json.Unmarshal(message.Payload(), grant); err != nil {
		return nil, err
	}
	if grant.Grantee.ID != company {
		return nil, errors.New("the grant is for another company")
	}
	if slices.ContainsFunc(grant.Paths, invalidPath) {
		return nil, errors.New("the grant has an invalid path")
	}
	return grant, nil
}

func keysOf(passport, kid string) (jwk.Set, error) {
	cached := jwk.NewSet()
	err := resolve(passport, "/jwks", cached)
	if _, known := cached.LookupKeyID(kid); err == nil && known {
		return cached, nil
	}

	// Bypass the resolver's cache, which may lack the key of a new device.
	fresh := jwk.NewSet()
	return fresh, resolve(passport, "/jwks?consistency=linearizable", fresh)
}

var pathCharacters = regexp.MustCompile(`^[\w.~/-]+$`)

// invalidPath reports whether a path could lead out of the endpoint. A grant's paths are untrusted input from the holder.
func invalidPath(path string) bool {
	return !pathCharacters.MatchString(path) || !fs.ValidPath(path) || path == "."
}

func endpointOf(vault string) (string, error) {
	var found struct {
		Status       string
		Organisation struct{ Status string }
		Record       struct {
			Roles     []string
			Endpoints []struct{ URL string }
		}
	}
	if err := resolve(vault, "", &found); err != nil {
		return "", err
	}

	accredited := found.Status == "active" && found.Organisation.Status == "active"
	if !accredited || !slices.Contains(found.Record.Roles, "provider") || len(found.Record.Endpoints) == 0 {
		return "", errors.New("the vault has no accredited provider")
	}
	return found.Record.Endpoints[0].URL, nil
}

// resolve fetches a record from the resolver. A suffix, such as "/jwks", is appended to the record's URL.
func resolve(id, suffix string, into any) error {
	client := http.Client{Timeout: 30 * time.Second}
	answer, err := client.Get(os.Getenv("RESOLVER") + "/v1/records/" + url.PathEscape(id) + suffix)
	if err != nil {
		return err
	}
	defer answer.Body.Close()

	if answer.StatusCode != http.StatusOK {
		return fmt.Errorf("cannot resolve %q: %s", id, answer.Status)
	}
	return json.NewDecoder(answer.Body).Decode(into)
}
