package ticker

import (
	"math/rand"
	"testing"
	"time"
)

func stopLater(stop func(*Reporter)) {
	reporter := Start()
	time.Sleep(time.Second + time.Duration(rand.Intn(1000))*time.Millisecond)
	stop(reporter)
}

func TestCorrectStop(t *testing.T) { stopLater((*Reporter).Stop) }
func TestFaultyStop(t *testing.T)  { stopLater((*Reporter).StopWithoutWaiting) }
