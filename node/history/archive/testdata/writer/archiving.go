package main

import "github.com/edgereel/edgereel/storage"

func init() {
	archiveNext = func(j *storage.Journal) error {
		ref, _ := j.FirstHere()
		return j.Archive(ref)
	}
}
