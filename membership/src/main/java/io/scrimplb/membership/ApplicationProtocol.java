package io.scrimplb.membership;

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
    /** Datagrams. The load balancer routes by listen port. A TCP port with the same number is another port. */
    UDP("udp");

    private final String label;

    ApplicationProtocol(String label) {
        this.label = label;
    }

    /** Name in configuration and announcements. */
    public String label() {
        return label;
    }

    /** Whether the load balancer reads its requests. */
    public boolean isHttp() {
        return this == HTTP || this == HTTPS || this == H2C;
    }

    /** Whether it gets all that arrives at its listen port, so that it needs one of its own. */
    public boolean takesWholePort() {
        return this == TCP || this == UDP;
    }

    /** Whether its ports are TCP ports, so that a connection shows if it is there. */
    public boolean usesTcp() {
        return this != UDP;
    }
}
