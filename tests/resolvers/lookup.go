// Like lookup.c.
package main

import (
	"fmt"
	"net"
	"time"
)

func main() {
	for round := 0; round < 5; round++ {
		start, result := time.Now(), "error"
		if found, err := net.LookupHost("db"); err == nil {
			result = found[0]
		}
		fmt.Printf("%s %.0fs, ", result, time.Since(start).Seconds())
		time.Sleep(50 * time.Second)
	}
	fmt.Println("end")
}
