package arch

import (
	"slices"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/testkit/tier"
)

// The SQL drivers are slow to compile and link, so only the analytics service may use them.
func TestSQLDrivers_StayInTheAnalyticsService(t *testing.T) {
	tier.CI(t)
	usesDriver := func(patterns ...string) bool {
		packages, err := goList(t.Context(), root(t), append([]string{"-deps"}, patterns...)...)
		if err != nil {
			t.Fatal(err)
		}
		return slices.ContainsFunc(packages, func(p goPackage) bool {
			return strings.HasPrefix(p.ImportPath, "modernc.org/") || strings.HasPrefix(p.ImportPath, "github.com/jackc/")
		})
	}
	if !usesDriver("./analytics/sqlstore") {
		t.Error("the test does not recognize the drivers")
	}
	if usesDriver("./node/...", "./chaos/...", "./cmd/internal/cli", "./cmd/internal/dev") {
		t.Error("node, chaos, cli or dev imports a SQL driver")
	}
}
