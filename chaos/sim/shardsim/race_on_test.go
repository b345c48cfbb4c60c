//go:build race

package shardsim_test

const raceDetector = true
