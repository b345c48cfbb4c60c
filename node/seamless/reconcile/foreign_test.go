package reconcile

import (
	"strings"
	"testing"
)

func TestReadFile_SkipsAForeignRoundThatLooksLikeEdgereels(t *testing.T) {
	const text = "id,round_id,type,amount\nacme-7,0123456789abcdef0123456789abcdef,bet,50\n@-bet,@,bet,1\n"
	file, err := ReadFile(strings.NewReader(withRound(text)), Format{SkipForeign: true})
	if err != nil || len(file.Rows) != 1 || file.Rows[0].Line != 3 || file.Skipped.Foreign != 1 {
		t.Errorf("got %+v, %v", file, err)
	}
}

func TestReadFile_SkipsNoRowOfEdgereelsRounds(t *testing.T) {
	for _, text := range []string{
		"id,amount\n@-win-reversal,5\n@-win,5\n",
		"id,round_id,type,amount\n18,@,reversal,5\n17,@,win,5\n",
		"round_id,type,amount\n@,void,5\n@,win,5\n",
	} {
		if _, err := ReadFile(strings.NewReader(withRound(text)), Format{SkipForeign: true}); err == nil || !strings.Contains(err.Error(), "line 2: it belongs to") {
			t.Errorf("%q: got %v", text, err)
		}
	}
}
