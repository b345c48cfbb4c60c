package secretfile

import (
	"os"
	"slices"
	"testing"
)

func TestWatch_TellsOfReadsThatUnwrap(t *testing.T) {
	t.Chdir(t.TempDir())
	var uses []Use
	stop := Watch(func(u Use) { uses = append(uses, u) })
	defer stop()
	must(t, WriteWrapped("key", []byte(secret), "id"), Write("like", []byte(secret), "key"), Write("plain", []byte(secret), ""))
	if Probe(t.Context(), []string{"key"})[0].Locked() {
		t.Fatal("the canary does not unwrap")
	}
	readsCold(t, "plain", secret)
	readsCold(t, "key", secret)
	_, err := Read("like")
	must(t, err, os.Rename("id", "away"))
	failsCold(t, "key", "put it back")
	must(t, os.Rename("away", "id"))
	stop()
	readsCold(t, "key", secret)
	if want := []Use{{"key", "age", false}, {"like", "age", true}}; !slices.Equal(uses, want) {
		t.Errorf("told of %v, want %v", uses, want)
	}
}
