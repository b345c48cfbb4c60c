package settings_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/edgereel/edgereel/analytics/settings"
)

func TestLoad_AnEmptyValueWidensNothing(t *testing.T) {
	written, err := yaml.Marshal(settings.File{Listen: "127.0.0.1:9490", ReportSecret: settings.Secret{Value: "secret"}})
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), "analytics.yaml")
	for text, want := range map[string]string{
		"operator:": `line 1: "operator" has no value`, `operator: ""`: "has no value", "token: null": "has no value",
		"operator: acme": "<nil>", "webhooks:": "<nil>", string(written): "<nil>",
	} {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := settings.Load(path); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%q returned %v, want %s", text, err, want)
		}
	}
}
