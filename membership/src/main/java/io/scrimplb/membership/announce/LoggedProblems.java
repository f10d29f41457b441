package io.scrimplb.membership.announce;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Remembers which problems were logged for each sender, so that each one is logged once. Keeps the last {@value
 * #SENDERS} senders. Not thread-safe.
 */
public final class LoggedProblems {
    private static final int SENDERS = 2_048;

    private final Map<String, List<String>> logged = new LinkedHashMap<>() {
        private static final long serialVersionUID = 1;

        @Override
        protected boolean removeEldestEntry(Map.Entry<String, List<String>> eldest) {
            return size() > SENDERS;
        }
    };

    /** Returns true the first time it is called for a sender. */
    public boolean first(String sender) {
        return logged.putIfAbsent(sender, List.of()) == null;
    }

    /**
     * Records a sender's problems and returns whether they differ from the last recorded list. Returns false if the
     * list is empty.
     */
    public boolean changed(String sender, List<String> problems) {
        if (problems.isEmpty()) {
            logged.remove(sender);
            return false;
        }
        return !problems.equals(logged.put(sender, List.copyOf(problems)));
    }
}
