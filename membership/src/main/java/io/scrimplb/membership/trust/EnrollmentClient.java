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
 * Requests a credential from a load balancer's cluster port. Immutable.
 *
 * <p>The connection uses mutual TLS 1.3 with the ALPN name {@value #PROTOCOL}. The load balancer must prove that it
 * knows the cluster secret, or the old secret during a rotation. The request and the response each take one control
 * frame.
 */
public final class EnrollmentClient {
    public static final String PROTOCOL = "scrimp-enroll";

    private static final int CONNECT_MILLIS = 3_000;
    private static final int READ_MILLIS = 8_000;
    private static final int MAX_ANSWER_BYTES = 1 << 20;

    /** The header byte that marks a frame as a control frame. */
    private static final int CONTROL = 1;

    private final IdentityChooser keys;
    private final ChainVerifier verifier;
    private final String id;

    EnrollmentClient(PrivateKey key, X509Certificate certificate, List<ClusterAuthority> trusted) {
        this.keys = new IdentityChooser(key, List.of(new Identity(trusted.get(0), List.of(certificate))));
        this.verifier = new ChainVerifier(trusted);
        this.id = ChainVerifier.keyId(certificate.getPublicKey());
    }

    /** Returns the {@link MachineKey#id} of the key with which this client authenticates. */
    public String id() {
        return id;
    }

    /**
     * Sends a request and returns the response. May block for several seconds.
     *
     * @param request at most 8 kB
     * @throws TrustException if the peer is not a load balancer of the cluster, in which case the request is not sent
     * @throws IOException if no response arrives in time
     */
    public byte[] ask(InetSocketAddress address, byte[] request) throws IOException, TrustException {
        return ask(address, request, CONNECT_MILLIS, READ_MILLIS);
    }

    byte[] ask(InetSocketAddress address, byte[] request, int connectMillis, int readMillis)
            throws IOException, TrustException {
        // handshake() completes the TLS handshake and then verifies the server. The request is sent only after that
        // check, so an impostor sees nothing but our certificate.
        try (SSLSocket socket = TlsEngines.socket(keys, verifier.trusted(), PROTOCOL)) {
            socket.connect(address, connectMillis);
            socket.setSoTimeout(readMillis);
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
