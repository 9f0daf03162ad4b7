package compare

import (
	"io"
	"math/bits"
)

// AddNoise adds discrete Laplace noise with ε = ln 2 to every count: it adds k with probability 2^-|k| / 3. The noise is the
// difference between the lengths of two runs of fair coin flips. The distribution is exact, because no floating point is used and
// no run is truncated. Each bit from the randomBits reader is one flip, so that reader must be backed by crypto/rand.
func AddNoise(counts []int64, randomBits io.ByteReader) error {
	for i := range counts {
		for _, sign := range []int64{1, -1} {
			n, err := tails(randomBits)
			if err != nil {
				return err
			}
			counts[i] += sign * n
		}
	}
	return nil
}

// tails returns the number of coin flips before the first head. It returns n with probability 2^-(n+1).
func tails(coins io.ByteReader) (n int64, _ error) {
	for {
		flips, err := coins.ReadByte()
		n += int64(bits.TrailingZeros8(flips))
		if flips != 0 || err != nil {
			return n, err
		}
	}
}
