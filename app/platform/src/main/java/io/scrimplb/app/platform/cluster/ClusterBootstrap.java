package io.scrimplb.app.platform.cluster;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.platform.config.ScrimpConfig;
import io.scrimplb.app.platform.config.SeedSourceConfig;
import io.scrimplb.app.platform.config.TokenFlags;
import io.scrimplb.app.platform.config.load.LoadedConfig;
import io.scrimplb.app.platform.peers.Roster;
import io.scrimplb.app.platform.process.StartException;
import io.scrimplb.app.platform.process.state.SavedStates;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.app.platform.process.state.StateFormat;
import io.scrimplb.io.Backoff;
import io.scrimplb.io.IoErrorText;
import io.scrimplb.io.Json;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.membership.trust.Invitation;
import io.scrimplb.membership.trust.JoinToken;
import io.scrimplb.membership.trust.MachineKey;
import io.scrimplb.membership.trust.SecretException;
import io.scrimplb.membership.trust.TrustException;
import io.scrimplb.seed.Seed;
import io.scrimplb.seed.SeedException;
import io.scrimplb.seed.address.HostAddresses;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Obtains a cluster credential for a process that is configured with neither a secret nor a token. It redeems an
 * invitation, loads a credential saved by an earlier run, or generates the secret for a new cluster. Stateless.
 */
public final class ClusterBootstrap {
    private static final Logger log = LoggerFactory.getLogger(ClusterBootstrap.class);
    private static final Backoff RETRY = Backoff.ofMillis(500, 10_000);

    /** How long a backend waits for a local load balancer, in case both are starting at the same time. */
    private static final Duration LOCAL_WAIT = Duration.ofSeconds(5);

    private static final Duration LOCAL_PAUSE = Duration.ofMillis(100);
    private static final String PROVIDER = "provider";
    private static final String OPEN_CLUSTER = "open-cluster";

    private ClusterBootstrap() {}

    /**
     * Returns the configuration with the credential and seeds filled in. If an invitation must be redeemed, this method
     * blocks until a load balancer responds.
     */
    public static LoadedConfig complete(LoadedConfig loaded, Role role) throws StartException {
        ScrimpConfig config = loaded.config();
        if (config.cluster().secured() && config.cluster().invitation().isEmpty()) {
            return loaded;
        }
        StateDirectory directory =
                SavedCredential.directory(config.loadBalancer().tls().statePath(), role);
        List<SavedCredential> saved = SavedCredential.readAll(directory);
        Invitation invitation = config.cluster().invitation().orElse(null);
        if (invitation != null) {
            Optional<SavedCredential> before = saved.stream()
                    .filter(credential -> credential.origin().equals(invitation.id()))
                    .findFirst();
            return with(loaded, before.isPresent() ? before.get() : redeem(invitation, config, role, directory));
        }
        if (role == Role.LOAD_BALANCER) {
            return foundOrRejoin(loaded, saved, directory);
        }
        Optional<SavedCredential> own = saved.stream()
                .filter(credential -> !credential.addresses().isEmpty())
                .findFirst();
        return own.isPresent() ? with(loaded, own.get()) : besideLoadBalancer(loaded);
    }

    private static LoadedConfig foundOrRejoin(
            LoadedConfig loaded, List<SavedCredential> saved, StateDirectory directory) throws StartException {
        ScrimpConfig config = loaded.config();
        var inherited = new InheritedOpenCluster(config.loadBalancer().tls().statePath());
        if (loaded.isSet(OPEN_CLUSTER)) {
            inherited.end();
        }
        Optional<SavedCredential> own = saved.stream()
                .filter(credential -> credential.isComplete() && applies(credential, config))
                .findFirst();
        if (own.isPresent()) {
            return with(loaded, own.get());
        }
        boolean staysOpen = !loaded.isSet(OPEN_CLUSTER)
                && (loaded.isSet(PROVIDER) || loaded.file().isPresent())
                && inherited.exists(config.cluster());
        return config.cluster().open() || staysOpen ? loaded : with(loaded, generate(config, directory));
    }

    /** An operator may ask for an open cluster after a first start has generated a secret. */
    private static boolean applies(SavedCredential credential, ScrimpConfig config) {
        return !(config.cluster().open() && credential.origin().equals(SavedCredential.GENERATED));
    }

