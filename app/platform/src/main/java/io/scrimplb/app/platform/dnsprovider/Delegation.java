package io.scrimplb.app.platform.dnsprovider;

import io.scrimplb.app.model.problem.Installation;
import io.scrimplb.app.model.schema.HostPort;
import io.scrimplb.app.platform.dnsprovider.DnsLookups.Answer;
import io.scrimplb.io.UntrustedText;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;

/**
 * Proves control of a wildcard through one NS record, which delegates its challenges to the built-in name server, and
 * checks that record. Methods block for seconds. Thread-safe.
 */
public final class Delegation {
    /** How long a new record takes to reach the name servers of all load balancers. */
    private static final Duration SPREADING = Duration.ofSeconds(2);

    private static final int MAX_TARGETS = 4;

    public enum State {
        WORKS,
        /** The domain's name servers lack the NS record. */
        MISSING,
        /** The NS record does not lead to a load balancer. */
        UNREACHABLE,
        /** This machine cannot tell what the CA will see. */
        UNKNOWN
    }

    /** @param message one line that says what to do, without a final period */
    public record Finding(State state, String message) {
        public boolean isNegative() {
            return state == State.MISSING || state == State.UNREACHABLE;
        }
    }

    private final Supplier<TxtStore> ownServers;
    private final DnsLookups lookups;
    private final ChallengeDns.Time time;

    /** @param resolvers empty for the system resolvers */
    public static Delegation of(List<HostPort> resolvers, Supplier<TxtStore> ownServers) {
        return new Delegation(ownServers, DnsLookups.at(resolvers), new ChallengeDns.Time() {});
    }

    Delegation(Supplier<TxtStore> ownServers, DnsLookups lookups, ChallengeDns.Time time) {
        this.ownServers = ownServers;
        this.lookups = lookups;
        this.time = time;
    }

    /**
     * Returns the record to create for a wildcard, as in a zone file. Its target is covered by the wildcard, so it
     * usually has this machine's address already.
     */
    public static String recordFor(String wildcard) {
        return challengeName(wildcard) + ". NS " + target(wildcard) + ".";
    }

    /** Returns what an operator has to do for a wildcard, as a clause. */
    public static String instruction(String wildcard) {
        return "create the record '" + recordFor(wildcard) + "' at your DNS provider, where " + target(wildcard)
                + " must lead directly to this machine, and " + portAdvice();
    }

    /** Returns how to let queries reach the name server, as a clause. */
    public static String portAdvice() {
        return Installation.CURRENT == Installation.IMAGE
                ? "open port 53 for UDP and TCP, and publish it in compose.override.yaml"
                : "open port 53 for UDP and TCP";
    }

    private static String challengeName(String wildcard) {
        return "_acme-challenge" + wildcard.substring(1);
    }

    private static String target(String wildcard) {
        return "ns" + wildcard.substring(1);
    }

    private static TxtRecord record(String wildcard, String value) {
        return new TxtRecord(challengeName(wildcard), challengeName(wildcard), value);
    }

    /** Checks the delegation with a made-up challenge. */
    public Finding check(String wildcard) throws IOException, InterruptedException {
        String value = UUID.randomUUID().toString();
        try {
            return present(wildcard, value);
        } finally {
            remove(wildcard, value);
        }
    }

    /** Serves a challenge until it is {@linkplain #remove removed}, and finds out whether the CA can see it. */
    public Finding present(String wildcard, String value) throws IOException, InterruptedException {
        TxtRecord record = record(wildcard, value);
        ownServers.get().add(record);
        // The resolvers come last, because they would remember that the NS record is missing.
        Optional<List<HostPort>> targets = lookups.delegation(record.name());
        if (targets.filter(List::isEmpty).isPresent()) {
            return new Finding(State.MISSING, "the NS record is missing; " + instruction(wildcard));
        }
        time.sleep(SPREADING);
        if (lookups.atResolvers(record)) {
            return new Finding(State.WORKS, "the NS record leads to this load balancer");
        }
        if (targets.isEmpty()) {
            return new Finding(State.UNKNOWN, "the NS record cannot be checked from this machine");
        }
        return explain(targets.get(), record);
    }

    /** Finds out why the resolvers do not see a record that is delegated to these servers. */
    private Finding explain(List<HostPort> targets, TxtRecord record) {
        if (targets.stream()
                .limit(MAX_TARGETS)
                .anyMatch(target -> lookups.atNameServer(target, record) == Answer.PRESENT)) {
            return new Finding(
                    State.UNKNOWN,
                    "the NS record is right, but this machine's resolver gets no answer through it; wait a few minutes, or "
                            + portAdvice());
        }
        String target = targets.get(0).host();
        String start = "the NS record of " + record.name() + " points to " + UntrustedText.printable(target);
        return new Finding(
                State.UNREACHABLE,
                lookups.addressOf(target)
                        .map(address -> start + ", but no load balancer answers at " + address.getHostAddress()
                                + "; give that name this machine's address without a CDN in between, and "
                                + portAdvice())
                        .orElse(start
                                + ", which has no address; add an A record with this machine's address for that name"));
    }

    public void remove(String wildcard, String value) throws IOException {
        ownServers.get().remove(record(wildcard, value));
    }
}
