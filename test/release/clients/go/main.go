// Sends values through their generated models, and prints what comes back. Argument: URL.
// The test writes the function roundTrips, which calls roundTrip for each type.
package main

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"reflect"
	"strings"
)

var results = map[string]any{}

func main() {
	roundTrips(must(NewClient(os.Args[1])))
	fmt.Println(string(must(json.Marshal(results))))
}

func roundTrip[Value, Params, Event any](
	name, text string,
	publish func(context.Context, Value, ...RequestEditorFn) (*http.Response, error),
	state func(context.Context, ...RequestEditorFn) (*http.Response, error),
	events func(context.Context, *Params, ...RequestEditorFn) (*http.Response, error),
	valueOf func(Event) Value,
) {
	defer func() {
		if failure := recover(); failure != nil {
			results[name] = map[string]any{"error": fmt.Sprint(failure)}
		}
	}()
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	bodyOf(must(publish(ctx, parse[Value](text))))
	kept := parse[struct{ Entries []struct{ Value Value } }](bodyOf(must(state(ctx))))
	lines := bufio.NewScanner(must(events(ctx, nil)).Body)
	lineAfter(lines, "event: entry")
	event := parse[Event](`{"event":"entry","data":` + lineAfter(lines, "data: ") + "}")
	results[name] = map[string]any{
		"isTyped": isTyped(reflect.ValueOf(kept)),
		"values":  []Value{kept.Entries[0].Value, valueOf(event)},
	}
}

func isTyped(value reflect.Value) bool {
	result := value.Kind() != reflect.Interface
	switch value.Kind() {
	case reflect.Pointer:
		result = isTyped(value.Elem())
	case reflect.Slice, reflect.Map:
		for _, element := range value.Seq2() {
			result = result && isTyped(element)
		}
	case reflect.Struct:
		for index := range value.NumField() {
			result = result && isTyped(value.Field(index))
		}
	}
	return result
}

func lineAfter(lines *bufio.Scanner, prefix string) string {
	for lines.Scan() {
		if rest, found := strings.CutPrefix(lines.Text(), prefix); found {
			return rest
		}
	}
	panic("the stream has ended")
}

func bodyOf(response *http.Response) string {
	defer response.Body.Close()
	body := string(must(io.ReadAll(response.Body)))
	if response.StatusCode >= 300 {
		panic(body)
	}
	return body
}

func parse[T any](text string) (value T) {
	if err := json.Unmarshal([]byte(text), &value); err != nil {
		panic(err)
	}
	return value
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// The call of a type with units also takes the header Plexo-Units.
func withoutUnits[Value, Params any](
	publish func(context.Context, *Params, Value, ...RequestEditorFn) (*http.Response, error),
) func(context.Context, Value, ...RequestEditorFn) (*http.Response, error) {
	return func(ctx context.Context, value Value, editors ...RequestEditorFn) (*http.Response, error) {
		return publish(ctx, nil, value, editors...)
	}
}
