package merkle

import "math/bits"

// prefix is the first bits of a key. The rest of the key is zero.
type prefix struct {
	key  Key
	bits int
}

// next returns the prefix with one more bit.
func (p prefix) next(bit int) prefix {
	p.key[p.bits/8] |= byte(bit << (7 - p.bits%8))
	p.bits++
	return p
}

func (p *prefix) covers(k *Key) bool { return differ(&p.key, k) >= p.bits }

// lastKey returns the greatest key that begins with the prefix.
func (p *prefix) lastKey() Key {
	last := p.key
	ones := byte(0xff) >> (p.bits % 8)
	for i := p.bits / 8; i < len(last); i++ {
		last[i] |= ones
		ones = 0xff
	}
	return last
}

// name returns the prefix as the name of a bucket: its bits, a 1, and zeros up to a whole byte. The names of
// the buckets of one map are in the order of their keys.
func (p *prefix) name() []byte {
	var b [len(p.key) + 1]byte
	copy(b[:], p.key[:])
	b[p.bits/8] |= 0x80 >> (p.bits % 8)
	return b[:p.bits/8+1]
}

// prefixOf is the inverse of name. ok is false for bytes that name does not return.
func prefixOf(name []byte) (p prefix, ok bool) {
	last := len(name) - 1
	if last < 0 || last > len(p.key) || name[last] == 0 {
		return prefix{}, false
	}
	if last == len(p.key) && name[last] != 0x80 {
		return prefix{}, false
	}

	one := bits.TrailingZeros8(name[last])
	p.bits = 8*last + 7 - one
	copy(p.key[:], name)
	if last < len(p.key) {
		p.key[last] &^= 1 << one
	}
	return p, true
}
