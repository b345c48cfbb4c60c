package restore

import (
	"crypto/rand"
	"errors"
	"slices"
	"testing"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/node/backup/lineage"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/trust/provision"
	"github.com/edgereel/edgereel/wallet"
)

func testRun() *run {
	return &run{Job: &Job{cfg: Config{Rand: rand.Reader}}, plan: provision.Plan{Cluster: "new"}}
}

func shardWith(t *testing.T, version uint8, ops ...wallet.Op) *shard {
	t.Helper()
	s := &shard{state: &consensus.Offline{Shard: wallet.New()}}
	first := []wallet.Op{&wallet.Genesis{Cluster: "old", Shard: 1, Epoch: 1}, &wallet.Activate{Version: version}, &wallet.Operator{Operator: "acme"}}
	if err := testRun().apply(s, append(first, ops...)...); err != nil {
		t.Fatal(err)
	}
	return s
}

func sameBlocks(a, b wallet.BlockState) bool {
	return a.Blocked == b.Blocked && slices.Equal(a.Records, b.Records)
}

// Player 1 was erased later, 2 was erased and came back, 3 is unchanged, and 4 is new.
func TestStartEpoch_TakesTheNewestDirectory(t *testing.T) {
	claim := func(player, id byte) wallet.Op {
		return &wallet.Claim{Operator: "acme", Currency: "EUR", Lookup: wallet.Hash{player}, Wallet: wallet.ID{id}}
	}
	for _, versions := range [][2]uint8{{2, 2}, {4, 5}, {5, 5}, {5, wallet.Version}} {
		r, s := testRun(), shardWith(t, versions[0], claim(1, 1), claim(2, 2), claim(3, 3))
		s.newest = shardWith(t, versions[1], claim(2, 9), claim(3, 3), claim(4, 4), &wallet.Operator{Operator: "acme", SecondApprover: true}).state.Shard
		r.shards, s.Undone = []*shard{s}, 5
		if err := r.startEpoch(t.Context(), &newestBlocks{epoch: 1, version: versions[1]}); err != nil {
			t.Fatal(err)
		}
		for player, want := range map[byte]wallet.ID{1: {}, 2: {9}, 3: {3}, 4: {4}} {
			if got, _ := s.state.Shard.Claimed(wallet.Hash{player}); got != want {
				t.Errorf("versions %v: player %d has wallet %s, want %s", versions, player, got, want)
			}
		}
		if profile, _ := s.state.Shard.OperatorProfile("acme"); !profile.SecondApprover || s.AddedErasures != 2 {
			t.Errorf("versions %v: %+v, %d erasures", versions, profile, s.AddedErasures)
		}
	}
}

func TestStartEpoch_KeepsLaterRules(t *testing.T) {
	release := func(seq uint64) wallet.Op {
		build := wallet.Build{Version: "1", Digest: wallet.Hash{byte(seq)}, Modes: []wallet.Mode{{Name: "base", CostX100: 100, MaxWinX: 10}}}
		return &wallet.Release{Game: "slots", RegistrySeq: seq, Enabled: true, Live: build, MinStakeMinor: 1, MaxStakeMinor: 100}
	}
	r, s := testRun(), shardWith(t, 5, release(1))
	s.newest = shardWith(t, wallet.Version, release(2), &wallet.RequireTokens{}).state.Shard
	r.shards, s.Undone = []*shard{s}, 3
	if err := r.startEpoch(t.Context(), &newestBlocks{epoch: 1, version: wallet.Version}); err != nil {
		t.Fatal(err)
	}
	if game, _ := s.state.Shard.BuildsOf("slots"); game.Live.Digest != (wallet.Hash{2}) || game.Halted {
		t.Errorf("the game is not at its newest release: %+v", game)
	}
	if !s.state.Shard.RequiresTokens() {
		t.Error("approvals by name are accepted again")
	}
}

