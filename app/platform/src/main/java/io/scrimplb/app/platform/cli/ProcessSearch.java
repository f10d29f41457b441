package io.scrimplb.app.platform.cli;

import io.scrimplb.app.model.problem.Installation;
import io.scrimplb.app.model.problem.ValueOrigin;
import io.scrimplb.app.model.schema.HostPort;
import io.scrimplb.app.platform.admin.AdminSocket;
import io.scrimplb.app.platform.config.AdminConfig;
import io.scrimplb.app.platform.config.load.ConfigLoader;
import io.scrimplb.app.platform.config.load.LoadedConfig;
import io.scrimplb.app.platform.process.state.SavedStates;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.io.IoErrorText;
import io.scrimplb.io.UntrustedText;
import io.scrimplb.membership.Role;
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
 * Finds the running processes that a CLI command should connect to. Tries the Unix sockets in the state directories
 * first, then TCP.
 *
 * <p>Any program could be listening on a TCP port. We therefore send the admin token only to an address given with
 * {@code --admin-address}. Other addresses are used only if the listening process belongs to a trusted user.
 */
public final class ProcessSearch {

    /** The hint that follows a message such as "no load balancer responds". */
    public static final String ADVICE =
            "run this command on a machine that runs one (" + Installation.CURRENT.withAccess() + ", and with the same"
                    + " -c FILE), or"
                    + " specify the address with --admin-address";

    /** The state directory of a backend installed from the Debian package. */
    private static final Path PACKAGE_BACKEND = Path.of("/var/lib/scrimplb-backend");

    /** The state directory of a load balancer installed from the Debian package. */
    private static final Path PACKAGE_LOAD_BALANCER = Path.of("/var/lib/scrimplb");

    /**
     * A process that the search found.
     *
     * @param description helps the user tell several processes apart
     */
    private record Found(Role role, AdminClient client, String description) {}

    /** A process that accepts connections on its Unix socket. */
    private record Candidate(Role role, AdminSocket socket, AdminClient client) {}

    private final LoadedConfig loaded;
    private final AdminConfig admin;
    private final Function<Role, List<Path>> directories;
    private final List<Found> found = new ArrayList<>();

    /** The addresses at which no process responded, each with the reason. */
    private final Set<String> misses = new LinkedHashSet<>();

    /**
     * Runs the search.
     *
     * @param directories returns the state directories that may contain sockets for a role
     */
    ProcessSearch(LoadedConfig loaded, List<Role> roles, Function<Role, List<Path>> directories) {
        this.loaded = loaded;
        this.admin = loaded.config().admin();
        this.directories = directories;
        chosen(sockets(roles))
                .forEach(candidate -> found.add(new Found(
                        candidate.role(), candidate.client(), candidate.socket().description())));
        if (found.isEmpty()) {
            // An error message names only the sockets of the wanted roles, and none if the user asked for an address.
            Set<String> reported = isNamed() ? Set.of() : Set.copyOf(misses);
            List<Candidate> ofEitherRole = sockets(List.of(Role.values()));
            misses.retainAll(reported);
            findAddresses(roles, ofEitherRole);
        }
    }

    /** Searches for processes with the configured role, or with either role if none is configured. */
    public static ProcessSearch of(LoadedConfig loaded) {
        return new ProcessSearch(loaded, roles(loaded), role -> directories(loaded, role));
    }

    public static ProcessSearch of(LoadedConfig loaded, Role role) {
        return new ProcessSearch(loaded, List.of(role), each -> directories(loaded, each));
    }

    /** Returns the state directories that a local process with the given role might use. */
    public static List<Path> directories(LoadedConfig loaded, Role role) {
        boolean balancer = role == Role.LOAD_BALANCER;
        Path configured = loaded.config().loadBalancer().tls().statePath();
        // In a file that both roles share, state-dir may stand in the load balancer's section.
        boolean onlyOfBalancer = Files.exists(configured.resolve(SavedStates.DIRECTORY))
                && !Files.exists(configured.resolve(SavedStates.BACKEND_DIRECTORY));
        Path own = !balancer && onlyOfBalancer ? StateDirectory.usual() : configured;
        boolean chosen = System.getenv().containsKey(StateDirectory.VARIABLE) || !own.equals(StateDirectory.usual());
        Path packaged = balancer ? PACKAGE_LOAD_BALANCER : PACKAGE_BACKEND;
        return chosen || own.equals(packaged) || !Files.exists(packaged) ? List.of(own) : List.of(own, packaged);
    }

