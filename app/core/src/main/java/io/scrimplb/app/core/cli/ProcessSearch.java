package io.scrimplb.app.core.cli;

import io.scrimplb.app.core.admin.AdminSocket;
import io.scrimplb.app.core.config.AdminConfig;
import io.scrimplb.app.core.config.ConfigLoader;
import io.scrimplb.app.core.config.LoadedConfig;
import io.scrimplb.app.core.process.state.StateDirectory;
import io.scrimplb.app.model.schema.HostPort;
import io.scrimplb.app.model.schema.QuotedText;
import io.scrimplb.app.model.schema.ValueOrigin;
import io.scrimplb.membership.Role;
import io.scrimplb.seed.io.IoErrorText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Finds the processes that a command means.
 *
 * <ol>
 *   <li>It looks for Unix sockets in the state directories. The admin address and the file of the command choose among them.
 *   <li>Without such a socket it takes the TCP address of {@code --admin-address}. Only this address gets the token.
 *   <li>Without that flag it takes the configured or default TCP address, if a trusted user listens there. This finds a process with
 *       another state directory, or with none.
 * </ol>
 */
public final class ProcessSearch {

    /** What to do if no process is found. */
    public static final String ADVICE =
            "run this command on its machine, as its user or with sudo, or specify its address with"
                    + " --admin-address";

    /** Where the unit of the Debian package keeps the state of a backend. */
    private static final Path PACKAGE_BACKEND = Path.of("/var/lib/scrimplb-backend");

    /** The same for a load balancer. */
    private static final Path PACKAGE_LOAD_BALANCER = Path.of("/var/lib/scrimplb");

    /** @param description by what the user can name it */
    private record Found(Role role, AdminClient client, String description) {}

    /** A process that listens at its socket. */
    private record Candidate(Role role, AdminSocket socket, AdminClient client) {}

    private final LoadedConfig loaded;
    private final AdminConfig admin;
    private final Function<Role, List<Path>> directories;
    private final List<Found> found = new ArrayList<>();

    /** The places where no process answers, each with the reason. */
    private final Set<String> misses = new LinkedHashSet<>();

    /** @param directories the state directories in which a process of a role may have its socket */
    ProcessSearch(LoadedConfig loaded, List<Role> roles, Function<Role, List<Path>> directories) {
        this.loaded = loaded;
        this.admin = loaded.config().admin();
        this.directories = directories;
        List<Candidate> running = sockets(roles);
        chosen(running)
                .forEach(one -> found.add(
                        new Found(one.role(), one.client(), one.socket().description())));
        if (found.isEmpty()) {
            if (isNamed()) {
                // The sockets that other processes have left behind are not what the user has asked for.
                misses.clear();
            }
            findAddresses(roles, running);
        }
    }

    /** Searches for the role that the configuration names, or else for both. */
    public static ProcessSearch of(LoadedConfig loaded) {
        List<Role> roles = loaded.config().role().map(List::of).orElse(List.of(Role.LOAD_BALANCER, Role.BACKEND));
        return new ProcessSearch(loaded, roles, role -> directories(loaded, role));
    }

    public static ProcessSearch of(LoadedConfig loaded, Role role) {
        return new ProcessSearch(loaded, List.of(role), any -> directories(loaded, role));
    }

    /** The state directories that a process of this role may have on this machine. */
    public static List<Path> directories(LoadedConfig loaded, Role role) {
        boolean balancer = role == Role.LOAD_BALANCER;
        Path own = balancer ? loaded.config().loadBalancer().tls().statePath() : StateDirectory.usual();
        boolean chosen = System.getenv().containsKey(StateDirectory.VARIABLE) || !own.equals(StateDirectory.usual());
        Path packaged = balancer ? PACKAGE_LOAD_BALANCER : PACKAGE_BACKEND;
        return chosen || own.equals(packaged) || !Files.exists(packaged) ? List.of(own) : List.of(own, packaged);
    }

