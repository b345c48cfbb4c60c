module github.com/edgereel/edgereel/tools/simdet

go 1.27.0
