package login

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"time"

	"github.com/dcann/dcann/apps/connector/customers"
	"github.com/dcann/dcann/apps/storage"
)

// The row key prefixes.
const (
	rowKeys     = "login/key/"     // followed by the period as six digits. The value is a storedKey as JSON.
	rowOutcomes = "login/outcome/" // followed by a login ID. The value is an outcome.
)

// outcome is the state of a login after the wallet has responded.
type outcome string

const (
	open     outcome = ""         // there is no row
	answered outcome = "answered" // the login's authorization code can be redeemed
	redeemed outcome = "redeemed" // the login's access token is valid
	burnt    outcome = "burnt"    // the login's authorization code and access token are invalid
)

// newID returns a new login ID. IDs sort by start time, so that expired rows come first in a scan.
func newID(began time.Time) string { return idPrefix(began) + rand.Text() }

func idPrefix(t time.Time) string { return fmt.Sprintf("%09x", t.Unix()) }

// outcomeLife is how long a login's row is needed after the login starts. It includes a margin for clock skew between connectors.
const outcomeLife = loginLife + codeLife + tokenLife + 10*time.Minute

type outcomes struct {
	rows storage.Rows
	now  func() time.Time
}

func (o outcomes) get(ctx context.Context, id string) (is outcome, _ error) {
	err := o.rows.View(ctx, func(r storage.Reader) (err error) {
		is, err = outcomeIn(r, id)
		return err
	})
	return is, err
}

func outcomeIn(r storage.Reader, id string) (outcome, error) {
	value, err := r.Get(rowOutcomes + id)
	if errors.Is(err, storage.ErrNotFound) {
		return open, nil
	}
	return outcome(value), err
}

// The method change replaces a login's outcome with next(outcome), and returns the previous outcome. When it adds a row, it also
// removes a few expired rows.
func (o outcomes) change(ctx context.Context, id string, next func(outcome) outcome) (was outcome, _ error) {
	err := o.rows.Update(ctx, func(tx storage.Tx) (err error) {
		if err := tx.Lock(rowOutcomes); err != nil {
			return err
		}
		was, err = outcomeIn(tx, id)
		if err != nil || next(was) == was {
			return err
		}

		if was == open {
			if _, err := customers.DeleteRowsBefore(tx, rowOutcomes, idPrefix(o.now().Add(-outcomeLife))); err != nil {
				return err
			}
		}
		return tx.Put(rowOutcomes+id, []byte(next(was)))
	})
	return was, err
}

// The method end sets a login's outcome if the login has none yet. It reports whether it set the outcome.
func (o outcomes) end(ctx context.Context, id string, as outcome) (bool, error) {
	was, err := o.change(ctx, id, func(is outcome) outcome {
		if is == open {
			return as
		}
		return is
	})
	return was == open, err
}

// The method redeem marks a login's code as used, and reports whether this was the code's first use. A second use also
// invalidates the access token.
func (o outcomes) redeem(ctx context.Context, id string) (bool, error) {
	was, err := o.change(ctx, id, func(is outcome) outcome {
		if is == answered {
			return redeemed
		}
		return burnt
	})
	return was == answered, err
}

func (o outcomes) burn(ctx context.Context, id string) error {
	_, err := o.change(ctx, id, func(outcome) outcome { return burnt })
	return err
}