    private List<Candidate> sockets(List<Role> roles) {
        List<Candidate> all = new ArrayList<>();
        for (Role role : roles) {
            for (Path directory : directories.apply(role)) {
                for (AdminSocket socket : AdminSocket.in(directory, role)) {
                    AdminClient client = AdminClient.at(socket.path(), new TrustedUsers(List.of(directory)));
                    if (listens(client)) {
                        all.add(new Candidate(role, socket, client));
                    }
                }
            }
        }
        return all;
    }

    private List<Candidate> chosen(List<Candidate> all) {
        Optional<String> address =
                admin.off() ? Optional.of(AdminConfig.OFF) : admin.address().map(HostPort::toString);
        Optional<Path> file = loaded.file();
        Predicate<Candidate> sameAddress =
                one -> address.filter(one.socket()::hasAddress).isPresent();
        Predicate<Candidate> sameFile =
                one -> file.filter(one.socket()::hasFile).isPresent();
        // A command with the file of a backend that is down must not drain another one.
        boolean fileNamed =
                file.filter(path -> !ConfigLoader.SEARCH_PATH.contains(path)).isPresent();
        Predicate<Candidate> otherBackend =
                one -> fileNamed && one.role() == Role.BACKEND && one.socket().hasFile();
        // The best first. The address in a file may have changed since the start.
        List<Predicate<Candidate>> rules = List.of(
                sameAddress.and(sameFile),
                sameAddress.and(one -> !admin.off() || isNamed() || !otherBackend.test(one)),
                sameFile.and(one -> !isNamed()),
                one -> address.isEmpty() && !otherBackend.test(one));
        return rules.stream()
                .map(rule -> all.stream().filter(rule).toList())
                .filter(matching -> !matching.isEmpty())
                .findFirst()
                .orElse(List.of());
    }

    private void findAddresses(List<Role> roles, List<Candidate> others) {
        TrustedUsers trusted = new TrustedUsers(
                roles.stream().flatMap(role -> directories.apply(role).stream()).toList());
        for (Role role : admin.address().isPresent() ? roles.subList(0, 1) : roles) {
            admin.addressFor(role)
                    // The default address may belong to a backend that the user does not mean.
                    .filter(address ->
                            others.stream().noneMatch(other -> other.socket().hasAddress(address.toString())))
                    .map(address -> isNamed()
                            ? AdminClient.named(address, admin.token())
                            : AdminClient.guessed(address, trusted))
                    .filter(this::listens)
                    .ifPresent(client -> found.add(new Found(role, client, client.address())));
        }
        if (misses.isEmpty()) {
            roles.forEach(
                    role -> misses.add("a socket in " + directories.apply(role).get(0)));
        }
    }

    /** Whether the address is on the command line. A file or a variable only says where the process should listen. */
    private boolean isNamed() {
        return loaded.values().stream()
                .anyMatch(value -> value.path().equals("admin-address") && value.origin() instanceof ValueOrigin.Flag);
    }

    private boolean listens(AdminClient client) {
        try {
            client.checkListens();
            return true;
        } catch (IOException e) {
            misses.add(client.address() + " (" + IoErrorText.text(e) + ")");
            return false;
        }
    }

    /** All that were found, load balancers first. */
    public List<AdminClient> all() {
        return found.stream().map(Found::client).toList();
    }

    /** The load balancers that were found, or else the backends. */
    public List<AdminClient> ofFirstRole() {
        return firstRole().stream().map(Found::client).toList();
    }

    private List<Found> firstRole() {
        return found.stream().filter(one -> one.role() == found.get(0).role()).toList();
    }

    /**
     * The load balancer, or else the backend. Empty if none was found.
     *
     * @throws CommandFailure if the user may mean several
     */
    public Optional<AdminClient> one() {
        List<Found> first = firstRole();
        if (first.size() > 1) {
            throw new CommandFailure(QuotedText.printable(
                    "several " + (first.get(0).role() == Role.BACKEND ? "backends" : "load balancers")
                            + " are running on this machine ("
                            + first.stream().map(Found::description).collect(Collectors.joining("; "))
                            + "); select one with -c FILE or --admin-address"));
        }
        return first.stream().map(Found::client).findFirst();
    }

    /** Where no process answers, and why. */
    public String places() {
        return String.join(" or ", misses);
    }
}