    /**
     * Returns whether a load balancer is about to redeem an invitation that is not known to come from its present
     * cluster. Redeeming it may set the shared configuration aside.
     */
    public static boolean mayChangeCluster(ScrimpConfig config) throws StartException {
        Invitation invitation = config.cluster().invitation().orElse(null);
        if (invitation == null) {
            return false;
        }
        List<SavedCredential> saved = SavedCredential.readAll(
                SavedCredential.directory(config.loadBalancer().tls().statePath(), Role.LOAD_BALANCER));
        return saved.stream().noneMatch(credential -> credential.origin().equals(invitation.id()))
                && (saved.isEmpty() || saved.get(0).secrets().stream().noneMatch(invitation::wasCreatedWith));
    }

    /** Returns the secret used to sign new tokens on this machine, or empty if there is none. */
    public static Optional<ClusterSecret> presentSecret(ScrimpConfig config) throws StartException {
        return config.cluster().secret().isPresent()
                ? rotatedSecret(config, config.cluster().secret().get())
                : ofLoadBalancer(config).flatMap(SavedCredential::secret);
    }

    private static Optional<ClusterSecret> rotatedSecret(ScrimpConfig config, ClusterSecret configured)
            throws StartException {
        return ofLoadBalancer(config)
                .filter(saved -> saved.secrets().contains(configured))
                .flatMap(SavedCredential::secret)
                .or(() -> Optional.of(configured));
    }

    private static SavedCredential generate(ScrimpConfig config, StateDirectory directory) throws StartException {
        SavedCredential made = SavedCredential.of(
                        SavedCredential.GENERATED, config.cluster().name())
                .withSecrets(List.of(ClusterSecret.generate()))
                .withKey(MachineKey.generate());
        try {
            made.write(directory);
            log.info("generated a secret for the new cluster in {}", directory.path());
        } catch (IOException e) {
            log.warn(
                    "the secret of the new cluster cannot be saved in {} ({}). The secret will be lost"
                            + " when this load balancer restarts, and invited machines will then be unable to"
                            + " rejoin. Set state-dir to a directory that this user can write to",
                    directory.path(),
                    IoErrorText.text(e));
        }
        return made;
    }

    private static Optional<SavedCredential> ofLoadBalancer(ScrimpConfig config) throws StartException {
        Path state = config.loadBalancer().tls().statePath();
        if (Files.isReadable(
                SavedCredential.directory(state, Role.LOAD_BALANCER).path())) {
            new StateFormat(state, Role.LOAD_BALANCER).requireAtMost(StateFormat.CURRENT);
        }
        return SavedCredential.readIfAllowed(SavedCredential.directory(state, Role.LOAD_BALANCER)).stream()
                .findFirst()
                .filter(credential -> credential.isComplete() && applies(credential, config));
    }

    private static LoadedConfig besideLoadBalancer(LoadedConfig loaded) throws StartException {
        ScrimpConfig config = loaded.config();
        if (loaded.isSet(PROVIDER)) {
            Optional<SavedCredential> local = namesThisHost(config) ? ofLoadBalancer(config) : Optional.empty();
            if (local.isEmpty()) {
                return loaded;
            }
            // The load balancer may listen only on loopback, even if the configuration names another of its addresses.
            SeedSourceConfig seeds = manualSeeds(
                    config,
                    Stream.concat(configuredSeeds(config).stream(), local.get().local().stream())
                            .toList());
            return with(loaded.map(old -> old.with(old.cluster(), seeds)), asBackend(local.get()), List.of());
        }
        for (long i = 0; i < LOCAL_WAIT.dividedBy(LOCAL_PAUSE); i++) {
            Optional<SavedCredential> local =
                    ofLoadBalancer(config).filter(found -> found.local().isPresent());
            if (local.isPresent()) {
                SavedCredential found = local.get();
                return with(loaded, asBackend(found), List.of(found.local().orElseThrow()));
            }
            pause(LOCAL_PAUSE);
        }
        throw new StartException(
                StartException.Kind.CONFIGURATION,
                "this backend has not joined a cluster, and cannot join a local load balancer because it"
                        + " finds no cluster secret in "
                        + config.loadBalancer().tls().statePath()
                        + " (both must run as the same user); run 'scrimp invite' on a load balancer, then run the"
                        + " printed command here");
    }

