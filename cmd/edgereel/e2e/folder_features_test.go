//go:build unix

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/testkit/released"
	"github.com/edgereel/edgereel/testkit/unitgame"
)

// featureCalls leave the state that v0.3.0 to v0.9.0 introduced in a cluster, except for areas.
// Each must succeed.
var featureCalls = []question{
	// A second brand with a profile, a catalogue and an access policy.
	{call: "BrandService/SetBrand", body: `{"operator":"nova","create":true,"profile_name":"GB","time_zone":"Asia/Tokyo","frame_origins":["https://nova.example"],"abandoned_after_ms":86400000,"reason":"contract"}`},
	{call: "BrandService/SetBrand", body: `{"operator":"nova","catalogue":{"bets":[{"currency":"GBP","levels_minor":[20,100],"default_minor":100}],"games":[{"game":"harbor-lines","modes":["base"]}]},"reason":"games"}`},
	{call: "AccessService/UpdateAccess", body: `{"operator":"nova","networks":["127.0.0.0/8"],"person":"ann","reason":"office"}`},
	{run: "cluster issue-token nova --role operator --json", keep: map[string]string{"nova": "prints.token"}},
	{run: "cluster issue-token kim --operator nova --role auditor"},

	// The only shard at home in ap-south is an added one.
	{run: "cluster rebalance --home 3=eu-west --add-shards ap-south=1 --pause 1ms --yes"},

	// Limits, and grants that are partly played and cancelled.
	{call: "OperatorService/OpenWallet", as: "nova", body: `{"player":"nina","currency":"GBP","home_region":"ap-south"}`, keep: map[string]string{"limited": "answer.wallet.wallet"}},
	{call: "OperatorService/Deposit", as: "nova", body: `{"wallet":"$limited","transaction_id":"in-1","amount_minor":9000,"currency":"GBP"}`},
	{call: "ProtectionService/SetLimits", as: "nova", body: `{"wallet":"$limited","key":"limits-1","currency":"GBP","daily_loss_minor":500,"weekly_loss_minor":1500,"monthly_loss_minor":4000,"session_time_ms":7200000,"reason":"request"}`},
	{call: "PromotionService/GrantFreeRounds", as: "nova", body: `{"wallet":"$limited","grant_id":"welcome","games":["harbor-lines"],"stake_minor":20,"currency":"GBP","rounds":5,"max_win_minor":500000,"expires_at_ms":$next_year_ms,"reason":"offer"}`},
	{call: "PromotionService/GrantFreeRounds", as: "nova", body: `{"wallet":"$limited","grant_id":"mistake","games":["harbor-lines"],"stake_minor":100,"currency":"GBP","rounds":50,"expires_at_ms":$next_year_ms,"reason":"offer"}`},
	{call: "PromotionService/CancelFreeRounds", as: "nova", body: `{"wallet":"$limited","grant_id":"mistake","reason":"too many"}`},
	{call: "OperatorService/IssuePlayerToken", as: "nova", body: `{"player":"nina","wallet":"$limited","ttl_seconds":3600}`, keep: map[string]string{"player": "answer.token"}},
	{call: "PlayerService/OpenSession", as: "player", body: `{"wallet":"$limited","game":"harbor-lines","key":"sit-1","client_seed":"luck"}`, keep: map[string]string{"session": "answer.session.session"}},
	{call: "PlayerService/Play", as: "player", body: `{"wallet":"$limited","session":"$session","step":1,"mode":"base","stake_minor":20,"grant_id":"welcome","request_id":"click-1"}`, keep: map[string]string{"round": "answer.round"}},
	{call: "PlayerService/Play", as: "player", body: `{"wallet":"$limited","session":"$session","step":2,"mode":"base","stake_minor":100}`, until: "balanceMinor"},
	{call: "PlayerService/CloseSession", as: "player", body: `{"wallet":"$limited","session":"$session"}`},

	// A chargeback, two blocks of one player, and a block of a player without a wallet.
	{call: "OperatorService/OpenWallet", as: "nova", body: `{"player":"dora","currency":"GBP","home_region":"us-east"}`, keep: map[string]string{"blocked": "answer.wallet.wallet"}},
	{call: "OperatorService/Deposit", as: "nova", body: `{"wallet":"$blocked","transaction_id":"in-2","amount_minor":3000,"currency":"GBP"}`},
	{call: "OperatorService/Chargeback", as: "nova", body: `{"wallet":"$blocked","transaction_id":"back-2","original_transaction_id":"in-2","amount_minor":1000,"currency":"GBP","reason":"disputed"}`},
	{call: "OperatorService/BlockPlayer", as: "nova", body: `{"player":"dora","key":"block-1","block_id":"aml-7","freeze_money":true,"person":"ann","reason":"source of funds"}`},
	{call: "OperatorService/BlockPlayer", as: "nova", body: `{"player":"dora","key":"block-2","block_id":"case-8","self_exclusion":true,"until_ms":4070908800000,"person":"ann","reason":"request"}`},
	{call: "OperatorService/BlockPlayer", as: "nova", body: `{"player":"erik","key":"block-3","self_exclusion":true,"person":"ann","reason":"register"}`},

	// A block that was lifted. The records keep both requests.
	{call: "OperatorService/BlockPlayer", as: "nova", body: `{"player":"dora","key":"block-4","block_id":"kyc-9","person":"ann","reason":"documents"}`},
	{call: "OperatorService/UnblockPlayer", as: "nova", body: `{"player":"dora","key":"unblock-4","block_id":"kyc-9","person":"ann","reason":"received"}`},

	// An added currency, a correction, a stake cap, a narrow token and an erased player.
	{call: "BrandService/SetBrand", body: `{"operator":"demo","currencies":[{"currency":"GOLD","exponent":4,"min_stake_minor":10,"max_stake_minor":50000}],"reason":"coins"}`},
	{call: "OperatorService/OpenWallet", body: `{"player":"gus","currency":"GOLD","home_region":"eu-west"}`, keep: map[string]string{"corrected": "answer.wallet.wallet"}},
	{call: "OperatorService/Correct", body: `{"wallet":"$corrected","transaction_id":"fix-1","amount_minor":12345,"currency":"GOLD","approver":"ben","reason":"lost win"}`},
	{call: "ProtectionService/SetLimits", body: `{"wallet":"$corrected","key":"limits-2","currency":"GOLD","stake_cap_minor":200,"reality_check_interval_ms":300000,"reason":"request"}`},
	{run: "cluster issue-token sam --operator nova --role support"},
	{call: "OperatorService/OpenWallet", as: "nova", body: `{"player":"vera","currency":"GBP","home_region":"eu-west"}`, keep: map[string]string{"erased": "answer.wallet.wallet"}},
	{call: "ProtectionService/ErasePlayer", as: "nova", body: `{"player":"vera","approver":"ben"}`},

	// A retention term. The hold keeps the history, however old the tarball gets.
	{run: "ledger retention hold case-17 --operator demo --person ann --reason court"},
	{run: "ledger retention set 1830d --person ann --reason licence"},
	{run: "ledger retention set 1830d --person ben --reason licence"},

	// A seamless brand, which leaveWinInOutbox continues with.
	{call: "BrandService/SetBrand", body: `{"operator":"demo-seamless","create":true,"seamless":true,"jurisdiction":"demo","reason":"contract"}`},
	{call: "BrandService/SetBrand", body: `{"operator":"demo-seamless","currencies":[{"currency":"BTC","exponent":8,"min_stake_minor":10,"max_stake_minor":50000}],"frame_origins":["*"],"reason":"aggregator"}`},
	{run: "cluster issue-token demo-seamless --role operator --json", keep: map[string]string{"casino": "prints.token"}},
	{call: "OperatorService/OpenWallet", as: "casino", body: `{"player":"demo-eu","currency":"EUR","home_region":"eu-west"}`, keep: map[string]string{"seamless": "answer.wallet.wallet"}},

	// A brand with a pin, a named tier, an adjusted pot and a ceiling for grants, which winJackpots continues with.
	{call: "BrandService/SetBrand", body: withLowCap(jackpotBrand)},
	{call: "BrandService/SetBrand", body: withLowCap(namedTiers)},
	{call: "BrandService/AdjustJackpot", body: `{"adjustment":` + potTopUp + `,"person":"ann","reason":"launch"}`},
	{call: "BrandService/AdjustJackpot", body: `{"adjustment":` + potTopUp + `,"person":"ben","reason":"launch"}`},
	{call: "AccessService/UpdateAccess", body: `{"operator":"luna","unsigned_grants":[{"currency":"EUR","daily_stakes_minor":5000}],"person":"ann","reason":"staff"}`},
	{run: "cluster issue-token luna --role operator --json", keep: map[string]string{"luna": "prints.token"}},
	{call: "OperatorService/OpenWallet", as: "luna", body: `{"player":"lucy","currency":"EUR","home_region":"eu-west"}`, keep: map[string]string{"lucky": "answer.wallet.wallet"}},
	{call: "OperatorService/Deposit", as: "luna", body: `{"wallet":"$lucky","transaction_id":"in-4","amount_minor":200000,"currency":"EUR"}`},

	// The wallets that useFeatures continues with.
	{call: "OperatorService/OpenWallet", body: `{"player":"olga","currency":"EUR","home_region":"us-east"}`, keep: map[string]string{"carrying": "answer.wallet.wallet"}},
	{call: "OperatorService/Deposit", body: `{"wallet":"$carrying","transaction_id":"in-3","amount_minor":9000,"currency":"EUR"}`},
	{call: "OperatorService/IssuePlayerToken", body: `{"player":"olga","wallet":"$carrying","ttl_seconds":3600}`, keep: map[string]string{"player": "answer.token"}},
	{call: "OperatorService/OpenWallet", body: `{"player":"finn","currency":"USD","home_region":"us-east"}`, keep: map[string]string{"busy": "answer.wallet.wallet"}},
}

