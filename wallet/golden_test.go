package wallet_test

import (
	"bytes"
	"encoding/hex"
	"flag"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/wallet"
)

var update = flag.Bool("update", false, "write golden files and histories instead of comparing with them")

// samples is one operation of each kind with every field set.
func samples() []wallet.Op {
	return slices.Concat(samplesV1(), samplesV2(), samplesV3(), samplesV5(), samplesV6(), samplesV7(), samplesSeamless(), samplesErasure(), samplesKeyFiles(), samplesV8(), samplesV9(), samplesV10(), samplesKeyRecords(), samplesAreaEpoch(), samplesReplay(), samplesPausedGames())
}

// samplesV9 are operations with the parts that version 9 added.
func samplesV9() []wallet.Op {
	ops, pool, reading := samplesV8(), cappedPool(), wallet.PotReading{OthersMinor: 800, SpentMinor: 4, Wins: 1}
	profile, play, pay := ops[0].(*wallet.Operator), ops[2].(*wallet.Play), ops[3].(*wallet.PayJackpot)
	pool.DisplayNames = []string{"", "Relâmpago"}
	profile.Settings.Jackpots, pay.Reading = []wallet.JackpotPool{pool}, reading
	play.Jackpot = wallet.JackpotDraw{Terms: pool.Terms(), Tier: mini, Roll: 1, Capped: wallet.CappedDraw{Tier: grand, DropsAtMinor: 1500}}
	return []wallet.Op{profile, play, pay, &wallet.ReadPots{Meta: personal("bob"), Pots: []wallet.KnownPot{{Pot: grandPot, Reading: reading}}}}
}

// samplesV8 are operations with the parts that version 8 added.
func samplesV8() []wallet.Op {
	profile, game := operatorV7(), samplesV2()[0].(*wallet.Release)
	profile.Settings.Rules.GameSwitchMS, profile.Settings.Catalogue.Games[0].Version = 10_000, "1.1.0"
	game.Replaced, game.StakeLimits = []wallet.Build{build("1.1.0", canaryDigest)}, []wallet.StakeLimit{{Currency: "KWD", MinStakeMinor: 10, MaxStakeMinor: 1000}}
	pool, play := goldPool(), samplesSeamless()[0].(*wallet.Play)
	profile.Settings.Jackpots, profile.Settings.JackpotCluster = []wallet.JackpotPool{pool}, "c1"
	play.Jackpot = wallet.JackpotDraw{Terms: pool.Terms(), Tier: grand, Roll: 1 << 63}
	pay := &wallet.PayJackpot{Meta: personal("bob"), Wallet: walletID(7), Claim: wallet.ClaimID{Epoch: 1, Seq: 300}, SeedMinor: 1000, FromMinor: 5, ToMinor: 900, Number: 2}
	return []wallet.Op{profile, game, play, pay, &wallet.CasinoBalance{Meta: personal("bob"), Wallet: walletID(7), WalletSeq: 3, BalanceMinor: 900}}
}

// samplesV7 are the operations that version 7 added.
func samplesV7() []wallet.Op {
	meta := personal("bob")
	c := wallet.Cash{Meta: meta, Operator: operator, Wallet: walletID(7), TransactionID: "txn-1", AmountMinor: 12_345, Currency: "EUR", Approver: "ann", ApproverVerified: true}
	return []wallet.Op{
		&wallet.Correction{Cash: c}, &wallet.Quarantine{Meta: meta, Digest: gameDigest}, &wallet.DeclareEpoch{Meta: meta, Epoch: 1, Status: wallet.EpochTakenOver},
		&wallet.SignOut{Meta: meta, Wallet: walletID(7), Key: "k"}, sampleSyncLimits(),
		&wallet.SetLimits{Meta: meta, Wallet: walletID(7), Key: "k", Currency: "EUR", Changes: []wallet.LimitChange{{Kind: wallet.StakeCap, Value: 2}}, Restored: extendedLimits(), Confirm: true},
		&wallet.UndonePayment{Meta: meta, Payment: wallet.Payment{Kind: wallet.KindChargeback, Cash: c, Original: "txn-0"}, Epoch: 1, Seq: 300, TimeMS: startMS, MovedMinor: -12_345},
		operatorV7(),
	}
}

