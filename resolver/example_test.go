package resolver_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"

	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/resolver"
)

// exampleRegistry starts a registry for the examples. A company gets the trust file from the operator.
func exampleRegistry() (trustFile []byte, registry *rogue.Registry, node *rogue.Node) {
	registry = rogue.New()
	node = rogue.NewNode()
	node.SetHandler(registry.SealAndSnapshot())
	return fmt.Appendf(nil, "log %s %s\nquorum none\n", registry.VerifierKey(), node.URL), registry, node
}

// Resolve a passport, and print where its data is and which keys it has. The example registry has the passport Alice,
// with one strand (a pointer to data) and one key.
func Example() {
	trustFile, registry, node := exampleRegistry()
	defer node.Close()

	trust, err := resolver.Pinned(trustFile)
	if err != nil {
		log.Fatal(err)
	}
	r := resolver.New(trust, resolver.Options{})
	defer r.Close()

	passport, err := r.Resolve(context.Background(), string(registry.Alice))
	if err != nil {
		log.Fatal(err)
	}
	for _, strand := range passport.Strands {
		fmt.Println(strand.ID, strand.Endpoint)
	}
	for _, key := range passport.Keys() {
		fmt.Println(key.ID, key.Use)
	}
	// Output:
	// purchases [https://vault.example/s/8f3c/]
	// grant-1 [grant]
}

// An error's kind distinguishes a proved fact from a temporary failure. Here Alice has deactivated her passport.
func ExampleKind() {
	trustFile, registry, node := exampleRegistry()
	defer node.Close()
	registry.DeactivateAlice()
	node.SetHandler(registry.SealAndSnapshot())

	trust, _ := resolver.Pinned(trustFile)
	switch _, err := resolver.New(trust, resolver.Options{}).Resolve(context.Background(), string(registry.Alice)); {
	case errors.Is(err, resolver.Absent), errors.Is(err, resolver.Gone):
		fmt.Println("proved: stop using this passport")
	case errors.Is(err, resolver.Unreachable), errors.Is(err, resolver.Stale):
		fmt.Println("nothing is known: try again later")
	case err != nil:
		fmt.Println("tell somebody:", err)
	}
	// Output: proved: stop using this passport
}

// With a cache on disk, the resolver detects a forked history even after the company's program has restarted.
func ExampleDir() {
	trustFile, registry, node := exampleRegistry()
	defer node.Close()
	dir, _ := os.MkdirTemp("", "resolver")
	defer os.RemoveAll(dir)

	// Make two conflicting histories. The evidence of the fork is their two checkpoints.
	fork := registry.Fork()
	registry.SetStrandAccepted(false)
	fork.UpdateAlice()

	trust, _ := resolver.Pinned(trustFile)
	for _, history := range []*rogue.Registry{registry, fork} {
		node.SetHandler(history.SealAndSnapshot())
		r := resolver.New(trust, resolver.Options{Cache: resolver.Dir(dir), Refresh: -1})
		_, err := r.Resolve(context.Background(), string(registry.Alice))
		if e, ok := errors.AsType[*resolver.Error](err); ok && e.Lie != nil {
			fmt.Println(e.Kind, e.Lie.Evidence.Claim, len(e.Lie.Evidence.Checkpoints))
		}
	}
	// Output: unverifiable fork 2
}
