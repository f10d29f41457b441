package io.scrimplb.app.model.application;

/** How the load balancer talks to an application. */
public enum ApplicationProtocol {
    /** HTTP/1.1 in clear text. */
    HTTP("http"),
    /** HTTP over TLS. */
    HTTPS("https"),
    /** HTTP/2 in clear text with prior knowledge. */
    H2C("h2c"),
    /** Raw bytes. The load balancer routes by listen port. */
    TCP("tcp"),
    /** Raw bytes with TLS. The load balancer routes by the server name in the ClientHello and does not decrypt. */
    TLS("tls"),
    /** Datagrams. The load balancer routes by listen port, independently of any TCP port with the same number. */
    UDP("udp");

    private final String label;

    ApplicationProtocol(String label) {
        this.label = label;
    }

    /** Returns the name used in configuration files and announcements. */
    public String label() {
        return label;
    }

    /** Returns whether the load balancer parses the traffic as HTTP requests. */
    public boolean isHttp() {
        return this == HTTP || this == HTTPS || this == H2C;
    }

    /**
     * Returns whether an application receives all traffic on its listen port, and therefore needs a port of its own.
     */
    public boolean takesWholePort() {
        return this == TCP || this == UDP;
    }

    /** Returns whether the protocol runs over TCP, so that connecting shows whether the application is up. */
    public boolean usesTcp() {
        return this != UDP;
    }
}