// samplesErasure are the operations of an erasure, which version 7 added too.
func samplesErasure() []wallet.Op {
	return []wallet.Op{
		&wallet.CloseWallet{Meta: personal("bob"), Wallet: walletID(7), Approver: "ann", ApproverVerified: true, Restored: true},
		&wallet.EraseReasons{Meta: personal("bob"), Lookup: wallet.Hash{12}, Approver: "ann", ApproverVerified: true},
	}
}

// samplesKeyFiles are the operations around key files, which version 7 added too.
func samplesKeyFiles() []wallet.Op {
	file, _ := wallet.EncodeKeyFile([]wallet.ID{{2}, {1}})
	return []wallet.Op{
		&wallet.OffloadKeys{Meta: personal("bob"), File: file},
		&wallet.CheckedOp{Op: deposit(walletID(7), "txn-1", 5), Check: wallet.KeyCheck{Unused: []wallet.ID{{3}}, Among: 9}},
	}
}

// samplesSeamless are the operations of seamless wallets, which version 7 added too.
func samplesSeamless() []wallet.Op {
	meta, item := personal("bob"), wallet.ItemID{Bet: wallet.BetID{5}, Kind: wallet.ItemWin}
	var ops []wallet.Op
	for _, op := range samplesV6() {
		switch o := op.(type) {
		case *wallet.Play:
			o.Debit = wallet.Debit{Bet: item.Bet, BalanceMinor: 900}
			ops = append(ops, o)
		case *wallet.Incident:
			o.Debit = wallet.Debit{Bet: item.Bet, BalanceMinor: 900}
			ops = append(ops, o)
		}
	}
	return append(ops,
		&wallet.CasinoToken{Meta: meta, Wallet: walletID(7), Game: "lines", Sealed: []byte{1}, WrappedKey: []byte{2}},
		&wallet.Intent{Meta: meta, Bet: item.Bet, Wallet: walletID(7), Session: 1, Step: 2, Mode: "base", StakeMinor: 20, Action: 3, Choice: 4, GrantID: "g"},
		&wallet.Delivery{Meta: meta, Wallet: walletID(7), Item: item, Outcome: wallet.RefusedByCasino, Code: "CODE"},
		&wallet.SettleItem{Meta: meta, Wallet: walletID(7), Item: item, Approver: "bob", Settlement: wallet.SettleRemove},
	)
}

func operatorV7() *wallet.Operator {
	set := settingsV6()
	set.Currencies, set.SeamlessCluster = []wallet.OperatorCurrency{tether}, "c1"
	set.ZoneOffsets = wallet.ZoneOffsets{{FromMinutes: 1, OffsetMinutes: -300}}
	set.Rules.ConfirmIncreases, set.Rules.CostLimits[0].HigherRoundCostMinor = true, 900
	return &wallet.Operator{Meta: personal("bob"), Operator: operator, Jurisdiction: "gb", MinCycleMS: 2500, SecondApprover: true, Settings: set}
}

// samplesV6 are operations with the parts that version 6 added.
func samplesV6() []wallet.Op {
	meta := personal("bob")
	c := wallet.Cash{Meta: meta, Operator: operator, Wallet: walletID(7), TransactionID: "txn-1", AmountMinor: 12_345, Currency: "EUR", Approver: "ann", ApproverVerified: true}
	return []wallet.Op{
		&wallet.Deposit{Cash: c}, &wallet.Withdraw{Cash: c}, sampleBlockCopy(), sampleLimits(), &wallet.RequireTokens{Meta: meta},
		&wallet.Chargeback{Cash: c, Original: "txn-0"},
		&wallet.GrantFreeRounds{Meta: meta, Operator: operator, Wallet: walletID(7), Currency: "EUR", GrantTerms: wallet.GrantTerms{
			GrantID: "spring", Games: []string{"lines", "spins"}, StakeMinor: 20, Rounds: 10, ExpiresAtMS: startMS, MaxWinMinor: 5000,
		}},
		&wallet.CancelFreeRounds{Meta: meta, Operator: operator, Wallet: walletID(7), GrantID: "spring"},
		playV6(), &wallet.Incident{Meta: meta, PlayRequest: playV6().PlayRequest, Basis: playV6().Basis, Trap: "trap", DrawsDigest: wallet.Hash{5}, Draws: 2},
		&wallet.Redeem{Meta: meta, Wallet: walletID(7), Game: "lines", Code: 1, KeyDigest: 2, ExpiresMS: startMS},
		&wallet.Operator{Meta: meta, Operator: operator, Jurisdiction: "gb", MinCycleMS: 2500, SecondApprover: true, Settings: settingsV6()},
		&wallet.Reverse{Meta: meta, Operator: operator, Wallet: walletID(7), TransactionID: "txn-2", Original: "txn-1", Approver: "ann", ApproverVerified: true},
	}
}

