//go:build unix

package e2e

import (
	"os"
	"path/filepath"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/released"
)

// auditorDir holds what an auditor kept of a stored cluster: the checkpoints and keys of
// `ledger watch`, the proofs of rounds, and the module that played them.
const auditorDir = "auditor"

// playFairRound returns a round that `round verify` accepts: the client has asked for the seed's
// commitment first, and the session is closed.
func (h *hosts) playFairRound(p purse) string {
	session := h.newDevice(p, "harbor-lines")
	played, err := session.Play(h.t.Context(), client.Bet{Mode: "base", StakeMinor: 20})
	h.must(err)
	_, err = session.Close(h.t.Context())
	h.must(err)
	return played.GetRound()
}

// writeProofs fills auditorDir with the proof of a round from playFairRound.
func writeProofs(h *hosts, round string) {
	dir := filepath.Join(h.dir, auditorDir)
	h.awaitCheckpoints()
	h.ok(h.run("ledger", "watch", dir))
	write(h.t, filepath.Join(dir, "proof.json"), []byte(h.ok(h.run("ledger", "export-round", round, "--proof"))))
	write(h.t, filepath.Join(dir, "game.wasm"), readFile(h.t, filepath.Join(released.Latest().Source(h.t), "games", "harbor-lines", "harbor-lines.wasm")))
}

// verifyProof returns the command that checks a proof with the module and the keys in an auditor's directory.
func verifyProof(dir, proof string) []string {
	return []string{"round", "verify", "--module", filepath.Join(dir, "game.wasm"), "--record", proof, "--keys", filepath.Join(dir, "keys")}
}

// expectProofs checks that the proofs in the stored directory verify, that every shard extends
// its stored checkpoint with the given status, and that the rounds can be proved again.
func (h *hosts) expectProofs(stored, status string) {
	h.t.Helper()
	dir := h.t.TempDir() // ledger watch replaces the checkpoints
	h.must(os.CopyFS(dir, os.DirFS(filepath.Join(stored, auditorDir))))
	proofs, _ := filepath.Glob(filepath.Join(dir, jackpotProof)) // not every cluster has one
	proofs = append(proofs, filepath.Join(dir, "proof.json"))
	for _, proof := range proofs {
		h.ok(h.runAny(verifyProof(dir, proof)...))
	}

	h.awaitCheckpoints()
	var watched struct {
		Shards  []struct{ Status string }
		NewKeys []string `json:"new_keys"`
	}
	h.ask(&watched, "ledger", "watch", dir)
	if len(watched.Shards) == 0 || status == "consistent" && len(watched.NewKeys) > 0 {
		h.t.Errorf("ledger watch reports %+v, want shards that are signed with the stored keys", watched)
	}
	for i, shard := range watched.Shards {
		if shard.Status != status {
			h.t.Errorf("shard %d is %s, want %s", i+1, shard.Status, status)
		}
	}

	for _, proof := range proofs {
		round := released.Read[struct{ Round string }](h.t, proof).Round
		write(h.t, proof, []byte(h.ok(h.run("ledger", "export-round", round, "--proof"))))
		h.ok(h.runAny(verifyProof(dir, proof)...))
	}
}

// awaitCheckpoints waits until every voter has built its trees, which it does in the background.
func (h *hosts) awaitCheckpoints() {
	h.t.Helper()
	for _, name := range h.others("") {
		voter, err := h.client.Node(name, h.file.OperatorToken)
		h.must(err)
		poll.UntilOrReport(h.t, func() string { return name + " signs no checkpoint: " + err.Error() }, time.Minute, func() bool {
			var heads *edgereelv1.GetShardsResponse
			heads, err = voter.GetShards(h.t.Context())
			for _, head := range heads.GetShards() {
				if _, err = voter.GetCheckpoint(h.t.Context(), &edgereelv1.GetCheckpointRequest{Shard: head.GetShard()}); err != nil {
					break
				}
			}
			return err == nil
		})
	}
}
