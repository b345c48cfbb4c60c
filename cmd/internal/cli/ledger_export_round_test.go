package cli

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/audit/watch"
	"github.com/edgereel/edgereel/cmd/internal/studio"
	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/record"
)

func roundOutputs() map[string]any {
	return map[string]any{
		"ledger-round": &record.Round{
			Schema: record.Version, Kind: record.Kind, Round: exampleWallet + "-41", RoundID: 41, Session: exampleWallet + "-3", Game: "comet-spins",
			ModuleDigest: exampleDigest, Algorithm: 1, Commitment: exampleHash, ClientSeed: "mine", Seed: exampleHash, Mode: "base", StakeMinor: 100,
			WinMinor: 250, Closed: true, LedgerVersion: 5, OpenedSeq: 90, CommittedSeq: 89, Resolution: "1", PaidMinor: new(int64(100)), SeedDiscarded: true, Steps: []record.Step{{
				ShardSeq: 97, Step: 7, Nonce: 44, Action: 1, StateHash: strings.Repeat("0", 64), WinMinor: 250, Closed: true, Draws: 5, DrawsDigest: exampleHash,
				Presentation: []byte("shown"), Incident: "trap", Person: "ann",
			}},
		},
		"ledger-watch": &watch.Report{Schema: 1, OK: true, NewKeys: []string{"prod/eu-1+1a2b3c4d+AQ"}, Shards: []watch.Shard{{
			Shard: 1, Status: watch.Consistent, Origin: "prod/1/1", Size: 97, Root: "AQ==", Signers: []string{"prod/eu-1"}, Notes: []string{"us-1 was not checked: it does not respond"},
		}}},
		"studio-replay": &studio.ReplayReport{
			Schema: 1, Round: exampleWallet + "-41", ModuleDigest: exampleDigest, Mode: "base", StakeMinor: 100, WinMinor: 250,
			Problem: "step 1: the win is recorded as 240, it comes out as 250", SeedFirst: true, Steps: []studio.ReplayStep{{
				Action: "spin", WinMinor: 250, Closed: true, Fuel: 4021, DrawsDigest: exampleHash, Draws: []studio.ReplayDraw{{Bound: 32, Value: 7}}, Presentation: []byte("shown"),
			}},
		},
	}
}

// choiceRound plays a round of two steps of the example module, as a ledger
// would record it: open, then take.
func choiceRound(t *testing.T) *record.Round {
	t.Helper()
	wasm, err := os.ReadFile(filepath.Join(root, "gamelogic", "testdata", "published", "choice.wasm"))
	if err != nil {
		t.Fatal(err)
	}
	digest := sha256.Sum256(wasm)
	host, err := gamelogic.NewHost(t.Context(), gamelogic.HostConfig{Allow: [][32]byte{digest}})
	if err != nil {
		t.Fatal(err)
	}
	defer host.Close()
	m, err := host.Load(t.Context(), wasm)
	if err != nil {
		t.Fatal(err)
	}
	seed := [32]byte{1}
	commitment := gamelogic.Commitment(seed)
	r := &record.Round{
		Schema: record.Version, Kind: record.Kind, Round: exampleWallet + "-1", Session: exampleWallet + "-1", Game: "choice", ModuleDigest: hex.EncodeToString(digest[:]),
		Algorithm: 1, Commitment: hex.EncodeToString(commitment[:]), ClientSeed: "mine", Seed: hex.EncodeToString(seed[:]), Mode: "base", StakeMinor: 5,
	}
	for !r.Closed || len(r.Steps) < 2 { // until a round stays open
		r.RoundID++
		r.Steps, r.WinMinor, r.Closed = nil, 0, false
		at := gamelogic.Step{Mode: "base", Action: "spin", StakeMinor: 5}
		for _, action := range []uint32{0, 2} {
			nonce := 10*r.RoundID + uint64(len(r.Steps))
			draws, err := gamelogic.NewDraws(seed, gamelogic.DrawContext{Algorithm: 1, ClientSeed: []byte("mine"), Module: digest, RoundID: r.RoundID, StepNonce: nonce})
			if err != nil {
				t.Fatal(err)
			}
			at.Draws = draws
			out, err := m.Play(t.Context(), at)
			if err != nil {
				t.Fatal(err)
			}
			s := record.Step{
				ShardSeq: nonce, Step: nonce, Nonce: nonce, Action: action, StateHash: strings.Repeat("0", 64), WinMinor: out.WinMinor, Closed: out.Closed,
				State: hex.EncodeToString(out.State), Draws: uint32(out.DrawCount), DrawsDigest: hex.EncodeToString(out.DrawsDigest[:]), Presentation: out.Presentation,
			}
			for _, name := range out.NextActions {
				a, _ := m.Manifest().Action(name)
				s.NextActions |= 1 << a.ID
			}
			if len(at.State) > 0 {
				of := sha256.Sum256(append([]byte{6}, at.State...))
				s.StateHash = hex.EncodeToString(of[:])
			}
			r.Steps = append(r.Steps, s)
			r.WinMinor += out.WinMinor
			if r.Closed = out.Closed; out.Closed {
				break
			}
			at.Action, at.State, at.WonMinor = "take", out.State, at.WonMinor+out.WinMinor
		}
	}
	return r
}