func settingsV6() *wallet.OperatorSettings {
	bets := []wallet.Bets{{Currency: "GBP", LevelsMinor: []int64{10, 20}, DefaultMinor: 20, MaxRoundCostMinor: 200}}
	return &wallet.OperatorSettings{
		Revision: 1, ChangedAtMS: startMS, FrameOrigins: []string{"https://casino.example"}, TimeZone: "UTC", AbandonedAfterMS: dayMS, RealityCheckIntervalMS: hourMS,
		Catalogue: &wallet.OperatorCatalogue{Bets: bets, Games: []wallet.OfferedGame{{Game: "lines", Modes: []string{"base"}, Bets: bets}}},
		Rules: wallet.JurisdictionRules{
			Name: "GB", MinCycleMS: 2500, CostLimits: []wallet.CostLimit{{Currency: "GBP", MaxRoundCostMinor: 500}}, NoFeatureBuy: true, RealityCheckIntervalMS: hourMS,
			Presentation: wallet.PresentationRules{NoAutoplay: true, NoTurbo: true, NoLossCelebration: true, ShowNetPosition: true, ShowElapsedTime: true},
		},
	}
}

func playV6() *wallet.Play {
	for _, op := range samplesV5() {
		if play, ok := op.(*wallet.Play); ok {
			play.GrantID, play.RequestID = "spring", 7
			play.UnitStake, play.WinFraction = 9, wallet.FractionsPerMinor/9
			return play
		}
	}
	return nil
}

// samplesV5 are operations with the parts that version 5 added.
func samplesV5() []wallet.Op {
	limits := []wallet.StakeLimit{{Currency: "KWD", MinStakeMinor: 10, MaxStakeMinor: 1000}, {Operator: operator, Currency: "KWD", MinStakeMinor: 20, MaxStakeMinor: 500}}
	var ops []wallet.Op
	for _, op := range append(samplesV1(), samplesV2()...) {
		switch o := op.(type) {
		case *wallet.Catalogue:
			o.StakeLimits = limits
		case *wallet.Release:
			o.StakeLimits = limits
		case *wallet.Play:
			o.Meter, o.Fuel, o.Person = 3, 10_000_000, "ann"
		case *wallet.Incident:
			o.Meter, o.Fuel, o.Person = 3, 10_000_000, "ann"
		case *wallet.Claim:
			o.Person = wallet.Hash{12}
		default:
			continue
		}
		ops = append(ops, op)
	}
	return append(ops, &wallet.Block{
		Meta: wallet.Meta{Actor: "operator", Reason: "ticket 43"}, Wallet: walletID(7), Lookup: wallet.Hash{12}, Key: "case-43", Person: "ann",
		Blocked: wallet.BlockedPlay | wallet.BlockedDeposit, Number: 7,
	}, &wallet.CommitSeed{
		Meta: wallet.Meta{Actor: "player", Reason: "asked"}, Wallet: walletID(7), Session: 4, Epoch: 1,
		Commitment: wallet.SeedCommitment(seedOf(walletID(7), 4)), Sealed: []byte{7, 8, 9}, KeyID: "k1",
	})
}

// samplesV3 are the operations that version 3 added.
func samplesV3() []wallet.Op {
	return []wallet.Op{&wallet.NewEpoch{Meta: wallet.Meta{Actor: "ann", Reason: "majority lost"}, Cluster: "c2", Epoch: 2}}
}

