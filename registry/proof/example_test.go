package proof_test

import (
	"fmt"
	"os"
	"time"

	"github.com/dcann/dcann/registry/proof"
)

// A bundle is enough to locate a person's data, offline and without trusting the sender.
func Example() {
	text, err := os.ReadFile("testdata/trust")
	check(err)
	trust, err := proof.ParseTrust(text)
	check(err)
	text, err = os.ReadFile("testdata/alice.json")
	check(err)
	bundle, err := proof.ParseBundle(text)
	check(err)

	now := time.Date(2026, 11, 17, 7, 22, 0, 0, time.UTC) // when the bundle was fetched
	answer, err := proof.Verify(bundle, trust, nil, now)
	check(err)
	fmt.Println(answer.Record(bundle.Record.ID).Status(), "as of", answer.Time.Format(time.TimeOnly))
	fmt.Println(answer.Strands[0].Strand.ID, "are at", answer.Strands[0].Endpoints[0])

	bundle.Record.Entries = bundle.Record.Entries[:3] // hide the operation that undid a theft
	_, err = proof.Verify(bundle, trust, nil, now)
	fmt.Println(err)
	// Output:
	// active as of 07:20:08
	// purchases are at https://one.example/s/purchases/
	// did:dcann:fr:bciqbfpkp6sxsi2pvczji35kw7nu7g4p2smmibjpm5zf46ufobkgzx7a has 4 entries in the map, and 3 in the bundle
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}
