package merkle

import "math/bits"

// prefix is the leading bits of a key. The remaining bits of its "key" field are zero.
type prefix struct {
	key  Key
	bits int
}

// next returns p extended by the given bit.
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

// The method name encodes the prefix as a bucket name: the prefix's bits, then a 1 bit, then zero padding to a whole byte. Within
// one map, bucket names sort in key order.
func (p *prefix) name() []byte {
	var b [len(p.key) + 1]byte
	copy(b[:], p.key[:])
	b[p.bits/8] |= 0x80 >> (p.bits % 8)
	return b[:p.bits/8+1]
}

// prefixOf is the inverse of prefix.name. ok is false if name is not a valid bucket name.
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