// samplesV2 are the operations that version 2 added.
func samplesV2() []wallet.Op {
	return []wallet.Op{
		&wallet.Release{
			Meta: wallet.Meta{Actor: "eu-west-1", Reason: "registry"}, Game: "lines", RegistrySeq: 77, Enabled: true,
			Live: wallet.Build{
				Version: "1.2.0", Digest: gameDigest, MeterVersion: 2, FuelPerStep: 1_000_000,
				Modes: []wallet.Mode{{ID: 1, Name: "base", CostX100: 100, MaxWinX: 5000}, {ID: 2, Name: "buy", CostX100: 7550, MaxWinX: 5000}},
			},
			Canary: &wallet.Build{
				Version: "1.3.0-rc.1", Digest: otherDigest, MeterVersion: 3, FuelPerStep: 10_000_000,
				Modes: []wallet.Mode{{ID: 1, Name: "base", CostX100: 100, MaxWinX: 6000}},
			},
			CanaryShareX10000: 250, MinStakeMinor: 10, MaxStakeMinor: 10_000,
		},
	}
}

// samplesV1 are the operations of version 1.
func samplesV1() []wallet.Op {
	id, meta := walletID(7), wallet.Meta{Actor: "spiffe://edgereel/op/acme", Reason: "ticket 42"}
	c := wallet.Cash{Meta: meta, Operator: operator, Wallet: id, TransactionID: "txn-1", AmountMinor: 12_345, Currency: "EUR", Approver: "ann"}
	req := wallet.PlayRequest{Wallet: id, Session: 3, Step: 17, Mode: "base", StakeMinor: 250, Action: 4, Choice: 2}
	basis := wallet.Basis{Epoch: 1, Round: 9, Nonce: 300, StateHash: wallet.Hash{1, 2}, Digest: gameDigest}
	return []wallet.Op{
		&wallet.Genesis{Meta: meta, Cluster: "c1", Shard: 3, Epoch: 1},
		&wallet.Clock{Meta: meta, ReadingsMS: []int64{startMS, startMS + 7, -1}},
		&wallet.Activate{Meta: meta, Version: 1},
		&wallet.Operator{Meta: meta, Operator: operator, Jurisdiction: "mt", MinCycleMS: 2500, SecondApprover: true},
		&wallet.Catalogue{
			Meta: meta, Game: "lines", Version: "1.2.0", Digest: gameDigest, Enabled: true, MinStakeMinor: 10, MaxStakeMinor: 10_000,
			Modes: []wallet.Mode{{ID: 1, Name: "base", CostX100: 100, MaxWinX: 5000}, {ID: 2, Name: "buy", CostX100: 7550, MaxWinX: 5000}},
		},
		&wallet.Claim{
			Meta: meta, Operator: operator, Currency: "EUR", Wallet: id, Lookup: wallet.Hash{3}, Identity: []byte{4, 5}, WrappedKey: []byte{6},
		},
		&wallet.Erase{Meta: meta, Wallet: id, Lookup: wallet.Hash{3}},
		&wallet.OpenWallet{Meta: meta, Operator: operator, Currency: "EUR", Wallet: id},
		&wallet.Deposit{Cash: c},
		&wallet.Withdraw{Cash: c},
		&wallet.Reverse{Meta: meta, Operator: operator, Wallet: id, TransactionID: "txn-2", Original: "txn-1", Approver: "ann"},
		&wallet.OpenSession{
			Meta: meta, Wallet: id, Key: "s-1", Game: "lines", ClientSeed: "lucky", Session: 3, Epoch: 1,
			Commitment: wallet.SeedCommitment(seedOf(id, 3)), Sealed: []byte{7, 8, 9}, KeyID: "k1", Algorithm: 1,
		},
		&wallet.Play{
			Meta: meta, PlayRequest: req, Basis: basis, WinMinor: 1000, Closed: true, NextActions: 5, State: []byte{1},
			DrawsDigest: wallet.Hash{8}, Draws: 15, Presentation: []byte{2, 3},
		},
		&wallet.Incident{Meta: meta, PlayRequest: req, Basis: basis, Trap: "bad_output", DrawsDigest: wallet.Hash{8}, Draws: 15},
		&wallet.CloseSession{Meta: meta, Wallet: id, Session: 3, Seed: seedOf(id, 3)},
		&wallet.Resolve{Meta: meta, Wallet: id, Round: 9, Approver: "ann", Resolution: wallet.PayWinSoFar},
		&wallet.Read{Meta: meta, Wallet: id},
	}
}

