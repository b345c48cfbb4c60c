package config

import "testing"

// A configuration that switches faults on starts no other build.
func TestFaults_Validate(t *testing.T) {
	for _, enabled := range []bool{false, true} {
		v := &checks{}
		Config{Faults: Faults{Enabled: enabled}}.validateFaults(v)
		if refused := len(v.problems) > 0; refused != enabled {
			t.Errorf("enabled %t: %v", enabled, v.problems)
		}
	}
}
