package proof

import (
	"slices"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
)

// traveller moves Alice's passport through any number of countries, without validating the steps. After each step, q.b is the
// bundle for the whole history. The passport never returns to a country.
type traveller struct {
	q    *verifyArgs
	last *registry.Operation

	// Collected from the countries that the passport has left.
	entries    []Entry
	closings   []Closing
	formerLogs string
}

func newTraveller(q *verifyArgs) *traveller {
	operations := q.records[q.alice].Operations()
	return &traveller{q: q, last: operations[len(operations)-1].Operation}
}

// The method next drafts the operation that follows t.last.
func (t *traveller) next(act registry.Act) registry.Content {
	return registry.Content{Act: act, ID: t.q.alice, Prev: t.last.Name, Seq: t.last.Seq + 1, Iat: t.q.clock().Unix(),
		Record: passport([]string{"safe", "new phone"})}
}

func (t *traveller) log(kind merkle.LeafType, text string) {
	q := t.q
	q.logEntry(kind, recordKey(q.alice), t.last.Seq, text)
	q.prove(q.alice)
	q.b.Record.Entries = slices.Concat(t.entries, q.b.Record.Entries)
	q.b.Record.Closings = t.closings
}

func (t *traveller) operate(c registry.Content, signer string) {
	t.last = t.q.operation(c, signer)
	t.log(actTypes[c.Act], t.last.Message().Compact())
}

// The method transfer signs a transfer with the weaker key, so that t.undo can revert it.
func (t *traveller) transfer(to registry.Country) {
	c := t.next(registry.Transfer)
	c.To = to
	t.operate(c, "new phone")
}

// undo reverts the last operation with a "recover" operation.
func (t *traveller) undo() {
	c := t.next(registry.Recover)
	c.Undo = t.last.Name
	t.operate(c, "safe")
}

func (t *traveller) close() {
	t.q.memRegistry.now += 3 * day
	t.log(merkle.TypeMoved, t.last.Message().Compact())
	t.q.b.Record.To = t.last.To
}

// The method arrive logs the passport's arrival in the country that the last transfer named. The current bundle serves as the
// Closing.
func (t *traveller) arrive() {
	q := t.q
	arrival := q.arrival()
	arrival.From = q.country
	t.entries = q.b.Record.Entries
	t.closings = append(t.closings, q.closing())
	if q.country != "fr" { // q.enter already lists France's log as a former log
		t.formerLogs += FormerLogLine(logKey(q.origin))
	}

	q.enter(t.last.To)
	q.trust += t.formerLogs
	t.log(merkle.TypeArrived, q.signed(arrival, "safe"))
}

func (t *traveller) moveThrough(countries ...registry.Country) {
	for _, country := range countries {
		t.transfer(country)
		t.close()
		t.arrive()
	}
}

// lengthenWindow logs a policy that doubles the recovery window. A transfer whose old window had already ended is then inside
// the new window.
func (q *verifyArgs) lengthenWindow(signer string) {
	p := q.nextPolicy(signer)
	p.RecoveryWindow *= 2
	q.setPolicy(p, signer)
}
