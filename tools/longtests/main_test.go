package main

import (
	"strings"
	"testing"
	"testing/fstest"
)

func TestLongTests(t *testing.T) {
	const plain = "package p; func TestPlain(t *T) { tier.CI(t); file.Size(); tier.Small(1, 2) }"
	for source, want := range map[string]string{
		`func TestA(t *T) { tier.Long(t) }`:                                       "TestA",
		`func TestA(t *T) { t.Run("", func(t *T) { tier.Long(t) }) }`:             "TestA",
		`func FuzzA(f *F) { run(a) }; func a() { b() }; func b() { tier.Soak() }`: "FuzzA",
		`func TestA(t *T) { c().play() }; func (C) play() { tier.Size[int]() }`:   "TestA",
		`var x, seeds = 1, tier.Size(1, 2); func TestA(t *T) { use(p.seeds) }`:    "TestA",
		`func TestMain(m *M) { seeds = tier.Size(1, 2) }`:                         "TestPlain",
		`func init() { seeds = tier.Size(1, 2) }`:                                 "TestPlain",
		`func BenchmarkA(b *B) { tier.Long(b) }`:                                  "",
	} {
		got, err := longTests(fstest.MapFS{"p/a_test.go": {Data: []byte("package p;" + source)}, "p/b_test.go": {Data: []byte(plain)}}, "p")
		if err != nil || strings.Join(got, " ") != want {
			t.Errorf("%s: got %v, %v; want %s", source, got, err, want)
		}
	}
}

func TestLongTests_RejectsWhatItCannotRead(t *testing.T) {
	root := fstest.MapFS{
		"renamed/a_test.go": {Data: []byte(`package p; import . "testkit/tier"`)},
		"broken/a_test.go":  {Data: []byte(`package p; func`)},
	}
	for _, dir := range []string{"renamed", "broken", "missing"} {
		if got, err := longTests(root, dir); err == nil {
			t.Errorf("%s: got %v and no error", dir, got)
		}
	}
}
