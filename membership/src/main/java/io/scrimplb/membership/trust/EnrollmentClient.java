package io.scrimplb.membership.trust;

import io.scrimplb.membership.trust.IdentityChooser.Identity;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;

/**
 * Asks a load balancer for a credential, at its cluster port. The connection is TLS 1.3 with the ALPN name {@value #PROTOCOL}. The load
 * balancer proves that it has the secret that the client knows of, even if that has been rotated since. The client proves that it has a key.
 * Then each side sends one control frame. Immutable.
 */
public final class EnrollmentClient {
    public static final String PROTOCOL = "scrimp-enroll";

    private static final int CONNECT_MILLIS = 3_000;
    private static final int READ_MILLIS = 8_000;
    private static final int MAX_ANSWER_BYTES = 1 << 20;

    /** The kind of a control frame. */
    private static final int CONTROL = 1;

    private final IdentityChooser keys;
    private final ChainVerifier verifier;
    private final String id;

    EnrollmentClient(PrivateKey key, X509Certificate certificate, List<ClusterAuthority> trusted) {
        this.keys = new IdentityChooser(key, List.of(new Identity(trusted.get(0), List.of(certificate))));
        this.verifier = new ChainVerifier(trusted);
        this.id = ChainVerifier.keyId(certificate.getPublicKey());
    }

    /** Of the key that the handshake proves, as {@link MachineKey#id}. */
    public String id() {
        return id;
    }

    /**
     * Sends a request and returns the answer. Blocks for some seconds.
     *
     * @param request at most 8 kB
     * @throws TrustException if whoever answers is no load balancer of the cluster. The request was not sent then
     * @throws IOException if nobody answers in time
     */
    public byte[] ask(InetSocketAddress address, byte[] request) throws IOException, TrustException {
        // Decides after the handshake, in which the client shows nothing but a certificate.
        try (SSLSocket socket = TlsEngines.socket(keys, verifier.trusted(), PROTOCOL)) {
            socket.connect(address, CONNECT_MILLIS);
            socket.setSoTimeout(READ_MILLIS);
            handshake(socket);
            socket.getOutputStream()
                    .write(ByteBuffer.allocate(Integer.BYTES + 1 + request.length)
                            .putInt(1 + request.length)
                            .put((byte) CONTROL)
                            .put(request)
                            .array());
            DataInputStream in = new DataInputStream(socket.getInputStream());
            int length = in.readInt();
            if (length < 1 || length > MAX_ANSWER_BYTES || in.read() != CONTROL) {
                throw new IOException("the answer is malformed");
            }
            byte[] answer = new byte[length - 1];
            in.readFully(answer);
            return answer;
        }
    }

    private void handshake(SSLSocket socket) throws IOException, TrustException {
        try {
            socket.startHandshake();
        } catch (SSLException e) {
            if (String.valueOf(e.getMessage()).contains("unrecognized SSL message")) {
                throw new TrustException(TrustException.Reason.MALFORMED, "it does not speak TLS");
            }
            throw e;
        }
        if (verifier.verify(socket.getSession()).grant().role().isPresent()) {
            throw new TrustException(TrustException.Reason.MALFORMED, "it is not a load balancer");
        }
    }
}
