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
 * Lets an application get its routes back after a restart of its backend or of this load balancer. Not thread-safe.
 *
 * <p>Applications that claim the same route form a queue, and the first one gets the route. This class remembers the
 * position of an application that has disappeared. Another application may use the route meanwhile, but the absent one
 * regains its position when it returns. The startup order therefore does not decide who gets the route.
 */
final class AbsentClaims {
    /**
     * Applications may claim the same port and host for conflicting protocols, in which case only one protocol is
     * served. This records whether a claim's protocol was the one being served when the claim was saved.
     */
    enum Standing {
        HOLDER,
        /**
         * The claim's protocol was being served, but only as a substitute. The port or host belonged to an absent
         * application that uses a different protocol.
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
         * Returns whether this remembered claim must be given up for {@code newcomer}, a conflicting claim. That
         * requires the same port and an equal or higher rank. A claim restored from disk is kept throughout startup
         * regardless, to give its application time to be announced.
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
     * The number of remembered claims for each protocol and port number. Counts only claims that held the port when
     * their application disappeared, not those that were waiting for it.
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
     * Returns whether an application that is now absent was using the claim's host and port with a different protocol.
     * If so, the two will conflict when that application returns.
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
