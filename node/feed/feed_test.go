package feed

import (
	"fmt"
	"math"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/wallet"
)

func codeOf(err error) string { return api.DetailOf(err).GetCode() }

func TestEveryKindHasAnAudience(t *testing.T) {
	for kind := range wallet.Kind(math.MaxUint8) {
		if exists := !strings.HasPrefix(kind.String(), "kind("); exists != (audiences[kind] != 0) {
			t.Errorf("%s: decide in audiences who gets its events, in addDetails what they contain, and in webhookKinds whether a webhook can select them", kind)
		}
	}
}

func TestFollow_EveryLedgerVersion(t *testing.T) {
	for version := uint8(1); version <= wallet.Version; version++ {
		l := newLedger(t, "a", version)
		request := &edgereelv1.FollowRequest{After: l.read(auditor, fromStart()).cursor, WithOutput: version%2 == 0}
		l.apply(&wallet.Deposit{Cash: cash("in", 1000)}, &wallet.Withdraw{Cash: cash("out", 300)},
			&wallet.Reverse{Operator: "acme", Wallet: acmeWallet, TransactionID: "undo", Original: "out", Approver: personal},
			&wallet.OpenSession{
				Wallet: acmeWallet, Key: personal, Game: "slots", ClientSeed: personal, Session: 1, Epoch: 1,
				Commitment: wallet.Hash{1}, Sealed: []byte{1}, KeyID: "k", Algorithm: 1,
			})
		for i, stakeMinor := range []int64{100, 0, 50} {
			req := wallet.PlayRequest{Wallet: acmeWallet, Session: 1, Step: uint64(i + 1), Mode: "buy", StakeMinor: stakeMinor}
			ev, _, err := l.shard.PreparePlay(req)
			if err != nil {
				t.Fatal(err)
			}
			l.apply(&wallet.Play{PlayRequest: req, Basis: ev.Basis, WinMinor: 30, Closed: stakeMinor == 0, NextActions: 1, Presentation: []byte("screen")})
		}
		l = l.restored(len(l.ops), "b") // freezes the open round
		for _, approver := range []string{personal + "1", personal + "2"} {
			l.apply(&wallet.Resolve{Meta: wallet.Meta{Reason: personal}, Wallet: acmeWallet, Round: 2, Approver: approver, Resolution: wallet.Refund})
		}
		var got []string
		for _, e := range l.read(auditor, request).events {
			got = append(got, fmt.Sprintf("%s %s/%d %q amount %d, cost %d, win %d, balance %d", e.GetKind(), e.GetOperator(), e.GetExponent(),
				e.GetTransactionId()+e.GetMode()+e.GetResolution(), e.GetAmountMinor(), e.GetCostMinor(), e.GetWinMinor(), e.GetBalanceMinor()))
			if strings.Contains(e.String(), personal) || (e.GetOutput() != nil) != (request.GetWithOutput() && e.GetKind() == "play") {
				t.Errorf("version %d: free text or a wrong output in %v", version, e)
			}
		}
		want := []string{
			`deposit acme/2 "in" amount 1000, cost 0, win 0, balance 1000`,
			`withdraw acme/2 "out" amount -300, cost 0, win 0, balance 700`,
			`reverse acme/2 "undo" amount 300, cost 0, win 0, balance 1000`,
			`open_session acme/2 "" amount 0, cost 0, win 0, balance 1000`,
			`play acme/2 "buy" amount 0, cost 200, win 0, balance 800`,
			`play acme/2 "buy" amount 0, cost 0, win 60, balance 860`,
			`play acme/2 "buy" amount 0, cost 100, win 0, balance 760`,
			`new_epoch /0 "" amount 0, cost 0, win 0, balance 0`,
			`resolve acme/2 "refund" amount 0, cost 0, win 0, balance 760`,
			`resolve acme/2 "buyrefund" amount 0, cost -100, win 0, balance 860`,
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("version %d (-want +got):\n%s", version, diff)
		}
	}
}

