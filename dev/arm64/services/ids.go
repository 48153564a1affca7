// Issues ids from a counter on disk. Each reply also has the time and a random number.
package main

import (
	"fmt"
	"log"
	"math/rand"
	"net/http"
	"os"
	"sync"
	"time"
)

func main() {
	file, err := os.OpenFile("/data/ids", os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o644)
	if err != nil {
		log.Fatal(err)
	}
	var lock sync.Mutex
	log.Fatal(http.ListenAndServe(":80", http.HandlerFunc(func(reply http.ResponseWriter, _ *http.Request) {
		lock.Lock()
		defer lock.Unlock()
		file.WriteString("x")
		file.Sync()
		count, _ := file.Seek(0, 1)
		fmt.Fprintf(reply, `"%s %d %d %d"`, os.Getenv("HOSTNAME"), count, time.Now().UnixNano(), rand.Int())
	})))
}
