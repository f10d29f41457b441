package io.scrimplb.app.platform.store.credentials;

import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.platform.cluster.Enrollment;
import io.scrimplb.app.platform.cluster.Enrollment.Answer;
import io.scrimplb.app.platform.cluster.Enrollment.RefusedException;
import io.scrimplb.app.platform.store.credentials.CredentialTable.Change;
import io.scrimplb.app.platform.store.credentials.IssuedCredential.Kind;
import io.scrimplb.membership.Applicant;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.membership.trust.JoinToken;
import io.scrimplb.membership.trust.MachineKey;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Issues and renews machine credentials. A new machine must present an invitation or join token. Runs on the credential
 * store's worker.
 *
 * <p>For a renewal, the machine's key must already be on record. A valid certificate is not enough, because anyone with
 * an old cluster secret can forge one.
 */
final class EnrollmentService {
    /**
     * Up to 250 machines can exchange the same join token for their own credentials. Any further machines must keep
     * authenticating with the token itself.
     */
    static final int MAX_MACHINES_OF_TOKEN = 250;

    /**
     * Maximum number of machine credentials for all join tokens together. This leaves half of the credential table for
     * invitations and other entries.
     */
    static final int MAX_TOKEN_MACHINES = CredentialTable.MAX_ENTRIES / 2;

    /**
     * Lifetime of a machine credential obtained with a join token, unless renewed. These credentials must expire, or
     * short-lived autoscaled machines would fill the credential table.
     */
    static final Duration TOKEN_MACHINE_LIFE = Duration.ofDays(45);

    /** Leaves room for a number within the 64 characters of a name. */
    private static final int MAX_STEM_CHARS = 58;

    private static final Logger log = LoggerFactory.getLogger(EnrollmentService.class);

    private final CredentialStore store;
    private final CredentialTable table;
    private final Supplier<List<ClusterSecret>> secrets;
    private final String cluster;

    /**
     * Creates the service.
     *
     * @param secrets supplies the cluster's past and current secrets, with the current one last; see {@code
     *     ClusterIdentity.secrets}
     */
    EnrollmentService(CredentialStore store, Supplier<List<ClusterSecret>> secrets, String cluster) {
        this.store = store;
        this.table = store.table();
        this.secrets = secrets;
        this.cluster = cluster;
    }

    /** Handles an enrollment request and returns the encoded response. May be called on any thread. */
    CompletableFuture<byte[]> answer(Applicant applicant, byte[] request) {
        return store.update(() -> {
            try {
                return decide(applicant, Enrollment.parse(request));
            } catch (RefusedException e) {
                return CompletableFuture.completedFuture(e.toAnswer());
            }
        });
    }

    private CompletableFuture<byte[]> decide(Applicant applicant, Enrollment request) throws RefusedException {
        String id = MachineKey.idOf(applicant.publicKey());
        IssuedCredential shown = table.find(id)
                .or(() -> applicant.token().map(token -> unlisted(id, token, request)))
                .filter(issued -> issued.counts(secrets.get(), store.now()))
                .orElseThrow(() ->
                        new RefusedException("the load balancer has no record of this invitation, token or machine; "
                                + invite(IssuedCredential.label(request.role()))));
        if (table.isRevoked(shown.credential())) {
            throw new RefusedException(noun(shown) + " was revoked; " + invite(shown.role()));
        }
        if (!shown.role().equals(IssuedCredential.label(request.role()))) {
            throw new RefusedException(noun(shown) + " is for 'scrimp " + QuotedText.forShell(shown.role()) + "'; "
                    + invite(IssuedCredential.label(request.role())));
        }
        IssuedCredential machine = switch (shown.kind()) {
            case INVITATION, JOIN_TOKEN -> enroll(shown, request);
            case TOKEN_MACHINE -> renew(shown);
            case MACHINE, PROCESS -> shown;
            case API_TOKEN, TICKET, SESSION, ENDED_SESSION ->
                throw new RefusedException("an admin API token cannot be used to join the cluster");
        };
        if (table.find(machine.id()).isEmpty()) {
            checkRoom(machine);
            log.info("{} {} has enrolled", machine.role(), machine.name());
        }
        String key = machine.id().equals(id) ? applicant.publicKey() : request.publicKey();
        boolean isNamedByInvitation =
                shown.kind() == Kind.INVITATION && !shown.name().isEmpty();
        byte[] answer = answer(machine, key, isNamedByInvitation ? machine.name() : "");
        if (table.find(machine.id()).equals(Optional.of(machine))) {
            return CompletableFuture.completedFuture(answer);
        }
        return store.write(new Change(List.of(shown, machine), Set.of()))
                .thenApply(stored -> stored.on().isEmpty()
                        ? new RefusedException("the load balancer cannot save its list of machines; run 'scrimp"
                                        + " status' there for the reason")
                                .toAnswer()
                        : answer);
    }

    /**
     * Creates the missing table entry for a valid credential. An entry can be missing if the credential was created
     * while no load balancer was running, or if the table was lost.
     */
    private IssuedCredential unlisted(String id, Applicant.Token token, Enrollment request) {
        boolean ofToken = !token.credential().id().equals(id);
        Kind kind = token.expires().isPresent() ? Kind.JOIN_TOKEN : ofToken ? Kind.TOKEN_MACHINE : Kind.MACHINE;
        return new IssuedCredential(
                id,
                kind,
                kind == Kind.JOIN_TOKEN ? "" : request.host(),
                IssuedCredential.BACKEND,
                token.claims(),
                token.credential().authority(),
                ofToken ? token.credential().id() : "",
                store.now(),
                ofToken ? Optional.of(store.now()) : token.expires());
    }

