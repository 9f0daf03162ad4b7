package compare

import (
	"io"
	"math/bits"
)

// AddNoise adds discrete Laplace noise with ε = ln 2 to every count: k with the probability 2^-|k| / 3. That is the
// difference of two runs of fair coin flips. No floating-point number takes part, and no run is cut off, so the
// distribution is exact. Each bit of coins is a flip: read them from crypto/rand.
func AddNoise(counts []int64, coins io.ByteReader) error {
	for i := range counts {
		for _, sign := range []int64{1, -1} {
			n, err := tails(coins)
			if err != nil {
				return err
			}
			counts[i] += sign * n
		}
	}
	return nil
}

// tails returns how many flips come before the first head: n with the probability 2^-(n+1).
func tails(coins io.ByteReader) (n int64, _ error) {
	for {
		flips, err := coins.ReadByte()
		n += int64(bits.TrailingZeros8(flips))
		if flips != 0 || err != nil {
			return n, err
		}
	}
}
