package io.scrimplb.app.core.store.embedded;

import io.scrimplb.app.core.peers.PeerView;
import io.scrimplb.membership.Member;
import io.scrimplb.seed.io.Backoff;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The other load balancers in the cluster: which of them share the configuration, what they have, and which one orders the changes.
 * Times are milliseconds of a clock that only goes forward. Only for the thread of the store.
 */
final class StorePeers {
    /** How long to wait for a load balancer that may not take part, because it uses a database or hangs. */
    static final long HELLO_TIMEOUT_MILLIS = 10_000;

    /** Between hellos of a load balancer that has other documents; doubled each time, up to {@link #REPEAT_MILLIS}. */
    static final long RETRY_MILLIS = 1_000;

    /** Between hellos of a load balancer that has the same documents, in case a message was lost. */
    static final long REPEAT_MILLIS = 60_000;

    private static final Backoff RETRY = Backoff.ofMillis(RETRY_MILLIS, REPEAT_MILLIS);

    private static final class State {

        private final long since;
        private StoreMessage.@Nullable Hello hello;
        private boolean helloSent;
        private long helloSentAt;
        private int retries;
        /** What both had when digests were sent last, so that the same is not sent again and again. */
        private String compared = "";

        private long comparedAt;

        /** Whether it has answered a hello. One that it has sent by itself may have waited in a queue for long. */
        private boolean answered;

        /** Whether both have had the same documents at some moment since it joined. */
        private boolean equalOnce;

        /** Documents that it has sent until then, and when it sent the last one. */
        private int news;

        private long progressAt;

        private State(long since) {
            this.since = since;
            this.progressAt = since;
        }
    }

    private final Map<String, State> others = new LinkedHashMap<>();

    /** Ids of all load balancers, the oldest first. */
    private List<String> order = List.of();

    private String self = "";

    void view(PeerView view, long now) {
        order = view.all().stream().map(Member::id).toList();
        self = view.self().id();
        // After a partition, the others may have new documents.
        view.otherIds().forEach(id -> others.computeIfAbsent(id, joined -> new State(now)).helloSent = false);
        others.keySet().retainAll(order);
    }

    /** The id of this load balancer; empty before the first view. */
    String self() {
        return self;
    }

    /** Whether this load balancer knows who is in the cluster. */
    boolean viewed() {
        return !order.isEmpty();
    }

    /** Ids of the other load balancers in the cluster. */
    Set<String> ids() {
        return Collections.unmodifiableSet(new LinkedHashSet<>(others.keySet()));
    }

    private static boolean isSilent(State state, long now) {
        return state.hello == null && now - state.since >= HELLO_TIMEOUT_MILLIS;
    }

    /**
     * The load balancer that orders the changes, so that two operators at two load balancers do not cause a conflict: the first one
     * that takes part.
     *
     * @return empty if it is this one
     */
    Optional<String> coordinator(long now) {
        for (String id : order) {
            State state = others.get(id);
            if (state == null) {
                return Optional.empty();
            }
            if (!isSilent(state, now)) {
                return Optional.of(id);
            }
        }
        return Optional.empty();
    }

    /** Load balancers to send a hello to now. Each hello counts as sent. */
    List<String> dueForHello(String digest, long now) {
        List<String> due = new ArrayList<>();
        others.forEach((id, state) -> {
            boolean same = state.answered
                    && state.hello != null
                    && state.hello.digest().equals(digest);
            if (!state.helloSent
                    || now - state.helloSentAt
                            >= (same
                                    ? REPEAT_MILLIS
                                    : RETRY.after(state.retries + 1).toMillis())) {
                state.retries = same ? 0 : state.retries + 1;
                state.helloSent = true;
                state.helloSentAt = now;
                due.add(id);
            }
        });
        return due;
    }

    /** A load balancer said what it has. */
    void helloReceived(String id, StoreMessage.Hello hello) {
        State state = others.get(id);
        if (state != null) {
            if (state.hello == null || !state.hello.digest().equals(hello.digest())) {
                state.retries = 0;
            }
            state.hello = hello;
            state.answered |= !hello.answer();
        }
    }

    /** Whether to send digests to a load balancer that has other documents. Not the same ones all the time. */
    boolean mayCompare(String id, String digest, long now) {
        State state = others.get(id);
        if (state == null || state.hello == null || state.hello.digest().equals(digest)) {
            return false;
        }
        String both = digest + state.hello.digest();
        if (both.equals(state.compared) && now - state.comparedAt < RETRY_MILLIS) {
            return false;
        }
        state.compared = both;
        state.comparedAt = now;
        return true;
    }

    /** A load balancer has sent a document that this one lacked. */
    void newsReceived(String id, long now) {
        State state = others.get(id);
        if (state != null && !state.equalOnce) {
            state.news++;
            state.progressAt = now;
            // Its last hello may be outdated, since it gets news too.
            state.helloSent = false;
        }
    }

    /** What the others have said is no longer true, because this process has stood still. */
    void reset(long now) {
        others.replaceAll((id, state) -> new State(now));
    }

    /**
     * Whether a load balancer has not had the same documents as this one yet. One that sends nothing new does not count for long.
     *
     * @param leastNews documents that it must have sent to count
     */
    boolean isAnyAhead(Supplier<String> digest, int leastNews, long now) {
        others.values()
                .forEach(state -> state.equalOnce = state.equalOnce
                        || (state.answered
                                && state.hello != null
                                && state.hello.digest().equals(digest.get())));
        return others.values().stream()
                .anyMatch(state ->
                        !state.equalOnce && state.news >= leastNews && now - state.progressAt < HELLO_TIMEOUT_MILLIS);
    }
}
