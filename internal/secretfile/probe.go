package secretfile

import (
	"cmp"
	"context"
	"slices"
	"sync"
)

// Answer is the result of asking one provider to unwrap a key.
type Answer struct {
	Provider Provider
	Err      error
}

// File is the result of probing one file.
type File struct {
	Path string
	// Answers has one element per provider. It is empty if the file is missing or not
	// wrapped.
	Answers []Answer
	// Err is set if the file could not be read or parsed.
	Err error
}

// Locked reports whether a newly started process would fail to unwrap the file.
func (f File) Locked() bool {
	return f.Err != nil || len(f.Answers) > 0 && !slices.ContainsFunc(f.Answers, func(a Answer) bool { return a.Err == nil })
}

// Probe asks every provider to unwrap its data keys, concurrently and bypassing the
// cache. It uses the files' real data keys, because only that proves that the node
// could restart. A data key that several files share is requested once.
func Probe(ctx context.Context, paths []string) []File {
	files := make([]File, len(paths))
	asks := map[string]func() ([]byte, error){}
	var all sync.WaitGroup
	for i, path := range paths {
		if files[i] = (File{Path: path, Err: ctx.Err()}); ctx.Err() != nil {
			continue
		}
		e, err := load(ctx, path)
		if files[i].Err = err; e == nil {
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

// ByProvider returns one result per provider, with its first failure, if any.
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
