package provision

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestReadPlan_RefusesAKeyWithoutAValue(t *testing.T) {
	path := filepath.Join(t.TempDir(), "plan.yaml")
	for line, want := range map[string]string{"": "<nil>", "backup:": `line 1: "backup" has no value`, `limits: {floor_rtp: ""}`: `"floor_rtp" has no value`} {
		if err := os.WriteFile(path, []byte(line+"\n"+planWithAreas("ea eb ec ua ub uc")), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := ReadPlan(path); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%q returned %v, want %s", line, err, want)
		}
	}
}
