package client_test

import (
	"bytes"
	"crypto/sha256"
	"sync"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
)

// These nodes ignore chunks that arrive out of order.
func TestPush_ALargeFileStaysWithItsNode(t *testing.T) {
	inMill(t, func(t *testing.T, c *client.Client, mills map[string]*mill, w *wire) {
		const sent = 9 << 20
		p, far := parcel(), mills["ap"]
		p.Module = bytes.Repeat([]byte("a table ..."), 1<<20)
		digest := digestOf(p.Module)
		far.partial[digest], far.busy = bytes.Clone(p.Module[:sent]), 2
		var outage sync.Once
		last, err := c.Studio("token").Push(t.Context(), p, func(m *edgereelv1.PushResponse) {
			if m.GetStage() == "upload" && m.GetDone() < sent {
				t.Errorf("the upload went back to %d", m.GetDone())
			}
			outage.Do(func() {
				w.kill("ap:1")
				time.AfterFunc(30*time.Second, func() { w.revive("ap:1") })
			})
		})
		if err != nil || last.GetRelease().GetReport() != "ap" || !bytes.Equal(far.blobs[digest], p.Module) {
			t.Fatalf("%v, %v", last, err)
		}
	})
}

// shrunkFile has lost its content since it was opened.
type shrunkFile struct{ bytes.Reader }

func (*shrunkFile) Size() int64      { return 100 }
func (*shrunkFile) Digest() [32]byte { return sha256.Sum256(nil) }

func TestPush_AnUnreadableFileIsNotRetried(t *testing.T) {
	inMill(t, func(t *testing.T, c *client.Client, mills map[string]*mill, _ *wire) {
		_, err := c.Studio("token").Push(t.Context(), client.Pushed{ModuleFile: &shrunkFile{}}, func(*edgereelv1.PushResponse) {})
		if client.EffectOf(err) != client.NotApplied || mills["eu"].pieces > 0 {
			t.Errorf("%v after %d chunks", err, mills["eu"].pieces)
		}
	})
}