var root = filepath.Join("..", "..", "..")

func TestStudio_Replay(t *testing.T) {
	published := filepath.Join(root, "gamelogic", "testdata", "published")
	path := filepath.Join(published, "choice-round.json")
	r := choiceRound(t)
	want, err := json.MarshalIndent(r, "", "  ")
	if err != nil {
		t.Fatal(err)
	}
	want = append(want, '\n')
	if *update {
		if err := os.WriteFile(path, want, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := os.ReadFile(path); err != nil || !bytes.Equal(got, want) {
		t.Errorf("%s is not the round that the module plays, -update writes it anew: %v", path, err)
	}
	choice, sizzling := filepath.Join(published, "choice.wasm"), filepath.Join(published, "sizzling.wasm")
	changed := func(name, from, to string) string {
		text := strings.Replace(string(want), from, to, 1)
		if text == string(want) {
			t.Fatalf("nothing to change for %s", name)
		}
		file := filepath.Join(t.TempDir(), name+".json")
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return file
	}
	sealed := changed("sealed", `"seed": "`+r.Seed, `"seed": "`)
	for _, c := range []struct {
		args string
		code int
		says string
	}{
		{"--module " + choice + " --record " + path, ExitOK, "the same, bit for bit: it pays 5"},
		{"--module " + choice + " --record " + path, ExitOK, "draw 0    1 of 2"},
		{"--module " + choice + " --record " + path + " --json", ExitOK, `"same":true,"problem":""`},
		{"--module " + sizzling + " --record " + path, ExitVerdict, "another module"},
		{"--module " + choice + " --record " + sealed, ExitNotYet, "still sealed"},
		{"--module " + choice + " --record " + sealed + " --seed " + r.Seed, ExitOK, "the same"},
		{"--module " + choice + " --record " + path + " --seed " + strings.Repeat("00", 32), ExitVerdict, "does not match the commitment"},
		{"--module " + choice + " --record " + changed("win", `"win_minor": 5,
      "closed": true`, `"win_minor": 6,
      "closed": true`), ExitVerdict, "step 2: the win is recorded as 6, but replays as 5"},
		{"--module " + choice + " --record " + changed("kind", "edgereel.round", "edgereel.spin"), ExitFailed, `kind is "edgereel.spin"`},
		{"--record " + path, ExitUsage, "not built in"},
		{"--module " + choice, ExitUsage, "--record"},
		{"--module " + choice + " --record " + filepath.Join(published, "none.json"), ExitFailed, "open the record"},
	} {
		code, out, errs := studioRun(t, append([]string{"replay"}, strings.Fields(c.args)...)...)
		if code != c.code || !strings.Contains(out+errs, c.says) {
			t.Errorf("studio replay %s ends with %d, want %d, and says\n%s%s want %q", c.args, code, c.code, out, errs, c.says)
		}
	}
}

// TestRound_Verify: an unsigned record is never fair or unfair, but each check reports what it found.
func TestRound_Verify(t *testing.T) {
	published := filepath.Join(root, "gamelogic", "testdata", "published")
	other := strings.Repeat("ab", 32)
	for name, tc := range map[string]struct {
		change func(*record.Round)
		shown  string
		code   int
		replay int // what studio replay says of it
		says   string
	}{
		"committed first":               {func(*record.Round) {}, "", ExitUnproved, ExitOK, "the record is unsigned"},
		"as the player was shown it":    {func(*record.Round) {}, "its own", ExitUnproved, ExitOK, "the commitment precedes the session"},
		"the player was shown another":  {func(*record.Round) {}, other, ExitUnproved, ExitOK, "the player was shown the commitment " + other},
		"drawn when it was known":       {func(r *record.Round) { r.CommittedSeq = 0 }, "", ExitUnproved, ExitOK, "the house could choose its seed: it generated the seed at sequence 8, when the client seed was already known"},
		"committed when it was known":   {func(r *record.Round) { r.CommittedSeq = r.OpenedSeq + 1 }, "", ExitUnproved, ExitOK, "committed to the seed at sequence 9, but the client seed was already known at 8"},
		"a session of ledger version 4": {func(r *record.Round) { r.CommittedSeq, r.LedgerVersion = 0, 4 }, "", ExitUnproved, ExitOK, "opened under ledger version 4"},
		"a record of the first release": {func(r *record.Round) { r.CommittedSeq, r.LedgerVersion, r.OpenedSeq = 0, 0, 0 }, "", ExitUnproved, ExitOK, "export the round again"},
		"a sealed seed":                 {func(r *record.Round) { r.Seed = "" }, "", ExitNotYet, ExitNotYet, "cannot be verified yet"},
		"a discarded seed":              {func(r *record.Round) { r.Seed, r.SeedDiscarded = "", true }, "", ExitUnproved, ExitUnproved, "a recovery"},
		"a refund as v0.2.0 exports it": {func(r *record.Round) { r.Resolution, r.Steps, r.Closed, r.WinMinor = "1", r.Steps[:1], false, 0 }, "", ExitUnproved, ExitOK, "resolution refund, paid 5"},
		"a capped free round":           {func(r *record.Round) { r.PaidMinor = new(int64(3)) }, "", ExitUnproved, ExitOK, "does not show what was debited or paid"},
		"another win":                   {func(r *record.Round) { r.WinMinor++ }, "", ExitUnproved, ExitVerdict, "the win of the round is recorded as"},
	} {
		t.Run(name, func(t *testing.T) {
			r := choiceRound(t)
			r.LedgerVersion, r.CommittedSeq, r.OpenedSeq = record.CommittedSince, 7, 8
			tc.change(r)
			text, err := json.Marshal(r)
			if err != nil {
				t.Fatal(err)
			}
			file := filepath.Join(t.TempDir(), "round.json")
			if err := os.WriteFile(file, text, 0o600); err != nil {
				t.Fatal(err)
			}
			args := []string{"--module", filepath.Join(published, "choice.wasm"), "--record", file}
			verify := append([]string{"round", "verify"}, args...)
			switch tc.shown {
			case "":
			case "its own":
				verify = append(verify, "--shown", strings.ToUpper(r.Commitment))
			default:
				verify = append(verify, "--shown", tc.shown)
			}
			if code, out, errs := mainRun(t, verify...); code != tc.code || !strings.Contains(out, tc.says) {
				t.Errorf("round verify ends with %d, want %d, and says\n%s%s want %q", code, tc.code, out, errs, tc.says)
			}
			if code, out, errs := studioRun(t, append([]string{"replay"}, args...)...); code != tc.replay {
				t.Errorf("studio replay ends with %d, want %d:\n%s%s", code, tc.replay, out, errs)
			}
		})
	}
}

func TestRound_VerifyTheManualsProof(t *testing.T) {
	page, err := os.ReadFile(filepath.Join(root, "docs", "reference", "proofs.md"))
	if err != nil {
		t.Fatal(err)
	}
	find := func(pattern string) string { return string(regexp.MustCompile(pattern).FindSubmatch(page)[1]) }
	shown, seed := "--shown="+find(`commitment +(\w{64})`), "--client-seed="+find(`client seed "(.*)"`)
	keys, published := filepath.Join(t.TempDir(), "keys"), filepath.Join(root, "gamelogic", "testdata", "published")
	if err := os.WriteFile(keys, []byte(find(`\nkey +(.*)`)), 0o600); err != nil {
		t.Fatal(err)
	}
	proof := "--record=" + filepath.Join(root, "docs", "data", "example-proof.json")
	for _, tc := range []struct {
		args []string
		code int
		says string
	}{
		{[]string{proof, shown, seed, "--strict"}, ExitOK, "The round is fair"},
		{[]string{proof, shown, "--json"}, ExitOK, `"cost_minor":20,"verdict":"consistent"`},
		{[]string{proof, "--strict"}, ExitUnproved, "The round is consistent"},
		{[]string{proof, shown, "--client-seed=other"}, ExitVerdict, "NOT fair"},
		{[]string{proof, "--seed", strings.Repeat("00", 32)}, ExitUsage, "--seed does not match"},
		{[]string{proof, "--shown=00", seed}, ExitVerdict, "NOT fair"},
		{[]string{proof, "--module", filepath.Join(published, "choice.wasm")}, ExitUnproved, "the ledger debited 20 and paid"},
		{[]string{"--record", filepath.Join(published, "choice-round.json")}, ExitUnproved, "unsigned"},
	} {
		code, out, errs := mainRun(t, append([]string{"round", "verify", "--keys", keys}, tc.args...)...)
		if code != tc.code || !strings.Contains(out+errs, tc.says) {
			t.Errorf("%v: exit code %d, want %d and %q\n%s%s", tc.args, code, tc.code, tc.says, out, errs)
		}
	}
}
