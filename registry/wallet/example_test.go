package wallet_test

import (
	"fmt"
	"os"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wallet"
)

// A person creates a passport with two keys. A thief takes it over with the weaker key, and the person undoes that with the
// stronger one. A real wallet fetches the history with client.Replay; this example applies each operation itself.
func Example() {
	home, err := os.MkdirTemp("", "wallet-")
	check(err)
	defer os.RemoveAll(home)
	mine := wallet.Dir(home) // or wallet.DefaultDir(os.Getenv)
	safe, phone := newKey(mine, "safe"), newKey(mine, "phone")

	// Make a passport. Decoys hide how many strands it has.
	passport := &registry.Record{
		Kind:     registry.Passport,
		Rotation: []jws.Multikey{safe.Public().Multikey(), phone.Public().Multikey()},
	}

	draft := wallet.Create("xz", passport)
	check(draft.Pad(phone))
	history := registry.ReplayPast("xz", registry.DefaultPolicy("xz"))
	id := send(history, draft, phone).ID

	// Add a private strand, which only companies with a grant can see. The wallet must store its disclosure.
	strand, err := registry.NewDisclosure(registry.Strand{
		ID:         "purchases",
		Provider:   "did:dcann:xz:bciqcn66knvkrtm4yq4yxhpgnpgtpk5fmm6yfrrqyo6vb2pd5wkvf3da",
		Path:       "s/8f3c",
		Visibility: registry.Granted,
	})

	check(err)
	draft = wallet.Update(history)
	check(draft.AddStrand(phone, strand))
	check(mine.KeepStrand(id, strand))
	send(history, draft, phone)

	// A thief has the phone.
	thief, err := jws.GenerateKey(jws.Ed25519)
	check(err)
	draft = wallet.Update(history)
	draft.Record.Rotation = []jws.Multikey{thief.Public().Multikey()}
	theft := send(history, draft, phone)

	// The key in the safe is stronger.
	draft, err = wallet.Recover(history, theft.Name)
	check(err)
	draft.Record.Rotation = []jws.Multikey{safe.Public().Multikey()}
	send(history, draft, safe)

	kept, err := mine.Strands(id)
	check(err)
	fmt.Println("digests:", len(history.InForce().Strands))
	fmt.Println("the theft is undone:", history.Operations()[2].Undone)
	fmt.Println("kept:", kept[0].Strand.ID)
	// Output:
	// digests: 8
	// the theft is undone: true
	// kept: purchases
}

func newKey(dir wallet.Dir, name string) jws.PrivateKey {
	key, err := jws.GenerateKey(jws.Ed25519)
	check(err)
	_, err = dir.CreateKey(name, key)
	check(err)
	return key
}

func send(history *registry.Replay, draft *wallet.Draft, key jws.Signer) *registry.Operation {
	now := time.Now()
	op, err := draft.Sign(key, now)
	check(err)
	_, err = history.Apply(op, registry.MillisOf(now))
	check(err)
	return op
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}
