// Package ticker has a background task that may still be in flight when its owner stops it.
package ticker

import "time"

type Reporter struct {
	Reports chan int
	stop    chan bool
	stopped chan bool
}

func Start() *Reporter {
	r := &Reporter{make(chan int, 1000), make(chan bool), make(chan bool)}
	go r.run()
	return r
}

func (r *Reporter) run() {
	defer close(r.stopped)
	for count := 0; ; count++ {
		select {
		case <-time.After(7 * time.Millisecond):
			r.Reports <- count
		case <-r.stop:
			return
		}
	}
}

func (r *Reporter) Stop() {
	close(r.stop)
	<-r.stopped
	close(r.Reports)
}

func (r *Reporter) StopWithoutWaiting() {
	close(r.stop)
	close(r.Reports)
	<-r.stopped
}
