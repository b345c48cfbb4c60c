package gateway

import (
	"context"
	"slices"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/api/token"
)

// forLimitedAuditors lists the procedures that an auditor of one operator may call. Each
// filters its response by [AuditedOperator], or returns nothing about any operator. A new
// procedure is closed to such an auditor until it is listed.
var forLimitedAuditors = []string{
	edgereelv1connect.AuditServiceGetShardsProcedure,
	edgereelv1connect.AuditServiceHashAtProcedure,
	edgereelv1connect.AuditServiceReadJournalProcedure,
	edgereelv1connect.AuditServiceReplayProcedure,
	edgereelv1connect.BrandServiceGetBrandProcedure,
	edgereelv1connect.BrandServiceListBrandsProcedure,
	edgereelv1connect.ClusterServiceStatusProcedure,
	edgereelv1connect.PlacementServiceGetPlacementProcedure,
	edgereelv1connect.ReportServiceGetRevenueProcedure,
	edgereelv1connect.ReportServiceGetReturnsProcedure,
	edgereelv1connect.ReportServiceGetLiabilityProcedure,
	edgereelv1connect.ReportServiceListLargeWinsProcedure,
	edgereelv1connect.ReportServiceGetReconciliationProcedure,
	edgereelv1connect.ReportServiceListTransactionsProcedure,
	edgereelv1connect.ReportServiceListRoundsProcedure,
	edgereelv1connect.ReportServiceGetRoundProcedure,
	edgereelv1connect.FeedServiceDescribeFeedProcedure,
	edgereelv1connect.FeedServiceFollowProcedure,
	edgereelv1connect.StaffServiceListTokensProcedure,
	edgereelv1connect.StaffServiceReadAuditLogProcedure,
	edgereelv1connect.TrustServiceLoginProcedure,
}

// AuditedOperator returns the only operator that the caller may audit, or "" if the caller's
// token is not limited.
func AuditedOperator(ctx context.Context) string {
	if claims := ClaimsOf(ctx); claims.Subject != "" {
		return claims.Operator
	}
	return ""
}

// checkTenant refuses a call that would show other tenants' data to an auditor of one
// operator. role is the role that admits the caller to the procedure.
func checkTenant(claims *token.Claims, role, procedure string, request any) error {
	if claims.Subject == "" || role != RoleAuditor {
		return nil
	}
	status, _ := request.(*edgereelv1.StatusRequest)
	if status.GetWithMetrics() || !slices.Contains(forLimitedAuditors, procedure) {
		return api.Refuse("wrong_role", "the token is limited to operator %s, and this call is about the whole cluster", claims.Operator)
	}
	return nil
}
