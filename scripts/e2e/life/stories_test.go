//go:build e2e && linux

package life

import (
	"crypto/rand"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wallet"
	"github.com/dcann/dcann/scripts/e2e/chaos/fleet"
)

// stories maps a name to each scenario that a holder may run after signing up.
var stories = map[string]func(*person) error{
	"change":  (*person).addKey,
	"remove":  (*person).removeStrand,
	"recover": (*person).recoverFromTheft,
	"erase":   (*person).erase,
}

// person is one holder with a wallet.
type person struct {
	people   *people
	client   *client.Client
	safeKey  jws.PrivateKey // the stronger rotation key
	phoneKey jws.PrivateKey // the everyday rotation key
	strand   registry.Disclosure

	// The passport's state, as acknowledged by the registry.
	id               registry.ID
	head             registry.OpID
	status           registry.Status
	hasStrand        bool
	recoveredTooLate bool
}

func newPerson(all *people, nodes []*fleet.Node) (*person, error) {
	c, err := all.country.client(nodes...)
	if err != nil {
		return nil, err
	}

	strand, err := registry.NewDisclosure(registry.Strand{
		ID:         "purchases",
		Provider:   all.provider,
		Path:       strings.ToLower(rand.Text()),
		Visibility: registry.Public,
		Class:      []string{"https://w3id.org/dpv/pd#PurchasesAndSpendingHabit"},
	})
	return &person{people: all, client: c, safeKey: testkit.Key(), phoneKey: testkit.Key(), strand: strand}, err
}

// signUp creates the passport with one strand, which the provider accepts.
func (p *person) signUp() error {
	rotation := []jws.Multikey{p.safeKey.Public().Multikey(), p.phoneKey.Public().Multikey()}
	draft := wallet.Create(fleet.Country, &registry.Record{Kind: registry.Passport, Rotation: rotation})
	if err := draft.Pad(p.phoneKey, p.strand); err != nil {
		return err
	}
	if err := p.send(draft, p.phoneKey); err != nil {
		return err
	}
	p.status = registry.Active
	p.hasStrand = true

	accepted := true
	content := registry.AcceptanceContent{Iss: p.people.provider, Sub: p.id, Strand: p.strand.Digest, Accepted: &accepted, Iat: time.Now().Unix()}
	statement, err := content.Sign(p.people.providerKey, "sign-1")
	if err != nil {
		return err
	}
	return p.submit([]byte(statement.Compact()))
}

// addKey adds a grant key. It records the key and the strand with a zero erasure time, because both must stay on disk.
func (p *person) addKey() error {
	key := testkit.Key().Public()
	err := p.update(func(d *wallet.Draft) error { return wallet.AddKey(d.Record, registry.UseGrant, "", key.Multikey()) })
	if err != nil {
		return err
	}

	p.people.secrets.addKey(p.id, key, time.Time{})
	p.people.secrets.addStrand(p.id, p.strand, time.Time{})
	return nil
}

// removeStrand removes the strand. The strand counts as erased once the recovery window has ended, because the removal is then
// final.
func (p *person) removeStrand() error {
	if err := p.update(func(d *wallet.Draft) error { return d.RemoveStrand(p.phoneKey, p.strand.Digest) }); err != nil {
		return err
	}
	p.hasStrand = false

	timeutil.Sleep(p.people.country.ctx, recoveryWindow)
	p.people.secrets.addStrand(p.id, p.strand, time.Now())
	return nil
}

// recoverFromTheft has a thief take over the passport with the phone's key. The holder then undoes the takeover with the stronger
// key.
func (p *person) recoverFromTheft() error {
	stolen := time.Now()
	err := p.update(func(d *wallet.Draft) error {
		d.Record.Rotation = []jws.Multikey{testkit.Key().Public().Multikey()}
		return nil
	})
	if err != nil {
		return err
	}

	history, err := p.history()
	if err != nil {
		return err
	}
	draft, err := wallet.Recover(history, p.head)
	if err != nil {
		return err
	}
	draft.Record.Rotation = []jws.Multikey{p.safeKey.Public().Multikey()}

	err = p.send(draft, p.safeKey)
	if errors.Is(err, registry.Forbidden) && time.Since(stolen) > recoveryWindow { // an election can outlast the shortened window
		p.recoveredTooLate = true
		return nil
	}
	return err
}

// The method erase deactivates the passport, and erases it after the recovery window. The passport's keys and strand must then
// disappear from the nodes' files.
func (p *person) erase() error {
	if err := p.sendNext(wallet.Deactivate); err != nil {
		return err
	}
	timeutil.Sleep(p.people.country.ctx, recoveryWindow+time.Second)
	if err := p.sendNext(wallet.Erase); err != nil {
		return err
	}
	p.status = registry.Erased
	p.hasStrand = false

	now := time.Now()
	p.people.secrets.addKey(p.id, p.safeKey.Public(), now)
	p.people.secrets.addKey(p.id, p.phoneKey.Public(), now)
	p.people.secrets.addStrand(p.id, p.strand, now)
	return nil
}

// The method update edits the current record, signs the change with phoneKey, and submits it.
func (p *person) update(edit func(*wallet.Draft) error) error {
	history, err := p.history()
	if err != nil {
		return err
	}
	draft := wallet.Update(history)
	if err := edit(draft); err != nil {
		return err
	}
	return p.send(draft, p.phoneKey)
}

func (p *person) sendNext(draft func(*registry.Replay) *wallet.Draft) error {
	history, err := p.history()
	if err != nil {
		return err
	}
	return p.send(draft(history), p.phoneKey)
}

// history fetches the passport's operations, which must end with the last one that was acknowledged.
func (p *person) history() (*registry.Replay, error) {
	history, entries, err := p.client.Replay(p.people.country.ctx, p.id)
	if err != nil {
		return nil, err
	}
	if last := entries[len(entries)-1].Op; last != p.head {
		return nil, fmt.Errorf("a write is lost: the history at %s ends with %s: expected %s", p.client.Base(), last, p.head)
	}
	return history, nil
}

// The method send signs and submits an operation, and records it as the acknowledged head.
func (p *person) send(draft *wallet.Draft, key jws.Signer) error {
	op, err := draft.Sign(key, time.Now())
	if err != nil {
		return err
	}
	if err := p.submit(op.Bytes()); err != nil {
		return fmt.Errorf("%s: %w", op.Act, err)
	}

	p.id = op.ID
	p.head = op.Name
	return nil
}

func (p *person) submit(object []byte) error {
	began := time.Now()
	if _, err := p.client.Submit(p.people.country.ctx, object); err != nil {
		return err
	}
	p.people.countWrite(time.Since(began))
	return nil
}