func TestTighten_OnlyAddsBlocks(t *testing.T) {
	type state = wallet.BlockState
	const play, frozen = wallet.BlockedPlay, wallet.BlockedPlay | wallet.BlockedWithdraw
	for name, c := range map[string]struct {
		ours, theirs state
		want         wallet.Blocked
	}{
		"blocked there":           {state{}, state{Blocked: play, Tokens: 1, Number: 5}, play},
		"unblocked there":         {state{Blocked: play, Tokens: 1, Number: 5}, state{Tokens: 1, Number: 9}, play},
		"relaxed there":           {state{Blocked: frozen, Tokens: 1, Number: 5}, state{Blocked: play, Tokens: 2, Number: 9}, frozen},
		"unblocked here":          {state{Tokens: 1, Number: 9}, state{Blocked: play, Tokens: 1, Number: 5}, 0},
		"blocked in an old epoch": {state{Tokens: 1, Number: 9}, state{Blocked: play, Tokens: 2, Number: 6}, play},
	} {
		of := func(s state) *newestBlocks {
			return &newestBlocks{players: map[wallet.Hash]*block{{1}: {BlockState: s}}}
		}
		merged := of(c.ours)
		merged.tighten(of(c.theirs))
		if got := merged.players[wallet.Hash{1}]; got.Blocked != c.want || got.Number < c.ours.Number {
			t.Errorf("%s: %+v", name, got)
		}
	}
}

// A leader's clock may differ from the ledger time that statements show.
func TestIsAfter_UsesLedgerTime(t *testing.T) {
	const anchorMS = 1_800_000_000_000
	s := shardWith(t, wallet.Version, &wallet.Clock{ReadingsMS: []int64{anchorMS}}).state.Shard
	for stampMS, wantMS := range map[int64]int64{anchorMS - 900: anchorMS, anchorMS + 100: anchorMS + 100, anchorMS + 1900: anchorMS + 350} {
		entry := &wallet.Entry{Proposer: actor, StampMS: stampMS, SinceAnchorMS: 100}
		if isAfter(s, entry, wantMS) || !isAfter(s, entry, wantMS-1) {
			t.Errorf("an entry stamped %d does not count as %d", stampMS, wantMS)
		}
	}
}

func TestFit_KeepsTheAnalyticsServiceUnlessThePlanNamesOne(t *testing.T) {
	job := &Job{newest: &source{Reader: &backup.Reader{Keys: backup.Keys{Settings: []byte(`analytics: {url: "https://old.example"}`)}}}}
	for planned, want := range map[string]string{"": "https://old.example", "https://new.example": "https://new.example"} {
		nodes := []provision.Node{{Config: config.Config{Analytics: config.Analytics{URL: planned}}}}
		plan, err := job.Fit(provision.Plan{Nodes: nodes, Voters: func(int) []string { return nil }})
		if got := plan.Nodes[0].Config.Analytics.URL; err != nil || got != want {
			t.Errorf("got %q, want %q: %v", got, want, err)
		}
	}
}

func TestRehome_ReplacesOnlyLostRegions(t *testing.T) {
	shards := []config.Shard{{Home: "eu"}, {Home: "us"}, {Home: "ap"}}
	rehome(shards, func(s *config.Shard) *string { return &s.Home }, []string{"ap", "sa", "eu"})
	if !slices.EqualFunc(shards, []string{"eu", "sa", "ap"}, func(s config.Shard, home string) bool { return s.Home == home }) {
		t.Error(shards)
	}
}

func TestStartEpoch_GivesEveryShardTheHighestRevisionOfAnOperator(t *testing.T) {
	at := func(revision uint64) *shard {
		if revision == 0 {
			return shardWith(t, wallet.Version)
		}
		return shardWith(t, wallet.Version, &wallet.Operator{Operator: "acme", Settings: &wallet.OperatorSettings{Revision: revision}})
	}
	r := testRun()
	for _, revisions := range [][2]uint64{{0, 0}, {1, 3}, {2, 2}, {0, 0}} {
		s := at(revisions[0])
		s.newest = at(revisions[1]).state.Shard
		r.shards = append(r.shards, s)
	}
	if err := r.startEpoch(t.Context(), &newestBlocks{epoch: 1, version: wallet.Version}); err != nil {
		t.Fatal(err)
	}
	for i, s := range r.shards {
		if profile, _ := s.state.Shard.OperatorProfile("acme"); profile.Revision() != 3 {
			t.Errorf("shard %d is at revision %d", i, profile.Revision())
		}
	}
}

