package api

import (
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/api/token"
)

// Procedure describes one public RPC. The gateway uses it for authorization, routing, rate
// limits and the audit log, the play stream for method numbers, and the client to decide
// whether a call with a lost response may have taken effect.
type Procedure struct {
	// Path is the URL path, such as "/edgereel.v1.PlayerService/Play".
	Path string
	// Roles lists the roles that may call the procedure. A token needs one of them.
	Roles  []string
	Access Access
	// Frame is the method number on the play stream, or 0 if there is none. Numbers
	// are never reused.
	Frame  uint32
	Traits Traits
}

// Has reports whether the procedure has any of the traits.
func (p *Procedure) Has(traits Traits) bool { return p.Traits&traits != 0 }

// UnderPolicy reports whether the access policy of the token's brand applies to a call.
func (p *Procedure) UnderPolicy(c *token.Claims) bool {
	admitsAs := func(role string) bool { return c.HasRole(role) && slices.Contains(p.Roles, role) }
	switch {
	case c.Player != "", p.Path == edgereelv1connect.TrustServiceLoginProcedure:
		return false // Login returns only the addresses and certificates that a client needs first
	case c.HasRole(token.RoleAdmin): // a brand's policy must not lock administrators out of the cluster
		return admitsAs(token.RoleOperator) && !admitsAs(token.RoleAdmin) && !admitsAs(token.RoleAuditor)
	}
	aboutBrand := p.Has(PerOperator) || slices.ContainsFunc(anyPermission, admitsAs)
	return aboutBrand && (c.Tenant() == token.TenantBrand || c.HasRole(token.RoleOperator))
}

// Access says what a procedure can do to the ledger, the registry or the cluster.
type Access string

const (
	// Reads marks a procedure that is safe to retry because it changes nothing.
	Reads Access = "reads"
	// Changes marks a procedure that may have taken effect even if its response is
	// lost.
	Changes Access = "changes"
	// Keyed marks a procedure that changes a wallet at most once per idempotency key.
	// A retry of a committed request gets the original result even if the token has
	// expired or is rate limited (PROTOCOL 9).
	Keyed Access = "keyed"
)

// Traits is a set of exceptions from the way in which nodes treat a procedure. Without
// any, an edge relays the call to a voter, the call counts once against the rate limits,
// an auditor of one operator may not make it, and it is written to the audit log if its
// access is [Changes].
type Traits uint16

// An edge never derives requests from its caller's, because voters do not trust it
// (PROTOCOL 34). It relays, forwards or serves a call as a whole.
const (
	// Forwarded marks a frequent wallet call that an edge sends straight to the shard's
	// leader. Its handler must route the request once, and unchanged.
	Forwarded Traits = 1 << iota
	// Local marks a call that an edge never relays. It either concerns only the node that
	// receives it, or an edge refuses it because it carries a new key or token, or because
	// the voter must see the client's address.
	Local
	// NeedsReplica marks a call that a voter passes on if it has no replica of the shard.
	NeedsReplica
	// SameVoter marks the calls of an upload, which an edge relays to one and the same voter.
	SameVoter
	// Live marks a call that waits for new operations. It ends when its token is revoked.
	Live
	// Costly marks a call that searches a journal or all wallets, asks every node, or
	// handles a whole file. It counts several times against the rate limits.
	Costly
	// Urgent marks a call that must work while players exhaust the limits of their operator
	// or address. Calls that only administrators may make are always urgent.
	Urgent
	// PerOperator marks a call that an auditor of one operator may make. Its handler filters
	// the response, or returns nothing about any operator.
	PerOperator
	// SelfLogged marks a change that the registry writes to the audit log together with
	// the change itself.
	SelfLogged
	// NotLogged marks a change that stays out of the audit log: it names a player, who must
	// remain erasable, or an operator can repeat it without limit, or it is an upload that
	// has no effect yet. The ledger records the actor of its operations.
	NotLogged
)

// The roles that may call a procedure, if it is not a brand's.
var (
	players   = []string{token.RolePlayer}
	auditors  = []string{token.RoleAuditor}
	admins    = []string{token.RoleAdmin}
	studios   = []string{token.RoleStudio}
	pushers   = []string{token.RoleStudio, token.RoleAdmin}
	overseers = []string{token.RoleAuditor, token.RoleAdmin}
	launching = []string{token.RoleLaunch}
	linked    = []string{token.RoleRoundLink}
	invited   = []string{token.RoleJoin}
	readers   = []string{token.RoleStudio, token.RoleAdmin, token.RoleAuditor}
)

