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

// Move holds the parameters of a passport's move to another country.
type Move struct {
	ID                  registry.ID
	To                  registry.Country
	Key                 jws.Signer     // a rotation key
	Source, Destination *client.Client // both must read with wire.Linearizable

	// Transfer must sign and send the draft that the function wallet.Transfer returns. It is not called if the transfer is
	// already logged.
	Transfer func(context.Context) error

	Wait time.Duration // the longest time to wait for the recovery window to end
	// Overdue is how long to wait for the source to close the passport, after the recovery window has ended.
	Overdue  time.Duration
	Discreet bool // do not move the acceptances of private strands; see Closing.LeaveBehind

	// Hide decides whether to leave private strands' acceptances behind. Moving them would make them public. Hide is called only
	// if Discreet is false and a provider has accepted a private strand. It receives the IDs of the accepted private strands, and
	// returns the value for Discreet. If Hide is nil, the acceptances move with the passport.
	Hide func(strands []string) (bool, error)
}

type mover struct {
	*Wallet
	Move
	privateStrands []registry.Disclosure
}

// Move advances a move as far as is currently possible, and returns the source's response to the last step. It keeps no state:
// the two registries determine the next step. While the transfer can still be undone, the error's kind is Unavailable, and the
// caller should call Move again later. The caller must first make sure that the destination accepts passports. Move calls
// CheckDestination before the transfer is signed.
//
// Move also repeats a finished move that either registry has lost in a restore.
//
// Private strands move even if only another device has saved them, because the source reveals them to the holder of move.Key.
func (w *Wallet) Move(ctx context.Context, move Move) (_ client.Result, err error) {
	m := mover{Wallet: w, Move: move}
	from, err := m.Source.Registry(ctx)
	if err != nil {
		return client.Result{}, err
	}
	if m.privateStrands, err = w.Dir.Strands(m.ID); err != nil {
		return client.Result{}, err
	}

	if err := m.leave(ctx, from.Country); err != nil {
		return client.Result{}, err
	}
	arrival, err := m.arrive(ctx, from.Country)
	if err != nil {
		return client.Result{}, err
	}

	there, err := m.Destination.SubjectBundle(ctx, merkle.RecordKey(string(m.ID)), true)
	if err != nil {
		return client.Result{}, err
	}
	if err := m.keepArrival(ctx); err != nil {
		w.say("WARNING: the passport has arrived in its new country, but no proof of that was saved: %v", err)
	}
	result, err := m.Source.SubmitWith(ctx, wire.PathDepartures, arrival, there.JSON())
	if err != nil {
		return client.Result{}, fmt.Errorf("the passport has arrived in its new country, but country %s does not know that yet: %w",
			from.Country, err)
	}
	return result, nil
}

// The method leave signs the transfer if necessary, and waits for the source to close the passport.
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
		left := final.Time().Sub(skew.CompareClocks(m.now(), m.Source).Server)
		switch {
		case !l.Leaving() && (signed || waiting):
			return errtag.TransferUndone.Wrap(registry.Errorf(registry.Conflict,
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
			return errtag.TransferPending.Wrap(registry.Errorf(registry.Conflict, "the passport %s is moving to %s already, "+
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

// The method arrive submits the passport to the destination, unless the passport is already there. It returns the signed arrival
// statement.
func (m *mover) arrive(ctx context.Context, from registry.Country) (string, error) {
	closing, err := m.fetchClosing(ctx)
	if err == nil {
		err = m.choose(m.acceptedIn(closing))
	}
	if err == nil && m.Discreet {
		err = closing.LeaveBehind(m.privateStrands)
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

// The method bring submits the arrival statement. It also succeeds if an earlier run or another device has already done so.
func (m *mover) bring(ctx context.Context, closing Closing, arrival string) error {
	_, logged, err := m.fetchOpening(ctx, m.Destination, m.ID)
	if err != nil {
		return err
	}
	left, err := openingLeftIn(closing.Bundle, m.To)
	if err != nil {
		return err
	}

	// Do not submit the arrival if the destination's log entries for the passport differ from those in the passport's history.
	// The destination might accept the passport, but could never serve a valid proof of it.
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

// keepArrival saves the destination's proof. A wallet that trusted the source's key on first use also trusts the destination's
// key on first use.
func (m *mover) keepArrival(ctx context.Context) error {
	if m.Dir == "" {
		return nil
	}
	t, err := m.prove(ctx, m.Destination, m.ID, m.Source, m.Destination)
	if errors.Is(err, errtag.Emigrated) { // the passport has since moved to another country
		return nil
	}
	if err != nil {
		return err
	}
	return m.KeepKnown(t)
}