    private IssuedCredential enroll(IssuedCredential parent, Enrollment request) throws RefusedException {
        if (!MachineKey.isProof(request.proof(), request.publicKey(), parent.id())) {
            throw new RefusedException("the request does not prove that the machine holds its private key");
        }
        String id = MachineKey.idOf(request.publicKey());
        IssuedCredential known = table.find(id).orElse(null);
        if (known != null && known.parent().equals(parent.id()) && !table.isRevoked(id)) {
            // Return the existing entry. The machine has already enrolled, and is retrying because the response was
            // lost.
            return known;
        }
        boolean once = parent.kind() == Kind.INVITATION;
        List<IssuedCredential> before = table.machinesOf(parent.id());
        if (once && !before.isEmpty()) {
            throw new RefusedException("the invitation was already used by "
                    + before.get(0).name() + " at " + time(before.get(0).created())
                    + ", and is valid for only one machine; " + invite(parent.role()));
        }
        if (known != null || id.equals(parent.id()) || table.isRevoked(id)) {
            throw new RefusedException("this machine's key is already in use; restart the process");
        }
        return new IssuedCredential(
                id,
                once ? Kind.MACHINE : Kind.TOKEN_MACHINE,
                once && !parent.name().isEmpty() ? freeName(parent.name()) : request.host(),
                parent.role(),
                unexpired(parent).claims(),
                parent.authority(),
                parent.id(),
                store.now(),
                once ? Optional.empty() : Optional.of(store.now().plus(TOKEN_MACHINE_LIFE)));
    }

    /** Appends a number to a name that another machine has got since the invitation was made. */
    private String freeName(String wanted) {
        Set<String> taken = table.all().stream()
                .filter(issued -> issued.kind() == Kind.MACHINE
                        && issued.counts(secrets.get(), store.now())
                        && !table.isRevoked(issued.id()))
                .map(issued -> issued.name().toLowerCase(Locale.ROOT))
                .collect(Collectors.toSet());
        String stem = wanted.substring(0, Math.min(wanted.length(), MAX_STEM_CHARS));
        String name = wanted;
        for (int number = 2; taken.contains(name.toLowerCase(Locale.ROOT)); number++) {
            name = stem + "-" + number;
        }
        return name;
    }

    /** Extends the credential's lifetime, at most once a day to limit disk writes. */
    private IssuedCredential renew(IssuedCredential machine) {
        Instant end = store.now().plus(TOKEN_MACHINE_LIFE);
        return machine.isExpired(end.minus(Duration.ofDays(1))) ? machine.until(end) : machine;
    }

    private IssuedCredential unexpired(IssuedCredential shown) throws RefusedException {
        if (shown.isExpired(store.now())) {
            throw new RefusedException(noun(shown) + " expired at "
                    + time(shown.expires().orElseThrow()) + ", and the clock of the load balancer shows "
                    + time(store.now()) + "; correct that clock if it is wrong. Otherwise, " + invite(shown.role()));
        }
        return shown;
    }

    private void checkRoom(IssuedCredential machine) throws RefusedException {
        if (machine.kind() == Kind.TOKEN_MACHINE
                && (table.isFull()
                        || table.machinesOf(machine.parent()).size() >= MAX_MACHINES_OF_TOKEN
                        || table.all().stream()
                                        .filter(issued -> issued.kind() == Kind.TOKEN_MACHINE)
                                        .count()
                                >= MAX_TOKEN_MACHINES)) {
            throw new RefusedException("too many machines have recently joined with tokens (one token allows at most "
                    + MAX_MACHINES_OF_TOKEN
                    + "), so this machine was not registered and cannot rejoin after its token expires;"
                    + " give it a new token");
        }
    }

    private byte[] answer(IssuedCredential machine, String publicKey, String name) {
        List<ClusterSecret> all = secrets.get();
        ClusterSecret present = all.get(all.size() - 1);
        if (machine.role().equals(IssuedCredential.LOAD_BALANCER)) {
            return new Answer(cluster, name, Optional.empty(), all, table.revoked()).toBytes();
        }
        if (machine.kind() == Kind.PROCESS) {
            return new Answer(cluster, name, Optional.empty(), List.of(present), revokedBalancers()).toBytes();
        }
        byte[] certificate = JoinToken.certify(present, publicKey, machine.claims(), machine.credential());
        return new Answer(cluster, name, Optional.of(certificate), List.of(), revokedBalancers()).toBytes();
    }

    private Set<String> revokedBalancers() {
        return table.all().stream()
                .filter(issued -> issued.role().equals(IssuedCredential.LOAD_BALANCER) && table.isRevoked(issued.id()))
                .map(IssuedCredential::id)
                .collect(Collectors.toSet());
    }

    private static String invite(String role) {
        return "run 'scrimp invite" + (role.equals(IssuedCredential.BACKEND) ? "" : " --role lb")
                + "' on a load balancer for a new invitation";
    }

    private static String noun(IssuedCredential issued) {
        return switch (issued.kind()) {
            case INVITATION -> "the invitation";
            case JOIN_TOKEN, TOKEN_MACHINE, API_TOKEN, TICKET, SESSION, ENDED_SESSION -> "the token";
            case MACHINE, PROCESS -> "the credential of this machine";
        };
    }

    private static Instant time(Instant exact) {
        return exact.truncatedTo(ChronoUnit.SECONDS);
    }
}