    /** Returns the directory of the state files of the local load balancer or, if there is none, of the local backend. */
    public static Optional<Path> stateFiles(LoadedConfig loaded) {
        return roles(loaded).stream()
                .flatMap(role -> directories(loaded, role).stream()
                        .map(state -> state.resolve(
                                role == Role.BACKEND ? SavedStates.BACKEND_DIRECTORY : SavedStates.DIRECTORY)))
                .filter(Files::exists)
                .findFirst();
    }

    private static List<Role> roles(LoadedConfig loaded) {
        return loaded.config().role().map(List::of).orElse(List.of(Role.LOAD_BALANCER, Role.BACKEND));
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
                candidate -> address.filter(candidate.socket()::hasAddress).isPresent();
        Predicate<Candidate> sameFile =
                candidate -> file.filter(candidate.socket()::hasFile).isPresent();
        // If the user specified a configuration file, ignore backends that use a different file. Otherwise, if the
        // intended backend is not running, the command could drain the wrong backend.
        boolean fileNamed =
                file.filter(path -> !ConfigLoader.SEARCH_PATH.contains(path)).isPresent();
        Predicate<Candidate> otherBackend = candidate -> fileNamed
                && candidate.role() == Role.BACKEND
                && candidate.socket().hasFile();
        // Prefer a process that matches both the admin address and the configuration file. Fall back to weaker matches,
        // because the user may have edited the address since the process started.
        List<Predicate<Candidate>> rules = List.of(
                sameAddress.and(sameFile),
                sameAddress.and(candidate -> !admin.off() || isNamed() || !otherBackend.test(candidate)),
                sameFile.and(candidate -> !isNamed()),
                candidate -> address.isEmpty() && !otherBackend.test(candidate));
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
                    .filter(address -> !belongsToAnother(address, others))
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

    /** The address may belong to a process with the other role, or to a backend with another configuration file. */
    private boolean belongsToAnother(HostPort address, List<Candidate> others) {
        boolean taken = others.stream().anyMatch(other -> other.socket().hasAddress(address.toString()));
        if (taken) {
            misses.add(address + " (it belongs to another process of Scrimp LB)");
        }
        return taken;
    }

    /**
     * Returns whether the user passed {@code --admin-address} to say which process to contact. In a file or environment
     * variable, that setting only tells the server where to listen.
     */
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

    /** Returns clients for all processes found, load balancers first. */
    public List<AdminClient> all() {
        return found.stream().map(Found::client).toList();
    }

    /** Returns an admin client for each load balancer found. If none was found, returns one for each backend. */
    public List<AdminClient> ofFirstRole() {
        return firstRole().stream().map(Found::client).toList();
    }

    private List<Found> firstRole() {
        return found.stream()
                .filter(process -> process.role() == found.get(0).role())
                .toList();
    }

    /**
     * Returns a client for the load balancer, or for the backend if there is no load balancer. Returns empty if no
     * process was found.
     *
     * @throws CommandFailure if several processes match
     */
    public Optional<AdminClient> one() {
        List<Found> first = firstRole();
        if (first.size() > 1) {
            throw new CommandFailure(UntrustedText.printable(
                    "several " + (first.get(0).role() == Role.BACKEND ? "backends" : "load balancers")
                            + " are running on this machine ("
                            + first.stream().map(Found::description).collect(Collectors.joining("; "))
                            + "); select one with -c FILE or --admin-address"));
        }
        return first.stream().map(Found::client).findFirst();
    }

    /** Returns the addresses at which no process responded, with the reasons. */
    public String places() {
        return String.join(" or ", misses);
    }
}
