package io.scrimplb.proxy.filter;

import io.scrimplb.proxy.http.ClientChain;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.spec.AllowSpec;
import io.scrimplb.proxy.spec.ClientListSpec;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.telemetry.ErrorCause;
import io.scrimplb.proxy.transport.address.NetworkSet;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Rejects clients by address. {@code allow} rejects clients outside the given networks, and {@code deny} rejects
 * clients inside them. Both reject a client if the decision depends on a list that is unavailable. If that
 * list is still being loaded, the client waits for it first.
 */
public final class AllowFilter implements RequestFilter {
    private static final LocalReply REFUSAL =
            new LocalReply(403, ErrorCause.NOT_ALLOWED, "your address is not allowed to access this application", 0);
    private static final LocalReply LIST_UNAVAILABLE =
            new LocalReply(503, ErrorCause.BAD_FILTER, "an address list of the application is not available", 0);

    /** The contents of a file, or the addresses of a host name. */
    public interface ExternalList {
        /** Returns the current networks, or null if they are unknown. Called on event loops, so it must not block. */
        @Nullable
        NetworkSet networks();

        /** Returns whether clients should wait for the first contents. Becomes permanently false after a limited time. */
        boolean isAwaited();

        /** Runs {@code waiter} once, on any thread, as soon as the list is no longer awaited. */
        void addWaiter(Runnable waiter);

        void removeWaiter(Runnable waiter);
    }

    /**
     * A filter together with its external lists. A {@link ClientListSpec} that is not wrapped in this record may contain
     * only networks.
     *
     * @param lists the lists that the spec names; any that are left out count as unavailable
     * @param revision a number that changes with the contents of the lists, so that UDP flows are checked again
     */
    public record Bound(ClientListSpec spec, List<ExternalList> lists, long revision) implements FilterSpec {
        @Override
        public Protection protection() {
            return spec.protection();
        }

        @Override
        public boolean appliesToConnections() {
            return spec.appliesToConnections();
        }
    }

    private final ClientNetworks networks;
    private final List<ExternalList> lists;
    private final boolean lacksLists;
    private final boolean allows;

    AllowFilter(ClientListSpec spec) {
        this(spec, List.of());
        if (lacksLists) {
            throw new IllegalArgumentException("not a network in CIDR form: "
                    + ClientListSpec.externalLists(spec).get(0));
        }
    }

    AllowFilter(ClientListSpec spec, List<ExternalList> lists) {
        List<String> external = ClientListSpec.externalLists(spec);
        List<String> literal = new ArrayList<>(spec.networks());
        literal.removeAll(external);
        this.networks = new ClientNetworks(literal);
        this.lists = List.copyOf(lists);
        this.lacksLists = lists.size() < external.size();
        this.allows = spec instanceof AllowSpec;
    }

    boolean allows() {
        return allows;
    }

    @Override
    public String name() {
        return allows ? "allow" : "deny";
    }

    @Override
    public @Nullable LocalReply apply(FilteredRequest request) {
        ClientChain chain = request.clientChain();
        ExternalList awaited = awaitedList(chain);
        if (awaited == null) {
            return replyTo(chain);
        }
        awaited.addWaiter(new Waiter(request, awaited));
        return null;
    }

    @Override
    public @Nullable LocalReply preview(FilteredRequest request) {
        return replyTo(request.clientChain());
    }

    @Override
    public @Nullable LocalReply review(FilteredRequest request) {
        if (awaitedList(request.clientChain()) == null) {
            return preview(request);
        }
        var unused = request.suspend(() -> {});
        return null;
    }

    /** Suspends a request, and applies the filter again when the wait for a list has ended. */
    private final class Waiter implements Runnable {
        private final SuspendedRequest suspended;

        Waiter(FilteredRequest request, ExternalList list) {
            suspended = request.suspend(() -> list.removeWaiter(this));
        }

        @Override
        public void run() {
            suspended.resume(AllowFilter.this);
        }
    }

    /** Returns a list for which the client has to wait, or null if its access can be decided now. */
    @Nullable
    ExternalList awaitedList(ClientChain chain) {
        for (int i = 0; i < lists.size(); i++) {
            if (lists.get(i).isAwaited() && isUndecided(chain)) {
                return lists.get(i);
            }
        }
        return null;
    }

    private boolean isUndecided(ClientChain chain) {
        return LIST_UNAVAILABLE.equals(replyTo(chain.client()))
                || chain.visitors().stream().anyMatch(visitor -> LIST_UNAVAILABLE.equals(replyTo(visitor)));
    }

    private @Nullable LocalReply replyTo(ClientChain chain) {
        LocalReply own = replyTo(chain.client());
        if (own != null || !chain.hasVisitors()) {
            return own;
        }
        // A proxy may hide its visitor on purpose (RFC 7239, 6.2), and a deny list does not name that visitor.
        Predicate<InetAddress> rule = visitor -> ClientChain.isUnknown(visitor) ? !allows : admits(visitor);
        return chain.visitorsPass(rule, namesExactly(chain.client())) ? null : REFUSAL;
    }

    private boolean namesExactly(InetAddress client) {
        return networks.namesExactly(client)
                || lists.stream()
                        .map(ExternalList::networks)
                        .anyMatch(list -> list != null && list.containsAlone(client));
    }

    boolean admits(InetAddress client) {
        return replyTo(client) == null;
    }

    private @Nullable LocalReply replyTo(InetAddress client) {
        boolean listed = networks.contains(client);
        boolean incomplete = lacksLists;
        for (int i = 0; i < lists.size() && !listed; i++) {
            NetworkSet current = lists.get(i).networks();
            incomplete |= current == null;
            listed = current != null && current.contains(client);
        }
        if (!listed && incomplete) {
            return LIST_UNAVAILABLE;
        }
        return listed == allows ? null : REFUSAL;
    }
}