// A brand's procedure names the permission that it needs.
var (
	readPlayers   = token.RolesWith(token.RoleReadPlayers)
	protection    = token.RolesWith(token.RoleProtection)
	payments      = token.RolesWith(token.RolePayments)
	promotions    = token.RolesWith(token.RolePromotions)
	launches      = token.RolesWith(token.RolePlayerTokens)
	reports       = token.RolesWith(token.RoleReports)
	settings      = token.RolesWith(token.RoleSettings)
	accessPolicy  = token.RolesWith(token.RoleAccessPolicy)
	staffTokens   = token.RolesWith(token.RoleStaffTokens)
	anyPermission = slices.DeleteFunc(token.BrandRoles(), func(role string) bool { return role == token.RoleAuditor })
)

// or returns the union of lists of roles.
func or(lists ...[]string) (roles []string) {
	for _, role := range slices.Concat(lists...) {
		if !slices.Contains(roles, role) {
			roles = append(roles, role)
		}
	}
	return roles
}

var procedures = []Procedure{
	{edgereelv1connect.PlayerServiceGetWalletProcedure, players, Reads, 1, Forwarded},
	{edgereelv1connect.PlayerServiceListGamesProcedure, or(anyPermission, players), Reads, 2, Local},
	{edgereelv1connect.PlayerServiceOpenSessionProcedure, players, Keyed, 3, Forwarded},
	{edgereelv1connect.PlayerServicePlayProcedure, players, Keyed, 4, Forwarded},
	{edgereelv1connect.PlayerServiceLookUpStepProcedure, players, Reads, 5, Forwarded | Costly},
	{edgereelv1connect.PlayerServiceCloseSessionProcedure, players, Keyed, 6, Forwarded},

	{edgereelv1connect.LobbyServiceWatchWalletProcedure, players, Reads, 7, Local | Live},
	{edgereelv1connect.LobbyServiceGetModuleProcedure, players, Reads, 0, Local | Costly},
	{edgereelv1connect.LobbyServiceGetRulesProcedure, players, Reads, 0, 0},
	{edgereelv1connect.LobbyServiceListPlayerRoundsProcedure, players, Reads, 0, Costly},
	{edgereelv1connect.LobbyServiceProveRoundProcedure, players, Reads, 0, NeedsReplica | Costly},
	{edgereelv1connect.LobbyServiceGetJackpotsProcedure, players, Reads, 0, Local},

	{edgereelv1connect.LaunchServiceLaunchProcedure, launches, Reads, 0, 0},
	{edgereelv1connect.LaunchServiceRedeemProcedure, launching, Keyed, 0, 0},
	{edgereelv1connect.LaunchServiceRenewProcedure, players, Reads, 0, 0},
	{edgereelv1connect.RoundLinkServiceLinkRoundProcedure, readPlayers, Reads, 0, NeedsReplica | Costly},
	{edgereelv1connect.RoundLinkServiceGetLinkedRoundProcedure, or(linked, players, readPlayers, reports, auditors), Reads, 0, NeedsReplica | Costly | PerOperator},

	{edgereelv1connect.OperatorServiceOpenWalletProcedure, or(payments, launches), Changes, 0, NotLogged},
	{edgereelv1connect.OperatorServiceGetWalletProcedure, readPlayers, Reads, 16, Forwarded},
	{edgereelv1connect.OperatorServiceDepositProcedure, payments, Keyed, 17, Forwarded},
	{edgereelv1connect.OperatorServiceWithdrawProcedure, payments, Keyed, 18, Forwarded | Urgent},
	{edgereelv1connect.OperatorServiceReverseProcedure, payments, Keyed, 19, Forwarded | Urgent},
	{edgereelv1connect.OperatorServiceChargebackProcedure, payments, Keyed, 0, Urgent},
	{edgereelv1connect.OperatorServiceCorrectProcedure, payments, Changes, 0, Costly},
	{edgereelv1connect.OperatorServiceIssuePlayerTokenProcedure, launches, Reads, 0, 0},
	{edgereelv1connect.OperatorServiceLookUpTransactionProcedure, readPlayers, Reads, 0, Costly},
	{edgereelv1connect.OperatorServiceGetStatementProcedure, readPlayers, Reads, 0, Costly},
	{edgereelv1connect.OperatorServiceBlockPlayerProcedure, protection, Changes, 0, Urgent | NotLogged},
	{edgereelv1connect.OperatorServiceUnblockPlayerProcedure, protection, Changes, 0, NotLogged},
	{edgereelv1connect.OperatorServiceListOpenRoundsProcedure, readPlayers, Reads, 0, Costly},
	{edgereelv1connect.OperatorServiceResolveRoundProcedure, payments, Changes, 0, NotLogged},
	{edgereelv1connect.OperatorServiceFreezeRoundProcedure, protection, Changes, 0, NotLogged},
	{edgereelv1connect.OperatorServiceSetGameProcedure, admins, Changes, 0, 0},
	{edgereelv1connect.OperatorServiceSetOperatorProcedure, admins, Changes, 0, 0},
	{edgereelv1connect.OperatorServiceConfirmClocksProcedure, admins, Changes, 0, 0},
	{edgereelv1connect.OperatorServiceRevealSeedsProcedure, admins, Changes, 0, 0},

	{edgereelv1connect.BrandServiceSetBrandProcedure, or(admins, settings), Changes, 0, Costly | SelfLogged},
	{edgereelv1connect.BrandServiceGetBrandProcedure, or(admins, anyPermission, auditors), Reads, 0, PerOperator},
	{edgereelv1connect.BrandServiceListBrandsProcedure, or(admins, anyPermission, auditors), Reads, 0, PerOperator},
	{edgereelv1connect.BrandServiceListJackpotsProcedure, or(admins, anyPermission, auditors), Reads, 0, PerOperator},
	{edgereelv1connect.BrandServiceAdjustJackpotProcedure, admins, Changes, 0, SelfLogged},

	{edgereelv1connect.AccessServiceGetAccessProcedure, or(admins, accessPolicy), Reads, 0, Local | Costly},
	{edgereelv1connect.AccessServiceUpdateAccessProcedure, or(admins, accessPolicy), Changes, 0, Local | Costly | SelfLogged},

	{edgereelv1connect.PromotionServiceGrantFreeRoundsProcedure, promotions, Keyed, 0, 0},
	{edgereelv1connect.PromotionServiceListFreeRoundsProcedure, or(readPlayers, promotions), Reads, 0, 0},
	{edgereelv1connect.PromotionServiceCancelFreeRoundsProcedure, promotions, Keyed, 0, Urgent},

	{edgereelv1connect.ProtectionServiceListBlocksProcedure, readPlayers, Reads, 0, 0},
	{edgereelv1connect.ProtectionServiceMatchPlayersProcedure, protection, Reads, 0, Costly},
	{edgereelv1connect.ProtectionServiceSetLimitsProcedure, protection, Changes, 0, Urgent | NotLogged},
	{edgereelv1connect.ProtectionServiceSignOutProcedure, protection, Changes, 0, Urgent | NotLogged},
	{edgereelv1connect.ProtectionServiceErasePlayerProcedure, payments, Changes, 0, Costly},

	{edgereelv1connect.OutboxServiceListOutboxProcedure, or(overseers, readPlayers, reports, payments), Reads, 0, Costly | PerOperator},
	{edgereelv1connect.OutboxServiceCheckPlayersProcedure, readPlayers, Reads, 0, Costly},
	{edgereelv1connect.OutboxServiceSettleOutboxItemProcedure, payments, Changes, 0, Costly},

	{edgereelv1connect.AuditServiceGetShardsProcedure, auditors, Reads, 0, Local | PerOperator},
	{edgereelv1connect.AuditServiceHashAtProcedure, overseers, Reads, 0, Local | NeedsReplica | PerOperator},
	{edgereelv1connect.AuditServiceReadJournalProcedure, auditors, Reads, 0, Local | NeedsReplica | Costly | PerOperator},
	{edgereelv1connect.AuditServiceReplayProcedure, auditors, Reads, 0, Local | NeedsReplica | Costly | PerOperator},
	{edgereelv1connect.AuditServiceExportRoundProcedure, auditors, Reads, 0, NeedsReplica | Costly | PerOperator},
	{edgereelv1connect.AuditServiceGetCheckpointProcedure, auditors, Reads, 0, NeedsReplica | Costly | PerOperator},

	{edgereelv1connect.FeedServiceFollowProcedure, or(auditors, reports), Reads, 0, Local | NeedsReplica | Live | Costly | PerOperator},
	{edgereelv1connect.FeedServiceDescribeFeedProcedure, or(auditors, reports), Reads, 0, Local | PerOperator},

	{edgereelv1connect.ClusterServiceStatusProcedure, overseers, Reads, 0, Local | PerOperator},
	{edgereelv1connect.ClusterServiceAddVoterProcedure, admins, Changes, 0, 0},
	{edgereelv1connect.ClusterServiceRemoveVoterProcedure, admins, Changes, 0, 0},
	{edgereelv1connect.ClusterServiceDrainProcedure, admins, Changes, 0, 0},
	{edgereelv1connect.HistoryServiceWriteOffProcedure, admins, Changes, 0, NeedsReplica | SelfLogged},
	{edgereelv1connect.HistoryServiceGetRetentionProcedure, overseers, Reads, 0, Costly},
	{edgereelv1connect.HistoryServiceSetRetentionProcedure, admins, Changes, 0, SelfLogged},
	{edgereelv1connect.HistoryServicePlaceHoldProcedure, admins, Changes, 0, SelfLogged},
	{edgereelv1connect.HistoryServiceReleaseHoldProcedure, admins, Changes, 0, SelfLogged},
	{edgereelv1connect.PlacementServiceGetPlacementProcedure, overseers, Reads, 0, PerOperator},
	{edgereelv1connect.PlacementServicePlanRebalanceProcedure, admins, Reads, 0, 0},
	{edgereelv1connect.PlacementServiceRebalanceProcedure, admins, Changes, 0, 0},
	{edgereelv1connect.PlacementServiceCancelRebalanceProcedure, admins, Changes, 0, 0},

	{edgereelv1connect.UpgradeServiceHoldProcedure, admins, Changes, 0, Local},

	{edgereelv1connect.TelemetryServiceGetTelemetryProcedure, overseers, Reads, 0, Local},
	{edgereelv1connect.ProfilingServiceCollectProfilesProcedure, admins, Reads, 0, Local},

	{edgereelv1connect.ReportServiceGetRevenueProcedure, or(auditors, reports, studios), Reads, 0, Costly | PerOperator},
	{edgereelv1connect.ReportServiceGetReturnsProcedure, or(auditors, reports, studios), Reads, 0, Costly | PerOperator},
	{edgereelv1connect.ReportServiceGetLiabilityProcedure, or(auditors, reports), Reads, 0, Costly | PerOperator},
	{edgereelv1connect.ReportServiceListLargeWinsProcedure, or(auditors, reports), Reads, 0, Costly | PerOperator},
	{edgereelv1connect.ReportServiceGetReconciliationProcedure, or(auditors, reports), Reads, 0, Costly | PerOperator},
	{edgereelv1connect.ReportServiceGetJackpotReportProcedure, or(auditors, reports), Reads, 0, Costly | PerOperator},
	{edgereelv1connect.ReportServiceListTransactionsProcedure, or(auditors, readPlayers, reports), Reads, 0, Costly | PerOperator},
	{edgereelv1connect.ReportServiceListRoundsProcedure, or(auditors, readPlayers, reports), Reads, 0, Costly | PerOperator},
	{edgereelv1connect.ReportServiceGetRoundProcedure, or(auditors, readPlayers, reports), Reads, 0, NeedsReplica | Costly | PerOperator},

	{edgereelv1connect.WebhookServiceListWebhooksProcedure, or(auditors, reports, settings), Reads, 0, Costly | PerOperator},
	{edgereelv1connect.WebhookServiceListWebhookDeliveriesProcedure, or(auditors, reports), Reads, 0, Costly | PerOperator},
	{edgereelv1connect.WebhookServiceReplayWebhookProcedure, settings, Changes, 0, Costly},
	{edgereelv1connect.WebhookServiceResolveDeadLettersProcedure, settings, Changes, 0, Costly},
	{edgereelv1connect.WebhookServiceResumeWebhookProcedure, settings, Changes, 0, Costly},

	{edgereelv1connect.TrafficServiceListTrafficBlocksProcedure, admins, Reads, 0, Local},
	{edgereelv1connect.TrafficServiceLiftTrafficBlocksProcedure, admins, Changes, 0, Local},

	{edgereelv1connect.BackupServiceGetBackupProcedure, overseers, Reads, 0, 0},
	{edgereelv1connect.BackupServiceBackUpNowProcedure, admins, Changes, 0, 0},

	{edgereelv1connect.StudioServiceAddStudioKeyProcedure, admins, Changes, 0, SelfLogged},
	{edgereelv1connect.StudioServiceRevokeStudioKeyProcedure, admins, Changes, 0, SelfLogged},
	{edgereelv1connect.StudioServiceListStudiosProcedure, readers, Reads, 0, 0},
	{edgereelv1connect.StudioServiceUploadChunkProcedure, pushers, Changes, 0, SameVoter | NotLogged},
	{edgereelv1connect.StudioServicePushProcedure, pushers, Changes, 0, SameVoter | Costly | SelfLogged},
	{edgereelv1connect.StudioServiceListReleasesProcedure, readers, Reads, 0, 0},
	{edgereelv1connect.StudioServiceGetReleaseProcedure, readers, Reads, 0, 0},
	{edgereelv1connect.StudioServiceListGameStopsProcedure, readers, Reads, 0, 0},
	{edgereelv1connect.StudioServiceGetBlobProcedure, readers, Reads, 0, Costly},
	{edgereelv1connect.StudioServiceMoveReleaseProcedure, admins, Changes, 0, SelfLogged},

	{edgereelv1connect.TrustServiceGetTrustProcedure, overseers, Reads, 0, Local},
	{edgereelv1connect.TrustServiceLoginProcedure, or(anyPermission, overseers, studios), Reads, 0, Local | PerOperator},
	{edgereelv1connect.TrustServiceIssueTokenProcedure, admins, Changes, 0, Local | SelfLogged},
	{edgereelv1connect.TrustServiceInviteProcedure, admins, Changes, 0, Local | SelfLogged},
	{edgereelv1connect.TrustServiceJoinProcedure, invited, Changes, 0, Local | SelfLogged},
	{edgereelv1connect.TrustServiceRotateProcedure, admins, Changes, 0, Local | SelfLogged},
	{edgereelv1connect.TrustServiceRevokeProcedure, or(admins, staffTokens), Changes, 0, Local | Urgent | SelfLogged},

	{edgereelv1connect.StaffServiceIssuePersonalTokenProcedure, or(admins, staffTokens), Changes, 0, Local | Urgent | SelfLogged},
	{edgereelv1connect.StaffServiceListTokensProcedure, or(overseers, staffTokens), Reads, 0, Costly | PerOperator},
	{edgereelv1connect.StaffServiceApprovePaymentProcedure, payments, Reads, 0, 0},
	{edgereelv1connect.StaffServiceRequireTokenApprovalsProcedure, admins, Changes, 0, SelfLogged},
	{edgereelv1connect.StaffServiceReadAuditLogProcedure, overseers, Reads, 0, Costly | PerOperator},
}

