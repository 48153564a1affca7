package bank

import (
	"os"
	"testing"
	"time"
)

func together(first, second func()) {
	done := make(chan bool)
	for _, work := range []func(){first, second} {
		work := work
		go func() {
			work()
			done <- true
		}()
	}
	<-done
	<-done
}

func withdrawTwice(t *testing.T, withdraw func(*Account, int)) {
	account := &Account{balance: 100}
	together(func() { withdraw(account, 100) }, func() { withdraw(account, 100) })
	if account.balance != 0 {
		t.Fatalf("the balance is %d", account.balance)
	}
}

func transferBothWays(transfer func(from, to *Account)) {
	a, b := &Account{number: 1}, &Account{number: 2}
	together(func() { transfer(a, b) }, func() { transfer(b, a) })
}

func awaitBalance(t *testing.T, timeout time.Duration) {
	result := make(chan int, 1)
	go func() { result <- new(Account).Balance() }()
	select {
	case <-result:
	case <-time.After(timeout):
		t.Fatal("timed out")
	}
}

func TestCorrectWithdrawal(t *testing.T) { withdrawTwice(t, (*Account).Withdraw) }
func TestCorrectTransfer(t *testing.T)   { transferBothWays(Transfer) }
func TestCorrectTimeout(t *testing.T)    { awaitBalance(t, 10*time.Second) }

func TestFaultyWithdrawal(t *testing.T) { withdrawTwice(t, (*Account).WithdrawAfterCheck) }
func TestFaultyTransfer(t *testing.T)   { transferBothWays(TransferWithoutOrder) }
func TestFaultyTimeout(t *testing.T)    { awaitBalance(t, 3*time.Millisecond) }

func TestBroken(t *testing.T) {
	os.WriteFile("left-over.txt", nil, 0o644)
	t.Fatal("always")
}

func TestNeedsLinux(t *testing.T) {
	if _, err := os.Stat("/sys/kernel"); err != nil {
		t.Fatal(err)
	}
}

func TestSkipped(t *testing.T) { t.Skip() }
