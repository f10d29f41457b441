package io.scrimplb.membership.announce;

import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Remembers the senders whose problems were logged, so that each sender is logged once. Keeps the last {@value
 * #SENDERS} senders. Not thread-safe.
 */
final class LoggedProblems {
    private static final int SENDERS = 2_048;

    private final Map<String, Boolean> logged = new LinkedHashMap<>() {
        private static final long serialVersionUID = 1;

        @Override
        protected boolean removeEldestEntry(Map.Entry<String, Boolean> eldest) {
            return size() > SENDERS;
        }
    };

    /** Returns true the first time it is called for a sender. */
    boolean first(String sender) {
        return logged.putIfAbsent(sender, true) == null;
    }
}
