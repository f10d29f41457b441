package io.scrimplb.app.monitoring.requests;

import io.scrimplb.proxy.telemetry.RequestSeverity;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/** Tests stored requests against a {@link LogQuery}, without decoding them. Not thread-safe. */
final class Selection {
    private static final String CLASS = "xx";
    private static final int CASE_BIT = 0x20;

    private final LogQuery.Scope scope;
    private final long sinceMillis;
    private final long untilMillis;
    private final List<Predicate<Block>> tests = new ArrayList<>();
    private final byte[] searched = new byte[Field.ALL.size() * (StoredText.MAX_BYTES + 1)];

    /** @param oldestMillis the time before which requests have expired */
    Selection(LogQuery query, long oldestMillis, long nowMillis) {
        this.scope = query.scope();
        long within = query.withinSeconds() == 0 ? 0 : nowMillis - TimeUnit.SECONDS.toMillis(query.withinSeconds());
        this.sinceMillis =
                Math.max(Math.max(oldestMillis, within), query.period().sinceMillis());
        this.untilMillis = query.period().untilMillis();
        query.values().forEach((field, value) -> {
            byte[] text = value.getBytes(StandardCharsets.UTF_8);
            if (field == Field.STATUS && value.endsWith(CLASS)) {
                tests.add(at -> at.text(field).charAt(0) == value.charAt(0));
            } else {
                tests.add(at -> at.hasText(field, text));
            }
        });
        if (!query.filter().isEmpty()) {
            byte[] wanted = query.filter().getBytes(StandardCharsets.UTF_8);
            List<Field> others = query.clients()
                    ? List.of(Field.METHOD, Field.REQUEST_ID, Field.LABEL, Field.CLIENT)
                    : List.of(Field.METHOD, Field.REQUEST_ID, Field.LABEL);
            tests.add(at -> contains(copySearched(at, others), wanted));
        }
    }

    long sinceMillis() {
        return sinceMillis;
    }

    long untilMillis() {
        return untilMillis;
    }

    /** Returns whether the current request of a block is selected. */
    boolean matches(Block at) {
        long time = at.endMillis();
        if (time < sinceMillis || time >= untilMillis || !isInScope(at)) {
            return false;
        }
        for (int i = 0; i < tests.size(); i++) {
            if (!tests.get(i).test(at)) {
                return false;
            }
        }
        return true;
    }

    private boolean isInScope(Block at) {
        return switch (scope) {
            case ALL -> true;
            case FAILED -> at.kind().severity() == RequestSeverity.FAILED;
            case SLOW -> at.kind().severity() == RequestSeverity.SLOW;
            case TROUBLE -> at.kind().isTrouble() && at.isHttp();
            case UNROUTED -> at.kind().severity() == RequestSeverity.UNROUTED;
        };
    }

    /** Copies the URL and some other fields to {@link #searched}, each on its own line, and returns their length. */
    private int copySearched(Block at, List<Field> others) {
        int end = 0;
        for (Field field : Field.URL) {
            end = at.copyText(field, searched, end);
        }
        for (Field field : others) {
            searched[end] = '\n';
            end = at.copyText(field, searched, end + 1);
        }
        return end;
    }

    /** Searches {@link #searched}, and ignores the case of ASCII letters. Creating a string for each request would be slower. */
    private boolean contains(int length, byte[] wanted) {
        int first = wanted[0] | CASE_BIT;
        for (int start = 0; start <= length - wanted.length; start++) {
            if ((searched[start] | CASE_BIT) == first && isAt(start, wanted)) {
                return true;
            }
        }
        return false;
    }

    private static int lowerCase(byte letter) {
        return letter >= 'A' && letter <= 'Z' ? letter | CASE_BIT : letter;
    }

    private boolean isAt(int start, byte[] wanted) {
        for (int i = 0; i < wanted.length; i++) {
            if (lowerCase(searched[start + i]) != lowerCase(wanted[i])) {
                return false;
            }
        }
        return true;
    }
}
