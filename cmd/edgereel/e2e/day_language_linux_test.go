package e2e

import (
	"os"
	"path/filepath"
	"strings"
)

const daySpin = `"spin": "Γύρισε"`

// addLanguage translates one text of the template, and saves it with a byte order mark.
func (d *day) addLanguage() {
	path := filepath.Join(d.home, "language.json")
	for _, tag := range []string{"el", "ja"} {
		template := d.ok(d.run("operator", "show", "acme", "--language", tag))
		d.must(os.WriteFile(path, []byte("\ufeff"+strings.Replace(template, `"spin": "Spin"`, daySpin, 1)), 0o600))
		d.ok(d.run("operator", "set", "acme", "--language-file", path, "--reason", "new market"))
	}
	if shown := d.ok(d.run("operator", "set", "acme", "--remove-language", "ja", "--reason", "closed market")); shown != "language files of acme: el" {
		d.t.Errorf("%s: the removal printed %q", d.act, shown)
	}
	d.checkAddedLanguage()
}

func (d *day) checkAddedLanguage() {
	for _, operator := range dayBrands {
		if shown := d.ok(d.run("operator", "show", operator, "--language", "el-GR")); strings.Contains(shown, daySpin) != (operator == "acme") {
			d.t.Errorf("%s: the players of %s read\n%s", d.act, operator, shown)
		}
	}
}