// useFeatures makes featureCalls, wins jackpots, stores a language file and revisions, leaves a fraction
// in a wallet, and seals a journal segment. The script that it returns knows the wallets' ids.
func useFeatures(h *hosts) *script {
	s := newScript(h.cluster)
	for _, q := range featureCalls {
		if response := fmt.Sprint(s.askAndKeep(q)); !strings.HasSuffix(response, "status:200]") && !strings.HasPrefix(response, "map[exit:0") {
			h.t.Fatalf("%s: %s", q, response)
		}
	}

	h.must(os.Mkdir(filepath.Join(h.dir, auditorDir), 0o700))
	write(h.t, filepath.Join(h.dir, auditorDir, jackpotProof), winJackpots(h, s))
	h.expectJackpots(released.Latest())
	storeLanguage(h)

	module, sheet := writeUnitGame(h.t)
	h.studio("push", module, "--par", sheet, "--person", "ann", "--rounds", checkRounds)
	for _, step := range [][]string{{"approve"}, {"canary", "--share", "50%", "--wait"}, {"promote", "--wait"}} {
		h.studio(append(step, unitgame.ID+"@1.0.0", "--person", "ben", "--reason", "new game")...)
	}
	storeRevisions(h, s, module, sheet)
	_, last, err := buyOddBonus(h.t.Context(), h.client.Player(s.names["player"], s.names["carrying"]))
	if err != nil || last.GetCarryFraction() == 0 {
		h.t.Fatalf("the wallet carries no fraction after {%v}: %v", last, err)
	}

	const segmentRecords = 4096
	var deposits errgroup.Group
	deposits.SetLimit(32)
	operator := h.client.Operator(h.file.OperatorToken)
	for i := range segmentRecords {
		deposits.Go(func() error {
			_, err := operator.Deposit(h.t.Context(), &edgereelv1.DepositRequest{Wallet: s.names["busy"], TransactionId: fmt.Sprint("n", i), AmountMinor: 1, Currency: "USD"})
			return err
		})
	}
	h.must(deposits.Wait())
	return s
}