// Procedures lists every public call.
func Procedures() []Procedure {
	list := slices.Clone(procedures)
	for i := range list {
		list[i].Roles = slices.Clone(list[i].Roles)
	}
	return list
}

var accessByRequest = func() map[protoreflect.FullName]Access {
	access := map[protoreflect.FullName]Access{}
	for _, p := range procedures {
		found, err := protoregistry.GlobalFiles.FindDescriptorByName(protoreflect.FullName(strings.Replace(p.Path[1:], "/", ".", 1)))
		if method, ok := found.(protoreflect.MethodDescriptor); ok && err == nil {
			access[method.Input().FullName()] = p.Access
		}
	}
	return access
}()

// AccessOf returns the Access of the procedure that takes request, or "" if the
// message is not a request.
func AccessOf(request proto.Message) Access { return accessByRequest[proto.MessageName(request)] }

// FrameProcedure returns the procedure for a play stream method number, or "" if the
// number is unassigned.
func FrameProcedure(number uint32) string {
	for i := range procedures {
		if number != 0 && procedures[i].Frame == number {
			return procedures[i].Path
		}
	}
	return ""
}

// FrameMethod returns the play stream method number of a procedure, or 0 if the
// procedure is not available on the play stream.
func FrameMethod(procedure string) uint32 {
	for i := range procedures {
		if procedures[i].Path == procedure {
			return procedures[i].Frame
		}
	}
	return 0
}
