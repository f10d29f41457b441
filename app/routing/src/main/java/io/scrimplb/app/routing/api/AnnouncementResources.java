package io.scrimplb.app.routing.api;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.model.application.ApplicationVersion;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.schema.BadValueException;
import io.scrimplb.app.model.schema.ConfigException;
import io.scrimplb.app.model.schema.NetworkTypes;
import io.scrimplb.app.model.schema.ScalarTypes;
import io.scrimplb.app.model.schema.ValueType.ScalarType;
import io.scrimplb.app.platform.admin.Access;
import io.scrimplb.app.platform.admin.AdminRequest;
import io.scrimplb.app.platform.admin.Change;
import io.scrimplb.app.platform.admin.Reply;
import io.scrimplb.app.platform.admin.RequestRefusedException;
import io.scrimplb.app.platform.admin.Resource;
import io.scrimplb.app.platform.api.ReplicatedReply;
import io.scrimplb.app.platform.config.application.AnnouncementRequest;
import io.scrimplb.app.platform.peers.Replication;
import io.scrimplb.app.platform.process.ContainerBridges;
import io.scrimplb.app.routing.control.ListenerStatus;
import io.scrimplb.app.routing.lease.LeaseException;
import io.scrimplb.app.routing.lease.LeaseRequest;
import io.scrimplb.app.routing.lease.LeaseService;
import io.scrimplb.app.routing.lease.LeaseView;
import io.scrimplb.io.Json;
import io.scrimplb.io.TimeLimit;
import io.scrimplb.membership.Claims;
import io.scrimplb.seed.address.Gateways;
import io.scrimplb.seed.address.HostAddresses;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Implements {@code /api/v1/announcements}, which lets a server announce applications without running a backend
 * process. Thread-safe.
 */
public final class AnnouncementResources {
    private static final String ALL = "/api/v1/announcements";
    private static final String ONE = ALL + "/{name}";

    private static final String DEFAULT_LENGTH = "60s";
    private static final ScalarType<Duration> LENGTH =
            ScalarTypes.duration(LeaseService.MIN_LENGTH, LeaseService.MAX_LENGTH);

    /** Timeout for lease operations, long enough to cover a connection attempt to the endpoint. */
    private static final Duration WAIT = Duration.ofSeconds(8);

