// Package pipeline checks that a stalled goroutine keeps its registers and its objects, while others collect garbage and grow their stacks.
package pipeline

import (
	"bufio"
	"fmt"
	"net"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
)

type node struct {
	next  *node
	value float64
	_     [200]byte
}

var created atomic.Int64

//go:noinline
func build(depth int, value float64, next *node) *node {
	head := &node{next: next, value: value}
	created.Add(1)
	if depth == 1 {
		return head
	}
	return build(depth-1, value+0.5, head)
}

func TestCorrectCollection(t *testing.T) {
	var workers sync.WaitGroup
	for i := 0; i < 3; i++ {
		workers.Add(1)
		go func() {
			defer workers.Done()
			sum := 0.0
			list := build(20, 1, nil)
			runtime.GC()
			build(20, -7, nil)
			for ; list != nil; list = list.next {
				sum += list.value
			}
			if sum != 115 {
				t.Errorf("the sum is %v", sum)
			}
		}()
	}
	workers.Wait()
}

func TestCorrectEcho(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	go func() {
		connection, _ := listener.Accept()
		for lines := bufio.NewScanner(connection); lines.Scan(); {
			fmt.Fprintln(connection, lines.Text())
		}
	}()
	connection, _ := net.Dial("tcp", listener.Addr().String())
	defer connection.Close()
	fmt.Fprintln(connection, "one")
	fmt.Fprintln(connection, "two")
	var first, second string
	if fmt.Fscan(connection, &first, &second); first+second != "onetwo" {
		t.Fatal(first, second)
	}
}
