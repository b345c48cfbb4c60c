package node_test

import (
	"slices"
	"strings"
)

// permissions says who may call each public procedure. It is deliberately written without
// api.Procedures, so that a wrong row there fails TestAuthorization. A request may be
// invalid or pointless, as long as it gets as far as the checks of ownership.
var permissions = map[string]struct{ allowed, request string }{
	"PlayerService/GetWallet":    {"player", `"wallet":"$wallet"`},
	"PlayerService/ListGames":    {"player other-player " + anyOperator, ``},
	"PlayerService/OpenSession":  {"player", `"wallet":"$wallet","game":"harbor-lines","key":"k","client_seed":"s"`},
	"PlayerService/Play":         {"player", `"wallet":"$wallet","session":"$session","step":1,"mode":"base","stake_minor":10`},
	"PlayerService/LookUpStep":   {"player", `"wallet":"$wallet","session":"$session","step":1`},
	"PlayerService/CloseSession": {"player", `"wallet":"$wallet","session":"$session"`},
	"LobbyService/WatchWallet":   {"player", `"wallet":"$wallet"`},
	"LobbyService/GetModule":     {"player other-player", ``},

	"LobbyService/GetJackpots":      {"player other-player", ``},
	"LobbyService/GetRules":         {"player other-player", ``},
	"LobbyService/ListPlayerRounds": {"player", `"wallet":"$wallet","game":"harbor-lines"`},
	"LobbyService/ProveRound":       {"player", `"wallet":"$wallet","round":"$wallet-9"`},

	"LaunchService/Launch": {anyOperator, ``},
	"LaunchService/Redeem": {"launch-code", ``},
	"LaunchService/Renew":  {"player other-player", ``},

	"RoundLinkService/LinkRound":      {owningOperator, `"round":"$wallet-9"`},
	"RoundLinkService/GetLinkedRound": {"round-link player auditor limited-auditor " + owningOperator, `"round":"$wallet-9"`},

	"OperatorService/OpenWallet":        {anyOperator, `"player":"new","currency":"EUR","home_region":"eu-west"`},
	"OperatorService/GetWallet":         {owningOperator, `"wallet":"$wallet"`},
	"OperatorService/Deposit":           {owningOperator, `"wallet":"$wallet","transaction_id":"d","amount_minor":1,"currency":"EUR"`},
	"OperatorService/Withdraw":          {owningOperator, `"wallet":"$wallet","transaction_id":"w","amount_minor":1,"currency":"EUR"`},
	"OperatorService/Reverse":           {owningOperator, `"wallet":"$wallet","transaction_id":"r","original_transaction_id":"d","reason":"r"`},
	"OperatorService/Chargeback":        {owningOperator, `"wallet":"$wallet","transaction_id":"c","amount_minor":1,"currency":"EUR"`},
	"OperatorService/Correct":           {owningOperator, `"wallet":"$wallet","transaction_id":"fix","amount_minor":1,"currency":"EUR","reason":"r","approver":"ben"`},
	"OperatorService/IssuePlayerToken":  {owningOperator, `"wallet":"$wallet","player":"ann","ttl_seconds":60`},
	"OperatorService/LookUpTransaction": {owningOperator, `"wallet":"$wallet","transaction_id":"d"`},
	"OperatorService/GetStatement":      {owningOperator, `"wallet":"$wallet"`},
	"OperatorService/BlockPlayer":       {owningOperator, `"player":"cleo","key":"b","person":"carla","reason":"r"`},
	"OperatorService/UnblockPlayer":     {owningOperator, `"player":"cleo","key":"u","person":"carla","reason":"r"`},
	"OperatorService/ListOpenRounds":    {anyOperator, ``},
	"OperatorService/ResolveRound":      {owningOperator, `"wallet":"$wallet","round":"$wallet-9","approver":"carla","resolution":1,"reason":"r"`},
	"OperatorService/FreezeRound":       {owningOperator, `"wallet":"$wallet","round":"$wallet-9","person":"carla","reason":"r"`},
	"OperatorService/SetGame":           {"admin", ``},
	"OperatorService/SetOperator":       {"admin", ``},
	"OperatorService/RevealSeeds":       {"admin", ``},
	"OperatorService/ConfirmClocks":     {"admin", ``},

	"BrandService/SetBrand":      {"admin " + owningOperator, `"operator":"acme","time_zone":"none"`},
	"BrandService/GetBrand":      {"admin auditor limited-auditor " + owningOperator, `"operator":"acme"`},
	"BrandService/ListJackpots":  {"admin auditor limited-auditor " + anyOperator, ``},
	"BrandService/AdjustJackpot": {"admin", ``},
	"BrandService/ListBrands":    {"admin auditor limited-auditor " + anyOperator, ``},

	"OutboxService/ListOutbox":       {"admin auditor limited-auditor " + owningOperator, `"operator":"acme"`},
	"OutboxService/SettleOutboxItem": {owningOperator, `"wallet":"$wallet","transaction_id":"00000000000000000000000000000001-win","settlement":"remove","approver":"carla","reason":"r"`},
	"OutboxService/CheckPlayers":     {owningOperator, `"operator":"acme"`},

	"AccessService/GetAccess":    {"admin " + owningOperator, `"operator":"acme"`},
	"AccessService/UpdateAccess": {"admin " + owningOperator, `"operator":"acme","networks":["none"]`},

	"PromotionService/GrantFreeRounds":  {owningOperator, `"wallet":"$wallet","grant_id":"g"`},
	"PromotionService/ListFreeRounds":   {owningOperator, `"wallet":"$wallet"`},
	"PromotionService/CancelFreeRounds": {owningOperator, `"wallet":"$wallet","grant_id":"g"`},

	"ProtectionService/ListBlocks":   {anyOperator, `"player":"cleo"`},
	"ProtectionService/MatchPlayers": {anyOperator, `"players":["cleo"],"list_id":"l"`},
	"ProtectionService/SignOut":      {anyOperator, `"player":"cleo","key":"s"`},
	"ProtectionService/ErasePlayer":  {anyOperator, `"player":"nobody","approver":"ben"`},
	"ProtectionService/SetLimits":    {owningOperator, `"wallet":"$wallet","key":"l","session_time_ms":3600000`},

	"AuditService/GetShards":   {"auditor limited-auditor", ``},
	"AuditService/HashAt":      {"auditor limited-auditor admin", `"shard":1`},
	"AuditService/ReadJournal": {"auditor limited-auditor", `"shard":1`},
	"AuditService/Replay":      {"auditor limited-auditor", `"shard":1`},

	"AuditService/ExportRound":   {"auditor limited-auditor", `"round":"$wallet-9"`},
	"AuditService/GetCheckpoint": {"auditor limited-auditor", `"shard":1`},

	"ClusterService/Status":         {"auditor limited-auditor admin", ``},
	"ClusterService/AddVoter":       {"admin", `"node":"absent"`},
	"ClusterService/RemoveVoter":    {"admin", `"node":"absent"`},
	"HistoryService/WriteOff":       {"admin", ``},
	"HistoryService/GetRetention":   {"auditor admin", ``},
	"HistoryService/SetRetention":   {"admin", ``},
	"HistoryService/PlaceHold":      {"admin", ``},
	"HistoryService/ReleaseHold":    {"admin", ``},
	"ClusterService/Drain":          {"admin", ``},
	"UpgradeService/Hold":           {"admin", ``},
	"TelemetryService/GetTelemetry": {"auditor admin", ``},

	"PlacementService/GetPlacement":    {"auditor limited-auditor admin", ``},
	"PlacementService/PlanRebalance":   {"admin", ``},
	"PlacementService/Rebalance":       {"admin", ``},
	"PlacementService/CancelRebalance": {"admin", ``},

	"ReportService/GetRevenue":        {"auditor limited-auditor studio " + anyOperator, ``},
	"ReportService/GetReturns":        {"auditor limited-auditor studio " + anyOperator, ``},
	"ReportService/GetLiability":      {"auditor limited-auditor " + anyOperator, ``},
	"ReportService/ListLargeWins":     {"auditor limited-auditor " + anyOperator, ``},
	"ReportService/GetJackpotReport":  {"auditor limited-auditor " + anyOperator, ``},
	"ReportService/GetReconciliation": {"auditor limited-auditor " + anyOperator, ``},
	"ReportService/ListTransactions":  {"auditor limited-auditor " + anyOperator, ``},
	"ReportService/ListRounds":        {"auditor limited-auditor " + anyOperator, ``},
	"ReportService/GetRound":          {"auditor limited-auditor " + anyOperator, ``},

	"WebhookService/ListWebhooks":          {"auditor limited-auditor " + anyOperator, ``},
	"WebhookService/ListWebhookDeliveries": {"auditor limited-auditor " + anyOperator, ``},
	"WebhookService/ReplayWebhook":         {anyOperator, ``},
	"WebhookService/ResolveDeadLetters":    {anyOperator, ``},
	"WebhookService/ResumeWebhook":         {anyOperator, ``},

	"ProfilingService/CollectProfiles": {"admin", ``},
	"TrafficService/ListTrafficBlocks": {"admin", ``},
	"TrafficService/LiftTrafficBlocks": {"admin", ``},
	"BackupService/GetBackup":          {"auditor admin", ``},
	"BackupService/BackUpNow":          {"admin", ``},

	"FeedService/DescribeFeed": {"auditor limited-auditor " + anyOperator, ``},
	"FeedService/Follow":       {"auditor limited-auditor " + anyOperator, ``},

	"StudioService/AddStudioKey":    {"admin", ``},
	"StudioService/RevokeStudioKey": {"admin", ``},
	"StudioService/MoveRelease":     {"admin", ``},
	"StudioService/UploadChunk":     {"studio admin", ``},
	"StudioService/Push":            {"studio admin", ``},
	"StudioService/ListGameStops":   {"studio admin auditor", ``},
	"StudioService/ListStudios":     {"studio admin auditor", ``},
	"StudioService/ListReleases":    {"studio admin auditor", ``},
	"StudioService/GetRelease":      {"studio admin auditor", ``},
	"StudioService/GetBlob":         {"studio admin auditor", ``},

	"TrustService/GetTrust":   {"auditor admin", ``},
	"TrustService/Login":      {"auditor limited-auditor admin studio unsigned unsigned-staff wrongly-signed " + anyOperator, ``},
	"TrustService/IssueToken": {"admin", ``},
	"TrustService/Invite":     {"admin", ``},
	"TrustService/Join":       {"invited", ``},
	"TrustService/Rotate":     {"admin", ``},
	"TrustService/Revoke":     {"admin", ``},

	"StaffService/IssuePersonalToken":    {"admin", ``},
	"StaffService/ListTokens":            {"auditor limited-auditor admin", ``},
	"StaffService/ApprovePayment":        {anyOperator, ``},
	"StaffService/RequireTokenApprovals": {"admin", ``},
	"StaffService/ReadAuditLog":          {"auditor limited-auditor admin", ``},
}

