package gateway

import (
	"context"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/token"
)

// AuditedOperator returns the only operator that the caller may audit, or "" if the caller's
// token is not limited.
func AuditedOperator(ctx context.Context) string {
	if claims := ClaimsOf(ctx); claims.Tenant() != token.TenantCluster {
		return claims.Operator
	}
	return ""
}

// checkTenant refuses a call that would show other tenants' data to an auditor of one
// operator. role is the role that admits the caller to the procedure.
func checkTenant(claims *token.Claims, role string, procedure *api.Procedure, request any) error {
	if claims.Tenant() == token.TenantCluster || role != token.RoleAuditor {
		return nil
	}
	status, _ := request.(*edgereelv1.StatusRequest)
	if status.GetWithMetrics() || !procedure.Has(api.PerOperator) {
		return api.Refuse("wrong_role", "the token is limited to operator %s, and this call is about the whole cluster", claims.Operator)
	}
	return nil
}