func sampleEntry() *wallet.Entry {
	return &wallet.Entry{
		Version: 1, Proposer: "eu-west-1", StampMS: startMS, SinceAnchorMS: 1234, Salt: wallet.Hash{0xaa, 0xbb}, Ops: samplesV1(),
	}
}

// unset names the fields of a value that hold nothing: a field added later has
// to be added to the samples, and so to the golden files of a new version.
func unset(v reflect.Value, path string) []string {
	switch v.Kind() {
	case reflect.Pointer:
		if !v.IsNil() {
			return unset(v.Elem(), path)
		}
	case reflect.Struct:
		var names []string
		for i := range v.NumField() {
			names = append(names, unset(v.Field(i), path+"."+v.Type().Field(i).Name)...)
		}
		return names
	default:
	}
	if v.IsZero() {
		return []string{path}
	}
	return nil
}

func TestSamples_AreComplete(t *testing.T) {
	kinds, without := map[wallet.Kind]bool{}, map[wallet.Kind][]string{}
	for _, op := range samples() {
		kinds[op.Kind()] = true
		// The newest sample of a kind has them all.
		without[op.Kind()] = unset(reflect.ValueOf(op), op.Kind().String())
	}
	for _, names := range without {
		if names != nil {
			t.Errorf("fields without a sample: %v", names)
		}
	}
	for k := wallet.Kind(1); k != 0; k++ {
		if known := !strings.HasPrefix(k.String(), "kind("); known != kinds[k] {
			t.Errorf("kind %d (%s): has a sample %v", k, k, kinds[k])
		}
	}
}

// An operation that says what a build does not know would stop that build's replicas: it may
// go into an entry only once all of them know it.
func TestVersionOf_WhatAnOperationSays(t *testing.T) {
	for version, ops := range map[uint8][]wallet.Op{1: samplesV1(), 2: samplesV2(), 3: samplesV3(), 5: samplesV5(), 6: samplesV6(), 7: slices.Concat(samplesV7(), samplesSeamless(), samplesErasure(), samplesKeyFiles()), 8: samplesV8(), 11: slices.Concat(samplesKeyRecords(), samplesAreaEpoch()), 12: samplesReplay(), 13: samplesPausedGames()} {
		for _, op := range ops {
			if got := wallet.VersionOf(op); got != version {
				t.Errorf("%s %+v needs version %d, want %d", op.Kind(), op, got, version)
			}
		}
	}
}

// TestGolden_V1 reads bytes written by v0.1.0 of the format. The
// files under v1 are never written again: what is stored must stay readable.
func TestGolden_V1(t *testing.T) {
	goldenOps(t, "v1", samplesV1())
	b := golden(t, "v1", "entry", sampleEntry().Encode())
	entry, err := wallet.DecodeEntry(b)
	if err != nil {
		t.Fatal(err)
	}
	if !reflect.DeepEqual(entry, sampleEntry()) || !bytes.Equal(entry.Encode(), b) {
		t.Errorf("the entry decodes to %+v", entry)
	}
}

// TestGolden_V2 does the same for what version 2 added.
func TestGolden_V2(t *testing.T) {
	goldenOps(t, "v2", samplesV2())
	w := releasedWorld(t)
	b := golden(t, "v2", "snapshot", w.s.Snapshot())
	s, err := wallet.Restore(b)
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(s.Snapshot(), b) {
		t.Error("the snapshot is encoded otherwise now")
	}
	if s.Head() != w.s.Head() || !reflect.DeepEqual(s.Tallies(), w.s.Tallies()) || !reflect.DeepEqual(s.Builds(), w.s.Builds()) {
		t.Errorf("the same operations lead elsewhere now: %+v, the file says %+v", w.s.Head(), s.Head())
	}
}

// TestGolden_V3 does the same for what version 3 added.
func TestGolden_V3(t *testing.T) {
	goldenOps(t, "v3", samplesV3())
	w := packedWorld(t)
	b := golden(t, "v3", "snapshot", w.s.Snapshot())
	s, err := wallet.Restore(b)
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(s.Snapshot(), b) || !bytes.Equal(w.s.Snapshot(), b) {
		t.Error("the snapshot is encoded otherwise now")
	}
	if s.Head() != w.s.Head() || s.Derived() != w.s.Derived() || !reflect.DeepEqual(s.Tallies(), w.s.Tallies()) {
		t.Errorf("the same operations lead elsewhere now: %+v, the file says %+v", w.s.Head(), s.Head())
	}
}

