package trust

import (
	"crypto/x509"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/seeds"
	"github.com/edgereel/edgereel/node/trust/keystore"
)

// A join keeps the files that are there. Those of another cluster must not get a node in:
// its empty data folder would believe them.
func TestJoin_ForeignFilesInTheFolder(t *testing.T) {
	c := newTrio(t)
	redeem := func(req *edgereelv1.JoinRequest) (*edgereelv1.JoinResponse, error) {
		request, err := x509.ParseCertificateRequest(req.GetCertificateRequest())
		c.must(err)
		res, err := c.nodes["a"].welcome(c.view("a"), "d", keystore.Invitation{Region: "a", Role: string(config.RoleVoter), Address: "127.0.0.1:7410"}, request.PublicKey)
		c.must(err)
		res.Record, err = json.Marshal(c.view("a").Record())
		return res, err
	}
	directory, err := seeds.NewDirectory(nil)
	c.must(err)
	ring, err := seeds.NewRing(nil, time.Now())
	c.must(err)
	tokens, err := seeds.NewTokens(nil, time.Now())
	c.must(err)
	for name, spoil := range map[string]func(path string) error{
		"directory.json": directory.Save,
		"seeds.json":     ring.Save,
		"tokens.json":    tokens.Save,
		keystore.ConfigFile: func(path string) error {
			cfg, err := config.Read(path)
			c.must(err)
			cfg.Shards[0].ID += 100
			return cfg.Write(path)
		},
	} {
		host := keystore.Host{Folder: filepath.Join(t.TempDir(), "d"), Cluster: "test", Node: "d"}
		for range 2 { // the second join finds the files of the first
			_, err := host.Join(redeem)
			c.must(err)
		}
		path := filepath.Join(host.Folder, name)
		c.must(spoil(path))
		if _, err := host.Join(redeem); err == nil || !strings.Contains(err.Error(), path) {
			t.Errorf("with another %s the join says %v", name, err)
		}
		c.must(os.Remove(path))
		if _, err := host.Join(redeem); err != nil {
			t.Errorf("without %s the join says %v", name, err)
		}
	}
}
