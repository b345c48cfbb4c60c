package parquetsink

import (
	"bytes"
	"testing"

	"github.com/parquet-go/parquet-go"
)

func TestDraft_StoresEmptyStringsAsNull(t *testing.T) {
	d := newDraft(row{})
	if err := d.add([]row{{}, {Grant: "spring"}, {}, {}}); err != nil {
		t.Fatal(err)
	}
	if _, err := d.finish(nil); err != nil {
		t.Fatal(err)
	}
	type nullable struct {
		Grant *string `parquet:"grant_id"`
	}
	rows, err := parquet.Read[nullable](bytes.NewReader(d.data.Bytes()), int64(d.data.Len()))
	if err != nil || len(rows) != 4 {
		t.Fatalf("got %d rows: %v", len(rows), err)
	}
	for i, r := range rows {
		if isNull := r.Grant == nil; isNull != (i != 1) {
			t.Errorf("in row %d, grant_id IS NULL is %t", i, isNull)
		}
	}
}