    /**
     * Issues a credential for a backend on this load balancer's machine, so that the backend does not need the cluster
     * secret. The credential has the same id as the load balancer's own, so revoking either revokes both.
     */
    private static SavedCredential asBackend(SavedCredential loadBalancer) throws StartException {
        MachineKey machine = loadBalancer.key().orElseThrow();
        MachineKey key = machine.derive("backend on the same machine");
        Claims any = new Claims(TokenFlags.ANY_DOMAIN, TokenFlags.ANY_PORT);
        try {
            byte[] certified =
                    JoinToken.certify(loadBalancer.secret().orElseThrow(), key.publicKey(), any, machine.id());
            return SavedCredential.of(key.id(), loadBalancer.cluster()).withToken(JoinToken.of(key, certified));
        } catch (SecretException e) {
            throw new StartException(StartException.Kind.FAILED, "cannot create a certificate: " + e.getMessage());
        }
    }

    private static boolean namesThisHost(ScrimpConfig config) throws StartException {
        return configuredSeeds(config).stream()
                .map(ClusterBootstrap::address)
                .anyMatch(at -> !at.isUnresolved()
                        && (at.getAddress().isLoopbackAddress() || HostAddresses.has(at.getAddress())));
    }

    /** Returns the seeds that are listed directly in the configuration. */
    private static List<Seed> configuredSeeds(ScrimpConfig config) throws StartException {
        if (!config.seedSource().provider().equals("manual")) {
            return List.of();
        }
        try {
            return ClusterSetup.seedProvider(config.seedSource()).seeds();
        } catch (SeedException e) {
            return List.of();
        }
    }

    private static InetSocketAddress address(Seed seed) {
        return new InetSocketAddress(seed.address(), seed.port());
    }

    private static LoadedConfig with(LoadedConfig loaded, SavedCredential saved) {
        return with(loaded, saved, saved.addresses());
    }

    private static LoadedConfig with(LoadedConfig loaded, SavedCredential saved, List<Seed> addresses) {
        SeedSourceConfig seeds = loaded.isSet(PROVIDER) || addresses.isEmpty()
                ? loaded.config().seedSource()
                : manualSeeds(loaded.config(), addresses);
        String name = loaded.isSet("cluster-name") ? loaded.config().cluster().name() : saved.cluster();
        return loaded.map(config -> config.with(config.cluster().with(name, saved.secret(), saved.token()), seeds));
    }

    private static SeedSourceConfig manualSeeds(ScrimpConfig config, List<Seed> addresses) {
        ObjectNode manual = Json.object();
        addresses.stream().map(Seed::hostPort).distinct().forEach(manual.putArray("addresses")::add);
        return new SeedSourceConfig("manual", manual, config.seedSource().resolver());
    }

    private static SavedCredential redeem(
            Invitation invitation, ScrimpConfig config, Role role, StateDirectory directory) throws StartException {
        List<Seed> addresses = Stream.concat(configuredSeeds(config).stream(), invitation.addresses().stream())
                .distinct()
                .toList();
        String keyFile = invitation.id() + ".key";
        try {
            MachineKey key = keyForJoining(directory, keyFile);
            Enrollment.Answer answer = askUntilAnswered(invitation, addresses, role, key);
            var saved = new SavedCredential(
                    invitation.id(),
                    answer.cluster(),
                    answer.name(),
                    answer.secrets(),
                    role == Role.BACKEND
                            ? Optional.of(JoinToken.of(key, answer.certificate().orElse(new byte[0])))
                            : Optional.empty(),
                    role == Role.BACKEND ? Optional.empty() : Optional.of(key),
                    addresses,
                    Optional.empty());
            if (role == Role.LOAD_BALANCER && !lastRanWithAnyOf(answer.secrets(), directory)) {
                Path state = config.loadBalancer().tls().statePath();
                setAsideSharedConfiguration(state);
                setAsideSettings(state.resolve(SavedStates.DIRECTORY));
                Files.deleteIfExists(state.resolve(SavedStates.DIRECTORY).resolve(Roster.FILE));
            }
            saved.write(directory);
            directory.delete(keyFile);
            log.info("the invitation was accepted; this machine's credential is stored in {}", directory.path());
            return saved;
        } catch (IOException e) {
            throw new StartException(
                    StartException.Kind.CONFIGURATION,
                    "the credential of this machine cannot be saved in " + directory.path() + ": " + IoErrorText.text(e)
                            + "; free some space there, or set STATE_DIRECTORY to a directory that this user can write to, and"
                            + " run the same command again");
        } catch (SecretException e) {
            throw new StartException(
                    StartException.Kind.FAILED,
                    "this machine cannot join, because the load balancer's response to the invitation"
                            + " cannot be read; upgrade the older of the two machines");
        }
    }

