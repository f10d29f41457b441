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
 * Remembers an absent application's place in line for its routes, so that restarts do not change who owns a route.
 * Another application may use the route until the owner returns. Not thread-safe.
 */
final class AbsentClaims {
    /**
     * Whether an application was being served or was waiting when it disappeared. An application has to wait while its
     * protocol conflicts with that of another application.
     */
    enum Standing {
        HOLDER,
        /**
         * The application was being served temporarily, while an earlier application with a conflicting protocol was
         * down.
         */
        STAND_IN,
        WAITING
    }

    /**
     * The last known route claim of an absent application.
     *
     * @param restored whether the claim was saved by an earlier run of the load balancer
     */
    record Entry(String host, RouteClaim claim, Standing standing, boolean restored) {
        /** Parses the result of {@link #appendTo}, and throws a runtime exception if the line is damaged. */
        static Entry parse(String line) {
            List<String> fields = List.of(line.split("\t", -1));
            // The owner's rights are not saved, so UNLIMITED serves as a placeholder. This is safe, because a restored
            // claim grants nothing until the application returns and its real rights are verified.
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

        /** Appends this entry as one line of tab-separated fields. */
        void appendTo(StringBuilder text) {
            Claimant claimant = claim.claimant();
            text.append(claimant.application()).append('\t');
            text.append(claimant.rank().name()).append('\t');
            text.append(claimant.sequence()).append('\t');
            text.append(claimant.promotedFrom()).append('\t');
            text.append(claim.port()).append('\t');
            text.append(claim.kind().name()).append('\t');
            text.append(standing.name()).append('\t');
            text.append(host);
            for (String path : claim.paths()) {
                text.append('\t').append(path);
            }
            text.append('\n');
        }

        boolean heldPort() {
            return standing == Standing.HOLDER;
        }

        boolean isOf(String application, int port, Route.Kind kind) {
            return claim.claimant().application().equals(application) && claim.port() == port && claim.kind() == kind;
        }

        /**
         * A stopped application's route stays reserved in case the application returns. Returns whether {@code
         * newcomer} may take the route anyway, which requires at least the same priority.
         */
        boolean yieldsTo(RouteClaim newcomer, Uptime now) {
            return (!restored || now.sinceStart().compareTo(STARTUP) >= 0)
                    && claim.listenPort().equals(newcomer.listenPort())
                    && newcomer.claimant().rank().compareTo(claim.claimant().rank()) <= 0;
        }
    }

    /** How long backends and other sources have to announce their applications after this load balancer restarts. */
    private static final Duration STARTUP = Duration.ofMinutes(1);

    private final Map<String, List<Entry>> byHost = new HashMap<>();

    /**
     * Tells which ports are reserved for stopped applications. Maps a protocol and port to the number of reservations.
     */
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

    /** Returns whether an absent application was using {@code port} for a protocol that conflicts with {@code kind}. */
    boolean holdsAgainst(PortUsage port, Route.Kind kind) {
        if (holders.isEmpty()) {
            return false;
        }
        for (Route.Kind other : Route.Kind.values()) {
            if (port.excludes(kind, other)
                    && holders.containsKey(Map.entry(other, port.port().number()))) {
                return true;
            }
        }
        return false;
    }

    /**
     * Returns whether {@code claim} conflicts with an application that is temporarily gone. That is the case if the
     * application used the same host and port for a different protocol.
     */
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
