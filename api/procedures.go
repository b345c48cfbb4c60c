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

// Procedure describes one public RPC. The gateway uses it for authorization, the play
// stream for method numbers, and the client to decide whether a call with a lost
// response may have taken effect.
type Procedure struct {
	// Path is the URL path, such as "/edgereel.v1.PlayerService/Play".
	Path string
	// Roles lists the roles that may call the procedure. A token needs one of them.
	Roles  []string
	Access Access
	// Frame is the method number on the play stream, or 0 if there is none. Numbers
	// are never reused.
	Frame uint32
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

var (
	players   = []string{token.RolePlayer}
	operators = []string{token.RoleOperator}
	auditors  = []string{token.RoleAuditor}
	followers = []string{token.RoleAuditor, token.RoleOperator}
	admins    = []string{token.RoleAdmin}
	visitors  = []string{token.RoleOperator, token.RolePlayer}
	managers  = []string{token.RoleAdmin, token.RoleOperator}
	pushers   = []string{token.RoleStudio, token.RoleAdmin}
	holders   = []string{token.RoleOperator, token.RoleAuditor, token.RoleAdmin, token.RoleStudio}
	overseers = []string{token.RoleAuditor, token.RoleAdmin}
	launching = []string{token.RoleLaunch}
	analysts  = []string{token.RoleAuditor, token.RoleOperator}
	partners  = []string{token.RoleAuditor, token.RoleOperator, token.RoleStudio}
	invited   = []string{token.RoleJoin}
	readers   = []string{token.RoleStudio, token.RoleAdmin, token.RoleAuditor}

	backOffice = []string{token.RoleAdmin, token.RoleOperator, token.RoleAuditor}
)

var procedures = []Procedure{
	{edgereelv1connect.PlayerServiceGetWalletProcedure, players, Reads, 1},
	{edgereelv1connect.PlayerServiceListGamesProcedure, visitors, Reads, 2},
	{edgereelv1connect.PlayerServiceOpenSessionProcedure, players, Keyed, 3},
	{edgereelv1connect.PlayerServicePlayProcedure, players, Keyed, 4},
	{edgereelv1connect.PlayerServiceLookUpStepProcedure, players, Reads, 5},
	{edgereelv1connect.PlayerServiceCloseSessionProcedure, players, Keyed, 6},

	{edgereelv1connect.LobbyServiceWatchWalletProcedure, players, Reads, 7},
	{edgereelv1connect.LobbyServiceGetModuleProcedure, players, Reads, 0},

	{edgereelv1connect.LaunchServiceLaunchProcedure, operators, Reads, 0},
	{edgereelv1connect.LaunchServiceRedeemProcedure, launching, Keyed, 0},
	{edgereelv1connect.LaunchServiceRenewProcedure, players, Reads, 0},

	{edgereelv1connect.OperatorServiceOpenWalletProcedure, operators, Changes, 0},
	{edgereelv1connect.OperatorServiceGetWalletProcedure, operators, Reads, 16},
	{edgereelv1connect.OperatorServiceDepositProcedure, operators, Keyed, 17},
	{edgereelv1connect.OperatorServiceWithdrawProcedure, operators, Keyed, 18},
	{edgereelv1connect.OperatorServiceReverseProcedure, operators, Keyed, 19},
	{edgereelv1connect.OperatorServiceChargebackProcedure, operators, Keyed, 0},
	{edgereelv1connect.OperatorServiceIssuePlayerTokenProcedure, operators, Reads, 0},
	{edgereelv1connect.OperatorServiceLookUpTransactionProcedure, operators, Reads, 0},
	{edgereelv1connect.OperatorServiceGetStatementProcedure, operators, Reads, 0},
	{edgereelv1connect.OperatorServiceBlockPlayerProcedure, operators, Changes, 0},
	{edgereelv1connect.OperatorServiceUnblockPlayerProcedure, operators, Changes, 0},
	{edgereelv1connect.OperatorServiceListOpenRoundsProcedure, operators, Reads, 0},
	{edgereelv1connect.OperatorServiceResolveRoundProcedure, operators, Changes, 0},
	{edgereelv1connect.OperatorServiceFreezeRoundProcedure, operators, Changes, 0},
	{edgereelv1connect.OperatorServiceSetGameProcedure, admins, Changes, 0},
	{edgereelv1connect.OperatorServiceSetOperatorProcedure, admins, Changes, 0},
	{edgereelv1connect.OperatorServiceConfirmClocksProcedure, admins, Changes, 0},

	{edgereelv1connect.BrandServiceSetBrandProcedure, managers, Changes, 0},
	{edgereelv1connect.BrandServiceGetBrandProcedure, backOffice, Reads, 0},
	{edgereelv1connect.BrandServiceListBrandsProcedure, backOffice, Reads, 0},

	{edgereelv1connect.AccessServiceGetAccessProcedure, managers, Reads, 0},
	{edgereelv1connect.AccessServiceUpdateAccessProcedure, managers, Changes, 0},

	{edgereelv1connect.PromotionServiceGrantFreeRoundsProcedure, operators, Keyed, 0},
	{edgereelv1connect.PromotionServiceListFreeRoundsProcedure, operators, Reads, 0},
	{edgereelv1connect.PromotionServiceCancelFreeRoundsProcedure, operators, Keyed, 0},

	{edgereelv1connect.ProtectionServiceListBlocksProcedure, operators, Reads, 0},
	{edgereelv1connect.ProtectionServiceSetLimitsProcedure, operators, Changes, 0},

	{edgereelv1connect.AuditServiceGetShardsProcedure, auditors, Reads, 0},
	{edgereelv1connect.AuditServiceHashAtProcedure, overseers, Reads, 0},
	{edgereelv1connect.AuditServiceReadJournalProcedure, auditors, Reads, 0},
	{edgereelv1connect.AuditServiceReplayProcedure, auditors, Reads, 0},

	{edgereelv1connect.FeedServiceFollowProcedure, followers, Reads, 0},
	{edgereelv1connect.FeedServiceDescribeFeedProcedure, followers, Reads, 0},

	{edgereelv1connect.ClusterServiceStatusProcedure, overseers, Reads, 0},
	{edgereelv1connect.ClusterServiceAddVoterProcedure, admins, Changes, 0},
	{edgereelv1connect.ClusterServiceRemoveVoterProcedure, admins, Changes, 0},
	{edgereelv1connect.ClusterServiceDrainProcedure, admins, Changes, 0},
	{edgereelv1connect.HistoryServiceWriteOffProcedure, admins, Changes, 0},
	{edgereelv1connect.PlacementServiceGetPlacementProcedure, overseers, Reads, 0},
	{edgereelv1connect.PlacementServicePlanRebalanceProcedure, admins, Reads, 0},
	{edgereelv1connect.PlacementServiceRebalanceProcedure, admins, Changes, 0},
	{edgereelv1connect.PlacementServiceCancelRebalanceProcedure, admins, Changes, 0},

	{edgereelv1connect.UpgradeServiceHoldProcedure, admins, Changes, 0},

	{edgereelv1connect.TelemetryServiceGetTelemetryProcedure, overseers, Reads, 0},

	{edgereelv1connect.ReportServiceGetRevenueProcedure, partners, Reads, 0},
	{edgereelv1connect.ReportServiceGetReturnsProcedure, partners, Reads, 0},
	{edgereelv1connect.ReportServiceGetLiabilityProcedure, analysts, Reads, 0},
	{edgereelv1connect.ReportServiceListLargeWinsProcedure, analysts, Reads, 0},
	{edgereelv1connect.ReportServiceGetReconciliationProcedure, analysts, Reads, 0},
	{edgereelv1connect.ReportServiceListTransactionsProcedure, analysts, Reads, 0},
	{edgereelv1connect.ReportServiceListRoundsProcedure, analysts, Reads, 0},
	{edgereelv1connect.ReportServiceGetRoundProcedure, analysts, Reads, 0},

	{edgereelv1connect.TrafficServiceListTrafficBlocksProcedure, admins, Reads, 0},
	{edgereelv1connect.TrafficServiceLiftTrafficBlocksProcedure, admins, Changes, 0},

	{edgereelv1connect.BackupServiceGetBackupProcedure, overseers, Reads, 0},
	{edgereelv1connect.BackupServiceBackUpNowProcedure, admins, Changes, 0},

	{edgereelv1connect.StudioServiceAddStudioKeyProcedure, admins, Changes, 0},
	{edgereelv1connect.StudioServiceRevokeStudioKeyProcedure, admins, Changes, 0},
	{edgereelv1connect.StudioServiceListStudiosProcedure, readers, Reads, 0},
	{edgereelv1connect.StudioServiceUploadChunkProcedure, pushers, Changes, 0},
	{edgereelv1connect.StudioServicePushProcedure, pushers, Changes, 0},
	{edgereelv1connect.StudioServiceListReleasesProcedure, readers, Reads, 0},
	{edgereelv1connect.StudioServiceGetReleaseProcedure, readers, Reads, 0},
	{edgereelv1connect.StudioServiceGetBlobProcedure, readers, Reads, 0},
	{edgereelv1connect.StudioServiceMoveReleaseProcedure, admins, Changes, 0},

	{edgereelv1connect.TrustServiceGetTrustProcedure, overseers, Reads, 0},
	{edgereelv1connect.TrustServiceLoginProcedure, holders, Reads, 0},
	{edgereelv1connect.TrustServiceIssueTokenProcedure, admins, Changes, 0},
	{edgereelv1connect.TrustServiceInviteProcedure, admins, Changes, 0},
	{edgereelv1connect.TrustServiceJoinProcedure, invited, Changes, 0},
	{edgereelv1connect.TrustServiceRotateProcedure, admins, Changes, 0},
	{edgereelv1connect.TrustServiceRevokeProcedure, admins, Changes, 0},

	{edgereelv1connect.StaffServiceIssuePersonalTokenProcedure, admins, Changes, 0},
	{edgereelv1connect.StaffServiceListTokensProcedure, overseers, Reads, 0},
	{edgereelv1connect.StaffServiceApprovePaymentProcedure, operators, Reads, 0},
	{edgereelv1connect.StaffServiceRequireTokenApprovalsProcedure, admins, Changes, 0},
	{edgereelv1connect.StaffServiceReadAuditLogProcedure, overseers, Reads, 0},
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