    /**
     * Returns the key of an earlier attempt, or saves a new one. An invitation admits only one key, but that key as often
     * as it asks. So a join can be repeated after a crash, or after either machine could not save its result.
     */
    private static MachineKey keyForJoining(StateDirectory directory, String file) throws IOException {
        Optional<String> earlier = directory.read(file);
        try {
            if (earlier.isPresent()) {
                return MachineKey.parse(earlier.get());
            }
        } catch (SecretException damaged) {
            log.debug("the key in {} is damaged, and is replaced", file);
        }
        MachineKey key = MachineKey.generate();
        directory.write(file, key.reveal());
        return key;
    }

    /** Returns whether this load balancer last ran in the cluster that has these past and current secrets. */
    private static boolean lastRanWithAnyOf(List<ClusterSecret> secrets, StateDirectory directory)
            throws StartException {
        return SavedCredential.readAll(directory).stream()
                .limit(1)
                .anyMatch(last -> secrets.stream()
                        .anyMatch(secret -> last.secrets().contains(secret)
                                || last.origin().equals(SavedCredential.originOf(secret))));
    }

    /** The users and keys of a former cluster's load balancers must not reach the new cluster. */
    private static void setAsideSettings(Path directory) throws IOException {
        Files.deleteIfExists(directory.resolve(SavedStates.SETTINGS_BEFORE_UPGRADE));
        Files.deleteIfExists(directory.resolve(SavedStates.SETTINGS + SavedStates.COPY));
        Path settings = directory.resolve(SavedStates.SETTINGS);
        if (Files.exists(settings)) {
            Files.move(settings, Path.of(settings + ".before-" + Instant.now().getEpochSecond()));
        }
    }

    /** Keeps the documents of a former cluster from being merged into the cluster that this load balancer joins. */
    private static void setAsideSharedConfiguration(Path state) throws IOException {
        StateDirectory documents = new StateDirectory(state).below(StateDirectory.SHARED_CONFIGURATION);
        if (documents.names("").stream().anyMatch(name -> name.contains(".json"))) {
            Path kept = Path.of(documents.path() + ".before-" + Instant.now().getEpochSecond());
            Files.move(documents.path(), kept);
            log.warn(
                    "this load balancer has joined another cluster, so its former shared configuration"
                            + " no longer applies; the files were moved to {}",
                    kept);
        }
    }

    /**
     * Tries the invitation at each address until a load balancer accepts. One refusal is not final, because that load
     * balancer may not have heard of the invitation. If nobody responds, the whole list is tried again.
     */
    private static Enrollment.Answer askUntilAnswered(
            Invitation invitation, List<Seed> addresses, Role role, MachineKey key) throws StartException {
        for (int round = 1; ; round++) {
            String refusal = "";
            String foreign = "";
            List<String> silent = new ArrayList<>();
            for (Seed seed : addresses) {
                try {
                    return Enrollment.ask(
                            address(seed), invitation.enrollmentClient(), role, ClusterSetup.hostName(), key);
                } catch (Enrollment.RefusedException e) {
                    refusal = refusal.isEmpty() ? String.valueOf(e.getMessage()) : refusal;
                } catch (TrustException e) {
                    foreign = "the invitation is for a different cluster than the one at " + seed.hostPort()
                            + "; run 'scrimp invite' on that load balancer to get a new invitation";
                } catch (IOException e) {
                    silent.add(seed.hostPort() + " (" + IoErrorText.text(e) + ")");
                }
            }
            if (!refusal.isEmpty() || silent.isEmpty()) {
                throw new StartException(StartException.Kind.CONFIGURATION, refusal.isEmpty() ? foreign : refusal);
            }
            if (round == 1) {
                log.warn(
                        "no load balancer responds at the invitation's addresses ({}); still trying. Open that"
                                + " port on the load balancer, or add --join with an address that this machine can reach",
                        String.join(", ", silent));
            }
            pause(RETRY.after(round));
        }
    }

    private static void pause(Duration time) throws StartException {
        try {
            Thread.sleep(time.toMillis());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new StartException(StartException.Kind.FAILED, "interrupted");
        }
    }
}
