package io.scrimplb.app.it.floods;

import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import io.scrimplb.app.platform.certificates.TestCertificateAuthority;
import io.scrimplb.membership.trust.CertificateWriter;
import io.scrimplb.testing.Hellos;
import java.io.IOException;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.time.Instant;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.security.auth.x500.X500Principal;

/** Ways in which a stranger makes a TLS handshake expensive. */
enum HandshakeFlood {
    SMALL_HELLOS,
    EMPTY_AUTHORITIES,
    FRAGMENTED_AUTHORITIES,
    AUTHORITIES_AFTER_RETRY,
    /** The longest list that a port for browsers accepts. */
    ALLOWED_AUTHORITIES,
    PADDED_HELLOS,
    UNFINISHED_RECORDS,
    /** A TLS 1.2 Certificate message with 3,900 entries of one byte, after which the client is silent. */
    TINY_CERTIFICATES,
    /** A complete handshake with a certificate whose subject has 600 parts. */
    LONG_SUBJECTS;

    /** Sends the hostile part of a handshake, and leaves the connection open. */
    void send(Socket socket, String host, String protocol) throws IOException, GeneralSecurityException {
        Hellos hello = Hellos.valid(host, protocol);
        byte[] bytes = switch (this) {
            case SMALL_HELLOS -> hello.record();
            case EMPTY_AUTHORITIES -> hello.emptyAuthorities(8_000).record();
            case FRAGMENTED_AUTHORITIES -> hello.emptyAuthorities(7_000).records(500);
            case AUTHORITIES_AFTER_RETRY -> {
                Hellos.exchange(socket, Hellos.needingRetry(host, protocol).record());
                yield hello.emptyAuthorities(8_000).record();
            }
            case ALLOWED_AUTHORITIES -> hello.emptyAuthorities(256).record();
            case PADDED_HELLOS -> hello.extension(21, new byte[16_000]).record();
            case UNFINISHED_RECORDS -> Hellos.join(hello.record(), new byte[] {23, 3, 3, 64, 0}, new byte[16_000]);
            case TINY_CERTIFICATES -> {
                Hellos.exchange(
                        socket,
                        Hellos.hello()
                                .serverName(host)
                                .extension(10, Hellos.list(2, Hellos.numbers(23)))
                                .extension(13, Hellos.list(2, Hellos.numbers(0x0403)))
                                .record());
                byte[] leaf = Hellos.list(
                        3,
                        TestCertificateAuthority.root("stranger").certificate().getEncoded());
                byte[] chain = Hellos.list(3, Hellos.join(leaf, Hellos.repeat(3_900, Hellos.list(3, new byte[1]))));
                yield Hellos.join(
                        new byte[] {22, 3, 3}, Hellos.list(2, Hellos.join(new byte[] {11}, Hellos.list(3, chain))));
            }
            case LONG_SUBJECTS -> {
                showLongSubject(socket, host, protocol);
                yield new byte[0];
            }
        };
        socket.getOutputStream().write(bytes);
    }

    private static void showLongSubject(Socket socket, String host, String protocol)
            throws IOException, GeneralSecurityException {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
        generator.initialize(256);
        KeyPair pair = generator.generateKeyPair();
        X509Certificate certificate = new CertificateWriter(
                        new X500Principal("CN=a"),
                        new X500Principal("O=a,".repeat(600) + "CN=a"),
                        pair.getPublic(),
                        Instant.EPOCH,
                        Instant.now())
                .sign(pair.getPrivate());
        KeyStore store = KeyStore.getInstance("JKS");
        store.load(null, null);
        store.setKeyEntry("stranger", pair.getPrivate(), new char[0], new X509Certificate[] {certificate});
        KeyManagerFactory keys = KeyManagerFactory.getInstance("SunX509");
        keys.init(store, new char[0]);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(keys.getKeyManagers(), InsecureTrustManagerFactory.INSTANCE.getTrustManagers(), null);
        SSLSocket tls = (SSLSocket) context.getSocketFactory().createSocket(socket, host, socket.getPort(), false);
        SSLParameters parameters = tls.getSSLParameters();
        parameters.setApplicationProtocols(new String[] {protocol});
        tls.setSSLParameters(parameters);
        tls.startHandshake();
    }
}