// TestGolden_V4 does the same for what version 4 writes otherwise.
func TestGolden_V4(t *testing.T) {
	w := briefWorld(t)
	b := golden(t, "v4", "snapshot", w.s.Snapshot())
	s, err := wallet.Restore(b)
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(s.Snapshot(), b) || !bytes.Equal(w.s.Snapshot(), b) {
		t.Error("the snapshot is encoded otherwise now")
	}
	if s.Head() != w.s.Head() || s.Derived() != w.s.Derived() {
		t.Errorf("the same operations lead elsewhere now: %+v, the file says %+v", w.s.Head(), s.Head())
	}
	full := fullResult()
	b = golden(t, "v4", "result", wallet.EncodeBrief(full))
	back, err := wallet.DecodeResult(b)
	if err != nil {
		t.Fatal(err)
	}
	if !reflect.DeepEqual(back, full) || !bytes.Equal(wallet.EncodeBrief(back), b) {
		t.Errorf("the result decodes to\n%+v, want\n%+v", back, full)
	}
}

// TestGolden_V5 does the same for what version 5 adds.
func TestGolden_V5(t *testing.T) {
	goldenOps(t, "v5", samplesV5())
	w := fairWorld(t)
	b := golden(t, "v5", "snapshot", w.s.Snapshot())
	s, err := wallet.Restore(b)
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(s.Snapshot(), b) || !bytes.Equal(w.s.Snapshot(), b) {
		t.Error("the snapshot is encoded otherwise now")
	}
	if s.Head() != w.s.Head() || s.Derived() != w.s.Derived() {
		t.Errorf("the same operations lead elsewhere now: %+v, the file says %+v", w.s.Head(), s.Head())
	}
	full := fullResult()
	full.DebtMinor, full.Back, full.BackFar = 11, 12, 13
	b = golden(t, "v5", "result", wallet.EncodeBrief(full))
	back, err := wallet.DecodeResult(b)
	if err != nil {
		t.Fatal(err)
	}
	if !reflect.DeepEqual(back, full) || !bytes.Equal(wallet.EncodeBrief(back), b) {
		t.Errorf("the result decodes to\n%+v, want\n%+v", back, full)
	}
}

// fullResult has every encoded field set that version 4 knows.
func fullResult() *wallet.Result {
	return &wallet.Result{
		Kind: wallet.KindPlay, Effect: wallet.Applied, Code: wallet.CodeInvalid, Epoch: 2, Seq: 300, TimeMS: startMS, Wallet: walletID(7),
		WalletSeq: 9, Currency: "EUR", Jurisdiction: "mt", BalanceBeforeMinor: 1000, BalanceMinor: 990, HeldMinor: 15, CostMinor: 10,
		WinMinor: 5, RoundWinMinor: 6, Game: "lines", Session: 3, Round: 4, Step: 5, Nonce: 6, RoundOpen: true, NextActions: 7,
		Digest: gameDigest, DrawsDigest: wallet.Hash{8}, Tombstone: true, ShortfallMinor: -1, Incident: "bad_output",
		Commitment: wallet.Hash{9}, Seed: wallet.Hash{10}, Resolved: true,
	}
}

// TestResult_Brief takes each field away in turn, and refuses every other form.
func TestResult_Brief(t *testing.T) {
	full := fullResult()
	full.DebtMinor, full.Back, full.BackFar = 11, 12, 13
	fields := reflect.TypeFor[wallet.Result]().NumField()
	for i := range fields {
		res := *full
		reflect.ValueOf(&res).Elem().Field(i).SetZero()
		b := wallet.EncodeBrief(&res)
		back, err := wallet.DecodeResult(b)
		if err != nil || !reflect.DeepEqual(back, &res) {
			t.Errorf("without field %d: %+v, %v", i, back, err)
		}
		for at := range b {
			for flip := range 8 {
				other := bytes.Clone(b)
				other[at] ^= 1 << flip
				if back, err := wallet.DecodeResult(other); err == nil && other[0] == b[0] && !bytes.Equal(wallet.EncodeBrief(back), other) {
					t.Fatalf("without field %d: byte %d has a second form", i, at)
				}
			}
		}
	}
	if long, brief := wallet.EncodeResult(&wallet.Result{Seq: 1}), wallet.EncodeBrief(&wallet.Result{Seq: 1}); len(brief)*10 > len(long) {
		t.Errorf("an empty result takes %d bytes, with all fields %d", len(brief), len(long))
	}
}

