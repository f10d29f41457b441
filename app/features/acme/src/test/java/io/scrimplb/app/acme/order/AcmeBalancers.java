package io.scrimplb.app.acme.order;

import com.sun.net.httpserver.HttpServer;
import io.scrimplb.app.platform.certificates.CertificateRegistry;
import io.scrimplb.app.platform.certificates.TlsMaterial;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.metrics.Metrics;
import io.scrimplb.app.platform.peers.Peers;
import io.scrimplb.app.platform.peers.Rosters;
import io.scrimplb.app.platform.peers.SimulatedNetwork;
import io.scrimplb.proxy.spec.CertificateSpec;
import io.scrimplb.proxy.spec.ChallengeSpec;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLServerSocket;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.X509ExtendedKeyManager;

/** Several instances of {@link AcmeService} on a {@link SimulatedNetwork}, with the listeners that answer their challenges. */
final class AcmeBalancers implements AutoCloseable {
    /** One load balancer, with all messages that it received. */
    static final class LoadBalancer {
        final String id;
        final Peers peers = new Peers();
        final CertificateRegistry registry = new CertificateRegistry(Clock.systemUTC());
        final Metrics meters = new Metrics();
        final List<String> received = new CopyOnWriteArrayList<>();
        final AcmeService service;

        private LoadBalancer(String id, AcmeSettings settings, InstantSource clock) {
            this.id = id;
            this.service = new AcmeService(
                    settings, registry, meters, peers, Rosters.of(peers), clock.withZone(ZoneOffset.UTC));
            service.open(new FeatureContext());
            service.start();
            // The proxy does the same.
            registry.listen(material -> service.applied(material.challenges()));
        }

        Optional<CertificateSpec> certificate(String host) {
            return registry.material().certificates().stream()
                    .filter(certificate -> certificate.name().equals(host))
                    .findFirst();
        }

        List<String> problems(String host) {
            return registry.status().stream()
                    .filter(status -> status.name().equals(host))
                    .map(status -> String.valueOf(status.problem()))
                    .toList();
        }
    }

    private final Map<String, LoadBalancer> loadBalancers = new ConcurrentHashMap<>();
    private final SimulatedNetwork network = new SimulatedNetwork();
    private final List<HttpServer> servers = new ArrayList<>();
    private final List<Closeable> closing = new ArrayList<>();
    private int names;
    /** How far the clocks of all load balancers are ahead of the real time. */
    volatile Duration ahead = Duration.ZERO;

    /** Adds a load balancer, the youngest in every view. */
    LoadBalancer join(AcmeSettings settings) {
        String id = "lb" + ++names;
        LoadBalancer loadBalancer =
                new LoadBalancer(id, settings, () -> Instant.now().plus(ahead));
        loadBalancers.put(id, loadBalancer);
        network.tap(message -> loadBalancers.get(message.to()).received.add(message.text()));
        network.join(id, loadBalancer.peers);
        return loadBalancer;
    }

    /** Ends a load balancer without a message to the others. */
    void kill(LoadBalancer loadBalancer) {
        network.lose(message -> message.from().equals(loadBalancer.id));
        loadBalancer.service.close();
        network.leave(loadBalancer.id);
    }

    /** Answers HTTP-01 challenges, like the plain listener of a load balancer. */
    void answerHttp(int port, LoadBalancer from) throws IOException {
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), 16);
        server.createContext("/.well-known/acme-challenge/", exchange -> {
            String path = exchange.getRequestURI().getPath();
            String token = path.substring(path.lastIndexOf('/') + 1);
            TlsMaterial material = from.registry.material();
            Optional<String> content = material.challenges().stream()
                    .filter(ChallengeSpec.Http.class::isInstance)
                    .map(ChallengeSpec.Http.class::cast)
                    .filter(challenge -> challenge.token().equals(token))
                    .map(ChallengeSpec.Http::content)
                    .findFirst();
            byte[] body = content.orElse("none").getBytes(StandardCharsets.US_ASCII);
            exchange.sendResponseHeaders(content.isPresent() ? 200 : 404, body.length);
            exchange.getResponseBody().write(body);
            exchange.close();
        });
        server.start();
        servers.add(server);
    }

    /** Answers TLS-ALPN-01 challenges, like the TLS listener of a load balancer. */
    void answerAlpn(int port, LoadBalancer from) throws Exception {
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(new KeyManager[] {new ShownChallenge(from)}, null, null);
        SSLServerSocket server = (SSLServerSocket)
                context.getServerSocketFactory().createServerSocket(port, 16, InetAddress.getLoopbackAddress());
        closing.add(server);
        Thread answering = new Thread(() -> {
            while (!server.isClosed()) {
                try (SSLSocket socket = (SSLSocket) server.accept()) {
                    SSLParameters parameters = socket.getSSLParameters();
                    parameters.setApplicationProtocols(new String[] {"acme-tls/1"});
                    socket.setSSLParameters(parameters);
                    socket.startHandshake();
                } catch (IOException e) {
                    // The client left, or the test ended.
                    continue;
                }
            }
        });
        answering.setDaemon(true);
        answering.start();
    }

    /** Gives the key and certificate of the current challenge. */
    private static final class ShownChallenge extends X509ExtendedKeyManager {
        private final LoadBalancer from;

        ShownChallenge(LoadBalancer from) {
            this.from = from;
        }

        private CertificateSpec certificate() {
            return from.registry.material().challenges().stream()
                    .filter(ChallengeSpec.TlsAlpn.class::isInstance)
                    .map(ChallengeSpec.TlsAlpn.class::cast)
                    .map(ChallengeSpec.TlsAlpn::certificate)
                    .findFirst()
                    .orElseThrow();
        }

        @Override
        public String chooseServerAlias(String type, Principal[] issuers, Socket socket) {
            return "EC".equals(type) ? "challenge" : null;
        }

        @Override
        public String chooseEngineServerAlias(String type, Principal[] issuers, SSLEngine engine) {
            return chooseServerAlias(type, issuers, null);
        }

        @Override
        public X509Certificate[] getCertificateChain(String alias) {
            return certificate().chain().toArray(X509Certificate[]::new);
        }

        @Override
        public PrivateKey getPrivateKey(String alias) {
            return certificate().key();
        }

        @Override
        public String[] getServerAliases(String type, Principal[] issuers) {
            return new String[] {"challenge"};
        }

        @Override
        public String[] getClientAliases(String type, Principal[] issuers) {
            return new String[0];
        }

        @Override
        public String chooseClientAlias(String[] types, Principal[] issuers, Socket socket) {
            return null;
        }
    }

    @Override
    public void close() throws IOException {
        for (Closeable resource : closing) {
            resource.close();
        }
        loadBalancers.values().forEach(loadBalancer -> loadBalancer.service.close());
        servers.forEach(server -> server.stop(0));
    }
}
