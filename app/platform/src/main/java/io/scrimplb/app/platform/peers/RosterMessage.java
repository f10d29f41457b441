package io.scrimplb.app.platform.peers;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;
import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_EMPTY;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.EnumNamingStrategies.UpperSnakeCaseStrategy;
import com.fasterxml.jackson.databind.annotation.EnumNaming;
import io.scrimplb.io.UntrustedText;
import java.util.Comparator;
import java.util.List;

/**
 * The complete state of a {@link Roster}, as it is sent to the other load balancers and saved to disk.
 *
 * @param self the cluster address of the sender
 * @param clockMillis the sender's wall clock time in epoch milliseconds
 * @param drainMillis if the sender is stopping, how long it may still have requests in flight; otherwise 0
 * @param orchestrators the addresses of the entries that run {@code scrimp orchestrator}, and so serve no clients
 */
record RosterMessage(
        String self,
        @JsonProperty("clock") long clockMillis,
        @JsonProperty("drain") @JsonInclude(NON_DEFAULT) long drainMillis,

        @JsonProperty("load-balancers") List<Entry> entries,
        @JsonInclude(NON_EMPTY) List<String> orchestrators) {
    static final Codec<RosterMessage> CODEC = Codec.of(RosterMessage.class);

    private static final int MAX_TEXT_CHARS = 200;

    RosterMessage {
        self = shown(self);
    }

    /**
     * The state of a load balancer. The constants are in ascending order of precedence. For example, if two entries are
     * equally recent, {@code STOPPED} overrides {@code ACTIVE}.
     */
    @EnumNaming(UpperSnakeCaseStrategy.class)
    enum State {
        /** The load balancer is running, or has disappeared without notice. */
        ACTIVE,
        /** The load balancer has announced its shutdown. */
        STOPPED,
        /** The load balancer is not expected to return. */
        FORGOTTEN
    }

    /**
     * The roster entry of one load balancer.
     *
     * @param address the cluster address. It serves as the identity, because it survives restarts and disk loss
     * @param incarnation a counter that increases whenever the load balancer rejoins. A higher value overrides older
     *     entries, as in SWIM (Das et al., 2002)
     */
    record Entry(String address, String name, long incarnation, State state) {
        static final Comparator<Entry> PRECEDENCE = Comparator.comparingLong(Entry::incarnation)
                .thenComparing(Entry::state)
                .thenComparing(Entry::name);

        Entry {
            address = shown(address);
            name = shown(name);
        }

        Entry in(State next) {
            return new Entry(address, name, incarnation, next);
        }
    }

    /** Returns a name or address as the roster keeps it, which is safe to show in a terminal. */
    static String shown(String untrusted) {
        return UntrustedText.printable(UntrustedText.shorten(untrusted, MAX_TEXT_CHARS));
    }
}