// A stream that starts in the middle of a round finds its mode in the journal.
func TestFollow_ClosingEventHasTheMode(t *testing.T) {
	l := newLedger(t, "a", wallet.Version).depositUpTo(60)
	l.apply(&wallet.OpenSession{Wallet: acmeWallet, Key: "k", Game: "slots", ClientSeed: "s", Session: 1, Epoch: 1, Commitment: wallet.Hash{1}, Sealed: []byte{1}, KeyID: "k", Algorithm: 1})
	openingSeq := uint64(len(l.ops) + 1)
	const steps = 200
	for step := uint64(1); step <= steps; step++ {
		req := wallet.PlayRequest{Wallet: acmeWallet, Session: 1, Step: step}
		if step == 1 {
			req.Mode, req.StakeMinor = "buy", 10
		}
		ev, _, err := l.shard.PreparePlay(req)
		if err != nil {
			t.Fatal(err)
		}
		l.depositUpTo(len(l.ops) + int(1-step%2)).apply(&wallet.Play{PlayRequest: req, Basis: ev.Basis, Closed: step == steps, NextActions: 1})
	}
	for want, missing := range map[string]*journal.MissingError{"buy": nil, "": {Range: journal.Range{First: 1, Last: openingSeq}}} {
		l.missing = missing
		got := l.read(auditor, &edgereelv1.FollowRequest{After: &edgereelv1.Cursor{Shard: 1, Seq: uint64(len(l.ops) - 1)}})
		if len(got.events) != 1 || !got.events[0].GetClosesRound() || got.events[0].GetMode() != want {
			t.Errorf("got %v, %v, want the mode %q", got.events, got.err, want)
		}
	}
}

