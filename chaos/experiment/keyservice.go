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

// injectKeyServiceDown tests that nodes can restart while their key management service
// is down. It first re-encrypts the nodes' secret files so that they can be decrypted
// in two ways: by the service, or with a local age identity file. It then stops the
// nodes and the service. Healing restarts the nodes but leaves the service down. If
// Config.OtherBuild is set, the nodes restart with that binary.
func injectKeyServiceDown(in *spawned, ctx context.Context, i scenario.Injection, nodes []string) (effect, error) {
	service := httptest.NewServer(http.HandlerFunc(standInTransit))
	defer service.Close()
	for _, name := range nodes {
		dir, cfg, err := in.cluster.NodeConfig(name)
		if err != nil {
			return effect{}, err
		}
		transit := secretfile.Transit{Address: service.URL, Mount: "transit", Key: "chaos", TokenFile: filepath.Join(dir, "token")}
		files, err := cfg.SecretFiles()
		if err = errors.Join(err, os.WriteFile(transit.TokenFile, []byte("chaos"), 0o600)); err == nil {
			_, err = secretfile.Rewrap(ctx, files, transit, secretfile.Age{Identity: filepath.Join(dir, secretfile.IdentityFile)})
		}
		if err != nil {
			return effect{}, err
		}
	}
	if build := in.run.cfg.OtherBuild; build != "" {
		in.cluster.Use(build, nodes...)
	}
	return injectStop(in, ctx, i, nodes)
}

// standInTransit imitates the API of a Vault transit engine without encrypting
// anything. That is sufficient because only the fault's setup calls it. The server is
// closed before any node tries to use it.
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
