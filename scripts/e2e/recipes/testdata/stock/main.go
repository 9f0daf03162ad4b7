// Command stock is as stock.mjs.
package main

import (
	"context"
	"encoding/json"
	"log"
	"net/http"
	"os"

	"github.com/MicahParks/keyfunc/v3"
	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/go-jose/go-jose/v4"
	golangjwt "github.com/golang-jwt/jwt/v5"
	"github.com/lestrrat-go/jwx/v4/jwk"
	"github.com/lestrrat-go/jwx/v4/jws"
	"github.com/lestrrat-go/jwx/v4/jwt"
)

func main() {
	library, url, token := os.Args[1], os.Args[2], os.Args[3]
	ctx := context.Background()

	switch library {
	case "golang-jwt 5":
		keys := must(keyfunc.NewDefault([]string{url}))
		must(golangjwt.Parse(token, keys.Keyfunc))
	case "jwx 4":
		keys := must(jwk.ParseReader(must(http.Get(url)).Body))
		must(jwt.ParseString(token, jwt.WithKeySet(keys, jws.WithInferAlgorithmFromKey(true))))
	case "go-jose 4":
		var keys jose.JSONWebKeySet
		if err := json.NewDecoder(must(http.Get(url)).Body).Decode(&keys); err != nil {
			log.Fatal(err)
		}
		signed := must(jose.ParseSigned(token, []jose.SignatureAlgorithm{jose.ES256, "Ed25519"}))
		must(signed.Verify(keys))
	case "go-oidc 3":
		must(oidc.NewRemoteKeySet(ctx, url).VerifySignature(ctx, token))
	default:
		log.Fatalf("unknown library %s", library)
	}
}

func must[T any](v T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return v
}
