package registry

import (
	"fmt"
	"iter"
	"slices"
	"time"

	"github.com/dcann/dcann/registry/jws"
)

// A passport moves to another country in three steps. Its holder signs a transfer, which a stronger key can undo. When the
// recovery window is over, the source registry closes the passport. The holder then submits an Arrival to the destination
// registry, with proof that the passport was closed. Between the last two steps, the passport cannot be changed.

// Limits on moving a passport to another country.
const (
	MaxMoves = 4 // per passport

	// MaxMovingBytes is the largest total size of a passport's operations, without disclosures, that still allows a move. That is
	// about 3,000 typical operations.
	MaxMovingBytes = 4 << 20
)

// Move is a passport's move to another country, begun by a transfer operation that was not undone.
type Move struct {
	Seq uint64 // seq of the transfer operation
	To  Country
	// Closed is when the source registry marked the passport as moved, by that registry's time. It is 0 until then.
	Closed Millis
	// Arrived is when the passport arrived, in the destination's registry time. It is 0 until then, and is always 0 at the
	// source.
	Arrived Millis
}

// LastMove returns the newest move, or the zero Move. l can be nil.
func (l *Lineage) LastMove() Move {
	if l == nil || len(l.Moves) == 0 {
		return Move{}
	}
	return l.Moves[len(l.Moves)-1]
}

// Leaving reports whether the passport has a pending transfer: its latest operation is a transfer, and the source registry has
// not closed it yet. l can be nil.
func (l *Lineage) Leaving() bool { return l.LastMove().To != "" && l.LastMove().Closed == 0 }

// closedMoves returns the moves that can no longer be undone. l can be nil.
func (l *Lineage) closedMoves() []Move {
	if l == nil {
		return nil
	}
	n := len(l.Moves)
	if l.Leaving() {
		n--
	}
	if n == 0 {
		return nil
	}
	return l.Moves[:n:n]
}

// After returns a Home that places the given record in the destination of its last final move. For other records, and for a
// record without such a move, the result agrees with h. movedRecord can be nil.
func (h Home) After(movedRecord *Lineage) Home {
	moves := movedRecord.closedMoves()
	if moves == nil {
		return h
	}
	return func(id ID) Country {
		if id == movedRecord.ID {
			return moves[len(moves)-1].To
		}
		return h.Of(id)
	}
}

// movesAfter returns the value of l.Moves after op. A pending transfer is dropped from the result, because the only operation
// that can follow a transfer is a recovery that undoes the transfer.
func (l *Lineage) movesAfter(op *Operation, here Country) ([]Move, error) {
	switch moves := l.closedMoves(); {
	case op.Act != Transfer:
		return moves, nil
	case l.Kind != Passport:
		return nil, Errorf(Forbidden, "transfer: only passports move to another country")
	case op.To == here:
		return nil, invalid("payload.to is %s, the passport's current country: expected another country", op.To)
	case len(moves) == MaxMoves:
		return nil, Errorf(Forbidden, "transfer: the passport has moved %d times, which is the limit, and cannot move again", MaxMoves)
	default:
		return append(moves, Move{Seq: op.Seq, To: op.To}), nil
	}
}

// Close returns the lineage with the status Moved. The source registry calls it once the passport's transfer is final. The
// error's kind is Conflict.
func (l *Lineage) Close(movedAwayAt Millis, recoveryWindow time.Duration) (Lineage, error) {
	if !l.Leaving() {
		return Lineage{}, Errorf(Conflict, "the passport is not moving to another country: without a transfer operation, "+
			"it cannot be marked as moved")
	}
	if movedAwayAt <= l.Updated.Add(recoveryWindow) {
		return Lineage{}, Errorf(Conflict,
			"the passport cannot be closed as moved abroad yet, because its transfer is not final: a transfer can be undone for %s",
			recoveryWindow)
	}

	next := *l
	next.Status = Moved
	next.Stack = nil
	next.Recent = nil
	next.Moves = slices.Clone(l.Moves)
	next.Moves[len(next.Moves)-1].Closed = movedAwayAt
	return next, nil
}

// TypArrival is the JWS type of an Arrival.
const TypArrival = "dcann-arrival+jwt"

// ArrivalContent is the payload of an Arrival.
type ArrivalContent struct {
	V    int     `json:"v"`
	Sub  ID      `json:"sub"`
	From Country `json:"from"` // the source country
	Seal Digest  `json:"seal"` // the map root in the bundle that proves the closing at the source
	Iat  int64   `json:"iat"`
}

// Sign returns the signed statement. signer must be a rotation key of the record in the transfer operation.
func (c ArrivalContent) Sign(signer jws.Signer) (jws.Message, error) {
	c.V = 1
	return signStatement(signer, string(signer.Public().Multikey()), TypArrival, c)
}

// Arrival is a holder's request to the destination registry to accept a passport. The source registry must already have closed
// the passport. An Arrival is well-formed and immutable. Its signature is unverified until CheckSigner succeeds.
type Arrival struct {
	Statement
	ArrivalContent
	Signer    jws.Multikey
	signature error
}

