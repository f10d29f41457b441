package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"time"
)

// job is the load for one proxy in one window. The class Job in harness/scenarios.py describes the other fields.
type job struct {
	Address  string // of the proxy
	Host     string
	TLS      bool
	Count    int     // requests or messages of all connections together
	Interval float64 // seconds between two of them, or 0 for no pause
	Patience float64 // seconds after which the job has failed

	Kind, Path, Body, Contains                          string
	Connections, Download, Upload, Choices, Part, Burst int
	HTTP2, Fresh, Resume, TLS12, Cached                 bool
	Headers, Expect                                     map[string]string
}

type outcome struct {
	Bytes   int64  `json:"bytes"`   // of the response bodies, as they were sent
	Problem string `json:"problem"` // empty if all responses were right
}

// connectionKey lets a job continue on the connections of the previous line. A line may name a proxy several times.
type connectionKey struct {
	address    string
	occurrence int
}

// runJobs runs the jobs of each line at the same time.
func runJobs(content bodies, input io.Reader, output io.Writer) error {
	kept := map[connectionKey][]*client{}
	for lines := json.NewDecoder(input); ; {
		var jobs []job
		if err := lines.Decode(&jobs); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		occurrences, keys := map[string]int{}, make([]connectionKey, len(jobs))
		for i, j := range jobs {
			keys[i] = connectionKey{j.Address, occurrences[j.Address]}
			occurrences[j.Address]++
			if kept[keys[i]] == nil {
				kept[keys[i]] = newClients(j, content)
			}
		}
		pending := make([]chan outcome, len(jobs))
		for i, j := range jobs {
			pending[i] = make(chan outcome, 1)
			clients := kept[keys[i]]
			go func() { pending[i] <- j.run(clients) }()
		}
		outcomes := make([]outcome, len(jobs))
		for i := range jobs {
			if outcomes[i] = <-pending[i]; outcomes[i].Problem != "" {
				delete(kept, keys[i]) // A client that has timed out may still be at work.
			}
		}
		if err := json.NewEncoder(output).Encode(outcomes); err != nil {
			return err
		}
	}
}

func (j job) run(clients []*client) outcome {
	done := make(chan outcome, len(clients))
	pause := time.Duration(j.Interval * float64(len(clients)) * float64(time.Second))
	for _, c := range clients {
		go func() {
			c.received = 0
			if err := c.send(j.Count/len(clients), pause); err != nil {
				done <- outcome{Problem: err.Error()}
			} else {
				done <- outcome{Bytes: c.received}
			}
		}()
	}
	var total outcome
	timeout := time.After(time.Duration(j.Patience * float64(time.Second)))
	for range clients {
		select {
		case part := <-done:
			total.Bytes += part.Bytes
			if total.Problem == "" {
				total.Problem = part.Problem
			}
		case <-timeout:
			return outcome{Problem: fmt.Sprintf("the load did not end within %.0f s", j.Patience)}
		}
	}
	return total
}

// paced runs step count times, or until it fails. The first step comes at a random moment of the first pause.
func paced(count int, pause time.Duration, step func() error) error {
	next := time.Now().Add(time.Duration(rand.Float64() * float64(pause)))
	for range count {
		time.Sleep(time.Until(next))
		if err := step(); err != nil {
			return err
		}
		next = next.Add(pause)
	}
	return nil
}
