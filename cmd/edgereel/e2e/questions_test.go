//go:build unix

package e2e

import "strings"

// releasedQuestions are calls that the latest release supports, in the order in which they are made.
// After adding one, record that release again; see released.Release.Recording.
var releasedQuestions = []question{
	// A player's money, as in the operators' guide.
	{call: "OperatorService/OpenWallet", body: `{"player":"anna","currency":"EUR","home_region":"eu-west"}`, keep: map[string]string{"wallet": "answer.wallet.wallet"}},
	{call: "OperatorService/OpenWallet", body: `{"player":"anna","currency":"EUR","home_region":"eu-west"}`},
	{call: "OperatorService/OpenWallet", body: `{"player":"anna","currency":"XXY"}`},
	{call: "OperatorService/Deposit", body: `{"wallet":"$wallet","transaction_id":"pay-1","amount_minor":"20000","currency":"EUR","reason":"card"}`},
	{call: "OperatorService/Deposit", body: `{"wallet":"$wallet","transaction_id":"pay-1","amount_minor":20000,"currency":"EUR","reason":"card"}`},
	{call: "OperatorService/Deposit", body: `{"wallet":"$wallet","transaction_id":"pay-1","amount_minor":7,"currency":"EUR"}`},
	{call: "OperatorService/Deposit", body: `{"wallet":"$wallet","transaction_id":"pay-2","amount_minor":7,"currency":"USD"}`},
	{call: "OperatorService/Deposit", body: `{"wallet":"$wallet","transaction_id":"pay-2","amount_minor":-7,"currency":"EUR"}`},
	{call: "OperatorService/Withdraw", body: `{"wallet":"$wallet","transaction_id":"out-1","amount_minor":99999999,"currency":"EUR"}`},
	{call: "OperatorService/Withdraw", body: `{"wallet":"$wallet","transaction_id":"out-2","amount_minor":500,"currency":"EUR"}`},
	{call: "OperatorService/Reverse", body: `{"wallet":"$wallet","transaction_id":"back-1","original_transaction_id":"out-2","reason":"the bank refused"}`},
	{call: "OperatorService/Reverse", body: `{"wallet":"$wallet","transaction_id":"back-2","original_transaction_id":"never-1","reason":"timed out"}`},
	{call: "OperatorService/Deposit", body: `{"wallet":"$wallet","transaction_id":"never-1","amount_minor":100,"currency":"EUR"}`},
	{call: "OperatorService/GetWallet", body: `{"wallet":"$wallet"}`},
	{call: "OperatorService/GetWallet", body: `{"wallet":"00000000000000000000000000000000"}`},
	{call: "OperatorService/IssuePlayerToken", body: `{"player":"anna","wallet":"$wallet","ttl_seconds":"3600"}`, keep: map[string]string{"player": "answer.token"}},

	// A sitting.
	{call: "PlayerService/ListGames", as: "player", body: `{}`},
	{call: "PlayerService/GetWallet", as: "player", body: `{"wallet":"$wallet"}`},
	{call: "PlayerService/GetWallet", as: "player", body: `{"wallet":"$funded"}`},
	{call: "PlayerService/OpenSession", as: "player", body: `{"wallet":"$wallet","game":"no-such","key":"sit-0","client_seed":"luck"}`},
	{call: "PlayerService/OpenSession", as: "player", body: `{"wallet":"$wallet","game":"comet-spins","key":"sit-1","client_seed":"luck"}`, keep: map[string]string{"session": "answer.session.session"}},
	{call: "PlayerService/Play", as: "player", body: `{"wallet":"$wallet","session":"$session","step":1,"mode":"buy","stake_minor":100}`, keep: map[string]string{"round": "answer.round"}},
	{call: "PlayerService/Play", as: "player", body: `{"wallet":"$wallet","session":"$session","step":"1","mode":"buy","stake_minor":"100"}`},
	{call: "PlayerService/Play", as: "player", body: `{"wallet":"$wallet","session":"$session","step":2,"action":1}`},
	{call: "PlayerService/Play", as: "player", body: `{"wallet":"$wallet","session":"$session","step":9,"action":1}`},
	{call: "PlayerService/LookUpStep", as: "player", body: `{"wallet":"$wallet","session":"$session","step":1}`},
	{call: "PlayerService/LookUpStep", as: "player", body: `{"wallet":"$wallet","session":"$session","step":70}`},
	{run: "wallet show $wallet --json"},
	{run: "wallet show $wallet --stale"},
	{run: "ledger export-round $round --json"},
	{call: "OperatorService/ResolveRound", body: `{"wallet":"$wallet","session":"$session","round":"$round","approver":"ann","resolution":"RESOLUTION_REFUND","reason":"test"}`},
	{call: "PlayerService/OpenSession", as: "player", body: `{"wallet":"$wallet","game":"harbor-lines","key":"sit-2","client_seed":"luck"}`, keep: map[string]string{"session": "answer.session.session"}},
	{call: "PlayerService/Play", as: "player", body: `{"wallet":"$wallet","session":"$session","step":1,"mode":"base","stake_minor":0}`},
	{call: "PlayerService/Play", as: "player", body: `{"wallet":"$wallet","session":"$session","step":1,"mode":"none","stake_minor":10}`},
	{call: "PlayerService/Play", as: "player", body: `{"wallet":"$wallet","session":"$session","step":1,"mode":"base","stake_minor":10}`, keep: map[string]string{"round": "answer.round"}},
	{call: "PlayerService/CloseSession", as: "player", body: `{"wallet":"$wallet","session":"$session"}`},
	{call: "PlayerService/CloseSession", as: "player", body: `{"wallet":"$wallet","session":"$session"}`},
	{call: "PlayerService/Play", as: "player", body: `{"wallet":"$wallet","session":"$session","step":2,"mode":"base","stake_minor":10}`},
	{run: "ledger export-round $round --json", file: "round.json"},
	{run: "studio replay --module $games/harbor-lines/harbor-lines.wasm --record round.json --json"},
	{run: "studio replay --module $games/comet-spins/comet-spins.wasm --record round.json --json"},

	// A load, and its proof. The game has one step a round, so no count depends on luck.
	{run: "games --json"},
	{run: "play --game harbor-lines --rounds 20 --players 3 --stake 10 --load-seed 3 --history seen.jsonl --json"},
	{run: "ledger verify --history seen.jsonl --json"},
	{run: "ledger verify --json --exclusive"},
	{run: "round resolve $round --as refund --person ann --reason test --json"},

	// Audits.
	{call: "AuditService/GetShards", body: `{}`},
	{call: "AuditService/HashAt", body: `{"shard":1,"shard_seq":1}`},
	{call: "AuditService/HashAt", body: `{"shard":9,"shard_seq":1}`},
	{call: "AuditService/Replay", body: `{"shard":1,"from_seq":1,"to_seq":3}`},
	{call: "AuditService/ReadJournal", kind: "application/connect+json", body: `{"shard":1,"from_seq":1,"to_seq":2}`},
	{call: "AuditService/GetShards", as: "player", body: `{}`},

	// Games and their releases.
	{call: "OperatorService/SetGame", body: `{"game":"quarry-falls","enabled":false,"reason":"test"}`},
	{call: "OperatorService/SetGame", body: `{"game":"quarry-falls","enabled":true,"reason":"test"}`},
	{call: "OperatorService/SetGame", body: `{"game":"no-such","enabled":true,"reason":"test"}`},
	{run: "studio keys new --out acme.key --json"},
	{run: "studio keys add --studio acme --public acme.key.pub --person ann --reason test --json"},
	{run: "studio keys list --json"},
	{call: "StudioService/ListStudios", body: `{}`},
	{call: "StudioService/AddStudioKey", body: `{"studio":"acme","public_key":"AAAA","person":"ann","reason":"test"}`},
	{call: "StudioService/RevokeStudioKey", body: `{"studio":"acme","key_id":"none","person":"ann","reason":"test"}`},
	{call: "StudioService/UploadChunk", body: `{"digest":"2cf24dba5fb0a30e26e83b2ac5b9e29e1b161e5c1fa7425e73043362938b9824","size":5,"data":"aGVsbG8="}`},
	{call: "StudioService/GetBlob", body: `{"digest":"2cf24dba5fb0a30e26e83b2ac5b9e29e1b161e5c1fa7425e73043362938b9824"}`},
	{call: "StudioService/Push", kind: "application/connect+json", body: `{"module":"2cf24dba5fb0a30e26e83b2ac5b9e29e1b161e5c1fa7425e73043362938b9824","person":"ann"}`},
	{call: "StudioService/ListReleases", body: `{}`},
	{call: "StudioService/GetRelease", body: `{"game":"no-such","version":"1.0.0"}`},
	{call: "StudioService/MoveRelease", body: `{"game":"no-such","version":"1.0.0","to":"approved","person":"ben","reason":"test"}`},
	{run: "studio releases --json"},
	{run: "studio show no-such@1.0.0 --json"},
	{run: "studio inspect $release/comet-spins-1.1.0.wasm --json"},
	{run: "studio try $release/comet-spins-1.1.0.wasm --seed 7 --json"},
	{run: "studio simulate $release/comet-spins-1.1.0.wasm --mode base --rounds 1000 --seed 7 --json"},
	{run: "studio init owl-run --lang c --json"},

	// The cluster.
	{run: "version"},
	{run: "cluster status --json"},
	{call: "ClusterService/Status", body: `{}`},
	{call: "ClusterService/AddVoter", body: `{"shard":1,"node":"no-such"}`, patient: true},
	{call: "ClusterService/RemoveVoter", body: `{"shard":1,"node":"no-such"}`},
	{call: "ClusterService/Drain", body: `{"node":"no-such"}`, patient: true},
	{page: "/metrics"},
	{page: "/healthz/startup"},
	{page: "/healthz/ready"},
	{page: "/healthz/live"},

	// What HTTP itself refuses.
	{call: "PlayerService/ListGames", as: "nobody", body: `{}`},
	{call: "OperatorService/GetWallet", as: "player", body: `{"wallet":"$wallet"}`},
	{call: "PlayerService/ListGames", body: `{"games":`},
	{call: "PlayerService/ListGames", method: "GET"},
	{call: "PlayerService/ListGames", kind: "text/plain", body: `{}`},
	{call: "PlayerService/NoSuch", body: `{}`},
	{call: "/", method: "GET"},

	// The back office.
	{call: "OperatorService/LookUpTransaction", body: `{"wallet":"$wallet","transaction_id":"pay-1"}`},
	{call: "OperatorService/LookUpTransaction", body: `{"wallet":"$wallet","transaction_id":"never-2"}`},
	{call: "OperatorService/GetStatement", body: `{"wallet":"$wallet","limit":3}`},
	{call: "OperatorService/ListOpenRounds", body: `{"min_age_seconds":86400}`},
	{call: "OperatorService/FreezeRound", body: `{"wallet":"$wallet","round":"$round","person":"ann","reason":"test"}`},
	{call: "OperatorService/OpenWallet", body: `{"player":"bea","currency":"EUR","home_region":"eu-west"}`, keep: map[string]string{"second": "answer.wallet.wallet"}},
	{call: "OperatorService/Deposit", body: `{"wallet":"$second","transaction_id":"pay-1","amount_minor":1000,"currency":"EUR"}`},
	{call: "OperatorService/Withdraw", body: `{"wallet":"$second","transaction_id":"out-1","amount_minor":600,"currency":"EUR"}`},
	{run: "wallet transaction $second pay-1 --json"},
	{run: "wallet statement $second --csv"},
	{call: "OperatorService/Reverse", body: `{"wallet":"$second","transaction_id":"back-1","original_transaction_id":"pay-1","reason":"chargeback"}`},
	{call: "OperatorService/GetWallet", body: `{"wallet":"$second"}`},
	{call: "OperatorService/BlockPlayer", body: `{"player":"bea","key":"block-1","person":"ann","reason":"test"}`},
	{call: "OperatorService/Deposit", body: `{"wallet":"$second","transaction_id":"pay-2","amount_minor":1000,"currency":"EUR"}`},
	{call: "OperatorService/UnblockPlayer", body: `{"player":"bea","key":"unblock-1","person":"ann","reason":"test"}`},
	{run: "player block bea --person ben --reason test --json"},
	{run: "player unblock bea --person ben --reason test --json"},
	{call: "OperatorService/SetOperator", body: `{"operator":"demo","second_approver":true,"reason":"test"}`},
	{call: "OperatorService/Withdraw", body: `{"wallet":"$wallet","transaction_id":"out-3","amount_minor":1,"currency":"EUR"}`},
	{call: "OperatorService/ConfirmClocks", body: `{"reason":"test"}`},

	// Seed commitments and modules.
	{call: "OperatorService/IssuePlayerToken", body: `{"player":"bea","wallet":"$second","ttl_seconds":"3600"}`, keep: map[string]string{"bea": "answer.token"}},
	{call: "PlayerService/GetWallet", as: "bea", body: `{"wallet":"$second","commit_next":true}`},
	{call: "LobbyService/GetModule", as: "player", body: `{"digest":"2cf24dba5fb0a30e26e83b2ac5b9e29e1b161e5c1fa7425e73043362938b9824"}`},

	// Tokens, invitations and upgrades.
	{call: "TrustService/IssueToken", body: `{"holder":"ann","roles":["auditor"],"ttl_seconds":3600,"person":"ben","reason":"test"}`},
	{call: "TrustService/IssueToken", body: `{"holder":"ann","roles":["auditor"],"all_brands":true,"ttl_seconds":3600,"person":"ben","reason":"test"}`, keep: map[string]string{"auditor": "answer.token"}},
	{call: "TrustService/Login", as: "auditor", body: `{}`},
	{call: "TrustService/GetTrust", as: "auditor", body: `{}`},
	{call: "TrustService/Rotate", as: "auditor", body: `{"kind":"seeds"}`},
	{call: "TrustService/Rotate", body: `{"kind":"no-such","person":"ben","reason":"test"}`},
	{call: "TrustService/Invite", body: `{"invitation":{"node":"sa-east-e1","region":"sa-east","role":"edge","address":"127.0.0.1:7449"},"ttl_seconds":600,"person":"ben","reason":"test"}`},
	{call: "TrustService/Join", body: `{}`},
	{call: "TrustService/Revoke", body: `{"holder":"ann","person":"ben","reason":"test"}`},
	{call: "TrustService/Login", as: "auditor", body: `{}`},
	{call: "UpgradeService/Hold", body: `{"held":false}`},

	// A brand, its catalogue and its access policy.
	{call: "BrandService/SetBrand", body: `{"operator":"nova","create":true,"profile_name":"GB","time_zone":"Europe/London","frame_origins":["https://nova.example"],"abandoned_after_ms":86400000,"reality_check_interval_ms":600000,"reason":"test"}`},
	{call: "BrandService/SetBrand", body: `{"operator":"nova","if_revision":1,"catalogue":{"bets":[{"currency":"GBP","levels_minor":[20,100],"default_minor":100,"max_round_cost_minor":100}],"games":[{"game":"harbor-lines","modes":["base"]}]},"reason":"test"}`},
	{call: "BrandService/SetBrand", body: `{"operator":"nova","if_revision":1,"time_zone":"UTC","reason":"test"}`},
	{call: "BrandService/GetBrand", body: `{"operator":"nova"}`},
	{call: "BrandService/GetBrand", body: `{"operator":"no-such"}`},
	{run: "operator catalogue show nova --json"},
	{run: "cluster issue-token nova --role operator --json", keep: map[string]string{"nova": "prints.token"}},
	{call: "BrandService/ListBrands", as: "nova", body: `{}`},
	{call: "AccessService/UpdateAccess", body: `{"operator":"nova","networks":["127.0.0.0/8"],"require_signatures":false,"person":"ann","reason":"test"}`},
	{call: "AccessService/GetAccess", body: `{"operator":"nova"}`},
	{run: "operator access nova --json"},

	// Payments, limits and grants.
	{call: "OperatorService/OpenWallet", as: "nova", body: `{"player":"nina","currency":"GBP","home_region":"eu-west"}`, keep: map[string]string{"third": "answer.wallet.wallet"}},
	{call: "OperatorService/Deposit", as: "nova", body: `{"wallet":"$third","transaction_id":"in-1","amount_minor":9000,"currency":"GBP"}`},
	{call: "OperatorService/Chargeback", as: "nova", body: `{"wallet":"$third","transaction_id":"back-1","original_transaction_id":"in-1","amount_minor":1000,"currency":"GBP","reason":"test"}`},
	{call: "ProtectionService/SetLimits", as: "nova", body: `{"wallet":"$third","key":"limits-1","currency":"GBP","daily_loss_minor":50,"weekly_loss_minor":1500,"monthly_loss_minor":4000,"session_time_ms":7200000,"reason":"test"}`},
	{call: "ProtectionService/SetLimits", as: "nova", body: `{"wallet":"$third","key":"limits-2","currency":"GBP","daily_loss_minor":500,"reason":"test"}`},
	{call: "PromotionService/GrantFreeRounds", as: "nova", body: `{"wallet":"$third","grant_id":"welcome","games":["harbor-lines"],"stake_minor":20,"currency":"GBP","rounds":5,"max_win_minor":500000,"expires_at_ms":$next_year_ms,"reason":"test"}`},
	{call: "PromotionService/GrantFreeRounds", as: "nova", body: `{"player":"nina","grant_id":"welcome","games":["harbor-lines"],"stake_minor":20,"currency":"GBP","rounds":5,"max_win_minor":500000,"expires_at_ms":$next_year_ms,"reason":"test"}`},
	{call: "PromotionService/ListFreeRounds", as: "nova", body: `{"wallet":"$third"}`},

	// A launch, and play under the brand's rules.
	{call: "LaunchService/Launch", as: "nova", body: `{"player":"nina","currency":"GBP","game":"comet-spins","mode":"real"}`},
	{call: "LaunchService/Launch", as: "nova", body: `{"currency":"GBP","game":"harbor-lines","mode":"demo"}`},
	{call: "LaunchService/Launch", as: "nova", body: `{"player":"nina","currency":"GBP","game":"harbor-lines","mode":"real","language":"en","lobby_url":"https://nova.example/lobby"}`, keep: map[string]string{"code": "answer.url#code"}},
	{call: "LaunchService/Redeem", as: "code", body: `{"key":"first-page-0123456789"}`, keep: map[string]string{"nina": "answer.access.token"}},
	{call: "LaunchService/Redeem", as: "code", body: `{"key":"other-page-0123456789"}`},
	{call: "LaunchService/Renew", as: "nina", body: `{}`},
	{call: "PlayerService/OpenSession", as: "nina", body: `{"wallet":"$third","game":"harbor-lines","key":"sit-1","client_seed":"luck"}`, keep: map[string]string{"session": "answer.session.session"}},
	{call: "PlayerService/Play", as: "nina", body: `{"wallet":"$third","session":"$session","step":1,"mode":"base","stake_minor":40}`},
	{call: "PlayerService/Play", as: "nina", body: `{"wallet":"$third","session":"$session","step":1,"mode":"base","stake_minor":100}`},
	{call: "PlayerService/Play", as: "nina", body: `{"wallet":"$third","session":"$session","step":1,"mode":"base","stake_minor":20,"grant_id":"no-such"}`},
	{call: "PlayerService/Play", as: "nina", body: `{"wallet":"$third","session":"$session","step":1,"mode":"base","stake_minor":20,"grant_id":"welcome","request_id":"click-1"}`, keep: map[string]string{"round": "answer.round"}},
	{call: "PromotionService/CancelFreeRounds", as: "nova", body: `{"wallet":"$third","grant_id":"welcome","reason":"test"}`},

	// Blocks.
	{call: "OperatorService/BlockPlayer", as: "nova", body: `{"player":"dora","key":"block-1","block_id":"aml-7","freeze_money":true,"allow_unknown_player":true,"person":"ann","reason":"test"}`},
	{call: "OperatorService/BlockPlayer", as: "nova", body: `{"player":"dora","key":"block-2","block_id":"case-8","self_exclusion":true,"until_ms":4070908800000,"person":"ann","reason":"test"}`},
	{call: "OperatorService/UnblockPlayer", as: "nova", body: `{"player":"dora","key":"unblock-1","block_id":"aml-7","person":"ann","reason":"test"}`},
	{call: "OperatorService/UnblockPlayer", as: "nova", body: `{"player":"dora","key":"unblock-2","block_id":"case-8","person":"ann","reason":"test"}`},
	{call: "ProtectionService/ListBlocks", as: "nova", body: `{"player":"dora"}`},

	// The feed and the reports. The stored data of a release has every event and report procedure.
	{call: "FeedService/DescribeFeed", as: "nova", body: `{}`},
	{call: "FeedService/Follow", as: "nova", kind: "application/connect+json", body: `{"after":{"shard":1},"operator":"demo","with_output":true}`},
	{run: "report round $round --json", until: "welcome"},
	{run: "report rounds $third --json"},
	{run: "report revenue --operator nova --by game --json"},
	{run: "report transactions --operator nova --json"},
	{run: "report reconciliation --day 2099-01-01 --final"},

	// Placement, history, traffic and backups.
	{call: "PlacementService/GetPlacement", body: `{}`},
	{call: "PlacementService/PlanRebalance", body: `{"goal":{"homes":[{"shard":3,"region":"eu-west"}]}}`},
	{call: "PlacementService/Rebalance", body: `{"goal":{"drain":["no-such"]},"plan_id":"none","pause_ms":1,"person":"ann","reason":"test"}`},
	{call: "PlacementService/CancelRebalance", body: `{"person":"ann","reason":"test"}`},
	{call: "HistoryService/WriteOff", body: `{"shard":1,"person":"ann","reason":"test"}`},
	{call: "TrafficService/ListTrafficBlocks", body: `{}`},
	{call: "TrafficService/LiftTrafficBlocks", body: `{"all":true}`},
	{call: "BackupService/BackUpNow", body: `{}`},
	{run: "backup now --json"},
	{call: "BackupService/GetBackup", body: `{}`},
	{run: "backup list --target $data/dev-backup --json"},
	{run: "backup verify --target $data/dev-backup --identity $data/keys/backup-key.txt --json"},

	// Staff. The last call changes how every later one would be approved.
	{call: "StaffService/IssuePersonalToken", body: `{"subject":"kim","operator":"nova","roles":["operator"],"ttl_seconds":3600,"person":"ann","reason":"test"}`, keep: map[string]string{"kim": "answer.token"}},
	{call: "StaffService/ListTokens", body: `{"holder":"nova"}`},
	{call: "StaffService/ApprovePayment", as: "kim", body: `{"wallet":"$third","transaction_id":"out-1","amount_minor":100,"currency":"GBP"}`},
	{call: "StaffService/ReadAuditLog", body: `{"operator":"nova","limit":2}`},
	{call: "StaffService/RequireTokenApprovals", body: `{"reason":"test"}`},

	// From here on, an approval needs a personal token.
	// Rules, a player's history, and proofs.
	{call: "LobbyService/GetRules", as: "nina", body: `{"digest":"2cf24dba5fb0a30e26e83b2ac5b9e29e1b161e5c1fa7425e73043362938b9824","language":"en"}`},
	{call: "LobbyService/ListPlayerRounds", as: "nina", body: `{"wallet":"$third","game":"harbor-lines"}`},
	{call: "LobbyService/ProveRound", as: "nina", body: `{"wallet":"$third","round":"$round"}`},
	{call: "ProtectionService/SignOut", as: "nova", body: `{"player":"nina","key":"leave-1","reason":"test"}`},
	{call: "AuditService/ExportRound", body: `{"round":"$round","with_proof":true}`},
	{call: "AuditService/GetCheckpoint", body: `{"shard":1}`},
	{run: "ledger watch checkpoints --json"},
	{run: "play --game harbor-lines --rounds 1 --players 1 --json", keep: map[string]string{"fair": "prints.last_round"}},
	{run: "ledger export-round $fair --proof", file: "proof.json"},
	{run: "round verify --module $games/harbor-lines/harbor-lines.wasm --record proof.json --keys checkpoints/keys"},
	{call: "OperatorService/RevealSeeds", body: `{"reason":"test"}`},

	// Currencies, limits and narrow permissions.
	{call: "BrandService/SetBrand", body: `{"operator":"demo","currencies":[{"currency":"GOLD","exponent":4,"min_stake_minor":10,"max_stake_minor":50000}],"reason":"test"}`},
	{call: "OperatorService/OpenWallet", as: "nova", body: `{"player":"vera","currency":"GBP","home_region":"eu-west"}`, keep: map[string]string{"fourth": "answer.wallet.wallet"}},
	{call: "StaffService/IssuePersonalToken", body: `{"subject":"sam","operator":"nova","roles":["support"],"ttl_seconds":3600,"person":"ann","reason":"test"}`, keep: map[string]string{"sam": "answer.token"}},
	{call: "ProtectionService/SetLimits", as: "sam", body: `{"wallet":"$fourth","key":"limits-1","currency":"GBP","stake_cap_minor":20,"reality_check_interval_ms":300000,"higher_stakes":false,"reason":"test"}`},
	{call: "ProtectionService/SetLimits", as: "sam", body: `{"wallet":"$fourth","key":"limits-2","currency":"GBP","stake_cap_minor":100,"confirm":true,"reason":"test"}`},
	{call: "OperatorService/Deposit", as: "sam", body: `{"wallet":"$fourth","transaction_id":"in-1","amount_minor":100,"currency":"GBP"}`},
	{call: "TrustService/Revoke", body: `{"holder":"nova/sam","tenant":"brand","person":"ann","reason":"test"}`},

	// A correction and an erasure.
	{call: "StaffService/IssuePersonalToken", body: `{"subject":"max","operator":"nova","roles":["operator"],"ttl_seconds":3600,"person":"ann","reason":"test"}`, keep: map[string]string{"max": "answer.token"}},
	{call: "StaffService/ApprovePayment", as: "kim", body: `{"wallet":"$third","transaction_id":"fix-1","amount_minor":-100,"currency":"GBP","correction":true}`, keep: map[string]string{"approval": "answer.approval"}},
	{call: "OperatorService/Correct", as: "max", body: `{"wallet":"$third","transaction_id":"fix-1","amount_minor":-100,"currency":"GBP","reason":"test"}`},
	{call: "OperatorService/Correct", as: "max", body: `{"wallet":"$third","transaction_id":"fix-1","amount_minor":-100,"currency":"GBP","approval":"$approval","reason":"test"}`},
	{call: "StaffService/ApprovePayment", as: "kim", body: `{"erased_player":"vera"}`, keep: map[string]string{"approval": "answer.approval"}},
	{call: "ProtectionService/ErasePlayer", as: "max", body: `{"player":"vera","approval":"$approval"}`},

	// A seamless brand. The stored data of a release has its rounds and an outbox item.
	{call: "BrandService/SetBrand", body: `{"operator":"demo-seamless","create":true,"seamless":true,"jurisdiction":"demo","reason":"test"}`},
	{run: "cluster issue-token demo-seamless --role operator --json", keep: map[string]string{"casino": "prints.token"}},
	{call: "LaunchService/Launch", as: "casino", body: `{"player":"sara","currency":"EUR","game":"harbor-lines","mode":"real","casino_token":"session-1","home_region":"eu-west","cashier_url":"https://casino.example/cashier"}`},
	{call: "OperatorService/OpenWallet", as: "casino", body: `{"player":"sara","currency":"EUR","home_region":"eu-west"}`, keep: map[string]string{"fifth": "answer.wallet.wallet"}},
	{call: "OperatorService/IssuePlayerToken", as: "casino", body: `{"player":"sara","wallet":"$fifth","casino_token":"session-2","ttl_seconds":3600}`},
	{call: "OperatorService/Deposit", as: "casino", body: `{"wallet":"$fifth","transaction_id":"in-1","amount_minor":100,"currency":"EUR"}`},
	{call: "OutboxService/ListOutbox", as: "casino", body: `{"status":"pending","limit":10}`},
	{call: "OutboxService/SettleOutboxItem", as: "casino", body: `{"wallet":"$fifth","transaction_id":"5f0c2b8a8b7d663d33639ba1b41011ae-win","settlement":"remove","approver":"ann","reason":"test"}`},
	{run: "operator outbox demo-seamless --json"},
	{call: "BrandService/SetBrand", body: `{"operator":"demo-seamless","resume_outbox":true,"reason":"test"}`},

	// Retention and legal holds.
	{call: "HistoryService/SetRetention", body: `{"term_days":123,"person":"ann","reason":"test"}`},
	{call: "HistoryService/SetRetention", body: `{"term_days":1830,"person":"ann","reason":"test"}`},
	{call: "HistoryService/PlaceHold", body: `{"name":"case-17","operator":"nova","from_ms":1767225600000,"person":"ann","reason":"test"}`},
	{call: "HistoryService/ReleaseHold", body: `{"name":"case-17","person":"ann","reason":"test"}`},
	{call: "HistoryService/GetRetention", body: `{}`},
	{run: "ledger retention show --json"},

	// Reports, webhooks, placement and the lineage.
	{call: "ReportService/GetRevenue", as: "nova", body: `{"group_by":["month"],"limit":1,"omit_players":true}`},
	{call: "WebhookService/ListWebhooks", as: "nova", body: `{}`},
	{call: "WebhookService/ListWebhookDeliveries", as: "nova", body: `{"webhook":"no-such","only_failed":true,"limit":5}`},
	{call: "WebhookService/ReplayWebhook", as: "nova", body: `{"webhook":"no-such","since_ms":1767225600000}`},
	{call: "WebhookService/ResolveDeadLetters", as: "nova", body: `{"webhook":"no-such","all":true,"discard":true}`},
	{call: "WebhookService/ResumeWebhook", as: "nova", body: `{"webhook":"no-such"}`},
	{call: "PlacementService/GetPlacement", body: `{"candidate":{"node":"eu-west-2","region":"eu-west","replaces":"eu-west-1"}}`},
	{run: "cluster throttled --json"},
	{call: "ClusterService/Status", body: `{}`, keep: map[string]string{"cluster": "answer.cluster"}},
	{run: "backup declare $cluster --as takeover --target $data/dev-backup --identity $data/keys/backup-key.txt --yes --json"},

	// A pinned release and a jackpot. The stored data of a release has its wins.
	{call: "BrandService/SetBrand", body: jackpotBrand},
	{run: "cluster issue-token luna --role operator --json", keep: map[string]string{"luna": "prints.token"}},
	{call: "OperatorService/OpenWallet", as: "luna", body: `{"player":"007","currency":"EUR","home_region":"eu-west"}`, keep: map[string]string{"sixth": "answer.wallet.wallet"}},
	{call: "OperatorService/IssuePlayerToken", as: "luna", body: `{"player":"007","wallet":"$sixth","ttl_seconds":3600}`, keep: map[string]string{"james": "answer.token"}},
	{call: "LobbyService/GetJackpots", as: "james", body: `{"game":"harbor-lines","currency":"EUR"}`, until: "capped"},
	{call: "BrandService/ListJackpots", as: "luna", body: `{"with_shards":true}`},
	{run: "operator jackpots list luna --json"},
	{call: "ReportService/GetJackpotReport", as: "luna", body: `{}`},
	{call: "BrandService/AdjustJackpot", body: `{"adjustment":` + potTopUp + `,"reason":"test"}`},

	// Player ids, a ceiling for unsigned grants, and the new name of a command.
	{call: "ProtectionService/MatchPlayers", as: "luna", body: `{"players":["007","7","nobody"],"list_id":"list-1"}`},
	{call: "OutboxService/CheckPlayers", as: "casino", body: `{"wallets":[{"wallet":"$fifth","player":"sara","currency":"EUR"},{"wallet":"$fifth","player":"tom","currency":"EUR"}]}`},
	{call: "AccessService/UpdateAccess", body: `{"operator":"luna","unsigned_grants":[{"currency":"EUR","daily_stakes_minor":5000}],"person":"ann","reason":"test"}`},
	{run: "ledger export-round $fair --proof --save-module played.wasm", file: "proof.json"},
	{run: "round verify --strict --module played.wasm --record proof.json --keys checkpoints/keys"},

	// A tier's display name, and a language file.
	{call: "BrandService/SetBrand", body: namedTiers},
	{call: "LobbyService/GetJackpots", as: "james", body: `{"currency":"EUR"}`, until: cappedTierName},
	{run: "operator show luna --language pt", file: "pt.json"},
	{run: "operator set luna --language-file pt.json --reason test --json"},
	{call: "BrandService/SetBrand", as: "luna", body: `{"operator":"luna","language_json":"{\"language\":\"pt\",\"page\":{\"spin\":\"Girar\"}}","reason":"test"}`},
	{call: "BrandService/GetBrand", body: `{"operator":"luna","language":"pt-BR"}`, until: "Girar"},
	{call: "LobbyService/GetRules", as: "james", body: `{"language":"pt-BR","page_texts":true}`, until: "Girar"},
	{call: "BrandService/SetBrand", body: `{"operator":"luna","remove_language":"pt","reason":"test"}`},

	// A revision, and a repeated round.
	{run: "studio push $games/../sdk/c/example/example.wasm --par $games/../sdk/vectors/lantern-pick.par.json --person ann"},
	{run: "studio push $games/../sdk/c/example/example.wasm --par $games/../sdk/vectors/lantern-pick.par.json --person ann --front-end $release/front-end"},
	{run: "cluster issue-token ben --role admin --json", keep: map[string]string{"ben": "prints.token"}},
	{call: "StudioService/MoveRelease", as: "ben", body: `{"game":"lantern-pick","version":"1.0.0+r1","to":"rejected","person":"ben","reason":"test"}`},
	{call: "StudioService/GetRelease", body: `{"game":"lantern-pick","version":"1.0.0"}`},
	{run: "studio show lantern-pick@1.0.0+r1 --json"},
	{run: "studio try $games/harbor-lines/harbor-lines.wasm --repeat base,100,spin:5.5.5.5.5 --json"},

	// A list of blocks, and profiles.
	{call: "OperatorService/BlockPlayer", as: "luna", body: `{"players":["007","nobody"],"key":"list-1","self_exclusion":true,"allow_unknown_player":true,"person":"ann","reason":"test"}`},
	{call: "ProfilingService/CollectProfiles", body: `{"cpu_ms":0}`},

	// Display names stay unless a request removes them.
	{call: "BrandService/SetBrand", body: strings.Replace(namedTiers, `"display_name":"`+cappedTierName+`",`, "", 1)},
	{call: "BrandService/ListJackpots", body: `{"operator":"luna"}`, until: cappedTierName},
	{call: "BrandService/SetBrand", body: strings.NewReplacer(`"display_name":"`+cappedTierName+`",`, "", `"jackpots":{`, `"jackpots":{"remove_display_names":true,`).Replace(namedTiers)},

	// A sign-out of one wallet, all violations, and an activation, which changes nothing in a new cluster.
	{call: "ProtectionService/SignOut", as: "luna", body: `{"wallet":"$sixth","key":"leave-2","reason":"test"}`},
	{run: "player sign-out --wallet $funded --reason test --json"},
	{run: "ledger verify --all"},
	{call: "UpgradeService/Hold", body: `{"accepts_lower_rtp":true}`},
	{run: "cluster activate"},

	// An area. The wallets of a brand that is created there need no home region.
	{call: "PlacementService/PlanRebalance", body: `{"goal":{"areas":[{"name":"world","regions":["eu-west","us-east","ap-south"]}]}}`},
	{run: "cluster rebalance --area world=eu-west,us-east,ap-south --pause 0s --yes --json"},
	{call: "PlacementService/GetPlacement", body: `{}`, until: `"world"`},
	{call: "BrandService/SetBrand", body: `{"operator":"terra","create":true,"jurisdiction":"demo","area":"world","reason":"test"}`},
	{run: "operator create mars --jurisdiction demo --area world --reason test --json"},
	{run: "cluster issue-token terra --role operator --json", keep: map[string]string{"terra": "prints.token"}},
	{call: "OperatorService/OpenWallet", as: "terra", body: `{"player":"tess","currency":"EUR"}`},
	{call: "BrandService/SetBrand", body: `{"operator":"vesta","create":true,"jurisdiction":"demo","reason":"test"}`},

	// A link to a round, which can read nothing else.
	{call: "RoundLinkService/LinkRound", as: "nova", body: `{"round":"$round","language":"en"}`, keep: map[string]string{"link": "answer.url#round"}},
	{call: "RoundLinkService/GetLinkedRound", as: "link", body: `{}`},
	{call: "PlayerService/GetWallet", as: "link", body: `{"wallet":"$third"}`},
	{call: "RoundLinkService/LinkRound", as: "luna", body: `{"round":"$round"}`},
	{run: "player launch --round $fair --json"},

	// A seamless brand with eight decimals that every site may frame, and a search for a casino's id.
	{call: "BrandService/SetBrand", body: `{"operator":"demo-seamless","currencies":[{"currency":"BTC","exponent":8,"min_stake_minor":10,"max_stake_minor":50000}],"reason":"test"}`},
	{run: "operator set demo-seamless --frame-origin * --reason test --json"},
	{call: "OperatorService/LookUpTransaction", as: "casino", body: `{"wallet":"$fifth","transaction_id":"5f0c2b8a8b7d663d33639ba1b41011ae"}`},

	// The state of the areas, and a preview of the activation.
	{call: "ClusterService/Status", body: `{}`},
	{run: "cluster status --json"},
	{run: "cluster activate --dry-run --json"},

	// A page of releases, and a game from a template.
	{call: "StudioService/ListReleases", body: `{"page_releases":1}`, keep: map[string]string{"next_game": "answer.nextGame"}},
	{call: "StudioService/ListReleases", body: `{"page_releases":1,"from_game":"$next_game"}`},
	{run: "studio init gem-fall --lang rust --template cluster --json"},
	{run: "studio init coin-lake --lang rust --template hold --json"},

	// A pin that is removed only by its name.
	{call: "BrandService/SetBrand", body: `{"operator":"luna","catalogue":{"games":[{"game":"comet-spins"},{"game":"harbor-lines"}]},"reason":"test"}`},
	{call: "BrandService/SetBrand", body: `{"operator":"luna","catalogue":{"games":[{"game":"comet-spins"},{"game":"harbor-lines"}]},"allow_removal":["games/comet-spins/version"],"reason":"test"}`},

	// A money freeze that ends only by its id, and the player of a wallet.
	{call: "OperatorService/BlockPlayer", as: "terra", body: `{"player":"tess","key":"freeze-1","block_id":"aml-1","freeze_money":true,"person":"ann","reason":"test"}`},
	{call: "OperatorService/UnblockPlayer", as: "terra", body: `{"player":"tess","key":"thaw-1","person":"ann","reason":"test"}`},
	{call: "OperatorService/UnblockPlayer", as: "terra", body: `{"player":"tess","key":"thaw-2","block_id":"aml-1","person":"ann","reason":"test"}`},
	{call: "ProtectionService/ListBlocks", as: "luna", body: `{"wallet":"$sixth"}`},

	// A round as staff see it, and a casino's id without its wallet.
	{call: "RoundLinkService/GetLinkedRound", as: "nova", body: `{"round":"$round","language":"en"}`},
	{call: "OperatorService/LookUpTransaction", as: "casino", body: `{"transaction_id":"5f0c2b8a8b7d663d33639ba1b41011ae"}`},

	// A token for edges, one for every studio, and a release without its review.
	{call: "TrustService/Login", body: `{"with_edge_token":true}`},
	{call: "TrustService/IssueToken", body: `{"holder":"builds","roles":["studio"],"all_studios":true,"ttl_seconds":3600,"person":"ben","reason":"test"}`},
	{call: "StudioService/GetRelease", body: `{"game":"lantern-pick","version":"1.0.0","without_review":true}`},
}
