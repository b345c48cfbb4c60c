package reconcile

import (
	"strings"
	"testing"
)

func TestReadFile_UsesRoundAndTypeBesideTheCasinosOwnID(t *testing.T) {
	const text = "id,round_id,type,amount\n17,@,bet,1.00\n18,@,win,2.50\n"
	for _, format := range []Format{{}, {SkipForeign: true}} {
		file, err := ReadFile(strings.NewReader(withRound(text)), format)
		if err != nil || len(file.Rows) != 2 || file.Rows[0].String() != testRound+"-bet" || file.Rows[1].String() != testRound+"-win" {
			t.Errorf("%+v: got %+v, %v", format, file, err)
		}
	}
	if _, err := ReadFile(strings.NewReader(text), Format{}); err == nil || !strings.Contains(err.Error(), `"17" is not`) {
		t.Errorf("without any id of Edgereel's, got %v", err)
	}
}