func TestEvent_OperatorHasItsTimeZone(t *testing.T) {
	for want, settings := range map[string]*wallet.OperatorSettings{
		"map[time_zone:UTC]":                        nil,
		"map[changed_at_ms:5 time_zone:UTC]":        {ChangedAtMS: 5},
		"map[changed_at_ms:7 time_zone:Asia/Tokyo]": {ChangedAtMS: 7, TimeZone: "Asia/Tokyo"},
	} {
		e := eventOf(&wallet.Operator{Operator: "acme", Settings: settings}, &wallet.Result{Kind: wallet.KindOperator}, "")
		if got := fmt.Sprint(e.GetDetails()); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestFollow_TokenLimitsEvents(t *testing.T) {
	l := newLedger(t, "a", wallet.Version).depositUpTo(9).restored(9, "b")
	const rivals = "operator/rival open_wallet/rival new_epoch/"
	for _, claims := range []token.Claims{
		{Operator: "rival", Roles: []string{token.RoleOperator, token.RoleAdmin}},
		{Operator: "rival", Subject: "staff", Roles: []string{token.RoleAuditor}},
	} {
		request := fromStart()
		if got := l.read(claims, request); got.kinds() != rivals || got.events[2].GetActor() != "" {
			t.Errorf("%v got %v", claims.Roles, got.events)
		}
		request.Operator = "acme"
		if got := l.read(claims, request).outline(); got != "wrong_role" {
			t.Errorf("%v asked for another operator: %s", claims.Roles, got)
		}
	}
	request := fromStart()
	if got := l.read(auditor, request).kinds(); got != "operator/acme operator/rival catalogue/ open_wallet/acme open_wallet/rival deposit/acme new_epoch/" {
		t.Errorf("the auditor got %s", got)
	}
	request.Operator = "rival"
	if got := l.read(auditor, request).kinds(); got != rivals {
		t.Errorf("the auditor selected %s", got)
	}
	request.Operator = "rivall"
	if got := l.read(auditor, request).outline(); got != "unknown_operator" {
		t.Errorf("a misspelled operator: %s", got)
	}
}

func TestFollow_Cursors(t *testing.T) {
	a := newLedger(t, "a", wallet.Version).depositUpTo(30)
	b := a.restored(20, "b").depositUpTo(40)
	head := func(l *ledger) *edgereelv1.Cursor {
		c, err := api.ParseCursor(api.FormatCursor(l.read(auditor, &edgereelv1.FollowRequest{After: fromStart().GetAfter(), FromHead: true}).cursor))
		if err != nil {
			t.Fatal(err)
		}
		return c
	}
	without := func(l *ledger, first, last uint64, writtenOff bool) *ledger {
		return &ledger{t: t, shard: l.shard, records: l.records, missing: &journal.MissingError{Range: journal.Range{First: first, Last: last}, WrittenOff: writtenOff}}
	}
	start := fromStart().GetAfter()
	for name, c := range map[string]struct {
		after  *edgereelv1.Cursor
		served *ledger
		want   string
	}{
		"at the head":                  {head(a), a, ""},
		"only a sequence":              {&edgereelv1.Cursor{Shard: 1, Seq: 25}, a, "26-30"},
		"wrong hash":                   {&edgereelv1.Cursor{Shard: 1, Seq: 25, Hash: head(a).GetHash()}, a, "cursor_mismatch"},
		"malformed hash":               {&edgereelv1.Cursor{Shard: 1, Seq: 25, Hash: "x"}, a, "invalid"},
		"unknown shard":                {&edgereelv1.Cursor{Shard: 2}, a, "unknown_shard"},
		"slower voter":                 {head(a), newLedger(t, "a", wallet.Version), "unavailable"},
		"restore without loss":         {head(a), a.restored(30, "c"), "31-31"},
		"restore with loss":            {head(a), b, "rewind 21-30, 21-40"},
		"rest of a rewind":             {&edgereelv1.Cursor{Shard: 1, Epoch: 1, Seq: 25, Epochs: head(a).GetEpochs()}, b, "rewind 21-25, 21-40"},
		"restore of a restore":         {head(a), b.restored(35, "c"), "rewind 21-30, 21-36"},
		"second restore, later time":   {head(b), a.restored(25, "c"), "rewind 21-40, 21-26"},
		"second restore, earlier time": {head(b), a.restored(15, "c"), "rewind 16-40, 16-16"},
		"the replaced cluster":         {head(b), a, "cursor_mismatch"},
		"an unrelated cluster":         {head(a), newLedger(t, "x", wallet.Version).restored(8, "y"), "cursor_mismatch"},
		"missing records":              {start, without(a, 11, 15, false), "4-10, history_missing"},
		"written-off records":          {start, without(a, 11, 15, true), "4-10, gap 11-15, 16-30"},
		"written-off cursor":           {&edgereelv1.Cursor{Shard: 1, Seq: 12}, without(a, 11, 15, true), "gap 13-15, 16-30"},
		"written-off first epoch":      {head(a), without(b, 1, 10, true), "rewind 21-30, 21-40"},
		"written-off before a restore": {head(a), without(b, 11, 20, true), "rewind 21-30, 21-40"},
		"after missing records":        {&edgereelv1.Cursor{Shard: 1, Seq: 15}, without(a, 11, 15, false), "16-30"},
		"wrong hash of a missing one":  {&edgereelv1.Cursor{Shard: 1, Seq: 15, Hash: head(a).GetHash()}, without(a, 11, 15, false), "cursor_mismatch"},
		"missing earlier epoch":        {head(b), without(a.restored(20, "b").depositUpTo(45), 1, 32, false), "41-45"},
		"missing before a restore":     {head(a), without(a.restored(30, "c"), 1, 20, false), "31-31"},
		"missing before a rewind":      {head(a), without(a.restored(25, "c"), 2, 18, false), "rewind 26-30, 26-26"},
		"missing start of an epoch":    {head(a), without(b, 19, 22, false), "history_missing"},
		"full batches":                 {head(a), newLedger(t, "a", wallet.Version).depositUpTo(5000), "31-4126, 4127-5000"},
	} {
		if got := c.served.read(auditor, &edgereelv1.FollowRequest{After: c.after}).outline(); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestFollow_Watermark(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLedger(t, "a", wallet.Version)
		responses, ended := make(chan *edgereelv1.FollowResponse, 10), make(chan error)
		go func() {
			ended <- l.service(auditor).follow(t.Context(), fromStart(), func(res *edgereelv1.FollowResponse) error { responses <- res; return nil })
		}()
		<-responses
		want := func(within time.Duration, watermarkMS int64, kinds string) {
			t.Helper()
			began := time.Now()
			if res := <-responses; time.Since(began) > within || res.GetWatermarkMs() != watermarkMS || (received{events: res.GetEvents()}).kinds() != kinds {
				t.Errorf("after %s: %v", time.Since(began), res)
			}
		}
		want(heartbeatInterval, startMS, "")
		l.apply(&wallet.Clock{ReadingsMS: []int64{startMS + 60_000}})
		want(pollInterval, startMS+60_000, "")
		l.apply(&wallet.Deposit{Cash: cash("new", 1)})
		want(pollInterval, startMS+60_000, "deposit/acme")
		l.apply(&wallet.Clock{ReadingsMS: []int64{startMS - 7_200_000}})
		want(pollInterval, startMS-7_200_000, "clock_set_back/")

		l.View(func(*wallet.Shard) { l.partitioned = true })
		l.apply(&wallet.Deposit{Cash: cash("unconfirmed", 1)})
		if err := <-ended; codeOf(err) != "unavailable" || len(responses) > 0 {
			t.Errorf("without a quorum: %d responses, then %v", len(responses), err)
		}
	})
}

func TestFollow_StreamLimitAndDrain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, ended := newLedger(t, "a", wallet.Version).service(auditor), make(chan error)
		for range maxStreams + 1 {
			go func() {
				ended <- s.follow(t.Context(), fromStart(), func(*edgereelv1.FollowResponse) error { return nil })
			}()
		}
		if err := <-ended; codeOf(err) != "overloaded" {
			t.Errorf("one stream too many: %v", err)
		}
		s.Drain()
		for range maxStreams {
			if err := <-ended; codeOf(err) != "draining" {
				t.Errorf("after Drain: %v", err)
			}
		}
	})
}

