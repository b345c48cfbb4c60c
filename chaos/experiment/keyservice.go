package experiment

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"

	"github.com/edgereel/edgereel/chaos/scenario"
	"github.com/edgereel/edgereel/internal/secretfile"
)

// makeKeyServiceDown wraps the nodes' keys by a key service and an age file, ends the
// service for good, and upgrades the nodes.
func makeKeyServiceDown(in *spawned, ctx context.Context, i scenario.Injection, nodes []string) (effect, error) {
	service := httptest.NewServer(http.HandlerFunc(standInTransit))
	defer service.Close()
	for _, name := range nodes {
		folder, cfg, err := in.cluster.NodeConfig(name)
		if err != nil {
			return effect{}, err
		}
		transit := secretfile.Transit{Address: service.URL, Mount: "transit", Key: "chaos", TokenFile: filepath.Join(folder, "token")}
		files, err := cfg.SecretFiles()
		if err = errors.Join(err, os.WriteFile(transit.TokenFile, []byte("chaos"), 0o600)); err == nil {
			_, err = secretfile.Rewrap(ctx, files, transit, secretfile.Age{Identity: filepath.Join(folder, secretfile.IdentityFile)})
		}
		if err != nil {
			return effect{}, err
		}
	}
	if build := in.run.cfg.OtherBuild; build != "" {
		in.cluster.Use(build, nodes...)
	}
	return makeStop(in, ctx, i, nodes)
}

// standInTransit answers as a transit engine and hides nothing. Nodes meet only its absence.
func standInTransit(w http.ResponseWriter, r *http.Request) {
	var asked map[string]string
	err := json.NewDecoder(r.Body).Decode(&asked)
	if err == nil {
		err = json.NewEncoder(w).Encode(map[string]map[string]string{"data": {"ciphertext": asked["plaintext"], "plaintext": asked["ciphertext"]}})
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
	}
}
