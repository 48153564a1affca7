// Accounts in PostgreSQL. With BUG=lost-update, a transfer reads the balances without locking them.
package main

import (
	"database/sql"
	"encoding/json"
	"errors"
	"log"
	"net/http"
	"os"

	_ "github.com/lib/pq"
)

var errInsufficient = errors.New("insufficient funds")

func transfer(db *sql.DB, from, to, amount int) error {
	tx, err := db.Begin()
	if err != nil {
		return err
	}
	defer tx.Rollback()
	query := "SELECT balance FROM accounts WHERE id = $1 FOR UPDATE"
	if os.Getenv("BUG") == "lost-update" {
		query = "SELECT balance FROM accounts WHERE id = $1"
	}
	changes := map[int]int{from: -amount, to: amount}
	for _, id := range []int{min(from, to), max(from, to)} {
		var balance int
		if err := tx.QueryRow(query, id).Scan(&balance); err != nil {
			return err
		}
		if balance+changes[id] < 0 {
			return errInsufficient
		}
		if _, err := tx.Exec("UPDATE accounts SET balance = $2 WHERE id = $1", id, balance+changes[id]); err != nil {
			return err
		}
	}
	return tx.Commit()
}

func main() {
	db, err := sql.Open("postgres", os.Getenv("DATABASE_URL")+"?sslmode=disable")
	if err != nil {
		log.Fatal(err)
	}
	db.SetMaxIdleConns(10)
	http.HandleFunc("GET /accounts", func(w http.ResponseWriter, r *http.Request) {
		var balances []byte
		if err := db.QueryRow("SELECT json_object_agg(id, balance) FROM accounts").Scan(&balances); err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
			return
		}
		w.Write(balances)
	})
	http.HandleFunc("POST /transfers", func(w http.ResponseWriter, r *http.Request) {
		var body struct{ From, To, Amount int }
		err := json.NewDecoder(r.Body).Decode(&body)
		if err == nil {
			err = transfer(db, body.From, body.To, body.Amount)
		}
		if errors.Is(err, errInsufficient) {
			w.WriteHeader(http.StatusConflict)
		} else if err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
		}
	})
	log.Fatal(http.ListenAndServe(":"+os.Getenv("PORT"), nil))
}