const (
	owningOperator = "operator staff"
	anyOperator    = "operator staff other-operator"
)

// narrowRoles lists the methods that each of a brand's narrow roles may call, besides those of
// anyNarrowRole.
var narrowRoles = map[string]string{
	"read-players":  readingPlayers,
	"protection":    protectingPlayers,
	"support":       readingPlayers + " " + protectingPlayers,
	"payments":      "OpenWallet Deposit Withdraw Reverse Chargeback Correct ResolveRound ApprovePayment ListOutbox SettleOutboxItem ErasePlayer",
	"promotions":    "GrantFreeRounds ListFreeRounds CancelFreeRounds",
	"player-tokens": "OpenWallet Launch IssuePlayerToken",
	"reports":       "GetRevenue GetReturns GetLiability ListLargeWins GetReconciliation GetJackpotReport ListTransactions ListRounds GetRound GetLinkedRound Follow DescribeFeed ListOutbox ListWebhooks ListWebhookDeliveries",
	"settings":      "SetBrand ListWebhooks ReplayWebhook ResolveDeadLetters ResumeWebhook",
	"access-policy": "GetAccess UpdateAccess",
	"staff-tokens":  "IssuePersonalToken ListTokens Revoke",
}

const (
	anyNarrowRole     = "Login ListGames GetBrand ListBrands ListJackpots"
	readingPlayers    = "OperatorService/GetWallet LookUpTransaction GetStatement ListOpenRounds ListFreeRounds ListBlocks ListTransactions ListRounds GetRound ListOutbox CheckPlayers LinkRound GetLinkedRound"
	protectingPlayers = "BlockPlayer UnblockPlayer FreezeRound SetLimits SignOut MatchPlayers"
)

// allows reports whether the tables let a kind of caller call a procedure.
func allows(procedure, who string) bool {
	if methods, narrow := narrowRoles[who]; narrow {
		return slices.ContainsFunc(strings.Fields(methods+" "+anyNarrowRole), func(m string) bool { return strings.HasSuffix("/"+procedure, "/"+m) })
	}
	return slices.Contains(strings.Fields(permissions[procedure].allowed), who)
}
