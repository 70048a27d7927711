// Second solutions of all exercises. The arguments are the exercise, and at most one bug or "patient".
//
// A language model wrote them and their bugs from the tasks and the starter code, before it saw the tests.
package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"math/rand"
	"os"
	"time"
)

// M is the body of an outgoing message.
type M map[string]any

// Request is what a client sent. Client and Via lead the reply back to it.
type Request struct {
	Type, Client, Via                             string
	ID                                            int `json:"msg_id"`
	Key                                           *int
	Value, From, To, Group, Token, Delta, Message int
	Hops                                          int
	Echo                                          any
	Txn                                           [][3]any
}

// Solution gets requests of clients, messages of other nodes, and ten ticks a second.
type Solution interface {
	request(Request)
	message(sender, kind string, body []byte)
	tick()
}

var (
	own    string
	all    []string
	groups [][]string
	ticks  int
)

// is returns whether the second argument names this variant.
func is(variant string) bool { return len(os.Args) > 2 && os.Args[2] == variant }

// pace returns a number of ticks. A patient solution is correct, too.
func pace(usual, patient int) int {
	if is("patient") {
		return patient
	}
	return usual
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func decode[T any](text []byte) (value T) {
	check(json.Unmarshal(text, &value))
	return value
}

func send(to string, body M) {
	fmt.Println(string(must(json.Marshal(M{"src": own, "dest": to, "body": body}))))
}

func forward(to string, r Request) {
	r.Hops++
	send(to, M{"type": "forward", "request": r})
}

func (r Request) reply(body M) {
	body["in_reply_to"] = r.ID
	if r.Via == own {
		send(r.Client, body)
	} else {
		send(r.Via, M{"type": "relay", "client": r.Client, "reply": body})
	}
}

func failure(code int) M { return M{"type": "error", "code": code, "text": "refused"} }

// access applies a read, a write or a cas, and returns the reply.
func access(store map[int]int, kind string, key, from, to int) M {
	value, exists := store[key]
	switch {
	case kind != "write" && !exists:
		return failure(20)
	case kind == "read":
		return M{"type": "read_ok", "value": value}
	case kind == "cas" && value != from:
		return failure(22)
	}
	store[key] = to
	return M{"type": kind + "_ok"}
}

func syncDirectory() {
	directory := must(os.Open("."))
	check(directory.Sync())
	directory.Close()
}

func save(state any) {
	file := must(os.Create("state.new"))
	must(file.Write(must(json.Marshal(state))))
	check(file.Sync())
	file.Close()
	check(os.Rename("state.new", "state"))
	if !is("directory-not-synced") {
		syncDirectory()
	}
}

func load(state any) bool {
	text, err := os.ReadFile("state")
	return err == nil && json.Unmarshal(text, state) == nil
}

func handle(solution Solution, line []byte) Solution {
	message := decode[struct {
		Src  string
		Body json.RawMessage
	}](line)
	body := decode[struct {
		Type, Client string
		ID           int      `json:"msg_id"`
		Own          string   `json:"node_id"`
		All          []string `json:"node_ids"`
		Groups       [][]string
		Request      Request
		Reply        M
	}](message.Body)
	switch {
	case body.Type == "init":
		own, all, groups = body.Own, body.All, body.Groups
		rand.Seed(time.Now().UnixNano() + int64(own[1]))
		send(message.Src, M{"type": "init_ok", "in_reply_to": body.ID})
		return map[string]func() Solution{
			"basics": newBasics, "two-phase-commit": newTransactions, "fenced-lock": newLock,
			"raft-kv": newStore, "sharded-kv": newShards,
		}[os.Args[1]]()
	case solution == nil:
	case body.Type == "relay":
		send(body.Client, body.Reply)
	case body.Type == "forward":
		solution.request(body.Request)
	case message.Src[0] == 'c':
		r := decode[Request](message.Body)
		r.Client, r.Via = message.Src, own
		solution.request(r)
	default:
		solution.message(message.Src, body.Type, message.Body)
	}
	return solution
}

func main() {
	lines := make(chan []byte)
	go func() {
		input := bufio.NewReader(os.Stdin)
		for {
			line, err := input.ReadBytes('\n')
			if err != nil {
				os.Exit(0)
			}
			lines <- line
		}
	}()
	var solution Solution
	for clock := time.Tick(100 * time.Millisecond); ; {
		select {
		case line := <-lines:
			solution = handle(solution, line)
		case <-clock:
			if ticks++; solution != nil {
				solution.tick()
			}
		}
	}
}