// storedReads returns calls that change nothing, and show what useFeatures stored and the
// given wallets of the first brand.
func storedReads(wallets []string) []question {
	reads := []question{
		{call: "BrandService/GetBrand", body: `{"operator":"nova"}`},
		{call: "BrandService/GetBrand", body: `{"operator":"demo"}`},
		{call: "HistoryService/GetRetention", body: `{}`},
		{call: "AccessService/GetAccess", body: `{"operator":"nova"}`},
		{call: "AccessService/GetAccess", body: `{"operator":"luna"}`},
		{call: "StaffService/ReadAuditLog", body: `{}`},
		{call: "PromotionService/ListFreeRounds", as: "nova", body: `{"wallet":"$limited"}`},
		{call: "ProtectionService/ListBlocks", as: "nova", body: `{"player":"dora"}`},
		{call: "ProtectionService/ListBlocks", as: "nova", body: `{"player":"erik"}`},
		{call: "ProtectionService/ListBlocks", as: "nova", body: `{"wallet":"$limited"}`},
		{call: "OperatorService/Withdraw", as: "nova", body: `{"wallet":"$blocked","transaction_id":"out-1","amount_minor":1,"currency":"GBP"}`},
	}
	for brand, ids := range map[string][]string{"luna": {"$lucky"}, "nova": {"$limited", "$blocked", "$erased"}, "demo": append([]string{"$carrying", "$busy", "$corrected"}, wallets...)} {
		for _, id := range ids {
			body := fmt.Sprintf(`{"wallet":%q}`, id)
			reads = append(reads, question{call: "OperatorService/GetWallet", as: brand, body: body}, question{call: "OperatorService/GetStatement", as: brand, body: body})
		}
	}
	return append(reads, textReads...)
}

