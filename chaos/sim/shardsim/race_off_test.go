//go:build !race

package shardsim_test

// raceDetector says that everything takes many times as long.
const raceDetector = false
