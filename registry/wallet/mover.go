package wallet

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/skew"
	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/wire"
)

// Move describes the move of a passport to another country.
type Move struct {
	ID                  registry.ID
	To                  registry.Country
	Key                 jws.Signer     // a rotation key
	Source, Destination *client.Client // both read with wire.Linearizable

	// Transfer signs and sends the draft of the function Transfer. It is called unless that is done already.
	Transfer func(context.Context) error

	Wait     time.Duration // wait for the end of the recovery window if it is at most so far away
	Overdue  time.Duration // how long after that end the source may take to close the passport
	Discreet bool          // see Closing.LeaveBehind

	// Hide is called if Discreet is false and a provider has accepted a granted strand, before that becomes public. It gets the
	// IDs of those strands, and returns the value for Discreet. If Hide is nil, the acceptances travel.
	Hide func(strands []string) (bool, error)
}

type mover struct {
	*Wallet
	Move
	granted []registry.Disclosure
}

// Move takes a move as far as it can go now, and returns the source's answer to the last step. It keeps no
// state: the two registries say which step is next. The error's kind is Unavailable while the transfer can
// still be undone; call Move again then. Make sure before that the destination takes passports. Move calls CheckDestination
// before the transfer is signed.
//
// Move also repeats a finished move that either registry has lost in a restore.
//
// Granted strands travel also if another device keeps them: the source shows them to the holder of move.Key.
func (w *Wallet) Move(ctx context.Context, move Move) (none client.Result, err error) {
	m := mover{Wallet: w, Move: move}
	from, err := m.Source.Registry(ctx)
	if err != nil {
		return none, err
	}
	if m.granted, err = w.Dir.Strands(m.ID); err != nil {
		return none, err
	}

	if err := m.leave(ctx, from.Country); err != nil {
		return none, err
	}
	arrival, err := m.arrive(ctx, from.Country)
	if err != nil {
		return none, err
	}

	there, err := m.Destination.SubjectBundle(ctx, merkle.RecordKey(string(m.ID)), true)
	if err != nil {
		return none, err
	}
	if err := m.keepArrival(ctx); err != nil {
		w.say("WARNING: the passport has arrived in its new country, but no proof of that was saved: %v", err)
	}
	result, err := m.Source.SubmitWith(ctx, wire.PathDepartures, arrival, there.JSON())
	if err != nil {
		return none, fmt.Errorf("the passport has arrived in its new country, but country %s does not know that yet: %w",
			from.Country, err)
	}
	return result, nil
}

// leave returns nil once the source has closed the passport.
func (m *mover) leave(ctx context.Context, from registry.Country) error {
	signed := false
	waiting := false
	for {
		history, err := m.History(ctx, m.Source, m.ID)
		if e, ok := errors.AsType[*registry.Error](err); ok && e.Kind == registry.Misdirected && e.Country == m.To {
			m.say("2/4: the passport is closed in its old country")
			return nil
		}
		if lost, ok := errors.AsType[lostMove](err); ok && lost.to == m.To {
			err = nil
		}
		if err != nil {
			return err
		}

		l := history.Lineage()
		final := l.Updated.Add(history.Window())
		left := final.Time().Sub(skew.Read(m.now(), m.Source).Server)
		switch {
		case !l.Leaving() && (signed || waiting):
			return errtag.TransferUndone.Of(registry.Errorf(registry.Conflict,
				"the passport's transfer to another country was undone"), m.ID)
		case !l.Leaving():
			signed = true
			err = m.CheckDestination(ctx, m.Source, m.Destination, m.ID)
			if err == nil {
				err = m.chooseBeforeTransfer(ctx, history, from)
			}
			if err == nil {
				err = m.Transfer(ctx)
			}
		case l.LastMove().To != m.To:
			to := l.LastMove().To
			return errtag.TransferPending.Of(registry.Errorf(registry.Conflict, "the passport %s is moving to %s already, "+
				"so it cannot start a move to a different country", m.ID, to), to)
		case left > m.Wait || -left > m.Overdue:
			return registry.Errorf(registry.Unavailable,
				"step 1 of 4 is done, but the move cannot continue until the old registry releases the passport, after %s",
				wire.Time(final))
		case !waiting:
			waiting = true
			m.say("1/4: the transfer is signed; waiting until it is final, at %s", wire.Time(final))
		default:
			timeutil.Sleep(ctx, max(left, 200*time.Millisecond))
		}
		if err != nil {
			return err
		}
	}
}

// arrive brings the passport to the destination, unless it is there. It returns the statement of the arrival.
func (m *mover) arrive(ctx context.Context, from registry.Country) (string, error) {
	closing, err := m.fetchClosing(ctx)
	if err == nil {
		err = m.choose(m.acceptedIn(closing))
	}
	if err == nil && m.Discreet {
		err = closing.LeaveBehind(m.granted)
	}
	if err != nil {
		return "", err
	}
	arrival, err := closing.Arrival(m.Key, from, m.now())
	if err != nil {
		return "", err
	}

	if err := m.bring(ctx, closing, arrival); err != nil {
		return arrival, m.explainRefusal(m.Destination, err)
	}

	m.checkStrands(ctx, closing)
	m.say("3/4: the passport has arrived in country %s", m.To)
	return arrival, nil
}

// bring submits the arrival. It also returns nil if an earlier run, or another device, has brought the passport.
func (m *mover) bring(ctx context.Context, closing Closing, arrival string) error {
	_, logged, err := m.fetchOpening(ctx, m.Destination, m.ID)
	if err != nil {
		return err
	}
	left, err := openingLeftIn(closing.Bundle, m.To)
	if err != nil {
		return err
	}

	// A destination with other entries may take the passport, but could never prove it.
	refusal := registry.Errorf(registry.Conflict, "the passport %s has not arrived: the log of country %s has other entries of it "+
		"than its history has, as after a restore from a backup. If that country has lost an earlier arrival, repeat that move",
		m.ID, m.To)
	if logged == left {
		_, refusal = m.Destination.SubmitWith(ctx, wire.PathArrivals, arrival, closing.Pages)
	}
	if !errors.Is(refusal, registry.Conflict) && !errors.Is(refusal, registry.Gone) {
		return refusal
	}

	home, err := bundleAtHome(ctx, m.Destination, m.ID)
	if errors.Is(err, registry.Misdirected) || err == nil && !hasMove(home, closing.Bundle, m.To) {
		return refusal
	}
	return err
}

// keepArrival keeps the destination's proof. A wallet that has taken the source's word for its key now takes the
// destination's too.
func (m *mover) keepArrival(ctx context.Context) error {
	if m.Dir == "" {
		return nil
	}
	t, err := m.prove(ctx, m.Destination, m.ID, m.Source, m.Destination)
	if errors.Is(err, errtag.Emigrated) { // the move was repeated after the passport had moved on
		return nil
	}
	if err != nil {
		return err
	}
	return m.KeepKnown(t)
}
