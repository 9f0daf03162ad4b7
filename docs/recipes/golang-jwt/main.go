// Command golang-jwt verifies a grant, and prints the URLs of its data. The file stands alone, to be copied.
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

	"github.com/MicahParks/keyfunc/v3"
	"github.com/golang-jwt/jwt/v5"
)

func main() {
	if len(os.Args) != 4 {
		log.Fatal("expected the arguments GRANT PASSPORT COMPANY")
	}

	// This is needed only for Ed25519 keys: golang-jwt calls their algorithm EdDSA.
	jwt.RegisterSigningMethod("Ed25519", func() jwt.SigningMethod { return jwt.SigningMethodEdDSA })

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
	jwt.RegisteredClaims
	Vault   string   `json:"aud"`
	Paths   []string `json:"paths"`
	Grantee struct {
		ID string `json:"id"`
	} `json:"grantee"`
}

func verify(text, passport, company string) (*claims, error) {
	keyOf := func(token *jwt.Token) (any, error) {
		key, err := findKey(token, passport, "/jwks")
		if err != nil { // bypass the resolver's cache, which may lack the key of a new device
			return findKey(token, passport, "/jwks?consistency=linearizable")
		}
		return key, nil
	}

	grant := new(claims)
	token, err := jwt.ParseWithClaims(text, grant, keyOf, jwt.WithValidMethods([]string{"ES256", "EdDSA"}),
		jwt.WithIssuer(passport), jwt.WithExpirationRequired(), jwt.WithLeeway(time.Minute))
	if err != nil {
		return nil, err
	}

	if token.Header["typ"] != "dcann-grant+jwt" {
		return nil, errors.New("this is not a grant")
	}
	if grant.Grantee.ID != company {
		return nil, errors.New("the grant is for another company")
	}
	if slices.ContainsFunc(grant.Paths, invalidPath) {
		return nil, errors.New("the grant has an invalid path")
	}
	return grant, nil
}

func findKey(token *jwt.Token, passport, route string) (any, error) {
	var set json.RawMessage
	if err := resolve(passport, route, &set); err != nil {
		return nil, err
	}
	keys, err := keyfunc.NewJWKSetJSON(set)
	if err != nil {
		return nil, err
	}
	return keys.Keyfunc(token)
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
