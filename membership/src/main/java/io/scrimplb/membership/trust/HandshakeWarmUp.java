package io.scrimplb.membership.trust;

import java.nio.ByteBuffer;
import java.util.List;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLException;

/**
 * Warms up the JDK's TLS code with a throwaway handshake between two in-memory engines. The first handshake in a
 * process takes about 300 ms longer than later ones.
 */
final class HandshakeWarmUp {
    private static final List<String> PROTOCOLS = List.of("warm-up");
    /** Upper bound on the steps. A handshake normally takes about ten. */
    private static final int MAX_STEPS = 100;

    private final SSLEngine client;
    private final SSLEngine server;
    private final ByteBuffer toServer;
    private final ByteBuffer toClient;
    private final ByteBuffer plaintext;

    private HandshakeWarmUp(Credentials credentials) {
        client = credentials.clientEngine(PROTOCOLS);
        server = credentials.serverEngine(PROTOCOLS);
        int record = client.getSession().getPacketBufferSize();
        toServer = ByteBuffer.allocate(record);
        toClient = ByteBuffer.allocate(record);
        plaintext = ByteBuffer.allocate(client.getSession().getApplicationBufferSize());
    }

    static void run(Credentials credentials) throws SSLException {
        HandshakeWarmUp warmUp = new HandshakeWarmUp(credentials);
        warmUp.client.beginHandshake();
        warmUp.server.beginHandshake();
        for (int step = 0; step < MAX_STEPS && warmUp.inProgress(); step++) {
            warmUp.step(warmUp.client, warmUp.toClient, warmUp.toServer);
            warmUp.step(warmUp.server, warmUp.toServer, warmUp.toClient);
        }
    }

    private boolean inProgress() {
        return client.getHandshakeStatus() != HandshakeStatus.NOT_HANDSHAKING
                || server.getHandshakeStatus() != HandshakeStatus.NOT_HANDSHAKING;
    }

    private void step(SSLEngine engine, ByteBuffer in, ByteBuffer out) throws SSLException {
        switch (engine.getHandshakeStatus()) {
            case NEED_WRAP -> engine.wrap(ByteBuffer.allocate(0), out);
            case NEED_UNWRAP, NEED_UNWRAP_AGAIN -> {
                in.flip();
                engine.unwrap(in, plaintext);
                in.compact();
            }
            default -> {
                Runnable task = engine.getDelegatedTask();
                if (task != null) {
                    task.run();
                }
            }
        }
    }
}
