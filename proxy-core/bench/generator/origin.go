package main

import (
	"bytes"
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"time"
)

// The key and its answer are the example of RFC 6455, section 1.3.
const (
	webSocketKey    = "dGhlIHNhbXBsZSBub25jZQ=="
	webSocketAccept = "s3pPLMBiTxaQ9kYGzzhZRbK+xOo="
)

// producedHeader says when the origin answered, in nanoseconds since 1970. It tells a cache hit from a miss.
const producedHeader = "X-Produced"

type origin struct {
	content bodies
}

// serveOrigin serves HTTP/1.1 and h2c at plain, HTTP/1.1 with TLS at secure, and an echo at udp, until one fails.
func serveOrigin(content bodies, plain, secure, udp, pem string) error {
	o, routes := origin{content}, http.NewServeMux()
	routes.HandleFunc("/body/{name}", o.sendBody)
	routes.HandleFunc("/body/{name}/{variant}", o.sendBody)
	routes.HandleFunc("/cached/{name}", func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set(producedHeader, strconv.FormatInt(time.Now().UnixNano(), 10))
		o.sendBody(w, r)
	})
	routes.HandleFunc("/big", o.sendMegabytes)
	routes.HandleFunc("/ws", o.echoWebSocket)
	routes.HandleFunc("/upload", answerChecksum)
	routes.HandleFunc("/grpc", echoCall)
	routes.HandleFunc("/auth", checkSession)
	routes.HandleFunc("/events", sendEvents)

	var http1, both http.Protocols
	http1.SetHTTP1(true)
	both.SetHTTP1(true)
	both.SetUnencryptedHTTP2(true)
	failed := make(chan error)
	go func() { failed <- echoDatagrams(udp) }()
	go func() {
		failed <- (&http.Server{Addr: secure, Handler: routes, Protocols: &http1}).ListenAndServeTLS(pem, pem)
	}()
	go func() { failed <- (&http.Server{Addr: plain, Handler: routes, Protocols: &both}).ListenAndServe() }()
	return <-failed
}

func number(r *http.Request, key string) int {
	n, _ := strconv.Atoi(r.URL.Query().Get(key))
	return n
}

var contentTypes = map[string]string{"page": "text/html", "script": "text/javascript"}

func (o origin) sendBody(w http.ResponseWriter, r *http.Request) {
	body, found := o.content[r.PathValue("name")]
	if !found {
		http.NotFound(w, r)
		return
	}
	kind, isText := contentTypes[r.PathValue("name")]
	if !isText {
		kind = "application/octet-stream"
	}
	w.Header().Set("Content-Type", kind)
	w.Header().Set("Content-Length", strconv.Itoa(len(body)))
	w.Write(body)
}

func (o origin) sendMegabytes(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Length", strconv.Itoa(number(r, "mb")*megabyte))
	for range number(r, "mb") {
		w.Write(o.content.block())
	}
}

func (o origin) echoWebSocket(w http.ResponseWriter, r *http.Request) {
	connection, _, err := http.NewResponseController(w).Hijack()
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	defer connection.Close()
	fmt.Fprint(connection, "HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"+
		"Sec-WebSocket-Accept: "+webSocketAccept+"\r\n\r\n")
	expected := o.content.webSocketFrame(number(r, "size"), true)
	answer := o.content.webSocketFrame(number(r, "size"), false)
	received := make([]byte, len(expected))
	for {
		if _, err := io.ReadFull(connection, received); err != nil || !bytes.Equal(received, expected) {
			return
		}
		connection.Write(answer)
	}
}

func answerChecksum(w http.ResponseWriter, r *http.Request) {
	sum, err := checksum(r.Body)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	fmt.Fprint(w, sum)
}

func echoCall(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	w.Header().Set("Content-Type", "application/grpc")
	w.Header().Set("Trailer", "Grpc-Status")
	w.Write(body)
	w.Header().Set("Grpc-Status", "0")
}

func checkSession(w http.ResponseWriter, r *http.Request) {
	if r.Header.Get("Cookie") != "session=good" {
		w.WriteHeader(http.StatusUnauthorized)
		return
	}
	w.Header().Set("Remote-User", "anna")
}

func sendEvents(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Type", "text/event-stream")
	w.Header().Set("X-Accel-Buffering", "no")
	paced(number(r, "count"), time.Duration(number(r, "pause")), func() error {
		io.WriteString(w, event)
		return http.NewResponseController(w).Flush()
	})
}

func echoDatagrams(address string) error {
	socket, err := net.ListenPacket("udp", address)
	if err != nil {
		return err
	}
	socket.(*net.UDPConn).SetReadBuffer(4 * megabyte)
	for buffer := make([]byte, maxDatagramBytes); ; {
		n, sender, err := socket.ReadFrom(buffer)
		if err != nil {
			return err
		}
		socket.WriteTo(buffer[:n], sender)
	}
}
