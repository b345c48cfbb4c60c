package storage

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"github.com/edgereel/edgereel/storage/internal/disk"
	"github.com/edgereel/edgereel/storage/memfs"
	"github.com/edgereel/edgereel/testkit/tier"
)

// pausedFolder stops the first look into a log's folder, which is the first thing that
// the making of a node file does.
type pausedFolder struct {
	disk.Dir
	looked, goOn chan struct{}
}

func (p *pausedFolder) List() ([]string, error) {
	names, err := p.Dir.List()
	select {
	case <-p.looked:
	default:
		close(p.looked)
		<-p.goOn
	}
	return names, err
}

// TestOpen_TwoFirstStarts: two processes begin on one new folder. The one that comes
// later is refused, and what the other has voted stays.
func TestOpen_TwoFirstStarts(t *testing.T) {
	tier.CI(t)
	for _, kind := range []LogKind{LogBolt, LogSegments} {
		t.Run(kind.String(), func(t *testing.T) {
			cfg := Config{Dir: t.TempDir(), Cluster: "c", Node: "n", Log: kind}
			late := cfg
			folder := &pausedFolder{disk.Dir(cfg.logDir()), make(chan struct{}), make(chan struct{})}
			late.LogFS = folder
			refused := make(chan error, 1)
			go func() {
				s, err := Open(late)
				if err == nil {
					err = errors.Join(errors.New("both have the folder"), s.Close())
				}
				refused <- err
			}()
			<-folder.looked
			first, err := Open(cfg)
			if err != nil {
				t.Fatal(err)
			}
			voted := first.Group(1).Set([]byte("LastVoteCand"), []byte("x"))
			close(folder.goOn)
			if voted != nil {
				t.Fatal(voted)
			}
			if err := <-refused; !errors.Is(err, ErrLocked) {
				t.Errorf("the second start: %v", err)
			}
			if err := first.Close(); err != nil {
				t.Fatal(err)
			}
			again, err := Open(cfg)
			if err != nil {
				t.Fatal(err)
			}
			if vote, err := again.Group(1).Get([]byte("LastVoteCand")); err != nil || string(vote) != "x" {
				t.Errorf("the vote is %q, %v", vote, err)
			}
			if err := again.Close(); err != nil {
				t.Error(err)
			}
			if left, _ := filepath.Glob(filepath.Join(cfg.Dir, nodeFileName+newSuffix+"*")); len(left) > 0 {
				t.Errorf("left behind: %v", left)
			}
		})
	}
}

// TestLoadSettled: a vote was written, and the sync of the page that names it failed. The
// next process sees the vote, so a power loss cannot take that page back any more: the
// pages that the one before it names are written over from now on.
func TestLoadSettled(t *testing.T) {
	cfg := Config{Dir: t.TempDir(), Cluster: "c", Node: "n", Log: LogSegments}
	s, err := Open(cfg)
	if err != nil {
		t.Fatal(err)
	}
	var files [2][]byte // before the vote and after it
	for i := range files {
		if err := s.Group(1).SetUint64([]byte("CurrentTerm"), uint64(i+1)); err != nil {
			t.Fatal(err)
		}
		if files[i], err = os.ReadFile(filepath.Join(cfg.Dir, nodeFileName)); err != nil {
			t.Fatal(err)
		}
	}
	s.Abandon()

	metas := 2 * os.Getpagesize()
	fs := memfs.New()
	fs.Put("node", append(bytes.Clone(files[0][:metas]), files[1][metas:]...))
	f, err := fs.Open("node", false)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := f.WriteAt(files[1][:metas], 0); err != nil {
		t.Fatal(err)
	}
	fs.SetFault(func(what, _ string) (bool, bool) { return what == "sync", false })
	if f.Sync() == nil {
		t.Fatal("the sync did not fail")
	}
	fs.SetFault(nil)
	if _, err := loadSettled(f, int64(len(files[1]))); err != nil {
		t.Fatal(err)
	}
	if b := fs.Crash(rand.New(rand.NewPCG(1, 1))).Bytes("node"); !bytes.Equal(b, files[1]) {
		t.Error("a power loss takes back the page that was seen")
	}
}

// TestClaim_OtherWasFaster: the process that has the folder has removed the unfinished
// file of this one. The lock tells who may go on, not the missing file.
func TestClaim_OtherWasFaster(t *testing.T) {
	cfg := Config{Dir: t.TempDir(), Cluster: "c", Node: "n"}
	s, err := Open(cfg)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = s.Close() }()
	path := filepath.Join(cfg.Dir, nodeFileName)
	if err := claim(path+newSuffix+"-1", path); err != nil {
		t.Error(err)
	}
	if err := claim(path+newSuffix+"-1", path+"2"); err == nil {
		t.Error("a file that nobody has made is called made")
	}
}
