package studio

import (
	"strings"
	"testing"
)

func TestPresent_MarksTheGrid(t *testing.T) {
	for presentation, want := range map[string]string{
		`{"grid":[["coin","a"],["b","coin"]],"held":[[0,0]],"values":[[0,0,"50"],[1,1,"1200"]],"respins_left":2,` +
			`"meters":[{"name":"wilds","value":3,"max":4},{"name":"level","value":0}]}`: `
  grid   [coin=50]  b
  grid   a          coin=1200
  meter  wilds 3 of 4
  meter  level 0
  shown  respins_left 2
`,
		`{"grid":[["a"],["b","c","d"]],"top_reel":[1,1],"ways":3,"falls":[{"grid":[["e"],["f","g"]],"values":[[1,0,"5"]],"ways":2}]}`: `
  top       b
  grid   a  c
  grid   -  d
  ways   3
  fall   1
  top       f=5
  grid   e  g
  ways   2
`,
		`{"grid":[["a"],[]],"values":[[0,0,"5"],[0,1,"5"]],"held":[[0]],"top_reel":[0,1],"meters":[7],"ways":"many"}`: `
  grid   a  -
  shown  values [[0,0,"5"],[0,1,"5"]], held [[0]], top_reel [0,1], meters [7], ways many
`,
		`{"grid":[["a"]],"values":{"a":1},"held":[[-1,0]],"top_reel":[0,9],"meters":[{"level":1}]}`: `
  grid   a
  shown  values a 1, held [[-1,0]], top_reel [0,9], meters [{"level":1}]
`,
	} {
		var out strings.Builder
		if present(&out, []byte(presentation)); out.String() != want[1:] {
			t.Errorf("%s:\n%s\nwant%s", presentation, &out, want)
		}
	}
}
