package wallet

import "strings"

// IsTestJurisdiction reports whether a brand with this jurisdiction may have money that nobody paid.
// The brand of a sandbox has the jurisdiction demo, which it keeps in a restored copy.
func IsTestJurisdiction(jurisdiction string) bool {
	return strings.EqualFold(jurisdiction, "TEST") || jurisdiction == "demo"
}
