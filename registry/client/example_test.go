package client_test

import (
	"context"
	"errors"
	"fmt"
	"log"

	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/proof"
)

// A client fetches a passport's history with its proofs. It verifies nothing: packages resolver and proof do that. When a node
// rejects a request, errors.Is matches the error's kind.
func Example() {
	country := rogue.New() // an in-memory registry with Alice's passport
	node := rogue.NewNode()
	defer node.Close()
	node.SetHandler(country.SealAndSnapshot())

	c, err := client.New(node.URL, client.Options{})
	if err != nil {
		log.Fatal(err)
	}
	defer c.Close()

	ctx := context.Background()
	bundle, _, err := c.Bundle(ctx, country.Alice, proof.Query{}, false)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println("country:", bundle.Country())
	fmt.Println("operations:", len(bundle.Record.Entries))

	node.RejectAllRequests(registry.NotFound)
	_, err = c.Record(ctx, country.Alice)
	fmt.Println("not found:", errors.Is(err, registry.NotFound))
	// Output:
	// country: xz
	// operations: 1
	// not found: true
}
