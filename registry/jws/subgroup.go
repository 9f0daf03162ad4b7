package jws

import (
	"filippo.io/edwards25519"
	"filippo.io/edwards25519/field"
)

// inPrimeOrderSubgroup reports whether p has the prime order ℓ. That means that p is in the subgroup of order ℓ, and is not the
// identity. p must have Z = 1, which is true after SetBytes. The check takes two exponentiations in the field. It is four times
// as fast as multiplying p by ℓ (BenchmarkSubgroup). The tests compare the results with that multiplication.
//
// The points of the curve are a cyclic group E of order 8ℓ, and the subgroup is 8E. A Tate pairing with a point of small order
// shows which coset contains p, without multiplying p (D. Koshelev, "Subgroup membership testing on elliptic curves via the Tate
// pairing", 2022). To distinguish the cosets of E/8E, the pairing needs 8th roots of unity, which this field does not have. So
// the code first undoes half of a doubling of p (T. Pornin, "Point-halving and subgroup membership in twisted Edwards curves",
// 2022). P is the field's prime, 2^255-19.
//
//   - On the Montgomery form v² = u(u²+Au+1), doubling is an isogeny to E': Y² = X(X²-2AX+A²-4), followed by its dual ψ: (X,Y) ↦
//     (Y²/4X², …). p is in 2E, the image of ψ, if and only if u is a square. Then X = A+2u+2v/√u and Y = 2X√u are a point q of E'
//     with ψ(q) = p or -p.
//   - p is in 8E if and only if q is in the preimage of 8E under ψ. This group consists of 4E' and its sums with (0,0), since the
//     kernel of ψ is O and (0,0). It has index 4 in E'. Let S be a point of order 4 whose pairing with (0,0) is 1. The group then
//     contains exactly the points whose pairing with S is 1.
//   - The points S with 2S = (A+2,0) have the tangents Y = λ(X-A-2) with λ = ±√(A+2)±2. So their pairing with q is
//     ((Y-λ(X-A-2))²/(X-A-2)) to the power of (P-1)/4. At (0,0) the base is -λ²(A+2), which is a fourth power for one of
//     √(A+2)±2. The code uses that λ.
//
// The code uses x and y of the Edwards form, with u = (1+y)/(1-y), v/u = c/x and c² = -(A+2). It avoids divisions by leaving out
// factors that are fourth powers. Such factors do not change the result. If a value becomes zero, p is of small order, and the
// result is zero too.
func inPrimeOrderSubgroup(p *edwards25519.Point) bool {
	x, y, _, _ := p.ExtendedCoordinates()
	var below, r, d, n, l, m, t field.Element
	below.Subtract(&order4.one, y)
	t.Multiply(&below, t.Add(&order4.one, y))
	if _, square := r.SqrtRatio(&t, &order4.one); square == 0 { // r = √(1-y²), so that √u = r/(1-y)
		return false
	}
	d.Multiply(x, &below) // X-A-2 = n/d
	n.Add(n.Multiply(x, y), n.Multiply(x, y))
	n.Add(&n, t.Multiply(&order4.c, &r))
	n.Add(&n, &n)
	l.Add(&n, t.Multiply(&order4.a2, &d)) // X = l/d
	l.Multiply(l.Add(&l, &l), &r)         // Y = l/(d(1-y))
	l.Subtract(&l, t.Multiply(&order4.lambda, t.Multiply(&n, &below)))

	m.Multiply(&d, &n) // the value is l²/(m(1-y)²); multiply it by (m(1-y))⁴
	t.Multiply(&l, t.Multiply(&m, &below))
	t.Multiply(t.Square(&t), &m)
	n.Pow22523(&t) // n = t to the power of (P-5)/8
	t.Multiply(&t, n.Square(&n))
	return t.Equal(&order4.one) == 1
}

// order4 holds the constants that inPrimeOrderSubgroup needs, for the curve and for its point S of order 4.
var order4 = newTangent()

type tangent struct {
	one, a2, c, lambda field.Element // a2 is A+2
}

func newTangent() tangent {
	var k tangent
	var root, t field.Element
	k.one.One()
	k.a2.Mult32(&k.one, 486662+2)
	k.c.SqrtRatio(t.Negate(&k.a2), &k.one)
	root.SqrtRatio(&k.a2, &k.one)
	two := t.Add(&k.one, &k.one)
	k.lambda.Add(&root, two)

	// -λ²(A+2) = (λc)² must be a fourth power, so λc must be a square. That holds for exactly one of the two values of λ, because
	// their product A-2 is not a square.
	if _, square := new(field.Element).SqrtRatio(new(field.Element).Multiply(&k.lambda, &k.c), &k.one); square == 0 {
		k.lambda.Subtract(&root, two)
	}
	return k
}
