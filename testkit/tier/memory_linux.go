package tier

import "syscall"

// memoryRoot returns a memory file system with room for the tests' files.
// Containers often limit /dev/shm to 64 MiB, which is too little.
func memoryRoot() (dir string, found bool) {
	const root, neededBytes = "/dev/shm", 4 << 30
	var fs syscall.Statfs_t
	err := syscall.Statfs(root, &fs)
	return root, err == nil && fs.Bavail*uint64(fs.Bsize) >= neededBytes
}
