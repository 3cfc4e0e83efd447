// Judges the registers of a history in Jepsen's EDN with Porcupine. It prints the result and the number of operations.
package main

import (
	"fmt"
	"io"
	"log"
	"math"
	"os"
	"time"

	"github.com/anishathalye/porcupine"
	"olympos.io/encoding/edn"
)

type event struct {
	Time    int64
	Process any
	Type    edn.Keyword
	F       edn.Keyword
	Model   edn.Keyword
	Value   any
}

func step(state, input, _ any) (bool, any) {
	call := input.(event)
	value := call.Value.([]any)[1]
	switch call.F {
	case "read":
		return state == value, state
	case "write":
		return true, value
	}
	swap := value.([]any)
	if state == swap[0] {
		return true, swap[1]
	}
	return call.Type == "info", state
}

// withoutUnseen drops each write with an unknown outcome whose value nobody saw. Such a write may take effect at any
// later time, so each one doubles Porcupine's search.
func withoutUnseen(operations []porcupine.Operation) (kept []porcupine.Operation) {
	seen := map[any]bool{}
	written := make([]any, len(operations))
	for i, operation := range operations {
		call := operation.Input.(event)
		written[i] = call.Value.([]any)[1]
		if swap, isSwap := written[i].([]any); isSwap {
			seen[swap[0]], written[i] = true, swap[1]
		} else if call.F == "read" {
			seen[written[i]] = true
		}
	}
	for i, operation := range operations {
		if operation.Return != math.MaxInt64 || seen[written[i]] {
			kept = append(kept, operation)
		}
	}
	return kept
}

func main() {
	keys := map[any][]porcupine.Operation{}
	invoked := map[any]int64{}
	for decoder := edn.NewDecoder(os.Stdin); ; {
		var next event
		if err := decoder.Decode(&next); err == io.EOF {
			break
		} else if err != nil {
			log.Fatal(err)
		}
		if next.Type == "invoke" {
			invoked[next.Process] = next.Time
		} else if next.Model == "register" && next.Type != "fail" {
			operation := porcupine.Operation{Input: next, Call: invoked[next.Process], Return: next.Time}
			if next.Type == "info" {
				operation.Return = math.MaxInt64
			}
			key := next.Value.([]any)[0]
			keys[key] = append(keys[key], operation)
		}
	}
	register := porcupine.Model{Init: func() any { return nil }, Step: step}
	result, count := porcupine.Ok, 0
	for _, all := range keys {
		operations := withoutUnseen(all)
		count += len(operations)
		if result == porcupine.Ok {
			result = porcupine.CheckOperationsTimeout(register, operations, time.Minute)
		}
	}
	fmt.Println(result, count)
}
