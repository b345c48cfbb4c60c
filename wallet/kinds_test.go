package wallet

import "testing"

func TestKinds_Table(t *testing.T) {
	names := map[string]bool{}
	for number := range kinds {
		k, row := Kind(number), kinds[number]
		if !k.known() {
			continue
		}
		op := row.goType.new()
		if checked, ok := op.(*CheckedOp); ok {
			checked.Op = &Deposit{}
		}
		if op.Kind() != k || !ownOp(op) || names[row.name] || row.since < 1 || row.since > Version || VersionOf(op) != row.since {
			t.Errorf("row %d (%s, since version %d) does not fit %T", number, k, row.since, op)
		}
		names[row.name] = true
		if err := CheckOp(op); err != nil {
			t.Errorf("%s: %v", k, err)
		}
		_, remembered := op.(rememberedOp)
		_, cash := op.(cashOp)
		if (remembered || cash) && !row.keyed {
			t.Errorf("%s stores a result for retries, but its row is not keyed", k)
		}
		if row.keyed && k > cashKind {
			t.Errorf("%s does not fit into the first byte of a packed key", k)
		}
	}
	if len(names) < int(KindBlock) {
		t.Errorf("the table has only %d rows", len(names))
	}
}
