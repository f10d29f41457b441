package io.scrimplb.app.routing.registry;

import io.scrimplb.app.model.application.Route;
import io.scrimplb.membership.Claims;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Keeps the queue positions of applications that are expected back, because either their backend or this load balancer
 * is restarting. An application that returns resumes its position, so the order of arrival after a restart does not
 * decide who gets a route. An absent claim does not keep anyone from using the route in the meantime. Not thread-safe.
 */
final class AbsentClaims {
    /** Whether the port and host were using the protocol of a claim. */
    enum Standing {
        HOLDER,
        /** The protocol was in use, but only because the holders were absent. */
        STAND_IN,
        WAITING
    }

    /**
     * One claim, as it was when its application was last present.
     *
     * @param restored whether the claim was saved by an earlier run of the load balancer
     */
    record Entry(String host, RouteClaim claim, Standing standing, boolean restored) {
        /** Parses the result of {@link #toLine}, and throws a runtime exception if the line is damaged. */
        static Entry parse(String line) {
            List<String> fields = List.of(line.split("\t", -1));
            // Rights are not saved. The claim grants nothing until the application returns with verified rights.
            var claimant = new Claimant(
                    Claimant.Rank.valueOf(fields.get(1)),
                    Long.parseLong(fields.get(2)),
                    fields.get(0),
                    Claims.UNLIMITED,
                    Long.parseLong(fields.get(3)));
            var claim = new RouteClaim(
                    Integer.parseInt(fields.get(4)),
                    Route.Kind.valueOf(fields.get(5)),
                    List.copyOf(fields.subList(8, fields.size())),
                    claimant);
            return new Entry(fields.get(7), claim, Standing.valueOf(fields.get(6)), true);
        }

        String toLine() {
            Claimant claimant = claim.claimant();
            return String.join(
                    "\t",
                    claimant.application(),
                    claimant.rank().name(),
                    Long.toString(claimant.sequence()),
                    Long.toString(claimant.promotedFrom()),
                    Integer.toString(claim.port()),
                    claim.kind().name(),
                    standing.name(),
                    host,
                    String.join("\t", claim.paths()));
        }

        boolean heldPort() {
            return standing == Standing.HOLDER;
        }

        boolean isOf(String application, int port, Route.Kind kind) {
            return claim.claimant().application().equals(application) && claim.port() == port && claim.kind() == kind;
        }

        /**
         * Returns whether a new, conflicting claim counts as a deliberate replacement of this claim. A restored claim
         * is not replaced during startup, because the newcomer may merely have been read first.
         */
        boolean yieldsTo(RouteClaim newcomer, Uptime now) {
            return (!restored || now.sinceStart().compareTo(STARTUP) >= 0)
                    && claim.listenPort().equals(newcomer.listenPort())
                    && newcomer.claimant().rank().compareTo(claim.claimant().rank()) <= 0;
        }
    }

    /** How long the sources that are running may take to report their applications after a restart. */
    private static final Duration STARTUP = Duration.ofMinutes(1);

    private final Map<String, List<Entry>> byHost = new HashMap<>();

    /** The number of entries that held a port, by protocol and port number. */
    private final Map<Map.Entry<Route.Kind, Integer>, Integer> holders = new HashMap<>();

    private int restored;

    AbsentClaims copy() {
        AbsentClaims copy = new AbsentClaims();
        copy.byHost.putAll(byHost);
        copy.holders.putAll(holders);
        copy.restored = restored;
        return copy;
    }

    /** Returns a snapshot of the entries for {@code host}. */
    List<Entry> at(String host) {
        return byHost.getOrDefault(host, List.of());
    }

    List<Entry> all() {
        List<Entry> all = new ArrayList<>();
        for (List<Entry> onHost : byHost.values()) {
            all.addAll(onHost);
        }
        return all;
    }

    boolean hasRestored() {
        return restored > 0;
    }

    void add(Entry entry) {
        List<Entry> onHost = new ArrayList<>(at(entry.host()));
        onHost.add(entry);
        byHost.put(entry.host(), Collections.unmodifiableList(onHost));
        count(entry, 1);
    }

    /** Removes {@code paths} from an entry, and removes the entry itself if it has no other paths. */
    void remove(Entry entry, List<String> paths) {
        List<Entry> onHost = new ArrayList<>(at(entry.host()));
        onHost.remove(entry);
        if (onHost.isEmpty()) {
            byHost.remove(entry.host());
        } else {
            byHost.put(entry.host(), Collections.unmodifiableList(onHost));
        }
        count(entry, -1);
        List<String> kept = ClaimTable.without(entry.claim().paths(), paths);
        if (!kept.isEmpty()) {
            add(new Entry(entry.host(), entry.claim().withPaths(kept), entry.standing(), entry.restored()));
        }
    }

    private void count(Entry entry, int sign) {
        restored += entry.restored() ? sign : 0;
        if (entry.heldPort()) {
            var key = Map.entry(entry.claim().kind(), entry.claim().port());
            holders.put(key, holders.getOrDefault(key, 0) + sign);
            holders.remove(key, 0);
        }
    }

    /** Returns whether an absent application held {@code port} with a protocol that excludes {@code kind}. */
    boolean holdsAgainst(PortUsage port, Route.Kind kind) {
        for (Route.Kind other : Route.Kind.values()) {
            if (port.excludes(kind, other)
                    && holders.containsKey(Map.entry(other, port.port().number()))) {
                return true;
            }
        }
        return false;
    }

    /** Returns whether an absent application held {@code host} with a protocol other than that of {@code claim}. */
    boolean holdsAgainst(String host, RouteClaim claim) {
        for (Entry entry : at(host)) {
            if (entry.heldPort()
                    && entry.claim().kind() != claim.kind()
                    && entry.claim().listenPort().equals(claim.listenPort())) {
                return true;
            }
        }
        return false;
    }
}