// clusterReads show the state that a restore replaces.
var clusterReads = []question{
	{call: "PlacementService/GetPlacement", body: `{}`},
	{call: "BrandService/GetBrand", body: `{"operator":"demo-seamless"}`},
	{call: "BrandService/GetBrand", body: `{"operator":"luna"}`},
	{call: "BrandService/ListJackpots", body: `{"operator":"luna"}`},
}

// storedReports returns a call for each report. They name their days, so that they return
// the same rows on any later date.
func storedReports() []question {
	now := time.Now().UTC()
	filter := fmt.Sprintf(`"filter":{"from_day":%q,"to_day":%q}`, now.AddDate(0, 0, -1).Format(time.DateOnly), now.AddDate(0, 0, 1).Format(time.DateOnly))
	today := fmt.Sprintf(`"filter":{"from_day":%[1]q,"to_day":%[1]q}`, now.Format(time.DateOnly))
	return []question{
		{call: "ReportService/GetRevenue", body: `{` + filter + `,"group_by":["day","operator","game"]}`},
		{call: "ReportService/GetRevenue", body: `{` + filter + `,"group_by":["hour"]}`},
		{call: "ReportService/GetRevenue", body: `{` + filter + `,"group_by":["month","operator"]}`},
		{call: "ReportService/GetReturns", body: `{` + filter + `}`},
		{call: "ReportService/GetLiability", body: `{}`},
		{call: "ReportService/ListLargeWins", body: `{` + filter + `}`},
		{call: "ReportService/GetReconciliation", body: `{` + today + `}`},
		{call: "ReportService/GetJackpotReport", body: `{` + today + `}`},
		{call: "ReportService/ListTransactions", as: "nova", body: `{` + filter + `}`},
		{call: "ReportService/ListRounds", as: "nova", body: `{"wallet":"$limited"}`},
		{call: "ReportService/GetRound", as: "nova", body: `{"round":"$round"}`},
	}
}
