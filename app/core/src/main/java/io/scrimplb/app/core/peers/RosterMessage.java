package io.scrimplb.app.core.peers;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import io.scrimplb.seed.io.JsonBinding;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Pattern;

/**
 * All that one {@link Roster} knows, for the other load balancers and for its file.
 *
 * @param self the cluster address of the writer
 * @param clockMillis the writer's clock, in ms since 1970
 * @param drainMillis how long the writer, which stops, may still have requests in flight; else 0
 */
record RosterMessage(
        String self,
        @JsonProperty("clock") long clockMillis,
        @JsonProperty("drain") @JsonInclude(NON_DEFAULT) long drainMillis,

        @JsonProperty("load-balancers") List<Entry> entries) {
    static final Codec<RosterMessage> CODEC = Codec.of(
            JsonBinding.STANDARD.with(State.class, String.class, State::name, State::valueOf), RosterMessage.class);

    private static final int MAX_TEXT_CHARS = 200;
    private static final Pattern CONTROL_CHARACTER = Pattern.compile("\\p{Cntrl}");

    RosterMessage {
        self = printable(self);
    }

    /** Of two entries with the same incarnation, that with the later state counts. */
    enum State {
        /** It runs, or has vanished without a word. */
        ACTIVE,
        /** It has said that it stops. */
        STOPPED,
        /** It will not come back. */
        FORGOTTEN
    }

    /**
     * One load balancer.
     *
     * @param address in the cluster. It identifies the load balancer over restarts, and also after the loss of its disk
     * @param incarnation grows when it is active again, as in SWIM (Das et al., 2002)
     */
    record Entry(String address, String name, long incarnation, State state) {
        static final Comparator<Entry> PRECEDENCE = Comparator.comparingLong(Entry::incarnation)
                .thenComparing(Entry::state)
                .thenComparing(Entry::name);

        Entry {
            address = printable(address);
            name = printable(name);
        }

        Entry in(State next) {
            return new Entry(address, name, incarnation, next);
        }
    }

    /** Names are shown in terminals. */
    static String printable(String untrusted) {
        String text = CONTROL_CHARACTER.matcher(untrusted).replaceAll("?");
        return text.substring(0, Math.min(text.length(), MAX_TEXT_CHARS));
    }
}