func goldenOps(t *testing.T, version string, ops []wallet.Op) {
	t.Helper()
	for _, op := range ops {
		name := "op_" + op.Kind().String()
		b := golden(t, version, name, wallet.EncodeOp(op))
		back, err := wallet.DecodeOp(b)
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		if !reflect.DeepEqual(back, op) {
			t.Errorf("%s decodes to\n%+v, want\n%+v", name, back, op)
		}
		if !bytes.Equal(wallet.EncodeOp(back), b) {
			t.Errorf("%s is encoded otherwise now", name)
		}
	}
}

func TestGolden_V1_ResultAndSnapshot(t *testing.T) {
	w := busyWorld(t)
	w.open(2, 500)
	ses := w.session(walletID(2), "k", "spins")
	w.must(w.play(spin(walletID(2), ses, 1, 10), outcome{win: 5, next: 3, state: []byte{1, 2, 3}}))
	play := w.records[len(w.records)-1]
	if got := golden(t, "v1", "result", play.Result); !bytes.Equal(got, play.Result) {
		t.Errorf("a step's result is encoded otherwise now")
	}
	res, err := wallet.DecodeResult(golden(t, "v1", "result", play.Result))
	if err != nil {
		t.Fatal(err)
	}
	if res.BalanceMinor != 490 || res.HeldMinor != 15 || res.Round != 1 || !res.RoundOpen || res.NextActions != 3 || res.Digest != otherDigest {
		t.Errorf("result %+v", res)
	}
	b := golden(t, "v1", "snapshot", w.s.Snapshot())
	s, err := wallet.Restore(b)
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(s.Snapshot(), b) {
		t.Error("the snapshot is encoded otherwise now")
	}
	if s.Head() != w.s.Head() {
		t.Errorf("the same operations lead elsewhere now: %+v, the file says %+v", w.s.Head(), s.Head())
	}
}

