// Package bank has a correct and a faulty version of each operation.
package bank

import "sync"

type Account struct {
	mutex   sync.Mutex
	number  int
	balance int
}

func (a *Account) Balance() int {
	a.mutex.Lock()
	defer a.mutex.Unlock()
	return a.balance
}

func (a *Account) Withdraw(amount int) {
	a.mutex.Lock()
	defer a.mutex.Unlock()
	if a.balance >= amount {
		a.balance -= amount
	}
}

func (a *Account) WithdrawAfterCheck(amount int) {
	if a.Balance() < amount {
		return
	}
	a.mutex.Lock()
	a.balance -= amount
	a.mutex.Unlock()
}

func Transfer(from, to *Account) {
	first, second := from, to
	if first.number > second.number {
		first, second = second, first
	}
	move(first, second, from, to)
}

func TransferWithoutOrder(from, to *Account) {
	move(from, to, from, to)
}

func move(first, second, from, to *Account) {
	first.mutex.Lock()
	second.mutex.Lock()
	from.balance--
	to.balance++
	second.mutex.Unlock()
	first.mutex.Unlock()
}