    /** @param served whether clients can reach the endpoint, which decides the status of the response */
    private record Entry(
            String name,
            String endpoint,
            String message,
            List<String> servedAt,
            List<String> problems,
            String announcedBy,
            long leaseSeconds,
            long leftSeconds,
            Optional<Long> answeredSecondsAgo,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) String failure,
            @JsonIgnore boolean served) {}

    private final LeaseService leases;
    private final Supplier<List<ListenerStatus>> listeners;

    /** @param listeners supplies the current listeners */
    public AnnouncementResources(LeaseService leases, Supplier<List<ListenerStatus>> listeners) {
        this.leases = leases;
        this.listeners = listeners;
    }

    public List<Resource> list() {
        return List.of(
                new Resource("GET", ALL, Access.READ, this::all),
                new Resource("GET", ONE, Access.ANNOUNCE, this::one),
                new Resource("PUT", ONE, Access.ANNOUNCE, this::announce),
                new Resource("DELETE", ONE, Access.ANNOUNCE, this::end));
    }

    private static void refuseDryRun(AdminRequest request) throws RequestRefusedException {
        if (request.isDryRun()) {
            throw new RequestRefusedException(400, "nothing was changed; announcements do not support dry-run");
        }
    }

    private Reply announce(AdminRequest request) throws IOException {
        refuseDryRun(request);
        try {
            Duration length = value("lease", LENGTH, request.parameter("lease").orElse(DEFAULT_LENGTH));
            AnnouncementRequest announced = read(request);
            InetAddress client = withoutZone(request.client());
            InetAddress address = announced.address().orElse(client);
            checkAddress(address, client, request.caller().claims());
            var wanted = new LeaseRequest(
                    announced.application(),
                    address,
                    client,
                    request.caller().claims(),
                    request.caller().credential(),
                    request.caller().name(),
                    length);
            LeaseService.Stored<LeaseView> lease = await(leases.announce(wanted));
            Entry entry = entry(lease.result());
            return announced(entry, lease.replication())
                    .withChangeIf(lease.changed(), change(entry.name(), "announced", entry.endpoint()));
        } catch (ConfigException e) {
            return Reply.text(422, e.problems().stream().map(Problem::toString).collect(Collectors.joining("; ")));
        }
    }

    private Reply announced(Entry entry, Replication replication) throws IOException {
        Reply stored = ReplicatedReply.of(replication, entry);
        if (replication.isUnsaved()) {
            return stored;
        }
        String message = withMissing(entry.message(), replication);
        return json(
                entry.served() ? stored.status() : 202,
                Json.read(stored.body(), ObjectNode.class).put("message", message));
    }

    private static Change change(String application, String action, String address) {
        return Change.ofApplication(Change.Kind.DEPLOYMENT, application, action).withDetail("at " + address);
    }

    /** Appends a note to the message if any load balancer has not stored the change. */
    private static String withMissing(String message, Replication replication) {
        return replication.missing().isEmpty() && !replication.isProvisional()
                ? message
                : message + "; " + replication.message();
    }

    /**
     * Parses the request body. Validating the largest allowed body takes 2 MB of memory, so the method is synchronized
     * to parse only one body at a time.
     */
    private synchronized AnnouncementRequest read(AdminRequest request)
            throws ConfigException, RequestRefusedException {
        return AnnouncementRequest.read(request.variable("name"), request.text());
    }

    /**
     * Rejects an address that is neither the client's own nor allowed by its token. Otherwise, a token for one server
     * could be used to announce or replace another server.
     */
    private static void checkAddress(InetAddress address, InetAddress client, Claims claims)
            throws RequestRefusedException {
        if (address.equals(client) && !claims.allowsAddress(address) && isRelay(client)) {
            throw new RequestRefusedException(
                    403,
                    "this request comes from " + client.getHostAddress() + ", which relays the connections of other"
                            + " machines; allow the server's address with 'scrimp token create --addresses'");
        }
        if (!address.equals(client) && !claims.allowsAddress(address)) {
            throw new RequestRefusedException(
                    403,
                    "this token does not allow the address " + address.getHostAddress() + " to be announced from "
                            + client.getHostAddress()
                            + ", where this request comes from. Send the request from the announced address, or"
                            + " allow that address with 'scrimp token create --addresses'");
        }
    }

    /** Docker relays a published port from the container's gateway, and Podman from the container's own address. */
    private static boolean isRelay(InetAddress client) {
        return new Gateways().contains(client) || (ContainerBridges.IS_BRIDGED && HostAddresses.isLocal(client));
    }

    private Reply end(AdminRequest request) throws IOException {
        refuseDryRun(request);
        String name = request.variable("name");
        Claims claims = request.caller().claims();
        InetAddress client = withoutZone(request.client());
        Optional<String> wanted = request.parameter("address");
        InetAddress address = wanted.isPresent() ? value("address", NetworkTypes.ADDRESS, wanted.get()) : client;
        checkAddress(address, client, claims);
        LeaseService.Stored<List<String>> ended = await(leases.end(name, address, claims));
        if (ended.changed()) {
            return ReplicatedReply.text(
                            ended.replication(),
                            withMissing("removed " + String.join(", ", ended.result()), ended.replication()))
                    .withChange(change(ApplicationVersion.nameIn(name), "withdrawn", address.getHostAddress()));
        }
        List<String> others =
                named(name, claims).stream().map(LeaseView::endpoint).toList();
        return Reply.text(
                404,
                "no server at " + address.getHostAddress() + " announced " + name
                        + (others.isEmpty()
                                ? ""
                                : "; it was announced at " + String.join(", ", others)
                                        + ". To remove an announcement made for another address, add the query parameter ?address="));
    }

    private Reply all(AdminRequest request) throws IOException {
        return reply(await(leases.list(Claims.UNLIMITED)));
    }

    private Reply one(AdminRequest request) throws IOException {
        String name = request.variable("name");
        List<LeaseView> found = named(name, request.caller().claims());
        return found.isEmpty() ? Reply.text(404, name + " has not been announced here") : reply(found);
    }

    private List<LeaseView> named(String name, Claims claims) throws IOException {
        return await(leases.list(claims)).stream()
                .filter(lease -> ApplicationVersion.isNamedBy(
                        name, lease.application().name(), lease.application().version()))
                .toList();
    }

    private Reply reply(List<LeaseView> found) throws IOException {
        return json(200, Map.of("announcements", found.stream().map(this::entry).toList()));
    }

    private Reply json(int status, Object body) throws IOException {
        // End with a newline for display in a terminal.
        String text = Json.writer().withDefaultPrettyPrinter().writeValueAsString(body) + "\n";
        return Reply.json(status, text.getBytes(StandardCharsets.UTF_8));
    }

    private Entry entry(LeaseView lease) {
        List<ServedRoute> routes = ServedRoute.of(lease.routes(), listeners.get());
        List<String> problems = new ArrayList<>(lease.problems());
        routes.stream()
                .filter(route -> !route.open())
                .map(route -> "port " + route.port() + " cannot be opened on this load balancer")
                .distinct()
                .forEach(problems::add);
        List<String> urls =
                routes.stream().filter(ServedRoute::open).map(ServedRoute::url).toList();
        // A TCP endpoint is reported as responding only after it has passed a check. UDP endpoints are never checked,
        // so for them it is enough that no failure has been recorded.
        boolean answers = lease.failure().isEmpty()
                && (lease.answered().isPresent()
                        || !lease.application().protocol().usesTcp());
        String message;
        if (urls.isEmpty()) {
            message = "not served: "
                    + (problems.isEmpty() ? "not routed yet; try again in a few seconds" : problems.get(0));
        } else if (answers) {
            message = "served at " + Problem.listed(urls, 1);
        } else if (lease.failure().isEmpty()) {
            message = "not served: "
                    + (problems.isEmpty() ? "not checked yet; try again in a few seconds" : problems.get(0));
        } else {
            message = lease.endpoint() + " does not respond: " + lease.failure();
        }
        return new Entry(
                lease.application().name(),
                lease.endpoint(),
                message,
                urls,
                problems,
                lease.by(),
                lease.length().toSeconds(),
                lease.left().plusMillis(500).toSeconds(),
                lease.answered().map(Duration::toSeconds),
                lease.failure(),
                !urls.isEmpty() && answers);
    }

    private static <T> T value(String name, ScalarType<T> type, String text) throws RequestRefusedException {
        try {
            return type.parse(text);
        } catch (BadValueException bad) {
            throw new RequestRefusedException(400, name + " " + bad.reason());
        }
    }

    /** Removes the zone ID from an IPv6 address, because a zone ID is meaningless on other machines. */
    private static InetAddress withoutZone(InetAddress address) throws IOException {
        return InetAddress.getByAddress(address.getAddress());
    }

    private static <T> T await(CompletableFuture<T> answer) throws IOException {
        try {
            return TimeLimit.await(answer, WAIT);
        } catch (ExecutionException e) {
            if (e.getCause() instanceof LeaseException refused) {
                throw new RequestRefusedException(
                        refused.isTemporary() ? 503 : 422, String.valueOf(refused.getMessage()));
            }
            throw new IOException("announcements cannot be handled", e);
        } catch (TimeoutException e) {
            throw new RequestRefusedException(
                    504,
                    "timed out after " + WAIT.toSeconds()
                            + " s, so it is unknown whether the change was made; it is safe to try again");
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException();
        }
    }
}
