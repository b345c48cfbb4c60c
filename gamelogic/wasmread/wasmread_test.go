package wasmread

import (
	"errors"
	"math"
	"testing"
)

func TestNumbers(t *testing.T) {
	for _, tc := range []struct {
		data                   string
		unsigned               uint32
		signed                 int32
		unsignedErr, signedErr error
	}{
		{"\x3f", 63, 63, nil, nil},
		{"\x40", 64, -64, nil, nil},
		{"\x80\x7f", 16256, -128, nil, nil},
		{"\x81\x80\x80\x80\x00", 1, 1, nil, nil},
		{"\xff\xff\xff\xff\x0f", math.MaxUint32, -1, nil, nil},
		{"\x80\x80\x80\x80\x78", 1 << 31, math.MinInt32, errLong, nil},
		{"\x81\x80\x80\x80\x80\x00", 0, 0, errLong, errLong},
		{"\xc0", 64, 64, ErrShort, ErrShort},
		{"", 0, 0, ErrShort, ErrShort},
	} {
		r := Reader{Data: []byte(tc.data)}
		if got := r.U32(); got != tc.unsigned || !errors.Is(r.Err, tc.unsignedErr) || r.More() {
			t.Errorf("U32 of %x: got %d, %v; want %d, %v", tc.data, got, r.Err, tc.unsigned, tc.unsignedErr)
		}
		r = Reader{Data: []byte(tc.data)}
		if got := r.Signed(5); got != tc.signed || !errors.Is(r.Err, tc.signedErr) || r.More() {
			t.Errorf("Signed of %x: got %d, %v; want %d, %v", tc.data, got, r.Err, tc.signed, tc.signedErr)
		}
	}
}
