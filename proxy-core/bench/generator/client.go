package main

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"os/exec"
	"strconv"
	"strings"
	"sync"
	"time"
)

// client is one connection of a job, or a series of connections if the job wants fresh ones.
type client struct {
	job
	content   bodies
	expected  uint32 // checksum of each decoded body
	http      *http.Client
	buffer    []byte
	webSocket io.ReadWriter
	responses int
	misses    int   // responses that did not come from a cache
	received  int64 // bytes of bodies in this window
}

func newClients(j job, content bodies) []*client {
	clients, expected := make([]*client, j.Connections), j.expectedChecksum(content)
	for i := range clients {
		clients[i] = &client{
			job: j, content: content, expected: expected, http: j.newHTTPClient(), buffer: make([]byte, 128<<10),
		}
	}
	return clients
}

func (j job) expectedChecksum(content bodies) uint32 {
	if j.Body != "" {
		return crc32.ChecksumIEEE(content[j.Body])
	}
	sum, _ := checksum(content.noise(0, max(j.Download, j.Upload)))
	if j.Upload > 0 { // The origin answers an upload with its checksum.
		return crc32.ChecksumIEEE(fmt.Append(nil, sum))
	}
	return sum
}

func (j job) newHTTPClient() *http.Client {
	// The certificate was made a moment ago. Not all proxies have a post-quantum key exchange, so none is offered.
	secure := &tls.Config{InsecureSkipVerify: true, CurvePreferences: []tls.CurveID{tls.X25519, tls.CurveP256}}
	if j.Resume {
		secure.ClientSessionCache = tls.NewLRUClientSessionCache(4)
	}
	if j.TLS12 {
		secure.MaxVersion = tls.VersionTLS12
	}
	return &http.Client{
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		Transport: &http.Transport{
			TLSClientConfig:    secure,
			ForceAttemptHTTP2:  j.HTTP2,
			DisableKeepAlives:  j.Fresh,
			DisableCompression: true,
			HTTP2:              &http.HTTP2Config{MaxReadFrameSize: 16 << 10}, // as in browsers
			DialContext:        func(context.Context, string, string) (net.Conn, error) { return net.Dial("tcp", j.Address) },
		},
	}
}

// send sends count requests or messages, and fails at the first wrong answer.
func (c *client) send(count int, pause time.Duration) error {
	switch c.Kind {
	case "udp":
		return c.sendDatagrams(count, pause)
	case "ws":
		return c.sendMessages(count, pause)
	case "sse":
		return c.receiveEvents(count, pause)
	case "h3":
		return c.visitByHTTP3(count, pause)
	}
	if err := paced(count, pause, c.exchange); err != nil {
		return err
	}
	if c.misses > 1+c.responses/10 {
		return fmt.Errorf("%d of %d responses did not come from the cache", c.misses, c.responses)
	}
	return nil
}

func (j job) url(choice int) string {
	scheme := "http://"
	if j.TLS {
		scheme = "https://"
	}
	return scheme + j.Host + strings.ReplaceAll(j.Path, "{n}", strconv.Itoa(choice))
}

// request returns a response whose head is as the job expects.
func (c *client) request(url string, upload int, headers map[string]string) (*http.Response, error) {
	request, err := http.NewRequest(http.MethodGet, url, nil)
	if err != nil {
		return nil, err
	}
	if upload > 0 {
		request.Method, request.ContentLength = http.MethodPost, int64(upload)
		request.Body = io.NopCloser(c.content.noise(0, upload))
	}
	for _, source := range []map[string]string{c.Headers, headers} {
		for name, value := range source {
			request.Header.Set(name, value)
		}
	}
	response, err := c.http.Do(request)
	if err != nil {
		return nil, err
	}
	if err := c.checkHead(response); err != nil {
		response.Body.Close()
		return nil, err
	}
	c.responses++
	return response, nil
}

func (c *client) checkHead(response *http.Response) error {
	if response.StatusCode >= 300 || c.HTTP2 != (response.ProtoMajor == 2) {
		return fmt.Errorf("the response is %s %s", response.Proto, response.Status)
	}
	for name, prefix := range c.Expect {
		if value := response.Header.Get(name); value == "" || !strings.HasPrefix(value, prefix) {
			return fmt.Errorf("the header %s is %q", name, value)
		}
	}
	if c.Resume && c.responses > 0 && !response.TLS.DidResume {
		return errors.New("the TLS session was not resumed")
	}
	return nil
}

func (c *client) exchange() error {
	choice, expected, began := rand.IntN(max(c.Choices, 1)), c.expected, time.Now()
	var headers map[string]string
	if c.Part > 0 {
		// Each part begins at another page of the block, so that a wrong offset gives a wrong body.
		offset := choice * (megabyte + 4096)
		headers = map[string]string{"Range": fmt.Sprintf("bytes=%d-%d", offset, offset+c.Part-1)}
		expected = crc32.ChecksumIEEE(c.content.block()[offset%megabyte:][:c.Part])
	}
	response, err := c.request(c.url(choice), c.Upload, headers)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if c.Cached {
		if produced, _ := strconv.ParseInt(response.Header.Get(producedHeader), 10, 64); produced > began.UnixNano() {
			c.misses++
		}
	}
	return c.checkBody(response, expected)
}

func (c *client) checkBody(response *http.Response, expected uint32) error {
	sum, body, coding := crc32.NewIEEE(), new(bytes.Buffer), response.Header.Get("Content-Encoding")
	var sink io.Writer = sum
	if coding != "" || c.Contains != "" {
		sink = io.MultiWriter(sum, body)
	}
	size, err := io.CopyBuffer(sink, response.Body, c.buffer)
	if err != nil {
		return err
	}
	c.received += size
	actual := sum.Sum32()
	if coding != "" {
		if actual, err = decodedChecksum(coding, actual, body); err != nil {
			return err
		}
	}
	isRight := actual == expected
	if c.Contains != "" {
		isRight = bytes.Contains(body.Bytes(), []byte(c.Contains))
	}
	if !isRight {
		return fmt.Errorf("a body of %d bytes is wrong", size)
	}
	return nil
}

// decoded maps the checksum of a compressed body to that of its content, so that each distinct body is decoded once.
var decoded sync.Map

// decodedChecksum runs the program with the coding's name, because the standard library has no zstd.
func decodedChecksum(coding string, encoded uint32, body io.Reader) (uint32, error) {
	if known, found := decoded.Load(encoded); found {
		return known.(uint32), nil
	}
	if coding != "gzip" && coding != "zstd" {
		return 0, fmt.Errorf("nobody asked for the coding %q", coding)
	}
	decoder := exec.Command(coding, "-d")
	decoder.Stdin = body
	text, err := decoder.Output()
	if err != nil {
		return 0, fmt.Errorf("%s -d: %w", coding, err)
	}
	sum := crc32.ChecksumIEEE(text)
	decoded.Store(encoded, sum)
	return sum, nil
}