// ParseArrival checks the size and form of an arrival. The error's kind is TooLarge or Invalid.
func ParseArrival(signedArrival []byte) (a *Arrival, err error) {
	a = new(Arrival)
	if a.Statement, err = parseStatement(signedArrival, TypArrival, &a.ArrivalContent); err != nil {
		return nil, err
	}

	if a.V != 1 || a.Iat <= 0 {
		return nil, invalid("the statement's version or signing time is invalid: the field 'v' must be 1, " +
			"and the field 'iat' must be a time in seconds since 1970")
	}
	if _, err := ParseID(string(a.Sub)); err != nil {
		return nil, invalid("sub: %v", err)
	}
	if _, err := ParseCountry(string(a.From)); err != nil {
		return nil, invalid("from: %v", err)
	}
	if _, err := ParseDigest(string(a.Seal)); err != nil {
		return nil, invalid("seal: %v", err)
	}

	a.Signer = jws.Multikey(a.message.Header().Kid)
	key, err := parseMultikey(a.Signer)
	if err != nil {
		return nil, invalid("header.kid: %v", err)
	}
	a.signature = a.message.Verify(key)
	return a, nil
}

// CheckSigner checks that the arrival has a valid signature by one of rotationKeys. The error's kind is Forbidden or
// BadSignature.
func (a *Arrival) CheckSigner(rotationKeys []jws.Multikey) error {
	if !slices.Contains(rotationKeys, a.Signer) {
		return Errorf(Forbidden, "the passport's arrival statement is signed by %s: "+
			"expected a rotation key listed in its transfer operation", a.Signer)
	}
	return a.signature
}

// Arrive returns the lineage after a closed passport has arrived. env needs Now, Clock, InForce, and the destination's Policy.
// The caller must compare a.Seal with the seal in the proof that the source has closed the passport.
//
// The error's kind is Conflict if the passport is not closed, and Misdirected if it is moving to another country. It is
// Unavailable while the destination's time is earlier than the time at which the source closed the passport. Any other error is
// Invalid, Forbidden or BadSignature.
func (l *Lineage) Arrive(a *Arrival, env Env) (Lineage, error) {
	switch {
	case l == nil || l.ID != a.Sub:
		return Lineage{}, invalid("the arrival statement is about passport %s, "+
			"but the attached proof does not contain that passport's history", a.Sub)
	case l.Leaving():
		return Lineage{}, Errorf(Conflict, "the transfer of %s can still be undone: "+
			"wait until the recovery window has ended and the old registry has released the passport", l.ID)
	case l.Status != Moved:
		return Lineage{}, Errorf(Conflict, "the passport's old registry has not closed %s for a move: "+
			"first send a transfer operation to that registry", l.ID)
	}

	n := len(l.Moves) - 1
	if from := l.Source(n); a.From != from {
		return Lineage{}, invalid("the arrival statement says that the passport comes from %s: expected %s, "+
			"the country that released it", a.From, from)
	}
	if err := env.Home.After(l).Check(l.ID, env.Policy.Country); err != nil {
		return Lineage{}, err
	}
	if err := a.CheckSigner(env.InForce.Rotation); err != nil {
		return Lineage{}, err
	}
	if err := checkIat(a.Iat, env.Clock, env.Now, env.Policy); err != nil {
		return Lineage{}, err
	}
	if early := time.Duration(l.Moves[n].Closed-env.Now) * time.Millisecond; early > 0 {
		return Lineage{}, &Error{Kind: Unavailable, RetryAfter: early,
			Detail: fmt.Sprintf("the arrival is %s before the closing: the source registry's clock is ahead", early)}
	}

	next := *l
	next.Status = Active
	next.Moves = slices.Clone(l.Moves)
	next.Moves[n].Arrived = env.Now
	return next, nil
}

// Source returns the source country of the move l.Moves[moveIndex].
func (l *Lineage) Source(moveIndex int) Country {
	if moveIndex == 0 {
		return l.ID.Country()
	}
	return l.Moves[moveIndex-1].To
}

// Step is one log entry in a passport's history, which can span the logs of several countries.
type Step struct {
	Country Country
	Type    EntryType // EntryMoved, EntryArrived, or 0 for an operation
	Seq     uint64    // seq of the operation, or of the move's transfer
	// Move is the number of moves completed before this step. For an EntryMoved or EntryArrived step, that is also the index of
	// its move in Lineage.Moves.
	Move int
}

// Steps yields the history of a passport that is not erased, oldest first.
func (l *Lineage) Steps() iter.Seq[Step] {
	return func(yield func(Step) bool) {
		moves := l.closedMoves()
		n := 0 // the number of moves so far
		for seq := uint64(0); seq <= l.Seq; seq++ {
			if !yield(Step{l.Source(n), 0, seq, n}) {
				return
			}
			if n == len(moves) || moves[n].Seq != seq {
				continue
			}

			if !yield(Step{l.Source(n), EntryMoved, seq, n}) || moves[n].Arrived == 0 {
				return
			}
			if !yield(Step{moves[n].To, EntryArrived, seq, n}) {
				return
			}
			n++
		}
	}
}

// Close records that the source registry has closed the moving passport. It returns the error from Lineage.Close.
func (r *Replay) Close(movedAwayAt Millis) error {
	next, err := r.lineage.Close(movedAwayAt, r.Window())
	if err == nil {
		r.lineage = &next
	}
	return err
}

// Arrive records that the passport has arrived at its destination. Set the destination's policy first. It returns the error from
// Lineage.Arrive.
func (r *Replay) Arrive(arrival *Arrival, arrivedAt Millis) error {
	next, err := r.lineage.Arrive(arrival, Env{Home: r.home, Now: arrivedAt, Policy: r.policy, InForce: r.InForce()})
	if err == nil {
		r.lineage = &next
	}
	return err
}
