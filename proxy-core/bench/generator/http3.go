package main

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"time"
)

// visitByHTTP3 runs gtlsclient once for each burst of requests, because the standard library has no HTTP/3.
func (c *client) visitByHTTP3(count int, pause time.Duration) error {
	// Packets have the size that they have on the internet.
	options := []string{
		"--quiet", "--exit-on-all-streams-close", "--no-pmtud", "--max-udp-payload-size=1350", "--sni=" + c.Host,
	}
	if c.Upload > 0 {
		file, err := os.CreateTemp("", "upload")
		if err != nil {
			return err
		}
		defer os.Remove(file.Name())
		_, err = io.Copy(file, c.content.noise(0, c.Upload))
		if err := errors.Join(err, file.Close()); err != nil {
			return err
		}
		options = append(options, "--http-method=POST", "--data="+file.Name())
	}
	return paced(count/c.Burst, pause*time.Duration(c.Burst), func() error { return c.visit(options) })
}

func (c *client) visit(options []string) error {
	host, port, err := net.SplitHostPort(c.Address)
	if err != nil {
		return err
	}
	directory, err := os.MkdirTemp("", "visit")
	if err != nil {
		return err
	}
	defer os.RemoveAll(directory)
	command := exec.Command("gtlsclient", options...)
	command.Args = append(command.Args, "--download="+directory, host, port)
	for n := range c.Burst {
		command.Args = append(command.Args, c.url(n))
	}
	if output, err := command.CombinedOutput(); err != nil {
		return fmt.Errorf("gtlsclient: %w: %s", err, output)
	}
	files, err := os.ReadDir(directory)
	if err != nil {
		return err
	}
	if len(files) != c.Burst {
		return fmt.Errorf("only %d of %d responses arrived", len(files), c.Burst)
	}
	for _, file := range files {
		if err := c.checkFile(filepath.Join(directory, file.Name())); err != nil {
			return err
		}
	}
	return nil
}

func (c *client) checkFile(path string) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	sum, err := checksum(file)
	if err == nil && sum != c.expected {
		return errors.New("a body is wrong")
	}
	return err
}
