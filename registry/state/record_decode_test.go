package state

import (
	"bytes"
	"math/rand/v2"
	"reflect"
	"testing"
)

// readRecordRow is a specialised decoder. It may decline a value, but what it accepts must decode exactly as with the
// CBOR library.

// randomise sets v to a random value. Slices and pointers can be nil or empty, and numbers have all encoded lengths.
func randomise(r *rand.Rand, v reflect.Value) {
	switch v.Kind() {
	case reflect.Struct:
		for i := range v.NumField() {
			if f := v.Type().Field(i); f.IsExported() && f.Tag.Get("cbor") != "-" {
				randomise(r, v.Field(i))
			}
		}
	case reflect.Pointer:
		if r.IntN(4) > 0 {
			v.Set(reflect.New(v.Type().Elem()))
			randomise(r, v.Elem())
		}
	case reflect.Slice, reflect.Array:
		if n := r.IntN(4) - 1; n >= 0 && v.Kind() == reflect.Slice {
			v.Set(reflect.MakeSlice(v.Type(), n, n))
		}
		for i := range v.Len() {
			randomise(r, v.Index(i))
		}
	case reflect.String:
		v.SetString(string(bytes.Repeat([]byte("é"), r.IntN(15))))
	case reflect.Bool:
		v.SetBool(r.IntN(2) == 0)
	case reflect.Int64:
		v.SetInt(r.Int64() >> r.IntN(64))
	default:
		v.SetUint(r.Uint64() >> r.IntN(64))
	}
}

// randomRow returns the CBOR of a random record row, without the version byte.
func randomRow(t testing.TB, r *rand.Rand) []byte {
	var row recordRow
	randomise(r, reflect.ValueOf(&row).Elem())
	value, err := encodeRow(&row)
	if err != nil {
		t.Fatal(err)
	}
	return value[1:]
}

// checkFastDecoder reports whether readRecordRow accepts the value. If so, the result must equal the library's.
func checkFastDecoder(t *testing.T, value []byte) bool {
	var got, want recordRow
	accepted := readRecordRow(value, &got)
	if err := modes.dec.Unmarshal(value, &want); accepted && (err != nil || !reflect.DeepEqual(got, want)) {
		t.Fatalf("%x is read as %+v, want %+v, error %v", value, got, want, err)
	}
	return accepted
}

// The specialised decoder accepts every valid row, and declines one that is truncated or has a trailing byte.
func TestRecordRowDecoderMatchesCBORLibrary(t *testing.T) {
	t.Parallel()
	r := rand.New(rand.NewPCG(1, 2))
	for range 200 {
		value := randomRow(t, r)
		if !checkFastDecoder(t, value) {
			t.Fatalf("readRecordRow declines the valid row %x: does record_decode.go know all fields?", value)
		}

		// With one byte changed, it may decline the row, but must not disagree with the library.
		for range 20 {
			damaged := bytes.Clone(value)
			damaged[r.IntN(len(value))] = byte(r.Uint32())
			checkFastDecoder(t, damaged)
		}

		if checkFastDecoder(t, value[:r.IntN(len(value))]) || checkFastDecoder(t, append(value, 0)) {
			t.Fatalf("readRecordRow accepts %x truncated or with a trailing byte", value)
		}
	}
}

// Pebble reuses the memory of a value after the read.
func TestRecordRowSharesNoMemoryWithItsInput(t *testing.T) {
	t.Parallel()
	r := rand.New(rand.NewPCG(3, 4))
	for range 20 {
		value := randomRow(t, r)
		var got, want recordRow
		must(t, modes.dec.Unmarshal(value, &want))
		readRecordRow(value, &got)

		clear(value)
		if !reflect.DeepEqual(got, want) {
			t.Fatalf("the row is %+v after its input was overwritten, want %+v", got, want)
		}
	}
}

func FuzzRecordRow(f *testing.F) {
	f.Add(randomRow(f, rand.New(rand.NewPCG(1, 2))))
	f.Fuzz(func(t *testing.T, value []byte) { checkFastDecoder(t, value) })
}
