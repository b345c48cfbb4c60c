package flags

import (
	"strings"
	"testing"
)

func TestRefuseEmpty(t *testing.T) {
	for line, refused := range map[string]bool{
		"verify|--signer|": true, "verify|--signer=": true, "access||--networks|any": true, "|": true, "show|--reason=a|": true, "par|-o|": true,
		"verify|--signer|ab": false, "launch|--lobby-url||--reason=": false, "login|YQ==": false, "launch|--token=YQ=": false, "login|a=": false,
	} {
		if err := RefuseEmpty(strings.Split(line, "|")); (err != nil) != refused {
			t.Errorf("%q returned %v", line, err)
		}
	}
}
