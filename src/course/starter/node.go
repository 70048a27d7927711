// A node. It answers `init`; README.md says which other requests it must handle.
package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"os"
	"time"
)

// Body is the payload of a message. Its numbers have type float64.
type Body map[string]any

type Message struct {
	Src  string `json:"src"`
	Dest string `json:"dest"`
	Body Body   `json:"body"`
}

// The name of this node, and the names of all nodes.
var own string
var all []any

func send(to string, body Body) {
	line, err := json.Marshal(Message{own, to, body})
	if err != nil {
		panic(err)
	}
	fmt.Println(string(line))
}

func answer(sender string, request, body Body) {
	body["in_reply_to"] = request["msg_id"]
	send(sender, body)
}

// handle is called for each message.
func handle(sender string, body Body) {
	switch body["type"] {
	case "init":
		own, all = body["node_id"].(string), body["node_ids"].([]any)
		answer(sender, body, Body{"type": "init_ok"})
	}
}

// tick is called ten times a second.
func tick() {
}

func listen(messages chan<- Message) {
	input := bufio.NewReader(os.Stdin)
	for {
		line, err := input.ReadBytes('\n')
		if err != nil {
			close(messages)
			return
		}
		var message Message
		if err := json.Unmarshal(line, &message); err != nil {
			panic(err)
		}
		messages <- message
	}
}

func main() {
	messages := make(chan Message)
	go listen(messages)
	ticks := time.Tick(100 * time.Millisecond)
	for {
		select {
		case message, isOpen := <-messages:
			if !isOpen {
				return
			}
			handle(message.Src, message.Body)
		case <-ticks:
			tick()
		}
	}
}
