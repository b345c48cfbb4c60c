//go:build !unix

package dev

import "os"

func thaw(*os.Process) {}

func alive(pid int) bool {
	_, err := os.FindProcess(pid)
	return err == nil
}
