package main

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"strings"
	"time"
)

const (
	maxDatagramBytes = 2000
	datagramPatience = 2 * time.Second
)

// sendMessages sends WebSocket messages, and expects each one back.
func (c *client) sendMessages(count int, pause time.Duration) error {
	if c.webSocket == nil {
		response, err := c.request(fmt.Sprint(c.url(0), "?size=", c.Upload), 0, map[string]string{
			"Upgrade": "websocket", "Connection": "Upgrade", "Sec-WebSocket-Version": "13", "Sec-WebSocket-Key": webSocketKey,
		})
		if err != nil {
			return err
		}
		var upgraded bool
		if c.webSocket, upgraded = response.Body.(io.ReadWriter); !upgraded {
			return fmt.Errorf("the answer to the upgrade is %s", response.Status)
		}
	}
	message, expected := c.content.webSocketFrame(c.Upload, true), c.content.webSocketFrame(c.Upload, false)
	received := make([]byte, len(expected))
	return paced(count, pause, func() error {
		if _, err := c.webSocket.Write(message); err != nil {
			return err
		}
		if _, err := io.ReadFull(c.webSocket, received); err != nil {
			return err
		}
		if !bytes.Equal(received, expected) {
			return errors.New("a message is wrong")
		}
		return nil
	})
}

// receiveEvents asks for one stream of server-sent events, which the origin paces.
func (c *client) receiveEvents(count int, pause time.Duration) error {
	response, err := c.request(fmt.Sprint(c.url(0), "?count=", count, "&pause=", int64(pause)), 0, nil)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	events, err := io.ReadAll(response.Body)
	if err == nil && string(events) != strings.Repeat(event, count) {
		return errors.New("the events are wrong")
	}
	return err
}

// sendDatagrams sends bursts of datagrams, and expects 99 % of them back.
func (c *client) sendDatagrams(count int, pause time.Duration) error {
	flow, err := net.Dial("udp", c.Address)
	if err != nil {
		return err
	}
	defer func() { flow.Close() }()
	datagram, lost := c.content.block()[:c.Upload], 0
	return paced(count/c.Burst, pause*time.Duration(c.Burst), func() error {
		if c.Fresh {
			// From many addresses, so that a port that the kernel uses again does not continue an old flow.
			source := &net.UDPAddr{IP: net.IPv4(127, 1, byte(rand.IntN(256)), byte(1+rand.IntN(254)))}
			next, err := (&net.Dialer{LocalAddr: source}).Dial("udp", c.Address)
			if err != nil {
				return err
			}
			flow.Close()
			flow = next
		}
		for range c.Burst {
			flow.Write(datagram)
		}
		flow.SetReadDeadline(time.Now().Add(datagramPatience))
		for range c.Burst {
			if n, err := flow.Read(c.buffer); err != nil {
				lost++
			} else if !bytes.Equal(c.buffer[:n], datagram) {
				return errors.New("a datagram is wrong")
			}
		}
		if lost > count/100 {
			return fmt.Errorf("%d datagrams were lost", lost)
		}
		return nil
	})
}