// golden gives the bytes of a file, which only -update writes, and only where
// there is none yet.
func golden(t *testing.T, version, name string, now []byte) []byte {
	t.Helper()
	path := filepath.Join("testdata", "golden", version, name+".hex")
	if _, err := os.Stat(path); *update && err != nil {
		if err := os.WriteFile(path, wrapHex(now), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	b, err := hex.DecodeString(strings.Join(strings.Fields(string(text)), ""))
	if err != nil {
		t.Fatalf("%s: %v", path, err)
	}
	return b
}

func wrapHex(b []byte) []byte {
	var out bytes.Buffer
	for text := hex.EncodeToString(b); text != ""; {
		n := min(len(text), 96)
		out.WriteString(text[:n] + "\n")
		text = text[n:]
	}
	return out.Bytes()
}

func TestGolden_V6(t *testing.T) {
	goldenOps(t, "v6", samplesV6())
	w := fairWorld(t)
	w.must(&wallet.Activate{Version: 6}, &wallet.RequireTokens{})
	b := golden(t, "v6", "snapshot", w.s.Snapshot())
	s, err := wallet.Restore(b)
	if err != nil {
		t.Fatal(err)
	}
	if !s.RequiresTokens() || !bytes.Equal(s.Snapshot(), b) || !bytes.Equal(w.s.Snapshot(), b) {
		t.Error("the snapshot's encoding has changed")
	}
}

func TestGolden_V7(t *testing.T) {
	goldenOps(t, "v7", slices.Concat(samplesV7(), samplesSeamless(), samplesErasure(), samplesKeyFiles()))
	w := newWorld(t)
	w.open(7, 100)
	w.must(&wallet.Activate{Version: 7}, &wallet.NewEpoch{Cluster: "c2", Epoch: 2})
	w.must(samplesV7()[1:]...)
	w.pass(1)
	resumed := seamlessProfile(99, "c2")
	resumed.Settings.Currencies = operatorV7().Currencies()
	w.must(resumed)
	id := w.open(9, 0)
	w.session(id, "k", "spins")
	w.must(&wallet.CasinoToken{Wallet: id, Sealed: []byte{1}, WrappedKey: []byte{2}}, w.play(w.bet(1, spin(id, 1, 1, 100)), outcome{win: 50}))
	w.must(w.play(w.bet(2, spin(id, 1, 2, 100)), outcome{next: 1, state: []byte{1}}))
	b := golden(t, "v7", "snapshot", w.s.Snapshot())
	s, err := wallet.Restore(b)
	if err != nil {
		t.Fatal(err)
	}
	if len(s.UndonePayments()) != 1 || !s.RevealsSeeds(1, startMS+hourMS) || !bytes.Equal(s.Snapshot(), b) || !bytes.Equal(w.s.Snapshot(), b) {
		t.Error("the snapshot's encoding has changed")
	}
}

func TestGolden_V8(t *testing.T) {
	goldenOps(t, "v8", samplesV8())
	w := newWorld(t)
	w.must(&wallet.Activate{Version: 8}, oneGameAtATime(1, 10_000))
	id := w.open(1, 100)
	w.must(w.play(spin(id, w.session(id, "k", "lines"), 1, 10), outcome{}))
	w.must(samplesV8()[1], pinning(2, "1.1.0"))
	b := golden(t, "v8", "snapshot", w.s.Snapshot())
	if s, err := wallet.Restore(b); err != nil || !bytes.Equal(s.Snapshot(), b) || !bytes.Equal(w.s.Snapshot(), b) {
		t.Errorf("the snapshot's encoding has changed: %v", err)
	}
}

func sampleBlockCopy() wallet.Op {
	o, origin := blockOrder(walletID(7), "k", 3), wallet.BlockOrigin{Reason: "ticket 43", Person: "ann", TimeMS: startMS}
	o.Lookup, o.Number, o.Change = wallet.Hash{12}, 7, &wallet.BlockChange{ID: "case", UntilMS: startMS + 9, SelfExclusion: true, Legacy: origin}
	o.Copy = &wallet.BlockRecords{{BlockOrigin: origin, ID: "case", Blocked: 3, UntilMS: startMS + 9, SelfExclusion: true, NeedsID: true, Expires: true}}
	return o
}

func sampleLimits() wallet.Op {
	return &wallet.SetLimits{
		Meta: wallet.Meta{Actor: "ann", Reason: "asked"}, Wallet: walletID(7), Key: "k", Currency: "EUR", Changes: []wallet.LimitChange{{Kind: wallet.WeeklyLoss, Value: 900}},
		Restored: &wallet.LimitState{Limits: [4]wallet.Limit{{Value: 1, Pending: 2, RequestedMS: startMS}}, LossMinor: [3]int64{3, -4, 5}, CountedMS: startMS},
	}
}

func sampleSyncLimits() wallet.Op {
	return &wallet.SyncLimits{
		Meta: personal("bob"), Wallet: walletID(7), Restored: extendedLimits(), Recounted: &wallet.Losses{LossMinor: [3]int64{1, 2, 3}, EndsMS: [3]int64{4, 5, 6}},
		Siblings: []wallet.SharedLimits{{
			Sibling:     wallet.Sibling{Wallet: walletID(8), Currency: "USD", Number: 3, LimitedUntilMS: startMS, Period: wallet.WeeklyLoss},
			SessionTime: extendedLimits().StakeCap, RealityCheckIntervalMS: 4, TimeChangedMS: 5, IntervalChangedMS: 6, StartedMS: 7, PlayedMS: 8,
		}},
	}
}

func extendedLimits() *wallet.LimitState {
	limit := wallet.Limit{Value: 1, Pending: 2, RequestedMS: startMS - dayMS, NeedsConfirmation: true}
	return &wallet.LimitState{
		Limits: [4]wallet.Limit{limit}, LossMinor: [3]int64{3, -4, 5}, CountedMS: startMS, EndsMS: [3]int64{6, 7, 8}, Complete: true,
		StakeCap: limit, HigherStakes: true, RealityCheckIntervalMS: 9, TimeChangedMS: 10, IntervalChangedMS: 11, ChangedSeq: 12, SignOuts: 13,
	}
}
