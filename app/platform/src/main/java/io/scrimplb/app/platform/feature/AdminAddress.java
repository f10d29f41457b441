package io.scrimplb.app.platform.feature;

import io.scrimplb.app.model.schema.HostPort;
import io.scrimplb.app.platform.admin.AdminServer;
import io.scrimplb.app.platform.admin.AdminSocket;
import io.scrimplb.app.platform.admin.AdminSources;
import io.scrimplb.app.platform.admin.ApiTokens;
import io.scrimplb.app.platform.config.AdminConfig;
import io.scrimplb.app.platform.config.ScrimpConfig;
import io.scrimplb.app.platform.config.load.LoadedConfig;
import io.scrimplb.app.platform.process.LateAddresses;
import io.scrimplb.app.platform.process.LateAddresses.MissingException;
import io.scrimplb.app.platform.process.StartException;
import io.scrimplb.io.IoErrorText;
import io.scrimplb.membership.AddressText;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.seed.address.HostAddresses;
import io.scrimplb.seed.address.PrivateAddresses;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves the admin API of a load balancer or backend on a TCP address and a Unix socket. Other features register the
 * API's resources. Thread-safe.
 */
public final class AdminAddress implements Feature {
    private static final Logger log = LoggerFactory.getLogger(AdminAddress.class);

    /**
     * How many further ports a backend tries if its default admin port is taken. This lets several backends share a
     * machine without configuration.
     */
    private static final int BACKEND_PORT_RANGE = 100;

    private final ScrimpConfig all;
    private final Role role;
    private final ApiTokens tokens;
    private final Supplier<AdminSources> pages;
    private final Optional<Path> file;
    private final Optional<Path> state;
    private @Nullable LateAddresses lateAddresses;
    private volatile Optional<AdminServer> running = Optional.empty();
    private volatile Optional<AdminSocket> socket = Optional.empty();
    private volatile Optional<InetSocketAddress> bound = Optional.empty();

    /**
     * Creates the feature.
     *
     * @param state the directory for the Unix socket, or empty for no socket
     * @param pages supplies the content; called on start, after all features have been opened
     */
    public AdminAddress(
            LoadedConfig loaded, Role role, Optional<Path> state, ApiTokens tokens, Supplier<AdminSources> pages) {
        this.tokens = tokens;
        this.all = loaded.config();
        this.file = loaded.file();
        this.role = role;
        this.state = state;
        this.pages = pages;
    }

    @Override
    public void open(FeatureContext context) {
        lateAddresses = context.lateAddresses();
    }

    @Override
    public void start() throws StartException {
        Optional<HostPort> wanted = all.admin().addressFor(role);
        socket = state.flatMap(this::claim);
        if (wanted.isEmpty() && socket.isEmpty()) {
            return;
        }
        AdminServer server = new AdminServer(pages.get());
        running = Optional.of(server);
        if (wanted.isPresent()) {
            String token = token();
            var unused = Objects.requireNonNull(lateAddresses)
                    .use(
                            wanted.get().host(),
                            "the admin address is closed, but commands on this machine work",
                            () -> bind(server, wanted.get(), token));
        }
        String name = wanted.map(address -> new HostPort(
                                address.host(),
                                bound.map(InetSocketAddress::getPort).orElse(address.port()))
                        .toString())
                .orElse(AdminConfig.OFF);
        socket.ifPresent(own -> {
            try {
                own.describe(name, file);
                server.listen(own.path());
                log.info("listening for commands at {}", own.path());
            } catch (IOException e) {
                warnNoSocket(own.path(), e);
            }
        });
    }

    private Optional<AdminSocket> claim(Path directory) {
        try {
            return Optional.of(AdminSocket.claim(directory, role));
        } catch (IOException e) {
            warnNoSocket(directory, e);
            return Optional.empty();
        }
    }

    private static void warnNoSocket(Path place, IOException cause) {
        log.warn(
                "cannot create the socket for commands such as 'scrimp status', because {} cannot be used"
                        + " ({}); set STATE_DIRECTORY to a directory that this user can write to",
                place,
                IoErrorText.text(cause));
    }

    /**
     * Returns the configured or generated admin token.
     *
     * <p>If the token file cannot be written, returns a throwaway random token, which keeps the admin API locked.
     */
    private String token() {
        Optional<String> configured = all.admin().token().filter(token -> !token.isBlank());
        if (configured.isPresent()) {
            return configured.get();
        }
        Supplier<String> fresh = () -> ClusterSecret.generate().reveal();
        try {
            AdminSocket own = socket.orElseThrow(() -> new IOException("there is no state directory"));
            String token = own.token(fresh);
            log.info("the admin token is in {}", own.tokenFile());
            return token;
        } catch (IOException e) {
            log.warn(
                    "the generated admin token cannot be saved ({}), so nobody can look it up to use the admin"
                            + " address; set admin-token yourself",
                    IoErrorText.text(e));
            return fresh.get();
        }
    }

    /** Returns the bound address, or empty if the admin address is disabled or closed. */
    public Optional<InetSocketAddress> address() {
        return bound;
    }

    /** Adds the admin server's thread to the threads monitored by the watchdog. */
    public void addThread(Map<String, Executor> threads) {
        running.ifPresent(server -> threads.put("the admin address", server.thread()));
    }

    @Override
    public void close() {
        Optional<AdminServer> before = running;
        running = Optional.empty();
        before.ifPresent(AdminServer::close);
        bound = Optional.empty();
        Optional<AdminSocket> claimed = socket;
        socket = Optional.empty();
        claimed.ifPresent(AdminSocket::close);
    }

    private InetSocketAddress bind(AdminServer server, HostPort wanted, String token)
            throws MissingException, StartException {
        AdminConfig config = all.admin();
        int range = role == Role.BACKEND && config.address().isEmpty() ? BACKEND_PORT_RANGE : 0;
        for (int offset = 0; ; offset++) {
            InetSocketAddress address = new InetSocketAddress(wanted.host(), wanted.port() + offset);
            if (address.isUnresolved()) {
                throw new MissingException("admin-address " + wanted + ": the host name cannot be resolved");
            }
            LateAddresses.requirePresent("admin-address", address.getAddress());
            try {
                server.listen(address, token, tokens);
                log.info("admin address http://{}/", AddressText.of(server.address()));
                warnIfPublic(server.address().getAddress());
                bound = Optional.of(server.address());
                return server.address();
            } catch (StartException e) {
                if (e.kind() != StartException.Kind.PORT || offset >= range) {
                    throw e;
                }
            }
        }
    }

    /** Warns if the admin address is public, because an eavesdropper could capture and reuse tokens. */
    private static void warnIfPublic(InetAddress bound) {
        if (isPublic(bound, HostAddresses.all())) {
            log.warn(
                    "the admin address can be reached from the internet, and tokens are sent unencrypted; use a VPN address, or 127.0.0.1 with an SSH tunnel");
        }
    }

    /**
     * Returns whether the server listens on a public address.
     *
     * @param own this machine's addresses; used only if {@code bound} is a wildcard
     */
    static boolean isPublic(InetAddress bound, List<InetAddress> own) {
        return (bound.isAnyLocalAddress() ? own.stream() : Stream.of(bound))
                .anyMatch(address -> !PrivateAddresses.isPrivate(address));
    }
}
