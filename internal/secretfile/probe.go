package secretfile

import (
	"cmp"
	"context"
	"slices"
	"sync"
)

// Answer is what a provider did when it was asked to unwrap.
type Answer struct {
	Provider Provider
	Err      error
}

// File is how a file lies on the disk.
type File struct {
	Path string
	// Answers has one for each of its providers: none if it is plain or missing.
	Answers []Answer
	// Err says why its providers are not known.
	Err error
}

// Locked tells a file that a process which starts now could not unwrap.
func (f File) Locked() bool {
	return f.Err != nil || len(f.Answers) > 0 && !slices.ContainsFunc(f.Answers, func(a Answer) bool { return a.Err == nil })
}

// Probe has every provider unwrap now, all at once and whatever this process remembers. The
// canaries are the data keys of the files themselves: nothing else shows that a node would
// start. One that several files share is asked for once.
func Probe(ctx context.Context, paths []string) []File {
	files := make([]File, len(paths))
	asks := map[string]func() ([]byte, error){}
	var all sync.WaitGroup
	for i, path := range paths {
		e, err := load(path)
		files[i] = File{Path: path, Err: err}
		if e == nil {
			continue
		}
		files[i].Answers = make([]Answer, len(e.Slots))
		for k, s := range e.Slots {
			ask := asks[s.id()]
			if ask == nil {
				ask = sync.OnceValues(func() ([]byte, error) { return e.ask(ctx, s) })
				asks[s.id()] = ask
			}
			all.Go(func() {
				key, err := ask()
				if err == nil {
					_, err = e.open(key)
				}
				files[i].Answers[k] = Answer{s.provider(), err}
			})
		}
	}
	all.Wait()
	return files
}

// ByProvider has one answer for each provider: its first failure, if it has any.
func ByProvider(files []File) (answers []Answer) {
	for _, f := range files {
		for _, a := range f.Answers {
			if i := slices.IndexFunc(answers, func(known Answer) bool { return known.Provider == a.Provider }); i >= 0 {
				answers[i].Err = cmp.Or(answers[i].Err, a.Err)
			} else {
				answers = append(answers, a)
			}
		}
	}
	return answers
}