func TestEvent_PlayerProtection(t *testing.T) {
	timeOut := wallet.BlockRecord{Blocked: wallet.BlockedPlay, Expires: true, UntilMS: 2000}
	ended := wallet.BlockRecord{Blocked: wallet.BlockedPlay, Expires: true, UntilMS: 500}
	exclusion := wallet.BlockRecord{Blocked: wallet.BlockedPlay | wallet.BlockedDeposit, UntilMS: 3000, SelfExclusion: true}
	limits := &wallet.LimitState{}
	limits.Limits[wallet.DailyLoss].Value = 700
	for name, c := range map[string]struct {
		op                  wallet.Op
		kind, detail, value string
	}{
		"a time-out":                  {&wallet.Block{Blocked: wallet.BlockedPlay, Copy: &wallet.BlockRecords{timeOut}}, "block", "until_ms", "2000"},
		"a block that must be lifted": {&wallet.Block{Blocked: wallet.BlockedPlay, Copy: &wallet.BlockRecords{exclusion, timeOut}}, "block", "until_ms", ""},
		"a self-exclusion remains":    {&wallet.Block{Copy: &wallet.BlockRecords{exclusion}}, "block", "blocks_deposit", "true"},
		"shard time is ahead":         {&wallet.Block{Blocked: wallet.BlockedPlay, Change: &wallet.BlockChange{UntilMS: ended.UntilMS}, Copy: &wallet.BlockRecords{ended}}, "block", "blocks_play", "true"},
		"no block remains":            {&wallet.Block{Copy: &wallet.BlockRecords{ended}}, "unblock", "until_ms", ""},
		"an unblock of version 5":     {&wallet.Block{}, "unblock", "blocks_play", "false"},
		"limits that a restore keeps": {&wallet.SetLimits{Restored: limits}, "set_limits", "daily_loss", "700"},
	} {
		if e := eventOf(c.op, &wallet.Result{Kind: c.op.Kind(), Wallet: acmeWallet, TimeMS: 1000}, "acme"); e.GetKind() != c.kind || e.GetDetails()[c.detail] != c.value {
			t.Errorf("%s: got %v, want %s with %s=%q", name, e, c.kind, c.detail, c.value)
		}
	}
}