// The successor has lifted a money freeze, and added a self-exclusion.
func TestCarry_UnitesTheBlockRecordsOfASuccessor(t *testing.T) {
	id, player := wallet.ID{1}, wallet.Hash{1}
	freeze := wallet.BlockRecord{ID: "aml", Blocked: wallet.BlockedPlay | wallet.BlockedWithdraw, NeedsID: true}
	exclusion := wallet.BlockRecord{ID: "self", Blocked: wallet.BlockedPlay | wallet.BlockedDeposit, NeedsID: true, SelfExclusion: true}
	cluster := func(number uint64, record wallet.BlockRecord) (*shard, *newestBlocks) {
		ofPlayer := wallet.Block{Meta: wallet.Meta{Reason: "r"}, Key: "k", Person: "ann", Number: number, Copy: &wallet.BlockRecords{record}}
		ofWallet := ofPlayer
		ofPlayer.Lookup, ofWallet.Wallet = player, id
		s := shardWith(t, wallet.Version, &wallet.OpenWallet{Operator: "acme", Currency: "EUR", Wallet: id}, &ofPlayer, &ofWallet)
		s.newest = s.state.Shard
		blocks := &newestBlocks{players: map[wallet.Hash]*block{}}
		if err := blocks.add(s.newest, "c"); err != nil {
			t.Fatal(err)
		}
		return s, blocks
	}
	for _, number := range []uint64{3, 5, 9} {
		s, ours := cluster(5, freeze)
		_, theirs := cluster(number, exclusion)
		ours.tighten(theirs)
		r := testRun()
		if err := errors.Join(r.carryPlayerBlocks(s, ours.players), r.carryClaimed(s, claim{wallet: id, block: ours.players[player]})); err != nil {
			t.Fatal(err)
		}
		ofWallet, _ := s.state.Shard.WalletBlock(id)
		ofPlayer, _ := s.state.Shard.PlayerBlock(player)
		if !slices.Equal(ofWallet.Records, wallet.BlockRecords{freeze, exclusion}) || !sameBlocks(ofPlayer, ofWallet) || ofWallet.Tokens != 2 {
			t.Errorf("number %d: the wallet has %+v, and the player %+v", number, ofWallet, ofPlayer)
		}
	}
}

func TestTighten_BringsNoErasedReasonBack(t *testing.T) {
	erased := wallet.BlockRecord{ID: "aml", Blocked: wallet.BlockedPlay, NeedsID: true}
	original := erased
	original.Reason = "her brother's money"
	of := func(number uint64, record wallet.BlockRecord) *newestBlocks {
		return &newestBlocks{players: map[wallet.Hash]*block{{1}: {BlockState: wallet.BlockState{Number: number, Records: wallet.BlockRecords{record}}}}}
	}
	merged := of(5, erased)
	merged.tighten(of(9, original))
	if got := merged.players[wallet.Hash{1}].Records; !slices.Equal(got, wallet.BlockRecords{erased}) {
		t.Errorf("the player has %+v", got)
	}
}

// The area's epoch never reached its backup. Other shards can still have block numbers from it, and
// a profile that resumes its outboxes.
func TestStartEpoch_FollowsThatOfARestoredArea(t *testing.T) {
	r, s := testRun(), shardWith(t, wallet.Version)
	r.shards, s.newest, r.cfg.Cluster = []*shard{s}, s.state.Shard, "old"
	r.relatives.tree = lineage.Tree{}.With(lineage.Tree{}.DeclareArea(lineage.AreaTakeover{Cluster: "old", Name: "us", Epoch: 3, Shards: []uint32{1}}, 0))
	if err := r.startEpoch(t.Context(), &newestBlocks{epoch: 1, version: wallet.Version}); err != nil {
		t.Fatal(err)
	}
	if epoch := s.state.Shard.Head().Epoch; epoch != 4 {
		t.Errorf("the new cluster is in epoch %d, want 4", epoch)
	}
}
